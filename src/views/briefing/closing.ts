/** The message that closes an incident: what it has cost, and what became of the members. */

import type { Message } from '../../core/alerting/message.ts';
import { type Situation, situationOf } from '../../core/alerting/problem.ts';
import { awaitsDecision, quarantinesOf } from '../../core/model/quarantines.ts';
import { restartOf } from '../../core/model/restarts.ts';
import { activeGroupState, type State } from '../../core/model/state.ts';
import { shell } from '../../core/shell.ts';
import { isoSecond } from '../../incidents/report/units.ts';
import { listMembers, NAMED_MEMBERS_MAX } from '../../text/affected-members.ts';
import { dataClaimOf, dataHeadline, describeDataClaim } from '../../text/claims.ts';
import { AFFECTED_MIN_MS, episodesOf } from '../../text/incident-times.ts';
import { span } from '../../text/span.ts';
import type { Subject } from '../../text/subjects.ts';
import { acceptedStep } from './accepted.ts';
import { actionLines } from './actions.ts';
import { type Briefing, briefingOf } from './briefing.ts';
import { RETIRE } from './change-rows.ts';
import { exitLines } from './exits.ts';
import { READ_NAMES } from './member-rows.ts';
import { quarantineStepOf } from './quarantine-rows.ts';
import { diagnosesOf } from './reasons.ts';
import { check, type Step } from './row.ts';
import { stepAfterLoss } from './steps.ts';

interface Closing {
  readonly title: Subject;
  readonly lines: readonly string[];
  /** The command that writes the incident's report. */
  readonly report: string;
  readonly briefing: Briefing;
}

export const closingOf = ({ state, pause, sinceMs, done }: Message): Closing => {
  const situation = situationOf(state, pause);
  const { summary, group, nowMs } = situation;
  const { loss, failoverFailure: failure, ...incident } = state.incident ?? {};
  // Earlier episodes have had their own closing message, and the wait for this one is not part of the fault.
  const episode = (state.incident && episodesOf(state.incident).at(-1)) ?? { sinceMs, endMs: null, affectedMs: 0 };
  const tookMs = (episode.endMs ?? nowMs) - episode.sinceMs;
  const isAffected = episode.affectedMs >= AFFECTED_MIN_MS;
  // `history` has the figure of the whole incident.
  const total = span(state.incident?.feltMs ?? 0);
  const inAll = total === span(episode.affectedMs) ? '' : `, and for ${total} in the whole incident`;
  const isLost = loss !== undefined && (loss.isPending === true || loss.atMs >= episode.sinceMs);
  const data = summary.isScaledToZero ? null : dataClaimOf({ ...incident, ...(isLost && { loss }) });
  const unverified = summary.isScaledToZero ? undefined : summary.symptoms?.filter((id) => group.core.includes(id));
  const isVerified = (unverified ?? []).length === 0;
  const costs = [
    isLost && data !== null && dataHeadline(data),
    failure !== undefined && 'a failover failed',
    isOldGroupRunning(state, episode.sinceMs) && 'the old group is kept',
  ].filter(Boolean);
  const isUnconfirmed = group.resync !== null && data?.state === 'kept';
  const lines = [
    `${summary.isScaledToZero ? 'The group was scaled to 0' : summary.because}${tookMs >= AFFECTED_MIN_MS ? `, ${span(tookMs)} after the fault` : ''}.`,
    ...(isAffected ? [`Users: checks failed for ${span(episode.affectedMs)}${inAll}.`] : []),
    ...(isVerified ? [] : [`Not verified: the application check does not pass on ${listMembers(unverified ?? [])}.`]),
    `Sessions: ${data === null ? 'an empty group holds none' : describeDataClaim(data)}${isUnconfirmed ? '; the members have not confirmed that backups are in sync' : ''}.`,
    ...(failure === undefined ? [] : [`Failover: failed and was rolled back: ${failure}.`]),
    ...exitLines(state.incident),
    ...actionLines(done),
    ...memberLines(situation, episode.sinceMs, done),
    ...(group.unreadSinceMs?.['targets'] === undefined ? [] : [`Not checked: ${READ_NAMES.targets}.`]),
  ];
  const users = isAffected
    ? ({ state: 'failed', agoMs: nowMs - episode.sinceMs } as const)
    : ({ state: 'noFailureSeen' } as const);
  return {
    title: `${isVerified ? 'recovered' : 'members are healthy; recovery not verified'}${costs.length === 0 ? '' : `, but ${costs.join(' and ')}`}`,
    lines,
    report: shell`report ${isoSecond(state.incident?.sinceMs ?? sinceMs)}`,
    briefing: {
      ...briefingOf(state, pause),
      problem: null,
      users,
      data,
      step: acceptedStep(state.summary, stepOf(state, isVerified) ?? quarantineStepOf(state) ?? stepAfterLoss(state)),
    },
  };
};

const stepOf = ({ retained, incident }: State, isVerified: boolean): Step | null => {
  if (!isVerified)
    return {
      ...check('call the application from outside, and check application.path in the fleets file'),
      command: 'doctor',
    };
  if (retained !== undefined) return RETIRE;
  return incident?.failoverFailure === undefined
    ? null
    : { text: 'preview the next failover, which may fail as well', command: 'failover --dry-run' };
};

const isOldGroupRunning = ({ retained }: State, sinceMs: number): boolean =>
  retained !== undefined && retained.sinceMs >= sinceMs;

const hasNewMember = (state: State, sinceMs: number): boolean =>
  Object.values(activeGroupState(state).nodes).some(({ firstSeenMs }) => firstSeenMs >= sinceMs);

const OUTCOMES = {
  restarted: { one: 'was restarted', many: 'were restarted' },
  recovered: { one: 'has recovered', many: 'have recovered' },
  replaced: { one: 'was replaced by a new instance', many: 'were replaced by new instances' },
  quarantined: { one: 'is still in quarantine', many: 'are still in quarantine' },
  left: { one: 'has left the cluster', many: 'have left the cluster' },
} as const;

/** What became of the members that a message has named, unless the list of actions says so. */
const memberLines = (situation: Situation, sinceMs: number, done: Message['done']): readonly string[] => {
  const { state, group, summary, told } = situation;
  // If a failover left the old group running, its members have not been replaced.
  const hasNoOutcome = summary.isScaledToZero === true || isOldGroupRunning(state, sinceMs);
  const undecided = quarantinesOf(state)
    .filter(awaitsDecision)
    .map(({ instanceId }) => instanceId);
  const outcomeOf = (id: string): (typeof OUTCOMES)[keyof typeof OUTCOMES] => {
    if (undecided.includes(id)) return OUTCOMES.quarantined;
    if (group.nodes[id]?.condition !== 'Healthy')
      return hasNewMember(state, sinceMs) ? OUTCOMES.replaced : OUTCOMES.left;
    // A restart has no entry if an earlier version carried it out.
    return (restartOf(state, id)?.startedAtMs ?? 0) >= sinceMs ? OUTCOMES.restarted : OUTCOMES.recovered;
  };
  const settled = (done?.entries ?? []).filter(
    ({ action, result }) => ['start', 'replace', 'terminate'].includes(action) && result !== 'failed',
  );
  const others = told.victims.filter((id) => settled.every(({ target }) => target !== id));
  // The status stays `Degraded` until these members are gone or have recovered, which may take minutes.
  const left = Object.keys(group.nodes).filter((id) => group.nodes[id]?.condition !== 'Healthy');
  return [
    ...[...Map.groupBy(hasNoOutcome ? [] : others, outcomeOf)].flatMap(([outcome, ids]) =>
      ids.length > NAMED_MEMBERS_MAX
        ? `${ids.length} members ${outcome.many}.`
        : ids.map((id) => `${id} ${outcome.one}.`),
    ),
    ...diagnosesOf(situation, left.slice(0, NAMED_MEMBERS_MAX)).map((each) => `Still: ${each}.`),
    ...(left.length > NAMED_MEMBERS_MAX
      ? [`Still: ${left.length - NAMED_MEMBERS_MAX} more, which the status command lists.`]
      : []),
  ];
};
