/**
 * The runs behind docs/benchmarks.md are stored in the repository. A full benchmark takes hours, and this allows a part
 * of it to be measured again.
 */
import { existsSync } from 'node:fs';
import { rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { pageOf } from './page.ts';
import { type Report, readReport, runsOf } from './report.ts';
import { chartOf } from './table/chart.ts';

export const RUNS = 'tools/bench/published.json';
export const PAGE = 'docs/benchmarks.md';
export const CHART = 'docs/images/benchmark.svg';

/** Returns no reports if the file was deleted to start over. */
export const readPublished = async (checkout: string): Promise<readonly Report[]> => {
  const file = join(checkout, RUNS);
  return existsSync(file) ? [await readReport(file)] : [];
};

/** Writes the runs, the page and the chart. */
export const publish = async (checkout: string, report: Report): Promise<void> => {
  const file = join(checkout, RUNS);
  // The rename is atomic, so an interruption cannot destroy hours of results.
  await writeFile(`${file}.new`, linesOf(report));
  await rename(`${file}.new`, file);
  await writeFile(join(checkout, PAGE), pageOf(report));
  await writeFile(join(checkout, CHART), chartOf(runsOf(report)));
};

/**
 * Writes one run per line, for readable diffs. The roles' IAM permissions (`rights`) are omitted: they make up most of
 * a result, and no figure uses them.
 */
const linesOf = (report: Report): string => {
  const json = JSON.stringify(report, (key, value: unknown) => (key === 'rights' ? undefined : value));
  return `${json.replaceAll(/(?<=[[,])(?=\{"(?:scenario|command)":)/g, '\n')}\n`;
};
