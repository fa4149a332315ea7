/** Runs tasks strictly one after the other, in the order they came. */
export type Queue = <T>(task: () => Promise<T>) => Promise<T>;

export const createQueue = (): Queue => {
  let last: Promise<unknown> = Promise.resolve();
  return async <T>(task: () => Promise<T>): Promise<T> => {
    const mine = last.then(task);
    last = mine.catch(() => {});
    return await mine;
  };
};

/** Runs tasks one at a time, and lets their keys take turns. Tasks of one key keep their order. */
export const createFairQueue = (): ((key: string) => Queue) => {
  const shared = createQueue();
  const queues = new Map<string, Queue>();
  return (key) => {
    const own = queues.get(key) ?? createQueue();
    queues.set(key, own);
    return async (task) => await own(async () => await shared(task));
  };
};
