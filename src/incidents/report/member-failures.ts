/**
 * Finds each time that a member failed, from the ticks and the action log. What follows an action on a member is that
 * action's effect, and no further failure. The stored incident adds the first failed probe, and stands in for ticks and
 * entries that were not recorded.
 */

import { RESTARTING } from '../../core/alerting/incident.ts';
import type { ActionEntry } from '../../core/model/stored/action-log.ts';
import { isAcceptedRequest } from '../../core/model/stored/action-log.ts';
import type { Affected, Incident } from '../../core/model/stored/history.ts';
import { hasNoFault } from '../../text/affected-members.ts';
import type { Period } from '../recording/segments.ts';
import { labelOf } from './events.ts';
import { toneOf } from './html/tones.ts';
import { actionsOn, ISOLATIONS, removalAmong, TERMINATIONS } from './member-actions.ts';
import type { Failure, Remedy, Timeline, TimelineMember } from './model.ts';
import { joined, overlaps, runsOf } from './periods.ts';

/** The failure of one member. `recoveredAtMs` is set only if that same instance became healthy again. */
export type MemberFailure = Omit<Failure, 'servedAtMs' | 'outages'>;

type Status = TimelineMember['statuses'][number];

/** A period in which a member was not healthy or was being acted on, with what was seen and done in it. */
interface Spell extends Period {
  readonly instanceId: string;
  readonly statuses: readonly Status[];
  readonly actions: readonly ActionEntry[];
  /** The incident's entry, which describes the member's first spell. */
  readonly stored: Affected | undefined;
}

/** A process can still answer after SSM has accepted its kill or stop, but not for longer than this. */
const EFFECT_WITHIN_MS = 30_000;
/** Trouble that returns within this time is one failure. */
export const BREAK_MS = 20_000;

export const memberFailuresOf = (timeline: Timeline, incident: Incident, endMs: number): readonly MemberFailure[] =>
  [...incident.members.map(({ instanceId }) => instanceId), ...(incident.otherMembers ?? [])]
    .flatMap((instanceId) => {
      const stored = incident.members.find((each) => each.instanceId === instanceId);
      const during = { fromMs: stored?.sinceMs ?? incident.sinceMs, toMs: endMs };
      const spells = spellsOf(timeline, instanceId, stored, during);
      return withoutBreaks(spells.flatMap((spell) => failureIn(timeline, incident, spell)));
    })
    .map((each) => ({
      ...each,
      beganAtMs: Math.max(each.beganAtMs, incident.sinceMs),
      detectedAtMs: each.detectedAtMs && Math.max(each.detectedAtMs, incident.sinceMs),
    }))
    .toSorted((a, b) => a.beganAtMs - b.beganAtMs);

/** A member that passes a few probes between its failures has not recovered. */
const withoutBreaks = (failures: readonly MemberFailure[]): readonly MemberFailure[] => {
  const result: MemberFailure[] = [];
  for (const failure of failures) {
    const last = result.at(-1);
    const isBreak =
      last?.fate === 'recovered' &&
      last.restart === null &&
      last.condition === failure.condition &&
      failure.beganAtMs - (last.recoveredAtMs ?? 0) < BREAK_MS;
    if (isBreak) {
      const { fate, restart, evictedAtMs, remedy, recoveredAtMs } = failure;
      result[result.length - 1] = { ...last, fate, restart, evictedAtMs, remedy, recoveredAtMs };
    } else result.push(failure);
  }
  return result;
};

const spellsOf = (
  timeline: Timeline,
  instanceId: string,
  stored: Affected | undefined,
  during: Period,
): readonly Spell[] => {
  const { statuses = [] } = timeline.members.find((each) => each.instanceId === instanceId) ?? {};
  const actions = actionsOn(timeline, instanceId, { fromMs: during.fromMs, toMs: Infinity });
  const runs = runsOf(statuses, (status) => !['Healthy', RESTARTING].includes(labelOf(status)));
  const seen = joined([...runs, ...actions.flatMap((each) => effectOf(each, actions, runs))]).filter(
    ({ toMs }) => toMs > during.fromMs,
  );
  return joined([...seen, ...(stored === undefined ? [] : [storedPeriodOf(stored, seen[0], statuses)])])
    .filter(({ fromMs }, index) => fromMs < during.toMs || (index === 0 && stored !== undefined))
    .map((period, index) => ({
      ...period,
      instanceId,
      statuses: statuses.filter((status) => overlaps(status, period)),
      actions: actions.filter(({ atMs }) => atMs >= period.fromMs && atMs < period.toMs),
      stored: index === 0 ? stored : undefined,
    }));
};

/**
 * A member is down from an action until the next step of that operation, and for good after its termination. It may
 * answer in between, because a command takes seconds to reach its host.
 */
const effectOf = (
  { action, atMs, fence }: ActionEntry,
  actions: readonly ActionEntry[],
  runs: readonly Period[],
): readonly Period[] => {
  if (TERMINATIONS.includes(action) || action === 'scale') return [{ fromMs: atMs, toMs: Infinity }];
  if (action === 'start') return [{ fromMs: atMs, toMs: atMs + 1 }];
  const next = actions.find((each) => each.atMs > atMs && (each.fence === fence || each.action === 'start'));
  const shownAtMs = runs.find(({ fromMs }) => fromMs > atMs && fromMs < atMs + EFFECT_WITHIN_MS)?.fromMs;
  const isSameOperation = next !== undefined && (next.fence === fence || next.atMs < (shownAtMs ?? 0));
  return [{ fromMs: atMs, toMs: isSameOperation ? next.atMs : (shownAtMs ?? atMs + 1) }];
};

/** The stored failure reaches to the first spell that was recorded, unless the member had recovered before that. */
const storedPeriodOf = (stored: Affected, first: Period | undefined, statuses: readonly Status[]): Period => {
  const { sinceMs: fromMs, degradedAtMs = fromMs, fate, fateAtMs } = stored;
  const recoveredAtMs = fate === 'recovered' ? fateAtMs : Infinity;
  const isRecorded = first !== undefined && first.fromMs <= recoveredAtMs && statuses.length > 0;
  return { fromMs, toMs: Math.max(fromMs + 1, degradedAtMs, isRecorded ? first.fromMs : recoveredAtMs) };
};

const failureIn = (timeline: Timeline, incident: Incident, spell: Spell): readonly MemberFailure[] => {
  const { instanceId, actions, stored } = spell;
  const isOnlyStored = stored !== undefined && incident.isLogged !== true && actions.length === 0;
  const outcome = isOnlyStored ? storedOutcomeOf(stored, spell) : outcomeOf(timeline, spell);
  const fault = faultIn(timeline, spell);
  return fault === null
    ? []
    : [
        {
          instanceIds: [instanceId],
          ...fault,
          ...outcome,
          remedy: remedyOf(outcome, actions),
          ...(isOnlyProbed(timeline, spell) && { isUnconfirmed: true }),
        },
      ];
};

/** Probers that cannot read a healthy member find it dead, while AWS and its users see nothing wrong. */
const isOnlyProbed = ({ moments }: Timeline, { fromMs, statuses }: Spell): boolean => {
  const diagnosed = statuses.find(({ condition }) => toneOf(condition) === 'bad');
  if (diagnosed?.condition !== 'Dead' || !diagnosed.aws.startsWith('running')) return false;
  const until = moments.filter((each) => overlaps(each, { fromMs, toMs: diagnosed.fromMs + 1 }));
  return (
    until.at(-1)?.isUnreadable ??
    (!diagnosed.aws.endsWith('unhealthy') && until.every((each) => each.failingShare + each.failingChecks === 0))
  );
};

const isDiagnosed = ({ condition }: Status): boolean => ['bad', 'warn'].includes(toneOf(condition));

type Fault = Pick<Failure, 'condition' | 'because' | 'beganAtMs' | 'detectedAtMs'>;

/** Returns what was wrong before the first action; `null` if the spell is neither a failure nor an operator's request. */
const faultIn = (timeline: Timeline, spell: Spell): Fault | null => {
  const { instanceId, fromMs, statuses, actions, stored } = spell;
  const [first] = actions;
  const before = statuses.filter((each) => each.fromMs <= (first?.atMs ?? Infinity));
  const confirmed = before.find(({ condition }) => toneOf(condition) === 'bad');
  const diagnosed = before.find(isDiagnosed);
  // The stored condition may be a later one. And a silent member may be killed before its tolerance has ended.
  const detectionAfter = (beganAtMs: number): number | null => {
    const diagnosis = before.find((each) => each.toMs > beganAtMs && isDiagnosed(each));
    const atMs = diagnosis?.fromMs ?? actions.find(({ action }) => ISOLATIONS.includes(action))?.atMs;
    return atMs === undefined ? null : Math.max(atMs, beganAtMs);
  };
  if (stored !== undefined && !hasNoFault(stored)) {
    const { condition, because, sinceMs } = stored;
    return { condition, because, beganAtMs: sinceMs, detectedAtMs: detectionAfter(sinceMs) };
  }
  const isOnMember = first?.target === instanceId;
  const wasRequested =
    stored?.askedBy !== undefined ||
    timeline.actions.some(
      (each) => isAcceptedRequest(each) && each.target === instanceId && overlaps(near(each), spell),
    );
  // A member that is failing within its tolerance is still `Healthy`, and its host may kill it then.
  const isRemedy = isOnMember && !first.request && (diagnosed !== undefined || ISOLATIONS.includes(first.action));
  if (confirmed !== undefined || isRemedy || (stored !== undefined && !wasRequested)) {
    const { condition = 'Suspect', because = first?.because ?? stored?.because ?? '' } = confirmed ?? diagnosed ?? {};
    const lastWell = before.findLast(
      (each) => each.fromMs < (confirmed?.fromMs ?? Infinity) && hasNoFault(each) && !each.isSuspect,
    );
    const beganAtMs = wasRequested ? Math.min(lastWell?.toMs ?? fromMs, first?.atMs ?? Infinity) : fromMs;
    return { condition, because, beganAtMs, detectedAtMs: detectionAfter(beganAtMs) };
  }
  // What is left is a missed probe or two, a departure, or a request from which no action has followed.
  if (!(isOnMember && first.request) && stored?.askedBy === undefined) return null;
  const { condition = 'Healthy', because = stored?.because ?? 'is a healthy cluster member' } = diagnosed ?? {};
  return { condition, because, beganAtMs: fromMs, detectedAtMs: diagnosed?.fromMs ?? null };
};

/** A request shows in the members' conditions from the next tick on. */
const near = ({ atMs }: ActionEntry): Period => ({ fromMs: atMs, toMs: atMs + EFFECT_WITHIN_MS });

type Outcome = Pick<Failure, 'fate' | 'restart' | 'evictedAtMs' | 'recoveredAtMs'>;

const outcomeOf = ({ events }: Timeline, { instanceId, toMs, statuses, actions, stored }: Spell): Outcome => {
  const recoveredAtMs = toMs < Infinity ? toMs : null;
  const removal = removalAmong(actions);
  const hasFailed = stored?.restart === 'failed' || actions.some(({ action }) => TERMINATIONS.includes(action));
  const wasStarted = actions.some(({ action }) => action === 'start');
  const restart =
    wasStarted && recoveredAtMs !== null
      ? 'rejoined'
      : hasFailed && (wasStarted || stored?.restart === 'failed')
        ? 'failed'
        : null;
  if (removal !== undefined) {
    // A host waits before it kills a silent member, so its answer is closer to the kill than the entry is.
    const answer = events.find(
      (each) => each.instanceId === instanceId && each.name === 'kill' && each.atMs >= removal.atMs,
    );
    const evictedAtMs = removal.action === 'killIfSilent' ? (answer ?? removal).atMs : removal.atMs;
    return { fate: isQuarantined(actions, stored) ? 'quarantined' : 'evicted', restart, evictedAtMs, recoveredAtMs };
  }
  if (stored?.fate === 'quarantined')
    return { fate: 'quarantined', restart, evictedAtMs: stored.fateAtMs, recoveredAtMs };
  if (recoveredAtMs !== null) return { fate: 'recovered', restart, evictedAtMs: null, recoveredAtMs };
  const leftAtMs =
    statuses.find(({ aws }) => /terminat|shutting-down/i.test(aws))?.fromMs ??
    (stored?.fate === 'taken' ? stored.fateAtMs : null);
  return { fate: leftAtMs === null ? 'sick' : 'taken', restart, evictedAtMs: leftAtMs, recoveredAtMs };
};

const remedyOf = ({ fate, restart, evictedAtMs }: Outcome, actions: readonly ActionEntry[]): Remedy | null => {
  const removedAtMs = fate === 'taken' ? null : evictedAtMs;
  if (removedAtMs !== null && (fate === 'quarantined' || removalAmong(actions)?.action === 'quarantine'))
    return { kind: 'quarantine', atMs: removedAtMs };
  const isRestart = restart === 'rejoined' || (restart === null && actions.some(({ action }) => action === 'start'));
  const atMs = removedAtMs ?? (isRestart ? actions[0]?.atMs : undefined);
  return atMs === undefined ? null : { kind: isRestart ? 'restart' : 'eviction', atMs };
};

/** A member that is measured to hold no last copy is evicted after all. Any other stays until a person decides. */
const isQuarantined = (actions: readonly ActionEntry[], stored: Affected | undefined): boolean =>
  stored?.fate === 'quarantined' ||
  (actions.some(({ action }) => action === 'quarantine') &&
    actions.every(({ action, request }) => request || (action !== 'kill' && !TERMINATIONS.includes(action))));

/** Earlier versions kept no action log, so without the ticks of an action only the stored outcome shows it. */
const storedOutcomeOf = ({ fate, fateAtMs, restart }: Affected, { toMs }: Spell): Outcome => {
  const outcome = fateAtMs <= toMs || toMs === Infinity ? fate : 'recovered';
  return {
    fate: outcome === 'sick' && toMs < Infinity ? 'recovered' : outcome,
    restart: restart ?? null,
    evictedAtMs: ['evicted', 'quarantined', 'taken'].includes(outcome) ? fateAtMs : null,
    recoveredAtMs: toMs < Infinity ? toMs : null,
  };
};
