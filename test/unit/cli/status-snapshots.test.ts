import { expect, it } from 'vitest';
import type { State } from '../../../src/core/model/state.ts';
import { NOW_MS, quorate, watched } from '../../support/cli/cli.ts';

it('quorate status shows the age of the latest snapshot, and why there is no newer one', async () => {
  const word = { takenAtMs: NOW_MS - 240_000, entries: 12, bytes: 900, tookMs: 5, error: null };
  const linesOf = async (vault: State['vault']): Promise<readonly string[]> => {
    const { out } = await quorate('status', '--store', await watched({ vault }));
    return out.split('\n').filter((line) => line.startsWith('snapshot'));
  };
  expect(await linesOf({ askedAtMs: 1, word })).toEqual(['snapshot   latest snapshot 240 s old, 12 entries']);
  const failed = { ...word, takenAtMs: null, error: 'its time is over' };
  expect(await linesOf({ askedAtMs: 1, word: failed })).toEqual([
    'snapshot   no snapshot yet; the last attempt: its time is over',
  ]);
});
