/**
 * Earlier figures for tuned Hazelcast, quoted because their results were not kept. A row disappears once the table has both
 * of its cells. Delete this file when all three have.
 */
import { table } from '../figures.ts';
import type { PlayedRun } from '../report.ts';
import { figuresOf } from './cells.ts';
import { CELLS } from './layout.ts';

const QUOTED: Readonly<Record<string, readonly string[]>> = {
  'hung-member': ['Hang', '18.5 s, 559 failed', '10.6 s, 283 failed'],
  'long-gc': [
    'Long pause',
    '11.8 s, 365 failed, 22 logouts',
    '10.2 s, 274 failed, 26 logouts. An earlier run on a busy machine was slower with Quorate: 13.5 s against 11.7 s.',
  ],
  'stuck-member': ['Stuck threads', 'not within 90 s, 3,567 failed', '9.2 s, 185 failed'],
};

export const indicativeSection = (runs: readonly PlayedRun[]): readonly string[] => {
  const open = CELLS.filter((cell) => cell.settings === 'tuned' && !figuresOf(runs, cell));
  const rows = Object.entries(QUOTED)
    .filter(([name]) => open.some(({ scenario }) => scenario === name))
    .map(([, row]) => row);
  if (rows.length === 0) return [];
  return [
    '### Indicative figures',
    '',
    'These were measured separately on commit af8930d (version 0.1.0), once each, and watched for only 90 s, which is too short to see a merge.',
    '',
    ...table(['Fault', 'Tuned', 'Tuned with Quorate'], rows),
  ];
};
