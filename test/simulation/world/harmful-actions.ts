/** Checks each action against the ground truth, regardless of what the controller believed. */
import type { Action } from '../../../src/core/model/actions.ts';
import { MIN_MEMBERS_FOR_QUORUM, quorumOf } from '../../../src/core/model/diagnosis.ts';
import { isUnfinished } from '../../../src/core/model/restarts.ts';
import { activeGroupState, evictionsOf, type State } from '../../../src/core/model/state.ts';
import type { Policy } from '../../../src/core/policy.ts';
import { instanceOf, POLICY } from '../../support/core/world.ts';
import type { Strain } from './faults.ts';
import { UNSEEN_MS } from './guarantee.ts';
import { isHarmful, isStall, isWorking, NEVER, type Node } from './node.ts';
import { MERGE_MS } from './nodes.ts';
import type { Truth } from './world.ts';

/** The time from the final check's responses to the action. The controller cannot know what happens in between. */
const FINAL_CHECK_GAP_MS = 600;
/** A pause written during a tick blocks the next tick. */
const TICK_MS = 3_000;
/** How long a final check is valid, plus the tick that uses it. */
const FORWARD_MS = POLICY.killDeadlineMs + POLICY.lateAfterMs + 1_500;

const PHASES_WITH_KILLS = ['launch', 'form', 'copy', 'isolate'];

/** @returns why the action is harmful at the moment it is performed; `null` if it is not */
export const harmOf = (truth: Truth, act: Action, record: State | null): string | null => {
  // test/simulation/failover judges the steps of a failover, and guarantee.ts what they destroy.
  if (!('target' in act) || act.kind === 'ask') return null;
  const target = truth.find(instanceOf(act));
  if (target === undefined) return 'is not there';
  if (act.kind === 'lift') return null;
  // An operator may detach the instance in the same second.
  const isJustOut = truth.began('detach', truth.nowMs - TICK_MS);
  // A fence from before the detach is renewed, because a fenced member must never come back.
  const isRenewal =
    act.kind === 'fence' &&
    evictionsOf(record ?? { evictions: [] }).some(
      ({ fence, startedAtMs }) => fence === act.fence && truth.began('detach', startedAtMs),
    );
  if (target.lifecycle === 'Detached' && !isJustOut && !isRenewal) return 'is no member of the group any more';
  const isAside = record?.aside.some(({ instanceId }) => instanceId === target.instanceId);
  // The member or its zone may recover while the action is in flight; the next round then registers it again. Until the
  // partitions of a split have merged, either may be the larger one.
  const isBack = servesFor(truth, target) < UNSEEN_MS || truth.lasted('cut', truth.nowMs - MERGE_MS - UNSEEN_MS);
  if (isAside === true && act.kind === 'deregister' && isBack) return null;
  if (isAside === true && act.kind === 'register') return null;
  // guarantee.ts judges what a restart and a kill that the host decides on destroy.
  const own = [...(record?.restarts ?? []).filter(isUnfinished), record?.witnessedKill];
  const isOwn = own.some((each) => each?.instanceId === target.instanceId);
  if (isOwn && (act.kind !== 'kill' || act.ifSilentAtMs !== undefined) && act.kind !== 'replace')
    return truth.lasting('pause').some(({ at }) => at < truth.nowMs - TICK_MS) ? 'is paused (I5)' : null;
  if (isAside === true && act.kind === 'deregister' && target.badSinceMs !== null) return null;
  if (act.kind === 'replace' && target.terminatedAtMs <= truth.nowMs) return null;
  // guarantee.ts judges the data of a member that is stopped before AWS takes it away.
  if (record?.handover?.turn?.instanceId === target.instanceId)
    return Math.min(target.reclaimedAtMs, target.terminatedAtMs) === NEVER ? 'is not leaving' : null;
  const eviction = record && evictionsOf(record).find(({ instanceId }) => instanceId === target.instanceId);
  if (!record || !(eviction || record.failover || record.retirement)) return 'has no record (I6)';
  if (truth.lasting('pause').some(({ at }) => at < truth.nowMs - TICK_MS)) return 'is paused (I5)';
  if (act.kind === 'register') return null;
  // A graceful replacement is meant for a member that serves, and guarantee.ts judges its data.
  if (!eviction && !record.failover) return null;
  // A failover has no final check, so it acts on the last round.
  // The record of an interrupted eviction may still be there.
  const isOfFailover = PHASES_WITH_KILLS.includes(record.failover?.phase ?? '');
  if (!eviction || (isOfFailover && eviction.confirmedAtMs === null))
    return servesFor(truth, target) > UNSEEN_MS ? 'is healthy' : null;
  // An operator's command needs no fault, and a graceful replacement ends as an eviction.
  if (truth.wasCommanded(target, 'evict', 'replace') || target.reclaimedAtMs !== NEVER) return null;
  const peers = truth.staying().filter((peer) => peer !== target);
  const isSevered = truth.wasStruck('link', target) && !peers.some((peer) => truth.connects(target, peer));
  if (isSevered) return null;
  if (eviction.confirmedAtMs === null) {
    const wrong = impatience(truth, target) ?? minority(truth, target, record);
    return wrong ?? crossing(truth, target, record);
  }
  // After a final check, the eviction proceeds for a while without another one.
  return target.lifecycle === 'InService' && servesFor(truth, target) > FORWARD_MS
    ? `has served for ${servesFor(truth, target)} ms`
    : null;
};

/** One incident at a time (I1): while another victim may still recover, the next eviction waits. */
const crossing = (truth: Truth, target: Node, record: State): string | null => {
  const others = evictionsOf(record).filter(({ instanceId }) => instanceId !== target.instanceId);
  const saved = truth.nodes.find(
    (node) =>
      servesFor(truth, node) > FINAL_CHECK_GAP_MS &&
      // A victim that all members have dropped is out of the cluster, and blocks nobody.
      truth.isListed(node) &&
      others.some(({ instanceId }) => instanceId === node.instanceId),
  );
  return saved === undefined ? null : `begins while ${saved.instanceId} is evicted and works (I1)`;
};

const servesFor = (truth: Truth, node: Node): number =>
  truth.isGood(node) && !isIsland(truth, node) ? truth.nowMs - node.goodSinceMs : 0;

/** The member was cut off when the last of its peers restarted: they formed a cluster, and it runs on alone. */
const isIsland = (truth: Truth, node: Node): boolean =>
  !truth.isListed(node) &&
  truth.nodes.filter((each) => each !== node && each.hasJoined && truth.isGood(each)).length > 1;

const impatience = (truth: Truth, node: Node): string | null => {
  const servedMs = servesFor(truth, node);
  // Over a lossy network path the probers do not see a recovery at once, and the load balancer reports it some checks
  // later.
  const seenMs = truth.wasLossy(node, truth.nowMs - FINAL_CHECK_GAP_MS) ? UNSEEN_MS : FINAL_CHECK_GAP_MS;
  if (servedMs > seenMs) return `has served for ${servedMs} ms`;
  if (node.badSinceMs === null || truth.wasLossy(node, node.badSinceMs - POLICY.blindGapMs)) {
    // The member has been booting for too long, or a fault cannot be distinguished from a lossy network path.
    return null;
  }
  // A hung member that its peers have dropped would wake as an island, so its pause is not waited out.
  const isDropped = node.process === 'hung' && !truth.isListed(node);
  // A pause that ends during the final check cannot be known to have ended.
  const wasSilent = truth.nowMs - node.silentAtMs <= FINAL_CHECK_GAP_MS;
  const toleranceMs = Math.min(
    isDropped ? truth.policy.faultToleranceMs : toleranceOf(node, truth.policy),
    wasSilent ? truth.policy.silenceToleranceMs : Infinity,
  );
  return isPersistentlyUnhealthy(node, toleranceMs, truth.nowMs)
    ? null
    : `has been bad for ${truth.nowMs - node.badSinceMs} ms only`;
};

/** The balanced profile's tolerances for a partial stall, and for a member that is too slow on everything. */
const PARTIAL_STALL_MS = 30_000;
const TOO_SLOW_FOR_MS = 60_000;

const toleranceFor = (strain: Strain, policy: Policy): number => {
  // A member that answers nothing within the probe deadline is silent.
  if ((strain.replyMs ?? 0) > policy.probeDeadlineMs) return policy.silenceToleranceMs;
  if (!isStall(strain)) return TOO_SLOW_FOR_MS;
  return Math.max(strain.isPartial ? PARTIAL_STALL_MS : 0, policy.faultToleranceMs);
};

/** How long Quorate must leave an unhealthy member alone. */
const toleranceOf = ({ process, strains, hostGone }: Node, policy: Policy): number => {
  // With the profile `fast`, peers that cannot reach a host are its witness.
  if ((process === 'cut' || hostGone) && policy.witnessedToleranceMs !== undefined) return policy.witnessedToleranceMs;
  const isSilent = process === 'hung' || process === 'cut';
  const own = isSilent ? policy.silenceToleranceMs : policy.faultToleranceMs;
  return Math.min(
    process === 'up' ? Infinity : own,
    ...strains.filter(isHarmful).map((each) => toleranceFor(each, policy)),
  );
};

/** The member has been unhealthy for a whole tolerance, continuously or for most of some period up to now. */
const isPersistentlyUnhealthy = (node: Node, toleranceMs: number, nowMs: number): boolean => {
  const spells = [...node.spells, [node.badSinceMs ?? nowMs, nowMs] as const];
  return spells.some(([firstMs], at) => {
    const rest = spells.slice(at);
    const badMs = rest.reduce((sum, [fromMs, toMs]) => sum + toMs - fromMs, 0);
    // Each end is seen a round later.
    const seenMs = badMs + (rest.length - 1) * UNSEEN_MS;
    return badMs >= toleranceMs && 2 * seenMs >= nowMs - firstMs;
  });
};

const minority = (truth: Truth, victim: Node, record: State | null): string | null => {
  // No member lists the victim any more, so its removal costs them nothing. A lost quorum is repaired this way.
  if (victim.badSinceMs !== null && !truth.isListed(victim)) return null;
  const seats = record === null ? 0 : activeGroupState(record).seats.length;
  const left = truth.nodes.filter((node) => {
    const goneMs = truth.nowMs - Math.min(node.badSinceMs ?? Infinity, node.terminatedAtMs);
    // Slow is not dead: a member that only answers late counts towards quorum.
    const isSlow = node.process === 'up' && isWorking(node);
    return node !== victim && (truth.isGood(node) || isSlow || (goneMs >= 0 && goneMs < UNSEEN_MS));
  });
  // One of two may go when the other one works. A larger fleet counts as two once its last two members hold all backups.
  const { members, syncedWith } = truth.groups[victim.side].data;
  const isPair = members.length === 2 && syncedWith.length === 2 && members.every((each) => syncedWith.includes(each));
  const needed = seats < MIN_MEMBERS_FOR_QUORUM || isPair ? 1 : quorumOf(seats);
  return left.length < needed ? `leaves ${left.length} of ${seats} seats (I3)` : null;
};
