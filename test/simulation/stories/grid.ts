/** The complete grid of faults: every combination is included, with no sampling or selection. */
import { PRODUCTION } from '../world/fleet.ts';
import { FAULTS } from './faults.ts';
import { type Story, story } from './story.ts';

const ALL = Object.entries(FAULTS);

/** Builds a story for every pair of faults: the first hits the master, and the other hits member `second` 3 s later. */
export const pairsWith = (second: number): readonly Story[] =>
  ALL.flatMap(([first, injectFirst]) =>
    ALL.map(([next, injectNext]) =>
      story(`${first} 1, ${next} ${second}`, 2, {}, [injectFirst(1), injectNext(second, 3)]),
    ),
  );

/**
 * Stories with a single fault each. They cover every fault, production timings, and both Auto Scaling health check
 * types.
 */
export const SINGLES: readonly Story[] = ALL.flatMap(([name, inject]) =>
  [2, 3, 5, 9].flatMap((nodes) => [
    story(`${name} 2 of ${nodes}`, 7, { ...PRODUCTION, nodes }, [inject(2)]),
    ...(nodes === 3
      ? [story(`${name} 2 of 3, ELB checks`, 7, { ...PRODUCTION, hasElbChecks: true }, [inject(2)])]
      : []),
  ]),
);
