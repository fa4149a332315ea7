/** The complete grid of faults: every combination is included, with no sampling or selection. */
import { PRODUCTION } from '../world/faults.ts';
import { FAULTS } from './faults.ts';
import { type Story, story } from './story.ts';

const ALL = Object.entries(FAULTS);

/** Every fault on the master and then, 3 s later, every fault on `second`. */
export const pairsWith = (second: number): readonly Story[] =>
  ALL.flatMap(([first, injectFirst]) =>
    ALL.map(([next, injectNext]) =>
      story(`${first} 1, ${next} ${second}`, 2, {}, [injectFirst(1), injectNext(second, 3)]),
    ),
  );

/** Every fault alone, with production timings, and with both Auto Scaling health check types. */
export const SINGLES: readonly Story[] = ALL.flatMap(([name, inject]) =>
  [2, 3, 5, 9].flatMap((nodes) => [
    story(`${name} 2 of ${nodes}`, 7, { ...PRODUCTION, nodes }, [inject(2)]),
    ...(nodes === 3
      ? [story(`${name} 2 of 3, ELB checks`, 7, { ...PRODUCTION, hasElbChecks: true }, [inject(2)])]
      : []),
  ]),
);
