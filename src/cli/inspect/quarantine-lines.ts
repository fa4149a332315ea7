/** Formats the members in quarantine, for `status`, `plan` and `explain`. */
import { quorateCommand } from '../../core/shell.ts';
import { describeLostShare } from '../../text/quarantine.ts';
import { span } from '../../text/span.ts';
import type { QuarantineView } from '../../views/quarantine.ts';
import { labelled, wrapped } from '../shared/layout.ts';
import { paint, type Terminal } from '../shared/terminal.ts';

/**
 * Each quarantine is a paragraph that begins with an empty line.
 * @param flags the flags that make a printed command target this fleet
 */
export const quarantineLines = (
  quarantines: readonly QuarantineView[],
  nowMs: number,
  flags: string,
  terminal: Terminal,
): readonly string[] =>
  quarantines.flatMap(({ instanceId, address, sinceMs, because, words, lostPercent, commands }) => {
    const choice = (label: string, command: string | null): readonly string[] =>
      command === null ? [] : labelled(label, quorateCommand(command, flags));
    return [
      '',
      ...wrapped(
        `${paint(terminal, 'bold', instanceId)}  ${address}  ${paint(terminal, 'yellow', 'in quarantine')} for ${span(nowMs - sinceMs)}`,
      ),
      ...labelled('because', because),
      ...labelled('now', words),
      ...(lostPercent === null ? [] : labelled('holds', describeLostShare(lostPercent))),
      ...choice('give up', commands.evict),
      ...choice('merge back', commands.release),
    ];
  });
