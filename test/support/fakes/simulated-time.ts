/**
 * A signal that never aborts. In simulated time every response is immediate, so a real-time deadline could only expire
 * because the machine is busy. The controller also sets eight deadlines per tick, which is a third of the cost of a
 * simulated tick.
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
