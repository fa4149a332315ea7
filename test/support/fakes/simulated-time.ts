/**
 * In simulated time every answer is there at once. A deadline in real time could only end a call because the machine is busy, and
 * the loop sets eight of them a tick: a third of what a simulated tick costs.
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
