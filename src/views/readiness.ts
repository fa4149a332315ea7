/**
 * Whether it is safe to take a member away: all members are healthy, backups are in sync, and a copy of everything
 * remains. The answers about backups and copies are the controller's own, from its backup record.
 */

import * as v from 'valibot';
import { backupSyncOf } from '../core/diagnosis/backup-sync.ts';
import { backupsOf } from '../core/diagnosis/backups.ts';
import { expectedIdleMembers, idleMembers } from '../core/diagnosis/no-traffic.ts';
import { backupConfigOf, configuredCopiesOf } from '../core/model/backup-config.ts';
import { knownBackupCountOf } from '../core/model/backup-count.ts';
import { copyRemains, currentCountsOf, mapsLackingCopies, SHORT_COUNTS } from '../core/model/copies.ts';
import { quarantinesOf } from '../core/model/quarantines.ts';
import { activeGroupState, type State } from '../core/model/state.ts';
import { awaitsTermination, operationsOf } from '../core/operations.ts';
import { DEFAULT_POLICY } from '../core/policy.ts';
import { deregisteredMembersOf } from '../text/deregistered.ts';
import { describeOperation } from '../text/operations.ts';
import { describeIdleMember } from './briefing/activity.ts';
import { shortfallOf } from './copies.ts';
import { type FleetStatus, isStale } from './status.ts';
import { ReportVerdict } from './verdict.ts';

export const Readiness = v.object({
  /** `fine`: it is safe. */
  verdict: ReportVerdict,
  because: v.string(),
  /** Waiting does not change the verdict. */
  isFinal: v.boolean(),
});
export type Readiness = v.InferOutput<typeof Readiness>;

export const pending = (verdict: ReportVerdict, because: string): Readiness => ({ verdict, because, isFinal: false });
export const final = (verdict: ReportVerdict, because: string): Readiness => ({ verdict, because, isFinal: true });

/** @param health the verdict of `status` */
export const readinessOf = (status: FleetStatus, health: ReportVerdict): Readiness => {
  const { state } = status;
  if (state === null) return pending('unknown', 'the fleet has not been watched yet');
  if (isStale(status)) return final('unknown', 'the fleet is not watched');
  if (health === 'unknown' || state.summary === undefined)
    return pending('unknown', state.summary?.because ?? 'the cluster has not been evaluated');
  const obstacle = obstacleOf(state) ?? (health === 'fine' ? null : 'the fleet has not recovered');
  if (obstacle !== null) return pending('unhealthy', obstacle);
  switch (backupSyncOf(activeGroupState(state))) {
    case 'single':
      return final('unhealthy', 'a single member has no backups');
    case 'assumed':
      return final('unknown', 'the members do not report whether their backups are in sync');
    case 'unconfirmed':
      return pending('unknown', 'backups are not confirmed in sync');
    case 'synced':
      return readinessOfCopies(state);
  }
};

const obstacleOf = (state: State): string | null => {
  const { nodes, seats, lastTickMs } = activeGroupState(state);
  const { summary, evictions } = state;
  const operation = operationsOf(state).find((each) => !awaitsTermination(each));
  if (operation !== undefined) return describeOperation(operation);
  const merging = quarantinesOf(state).find(({ phase }) => ['release', 'merge', 'stop'].includes(phase));
  if (merging !== undefined) return `${merging.instanceId} is leaving its quarantine`;
  const members = Object.entries(nodes).filter(([id]) => evictions.every(({ instanceId }) => instanceId !== id));
  for (const [id, { condition, worksSinceMs }] of members) {
    if (condition !== 'Healthy') return `${id} is ${condition}`;
    if (worksSinceMs === null) return `${id} is failing`;
    if (lastTickMs - worksSinceMs < DEFAULT_POLICY.stableAfterMs)
      return `${id} has been healthy for only a few seconds`;
  }
  const [degraded] = summary?.degrading ?? [];
  if (degraded !== undefined) return `${degraded.instanceId} ${degraded.because}`;
  if (summary?.isShort || summary?.isIncomplete || seats.length === 0) return 'a member is missing';
  if (summary?.departures !== undefined) return 'AWS is about to take members away';
  const [out] = deregisteredMembersOf(state);
  if (out !== undefined) return `${out.instanceId} is out of the load balancer`;
  const idle =
    expectedIdleMembers(state)[0] ?? idleMembers(state).find(({ cause }) => ['initial', 'unhealthy'].includes(cause));
  return idle === undefined ? null : describeIdleMember(idle);
};

/** After a change of members, the next count takes 15 s, and at most one more minute if an attempt fails. */
const COUNT_DUE_MS = 90_000;
const COUNTING = pending('unknown', 'the copies are being counted');
const NO_BACKUP = final('unhealthy', 'some map entries have no backup');

/** With unconfirmed copies, the controller relies on one backup for a single member (docs/adr/0029), and so does this. */
export const readinessOfCopies = (state: State): Readiness => {
  const group = activeGroupState(state);
  const backups = backupsOf(group);
  const { copies, members, countFromMs = 0 } = backups;
  const nowMs = group.lastTickMs;
  const counts = currentCountsOf(backups, nowMs);
  const answers = members.map((member) => copyRemains(backups, [member]));
  const IN_SYNC = 'all members are healthy, backups are in sync';
  if (answers.every((answer) => answer === 'yes'))
    return final('fine', `${IN_SYNC}, and every map entry has ${copies} copies`);
  const unbacked = group.core.flatMap((id) => {
    const node = group.nodes[id];
    const config = node === undefined ? 'pending' : backupConfigOf(node, nowMs);
    return typeof config !== 'string' && config.backups === 0 ? [config] : [];
  });
  if (unbacked.some(({ problem }) => problem !== 'async')) return NO_BACKUP;
  if (unbacked.length > 0) return final('unknown', 'a map has no synchronous backup');
  const configured = configuredCopiesOf(group, nowMs);
  const isAsking = state.summary?.mode === 'act' && 'problem' in configured && configured.problem === 'pending';
  if (backups.counts !== undefined && (counts === null || isAsking) && nowMs - countFromMs < COUNT_DUE_MS)
    return COUNTING;
  const known = 'copies' in configured ? configured.copies : (knownBackupCountOf(state, nowMs)?.count ?? 1) + 1;
  if (answers.includes('no') || counts?.copies === 1 || known === 1) return NO_BACKUP;
  const shortfall = shortfallOf(group);
  // Counts do not show which entries lack backups, so a copy is certain only if fewer are missing than one entry has.
  const exposed = mapsLackingCopies(backups).filter(({ missing }) => missing >= (counts?.copies ?? 1) - 1);
  if (shortfall !== null && exposed.some(({ times }) => times >= SHORT_COUNTS)) return final('unknown', shortfall.why);
  if (exposed.length > 0) return COUNTING;
  return final('fine', `${IN_SYNC}; the copies are unconfirmed, so one backup is assumed`);
};
