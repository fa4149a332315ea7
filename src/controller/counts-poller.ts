/** Reads the load balancer's request and error counts in the background, once per clock minute. */
import { MINUTE_MS } from '../core/alerting/balancer-counts.ts';
import type { Observation } from '../core/model/observation.ts';
import type { State } from '../core/model/state.ts';
import type { Deps } from './ports.ts';

/** The deadline of one read. It allows for three consecutive AWS calls, each of which may be retried. */
const DEADLINE_MS = 10_000;
/** A single-tick invocation waits this long for the response, because no later tick could collect it. */
const SINGLE_TICK_WAIT_MS = 1_000;
const TOO_SLOW = { ok: false, error: 'AWS did not answer in the second that low-cost mode waits' } as const;

export class CountsPoller {
  #askedAtMs = 0;
  #answer: NonNullable<Observation['counts']> | null = null;
  readonly #isSingleTick: boolean;

  constructor(isSingleTick: boolean) {
    this.#isSingleTick = isSingleTick;
  }

  /**
   * Starts a read unless one was already made in this clock minute. The time of the last read is also kept in the
   * state, because every read is billed and invocations overlap.
   */
  async ask({ clock, balancerMetrics }: Deps, state: State): Promise<void> {
    const { active, following, summary } = state;
    if (balancerMetrics === undefined) return;
    const nowMs = clock.nowMs();
    const lastMs = Math.max(this.#askedAtMs, summary?.countsRead?.atMs ?? 0);
    if (Math.floor(nowMs / MINUTE_MS) <= Math.floor(lastMs / MINUTE_MS)) return;
    this.#askedAtMs = nowMs;
    const ended = new AbortController();
    const signal = this.#isSingleTick ? ended.signal : AbortSignal.timeout(DEADLINE_MS);
    const reading = balancerMetrics.read(active, signal, following?.group);
    if (!this.#isSingleTick) {
      void reading.then((response) => (this.#answer = response));
      return;
    }
    this.#answer = await Promise.race([reading, clock.sleep(SINGLE_TICK_WAIT_MS, ended.signal).then(() => TOO_SLOW)]);
    // Lambda freezes a read that outlives its invocation.
    ended.abort();
  }

  /** Allows another read in this minute, unless the state has one. A write conflict discards counts that were not stored. */
  allowRepeat(): void {
    this.#askedAtMs = 0;
  }

  /** Returns each response only once. */
  take({ balancerMetrics }: Deps): Pick<Observation, 'counts'> {
    const counts = this.#answer;
    this.#answer = null;
    return balancerMetrics === undefined ? {} : { counts };
  }
}
