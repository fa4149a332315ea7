/** Tests that the members' memory trends are stored separately from the state row, and reach the next invocation. */
import { beforeEach, describe, expect, it } from 'vitest';
import { createMemoryTrendStore } from '../../../src/controller/memory-trends.ts';
import { textOfState } from '../../../src/controller/state-row.ts';
import { activeGroupState, type State } from '../../../src/core/model/state.ts';
import type { MemberState, MemoryTrend } from '../../../src/core/model/stored/group.ts';
import * as w from '../../support/core/observations.ts';
import { MemoryStore } from '../../support/fakes/memory-store.ts';

const reading = (full: number, atS = w.T0 / 1_000): MemoryTrend => ({
  classes: [{ atS, full }],
  heap: [],
});

const withNode = (change: Partial<MemberState>): State => {
  const { nodes } = activeGroupState(w.quorate());
  return w.withActiveGroup(w.quorate(), { nodes: { ...nodes, 'i-3': { ...nodes['i-3']!, ...change } } });
};
const fillingIn = (state: State): MemoryTrend | undefined => activeGroupState(state).nodes['i-3']?.filling;

describe('the memory trend', () => {
  let store: MemoryStore;
  beforeEach(() => {
    store = new MemoryStore();
  });
  const notes = () => createMemoryTrendStore(store, 'api');

  it('is known to the next invocation, and is not in the row', async () => {
    const filling = reading(5_000);
    await notes().note(withNode({ filling }));

    expect(textOfState(withNode({ filling }))).toBe(textOfState(withNode({})));
    expect(fillingIn(await notes().recall(withNode({})))).toEqual(filling);
  });

  it('is forgotten when the member has another process', async () => {
    await notes().note(withNode({ filling: reading(5_000) }));
    expect(fillingIn(await notes().recall(withNode({ uuidSinceMs: w.T0 + 1 })))).toBeUndefined();
  });

  it('is written when it has grown, or some minutes later', async () => {
    const known = notes();
    const atS = w.T0 / 1_000;
    const written = new Set<string | null>();
    for (const filling of [
      reading(5_000),
      reading(5_010, atS + 30),
      reading(5_060, atS + 60),
      reading(5_060, atS + 600),
      reading(5_060, atS + 660),
    ]) {
      await known.note(withNode({ filling }));
      written.add(await store.notes.read('api', 'memory'));
    }
    const times = [...written].map((text) => JSON.parse(text ?? '')['i-3'].filling.classes[0].atS - atS);
    expect(times).toEqual([0, 60, 660]);
  });

  it.each([{ askedAtS: 9 }, { isFree: true }, { collections: 3 }, { collectedAtS: 7 }])(
    'is written when only %o is new',
    async (news) => {
      const known = notes();
      const filling = { ...reading(5_000), ...news };
      await known.note(withNode({ filling: reading(5_000) }));
      await known.note(withNode({ filling }));
      expect(fillingIn(await notes().recall(withNode({})))).toEqual(filling);
    },
  );

  it.each([
    ['there is no note', null],
    ['it makes no sense', '{"i-3":{"sinceMs":"yesterday"}}'],
    ['it is no JSON', 'filling'],
  ])('restarts when %s', async (_, text) => {
    if (text !== null) await store.notes.write('api', 'memory', text);
    expect(await notes().recall(withNode({}))).toEqual(withNode({}));
  });

  it('restarts while the store is unavailable', async () => {
    store.down = true;
    await notes().note(withNode({ filling: reading(5_000) }));
    expect(await notes().recall(withNode({}))).toEqual(withNode({}));
  });
});
