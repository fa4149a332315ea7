/** The result of a run, as text for the terminal and for a file that can be attached to a report. */

import { HOME, versionOf } from '../../src/deploy/home.ts';
import { printable } from '../../src/text/printable.ts';
import type { Context } from './context.ts';
import { type Row, rowsOf } from './measurements.ts';
import type { Proof } from './proof.ts';
import { redact } from './redact.ts';

export interface Result extends Omit<Proof, 'measurements' | 'trace'> {
  readonly version: string;
  readonly date: string;
  readonly region: string;
  /** `false` for the lab, or any other endpoint than AWS's own. */
  readonly isFromAws: boolean;
  readonly rows: readonly Row[];
}

export const resultOf = ({ account, terminal }: Context, { outcome, failure, notes, measurements }: Proof): Result => ({
  outcome,
  failure,
  notes,
  version: versionOf(HOME),
  date: new Date(terminal.nowMs()).toISOString().slice(0, 10),
  region: account.region,
  isFromAws: !account.hasOtherEndpoint,
  rows: rowsOf(measurements),
});

const rowLine = ({ what, assumed, measured }: Omit<Row, 'id'>): string =>
  `${what.padEnd(36)}${assumed.padEnd(17)}${measured ?? 'not measured'}`;

export const outcomeOf = ({ outcome, failure }: Pick<Result, 'outcome' | 'failure'>): string =>
  failure === null ? outcome : `${outcome} in step ${failure.step}`;

export const resultLines = ({
  outcome,
  failure,
  notes,
  version,
  date,
  region,
  isFromAws,
  rows,
}: Result): readonly string[] => [
  `Quorate ${version} sandbox, ${date}: ${outcomeOf({ outcome, failure })}`,
  isFromAws
    ? `Measured on AWS, in ${region}.`
    : 'NOT MEASURED ON AWS: the calls went to another endpoint, such as the lab.',
  '',
  ...[{ what: '', assumed: 'assumed', measured: 'measured' }, ...rows].map(rowLine),
  ...(notes.length === 0 ? [] : ['', ...notes.map((note) => `note   ${note}`)]),
  ...(outcome === 'failed' ? ['', `cause  ${failure?.cause}`] : []),
  ...(failure?.logs ?? []).flatMap(({ source, lines }) => ['', `From ${source}:`, ...lines.map((line) => `  ${line}`)]),
];

export const shareableText = (lines: readonly string[]): string =>
  `${redact(
    lines
      .flatMap((line) => line.split('\n'))
      .map((line) => printable(line))
      .join('\n'),
  )}\n`;
