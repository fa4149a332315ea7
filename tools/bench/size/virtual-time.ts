/**
 * Replaces the clock and the timers of this process. The clock advances by the CPU time that the process uses,
 * multiplied by `slowdown`, and jumps over every wait. A run therefore takes the time that it would take with Lambda's
 * share of a core, whatever else the machine is doing.
 */
import http from 'node:http';
import { clearTimeout as clearRealTimeout } from 'node:timers';
import timersAsPromises from 'node:timers/promises';
import zlib from 'node:zlib';

/** The request header with the virtual time, and the response header with the time that AWS would have needed. */
export const NOW_HEADER = 'x-now-ms';
export const LATENCY_HEADER = 'x-latency-ms';
/** The latency of a response without that header, which is DynamoDB's. */
const DEFAULT_LATENCY_MS = 8;

export const cpuMs = (): number => {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1_000;
};

interface Timer {
  readonly atMs: number;
  readonly run: () => void;
  readonly unref: () => Timer;
}

class VirtualClock {
  readonly timers = new Set<Timer>();
  readonly #slowdown: number;
  #offsetMs: number;
  /** Work outside JavaScript that has begun. The clock must not jump until that work has ended. */
  #busy = 0;
  #isScheduled = false;

  constructor(slowdown: number) {
    this.#slowdown = slowdown;
    this.#offsetMs = Date.now() - cpuMs() * slowdown;
  }

  nowMs(): number {
    return this.#offsetMs + cpuMs() * this.#slowdown;
  }

  after(ms: number, run: () => void): Timer {
    const timer: Timer = { atMs: this.nowMs() + ms, run, unref: () => timer };
    this.timers.add(timer);
    this.#schedule();
    return timer;
  }

  /** @returns a function that ends the hold; it may be called more than once */
  hold(): () => void {
    let isHeld = true;
    this.#busy += 1;
    return () => {
      if (isHeld) this.#busy -= 1;
      isHeld = false;
      this.#schedule();
    };
  }

  /** Waits two turns of the event loop, so that pending callbacks can begin their work first. */
  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    setImmediate(() => setImmediate(() => this.#runDue()));
  }

  #runDue(): void {
    this.#isScheduled = false;
    const pending = [...this.timers].sort((a, b) => a.atMs - b.atMs);
    const [nowMs, first] = [this.nowMs(), pending[0]];
    if (first === undefined || (this.#busy > 0 && first.atMs > nowMs)) return;
    const untilMs = Math.max(first.atMs, nowMs);
    this.#offsetMs += untilMs - nowMs;
    for (const timer of pending) if (timer.atMs <= untilMs && this.timers.delete(timer)) timer.run();
    this.#schedule();
  }
}

/** @param slowdown with 0, CPU time is free, and `AbortSignal.timeout` stays real so that its memory is measured too */
export const useVirtualTime = (slowdown: number): void => {
  const clock = new VirtualClock(slowdown);
  Date.now = () => Math.round(clock.nowMs());
  Object.assign(globalThis, {
    setTimeout: (run: () => void, ms = 0) => clock.after(ms, run),
    // Code that imports `setTimeout` from `node:timers` has real timers.
    clearTimeout: (timer: Timer & NodeJS.Timeout) => clock.timers.delete(timer) || clearRealTimeout(timer),
  });
  Object.assign(timersAsPromises, { setTimeout: sleeperOn(clock) });
  if (slowdown > 0) {
    AbortSignal.timeout = (ms) => {
      const controller = new AbortController();
      clock.after(ms, () => controller.abort(new DOMException('The operation timed out', 'TimeoutError')));
      return controller.signal;
    };
  }
  delayResponses(clock);
  awaitCompression(clock);
};

const sleeperOn =
  (clock: VirtualClock) =>
  async (ms: number, _: unknown, { signal }: { readonly signal?: AbortSignal } = {}): Promise<void> =>
    await new Promise((resolve, reject) => {
      const stop = (): void => {
        clock.timers.delete(timer);
        reject(new Error('aborted'));
      };
      const timer = clock.after(ms, () => {
        signal?.removeEventListener('abort', stop);
        resolve();
      });
      signal?.addEventListener('abort', stop, { once: true });
    });

const delayResponses = (clock: VirtualClock): void => {
  const { request } = http;
  const delayed = (options: http.RequestOptions, onResponse: (response: http.IncomingMessage) => void) => {
    const [sentMs, release] = [clock.nowMs(), clock.hold()];
    const headers = Object.assign({ [NOW_HEADER]: `${Math.round(sentMs)}` }, options.headers);
    const sent = request({ ...options, headers }, (response) => {
      clock.after(sentMs + Number(response.headers[LATENCY_HEADER] ?? DEFAULT_LATENCY_MS) - clock.nowMs(), () => {
        if (response.destroyed) return;
        const read = clock.hold();
        onResponse(response.once('end', read).once('close', read));
      });
      release();
    });
    return sent.once('close', release).once('error', release);
  };
  Object.assign(http, { request: delayed });
};

const awaitCompression = (clock: VirtualClock): void => {
  const { gzip } = zlib;
  const held = (text: string, ...rest: [zlib.CompressCallback] | [zlib.ZlibOptions, zlib.CompressCallback]): void => {
    const [options, done] = rest.length === 1 ? [{}, rest[0]] : rest;
    const release = clock.hold();
    gzip(text, options, (error, bytes) => {
      done(error, bytes);
      release();
    });
  };
  Object.assign(zlib, { gzip: held });
};
