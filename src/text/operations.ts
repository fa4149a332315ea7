/**
 * Describes an operation and its phases for `status`, `plan`, `explain`, notifications and the log. Output that shows
 * more detail, such as an eviction's steps, builds on the same phrases.
 */

import type { Handover, RefreshHold } from '../core/model/stored/departures.ts';
import type { Eviction, GracefulReplacement } from '../core/model/stored/eviction.ts';
import type { Failover, FailoverPhase } from '../core/model/stored/failover.ts';
import type { Operation, OperationKind } from '../core/operations.ts';
import type { HandoverProblem } from '../core/remediation/operations/handover.ts';
import { REFRESH_PROCESS } from '../core/remediation/operations/refresh-hold.ts';
import { awsCommand, shell } from '../core/shell.ts';

export const OPERATION_NAMES: Readonly<Record<OperationKind, string>> = {
  failover: 'a failover',
  eviction: 'an eviction',
  restart: 'a restart',
  witnessedKill: 'an eviction',
  replacement: 'a replacement',
  handover: 'a handover',
  refreshHold: 'a hold on an instance refresh',
};

/** An operation, or only its kind and record. */
type DescribableOperation<Each = Operation> = Each extends Operation ? Pick<Each, 'kind' | 'record'> : never;

/** What Quorate is doing, and what it waits for: "restarting i-2: waiting for it to rejoin the cluster". */
export const describeOperation = ({ kind, record }: DescribableOperation): string => {
  switch (kind) {
    case 'failover':
      return `${failoverActivity(record)}: ${FAILOVER_PHASES[record.phase]}`;
    case 'eviction':
      return `the eviction of ${record.instanceId} ${evictionProgress(record)}`;
    case 'restart':
      return `${record.remedy?.kind === 'replacement' ? 'replacing' : 'restarting'} ${record.instanceId}${record.remedy?.kind === 'trial' ? ' as a trial' : ''}: ${RESTART_PHASES[record.phase] ?? record.phase}`;
    case 'witnessedKill':
      return `the host of ${record.instanceId} was asked to ${record.isQuarantine ? 'quarantine' : 'kill'} it if it stays silent`;
    case 'replacement':
      return `replacing ${record.instanceId} gracefully (${record.because}): ${REPLACEMENT_PHASES[record.phase]}`;
    case 'handover':
      return `${record.leavers.length} members are leaving${handoverProgress(record)}`;
    case 'refreshHold':
      return 'holding the instance refresh until its new member serves';
  }
};

export const failoverActivity = ({ path, from, to }: Failover): string =>
  path === 'move' ? `failing over from ${from} to ${to}` : 'rebuilding in place';

/** What each phase of a failover waits for. */
export const FAILOVER_PHASES: Readonly<Record<FailoverPhase, string>> = {
  launch: 'waiting for the standby instances',
  replace: 'replacing the failed instances',
  form: 'waiting for the new members to form a cluster',
  copy: 'copying the sessions',
  isolate: 'waiting for the unhealthy members to leave the cluster',
  level: 'waiting for session replication to catch up',
  restore: 'restoring the latest session snapshot',
  verify: 'verifying the new group',
  switch: 'waiting for the load balancer to apply the change',
  drain: 'draining the old group',
  retire: 'retiring the old group',
  settle: 'restoring the Auto Scaling settings',
  undo: 'rolling back its changes',
};

const RESTART_PHASES: Readonly<Record<string, string>> = {
  drain: 'draining its requests',
  stop: 'waiting for it to stop',
  start: 'waiting for its host to start it',
  join: 'waiting for it to rejoin the cluster',
  rejoined: 'waiting for it to serve requests',
};

/** What each phase of a graceful replacement waits for. */
export const REPLACEMENT_PHASES: Readonly<Record<GracefulReplacement['phase'], string>> = {
  spare: 'waiting for its replacement to join the cluster',
  safe: 'waiting for backups to be in sync',
  drain: 'draining its requests',
  stop: 'waiting for it to stop',
  undo: 'returning it to service and restoring the group size',
};

const evictionProgress = ({ rungs, confirmedAtMs, evictedAtMs, wasQuarantined }: Eviction): string => {
  if (confirmedAtMs === null) return 'was interrupted and is being re-evaluated';
  if (wasQuarantined === true && rungs.at(-1)?.rung !== 'replace' && rungs.some(({ isQuarantine }) => isQuarantine))
    return 'has quarantined it, and kills it once the others have made new backups';
  const [last] = rungs.slice(-1);
  switch (last?.rung) {
    case undefined:
    case 'deregister':
    case 'kill':
      return evictedAtMs === null ? 'is waiting for confirmation of the kill' : 'has removed it from all member lists';
    case 'fence':
      return `is waiting for its peers to fence it${last.detail === '' ? '' : ` (${last.detail})`}`;
    case 'replace':
    case 'terminate':
      return last.outcome === 'done'
        ? 'is waiting for the members to drop it: its instance is gone, but they list it until their heartbeat timeout'
        : 'is waiting for the instance to terminate';
  }
};

const HANDOVER_PROBLEMS: Readonly<Record<HandoverProblem, string>> = {
  nobodyStays: 'no member stays that could take the data',
  noBackups: 'the session maps have no synchronous backup',
  hook: 'a lifecycle hook may be stopping another member',
  blocked: 'shadow mode, a pause, keep or a missing tag forbids stopping them',
  unreadable: 'the members do not report whether their backups are in sync',
  late: 'too little time is left to stop them one at a time',
  stopFailed: 'a host did not stop its member',
};

export const describeProblem = ({ problem = '' }: Pick<Handover, 'problem'>): string =>
  Object.entries(HANDOVER_PROBLEMS).find(([known]) => known === problem)?.[1] ?? problem;

const handoverProgress = (handover: Handover): string => {
  const { problem, turn } = handover;
  if (problem !== undefined) return `, and ${describeProblem(handover)}`;
  if (turn === undefined) return ': waiting for backups to be in sync';
  return `: ${turn.stop === undefined ? 'draining' : 'stopping'} ${turn.instanceId} first`;
};

/** The commands that cancel a halted refresh, and that let it go on. Quorate runs neither automatically. */
export const refreshCommands = ({
  group,
  region,
}: Pick<RefreshHold, 'group' | 'region'>): readonly [string, string] => {
  const where = shell`--auto-scaling-group-name ${group} --region ${region}`;
  return [
    awsCommand('autoscaling cancel-instance-refresh', where),
    awsCommand(shell`autoscaling resume-processes --scaling-processes ${REFRESH_PROCESS}`, where),
  ];
};
