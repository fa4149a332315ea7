/** The part of a tick's diagnosis and plan that is stored, so that messages and `status` need only the state. */

import { departuresOf } from '../data/departures.ts';
import { announcedStopsOf } from '../derived/announced-stops.ts';
import { graceOf } from '../facts/grace.ts';
import { membersWhere, possiblyFailsUsers } from '../facts/serving.ts';
import { type Assessment, blocksOf, type Plan, type PlanAndState } from '../model/actions.ts';
import { applicationRemediesOf } from '../model/application-remedies.ts';
import { isEvictable, isSlotFilledFrom, UNCERTAIN_CONDITIONS } from '../model/diagnosis.ts';
import { isSame } from '../model/observed/identity.ts';
import { activeGroupState, type State } from '../model/state.ts';
import type { Summary } from '../model/stored/history.ts';
import { APPLICATION_FAILS, describeDegradation } from '../model/symptoms.ts';
import { tickOf } from '../plan.ts';
import { willRestartOne } from '../remediation/application/steps.ts';
import { endsInRestart } from '../remediation/operations/restart-begin.ts';
import { blocksNextIncident } from '../safety/limits.ts';
import { blocksKept } from '../safety/operator-intent.ts';
import { blocksAnyAction } from '../safety/rules.ts';
import type { SummaryRecords } from '../summary-records.ts';
import { acceptedCommandsOf } from './accepted-commands.ts';
import { degradingOf } from './degrading.ts';
import { membersLeftDown } from './left-down.ts';
import { lostHandshakesOf } from './lost-handshakes.ts';
import { outlookOf } from './outlook.ts';
import { progressOf } from './progress.ts';
import { suspectsOf } from './suspects.ts';

/** The most members whose diagnosis is stored, and its length. `explain` has all of them. */
const MEMBERS_MAX = 8;
const TEXT_MAX = 200;
const STATUSES_MAX = 3;

/** @param unheld in shadow mode, what act mode would have planned */
export const summaryOf = (
  situation: Assessment,
  plan: Plan,
  unheld: PlanAndState | null,
): Omit<Summary, keyof SummaryRecords> => {
  const { policy, cluster, nodes, state, observation } = situation;
  const holds = blocksOf(plan);
  const isHeldUp = holds.length > 0 || activeGroupState(state).loss !== null;
  const { nowMs, inventory } = observation;
  const instances = inventory.ok ? inventory.value.instances : [];
  const kept = instances.flatMap(({ instanceId }) => blocksKept(inventory, instanceId));
  const fills = nodes
    .flatMap(({ instanceId, shortage }) =>
      shortage === undefined
        ? []
        : [
            {
              instanceId,
              of: shortage.of,
              atMs: Math.round(nowMs + shortage.inMs),
              ...(shortage.isShared && { isShared: true as const }),
            },
          ],
    )
    .toSorted((a, b) => a.atMs - b.atMs);
  const restarting = state.evictions
    .filter((each) => endsInRestart(situation, each))
    .map(({ instanceId }) => instanceId);
  const departures = departuresOf(situation);
  const leftDown = membersLeftDown(situation, holds);
  const scaling = inventory.ok ? inventory.value.scaling : undefined;
  const isRepairable = activeGroupState(state).loss !== null && situation.facts.cluster.isRepairable;
  const degraded = nodes
    .filter((node) => holds.some(isSame(node)) && !isEvictable(node, nowMs))
    .flatMap(({ instanceId, degraded: it }) => {
      if (it) return { instanceId, symptom: it.symptom, because: describeDegradation(it) };
      // A restarted process that has never passed its check has spent no budget.
      const isRemedied = applicationRemediesOf(state).some(isSame({ instanceId }));
      return isRemedied ? { instanceId, symptom: 'application', because: APPLICATION_FAILS } : [];
    });
  const mayTryRestart = willRestartOne(situation);
  const announcedStops = announcedStopsOf(situation);
  const unpaused = {
    ...situation,
    policy: { ...policy, mode: 'act' as const },
    observation: { ...observation, pause: null },
  };
  const disarmedBy = [...blocksAnyAction(unpaused), ...blocksNextIncident(situation)];
  const would = unheld && progressOf(unheld.state, true);
  return {
    ...membersOf(situation),
    ...(would && { would }),
    ...(degraded.length > 0 && { degraded }),
    ...(mayTryRestart && { mayTryRestart }),
    ...(announcedStops.length > 0 && { announcedStops }),
    ...(departures && { departures }),
    ...(leftDown.length > 0 && { leftDown }),
    ...(scaling && { scaling }),
    ...(isRepairable && { isRepairable }),
    ...(restarting.length > 0 && { restarting }),
    ...(nodes.some(({ condition }) => condition === 'Starting') && {
      graceMs: graceOf(policy, activeGroupState(state), 'boot'),
    }),
    because: cluster.because,
    holds,
    ...acceptedCommandsOf(tickOf(situation), isHeldUp || departures != null),
    ...(isHeldUp && { outlook: outlookOf(situation, holds) }),
    ...(disarmedBy.length > 0 && { disarmedBy }),
    ...(kept.length > 0 && { kept }),
    ...(fills.length > 0 && { fills }),
    suspects: suspectsOf(situation),
  };
};

/** The longest time between two ticks that counts as watched. In low-cost mode they are a minute apart. */
const WATCHED_GAP_MAX_MS = 90_000;

export const shadowSummaryOf = ({ policy, cluster, observation }: Assessment, { summary }: State): Partial<Summary> => {
  if (policy.mode !== 'shadow') return {};
  if (summary?.shadowWatchedMs === undefined) return { shadowWatchedMs: 0 };
  const gapMs = Math.max(0, Math.round(observation.nowMs - summary.atMs));
  const isWatched = gapMs <= WATCHED_GAP_MAX_MS && !UNCERTAIN_CONDITIONS.includes(cluster.condition);
  return { shadowWatchedMs: summary.shadowWatchedMs + (isWatched ? gapMs : 0) };
};

const membersOf = (situation: Assessment): Partial<Summary> => {
  const { nodes, cluster, state, facts } = situation;
  const { inventory } = situation.observation;
  const { seats } = activeGroupState(state);
  const failing = new Set(nodes.flatMap(({ instanceId, suspicion }) => (suspicion === null ? [] : instanceId)));
  const members = nodes
    .filter(
      ({ instanceId, condition, slow }) => failing.has(instanceId) || condition !== 'Healthy' || slow !== undefined,
    )
    .toSorted((a, b) => Number(failing.has(b.instanceId)) - Number(failing.has(a.instanceId)))
    .slice(0, MEMBERS_MAX)
    .map(({ instanceId, because, slow, suspicion }) => ({
      instanceId,
      because: slow && suspicion === null ? `took ${slow.tookMs} ms to answer a read` : because.slice(0, TEXT_MAX),
    }));
  const symptoms = membersWhere(facts, possiblyFailsUsers);
  const checkStatuses = [...new Set(symptoms.flatMap((id) => facts.members.get(id)?.serving.statuses ?? []))];
  const alone = nodes.flatMap(({ instanceId, isAlone }) => (isAlone ? instanceId : []));
  const lostHandshakes = lostHandshakesOf(situation);
  const degrading = degradingOf(situation, lostHandshakes);
  // The fleet has not recovered while a link is cut, or a member is only between two pauses or lost packets.
  const isComplete =
    !UNCERTAIN_CONDITIONS.includes(cluster.condition) &&
    seats.length > 0 &&
    seats.every((seat) => isSlotFilledFrom(cluster.core)(seat) && !failing.has(seat.instanceId ?? '')) &&
    nodes.every(({ condition }) => condition !== 'Severed') &&
    degrading.every(({ symptom }) => symptom !== 'silence');
  return {
    ...(members.length > 0 && { members }),
    ...(symptoms.length > 0 && { symptoms }),
    ...(checkStatuses.length > 0 && { checkStatuses: checkStatuses.slice(0, STATUSES_MAX) }),
    ...(degrading.length > 0 && { degrading }),
    ...(lostHandshakes.length > 0 && { lostHandshakes }),
    ...(alone.length > 0 && { alone }),
    ...(!isComplete && { isIncomplete: true }),
    ...(inventory.ok && cluster.core.length < inventory.value.desired && { isShort: true }),
  };
};
