/**
 * Measures how long a reply took, in a process that may be frozen.
 *
 * Lambda freezes a prober between rounds, and a reply that arrives meanwhile is read only in the next round. That time is not the member's:
 * counted in full, a reply of 600 ms would appear as one of 2.5 s. After a freeze the stopwatch therefore gives the time until the
 * process last ran, which is a lower bound.
 */

const PULSE_MS = 50;
/** A longer gap between two pulses means that the process did not run. */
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
    // After a freeze Node.js runs overdue timers first, then reads its sockets, then runs immediates.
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
