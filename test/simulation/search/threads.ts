/** Spreads the tasks of the search or the grid over one thread for each core. */
import { on, once } from 'node:events';
import { availableParallelism } from 'node:os';
import { parentPort, Worker } from 'node:worker_threads';

export class Threads<Task, Result> {
  readonly #workers: readonly Worker[];

  /** @param file calls `serve` */
  constructor(file: URL) {
    this.#workers = Array.from({ length: availableParallelism() }, () => new Worker(file));
  }

  get count(): number {
    return this.#workers.length;
  }

  /** Takes each task only when a thread is free, so a generator can decide late whether there is another. */
  async run<T extends Task>(tasks: IteratorObject<T>, onResult: (result: Result, task: T) => void): Promise<void> {
    await Promise.all(
      this.#workers.map(async (worker) => {
        for (const task of tasks) {
          // oxlint-disable-next-line unicorn/require-post-message-target-origin -- A thread has no origin.
          worker.postMessage(task);
          const [result] = await once(worker, 'message');
          onResult(result, task);
        }
      }),
    );
  }

  async end(): Promise<void> {
    await Promise.all(this.#workers.map(async (worker) => await worker.terminate()));
  }
}

/** Performs one task at a time in this thread, until it is ended. */
export const serve = async (perform: (task: never) => Promise<unknown>): Promise<void> => {
  const port = parentPort!;
  // oxlint-disable-next-line unicorn/require-post-message-target-origin -- A thread's port has no origin.
  for await (const [task] of on(port, 'message')) port.postMessage(await perform(task as never));
};
