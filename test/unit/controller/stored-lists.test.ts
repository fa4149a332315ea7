import { describe, expect, it } from 'vitest';
import { rowOf, textOfState } from '../../../src/controller/state-row.ts';
import { activeGroupState, type State, withGroupState } from '../../../src/core/model/state.ts';
import { OTHER_COLUMNS } from '../../support/fakes/memory-store.ts';
import { stateWith } from '../../support/region/states.ts';

const read = (state: string): State => rowOf('api', { ...OTHER_COLUMNS, state }).state!;

/** Both groups have `count` members. Member 5 has an outdated list, and member 6 has none. No arrays are shared. */
const stateOf = (count: number): State => {
  const base = stateWith(1);
  const [node] = Object.values(activeGroupState(base).nodes);
  const groupIn = (net: number) => {
    const addresses = Array.from({ length: count }, (_, n) => `10.${net}.0.${n}`);
    const nodes = addresses.map((address, n) => {
      const view = n === 6 ? null : addresses.slice(n === 5 ? 1 : 0);
      return [`i-${net}-${n}`, { ...node!, address, view, lastView: n === 6 ? null : [...addresses] }] as const;
    });
    return { lastTickMs: 1_000, nodes: Object.fromEntries(nodes), core: nodes.map(([id]) => id) };
  };
  return withGroupState(withGroupState(base, 'green', groupIn(1)), 'blue', groupIn(2));
};

describe('the member lists in the state row', () => {
  it.each([7, 200])('are read back for %i members, with one array for equal lists', (count) => {
    const state = stateOf(count);
    const loaded = read(textOfState(state));
    expect(JSON.stringify(loaded.sides.green.nodes)).not.toContain('listsAt');
    expect(loaded).not.toHaveProperty('memberLists');
    for (const side of ['blue', 'green'] as const) {
      const { nodes } = loaded.sides[side];
      const listsIn = (all: typeof nodes) => Object.values(all).flatMap(({ view, lastView }) => [view, lastView]);
      expect(listsIn(nodes).map(String)).toEqual(listsIn(state.sides[side].nodes).map(String));
      expect(new Set(listsIn(nodes).filter((list) => list !== null)).size).toBe(2);
    }
  });

  it('are read where a member has them in full, as releases up to 0.8 wrote them', () => {
    const row = JSON.parse(textOfState(stateOf(21)));
    row.nodes['i-1-10'] = { ...row.nodes['i-1-10'], view: ['10.1.0.10'], lastView: null, listsAt: undefined };
    expect(activeGroupState(read(JSON.stringify(row))).nodes['i-1-10']).toMatchObject({
      view: ['10.1.0.10'],
      lastView: null,
    });
  });

  it('take room in line with the members', () => {
    expect(textOfState(stateOf(200)).length).toBeLessThan(4.2 * textOfState(stateOf(50)).length);
  });

  it('do not outlive a tick of an older version, which writes them back unchanged', () => {
    const row = JSON.parse(textOfState(stateOf(21)));
    row.lastTickMs += 2_500;
    row.nodes['i-1-10'].lastView = ['10.1.0.10'];
    expect(activeGroupState(read(JSON.stringify(row))).nodes['i-1-10']).toMatchObject({
      view: null,
      lastView: ['10.1.0.10'],
    });
  });

  it.each([[[99, 99]], ['first'], [[-1]]])('count as not read at the position %j', (listsAt) => {
    const row = JSON.parse(textOfState(stateOf(21)));
    row.nodes['i-1-10'].listsAt = listsAt;
    expect(activeGroupState(read(JSON.stringify(row))).nodes['i-1-10']).toMatchObject({ view: null, lastView: null });
  });
});
