/**
 * When hosts are asked about their member's service and about the JVM's own counters, which need no answer from the JVM:
 *
 *   while the member fails   a JVM without memory is evicted at once, and a service that has failed is not waited for
 *   every few minutes        about healthy members whose memory no metrics report (judge/memory.ts)
 *
 * judge/host-reports.ts records the answers.
 */
import type { Planned, Question, Situation } from '../acts.ts';
import { HOST_ANSWER_MS, reportCountsFromMs } from '../judge/host-reports.ts';
import { toldIn, UNTOLD } from '../judge/memory.ts';
import {
  type InstanceId,
  instanceIn,
  isLeaving,
  isSame,
  type Observation,
  targetOf,
} from '../observation.ts';
import { ownershipProblems } from '../safety/ownership.ts';
import { blocksDuringRestart } from '../safety/restart-grace.ts';
import { blocksAnyAction } from '../safety/rules.ts';
import {
  type AskedHost,
  activeSide,
  type Diagnosis,
  evictionsOf,
  hostOf,
  type State,
  withNode,
} from '../state.ts';

/** The shortest time between two questions: the JVM's memory may have filled since the last one. */
const ASK_AGAIN_MS = 4_000;
/** The longest time between two questions about a member that fails ... */
const ASK_AT_LEAST_MS = 60_000;
/** ... or that an operator has stopped, perhaps for the weekend. */
const ASK_STOPPED_MS = 600_000;

export const askHosts = (
  situation: Situation,
  planned: Planned,
): { readonly state: State; readonly questions: readonly Question[] } => {
  const { nodes, observation } = situation;
  const { nowMs } = observation;
  const { asked: known = [], ...state } = planned.state;
  const tick = { ...situation, state: planned.state };
  const isHeld = blocksAnyAction(situation).length > 0;
  const counted = isHeld ? [] : toCount(situation, state);
  const due = isHeld ? [] : [...nodes.filter((node) => isDue(tick, node)), ...counted];
  const asking = due.map((node): AskedHost => {
    const before = known.find(isSame(node));
    return { ...before, ...targetOf(node), askedAtMs: nowMs, commandId: null, isExhausted: false };
  });
  const left = known.filter((host) => isWanted(tick, host) && !asking.some(isSame(host)));
  const asked = [...left, ...asking].map((host) => withKill(host, planned));
  return {
    state: asked.length === 0 ? state : { ...withCounted(state, counted, nowMs), asked },
    questions: asking.map((host) => ({ kind: 'ask', target: targetOf(host) })),
  };
};

/** A record is kept while an answer is awaited, or while its member is known and fails. */
const isWanted = ({ state, nodes }: Situation, host: AskedHost): boolean =>
  activeSide(state).nodes[host.instanceId] !== undefined &&
  (host.commandId !== null ||
    host.outage !== undefined ||
    nodes.some((node) => isSame(host)(node) && isFailing(state, node)));

/** The kill is recorded before it is sent, so that its effect is never taken for an operator's. */
const withKill = (host: AskedHost, { plan }: Planned): AskedHost =>
  host.outage !== undefined &&
  plan.kind === 'act' &&
  plan.acts.some((act) => act.kind === 'kill' && isSame(host)(act.target))
    ? { ...host, outage: { ...host.outage, wasKilled: true } }
    : host;

const isDue = (tick: Situation, node: Diagnosis): boolean => {
  if (!isOfInterest(tick, node)) return false;
  const { nowMs } = tick.observation;
  const host = hostOf(tick.state, node.instanceId);
  if (host === undefined) return true;
  const { outage, askedAtMs, commandId, isExhausted, report } = host;
  const ageMs = nowMs - askedAtMs;
  if (outage === undefined) return commandId === null && !isExhausted && ageMs >= COUNT_AGAIN_MS;
  if (isExhausted && outage.port === 'open') return false;
  if (commandId !== null && ageMs < HOST_ANSWER_MS) return false;
  const countsFromMs = outage.mayRestart ? reportCountsFromMs(tick, outage) : outage.changedAtMs;
  if (outage.port === 'closed' && nowMs < countsFromMs) return false;
  if (askedAtMs < countsFromMs && nowMs >= countsFromMs) return true;
  // After the tolerance, each wait is as long as the member had been failing at the last question.
  const isTolerated = nowMs < (node.suspicion?.ripeAtMs ?? 0);
  const longestMs = report?.service === 'inactive' ? ASK_STOPPED_MS : ASK_AT_LEAST_MS;
  const waitMs = isTolerated ? 0 : Math.min(askedAtMs - outage.sinceMs, longestMs);
  return ageMs >= Math.max(ASK_AGAIN_MS, waitMs);
};

/** The member fails, and the answer could change what is done. */
const isOfInterest = (tick: Situation, node: Diagnosis): boolean => {
  const { state, observation } = tick;
  if (!isFailing(state, node) || !mayBeAsked(observation, node.instanceId)) return false;
  if (blocksDuringRestart(tick, node).length > 0) return true;
  const instance = instanceIn(observation, node.instanceId);
  const isGone =
    hostOf(state, node.instanceId)?.outage?.port === 'closed' &&
    instance !== undefined &&
    isLeaving(instance);
  return (
    activeSide(state).nodes[node.instanceId]?.hasWorked === true &&
    !isGone &&
    !evictionsOf(state).some(isSame(node))
  );
};

/** A leak of hours is foreseen within half an hour. */
const COUNT_AGAIN_MS = 300_000;
/** SSM takes a few commands a second. */
const COUNTED_AT_ONCE = 5;

/** Members whose memory nothing tells, while all is calm. */
const toCount = ({ observation, nodes }: Situation, state: State): readonly Diagnosis[] => {
  const { nowMs } = observation;
  const known = activeSide(state).nodes;
  const isCalm =
    nodes.every(({ suspicion }) => suspicion === null) &&
    evictionsOf(state).length === 0 &&
    state.failover === null;
  if (!isCalm) return [];
  return nodes
    .filter(({ instanceId, condition }) => {
      const { worksSinceMs = null, filling } = known[instanceId] ?? {};
      const toldS = Math.max(filling?.askedAtS ?? 0, filling?.classes[0]?.atS ?? 0);
      const isDue = nowMs - Math.max(worksSinceMs ?? nowMs, 1_000 * toldS) >= COUNT_AGAIN_MS;
      return (
        isDue &&
        (condition === 'Healthy' || condition === 'Impaired') &&
        toldIn(instanceId, observation.rounds) === null &&
        mayBeAsked(observation, instanceId)
      );
    })
    .slice(0, COUNTED_AT_ONCE);
};

/** Remembers when they were asked. */
const withCounted = (state: State, counted: readonly Diagnosis[], nowMs: number): State =>
  counted.reduce((known, { instanceId }) => {
    const before = activeSide(known).nodes[instanceId]?.filling ?? UNTOLD;
    const filling = { ...before, askedAtS: Math.round(nowMs / 1_000) };
    return withNode(known, instanceId, { filling });
  }, state);

/** One that runs out of memory may fail its users for seconds before it is silent: its host can have answered by then. */
const isFailing = (state: State, { instanceId, suspicion }: Diagnosis): boolean =>
  suspicion !== null || activeSide(state).nodes[instanceId]?.unservedSinceMs != null;

/** Also a question runs a script there. */
const mayBeAsked = (observation: Observation, instanceId: InstanceId): boolean =>
  observation.inventory.ok &&
  ownershipProblems(observation.inventory.value, instanceId).length === 0 &&
  instanceIn(observation, instanceId)?.ec2State === 'running';

/** With SSM's names of the commands by which hosts were asked; an answer that was lost is asked for again. */
export const withCommands = (
  { asked = [], ...state }: State,
  outcomes: Readonly<Record<InstanceId, string | null>>,
): State =>
  asked.length === 0
    ? state
    : {
        ...state,
        asked: asked.map((host) => {
          const commandId = outcomes[host.instanceId];
          return commandId === undefined ? host : { ...host, commandId };
        }),
      };
