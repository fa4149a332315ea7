/** Plays a story for a test that makes assertions of its own, and summarizes the result. */
import { expect } from 'vitest';
import { describeBreach } from '../../../lab/user-judge/view.ts';
import { type Action, blocksOf } from '../../../src/core/model/actions.ts';
import { activeGroupState } from '../../../src/core/model/state.ts';
import { reasonToUndo } from '../../../src/core/model/stored/failover.ts';
import { T0 } from '../../support/core/observations.ts';
import { drive, failuresOf, type Played, type Script, unendedIn } from '../world/drive.ts';
import type { Trouble } from '../world/faults.ts';
import { nameOf } from './line.ts';
import { story } from './story.ts';

/**
 * Plays a story (see `story`), and fails the running test on a harmful action, a breach of the users' judge, or an outage
 * that restarts would have ended.
 */
export const play = async (minutes: number, fleet: Partial<Script>, troubles: readonly Trouble[]): Promise<Played> => {
  const name = expect.getState().currentTestName ?? '';
  const { script } = story(name, minutes, fleet, troubles);
  const played = await drive(script);
  const unknown = failuresOf(played);
  expect(unknown.map(describeBreach)).toEqual([]);
  expect(await unendedIn(script, played)).toBeNull();
  return played;
};

/** The actions in order, such as `kill i-2` or `scale green to 3`; with `kinds`, only those. */
export const actionsOf = ({ acts }: Played, ...kinds: readonly Action['kind'][]): readonly string[] =>
  acts.filter(({ act }) => kinds.length === 0 || kinds.includes(act.kind)).map(({ act }) => nameOf(act));

/** The second of the first action whose name begins with `action`; `undefined` if there is none. */
export const secondOf = ({ acts }: Played, action: string): number | undefined => {
  const found = acts.find(({ act }) => `${nameOf(act)} `.startsWith(`${action} `));
  return found && (found.atMs - T0) / 1_000;
};

/** The safety rules that block an action in the last tick, each with its instance, such as `I13 i-3`. */
export const lastBlocksOf = ({ reports }: Played): readonly string[] =>
  blocksOf(reports.at(-1)!.plan).map(({ rail, instanceId }) => `${rail} ${instanceId ?? 'fleet'}`);

/** The phases that failovers went through, in order. */
export const phasesOf = ({ reports }: Played): readonly string[] =>
  reports.flatMap(({ failover }) => failover?.phase ?? []).filter((phase, index, all) => phase !== all[index - 1]);

export const rollbackReasonsOf = ({ reports }: Played): readonly string[] => [
  ...new Set(reports.flatMap(({ failover }) => (failover && reasonToUndo(failover)) ?? [])),
];

/** The active group, the number of its healthy members, and every temporary change that was left behind. */
export const endingOf = ({ truth, state }: Played) => {
  const { active, failover } = state!;
  const { routing } = truth.balancer;
  const other = truth.groups[active === 'blue' ? 'green' : 'blue'];
  const { cluster } = activeGroupState(state!);
  const leftovers: readonly (readonly [boolean, string])[] = [
    [routing.side !== active, 'traffic goes elsewhere'],
    [routing.preview !== null, 'the verification rule remains'],
    [failover !== null, `the failover is in phase ${failover?.phase}`],
    [truth.aws.suspended().length > 0, 'processes are suspended'],
    [truth.fenced().length > 0, 'a fence remains'],
    [other.desired > 0 || other.staying(truth.nowMs).length > 0, 'both groups run'],
    [!['ended', 'failed'].includes(truth.sessions.report()?.phase ?? 'ended'), 'session replication runs'],
    [cluster !== 'Quorate', `the cluster is ${cluster}`],
  ];
  const serving = truth.staying().filter((node) => truth.isGood(node)).length;
  return { active, serving, left: leftovers.flatMap(([isLeft, text]) => (isLeft ? [text] : [])) };
};
