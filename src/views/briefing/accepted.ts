/** Keeps a command that the controller would refuse, according to the last tick, out of messages and reports. */

import type { Summary } from '../../core/model/stored/history.ts';
import type { Step } from './row.ts';

type Accepted = Partial<Pick<Summary, 'accepted'>>;

/** @param command the command line after `quorate`. One that only reads or previews is always accepted. */
export const isAccepted = ({ accepted }: Accepted = {}, command: string): boolean => {
  const [name = '', instanceId = ''] = command.split(' ');
  if (accepted === undefined || command.includes('--dry-run')) return true;
  if (name === 'evict' || name === 'replace' || name === 'restart') return accepted[name]?.includes(instanceId) ?? true;
  const kind = command.startsWith('failover --planned') ? 'move' : name;
  if (kind === 'failover') return accepted.failover;
  return !['move', 'abort', 'retire'].includes(kind) || (accepted.others?.includes(kind) ?? true);
};

const FIND_BLOCK: Step = {
  text: 'find out what blocks Quorate, because it would refuse your command too',
  command: 'explain',
};

/** The step without the commands that would be refused. */
export const acceptedStep = (summary: Accepted | undefined, given: Step | null): Step | null => {
  if (given === null) return null;
  const { option, ...step } = given;
  if (!isAccepted(summary, step.command)) return FIND_BLOCK;
  return option === undefined || isAccepted(summary, option.command) ? given : step;
};
