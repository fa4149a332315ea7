/** Guarantees that are broken, to show that the grid turns red. `tools/mutate.ts --grid` plants them. */
import type { Mutation } from './named.ts';

/** `caughtBy` is the first finding that fails the grid, which then stops. */
export const GRID_MUTATIONS: readonly Mutation[] = [
  {
    name: 'last-copy',
    fault: 'the last-copy rule is off for responsive members',
    file: 'src/core/safety/gate.ts',
    from: 'const risk = lastCopyRisk(situation, member);',
    to: 'const risk = null;',
    caughtBy: 'destroys-more',
  },
  {
    name: 'last-copy-wait',
    fault: 'silent members that fail together are evicted without their wait',
    file: 'src/core/safety/silent-member.ts',
    from: 'if (reason === null) return [];',
    to: 'return [];',
    caughtBy: 'destroys-more',
  },
  {
    name: 'unpaged-loss',
    fault: 'the estimate of a loss assumes one backup more than there is',
    file: 'src/core/data/loss.ts',
    from: 'const copies = Math.min(backups + 1, of);',
    to: 'const copies = Math.min(backups + 2, of);',
    caughtBy: 'loss-not-paged',
  },
  {
    name: 'missed-page',
    fault: 'an outage pages a minute late',
    file: 'src/core/alerting/problems.ts',
    from: 'nowMs >= (pageAtMs ?? Infinity) + pageDelayOf(situation) &&',
    to: 'nowMs >= (pageAtMs ?? Infinity) + pageDelayOf(situation) + 60_000 &&',
    caughtBy: 'no-page',
  },
];
