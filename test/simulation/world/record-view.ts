/** Builds what the judge of the record gets of a story. */
import { type ActionRecord, givenCommands, ON_GROUPS, ON_MEMBERS } from '../../../lab/user-judge/record.ts';
import type { ActionEntry } from '../../../src/core/model/stored/action-log.ts';
import type { Stage } from './stage.ts';

/** Each version of each entry, as the reporter hands them to the history. */
export const entriesOf = ({
  reports,
  state,
}: Pick<Stage, 'state'> & { reports: Readonly<Stage['reports']> }): readonly ActionEntry[] => {
  const reported = [...new Set(reports.flatMap(({ actions = [] }) => actions))];
  const last = reported.reduce((most, { number }) => Math.max(most, number), 0);
  return [...reported, ...(state?.actionLog?.entries ?? []).filter(({ number }) => number > last)];
};

export const recordViewOf = (stage: Stage): ActionRecord => {
  const { acts, accepted, store, state, truth } = stage;
  const entries = entriesOf(stage);
  return {
    atMs: truth.nowMs,
    entries,
    omitted: (state?.actionLog?.count ?? 0) - new Set(entries.map(({ number }) => number)).size,
    received: acts
      .map(({ atMs, act }) => ({
        atMs,
        action: act.kind === 'kill' && 'ifSilentAtMs' in act ? 'killIfSilent' : act.kind,
        target: 'target' in act ? act.target.instanceId : 'node' in act ? act.node.instanceId : act.side,
        isAccepted: accepted.has(act),
      }))
      .filter(({ action }) => ON_MEMBERS.includes(action) || ON_GROUPS.includes(action)),
    standbys: acts.flatMap(({ atMs, act }) =>
      act.kind === 'enterStandby' ? [{ atMs, target: act.target.instanceId }] : [],
    ),
    stopDeadlineMs: truth.policy.stopDeadlineMs,
    commands: givenCommands(store.row('api').orders, state?.orders ?? []),
  };
};
