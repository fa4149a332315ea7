/** The result of `npm run test:mutations -- --random`, as JSON and as text. */
import type { Verdict } from './check-operands.ts';

const TEXT_MAX = 110;

interface Row extends Omit<Verdict, 'operand'> {
  /** `FILE:LINE:COLUMN` */
  readonly place: string;
  readonly operand: string;
}

/** What decides the sample and its result, apart from the source. */
export interface Draw {
  readonly seed: number;
  readonly places: readonly string[];
  /** The number of operands in those places. */
  readonly candidates: number;
  /** `null`: every unit test and simulation. */
  readonly tests: readonly string[] | null;
}

export interface Report extends Draw {
  readonly planted: number;
  readonly caught: number;
  readonly faults: readonly Row[];
}

export const reportOf = (draw: Draw, verdicts: readonly Verdict[]): Report => ({
  ...draw,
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

export const reportLines = ({
  seed,
  places,
  candidates,
  tests,
  planted,
  caught,
  faults,
}: Report): readonly string[] => [
  ...faults.filter(({ caughtBy }) => caughtBy === null).flatMap(survivorLines),
  `Drawn with --seed ${seed} from ${candidates} operands in ${places.join(' ')}`,
  `${caught} of ${planted} caught (${Math.floor((100 * caught) / planted)} %) by ${tests?.join(' ') ?? 'the unit tests and simulations'}`,
];
