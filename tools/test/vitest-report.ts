/** Counts the results in the file of vitest's JSON reporter. */
import { existsSync, readFileSync } from 'node:fs';
import { relative } from 'node:path';
import type { JsonTestResults } from 'vitest/node';
import type { Counts } from './tally.ts';

/** A file that fails without a failed test, in an import or a hook, counts as one failure. So does a missing report. */
export const countsIn = (reportFile: string, root: string): Counts => {
  if (!existsSync(reportFile)) return { passed: 0, failed: 1, skipped: [], failures: [] };
  const { numPassedTests, testResults }: JsonTestResults = JSON.parse(readFileSync(reportFile, 'utf8'));
  const skipped: string[] = [];
  const failures: string[] = [];
  for (const { name, status: fileStatus, assertionResults } of testResults) {
    const file = relative(root, name);
    const namesOf = (isWanted: (status: string) => boolean): readonly string[] =>
      assertionResults
        .filter(({ status }) => isWanted(status))
        .map(({ ancestorTitles, title }) => [file, ...ancestorTitles, title].join(' > '));
    const failed = namesOf((status) => status === 'failed');
    failures.push(...(failed.length === 0 && fileStatus === 'failed' ? [file] : failed));
    skipped.push(...namesOf((status) => status !== 'failed' && status !== 'passed'));
  }
  return { passed: numPassedTests, failed: failures.length, skipped, failures };
};
