/** When a run that compares controllers may end early. */

import type { Cast, Scenario } from '../scenarios/scenario.ts';
import type { Call } from '../traffic/clients/call.ts';
import { isFullyHealthy, type Stage } from './stage/stage.ts';

/**
 * Nothing is left that could hurt users later. A further member that responds could: it may merge stale sessions, or be terminated at
 * the end of its drain. So could a slow fault that has not struck yet.
 */
export const isSettled = (stage: Stage, { latentMs }: Scenario, { victims }: Cast, size: number): boolean => {
  const { truth } = stage;
  const responding = [...truth.lists().values()].filter((list) => list !== null);
  const hasStruck = latentMs === undefined || victims.every(({ address }) => truth.firstGoneAtMs(address) !== null);
  return hasStruck && responding.length === size && isFullyHealthy(stage, size);
};

/** @returns a function to poll, which returns whether `holds` has been true, and no request has failed, for `forMs` */
export const watchCalm = (
  holds: () => boolean,
  calls: readonly Call[],
  forMs: number,
): ((nowMs: number) => boolean) => {
  let sinceMs: number | null = null;
  let seen = 0;
  return (nowMs) => {
    const hasFailed = calls.slice(seen).some(({ failed }) => failed);
    seen = calls.length;
    sinceMs = holds() && !hasFailed ? (sinceMs ?? nowMs) : null;
    return sinceMs !== null && nowMs - sinceMs >= forMs;
  };
};
