/** The operator's next step. */

import type { Problem, Situation } from '../../core/alerting/problem.ts';
import { quorateCommand } from '../../core/shell.ts';
import type { Activity } from './activity.ts';
import { check, type Step, type Wording } from './row.ts';

/** An eviction has ended by then, so an outage that goes on needs an operator even if it has not paged. */
const UNHANDLED_MS = 16_000;
const PAST_ABORTING: readonly string[] = ['retire', 'settle', 'undo'];

export const stepOf = (
  situation: Situation,
  problem: Problem | undefined,
  wording: Wording | undefined,
  activity: Activity,
): Step | null => {
  const { state, summary, pause } = situation;
  const { failover } = state;
  if (activity.kind === 'paused' && (summary.holds ?? []).length > 0 && summary.mode === 'act')
    return {
      text: `ask ${pause?.by} whether the pause is still needed, and resume Quorate so that it can act`,
      command: 'resume',
    };
  if (summary.would !== undefined)
    return { text: 'act by hand. This prints what Quorate would do, as commands', command: 'plan' };
  const step = neededStepOf(situation, problem, wording, activity);
  if (failover === null || PAST_ABORTING.includes(failover.phase) || step?.command.startsWith('abort') === true)
    return step;
  const option = { text: 'only if you want to roll it back', command: 'abort --reason "..."' };
  return step && { ...step, option };
};

const neededStepOf = (
  situation: Situation,
  problem: Problem | undefined,
  wording: Wording | undefined,
  { kind }: Activity,
): Step | null => {
  const { outage, impacts = [] } = situation.summary;
  const episodeSinceMs =
    situation.state.incident?.episodes?.find(({ endedMs }) => endedMs === undefined)?.sinceMs ?? Infinity;
  const isLong =
    outage !== undefined &&
    impacts.some(({ seenAtMs }) => seenAtMs === outage.seenAtMs) &&
    (outage.seenAtMs - Math.min(outage.sinceMs, episodeSinceMs) >= UNHANDLED_MS || outage.isRecurring === true);
  const isPaged = problem?.level === 'page' || problem?.level === 'loss';
  if (!isPaged && wording?.isManual !== true && !(isLong && kind !== 'acting')) return null;
  const step = wording?.step ?? check('find out which members fail, and why');
  return isAccepted(situation, step) ? step : check('find out what blocks each member');
};

/** A command that the controller would refuse, according to the last tick, is never suggested. */
const isAccepted = ({ summary: { accepted } }: Situation, { command }: Step): boolean => {
  const [name, instanceId = ''] = command.split(' ');
  if (accepted === undefined || command.includes('--dry-run')) return true;
  if (name === 'evict' || name === 'replace') return accepted[name].includes(instanceId);
  return name !== 'failover' || accepted.failover;
};

/** @param flags the CLI flags that select this fleet */
export const commandOf = ({ command, aws }: Pick<Step, 'command' | 'aws'>, flags: string): string => {
  const [name = '', ...more] = command.split(' ');
  return aws ?? quorateCommand(name, flags, more.join(' '));
};
