/**
 * The last-copy rule (I13) for members that hang together. They may be killed only if the other members hold a copy of
 * every map entry, and can be relied on to keep it.
 */

import { backupsOf } from '../diagnosis/backups.ts';
import { standingOf } from '../facts/instance.ts';
import { type Assessment, blockedBy, type SafetyBlock } from '../model/actions.ts';
import { backupConfigOf } from '../model/backup-config.ts';
import type { MemberFacts } from '../model/derived-facts.ts';
import { instanceIn } from '../model/observation.ts';
import type { InstanceId } from '../model/observed/identity.ts';
import { activeGroupState } from '../model/state.ts';
import type { MemberState } from '../model/stored/group.ts';
import { hasRecentFailures } from '../model/stored/group.ts';
import { remainingCopy } from './remaining-copy.ts';

/** A survivor takes over the primary copies and the requests of the others. In 1/10,000 of the heap, after a collection. */
const HEAP_LEVEL_MAX = 8_000;
/** G1's old generation includes garbage, so it has a higher limit. Between the two limits, the room is unknown. */
const G1_OLD_LEVEL_MAX = 9_000;

/** Whether the member's heap has room to take over from others. */
export const heapRoomOf = ({ filling }: Pick<MemberState, 'filling'>): 'enough' | 'short' | 'unknown' => {
  const { heap: [collected] = [], g1Old } = filling ?? {};
  if (collected !== undefined) return collected.full > HEAP_LEVEL_MAX ? 'short' : 'enough';
  const level = g1Old?.[0]?.full ?? 0;
  if (level > G1_OLD_LEVEL_MAX) return 'short';
  return g1Old !== undefined && level <= HEAP_LEVEL_MAX ? 'enough' : 'unknown';
};

export const blocksWithoutSurvivingCopy = (situation: Assessment, victim: MemberFacts): readonly SafetyBlock[] => {
  const doubt =
    doubtAboutCopies(situation, victim) ?? doubtAboutSurvivors(situation) ?? doubtAboutHang(situation, victim);
  return doubt === null ? [] : [blockedBy('I13', `the unresponsive members are not restarted together: ${doubt}`)];
};

export const hasSurvivingCopy = (situation: Assessment, victim: MemberFacts): boolean =>
  doubtAboutCopies(situation, victim) === null;

const doubtAboutCopies = (situation: Assessment, victim: MemberFacts): string | null => {
  const { policy, state, facts } = situation;
  if (policy.restartMajority !== true || policy.prefer === 'data') return 'the fleets file does not allow it';
  const { synced } = facts.cluster;
  // `doubtAboutSurvivors` checks that they are steady.
  const survivors = synced.filter(({ isIntact }) => isIntact).map(({ name }) => name);
  const failed = synced.length - survivors.length;
  const { copies } = backupsOf(activeGroupState(state));
  const { answer } = remainingCopy(situation, victim, survivors);
  if (answer === 'no')
    return `${failed} of ${synced.length} members have failed since backups were last in sync, and an entry is stored on only ${copies}`;
  // A member that has joined since the count may be configured to keep fewer backups.
  return answer === 'yes' && synced.every(({ group }) => group !== undefined)
    ? null
    : 'before the fault, the copies were unconfirmed or backups were not in sync';
};

const doubtAboutSurvivors = (situation: Assessment): string | null =>
  situation.cluster.core.map((id) => doubtAboutSurvivor(situation, id)).find((doubt) => doubt !== null) ?? null;

const doubtAboutSurvivor = ({ state, facts, nodes, observation }: Assessment, id: InstanceId): string | null => {
  const [member, node, instance] = [
    facts.members.get(id),
    activeGroupState(state).nodes[id],
    instanceIn(observation, id),
  ];
  if (member === undefined || node === undefined || instance === undefined) return `${id} cannot be evaluated`;
  if (typeof backupConfigOf(node, observation.nowMs) === 'string') return `the backup count of ${id} is outdated`;
  const isShort = nodes.some(({ instanceId, shortage }) => instanceId === id && shortage !== undefined);
  // Most fleets have no heap metrics, so `unknown` passes on purpose (docs/rules.md, "Actions without evidence").
  if (isShort || heapRoomOf(node) === 'short') return `${id} is short of memory`;
  if (standingOf(instance) !== 'serving' || instance.impairments.length > 0 || instance.isRetiring === true)
    return `the instance ${id} is impaired or leaving`;
  const isSteady =
    member.isHealthy &&
    member.condition === 'Healthy' &&
    !member.isUnstable &&
    member.failingProbers === 0 &&
    node.late === undefined &&
    !hasRecentFailures(node);
  return isSteady ? null : `${id} has not been steadily healthy`;
};

/** A member that is starved of CPU answers a recheck. One that is cut off accepts no connection, or answers on its host. */
const doubtAboutHang = ({ state }: Assessment, { instanceId, isSilentForBothProbers }: MemberFacts): string | null => {
  const { rechecks, late } = activeGroupState(state).nodes[instanceId] ?? {};
  if (!isSilentForBothProbers) return `${instanceId} may be cut off, or may still respond`;
  return rechecks === undefined || rechecks.answers.includes('1') || late !== undefined
    ? `${instanceId} may only be slow`
    : null;
};
