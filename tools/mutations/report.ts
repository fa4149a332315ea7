/** The result of `npm run test:mutations -- --random`, as JSON and as text. */
import type { Verdict } from './check-operands.ts';

const TEXT_MAX = 110;

interface Row extends Omit<Verdict, 'operand'> {
  /** `FILE:LINE:COLUMN` */
  readonly place: string;
  readonly operand: string;
}

export interface Report {
  readonly seed: number;
  readonly planted: number;
  readonly caught: number;
  readonly faults: readonly Row[];
}

export const reportOf = (seed: number, verdicts: readonly Verdict[]): Report => ({
  seed,
  planted: verdicts.length,
  caught: verdicts.filter(({ caughtBy }) => caughtBy !== null).length,
  faults: verdicts.map(({ operand: { id, text }, ...found }) => ({
    place: id,
    operand: text.replaceAll(/\s+/g, ' '),
    ...found,
  })),
});

const survivorLines = ({ place, operand, dependentTests }: Row): readonly string[] => [
  `SURVIVED ${place}: ${dependentTests === 0 ? 'it decides nothing in any test' : `it decides a result in ${dependentTests} of the tests, but none checks that result`}`,
  `         ${operand.length > TEXT_MAX ? `${operand.slice(0, TEXT_MAX - 3)}...` : operand}`,
];

export const reportLines = ({ seed, planted, caught, faults }: Report): readonly string[] => [
  ...faults.filter(({ caughtBy }) => caughtBy === null).flatMap(survivorLines),
  `${caught} of ${planted} caught (${Math.floor((100 * caught) / planted)} %), with --seed ${seed}`,
];
