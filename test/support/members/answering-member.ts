/** A mock member connection. The test controls whether and when it responds. */

import type { ReadOutcome } from '../../../src/prober/client/connection.ts';
import type { PeerCheckRequest, Requester, SendResult } from '../../../src/prober/client/requester.ts';

export const REPLY: ReadOutcome = { outcome: 'replied', tookMs: 4 };

/** A mock member that responds immediately unless the test holds back its responses. */
export class Member implements Pick<Requester, 'ask'> {
  readonly asked: PeerCheckRequest[] = [];
  readonly #held: ((outcome: ReadOutcome) => void)[] = [];
  answers: ReadOutcome | 'holds' = REPLY;
  connects: boolean | 'hangs' = true;
  /** Whether the member answers requests that need no other member. */
  isResponsive = true;
  owned: readonly number[] = [3, 5, 8];

  async ask(question: PeerCheckRequest): Promise<SendResult> {
    if (this.connects === 'hangs') await new Promise((resolve) => setTimeout(resolve, 3_000));
    if (this.connects !== true) return { absent: 'notConnected' };
    const { partition, turn } = question;
    const chosen =
      partition !== null && this.owned.includes(partition) ? partition : this.owned[turn % this.owned.length];
    if (chosen === undefined) return { absent: 'noPartition' };
    this.asked.push(question);
    const ended = Promise.withResolvers<ReadOutcome>();
    if (this.answers === 'holds') this.#held.push(ended.resolve);
    else ended.resolve(this.answers);
    const isHeard = async (): Promise<boolean> => this.isResponsive || (await new Promise<never>(() => {}));
    return { partition: chosen, ended: ended.promise, isHeard };
  }

  /** Resolves all pending requests. */
  release(outcome: ReadOutcome): void {
    for (const resolve of this.#held.splice(0)) resolve(outcome);
  }

  /** Resolves the oldest pending request. */
  releaseFirst(outcome: ReadOutcome): void {
    this.#held.shift()?.(outcome);
  }
}
