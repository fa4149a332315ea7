/**
 * A signal that never aborts, used in place of `AbortSignal.timeout`. Simulated responses are immediate, so a real
 * timeout could only expire because the machine is busy. Real timers are also slow: the eight that the controller sets
 * per tick would take a third of the tick's time.
 */
const NEVER = new AbortController().signal;
const inRealTime = AbortSignal.timeout.bind(AbortSignal);

export const inSimulatedTime = async <T>(play: () => Promise<T>): Promise<T> => {
  AbortSignal.timeout = () => NEVER;
  try {
    return await play();
  } finally {
    AbortSignal.timeout = inRealTime;
  }
};
