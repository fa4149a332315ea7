/**
 * Lists the observations of one tick from which failing requests follow. A request needs the target that receives it,
 * and the members that own its data. Messages state these signs, and outage.ts times them.
 */

import { spentShareOf } from '../diagnosis/degradation.ts';
import { unprobedMembers } from '../diagnosis/gone.ts';
import { losesPackets } from '../diagnosis/packet-loss.ts';
import { mayOnlyBeUnreadable } from '../diagnosis/unreadable.ts';
import { isLeaving } from '../facts/instance.ts';
import { hasProcessJoined, isListedByAny } from '../facts/membership.ts';
import { PATIENCE_MS, passesForAnyProber } from '../facts/probes.ts';
import { awaitsRepeat, certainlyFailsUsers, possiblyFailsUsers, TRAFFIC_DUE_MS } from '../facts/serving.ts';
import {
  getsTraffic,
  isDeregistered,
  isNewTarget,
  isUnhealthyTarget,
  isUnreadTarget,
  lacksTargetHealth,
} from '../facts/targets.ts';
import type { Assessment, Member } from '../model/actions.ts';
import { instanceIn } from '../model/observation.ts';
import { type InstanceId, isSame } from '../model/observed/identity.ts';
import { INVENTORY_MAX_AGE_MS, type Instance, type Inventory } from '../model/observed/inventory.ts';
import type { UnservedData } from '../model/observed/probes.ts';
import { activeGroupState } from '../model/state.ts';
import { type Eviction, evictionStepOf } from '../model/stored/eviction.ts';
import { hasRecentFailures, type MemberState } from '../model/stored/group.ts';
import type { Sign } from '../model/stored/history.ts';
import { isConfirmedOut } from '../model/stored/reversible-changes.ts';
import { RECOVERY_MS } from './unreached-targets.ts';
import { lacksTargets } from './unrouted.ts';

/** The signs at the members that own data. One request may need several owners, so each of these can fail them all. */
const AT_OWNERS = ['silent', 'terminated', 'faulty', 'stalled', 'partlyStalled', 'late', 'cut', 'unserved'] as const;
/** The signs at the load balancer's targets. Each fails only the requests that are sent there. */
type TargetSign = 'noTarget' | 'unreached' | 'down' | 'apart' | 'application';
export type SignKind = (typeof AT_OWNERS)[number] | TargetSign;

export const isAtOwner = ({ kind }: Pick<Sign, 'kind'>): boolean => AT_OWNERS.some((each) => each === kind);

/**
 * An application may fail its check on purpose before it stops, and go on serving. So an error status on a single
 * member counts only once it has lasted for this long, and then from its start.
 */
const REROUTE_MS = 15_000;
/** A load balancer sends new requests to a deregistered target for about this long (lab/differences.md). */
const DEREGISTRATION_LAG_MS = 5_000;

/** A load balancer's default health check, two failures 30 s apart, takes a target out after this long. */
const AVOIDED_MS = 60_000;

/** A broken link is checked again in every round, so an older result is left over from a cut that has ended. */
const LINK_FRESH_MS = 5_000;

/**
 * A new process can be too busy for a peer check, and has no record of failed probes that would explain it. This is the default
 * silence tolerance. It does not grow with that setting, because failing requests must be stated after 30 s.
 */
const NEW_PROCESS_MS = 10_000;

/** A member that fails half of the time looks healthy in three ticks in a row often enough. The half allows for jitter. */
const SAMPLES_MISSED = 3.5;

/** A sign on one member. It is brief until it has lasted for `briefMs`. */
interface Finding extends Pick<Sign, 'onlyBy' | 'checkedAtMs'> {
  readonly kind: SignKind;
  readonly instanceId?: InstanceId;
  readonly sinceMs?: number;
  readonly briefMs: number;
}

/** @returns the signs with all their members, the widest first */
export const signsOf = (situation: Assessment, inventory: Inventory, areTargetsUnreached: boolean): readonly Sign[] => {
  const { state, nodes, observation } = situation;
  const { nowMs } = observation;
  const { signs: before = [], outage, atMs = nowMs } = state.summary ?? {};
  // Ticks that are far apart see a member that fails on and off only now and then, so no sign is brief soon after another.
  const isRecent = before.length > 0 || nowMs - (outage?.seenAtMs ?? -Infinity) <= SAMPLES_MISSED * (nowMs - atMs);
  const isContinued = nowMs - atMs > REROUTE_MS && isRecent;
  // A slow member looks stalled until its reply arrives, so among slow members a stall must last before it counts.
  const isAnySlow = Object.values(activeGroupState(state).nodes).some(({ late }) => late !== undefined);
  const targets = routedTargets(situation, inventory);
  const listed = listedBy(situation, targets);
  const owners = nodes.filter(({ address }) => listed.has(address));
  const isExpected = inventory.desired > 0 && hasServed(situation);
  const unreached = { kind: 'unreached', briefMs: 0 } as const;
  const findings: readonly Finding[] = !isExpected
    ? []
    : areTargetsUnreached
      ? [unreached]
      : findingsAt(situation, inventory, targets, owners);
  return [...Map.groupBy(findings, ({ kind }) => kind)]
    .map(([kind, all]): Sign => {
      // A sign that goes on keeps its start, because a gap between ticks restarts the diagnosis's timers.
      const earlier = before.filter(
        (each) =>
          isAtOwner(each) === isAtOwner({ kind }) &&
          (each.onlyBy !== MEMBER_PORT || kind === 'faulty') &&
          all.some(({ instanceId }) =>
            instanceId === undefined ? each.kind === kind : each.instanceIds.includes(instanceId),
          ),
      );
      const confirmed = all.filter(({ onlyBy }) => onlyBy === undefined);
      // A silence that both probers share for a moment may be chance, so it is timed from when they began to share it.
      const starts =
        kind === 'silent' && confirmed.length > 0
          ? earlier.filter(({ onlyBy }) => onlyBy === undefined)
          : [...earlier, ...all];
      const sinceMs = Math.min(nowMs, ...starts.map((each) => each.sinceMs ?? nowMs));
      const shown = confirmed.length > 0 ? confirmed : all;
      const instanceIds = shown.flatMap(({ instanceId }) => instanceId ?? []);
      const of = isAtOwner({ kind }) ? Math.max(listed.size, instanceIds.length) : targets.length;
      const onlyBy = shown[0]?.onlyBy;
      const checkedAtMs = Math.max(...shown.map((each) => each.checkedAtMs ?? nowMs));
      return {
        kind,
        instanceIds,
        count: instanceIds.length,
        of,
        sinceMs,
        ...(onlyBy !== undefined && { onlyBy }),
        ...(checkedAtMs < nowMs && { checkedAtMs }),
        ...((!isContinued || (kind === 'stalled' && isAnySlow)) &&
          all.every(({ briefMs }) => nowMs - sinceMs < briefMs) && { isBrief: true }),
      };
    })
    .toSorted((a, b) => Number(a.onlyBy !== undefined) - Number(b.onlyBy !== undefined) || shareOf(b) - shareOf(a));
};

/** The share of the members or targets that show the sign. A sign without members concerns them all. */
export const shareOf = ({ count, of }: Sign): number => (count === 0 ? 1 : count / of);

/** Nobody misses a group that has never served. */
const hasServed = ({ state, nodes }: Assessment): boolean => {
  const { nodes: known, seats } = activeGroupState(state);
  return (
    seats.length > 0 ||
    Object.values(known).some(({ hasWorked, unservedSinceMs }) => hasWorked || unservedSinceMs !== undefined) ||
    nodes.some(({ suspicion }) => suspicion?.evidence === 'stuck')
  );
};

const findingsAt = (
  situation: Assessment,
  inventory: Inventory,
  targets: readonly Instance[],
  owners: readonly Member[],
): readonly Finding[] => {
  const { nodes, isUnreadable } = activeGroupState(situation.state);
  // The members that AWS has left out of the group's list may be serving.
  const isOmitted = unprobedMembers(nodes, inventory).length > 0;
  if (targets.length === 0)
    return [{ kind: 'noTarget', briefMs: 2 * PATIENCE_MS, ...(isOmitted && { onlyBy: 'AWS' }) }];
  const ofMembers = owners.flatMap((owner) => atOwner(situation, owner) ?? []);
  // Unreadable members have not said whom they list now, so they may have dropped an owner long ago.
  const fromLists = (finding: Finding): Finding =>
    isUnreadable === true && finding.onlyBy !== MEMBER_PORT ? { ...finding, onlyBy: OLD_LISTS } : finding;
  const atOwners = [
    ...[...ofMembers, ...cutLinks(situation, owners, ofMembers)].map(fromLists),
    ...(situation.facts.cluster.unserved === undefined ? [] : [{ kind: 'unserved', briefMs: 0 } as const]),
  ];
  // One unresponsive owner can fail a deep application check on every member, so that check adds nothing then,
  // unless it had begun to fail before.
  const isExplained =
    atOwners.length > 0 &&
    isUnreadable !== true &&
    !situation.state.summary?.signs?.some(({ kind }) => kind === 'application');

  const atTargets = targets
    .filter((target) => isUnreadable === true || !ofMembers.some(({ instanceId }) => instanceId === target.instanceId))
    .flatMap((target) => atTarget(situation, target) ?? [])
    .filter(({ kind }) => kind !== 'application' || !isExplained);
  const isAssumed = atTargets.length < targets.length && targets.every(lacksTargetHealth);
  return [...atOwners, ...atTargets.map((each) => (isAssumed ? { ...each, onlyBy: NO_TARGET_HEALTH } : each))];
};

/** The source of a sign at a target of which nothing shows whether it still gets requests. */
export const NO_TARGET_HEALTH = 'the probes';
/** The source of a sign at an application check whose repeat has not ended yet. */
export const FIRST_CHECK = 'the first check';
/** The source of a sign at an application that has failed its check, and to which the probers now get no connection. */
export const LAST_CHECK = 'the last check with a connection';
/** The source of a sign at a member that may only be unreadable, and whose application passes its check. */
export const MEMBER_PORT = 'the member port';
/** The source of a sign at an owner while the members are unreadable. */
export const OLD_LISTS = 'the last member lists';

/** Whether requests for the member's data wait. They do not if its port is closed, because its peers drop it at once. */
const atOwner = (situation: Assessment, node: Member): Finding | null => {
  const { state, observation } = situation;
  const { instanceId, address, condition, suspicion } = node;
  const { port, answer, isUnreadable, failedFor } = node.facts.probes;
  const { nodes, core, isUnreadable: isAnyUnreadable } = activeGroupState(state);
  const { late, failingSinceMs, listedSinceMs, hasWorked, streaks = {} } = nodes[instanceId] ?? {};
  // A new member fails its probes while it boots, but no request waits for it until it has joined.
  const sinceMs = Math.max(failingSinceMs ?? observation.nowMs, listedSinceMs ?? 0, reachedSinceMs(streaks));
  // The probes of an unreadable member have failed since long before any request did.
  const about = { instanceId, briefMs: PATIENCE_MS, ...(isAnyUnreadable !== true && { sinceMs }) };
  // A new instance has the address of a terminated member, for which the peers still wait.
  if (hasWorked === false && port !== 'open' && condition !== 'Ghost') return { ...about, kind: 'terminated' };
  if (condition === 'Ghost' || (answer === 'unknown' && condition === 'Dead')) return { ...about, kind: 'silent' };
  if (port === 'closed') return null;
  // A member that Quorate stops gracefully fails its health check, but serves its data until it has handed it over.
  if (condition === 'Retiring' && suspicion === null && late === undefined) return null;
  // A member that has not dropped an island yet still sends it requests.
  if (
    condition === 'Island' &&
    isListedByAny(
      core.flatMap((id) => nodes[id] ?? []),
      address,
    )
  )
    return { ...about, kind: 'cut' };
  const before = state.summary?.signs ?? [];
  // After a gap between ticks, members that still answer wrongly are only called unreadable, which is no recovery.
  const isStillWrong = isUnreadable && before.some(({ kind, count, of }) => kind === 'faulty' && count === of);
  // Only its application's check can show that an unreadable member fails requests.
  if ((answer === 'wrong' || isStillWrong) && mayOnlyBeUnreadable(activeGroupState(state), node.facts))
    return certainlyFailsUsers(node.facts) ? null : { ...about, sinceMs, kind: 'faulty', onlyBy: MEMBER_PORT };
  if (answer === 'wrong') return witnessed(situation, node, { ...about, kind: 'faulty' });
  if (isStillWrong) return { ...about, kind: 'faulty' };
  if (hasJustLostAnswers(situation, node)) return { ...about, kind: 'silent', briefMs: 0 };
  if (answer === 'late') return { ...about, kind: 'late', briefMs: 0 };
  // A reply that comes after users have given up does not show that its partition serves again.
  const wasPartlyStalled = before.some(
    (each) => each.kind === 'partlyStalled' && each.instanceIds.includes(instanceId),
  );
  if (wasPartlyStalled && late?.seenAtMs === observation.nowMs && late.tookMs > PATIENCE_MS)
    return { ...about, kind: 'partlyStalled' };
  if (answer === 'stalled' || answer === 'partlyStalled') {
    // A read also waits while TCP retransmits on one prober's lossy path.
    const onlyBy = passesForAnyProber(node.facts.probes) && node.facts.servesReads ? failedFor[0] : undefined;
    return { ...about, kind: answer, ...(onlyBy !== undefined && { onlyBy }) };
  }
  return answer === 'silent' ? witnessed(situation, node, { ...about, kind: 'silent' }) : null;
};

/** The share of its budget that a member does not reach at a harmless rate of packet loss. */
const HEAVY_LOSS_SHARE = 0.3;

/** Under heavy packet loss, requests fail although each silence is brief and some peer check gets through. */
const hasJustLostAnswers = ({ policy, state, observation: { nowMs } }: Assessment, { instanceId }: Member): boolean => {
  const member = activeGroupState(state).nodes[instanceId];
  return (
    member?.failingTime?.silence?.atMs === nowMs &&
    losesPackets(member) &&
    spentShareOf(policy, member, 'silence', nowMs) > HEAVY_LOSS_SHARE
  );
};

/**
 * Since when the member has failed for a prober that reaches its host; 0 if none does. An earlier time without a
 * connection may have been a fault of the probers' own path, and counts only if it was a sign itself.
 */
const reachedSinceMs = (streaks: MemberState['streaks']): number => {
  const starts = Object.values(streaks)
    .filter(({ reached }) => reached)
    .map(({ sinceMs, stuckSinceMs }) => Math.min(sinceMs, stuckSinceMs ?? sinceMs));
  return starts.length === 0 ? 0 : Math.min(...starts);
};

/** A failed probe may be the fault of the prober's own path. A peer's read denies that, and a second source confirms it. */
const witnessed = (
  { state, observation }: Assessment,
  { instanceId, facts }: Member,
  finding: Finding,
): Finding | null => {
  // The host's report outweighs a peer's read, because a JVM without memory still serves some reads between collections.
  if (facts.process === 'outOfMemory') return finding;
  const { kind } = finding;
  const { failedFor, peers } = facts.probes;
  const { streaks = {}, owed = {}, view } = activeGroupState(state).nodes[instanceId] ?? {};
  // Lost packets can explain any silence, but no wrong answer, so a recent one of those is a witness too.
  const witnesses = new Set([...failedFor, ...(kind === 'faulty' ? Object.keys({ ...streaks, ...owed }) : [])]);
  // A member that answers every prober wrongly now and then also answers its peers now and then.
  if (peers === 'reached' && (kind === 'silent' || witnesses.size < 2)) return null;
  if (witnesses.size > 1) return finding;
  const [onlyBy = ''] = witnesses;
  if (peers !== 'unreached' && !isUnhealthyTarget(instanceIn(observation, instanceId))) return { ...finding, onlyBy };
  if (kind !== 'silent' || !passesForAnyProber(facts.probes)) return finding;
  return view?.length === 1 ? { ...finding, onlyBy } : { ...finding, kind: 'cut' };
};

/** A member that has failed its own probes, has just started or has just left misses peer checks too. That shows no cut. */
const cutLinks = (
  { state, observation }: Assessment,
  owners: readonly Member[],
  known: readonly Finding[],
): readonly Finding[] => {
  const { cuts, nodes } = activeGroupState(state);
  const explained = new Set(known.filter(({ onlyBy }) => onlyBy === undefined).map(({ instanceId }) => instanceId));
  const ports = new Map(owners.map(({ instanceId, facts }) => [instanceId, facts.probes.port]));
  const mayMissChecks = (id: InstanceId): boolean =>
    ['closed', 'unknown'].includes(ports.get(id) ?? 'unknown') ||
    explained.has(id) ||
    observation.nowMs - (nodes[id]?.uuidSinceMs ?? 0) < NEW_PROCESS_MS ||
    hasRecentFailures(nodes[id] ?? { owed: {} });
  const ends = cuts
    .filter(
      ({ via, to, seenAtMs }) =>
        observation.nowMs - seenAtMs < LINK_FRESH_MS && !mayMissChecks(via) && !mayMissChecks(to),
    )
    .flatMap(({ via, to, sinceMs }) => [to, via].map((instanceId) => [instanceId, sinceMs] as const));
  return [...new Map(ends)].map(([instanceId, sinceMs]) => ({
    kind: 'cut',
    instanceId,
    sinceMs,
    briefMs: PATIENCE_MS,
  }));
};

/** Whether the requests that the load balancer sends to the instance fail there. */
const atTarget = (situation: Assessment, instance: Instance): Finding | null => {
  const { state, nodes, observation } = situation;
  const { instanceId, launchedAtMs } = instance;
  const group = activeGroupState(state);
  // A load balancer that fails open sends requests to a new instance before the inventory shows it.
  const isNew = isNewTarget(instance) && observation.nowMs - launchedAtMs <= INVENTORY_MAX_AGE_MS;
  const about = { instanceId, briefMs: 0, ...(isNew && { sinceMs: launchedAtMs }) };
  const node = nodes.find(isSame(instance));
  if (node?.facts.instance !== 'running' || node.facts.process === 'ended') return { ...about, kind: 'down' };
  const memory = group.nodes[instanceId];
  const { lastView = null, coreUuid = null, unservedSinceMs } = memory ?? {};
  const listsCluster = group.core.some((id) => lastView?.includes(group.nodes[id]?.address ?? ''));
  // A member that the cluster has dropped may go on listing the others until its own heartbeat timeout.
  const isDropped = hasProcessJoined(memory) && !node.facts.isListed && passesForAnyProber(node.facts.probes);
  const isIsland = coreUuid !== null && lastView !== null && group.core.length > 0 && (!listsCluster || isDropped);
  if (isIsland || node.isAlone === true) return { ...about, kind: 'apart' };
  const waiting = atOwner(situation, node);
  if (waiting?.kind === 'silent' || (waiting?.kind === 'faulty' && waiting.onlyBy !== MEMBER_PORT))
    return { ...waiting, kind: 'down' };
  // A check that has never passed may have a wrong path, so it counts only if the load balancer's check fails too.
  const hasPassed = unservedSinceMs !== undefined || group.usersFail !== undefined;
  if (!(hasPassed || isUnhealthyTarget(instance))) return null;
  // The load balancer may wait for longer than users do, so the wait for a repeated check must not delay the message.
  const { atMs, failsFromMs, result = 'passed' } = memory?.slowCheck ?? {};
  const failing = {
    ...about,
    kind: 'application',
    ...(failsFromMs !== undefined && { sinceMs: failsFromMs }),
    ...(atMs !== undefined && result !== 'passed' && { checkedAtMs: atMs }),
  } as const;
  // Recent failures have used up some of the time in which a message is due.
  const briefMs = state.summary?.outage === undefined ? 2 * PATIENCE_MS : PATIENCE_MS;
  if (node.facts.serving.isOnlyBlocked)
    return mayHaveFullQueue(situation, instance)
      ? { ...about, kind: 'application', briefMs, onlyBy: LAST_CHECK }
      : null;
  if (atMs !== undefined && awaitsRepeat(memory ?? {}))
    return { ...failing, sinceMs: atMs, briefMs, onlyBy: FIRST_CHECK };
  if (!certainlyFailsUsers(node.facts)) return null;
  const { errors } = node.facts.serving;
  // A pause of the whole process times the check out too. Users wait longer than a probe, so it must last as a silence must.
  const mayBePause = node.facts.probes.failedFor.length > 0 && errors.every((each) => each === 'timeout');
  if (mayBePause) return { ...failing, briefMs: PATIENCE_MS };
  const mayBeOnPurpose = errors.includes('status') && unservedSinceMs != null;
  return { ...failing, briefMs: mayBeOnPurpose ? REROUTE_MS : 0 };
};

/**
 * A full accept queue looks like a blocked port, until the load balancer has had the time to notice it. So the failure of
 * a check stays stated for that long. A stored sign names only its first members, so one on most targets stands for all.
 */
const mayHaveFullQueue = ({ state, observation }: Assessment, { instanceId }: Instance): boolean =>
  (state.summary?.signs ?? [])
    .filter(({ kind, sinceMs }) => kind === 'application' && observation.nowMs - sinceMs < TRAFFIC_DUE_MS)
    .some(
      (sign) => sign.instanceIds.includes(instanceId) || (sign.count > sign.instanceIds.length && shareOf(sign) > 0.5),
    );

/**
 * The instances that receive requests. These are the healthy targets, or all registered ones if there is no healthy target, because the load balancer then fails open. Where target health is unknown, a member that fails is assumed to get requests for `AVOIDED_MS`.
 */
const routedTargets = (situation: Assessment, inventory: Inventory): readonly Instance[] => {
  const { state, observation } = situation;
  const { aside, evictions, summary } = state;
  // A member that was failing requests as a target goes on doing so until the load balancer has noticed the change.
  const isLagging = (instance: Instance): boolean =>
    summary?.signs?.some(({ kind }) => kind === 'down') === true &&
    aside.some((each) => isSame(instance)(each) && observation.nowMs - (each.outAtMs ?? 0) < DEREGISTRATION_LAG_MS);
  const isOut = (instance: Instance): boolean =>
    aside.some((each) => isSame(instance)(each) && isConfirmedOut(each)) ||
    evictions.some((each) => isSame(instance)(each) && hasDeregistered(each));
  const present = inventory.instances.filter((each) => !isOut(each));
  const routed = present.filter((each) => !lacksTargetHealth(each) && getsTraffic(each, present) === 'yes');
  const lagging = inventory.instances.filter((each) => isOut(each) && isLagging(each));
  if (!routed.every(isUnhealthyTarget)) return [...routed, ...lagging];
  if (routed.length > 0) return [...routed, ...present.filter(isNewTarget)];
  // The lack of targets beside healthy members is an impact of its own (unrouted.ts), and does not page as an outage too.
  const registered = lacksTargets(situation, inventory) ? present : present.filter((each) => !isDeregistered(each));
  const staying = registered.filter((each) => !isLeaving(each));

  const serving = staying.filter(
    (each) => !possiblyFailsUsers(situation.facts.members.get(each.instanceId)) && atTarget(situation, each) === null,
  );
  const { nodes } = activeGroupState(state);
  const served = staying.filter(({ instanceId }) => nodes[instanceId]?.hasWorked);
  const isUnnoticed = (each: Instance): boolean => {
    const { failingSinceMs, unservedSinceMs, checkFailure } = nodes[each.instanceId] ?? {};
    const isRecent = observation.nowMs - (failingSinceMs ?? unservedSinceMs ?? checkFailure?.sinceMs ?? 0) < AVOIDED_MS;
    return !serving.includes(each) && isRecent;
  };
  const stillFailing = staying.filter((each) => isUnreadTarget(each) && wasFailingRequests(summary?.signs, each));
  if (serving.length === 0) return [...new Set([...served, ...stillFailing])];
  // After a long outage of every target, the load balancer fails open until one has passed its health checks again. It
  // then uses every instance that it had during the outage, including those that are still starting.
  const { failing: last, pageAtMs } = summary?.outage ?? {};
  const mayFailOpen = last?.share === 1 && pageAtMs !== undefined && observation.nowMs - last.atMs < RECOVERY_MS;
  const unchecked = mayFailOpen ? staying.filter(({ launchedAtMs }) => launchedAtMs <= last.atMs) : [];
  return [...new Set([...serving, ...served.filter(isUnnoticed), ...stillFailing, ...unchecked, ...lagging])];
};

/** A failure stays stated until a fresh reading shows that it has ended. A stored sign names only its first members. */
const wasFailingRequests = (signs: readonly Sign[] | undefined, { instanceId }: Instance): boolean =>
  (signs ?? []).some(
    (sign) => !isAtOwner(sign) && (sign.instanceIds.includes(instanceId) || sign.count > sign.instanceIds.length),
  );

/** An eviction continues if its deregistration fails. Only the target health then shows whether the victim gets requests. */
const hasDeregistered = (eviction: Eviction): boolean =>
  eviction.confirmedAtMs !== null && evictionStepOf(eviction, 'deregister')?.outcome === 'done';

/** The addresses of the members that the targets send requests to. If no target has answered, its last list counts. */
const listedBy = ({ state }: Assessment, targets: readonly Instance[]): ReadonlySet<string> => {
  const { nodes } = activeGroupState(state);
  const listsOf = (field: 'lastView' | 'view'): readonly string[] =>
    [...new Set(targets.map(({ instanceId }) => nodes[instanceId]?.[field] ?? []))].flat();
  const served = Object.values(nodes).flatMap(({ unservedSinceMs, address }) =>
    unservedSinceMs === undefined ? [] : address,
  );
  return new Set([listsOf('lastView'), listsOf('view'), served].find(({ length }) => length > 0));
};

/**
 * The cause to report. Only data that has no owner at all shows that no member stores any. A part of it has none if its
 * owner left a frozen cluster, or left during a migration. The other members then still hold their data and backups.
 */
export const unservedCauseOf = ({ cause, share }: UnservedData): UnservedData['cause'] | 'ownerLeft' =>
  cause === 'noOwner' && share < 1 ? 'ownerLeft' : cause;
