/** The share of requests that failed in any interval of a run. */
import type { Requests } from './view.ts';

export const SECOND_MS = 1_000;
/**
 * Requests count as failing throughout a period if some failed in every slice of this length, so that intermittent
 * failures count as one outage.
 */
const SLICE_MS = 10_000;

export class Traffic {
  /** The end of each second of the run. */
  readonly seconds: readonly number[];
  readonly #startMs: number;
  /** Running sums: element N covers the first N seconds. */
  readonly #total: number[] = [0];
  readonly #failed: number[] = [0];

  constructor(requests: readonly Requests[]) {
    this.#startMs = requests[0]?.atMs ?? 0;
    const bySecond = Map.groupBy(requests, ({ atMs }) => this.#indexOf(atMs));
    const length = requests.length === 0 ? 0 : this.#indexOf(requests.at(-1)?.atMs ?? 0) + 1;
    this.seconds = Array.from({ length }, (_, index) => this.#startMs + (index + 1) * SECOND_MS);
    for (const index of this.seconds.keys()) {
      const second = bySecond.get(index) ?? [];
      this.#total.push(second.reduce((sum, { total }) => sum + total, this.#total[index] ?? 0));
      this.#failed.push(second.reduce((sum, { failed }) => sum + failed, this.#failed[index] ?? 0));
    }
  }

  #indexOf(atMs: number): number {
    return Math.floor((atMs - this.#startMs) / SECOND_MS);
  }

  #sum(sums: readonly number[], fromMs: number, toMs: number): number {
    const at = (atMs: number): number => sums[Math.max(0, Math.min(this.#indexOf(atMs), sums.length - 1))] ?? 0;
    return at(toMs) - at(fromMs);
  }

  /**
   * Returns the share of requests that failed in the interval. Time before the run counts as healthy traffic at the
   * run's mean rate, so that a short run is judged like a long one.
   * @param countFromMs failures before this moment are left out
   */
  share(fromMs: number, toMs: number, countFromMs: number = fromMs): number {
    const perMs = (this.#total.at(-1) ?? 0) / Math.max(1, this.seconds.length * SECOND_MS);
    const before = Math.max(0, Math.min(toMs, this.#startMs) - fromMs) * perMs;
    const total = before + this.#sum(this.#total, fromMs, toMs);
    return total === 0 ? 0 : this.#sum(this.#failed, Math.max(fromMs, countFromMs), toMs) / total;
  }

  /** Whether requests failed throughout the `forMs` that end at `toMs`. */
  failedThroughout(forMs: number, toMs: number): boolean {
    for (let endMs = toMs; endMs > toMs - forMs; endMs -= SLICE_MS) {
      if (this.share(endMs - SLICE_MS, endMs) === 0) return false;
    }
    // The earliest slice may have failures only near its end, so this also checks that failures had begun by the first
    // second of the period.
    return this.share(toMs - forMs - SLICE_MS, toMs - forMs + SECOND_MS) > 0;
  }
}
