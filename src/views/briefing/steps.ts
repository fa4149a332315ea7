/** The operator's next step. */

import { stallingMembersOf, wasRemedied } from '../../core/alerting/culprit.ts';
import { isFailingAgain } from '../../core/alerting/outage.ts';
import { stuckRestartsOf } from '../../core/alerting/planned-restart.ts';
import type { Problem, Situation } from '../../core/alerting/problem.ts';
import { repeatedSilencesOf } from '../../core/alerting/repeated-silences.ts';
import { losesPackets } from '../../core/diagnosis/packet-loss.ts';
import { overrideCommand } from '../../core/model/actions.ts';
import type { State } from '../../core/model/state.ts';
import { quorateCommand } from '../../core/shell.ts';
import type { Activity } from './activity.ts';
import { check, type Step, type Wording } from './row.ts';

/** An eviction has ended by then, so an outage that goes on needs an operator even if it has not paged. */
const UNHANDLED_MS = 16_000;
const BY_HAND: Step = { text: 'act by hand. This prints what Quorate would do, as commands', command: 'plan' };
/** In shadow mode, Quorate has no permission for these commands. */
const ACTING = /^(evict|replace|failover)\b/;
const PAST_ABORTING: readonly string[] = ['retire', 'settle', 'undo'];

export const stepOf = (
  situation: Situation,
  problem: Problem | undefined,
  wording: Wording | undefined,
  activity: Activity,
): Step | null => {
  const { state, summary, pause } = situation;
  const { failover } = state;
  const step = neededStepOf(situation, problem, wording, activity);
  const isActionDue = (summary.holds ?? []).length > 0 || stuckRestartsOf(state, pause).length > 0;
  const isHeld = activity.kind === 'paused' && isActionDue && summary.mode === 'act';
  const resume = {
    text: `ask ${pause?.by} whether the pause is still needed, and resume Quorate so that it can act`,
    command: 'resume',
  };
  // A pause and shadow mode withhold Quorate's own remedy, which does not help with a problem that it cannot fix.
  const isBeyondQuorate =
    wording?.isManual === true && problem?.section !== 'blocked-actions' && step?.command === 'explain';
  if (isHeld) return isBeyondQuorate ? { ...step, option: resume } : resume;
  if (summary.would !== undefined && !isBeyondQuorate) return BY_HAND;
  if (failover === null || PAST_ABORTING.includes(failover.phase) || step?.command.startsWith('abort') === true)
    return step;
  // The two ends of a quarantine belong together, and its rebuild has already offered the rollback.
  if (problem?.section === 'quarantine' && step?.option !== undefined) return step;
  const option = { text: 'only if you want to roll it back', command: 'abort --reason "..."' };
  return step && { ...step, option };
};

const CHECK_LOSS: Step = { text: 'check whether users were logged out', command: 'history' };

/** The step if no other is due. Lost sessions stay lost, but their cause can strike again. */
export const stepAfterLoss = ({ incident }: State): Step | null => {
  if (incident?.loss === undefined) return null;
  if (incident.loss.extent === 'unknown') return CHECK_LOSS;
  const text = incident.exits?.some(({ mayBeRequested }) => mayBeRequested !== true)
    ? "read the hosts' logs to find out what ended the processes, because that can lose sessions again"
    : 'find out why this incident lost sessions, because it can happen again';
  return { text, command: 'history' };
};

const neededStepOf = (
  situation: Situation,
  problem: Problem | undefined,
  wording: Wording | undefined,
  { kind, evicts }: Activity,
): Step | null => {
  const { outage, impacts = [] } = situation.summary;
  const episodeSinceMs =
    situation.state.incident?.episodes?.find(({ endedMs }) => endedMs === undefined)?.sinceMs ?? Infinity;
  const isLong =
    outage !== undefined &&
    impacts.some(({ seenAtMs }) => seenAtMs === outage.seenAtMs) &&
    (outage.seenAtMs - Math.min(outage.sinceMs, episodeSinceMs) >= UNHANDLED_MS || outage.isRecurring === true);
  const isPaged = problem?.level === 'page' || problem?.level === 'loss';
  const isRepeated =
    isFailingAgain(situation.summary) ||
    stallingMembersOf(situation).length > 0 ||
    repeatedSilencesOf(situation.state, situation.nowMs).length > 0 ||
    (outage !== undefined && Object.values(situation.group.nodes).some(losesPackets));
  const isUnhandled = kind !== 'acting' && !wasRemedied(situation) && (isLong || (isRepeated && evicts === undefined));
  const blocked = situation.summary.suspects?.find(({ block }) => block !== undefined);
  if (kind === 'blocked' && blocked !== undefined && !isPaged)
    return { text: 'if it does not recover, evict it yourself', command: overrideCommand('evict', blocked.instanceId) };
  if (!isPaged && wording?.isManual !== true && !isUnhandled) return null;
  const step = wording?.step ?? check('find out which members fail, and why');
  return situation.summary.mode === 'shadow' && ACTING.test(step.command) ? BY_HAND : step;
};

/** @param flags the CLI flags that select this fleet */
export const commandOf = ({ command, aws }: Pick<Step, 'command' | 'aws'>, flags: string): string => {
  const [name = '', ...more] = command.split(' ');
  return aws ?? quorateCommand(name, flags, more.join(' '));
};
