/**
 * Measures how long a member took to reply, in a process that Lambda may freeze.
 *
 * Lambda freezes a prober between rounds, and a reply that arrives meanwhile is read only in the next round. The frozen
 * time must not be blamed on the member: a reply that took 600 ms would appear to have taken 2.5 s. After a freeze the
 * stopwatch therefore measures only up to the moment when the process last ran, which gives a lower bound.
 */

const PULSE_MS = 50;
/**
 * A timer fires every `PULSE_MS`. If it has not fired for longer than this limit, the process is assumed to have been
 * frozen.
 */
const FROZEN_ABOVE_MS = 4 * PULSE_MS;

let running = 0;
let pulse: NodeJS.Timeout | undefined;
let awakeAtMs = 0;

const markAwake = (): void => {
  awakeAtMs = performance.now();
};

/** Returns the function that stops the stopwatch and gives the elapsed time in ms. Call it once. */
export const startStopwatch = (): (() => number) => {
  if (running === 0) {
    markAwake();
    // After a freeze Node.js runs overdue timers first, then reads its sockets, then runs immediates. `setImmediate`
    // therefore lets the waiting replies be timed before the process is marked as awake again.
    pulse = setInterval(() => setImmediate(markAwake), PULSE_MS).unref();
  }
  running += 1;
  const startedAtMs = performance.now();
  return () => {
    running -= 1;
    if (running === 0) clearInterval(pulse);
    const nowMs = performance.now();
    const endedAtMs = nowMs - awakeAtMs > FROZEN_ABOVE_MS ? awakeAtMs : nowMs;
    return Math.round(Math.max(0, endedAtMs - startedAtMs));
  };
};
