/** Summarises several runs, with one line for each. Pure. */
import type { ScenarioResult } from '../measure/result.ts';
import { seconds } from './text.ts';

export interface RunOutcome {
  readonly scenario: string;
  /** `null`: the run produced no result. */
  readonly result: ScenarioResult | null;
  /** A description of each problem; empty if there is none. */
  readonly problems: readonly string[];
}

export const tallyOf = (endings: readonly RunOutcome[]): readonly string[] => {
  const width = Math.max(...endings.map(({ scenario }) => scenario.length));
  const failed = endings.filter(({ problems }) => problems.length > 0).length;
  return [
    ...endings.map(({ scenario, result, problems }) => {
      const mark = problems.length === 0 ? 'ok    ' : 'FAILED';
      const figures = result === null ? 'no result' : figuresOf(result);
      return [`${mark}  ${scenario.padEnd(width)}  ${figures}`, ...problems].join('\n          ');
    }),
    `${endings.length - failed} of ${endings.length} passed`,
  ];
};

const figuresOf = ({ faultAtMs, mitigatedAtMs, calls, forcedLogouts }: ScenarioResult): string => {
  const after =
    faultAtMs === null || mitigatedAtMs === null ? 'never' : seconds(Math.max(0, mitigatedAtMs - faultAtMs));
  return `mitigated ${after.padStart(7)}, ${calls.failed} failed requests, ${forcedLogouts} forced logouts`;
};
