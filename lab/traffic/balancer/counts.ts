/** Counts requests by minute, as an Application Load Balancer does for CloudWatch. Health checks are not counted. */
import type { ServerResponse } from 'node:http';
import type { MinuteCounts } from '../../run/interfaces.ts';

const MINUTE_MS = 60_000;
/** How long counts are kept. This must cover the last five minutes, which Quorate queries. */
const KEPT_MS = 10 * MINUTE_MS;

type Sums = { -readonly [Field in keyof MinuteCounts]: MinuteCounts[Field] };

export interface Counter {
  /**
   * Counts a request in the minute in which it ends.
   * @param targetGroupArn `null`: no target could be chosen
   * @returns what to call when the target begins its response
   */
  follow(answer: ServerResponse, port: number, targetGroupArn: string | null): () => void;
  counts(): readonly MinuteCounts[];
}

export const createCounter = (): Counter => {
  let minutes: Sums[] = [];
  const sumsOf = (port: number, targetGroupArn: string | null): Sums => {
    const fromMs = Math.floor(Date.now() / MINUTE_MS) * MINUTE_MS;
    const known = minutes.findLast(
      (each) => each.fromMs === fromMs && each.port === port && each.targetGroupArn === targetGroupArn,
    );
    if (known !== undefined) return known;
    const zero = { requests: 0, responses: 0, responseS: 0, targetErrors: 0, balancerErrors: 0 };
    const sums = { fromMs, port, targetGroupArn, ...zero };
    minutes = [...minutes.filter((each) => fromMs - each.fromMs < KEPT_MS), sums];
    return sums;
  };
  return {
    counts: () => minutes,
    follow: (answer, port, targetGroupArn) => {
      const startedMs = performance.now();
      let responseMs: number | null = null;
      answer.once('close', () => {
        const sums = sumsOf(port, targetGroupArn);
        // A client that disconnected before the response does not count as a 5xx error, because AWS records it as a
        // 460.
        const errors = Number(answer.headersSent && answer.statusCode >= 500);
        sums.requests += Number(targetGroupArn !== null);
        sums.responses += Number(responseMs !== null);
        sums.responseS += (responseMs ?? 0) / 1000;
        sums[responseMs === null ? 'balancerErrors' : 'targetErrors'] += errors;
      });
      return () => {
        responseMs = performance.now() - startedMs;
      };
    },
  };
};
