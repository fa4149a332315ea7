/**
 * Records on how many members every map entry is stored, for `policy.restartMajority`. The record exists only while
 * backups are in sync and the configuration of every running process is known. It stays as it is when members fail, so
 * that it describes the cluster before the fault.
 */
import type { Diagnosed } from '../model/actions.ts';
import { type BackupConfig, backupConfigOf } from '../model/backup-config.ts';
import { instanceIn } from '../model/observation.ts';
import type { InstanceId } from '../model/observed/identity.ts';
import { activeGroupState, hostOf, type State, withNode } from '../model/state.ts';
import type { Redundancy } from '../model/stored/group.ts';
import { areBackupsInSync, backupsOf } from './backups.ts';
import { outsidersOf } from './membership.ts';

const ANSWER_PREFIX = 'config ';
const ANSWER_MAX = 40;

export const withRedundancy = (before: State, given: Diagnosed): Diagnosed => {
  if (given.policy.restartMajority !== true) return given;
  const diagnosed = { ...given, state: withAnswers(given) };
  const redundancy = redundancyAfter(activeGroupState(before).redundancy, diagnosed);
  const { state } = diagnosed;
  const { redundancy: _, ...group } = activeGroupState(state);
  return {
    ...diagnosed,
    state: { ...state, sides: { ...state.sides, [state.active]: { ...group, ...(redundancy && { redundancy }) } } },
  };
};

/** Stores the answers that hosts have given in this tick. */
const withAnswers = ({ state, observation }: Diagnosed): State =>
  observation.commands.reduce((next, result) => {
    const { instanceId } = result;
    const host = hostOf(state, instanceId);
    if (
      result.status !== 'succeeded' ||
      host?.commandId !== result.commandId ||
      !result.detail.startsWith(ANSWER_PREFIX)
    )
      return next;
    const answer = result.detail.slice(ANSWER_PREFIX.length).slice(0, ANSWER_MAX);
    return withNode(next, instanceId, {
      backupConfig: { askedAtMs: host.askedAtMs, readAtMs: host.askedAtMs, answer },
    });
  }, state);

/** The members that hold the data of this record, and are healthy now. */
export const intactHolders = (
  { state, cluster }: Pick<Diagnosed, 'state' | 'cluster'>,
  { holders, sinceMs }: Redundancy,
): readonly InstanceId[] =>
  cluster.core.filter(
    (id) => holders.includes(id) && (activeGroupState(state).nodes[id]?.uuidSinceMs ?? Infinity) <= sinceMs,
  );

const redundancyAfter = (known: Redundancy | undefined, diagnosed: Diagnosed): Redundancy | undefined => {
  const { cluster, observation } = diagnosed;
  if (hasBrokenLink(diagnosed)) return undefined;
  const kept = known !== undefined && isUndisturbed(known, diagnosed) ? known : undefined;
  const isIntact = kept !== undefined && intactHolders(diagnosed, kept).length === kept.holders.length;
  if (!isSettled(diagnosed)) return isIntact ? undefined : kept;
  const copies = copiesOf(diagnosed);
  if (copies === null) return undefined;
  return isIntact && kept.copies === copies ? kept : { sinceMs: observation.nowMs, holders: cluster.core, copies };
};

/**
 * Backups cannot stay in sync while two healthy members do not reach each other. One round is not enough to show that,
 * because a member may begin to hang between its probe and the peer check.
 */
const hasBrokenLink = ({ state, cluster: { core } }: Diagnosed): boolean =>
  activeGroupState(state).cuts.some(
    ({ via, to, sinceMs, seenAtMs }) => core.includes(via) && core.includes(to) && seenAtMs > sinceMs,
  );

/** No data can have moved to a member that the record does not cover: none has joined, and no time went unobserved. */
const isUndisturbed = (known: Redundancy, diagnosed: Diagnosed): boolean => {
  const group = activeGroupState(diagnosed.state);
  return (
    backupsOf(group).watchedSinceMs <= known.sinceMs &&
    intactHolders(diagnosed, known).length === diagnosed.cluster.core.length &&
    Object.entries(group.nodes).every(
      ([id, { listedSinceMs }]) => listedSinceMs === null || known.holders.includes(id),
    ) &&
    outsidersOf(group).length === 0
  );
};

/** Backups are in sync, and every process that has been a member is healthy or has ended. */
const isSettled = ({ state, cluster }: Diagnosed): boolean => {
  const group = activeGroupState(state);
  return (
    areBackupsInSync(group) &&
    Object.entries(group.nodes).every(
      ([id, { listedSinceMs, coreUuid, uuid, streaks }]) =>
        cluster.core.includes(id) ||
        (listedSinceMs === null &&
          (coreUuid !== uuid || Object.keys(streaks).length === 0 || hostOf(state, id)?.outage?.mayRestart === true)),
    )
  );
};

/** Each instance runs one member, so these group types make a group of each member. */
const GROUP_PER_MEMBER: readonly string[] = ['no', 'PER_MEMBER', 'HOST_AWARE'];

/** Whether Quorate can tell how many partition groups there are. */
export const areGroupsKnown = (groups: string): boolean => groups === 'ZONE_AWARE' || GROUP_PER_MEMBER.includes(groups);

/** Hazelcast stores at most one copy in each partition group. @returns `null` if a member's configuration is unknown */
const copiesOf = ({ state, cluster: { core }, observation }: Diagnosed): number | null => {
  const group = activeGroupState(state);
  const configs = core.flatMap((id): readonly BackupConfig[] => {
    const node = group.nodes[id];
    const config = node === undefined ? 'pending' : backupConfigOf(node, observation.nowMs);
    return typeof config === 'string' || !areGroupsKnown(config.groups) ? [] : [config];
  });
  if (core.length === 0 || configs.length < core.length || outsidersOf(group).length > 0) return null;
  const zones = new Set(core.flatMap((id) => instanceIn(observation, id)?.zone ?? []));
  const groups = configs.some((each) => each.groups === 'ZONE_AWARE') ? zones.size : core.length;
  return Math.min(groups, ...configs.map(({ backups }) => backups + 1));
};
