import { expect, it } from 'vitest';
import type { ReadOutcome } from '../../../../src/prober/client/connection.ts';
import type { ConnectionPool } from '../../../../src/prober/client/pool.ts';
import { createRequester } from '../../../../src/prober/client/requester.ts';

const REPLY: ReadOutcome = { outcome: 'replied', tookMs: 10_000 };
const QUESTION = { address: '10.0.0.1', port: 5701, owner: '10.0.0.2', partition: null, turn: 0 };

it.each([
  ['a slow owner counts', [5, 6], REPLY],
  ['the backup of an owner that was dropped does not count', [], { outcome: 'lost' }],
])('the late answer of %s', async (_, ownedThen, outcome) => {
  const answer = Promise.withResolvers<ReadOutcome>();
  let owned = [5, 6];
  const line = { partitionsOf: () => Promise.resolve(owned), read: () => answer.promise };
  const lines = { kept: () => Promise.resolve(line) } as unknown as ConnectionPool;
  const asking = await createRequester(lines).ask(QUESTION);
  owned = ownedThen;
  answer.resolve(REPLY);
  expect('ended' in asking && (await asking.ended)).toEqual(outcome);
});
