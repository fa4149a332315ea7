/** Turns a tick of the loop into its line in a recording. This is the recorder's only dependency on the shape of the state. */

import type { TickRecord } from '../../controller/ports.ts';
import { commandForPrevious, stateForPrevious } from '../../controller/previous-release.ts';
import { blocksOf } from '../../core/model/actions.ts';
import { oppositeGroup } from '../../core/model/observed/identity.ts';
import { activeGroupState, type State } from '../../core/model/state.ts';
import { clusterLabelOf } from '../../text/conditions.ts';
import type { RecordedTick, RecordedVerdict } from './format.ts';

/**
 * @param previous the state that the decision function `step` returned in the previous tick, or `null` in the first
 * tick of an invocation
 */
export const tickLine = (tick: TickRecord, previous: State | null): RecordedTick => {
  const { before, observation, decision, report } = tick;
  const { outcome } = report;
  return {
    type: 'tick',
    atMs: report.atMs,
    previousAtMs: activeGroupState(before).lastTickMs,
    nextAtMs: Math.max(report.plan.nextCheckAtMs, observation.startedAtMs + report.tookMs),
    changed: previous === null ? undefined : changedFields(previous, before),
    state: { ...stateForPrevious(before) },
    observation: { ...observation, orders: observation.orders.map(commandForPrevious) },
    plan: decision.plan,
    outcome: outcome?.kind === 'acted' ? { ...outcome, outcomes: [...outcome.outcomes] } : outcome,
    verdict: verdictOf(tick),
  };
};

/** The state is immutable, so comparing references shows what changed. */
const changedFields = (previous: State, next: State): string[] => {
  const [was, is] = [new Map(Object.entries(previous)), new Map(Object.entries(next))];
  return [...new Set([...was.keys(), ...is.keys()])].filter((key) => was.get(key) !== is.get(key));
};

const verdictOf = ({ before, decision, report }: TickRecord): RecordedVerdict => {
  const { cluster, nodes, incident, message, failover } = report;
  const other = oppositeGroup(before.active);
  const standby = failover === null ? [] : Object.entries(decision.state.sides[other].nodes);
  return {
    cluster: cluster.condition,
    label: clusterLabelOf(decision.state, report),
    because: cluster.because,
    activeGroup: before.active,
    members: [
      ...nodes.map(({ instanceId, address, condition, because, suspicion }) => {
        const isSuspect = suspicion !== null && condition !== 'Starting';
        return { instanceId, address, group: before.active, condition, because, isSuspect };
      }),
      ...standby.map(([instanceId, { address, condition }]) => {
        const because = 'in the group that receives no traffic';
        return { instanceId, address, group: other, condition, because, isSuspect: false };
      }),
    ],
    failingChecks: [...report.symptoms],
    blocks: [...blocksOf(report.plan)],
    sentence: report.sentence,
    failoverPhase: failover?.phase,
    incident,
    notification: message && { moment: message.moment, topic: message.topic },
  };
};
