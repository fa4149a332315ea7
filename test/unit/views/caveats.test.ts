/** What cannot be foreseen of members' memory is said, with what helps. */
import { describe, expect, it } from 'vitest';
import { createMemoryTrendStore } from '../../../src/controller/memory-trends.ts';
import { activeGroupState } from '../../../src/core/model/state.ts';
import type { MemoryTrend } from '../../../src/core/model/stored/group.ts';
import { memoryCaveats } from '../../../src/views/caveats.ts';
import { statusOf, withUnwatched } from '../../../src/views/status.ts';
import { statusReport } from '../../../src/views/status-report.ts';
import * as w from '../../support/core/world.ts';
import { MemoryStore } from '../../support/fakes/memory-store.ts';

const MINUTE_MS = 60_000;
const readAt = (minute: number) => [{ atS: w.T0 / 1_000 + 60 * minute, full: 5_000 }];
const told: MemoryTrend = { classes: readAt(10), heap: readAt(0) };

/** Of node 3, while the others tell everything. */
const caveats = (filling: MemoryTrend | undefined, minutes = 20): readonly string[] => {
  const nodes = Object.entries(activeGroupState(w.quorate()).nodes).map(([id, node]) => {
    const own = id === 'i-3' ? filling : told;
    return [id, { ...node, worksSinceMs: w.T0, ...(own !== undefined && { filling: own }) }];
  });
  return memoryCaveats({ nodes: Object.fromEntries(nodes) }, w.T0 + minutes * MINUTE_MS);
};

describe('a forecast of memory', () => {
  it.each([
    ['nothing tells it', undefined, /^no forecast of memory for i-3: no memory metrics/],
    ['its host has said nothing', { classes: [], heap: [], askedAtS: 1 }, /^no forecast of memory/],
    ['it has no limit', { ...told, classes: [], isFree: true }, /for i-3: .*MaxMetaspaceSize/],
    ['classes come and go', { ...told, classes: [] }, /Metaspace for i-3: .*unloaded/],
    ['classes were dropped since', { ...told, classes: readAt(1) }, /Metaspace for i-3: .*unloaded/],
    ['only classes are told', { ...told, heap: [] }, /the heap for i-3: .*full GC/],
  ] as const)('is said to be missing where %s', (_, filling, words) => {
    expect(caveats(filling)).toEqual([expect.stringMatching(words)]);
  });

  it('is missed by status, as far as the note beside the row can be read', async () => {
    const store = new MemoryStore();
    const nowMs = w.T0 + 20 * MINUTE_MS;
    const state = w.withHere(w.quorate(), { lastTickMs: nowMs });
    const nodes = Object.entries(activeGroupState(state).nodes).map(([id, node]) => [
      id,
      { ...node, filling: { ...told, heap: [] } },
    ]);
    await createMemoryTrendStore(store, 'api').note(w.withHere(state, { nodes: Object.fromEntries(nodes) }));
    const status = statusOf('api', { ...(await store.load('api')), state }, nowMs);
    const said = async () => statusReport(await withUnwatched(status, store)).caveats;

    expect(await said()).toEqual([expect.stringMatching(/^no forecast of the heap for any member/)]);
    store.down = true;
    expect(await said()).toEqual([expect.stringMatching(/cannot be read$/)]);
  });

  it('is not missed where it is there, or where a member has only just begun to work', () => {
    expect(caveats(told)).toEqual([]);
    expect(caveats(undefined, 10)).toEqual([]);
  });
});
