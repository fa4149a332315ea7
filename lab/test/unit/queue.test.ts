import { setImmediate } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { createFairQueue } from '../../aws/queue.ts';

it('a burst of one key does not hold up another, and tasks never overlap', async () => {
  const queueOf = createFairQueue();
  const events: string[] = [];
  const run = (name: string) =>
    queueOf(name.charAt(0))(async () => {
      events.push(name);
      await setImmediate();
      events.push('end');
    });
  await Promise.all(['a1', 'a2', 'a3', 'b1'].map(run));
  expect(events.join(' ')).toBe('a1 end b1 end a2 end a3 end');
});
