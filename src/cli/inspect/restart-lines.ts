/** Formats `restart --dry-run`. */
import { quorateCommand, shell } from '../../core/shell.ts';
import type { RestartReport } from '../../views/restart.ts';
import { labelled } from '../shared/layout.ts';
import type { Terminal } from '../shared/terminal.ts';
import { dryRunLines, headLines } from './report-lines.ts';

/** @param flags the flags that make a printed command target this fleet */
export const restartLines = (
  { instanceId, answer, plan, ...head }: RestartReport,
  terminal: Terminal,
  flags: string,
): readonly string[] => {
  const command = quorateCommand(shell`restart ${instanceId}`, flags, '--reason "..."');
  const first = [...headLines(head, terminal), ...dryRunLines(answer, command, terminal)];
  if (plan === null) return first;
  const end = plan.isGraceful ? 'stop its member gracefully' : 'kill its member';
  return [
    ...first,
    ...labelled(
      'would do',
      `deregister ${instanceId}, ${end}, and start it again; replace the instance if the member does not come back`,
    ),
    ...labelled('would lose', plan.expectedLoss),
    ...labelled('note', 'Not checked: whether a unit or container can start the member again. doctor checks that.'),
  ];
};
