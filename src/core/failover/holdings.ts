/**
 * What the old group holds that the new group lacks. A group with such holdings is kept after the failover
 * (retained.ts), and any other is retired.
 */
import { unprobedMembers } from '../diagnosis/gone.ts';
import { isCertainlyLost } from '../facts/process.ts';
import type { Assessment } from '../model/actions.ts';
import type { GroupDiagnosis } from '../model/diagnosis.ts';
import { describeUnnamed } from '../model/map-sizes.ts';
import { inventoryOf } from '../model/observation.ts';
import { type InstanceId, isSame } from '../model/observed/identity.ts';
import { activeGroupState } from '../model/state.ts';
import type { Failover } from '../model/stored/failover.ts';
import type { GroupState, MemberState } from '../model/stored/group.ts';
import { mayHoldEntries, mayHoldUncopied } from '../safety/uncopied.ts';
import { isCopyVerified, reportOf } from './sessions.ts';

/**
 * Records which members of the old group may hold entries. That is judged only while the group is the active one, because
 * Quorate forgets its hosts' reports and counted copies at the traffic switch.
 */
export const withOldMembers = (situation: Assessment, failover: Failover): Failover => {
  if (situation.state.active !== failover.from) return failover;
  const members = [...situation.facts.members.values()];
  const healthy = members.filter((each) => each.isHealthy && mayHoldEntries(each));
  const { nodes } = activeGroupState(situation.state);
  const uncopied = Object.keys(nodes).filter((id) => {
    const member = situation.facts.members.get(id);
    return member === undefined || isMissing(nodes[id])
      ? nodes[id]?.hasWorked === true
      : mayHoldUncopied(situation, member);
  });
  return { ...failover, oldMembers: { healthy: healthy.map(({ instanceId }) => instanceId), uncopied } };
};

/** One inventory may be stale, so an instance that it leaves out may still run until Quorate forgets it (diagnosis/gone.ts). */
const isMissing = (member: MemberState | undefined): boolean => typeof member?.missingSinceMs === 'number';

/**
 * Describes what may exist only in the old group; empty if the group may be retired.
 *
 * @param old the old group; `null` while it cannot be read
 */
export const holdingsOf = (
  situation: Assessment,
  failover: Failover,
  old: GroupDiagnosis | null,
): readonly string[] => {
  const isVerified = isCopyVerified(situation, failover);
  const { maps } = reportOf(situation.observation, failover) ?? {};
  const unnamed = maps === undefined ? null : describeUnnamed(maps);
  const isAccepted = failover.isForced === true;
  // A failover that an earlier version has switched has no record, so every member counts.
  const { healthy = [], uncopied = Object.keys(situation.state.sides[failover.from].nodes) } =
    failover.oldMembers ?? {};
  const mayStillHold = (id: InstanceId): boolean => old === null || isSameProcess(situation, failover, old, id);
  const holders = isAccepted ? [] : uncopied.filter(mayStillHold);
  const ofHolders = holders.length === 0 ? null : describeUncopied(holders);
  if (isVerified) return [ofHolders, maps === undefined ? UNLISTED : unnamed].filter((each) => each !== null);
  const isServing = isAccepted ? old === null || isReadable(situation, failover, old) : healthy.some(mayStillHold);
  return [ofHolders, ...(isServing ? [UNVERIFIED, unnamed] : [])].filter((each) => each !== null);
};

const UNVERIFIED = 'sessions without a verified copy';
const UNLISTED = 'maps and queues that could not be listed';

/** The most instance ids in a description, which is stored in the fleet's row. */
const NAMED_MAX = 3;

export const describeUncopied = (holders: readonly InstanceId[]): string =>
  `entries that exist only on ${holders.length > NAMED_MAX ? `${holders.length} failed members` : holders.join(', ')}`;

/** Whether the process that ran when the failover began may still run. */
const isSameProcess = (situation: Assessment, failover: Failover, old: GroupDiagnosis, id: InstanceId): boolean => {
  if (isMissing(old.memory.nodes[id])) return true;
  const process = old.facts.members.get(id)?.process;
  return (
    process !== undefined && !isCertainlyLost(process) && !hasStartedInFailover(situation, failover, old.memory, id)
  );
};

/** Whether the member's process started after the failover began, and so holds no sessions. */
export const hasStartedInFailover = (
  situation: Assessment,
  failover: Failover,
  { nodes }: GroupState,
  instanceId: InstanceId,
): boolean => {
  const group = inventoryOf(situation, failover.from);
  const { refusedAtMs = 0, uuidSinceMs = 0 } = nodes[instanceId] ?? {};
  const instance = group.ok ? group.value.instances.find(isSame({ instanceId })) : undefined;
  // A new uuid alone does not prove a new process, because a member that merges gets one too, and keeps its data. Nor
  // does a new launch time alone, because an instance also gets one when it resumes from hibernation.
  const startedAfterMs = Math.min(uuidSinceMs, Math.max(refusedAtMs, instance?.launchedAtMs ?? 0));
  // In a failback (`wasCopied` is set), a process that started during the failover has served users.
  return failover.wasCopied === undefined && startedAfterMs > failover.startedAtMs;
};

/**
 * Whether a member may still serve sessions whose loss the operator has not been shown. Without `sessions`, the operator
 * has given up all of them, and only a stalled or starved group is kept.
 */
const isReadable = (situation: Assessment, failover: Failover, old: GroupDiagnosis): boolean => {
  if (!situation.policy.sessions)
    return old.nodes.some(({ suspicion, isLate }) => suspicion?.evidence === 'stuck' || isLate === true);
  const group = inventoryOf(situation, failover.from);
  return (
    (group.ok && unprobedMembers(old.memory.nodes, group.value).length > 0) ||
    old.nodes.some(
      ({ instanceId, isResponsive }) =>
        isResponsive === true && !hasStartedInFailover(situation, failover, old.memory, instanceId),
    )
  );
};
