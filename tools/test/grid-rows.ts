/** Stores each row of the grid as it is played, so that a run resumes. Rows hold only for the source that they were played with. */
import { appendFileSync, existsSync, mkdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { parseJson } from '../../src/text/parse-json.ts';
import type { Row } from '../../test/simulation/grid/play.ts';
import { digestOf } from './inputs.ts';
import { CHECKOUT } from './projects.ts';
import { readSource } from './source.ts';

export const GRID_WORKER = 'test/simulation/grid/worker.ts';

/** The file for the checkout's present source. accepted.yml is no input, so a change of it needs no new run. */
export const rowsFile = (): string => {
  const digest = digestOf({ name: 'grid', title: '', tier: 'full', script: [GRID_WORKER] }, readSource(CHECKOUT));
  return join(CHECKOUT, '.lab/grid', `${digest}.jsonl`);
};

const isRow = (value: unknown): value is Row => typeof value === 'object' && value !== null && 'findings' in value;

/** A line that a crash has cut short is left out, so its story is played again. */
export const readRows = (file: string): Map<string, Row> => {
  const lines = existsSync(file) ? readFileSync(file, 'utf8').split('\n') : [];
  const rows = lines.map((line) => parseJson(line)).filter(isRow);
  return new Map(rows.map((row) => [row.name, row]));
};

export const storeRow = (file: string, row: Row): void => {
  mkdirSync(dirname(file), { recursive: true });
  appendFileSync(file, `\n${JSON.stringify(row)}`);
};
