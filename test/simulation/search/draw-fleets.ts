/** The fleets of random stories. A setting that is left out keeps the default of stories.ts. */
import fc from 'fast-check';
import { at } from '../world/faults.ts';
import { DEFAULT_CHECK, FASTEST_CHECK, HEARTBEAT_MS } from '../world/fleet.ts';
import { is, untidySettings } from '../world/random-faults.ts';
import type { Settings } from './stories.ts';

const NO_CHANGE = fc.constant({});

/** Draws one of the changes in `percent` of the fleets. */
const sometimes = (percent: number, ...changes: readonly [Settings, ...Settings[]]): fc.Arbitrary<Settings> =>
  fc.oneof({ weight: 100 - percent, arbitrary: NO_CHANGE }, { weight: percent, arbitrary: is(...changes) });

const merged = (...parts: readonly fc.Arbitrary<Settings>[]): fc.Arbitrary<Settings> =>
  fc
    .tuple(...parts)
    .map((all) => Object.assign({}, ...all, { policy: Object.assign({}, ...all.map(({ policy }) => policy)) }));

/** The settings in which any two real fleets may differ. */
const common = merged(
  sometimes(50, { hasElbChecks: true }),
  sometimes(40, { backupCount: 2 }),
  sometimes(30, { heartbeatMs: HEARTBEAT_MS }, { heartbeatMs: 20_000 }, { heartbeatMs: 10_000 }),
  sometimes(60, { resyncMs: 2_000 }, { resyncMs: 45_000 }),
  is({ healthCheck: DEFAULT_CHECK }, { healthCheck: FASTEST_CHECK }),
  sometimes(50, { drainMs: 30_000 }),
  sometimes(50, { isRestOff: true }),
  sometimes(50, { readsMetrics: true }),
  sometimes(40, { restartsAlways: true }),
  sometimes(20, { isUnitDisabled: true }),
  // The team has told Auto Scaling how long these instances boot, which is longer than Quorate's startup grace.
  sometimes(3, { bootMs: 520_000, graceMs: 900_000 }),
);

export const ordinaryFleet: fc.Arbitrary<Settings> = merged(
  fc.record({ nodes: is(3, 3, 3, 4, 5, 6) }),
  common,
  // Hazelcast's default placement ignores zones.
  sometimes(50, { placesByZone: false }),
  is({}, { policy: { restart: true } }, { profile: 'fast' }),
  sometimes(30, { failover: 'standby' }, { failover: 'rebuild' }),
);

/** These fleets have several members in a zone, and keep quorum without that zone. */
export const mediumSize: fc.Arbitrary<number> = is(5, 6, 7, 9);

export const largeSize: fc.Arbitrary<number> = fc.oneof(
  { weight: 3, arbitrary: fc.integer({ min: 10, max: 21 }) },
  { weight: 1, arbitrary: fc.integer({ min: 22, max: 50 }) },
);

/** A story takes longer with more members, so large fleets are drawn less often. */
const size = fc.oneof(
  { weight: 2, arbitrary: is(1, 2, 2) },
  { weight: 11, arbitrary: is(3, 3, 3, 4, 5, 5, 6) },
  { weight: 2, arbitrary: is(7, 8, 9) },
  { weight: 1, arbitrary: largeSize },
);

export const wideFleet: fc.Arbitrary<Settings> = merged(
  fc.record({ nodes: size }),
  sometimes(70, { bootMs: 5_000 }, { bootMs: 30_000 }),
  common,
  fc.oneof({ weight: 3, arbitrary: NO_CHANGE }, untidySettings),
  sometimes(50, { failover: 'never' }, { failover: 'standby' }, { failover: 'standby' }, { failover: 'rebuild' }),
  sometimes(30, { placesByZone: true }),
  sometimes(10, { countsRestarts: false }, { ssmMs: [6_000, 6_000], ssmReportMs: 6_000 }),
  sometimes(10, { reportsBackups: false }, { hidesBackupCount: true }),
  sometimes(8, { lacksTargetHealth: true, hasElbChecks: false }, { outsider: 'peer' }, { hasEndlessHook: true }),
  sometimes(6, { policy: { mode: 'shadow' } }),
  sometimes(40, { policy: { prefer: 'data' } }),
  sometimes(3, { startAtMs: at(90) }),
  sometimes(50, { repairsAfterMs: 30_000 }),
  // The low-cost mode has tolerances of its own, and no restarts.
  fc.oneof(
    { weight: 1, arbitrary: is({ ticksRarely: true }) },
    {
      weight: 19,
      arbitrary: merged(
        sometimes(50, { profile: 'careful' }, { profile: 'eager' }, { profile: 'fast' }, { profile: 'fast' }),
        sometimes(40, { policy: { restart: true } }),
      ),
    },
  ),
);
