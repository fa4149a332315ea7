/**
 * Hosts are asked what their member's JVM counts of itself, which needs no answer of the JVM:
 *
 *   while it is tolerated   the others wait for it. One without memory is evicted at once. That is all that a host's answer shortens, and
 *                           its silence changes nothing
 *   every few minutes       about members that work, where no metrics tell how their memory fills (judge/memory.ts)
 */
import type { Question, Situation } from '../acts.ts';
import { toldIn, UNTOLD, withAnswers } from '../judge/memory.ts';
import { type InstanceId, instanceIn, isSame, type Observation, targetOf } from '../observation.ts';
import { ownershipProblems } from '../safety/ownership.ts';
import { blocksAnyAction } from '../safety/rules.ts';
import {
  type AskedHost,
  activeSide,
  type Diagnosis,
  evictionsOf,
  type State,
  withNode,
} from '../state.ts';

/** Its memory may have been full only since the last question. */
const ASK_AGAIN_MS = 4_000;

/** @param state with what this tick has planned */
export const askHosts = (
  tick: Situation,
  { asked: before = [], ...state }: State,
): { readonly state: State; readonly questions: readonly Question[] } => {
  const { nodes, observation } = tick;
  const { nowMs, commands } = observation;
  const known = withAnswers({ asked: before }, commands);
  const isHeld = blocksAnyAction(tick).length > 0;
  const tolerated = nodes.filter((node) => isTolerated(tick, state, node));
  const due = tolerated.filter((node) => isToBeAsked(known.find(isSame(node)), node, nowMs));
  const counted = toCount(tick, state);
  const asking = (isHeld ? [] : [...due, ...counted]).map((node): AskedHost => {
    return { ...targetOf(node), askedAtMs: nowMs, commandId: null, isExhausted: false };
  });
  // The eviction of one without memory goes on by the same answer. One for a forecast is waited for.
  const isWanted = (host: AskedHost): boolean =>
    host.isExhausted
      ? nodes.some((node) => isSame(host)(node) && isFailing(state, node))
      : host.commandId !== null || tolerated.some(isSame(host));
  const left = known.filter((host) => isWanted(host) && !asking.some(isSame(host)));
  const asked = [...left, ...asking];
  return {
    state:
      asked.length === 0 ? state : { ...withCounted(state, isHeld ? [] : counted, nowMs), asked },
    questions: asking.map((host) => ({ kind: 'ask', target: targetOf(host) })),
  };
};

/** It was never asked, or its answer may no longer hold: what was asked while it worked says nothing of it now. */
const isToBeAsked = (
  host: AskedHost | undefined,
  { suspicion }: Diagnosis,
  nowMs: number,
): boolean => {
  if (host === undefined) return true;
  if (host.commandId !== null || host.isExhausted) return false;
  const ageMs = nowMs - host.askedAtMs;
  return suspicion === null
    ? ageMs >= COUNT_AGAIN_MS
    : ageMs >= ASK_AGAIN_MS || host.askedAtMs < suspicion.sinceMs;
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

/** It has worked, fails, and is neither evicted nor set aside. */
const isTolerated = ({ observation }: Situation, state: State, node: Diagnosis): boolean =>
  isFailing(state, node) &&
  mayBeAsked(observation, node.instanceId) &&
  activeSide(state).nodes[node.instanceId]?.hasWorked === true &&
  !state.aside.some(isSame(node)) &&
  !evictionsOf(state).some(isSame(node));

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
