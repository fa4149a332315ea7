/** The section on the functions' memory, the prober's import time, and the commands that were timed. */
import { MILLISECONDS, spread, table } from './figures.ts';
import type { Report } from './report.ts';
import { hasHeadroom, IMPORT_MAX_MS, isInTime, isQuick, MEMORY_MAX_SHARE, peakMemory } from './verdict.ts';

export const startupSection = (report: Report): readonly string[] => {
  const { startup, commands } = report;
  const { proberImportMs } = startup;
  // The function closest to its limit represents all functions that have headroom.
  const memory = peakMemory(report)
    .toSorted((a, b) => b.peakMb / b.limitMb - a.peakMb / a.limitMb)
    .filter((each, index) => index === 0 || !hasHeadroom(each));
  const yes = (isMet: boolean): string => (isMet ? 'yes' : '**no**');
  const rows = [
    ...memory.map((each) => [
      `peak memory of \`${each.name}\``,
      `${each.peakMb} MB`,
      `at most ${MEMORY_MAX_SHARE * 100} % of ${each.limitMb} MB`,
      yes(hasHeadroom(each)),
    ]),
    ...(proberImportMs.length === 0
      ? []
      : [
          [
            `prober's import, ${proberImportMs.length} fresh processes`,
            spread(proberImportMs, MILLISECONDS),
            `under ${IMPORT_MAX_MS} ms`,
            yes(isQuick(startup)),
          ],
        ]),
    ...commands.map((timed) => [
      `\`${timed.command}\`, from start to end${timed.exitCode === 0 ? '' : ` (exit code ${timed.exitCode})`}`,
      `${Math.round(timed.wallMs / 1_000)} s`,
      `under ${timed.goalMs / 1_000} s`,
      yes(isInTime(timed)),
    ]),
  ];
  if (rows.length === 0) return [];
  return ['## Startup and commands', '', ...table(['what', 'measured', 'goal', 'met'], rows)];
};
