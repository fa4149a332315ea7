/** Formats a fleet's briefing for `status`, `plan` and `explain`: all that a paged operator needs. */

import { describeDataClaim, describeUsers } from '../../text/claims.ts';
import { type Briefing, hasOwnTitle } from '../../views/briefing/briefing.ts';
import type { Step } from '../../views/briefing/row.ts';
import { commandOf } from '../../views/briefing/steps.ts';
import { labelled } from '../shared/layout.ts';

const optional = (label: string, text: string | null | undefined): readonly string[] =>
  text === null || text === undefined ? [] : labelled(label, text);

/**
 * @param flags the flags that make a printed command target this fleet
 * @param running the command that prints these lines, which is not suggested again
 */
export const briefingLines = (
  { problem, users, data, activity, step, refresh, ifNobodyActs }: Briefing,
  flags: string,
  running: string,
): readonly string[] => [
  ...optional('problem', problem && hasOwnTitle(problem) ? problem.title : null),
  ...labelled('now', activity.text),
  ...(step === null ? labelled('you', 'nothing to do') : stepLines('you', step, flags, running)),
  ...(step?.option === undefined ? [] : stepLines('or', step.option, flags, running)),
  ...optional('if not', ifNobodyActs),
  ...(refresh === undefined ? [] : stepLines('refresh', refresh, flags)),
  ...optional('users', users.state === 'unknown' && problem === null ? null : describeUsers(users)),
  ...optional('data', data && describeDataClaim(data)),
  ...optional('at risk', problem?.risk),
];

/** A command is on a separate line. One of the AWS CLI is not wrapped, so that it can be pasted. */
export const stepLines = (label: string, step: Step, flags: string, running = ''): readonly string[] => {
  const command = step.aws === undefined ? labelled('', commandOf(step, flags)) : [step.aws];
  return [...labelled(label, step.text), ...(step.command === running && step.aws === undefined ? [] : command)];
};

/** For commands that have more to say than `status`: the briefing only if something is wrong. */
export const problemLines = (briefing: Briefing, flags: string, running: string): readonly string[] =>
  briefing.problem === null ? [] : [...briefingLines(briefing, flags, running), ''];
