/** Whether members that hang together would be restarted in place, for a fleet with `policy.restartMajority`. */
import { outsidersOf } from '../core/diagnosis/membership.ts';
import { areGroupsKnown } from '../core/diagnosis/redundancy.ts';
import { backupConfigOf, type ConfigProblem } from '../core/model/backup-config.ts';
import { activeGroupState, type State } from '../core/model/state.ts';

export type MajorityRestart =
  /** `copies`: on how many members each map entry is stored. */
  { readonly isReady: true; readonly copies: number } | { readonly isReady: false; readonly why: string };

/** Two members hang together, and a third copy survives. */
const COPIES_MIN = 3;

const PROBLEMS: Readonly<Record<ConfigProblem, string>> = {
  pending: 'has not been read yet',
  unread: 'does not report its configuration',
  lite: 'is a lite member',
};

/** @returns `null` without `policy.restartMajority` */
export const majorityRestartOf = (state: State, nowMs: number): MajorityRestart | null => {
  if (state.summary?.restartMajority !== true) return null;
  const { copies } = activeGroupState(state).redundancy ?? {};
  if (copies === undefined) return { isReady: false, why: whyUnknown(state, nowMs) };
  return copies >= COPIES_MIN
    ? { isReady: true, copies }
    : {
        isReady: false,
        why: `some map entries are stored on only ${copies} of the members; every map needs two backups, in three partition groups`,
      };
};

const whyUnknown = (state: State, nowMs: number): string => {
  if (state.summary?.mode === 'shadow')
    return 'the backup count is unknown, because hosts are not asked in shadow mode';
  const group = activeGroupState(state);
  const [problem] = Object.entries(group.nodes)
    .filter(([, { listedSinceMs }]) => listedSinceMs !== null)
    .flatMap(([id, node]) => {
      const config = backupConfigOf(node, nowMs);
      if (typeof config === 'string') return [`${id} ${PROBLEMS[config]}`];
      return areGroupsKnown(config.groups) ? [] : [`${id} has partition groups of type ${config.groups}`];
    });
  if (problem !== undefined) return `the backup count is unknown: ${problem}`;
  return outsidersOf(group).length > 0
    ? 'the cluster has members outside the group'
    : 'backups are not confirmed in sync';
};
