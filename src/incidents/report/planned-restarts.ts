/** Keeps planned restarts apart from failures. */
import * as v from 'valibot';
import { askedByOf, firstActionOn } from '../../core/alerting/action-log.ts';
import { RESTARTING } from '../../core/alerting/incident.ts';
import { isRequest } from '../../core/model/stored/action-log.ts';
import type { Affected, Incident } from '../../core/model/stored/history.ts';
import { describeReason, requesterName } from '../../text/actions.ts';
import { provenRequesterOf } from '../../text/affected-members.ts';
import type { RecordedTick } from '../recording/format.ts';
import { itemsOf } from './actions.ts';
import { toneOf } from './html/tones.ts';
import type { Timeline } from './model.ts';
import { clockTime, names } from './units.ts';

const Restart = v.object({
  instanceId: v.string(),
  isPlanned: v.literal(true),
  phase: v.string(),
  servingDueAtMs: v.optional(v.number()),
});

/** Shows a member that is down on purpose as `Restarting`, whatever the probes made of it. */
export const withPlannedRestarts = (tick: RecordedTick): RecordedTick => {
  const ids = itemsOf(Restart, tick.state['restarts'])
    .filter(({ phase, servingDueAtMs }) => ['stop', 'start', 'join'].includes(phase) || servingDueAtMs !== undefined)
    .map(({ instanceId }) => instanceId);
  if (ids.length === 0) return tick;
  const restarting = { condition: RESTARTING, because: 'an operator requested it', isSuspect: false };
  const members = tick.verdict.members.map((each) =>
    ids.includes(each.instanceId) ? { ...each, ...restarting } : each,
  );
  const failingChecks = tick.verdict.failingChecks.filter((id) => !ids.includes(id));
  return { ...tick, verdict: { ...tick.verdict, members, failingChecks } };
};

/**
 * Returns the incident with only those requesters and failures that the actions bear out; `null` if nothing is left. An
 * incident without an action log may count a planned restart as a failure, which only its whole timeline shows.
 */
export const provenIncident = (
  incident: Incident,
  timeline: Pick<Timeline, 'actions' | 'members'>,
): Incident | null => {
  const members = incident.members.flatMap((each) => provenMember(each, timeline));
  const isOnlyPlanned = members.length === 0 && incident.members.length > 0 && incident.feltMs === 0;
  return isOnlyPlanned && (incident.impacts ?? incident.loss ?? incident.failover) === undefined
    ? null
    : { ...incident, members };
};

const provenMember = (
  stored: Affected,
  { actions, members }: Pick<Timeline, 'actions' | 'members'>,
): readonly Affected[] => {
  const { askedBy, ...member } = stored;
  if (askedBy === undefined) return [stored];
  const first = actions.find(
    (each) => each.target === member.instanceId && each.atMs >= member.sinceMs && !isRequest(each),
  );
  if (first === undefined) return [provenRequesterOf(stored) === undefined ? member : stored];
  const proven = { ...member, ...askedByOf(firstActionOn(actions, member)) };
  if (first.isPlanned !== true || member.condition !== 'Healthy') return [proven];
  const later =
    members
      .find(({ instanceId }) => instanceId === first.target)
      ?.statuses.filter(({ fromMs }) => fromMs > first.atMs) ?? [];
  const failed = later.find(({ condition }) => toneOf(condition) === 'bad');
  if (failed === undefined) return member.restart === 'failed' ? [proven] : [];
  const { condition, because, fromMs } = failed;
  const healthy = later.findLast((each) => each.fromMs < fromMs && each.condition === 'Healthy' && !each.isSuspect);
  const { restart: _, ...afterRestart } = proven;
  return [{ ...(healthy ? afterRestart : proven), condition, because, sinceMs: healthy?.toMs ?? fromMs }];
};

export const plannedSentences = ({ actions }: Timeline): readonly string[] => {
  const stops = actions.filter(({ isPlanned, action }) => isPlanned === true && action === 'stop');
  return [...Map.groupBy(stops, (each) => `${requesterName(each)} (${describeReason(each)})`)].map(
    ([who, own]) =>
      `From ${clockTime(own[0]?.atMs ?? 0)}, Quorate stopped ${names([...new Set(own.map(({ target }) => target))])} at the request of ${who}.`,
  );
};
