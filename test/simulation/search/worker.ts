/** A thread of the search. It performs one task at a time. */
import { on } from 'node:events';
import { parentPort } from 'node:worker_threads';
import { perform } from './play.ts';

const port = parentPort!;
// oxlint-disable-next-line unicorn/require-post-message-target-origin -- A thread's port has no origin.
for await (const [task] of on(port, 'message')) port.postMessage(await perform(task));
