/**
 * A member that fails and that no other one lists costs the others nothing, and may be starting again: after a crash, a
 * deployment, or by a person. It is only set aside: out of the load balancer until it works again. Its host is asked what
 * becomes of its service. It is evicted when that has failed for good, or has not come back in the time that a start takes here.
 *
 * While the majority is lost, a member is given that time only where those that are left serve all users and its host says that it is
 * coming. Where none of them can, hosts are asked all the same: people may have stopped the whole cluster (failover/begin.ts).
 */
import {
  type Act,
  type ActOutcome,
  type Hold,
  heldBy,
  NOT_REGISTERED,
  type Tick,
  type Upkeep,
} from '../acts.ts';
import { graceOf } from '../judge/grace.ts';
import { isRepairable, SEATS_MIN } from '../judge/quorum-loss.ts';
import { instanceIn, isLeaving, isSame, targetOf } from '../observation.ts';
import { blocksReplacement } from '../safety/operator-intent.ts';
import { blocksDeregistration } from '../safety/rules.ts';
import {
  type Aside,
  activeSide,
  type Diagnosis,
  evictionsOf,
  isCurable,
  isEvictable,
  type State,
} from '../state.ts';

/** With what hosts have answered, and a record for each further member that may come back by itself. */
export const setAside = (tick: Tick): Tick => {
  const { state, nodes } = tick;
  const added = nodes
    .filter((node) => !evictionsOf(state).some(isSame(node)))
    .flatMap((node) => asideOf(tick, node) ?? []);
  const known = state.aside.map((aside) => withAnswer(tick, aside));
  const next = { ...state, aside: [...known, ...added] };
  return { ...tick, state: next };
};

/**
 * An eviction was interrupted, and nobody knows whether its member was killed. By now its process is gone, and it may be starting
 * again: its host knows, if it can be reached. @returns `null`: it is not to be waited for
 */
export const interrupted = (tick: Tick, node: Diagnosis): Aside | null => {
  const isHostThere = node.suspicion?.evidence === 'fault';
  const aside = isHostThere && isSpared(tick) ? asideOf(tick, node) : null;
  return aside && { ...aside, isOut: true, mayBeKilled: true };
};

const asideOf = (tick: Tick, node: Diagnosis): Aside | null => {
  const { policy, state, observation } = tick;
  const { nowMs } = observation;
  const { instanceId, address, suspicion } = node;
  const isAdded =
    isEvictable(node, nowMs) &&
    isAway(tick, node) &&
    !state.aside.some(isSame(node)) &&
    state.retirement?.instanceId !== instanceId &&
    blocksDeregistration(tick, instanceId).length === 0;
  if (!isAdded) return null;
  const failingSinceMs = suspicion?.sinceMs ?? nowMs;
  const memory = activeSide(state).nodes[instanceId];
  const unasked = { askedAtMs: 0, commandId: null, service: null, isStartedAgain: false };
  const aside = { instanceId, address, failingSinceMs, isOut: false, ...unasked };
  // One that was never seen to work may have been starting again when it was first looked at.
  if (memory?.hasWorked === false) {
    const untilMs = memory.firstSeenMs + graceOf(policy, activeSide(state).boots);
    return untilMs <= nowMs ? null : { ...aside, untilMs };
  }
  const answerByMs = nowMs + ANSWER_MS;
  const untilMs = Math.max(failingSinceMs + restartGraceOf(tick), answerByMs);
  const isLate = nowMs - failingSinceMs > policy.faultToleranceMs + SEEN_LATE_MS;
  return { ...aside, untilMs, ...(isLate && { answerByMs }) };
};

/** Boots of new instances say little of one that a person or a deployment starts again in its own time. */
const restartGraceOf = ({ policy, state }: Tick): number =>
  Math.max(policy.startupGraceMs, graceOf(policy, activeSide(state).boots));

/** Its process is gone, and its host is on. */
const isAway = ({ observation }: Tick, { instanceId, condition }: Diagnosis): boolean =>
  condition === 'Dead' && instanceIn(observation, instanceId)?.ec2State === 'running';

/** The others have all that they need. Below three members there is no majority that could be lost. */
const isSpared = ({ state, cluster, observation }: Tick): boolean => {
  const serving = cluster.core.filter((id) => {
    const instance = instanceIn(observation, id);
    return instance !== undefined && !isLeaving(instance);
  });
  return serving.length > 0 && (isCurable(cluster) || activeSide(state).seats.length < SEATS_MIN);
};

const mayReturn = (tick: Tick, node: Diagnosis): boolean =>
  isAway(tick, node) && (isSpared(tick) || isRepairable(tick));

/** It is set aside, and its time is not over. */
export const isWaitedFor = (tick: Tick, node: Diagnosis): boolean => {
  const { state, observation, policy } = tick;
  const { nowMs } = observation;
  const aside = state.aside.find(isSame(node));
  if (aside === undefined || !mayReturn(tick, node)) return false;
  const { service, untilMs, failingSinceMs } = aside;
  const isAnswerDue =
    nowMs < (aside.answerByMs ?? failingSinceMs + policy.faultToleranceMs + ANSWER_MS);
  const isComing = service === null ? isAnswerDue : COMING.includes(service);
  return service !== 'failed' && nowMs < untilMs && (isSpared(tick) || isComing);
};

/** SSM dispatches and reports in 3 s; a busy host takes longer. */
const ANSWER_MS = 10_000;
const COMING: readonly string[] = ['running', 'starting'];

/** What holds the eviction of a member that costs the others nothing: it is only of use when another instance takes its place. */
export const holdsReturning = (tick: Tick, node: Diagnosis): readonly Hold[] => {
  const { instanceId } = node;
  const aside = tick.state.aside.find(isSame(node));
  if (aside === undefined || !mayReturn(tick, node)) return [];
  const reason = 'its service was stopped on its host: start it, or order its replacement';
  return [
    ...blocksReplacement(tick, instanceId),
    ...(aside.service === 'inactive' ? [heldBy('I5', reason, instanceId)] : []),
  ];
};

/** What is done for members that are set aside: out of the load balancer, their hosts asked, and put back. */
export const keepAsides = (tick: Tick, state: State): Upkeep & Pick<State, 'aside'> => {
  const isHeld = tick.holds.length > 0;
  const kept = state.aside
    .filter((aside) => !isOver(tick, state, aside))
    .map((aside) =>
      isHeld || evictionsOf(state).some(isSame(aside))
        ? { aside, acts: [] }
        : keepAside(tick, aside),
    );
  const acts = kept.flatMap((each) => each.acts);
  const isBack = acts.some(({ kind }) => kind === 'register');
  const reason = isBack ? 'it works again' : 'no other member lists it: it may start again';
  return { aside: kept.flatMap(({ aside }) => aside ?? []), acts, reason };
};

/** It is evicted, or its instance goes: it is not to be put back. One that is only missing from the inventory may come back. */
const isOver = ({ observation }: Tick, state: State, aside: Aside): boolean => {
  const { inventory, nowMs } = observation;
  const instance = instanceIn(observation, aside.instanceId);
  return (
    (evictionsOf(state).find(isSame(aside))?.confirmedAtMs ?? null) !== null ||
    (instance !== undefined && isLeaving(instance)) ||
    (inventory.ok && instance === undefined && nowMs - aside.untilMs > FORGOTTEN_MS)
  );
};

/** EC2 lists a terminated instance for about an hour: one that has been missing for longer is gone. */
const FORGOTTEN_MS = 3_600_000;

interface Kept {
  readonly aside: Aside | null;
  readonly acts: readonly Act[];
}

const keepAside = (tick: Tick, aside: Aside): Kept => {
  const { nodes, observation } = tick;
  const { instanceId, isOut } = aside;
  const { nowMs } = observation;
  const target = targetOf(aside);
  const node = nodes.find((each) => each.instanceId === instanceId);
  if (node === undefined) return { aside, acts: [] };
  // One that answers before it has joined knows no sessions yet.
  const isBack = node.suspicion === null && node.condition !== 'Starting';
  if (isBack && aside.wasOut === true) return { aside: null, acts: [] };
  if (isBack) return { aside, acts: [{ kind: 'register', target }] };
  // Without their majority the others need the load balancer's verdict on it, which is lost with its target.
  const isToLeave = !isOut && isEvictable(node, nowMs) && isAway(tick, node) && isSpared(tick);
  const leave: readonly Act[] = isToLeave ? [{ kind: 'deregister', target }] : [];
  const isAsking = isToBeAsked(aside, nowMs) && instanceIn(observation, instanceId) !== undefined;
  const next = isToLeave ? { ...aside, deregistrations: (aside.deregistrations ?? 0) + 1 } : aside;
  return isAsking
    ? { aside: { ...next, askedAtMs: nowMs }, acts: [...leave, { kind: 'ask', target }] }
    : { aside: next, acts: leave };
};

/** A service that starts now may fail for good later: asked again after as long as it had been away by then. */
const isToBeAsked = ({ askedAtMs, failingSinceMs, service }: Aside, nowMs: number): boolean =>
  service !== 'failed' &&
  nowMs - askedAtMs >= Math.min(Math.max(0, askedAtMs - failingSinceMs), ASK_EVERY_MS);

/** Of one that a person has stopped for hours. */
const ASK_EVERY_MS = 600_000;

const withAnswer = (tick: Tick, aside: Aside): Aside => {
  const { commands, nowMs } = tick.observation;
  const result = commands.find(({ commandId }) => commandId === aside.commandId);
  if (result === undefined || result.status === 'pending' || result.status === 'unknown')
    return aside;
  const word = SERVICE_WORDS.find((each) => each === result.detail.split(' ')[0]) ?? 'unknown';
  // A host that cannot tell does not take back that a person has stopped the service.
  if (word === 'unknown' && aside.service === 'inactive') return { ...aside, commandId: null };
  // Its own eviction has stopped it.
  const service = word === 'inactive' && aside.mayBeKilled === true ? 'failed' : word;
  const age = / age=(\d{1,9})\b/.exec(result.detail)?.[1];
  const startedAtMs = nowMs - 1_000 * Number(age ?? Infinity);
  // The end of the process before it was seen a round later.
  const isStartedAgain = startedAtMs > aside.failingSinceMs - SEEN_LATE_MS;
  // The time in which it was stopped, or may have been, is no part of a start. Once: a service that crashes starts again and again.
  const wasStopped =
    aside.service === 'inactive' || (aside.service === null && aside.answerByMs !== undefined);
  const graceEndMs = (age === undefined ? nowMs : startedAtMs) + restartGraceOf(tick);
  const untilMs = Math.max(aside.untilMs, wasStopped && COMING.includes(service) ? graceEndMs : 0);
  return { ...aside, commandId: null, service, isStartedAgain, untilMs };
};

/** Two calm rounds. */
const SEEN_LATE_MS = 5_000;

/** What infra/documents/ask-host.sh says. */
const SERVICE_WORDS: readonly string[] = ['running', 'starting', 'failed', 'inactive'];

/** With the outcomes of the calls. */
export const asidesAfter = (
  asides: readonly Aside[],
  outcomes: readonly ActOutcome[],
): readonly Aside[] =>
  asides.flatMap((aside) => {
    const own = outcomes.filter(isSame(aside));
    if (own.some(isUndone)) return [];
    const asked = own.find(({ kind }) => kind === 'ask');
    const isOut = aside.isOut || own.some((each) => each.kind === 'deregister' && isCertain(each));
    // A second call may find the work of the first one, whose answer was lost.
    const isFirst = !aside.isOut && aside.deregistrations === 1;
    const wasOut = isFirst && own.some(({ detail }) => detail === NOT_REGISTERED);
    const commandId = asked?.commandId ?? aside.commandId;
    return [{ ...aside, isOut, commandId, ...(wasOut && { wasOut }) }];
  });

/** Back in the load balancer, or refused for good. A lost or postponed answer is asked for again. */
export const isUndone = (outcome: ActOutcome): boolean =>
  outcome.kind === 'register' && isCertain(outcome);

const isCertain = ({ outcome }: ActOutcome): boolean =>
  outcome !== 'deferred' && outcome !== 'unknown';
