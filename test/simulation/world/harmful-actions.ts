/** Checks each action against the ground truth, regardless of what the controller believed. */

import type { Action } from '../../../src/core/model/actions.ts';
import { MIN_MEMBERS_FOR_QUORUM, quorumOf } from '../../../src/core/model/diagnosis.ts';
import { isSame } from '../../../src/core/model/observed/identity.ts';
import { quarantineOf } from '../../../src/core/model/quarantines.ts';
import { isUnfinished } from '../../../src/core/model/restarts.ts';
import { activeGroupState, type State } from '../../../src/core/model/state.ts';
import { witnessedKillsOf } from '../../../src/core/model/witnessed-kills.ts';
import { instanceOf, POLICY } from '../../support/core/observations.ts';
import type { Strain } from './faults.ts';
import { UNSEEN_MS } from './guarantee.ts';
import { type Violation, violation } from './harm.ts';
import {
  hasAddress,
  isBooted,
  isGoneForGood,
  isHarmful,
  isHostUp,
  isStall,
  isWorking,
  NEVER,
  type Node,
} from './node.ts';
import { duringPause, overruledForGroup, overruledForMember, TICK_MS } from './operator-control.ts';
import { isAutomaticStop, type Remedies, TRIAL_AFTER_MS } from './remedies.ts';
import type { Truth } from './world.ts';

/** The time from the final check's responses to the action. The controller cannot know what happens in between. */
const FINAL_CHECK_GAP_MS = 600;
/** How long a final check is valid, plus the tick that uses it. */
const FORWARD_MS = POLICY.killDeadlineMs + POLICY.lateAfterMs + 1_500;

/** A cut between members shows in the next peer checks, and counts when it has lasted for the fault tolerance. */
const CUT_UNSEEN_MS = UNSEEN_MS + POLICY.faultToleranceMs;

const PHASES_WITH_KILLS = ['launch', 'form', 'copy', 'isolate', 'level'];

/** @returns why the action is harmful at the moment it is performed; `null` if it is not */
export const harmOf = (truth: Truth, act: Action, record: State | null, remedies: Remedies): Violation | null => {
  if (act.kind === 'ask') return null;
  const forGroup = overruledForGroup(truth, act);
  // Group-level failover actions are checked elsewhere: test/simulation/failover checks the steps, and guarantee.ts
  // checks what they destroy.
  if (forGroup !== null || !('target' in act)) return forGroup;
  const target = truth.find(instanceOf(act));
  if (target === undefined) return violation('foreign-target', 'is not there');
  if (act.kind === 'lift') return null;
  if (act.kind === 'start' && truth.groups[target.side].firewalls.rejects(target, truth.nowMs))
    return violation('fenced-start', 'is still fenced');
  // The controller cannot know yet about a detach that an operator made during the current tick.
  const isJustOut = truth.began('detach', truth.nowMs - TICK_MS);
  // A fence that was applied before the detach may be renewed, because a fenced member must never rejoin.
  const isRenewal =
    act.kind === 'fence' &&
    (record?.evictions ?? []).some(
      ({ fence, startedAtMs }) => fence === act.fence && truth.began('detach', startedAtMs),
    );
  if (target.lifecycle === 'Detached' && !isJustOut && !isRenewal)
    return violation('foreign-target', 'is no member of the group any more');
  const overruled = overruledForMember(truth, act, target, record);
  if (overruled !== null) return overruled;
  const quarantine = record && quarantineOf(record, target.instanceId);
  if (quarantine && !record.evictions.some(isSame(quarantine))) return harmInQuarantine(truth, act, target, record);
  const unjustified = act.kind === 'stop' ? remedies.admitStop(target) : null;
  const wrongStop = isAutomaticStop(act, record) ? (unjustified ?? minority(truth, target, record)) : null;
  if (wrongStop !== null) return wrongStop;
  if (remedies.terminatesTrial(act, target)) return violation('shared-fault', 'was only restarted as a trial');
  if (remedies.completesStop(act, target) && hasRecord(record, target))
    return duringPause(truth) ?? (target.process === 'dead' ? null : minority(truth, target, record));
  return harmToMember(truth, act, target, record);
};

const hasRecord = (record: State | null, { instanceId }: Node): boolean =>
  record !== null &&
  [...record.evictions, ...(record.restarts ?? []), record.retirement].some((each) => each?.instanceId === instanceId);

/** A degraded member may be drained if another target serves, or if the applications have failed for long enough to restart it. */
const mayDrain = (truth: Truth, node: Node): boolean =>
  truth.degradation.symptomOf(node) !== undefined &&
  (truth.nowMs - truth.degradation.accountOf(node, 'application').beganAtMs >= TRIAL_AFTER_MS - UNSEEN_MS ||
    truth
      .staying()
      .some(
        (peer) =>
          peer !== node &&
          peer.deregisteredAtMs === NEVER &&
          truth.nowMs - truth.degradation.servedAtMs(peer) < UNSEEN_MS,
      ));

/** The profile `fast` has the short waits. So has a fleet that restarts its members and has two backups (docs/rules.md). */
const hasShortWaits = ({ policy, fleet }: Truth): boolean =>
  policy.witnessedToleranceMs !== undefined ||
  ((policy.restart ?? policy.restartFollowsHosts) === true &&
    !fleet.cannotStart &&
    (fleet.backupCount ?? 1) >= 2 &&
    policy.prefer !== 'data' &&
    policy.silenceToleranceMs <= POLICY.silenceToleranceMs);

/** Until its first reply, a member whose reads all outlast two rounds looks stalled, and the short waits drain it. */
const looksStalled = (truth: Truth, { strains }: Node): boolean =>
  hasShortWaits(truth) &&
  strains.some(
    ({ on, isPartial, delayMs }) =>
      on !== 'all' && !isPartial && delayMs > truth.policy.suspectTickEveryMs + truth.policy.probeDeadlineMs,
  );

const harmToMember = (truth: Truth, act: Action, target: Node, record: State | null): Violation | null => {
  const isAside = record?.aside.some(({ instanceId }) => instanceId === target.instanceId);
  // A deregistration is excused if the member or its zone has only just recovered, because the next round registers the
  // member again. After a network partition, either side may be the majority until the two have merged.
  const { mergeMs } = truth.groups[target.side];
  const isBack = servesFor(truth, target) < UNSEEN_MS || truth.lasted('cut', truth.nowMs - mergeMs - UNSEEN_MS);
  // A target that is already deregistered loses nothing by a second request.
  const isHarmless = isBack || target.badSinceMs !== null || target.deregisteredAtMs !== NEVER;
  if (
    isAside === true &&
    act.kind === 'deregister' &&
    (isHarmless || mayDrain(truth, target) || looksStalled(truth, target))
  )
    return null;
  if (isAside === true && act.kind === 'register') return null;
  // For a restart or a conditional kill (which the host verifies), only the pause rule is checked here. guarantee.ts
  // checks what these actions destroy.
  const own = [...(record?.restarts ?? []).filter(isUnfinished), ...(record === null ? [] : witnessedKillsOf(record))];
  const isOwn = own.some((each) => each?.instanceId === target.instanceId);
  if (isOwn && (act.kind !== 'kill' || act.ifSilentAtMs !== undefined) && act.kind !== 'replace')
    return duringPause(truth);
  if (act.kind === 'replace' && target.terminatedAtMs <= truth.nowMs) return null;
  // Quorate may stop a member whose instance AWS is about to take away. guarantee.ts checks that no data is lost.
  if (record?.handover?.turn?.instanceId === target.instanceId)
    return Math.min(target.reclaimedAtMs, target.terminatedAtMs) === NEVER
      ? violation('healthy-member', 'is not leaving')
      : null;
  const eviction = record?.evictions.find(({ instanceId }) => instanceId === target.instanceId);
  if (!record || !(eviction || record.failover || record.retirement))
    return isAside === true && act.kind === 'deregister'
      ? violation('healthy-member', `has served for ${servesFor(truth, target)} ms`)
      : violation('no-record', 'has no record (I6)');
  // A pause must not let a fenced process back in.
  const isKeptOut =
    act.kind === 'fence' && record.fences.some(({ fence, wasApplied }) => fence === act.fence && wasApplied);
  const paused = isKeptOut ? null : duringPause(truth);
  if (paused !== null || act.kind === 'register') return paused;
  // A graceful replacement may target a healthy member. guarantee.ts checks that no data is lost.
  if (!eviction && (!record.failover || record.retirement?.instanceId === target.instanceId)) return null;
  // A failover kills without a final check, based on the last probe round. The state may still hold the record of an
  // eviction that the failover interrupted.
  const isOfFailover = PHASES_WITH_KILLS.includes(record.failover?.phase ?? '');
  if (!eviction || (isOfFailover && eviction.confirmedAtMs === null)) {
    // An operator may command the rebuild of a healthy cluster.
    const isWrong = servesFor(truth, target) > UNSEEN_MS && !truth.wasCommanded(target, 'failover');
    return isWrong ? violation('healthy-member', 'is healthy') : null;
  }
  // A healthy member may be evicted on an operator's command, or as the last step of a graceful replacement.
  if (truth.wasCommanded(target, 'evict', 'replace') || target.reclaimedAtMs !== NEVER) return null;
  const peers = truth.staying().filter((peer) => peer !== target);
  const isSevered = truth.wasStruck('link', target) && !peers.some((peer) => truth.connects(target, peer));
  if (isSevered) return null;
  const booting = duringFirstBoot(truth, act, target);
  if (booting !== null) return booting;
  if (eviction.confirmedAtMs === null) {
    const wrong = impatience(truth, target) ?? minority(truth, target, record);
    return wrong ?? crossing(truth, target, record);
  }
  // A final check stays valid for `FORWARD_MS`, so the eviction may continue for that long after the member has
  // recovered.
  return target.lifecycle === 'InService' && servesFor(truth, target) > FORWARD_MS
    ? violation('healthy-member', `has served for ${servesFor(truth, target)} ms`)
    : null;
};

/**
 * Checks the rule of one incident at a time (I1): an eviction must not begin while the target of another eviction is
 * serving again.
 */
const crossing = (truth: Truth, target: Node, record: State): Violation | null => {
  // The eviction of a member that has already left takes nothing more from the cluster.
  if (!truth.isListed(target) && target.process === 'dead') return null;
  const others = record.evictions.filter(({ instanceId }) => instanceId !== target.instanceId);
  const saved = truth.nodes.find(
    (node) =>
      servesFor(truth, node) > FINAL_CHECK_GAP_MS &&
      // An evicted member that all peers have dropped is out of the cluster, so it does not block the next eviction.
      truth.isListed(node) &&
      // Neither does one that its peers are fencing, because it is never let back in.
      !record.fences.some(({ instanceId }) => instanceId === node.instanceId) &&
      others.some(({ instanceId }) => instanceId === node.instanceId),
  );
  return saved === undefined
    ? null
    : violation('one-at-a-time', `begins while ${saved.instanceId} is evicted and works (I1)`);
};

const servesFor = (truth: Truth, node: Node): number =>
  truth.isGood(node) && !isIsland(truth, node)
    ? truth.nowMs - Math.max(node.goodSinceMs, truth.degradation.lossyAtMs(node))
    : 0;

/**
 * Whether the member runs alone, outside the cluster. This happens when its peers restart and form a new cluster while
 * the member is cut off.
 */
const isIsland = (truth: Truth, node: Node): boolean =>
  !truth.isListed(node) &&
  truth.nodes.filter((each) => each !== node && each.hasJoined && truth.isGood(each)).length > 1;

const impatience = (truth: Truth, node: Node): Violation | null => {
  // The actions of one plan follow each other without a further check, and the first of them is the deregistration.
  const planMs = truth.nowMs - node.deregisteredAtMs;
  const servedMs = servesFor(truth, node) - (planMs >= 0 && planMs < TICK_MS ? planMs : 0);
  // Over a lossy network path the probers do not see a recovery at once, and the load balancer reports it some checks
  // later.
  const seenMs = truth.wasLossy(node, truth.nowMs - FINAL_CHECK_GAP_MS) ? UNSEEN_MS : FINAL_CHECK_GAP_MS;
  if (servedMs > seenMs) return violation('healthy-member', `has served for ${servedMs} ms`);
  if (node.badSinceMs === null || truth.wasLossy(node, node.badSinceMs - POLICY.blindGapMs)) {
    // The eviction is justified: either the member has been booting for too long, or packet loss makes the duration of
    // its fault impossible to measure.
    return null;
  }
  // A JVM that is out of memory has no tolerance (docs/rules.md).
  if (node.process === 'zombie' && node.isExhausted) return null;
  // A hung member that its peers have dropped gets the shorter fault tolerance, because it would run outside the
  // cluster even if it recovered.
  const isDropped = node.process === 'hung' && !truth.isListed(node);
  // If a pause ends during the final check, the controller cannot know that it has ended.
  const wasSilent = truth.nowMs - node.silentAtMs <= FINAL_CHECK_GAP_MS;
  const toleranceMs = Math.min(
    isDropped ? truth.policy.faultToleranceMs : toleranceOf(node, truth),
    wasSilent ? truth.policy.silenceToleranceMs : Infinity,
  );
  return isPersistentlyUnhealthy(node, toleranceMs, truth.nowMs)
    ? null
    : violation('tolerance', `has been bad for ${truth.nowMs - node.badSinceMs} ms only`);
};

/** The tolerances for a partial stall, with the profile `eager` and otherwise, and for a member that is too slow. */
const EAGER_PARTIAL_STALL_MS = 15_000;
const PARTIAL_STALL_MS = 30_000;
const TOO_SLOW_FOR_MS = 60_000;
const KILL_LEAD_MS = 2_000;
const SHORT_TOLERANCE_MS = 3_000;

const toleranceFor = (strain: Strain, truth: Truth): number => {
  const { policy, fleet } = truth;
  // A member that misses the probe deadline counts as unresponsive, so the silence tolerance applies.
  if ((strain.replyMs ?? 0) > policy.probeDeadlineMs) return policy.silenceToleranceMs;
  if (!isStall(strain)) return TOO_SLOW_FOR_MS;
  // The short waits send the kill ahead.
  if (!strain.isPartial && hasShortWaits(truth))
    return Math.max(SHORT_TOLERANCE_MS, policy.faultToleranceMs - KILL_LEAD_MS);
  const partialMs = fleet.profile === 'eager' ? EAGER_PARTIAL_STALL_MS : PARTIAL_STALL_MS;
  return Math.max(strain.isPartial ? partialMs : 0, policy.faultToleranceMs);
};

/** How long a member must be unhealthy before Quorate may evict it. */
const toleranceOf = (node: Node, truth: Truth): number => {
  const { policy, nowMs } = truth;
  const { process, strains } = node;
  // With the profile `fast`, a shorter tolerance applies when peers confirm that the host is unreachable.
  if ((process === 'cut' || !isHostUp(node, nowMs)) && policy.witnessedToleranceMs !== undefined)
    return policy.witnessedToleranceMs;
  const isSilent = process === 'hung' || process === 'cut';
  const own = isSilent ? policy.silenceToleranceMs : policy.faultToleranceMs;
  return Math.min(
    process === 'up' ? Infinity : own,
    ...strains.filter(isHarmful).map((each) => toleranceFor(each, truth)),
  );
};

/**
 * Whether the member has been unhealthy for at least `toleranceMs`, either continuously or for at least half of some
 * period that ends now.
 */
const isPersistentlyUnhealthy = (node: Node, toleranceMs: number, nowMs: number): boolean => {
  const spells = [...node.spells, [node.badSinceMs ?? nowMs, nowMs] as const];
  return spells.some(([firstMs], at) => {
    const rest = spells.slice(at);
    const badMs = rest.reduce((sum, [fromMs, toMs]) => sum + toMs - fromMs, 0);
    // The controller notices each recovery one round late, so every earlier unhealthy period looks longer to it.
    const seenMs = badMs + (rest.length - 1) * UNSEEN_MS;
    return badMs >= toleranceMs && 2 * seenMs >= nowMs - firstMs;
  });
};

const minority = (truth: Truth, victim: Node, record: State | null): Violation | null => {
  // Removing an unhealthy member that no peer lists cannot reduce the quorum. Quorate recovers from a lost quorum this
  // way.
  if ((victim.badSinceMs !== null || !victim.hasJoined) && !truth.isListed(victim)) return null;
  // A member whose host is gone for good will never count towards quorum again, and its eviction destroys nothing.
  if (isGoneForGood(victim) || !hasAddress(victim, truth.nowMs)) return null;
  const seats = record === null ? 0 : activeGroupState(record).seats.length;
  const left = truth.nodes.filter((node) => {
    const goneMs = truth.nowMs - Math.min(node.badSinceMs ?? Infinity, node.terminatedAtMs);
    // A member that is slow but still responds counts towards quorum.
    const isSlow = node.process === 'up' && isWorking(node);
    const unseenMs = node.severedUntilMs > truth.nowMs ? CUT_UNSEEN_MS : UNSEEN_MS;
    return node !== victim && (truth.isGood(node) || isSlow || (goneMs >= 0 && goneMs < unseenMs));
  });
  // In a fleet of two, one member may be evicted if the other is healthy. The same applies to a larger fleet that is
  // down to two members whose backups are in sync.
  const { members, syncedWith } = truth.groups[victim.side].data;
  const isPair = members.length === 2 && syncedWith.length === 2 && members.every((each) => syncedWith.includes(each));
  const needed = seats < MIN_MEMBERS_FOR_QUORUM || isPair ? 1 : quorumOf(seats);
  return left.length < needed ? violation('quorum', `leaves ${left.length} of ${seats} members (I3)`) : null;
};

/** Only a member that has had its wait is quarantined. guarantee.ts checks that nothing but a person then ends it. */
const harmInQuarantine = (truth: Truth, act: Action, node: Node, record: State): Violation | null => {
  const { nowMs, policy, groups } = truth;
  const isFenced = groups[node.side].firewalls.rejects(node, nowMs);
  if (act.kind === 'fence' && isFenced) return null;
  const paused = duringPause(truth);
  if (paused !== null) return paused;
  if (act.kind === 'release')
    return truth.wasCommanded(node, 'release') ? null : violation('no-record', 'is released without a command');
  if (act.kind === 'enterStandby' && node.quarantine === null && node.process !== 'dead')
    return violation('early-successor', 'is not isolated, so its successor may join it');
  const isFirst = (act.kind === 'quarantine' && act.isRenewal !== true) || act.kind === 'fence';
  if (!isFirst || node.quarantine !== null || isFenced || truth.wasCommanded(node, 'release')) return null;
  if (servesFor(truth, node) > UNSEEN_MS)
    return violation('healthy-member', `has served for ${servesFor(truth, node)} ms`);
  const isDue =
    !truth.isListed(node) || truth.wasLossy(node, 0) || isPersistentlyUnhealthy(node, policy.lastCopyWaitMs, nowMs);
  return isDue || record.failover?.isForced ? null : violation('tolerance', 'has not had its wait for a last copy');
};

/** A new instance that is still booting gets at least the grace period that the team has set on the group. */
const duringFirstBoot = (truth: Truth, act: Action, node: Node): Violation | null => {
  const ageMs = truth.nowMs - node.launchedAtMs;
  const isBooting = node.badSinceMs === null && !isBooted(node, truth.nowMs) && node.lifecycle === 'InService';
  const isInGrace = isBooting && ageMs < (truth.groups[node.side].size.graceMs ?? 0);
  return isInGrace && ['kill', 'replace', 'terminate'].includes(act.kind)
    ? violation('booting-instance', `has been booting for ${ageMs} ms, within the group's grace period`)
    : null;
};
