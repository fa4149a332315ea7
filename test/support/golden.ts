/** Builds the texts that tests compare with golden files. For whole commands, see cli/transcript.ts. */
import type { Terminal } from '../../src/cli/shared/terminal.ts';

/** A terminal without colours, for the functions that format a report. */
export const PLAIN: Terminal = { out: () => {}, error: () => {}, colours: false, nowMs: () => 0, ask: null };

/** Joins the texts of related cases into one golden text, each under its name. */
export const underHeadings = (cases: readonly (readonly [name: string, text: string])[]): string =>
  cases.map(([name, text]) => `# ${name}\n${text}\n`).join('\n');
