/** A handover and a held instance refresh in words that messages, `status` and the log share. */
import type { HandoverProblem } from '../core/departures/handover.ts';
import { isHolding, REFRESH_PROCESS } from '../core/departures/refresh.ts';
import type { State } from '../core/state.ts';
import type { Handover, RefreshHold } from '../core/stored/departures.ts';
import { shellWord } from './shell-word.ts';

const PROBLEMS: Readonly<Record<HandoverProblem, string>> = {
  nobodyStays: 'no member stays that could take the data',
  hook: 'a lifecycle hook may be stopping another member',
  blocked: 'shadow mode, a pause, keep or a missing tag forbids stopping them',
  unreadable: 'the members do not report whether their backups are in sync',
  late: 'too little time is left to stop them one at a time',
  stopFailed: 'a host did not stop its member',
};

export const describeProblem = ({ problem = '' }: Handover): string =>
  Object.entries(PROBLEMS).find(([known]) => known === problem)?.[1] ?? problem;

/** What Quorate is doing about departures; `null`: nothing. */
export const describeDeparture = ({ handover, refreshHold }: State): string | null => {
  if (handover === undefined)
    return isHolding(refreshHold)
      ? 'holding the instance refresh until its new member joins'
      : null;
  const leaving = `${handover.leavers.length} members are leaving`;
  if (handover.problem !== undefined) return `${leaving}, and ${describeProblem(handover)}`;
  const { turn } = handover;
  if (turn === undefined) return `${leaving}: waiting for backups to be in sync`;
  return `${leaving}: ${turn.stop === undefined ? 'draining' : 'stopping'} ${turn.instanceId} first`;
};

/** The two ways out of a halted refresh. Quorate takes neither by itself. */
export const refreshCommands = ({ group, region }: RefreshHold): readonly [string, string] => {
  const where = `--auto-scaling-group-name ${shellWord(group)} --region ${region}`;
  return [
    `aws autoscaling cancel-instance-refresh ${where}  # keeps the old members`,
    `aws autoscaling resume-processes --scaling-processes ${REFRESH_PROCESS} ${where}  # lets it go on, and may lose sessions`,
  ];
};
