/** Spreads the tasks of a search over one thread for each core. */
import { once } from 'node:events';
import { availableParallelism } from 'node:os';
import { Worker } from 'node:worker_threads';
import type { Outcome, Task } from './play.ts';

export class Threads {
  readonly #workers = Array.from(
    { length: availableParallelism() },
    () => new Worker(new URL('./worker.ts', import.meta.url)),
  );

  get count(): number {
    return this.#workers.length;
  }

  /** Takes each task only when a thread is free, so a generator can decide late whether there is another. */
  async run<T extends Task>(tasks: IteratorObject<T>, onOutcome: (outcome: Outcome, task: T) => void): Promise<void> {
    await Promise.all(
      this.#workers.map(async (worker) => {
        for (const task of tasks) {
          // oxlint-disable-next-line unicorn/require-post-message-target-origin -- A thread has no origin.
          worker.postMessage(task);
          const [outcome] = await once(worker, 'message');
          onOutcome(outcome, task);
        }
      }),
    );
  }

  async end(): Promise<void> {
    await Promise.all(this.#workers.map(async (worker) => await worker.terminate()));
  }
}
