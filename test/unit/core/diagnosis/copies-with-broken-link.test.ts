/** When a broken link between two healthy members casts doubt on their backups. */
import { expect, it } from 'vitest';
import { withCountedCopies } from '../../../../src/core/diagnosis/counted-copies.ts';
import { diagnose } from '../../../../src/core/diagnosis/diagnose.ts';
import { type State, withNode } from '../../../../src/core/model/state.ts';
import * as w from '../../../support/core/observations.ts';
import { judged } from '../../../support/members/evaluated.ts';

const { T0 } = w;

/** Three members whose configuration and entry counts confirm three copies. */
const withThreeCopies = (): State => {
  const members = ['i-1', 'i-2', 'i-3'];
  const backupConfig = { askedAtMs: T0, readAtMs: T0, answer: 'backups=2 groups=no' };
  const state = members.reduce((each, id) => withNode(each, id, { backupConfig }), w.quorate());
  const seen = judged(state, w.observationAt(T0, w.HEALTHY_THREE));
  const entries = { members, ageMs: 0, maps: [{ name: 'carts', owned: 3_000, backups: 6_000, backupCount: 2 }] };
  const rounds = seen.rounds.map((round) => ({ ...round, entries }));
  return withCountedCopies(diagnose(w.POLICY, state, { ...seen, rounds })).state;
};

it('the copies stay confirmed after one missed peer check, but not after a second', () => {
  const steps = w.play([{ fromMs: T0 + 1_000, scene: w.ways([1, 2]) }], T0 + 2_000, { state: withThreeCopies() });

  expect(steps.map((each) => w.activeGroupAfter(each)?.backups?.copies)).toEqual([3, undefined]);
});
