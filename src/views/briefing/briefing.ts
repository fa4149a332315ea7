/**
 * The one account of a fleet: its problem, what users and sessions suffer, what Quorate is doing, and the operator's
 * next step. Messages, `status`, `plan` and `explain` render it, so they cannot disagree.
 */

import { impactOf } from '../../core/alerting/impact.ts';
import { type Problem, type Situation, situationOf } from '../../core/alerting/problem.ts';
import { problemsOf } from '../../core/alerting/problems.ts';
import { unmeasuredCountOf } from '../../core/data/account.ts';
import type { Pause } from '../../core/model/observed/commands.ts';
import type { State } from '../../core/model/state.ts';
import {
  BYPASSED_DATA,
  currentDataClaimOf,
  type DataClaim,
  olderBy,
  type UsersClaim,
  usersClaimOf,
  withOverload,
  withRepeatedSilences,
} from '../../text/claims.ts';
import { refreshCommands } from '../../text/operations.ts';
import { type FleetStatus, isStale, tickAgeOf } from '../status.ts';
import { acceptedStep } from './accepted.ts';
import { type Activity, activityOf } from './activity.ts';
import { withLimitOverride } from './outage-rows.ts';
import { describeOutlook } from './outlook.ts';
import { check, type Step } from './row.ts';
import { SECTIONS } from './sections.ts';
import { stepAfterLoss, stepOf } from './steps.ts';

export interface Briefing {
  /** `null`: nothing is wrong, or nothing that has lasted. */
  readonly problem: DescribedProblem | null;
  readonly users: UsersClaim;
  /** `null`: no session is known to be lost, and none is in doubt. */
  readonly data: DataClaim | null;
  readonly activity: Activity;
  /** `null`: nothing to do. */
  readonly step: Step | null;
  /** What follows if nobody acts, when, and what that costs. Present while a problem waits for a decision. */
  readonly ifNobodyActs?: string;
  /** How to cancel an instance refresh that runs during the problem, unless `step` says so. */
  readonly refresh?: Step;
}

export interface DescribedProblem extends Pick<Problem, 'section' | 'topic' | 'level'> {
  readonly title: string;
  readonly why: readonly string[];
  /** The members that the title calls unhealthy. */
  readonly unhealthy?: readonly string[];
  /** What happens to the sessions if nobody acts. */
  readonly risk?: string;
  /** The figure in that text. */
  readonly riskPercent?: number;
}

/** @param about the problem to lead with, if not the most urgent one */
export const briefingOf = (state: State, pause: Pause | null, about?: Problem): Briefing => {
  const situation = situationOf(state, pause);
  const problem = about ?? leadOf(situation, problemsOf(situation));
  const wording = problem && SECTIONS[problem.section](situation, problem);
  const activity = activityOf(situation, wording?.idle);
  const { loss } = state.incident ?? {};
  const gone = unmeasuredCountOf(situation.summary);
  const because = `${gone} members have left, and backups are not confirmed since`;
  const unchecked = gone > 1 ? ({ state: 'unchecked', because } as const) : null;
  const advised = stepOf(situation, problem, wording, activity) ?? stepAfterLoss(state);
  const step = acceptedStep(situation.summary, withLimitOverride(situation, advised));
  const outlook = wording?.ifNobodyActs ?? (problem?.level === 'page' ? describeOutlook(situation) : null);
  return {
    problem: problem === undefined ? null : describeProblem(situation, problem),
    users: withOverload(withRepeatedSilences(usersClaimOf(situation.summary), situation), situation),
    data:
      loss === undefined
        ? impactOf(situation.summary, 'unrouted')?.routedTo
          ? BYPASSED_DATA
          : unchecked
        : currentDataClaimOf(situation),
    activity,
    step,
    ...(outlook !== null && { ifNobodyActs: outlook }),
    ...(problem && problem.level !== 'advice' && refreshStepOf(situation, step)),
  };
};

const refreshStepOf = ({ summary: { refresh } }: Situation, step: Step | null): Pick<Briefing, 'refresh'> => {
  const [aws] = refresh ? refreshCommands(refresh) : [];
  if (aws === undefined || aws === step?.aws) return {};
  return { refresh: { ...check('an instance refresh is running. If it is the cause, cancel it'), aws } };
};

export const describeProblem = (situation: Situation, problem: Problem): DescribedProblem => {
  const { title, why = [], unhealthy, risk, riskPercent } = SECTIONS[problem.section](situation, problem);
  const { section, topic, level } = problem;
  return {
    section,
    topic,
    level,
    title,
    why,
    ...(unhealthy && { unhealthy }),
    ...(risk !== undefined && { risk }),
    ...(riskPercent !== undefined && { riskPercent }),
  };
};

/**
 * Of the problems that need an operator, the one that was reported last leads, so that `status` continues the latest
 * page. Lost sessions cannot be helped, so they lead only if nothing else needs an operator, the cluster can serve, and until there is other news.
 */
const leadOf = ({ told, summary }: Situation, problems: readonly Problem[]): Problem | undefined => {
  const toldAt = ({ keys }: Problem): number =>
    Math.max(-1, ...keys.map((key) => (told.topics.includes(key) ? told.topics.indexOf(key) : Infinity)));
  const pages = problems.filter(({ level }) => level === 'page');
  // Only worse news takes the lead from lost quorum.
  const paged = pages.some(({ topic }) => topic === 'lost') ? pages.filter(({ isWorse }) => isWorse) : pages;
  const due =
    problems[0]?.level === 'loss' ? problems.filter(({ level }) => level === 'loss' || level === 'notice') : [];
  const outages =
    due.length > 0 && summary.unserved !== undefined ? problems.filter(({ topic }) => topic === 'users') : [];
  const candidates = [paged, outages, due].find((each) => each.length > 0) ?? [];
  const last = Math.max(...candidates.map(toldAt));
  return candidates.find((each) => toldAt(each) === last) ?? problems[0];
};

/** The briefing for `status`. The last tick's is out of date if no controller runs. */
export const statusBriefingOf = (status: FleetStatus): Briefing => {
  const { state, pause } = status;
  if (state !== null && !isStale(status)) {
    const briefing = briefingOf(state, pause);
    const ageMs = tickAgeOf(status);
    return ageMs === null ? briefing : { ...briefing, users: olderBy(briefing.users, ageMs) };
  }
  const [text, hint] =
    state === null ? ['not watched yet', 'check that it is deployed'] : ['is not watched', 'probe it now'];
  const activity = { kind: 'idle', text } as const;
  return { problem: null, users: { state: 'unknown' }, data: null, activity, step: { text: hint, command: 'plan' } };
};

/** The problem and the activity in one phrase. An operation's title would only repeat the activity. */
export const describeBriefing = ({ problem, activity }: Briefing): string =>
  problem === null || !hasOwnTitle(problem) ? activity.text : `${problem.title}; ${activity.text}`;

export const hasOwnTitle = ({ section, topic }: DescribedProblem): boolean =>
  section !== 'progress-messages' && section !== 'blocked-actions' && topic !== 'paused';
