/**
 * The one reader of old forms in recordings. Each line passes through here before it is validated. The state, commands
 * and incidents in a line are migrated like those of a row.
 */
import * as v from 'valibot';
import { migrateBlock, migrateCommand, migrateIncident, migrateRecordedState } from '../../controller/migrate.ts';
import { at, inTurn, matching, type Rewrite } from '../../controller/rewrite.ts';

const Absent = v.optional(v.never());

/** Up to 0.5, Quorate had no remedy for degraded members, and did not wait for a silent last copy. */
const migratePolicy: Rewrite = inTurn(
  matching({ failureBudgetMs: Absent }, (policy) => ({ leavesDegraded: true, ...policy })),
  matching({ lastCopyWaitMs: Absent }, (policy) => ({ ...policy, lastCopyWaitMs: 0 })),
);

const Eviction = v.looseObject({});
const SPLIT_EVICTIONS = { inFlight: v.nullable(Eviction), finishing: v.array(Eviction) };

/** The first recordings had the evictions in two fields, as the row does. */
const withOneListOfEvictions: Rewrite = inTurn(
  at(
    'state',
    matching({ ...SPLIT_EVICTIONS, evictions: Absent }, ({ inFlight, finishing, ...state }) => ({
      ...state,
      evictions: [
        ...finishing.map((each) => ({ ...each, isFinishing: true })),
        ...(inFlight === null ? [] : [inFlight]),
      ],
    })),
  ),
  at('changed.*', (name) => (name === 'inFlight' || name === 'finishing' ? 'evictions' : name)),
);

/** Up to 0.6, a planned restart differed from one after a kill only in its first phases, so those are remembered. */
const markingPlannedRestarts = (): Rewrite => {
  const planned = new Set<number>();
  return matching({ cause: v.literal('commanded'), fence: v.number(), phase: v.string() }, (restart) => {
    if (restart.phase === 'drain' || restart.phase === 'stop') planned.add(restart.fence);
    return planned.has(restart.fence) ? { ...restart, isPlanned: true } : restart;
  });
};

/** Returns the migration for the lines of one recording, which it must get in their order. */
export const createLineMigration = (): Rewrite =>
  inTurn(
    at('policy', migratePolicy),
    withOneListOfEvictions,
    at('state', inTurn(migrateRecordedState, at('restarts.*', markingPlannedRestarts()))),
    at('observation.orders.*', migrateCommand),
    at('plan.holds.*', migrateBlock),
    at('verdict', inTurn(at('blocks.*', migrateBlock), at('incident', migrateIncident))),
    at('incident', migrateIncident),
  );
