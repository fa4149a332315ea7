/** The kinds of story that the search plays. What it prints is a call of one of these functions. */
import { T0 } from '../../support/core/observations.ts';
import { type Story, story } from '../stories/story.ts';
import type { Script } from '../world/drive.ts';
import { endOf, lastEndOf, type Trouble } from '../world/faults.ts';
import { type Fleet, HEALTHY_FLEET, PRODUCTION } from '../world/fleet.ts';
import { ENDS_WITHIN_MS } from '../world/unended.ts';

export interface Settings extends Partial<Fleet> {
  /** In a wide story, the time from the end of the last fault until operators repair everything; default 6 min. */
  readonly repairsAfterMs?: number;
}

/** A story as plain data, which can be shrunk, printed and sent to another thread. */
export interface RandomStory {
  readonly kind: 'ordinary' | 'wide' | 'faultless' | 'curable';
  readonly fleet: Settings;
  readonly troubles: readonly Trouble[];
}

const MINUTE_MS = 60_000;
/** After the last fault, both worlds of an ordinary story get a boot and this long: a startup grace, and a warm-up. */
const AFTERMATH_MS = 375_000;
/** The aftermath of a shorter pause is over in time even if it counts from the pause's beginning. */
export const LONG_PAUSE_MS = 30_000;
/** Every deadline that protects a member has passed by then. */
const REPAIRS_AFTER_MS = 6 * MINUTE_MS;
/** The time for a repaired fleet to recover. A failed failover backs off for 10 min. */
const RECOVERY_MS = 20 * MINUTE_MS;
/** Without the members' own reports, Quorate assumes that backups are in sync after five minutes of probes. */
const UNREPORTED_WATCH_MS = 310_000;

const defaultsFor = ({ reportsBackups = true, ticksRarely = false }: Settings): Partial<Script> => ({
  ...PRODUCTION,
  // This is Hazelcast's default since 3.9.
  heartbeatMs: 60_000,
  failover: 'tell',
  // Quorate watches first. It cannot tell a start during a fault from a first deployment.
  ...((!reportsBackups || ticksRarely) && { startAtMs: T0 - UNREPORTED_WATCH_MS }),
  calmMs: MINUTE_MS,
  skipsCalmTicks: true,
});

/** When a fault has struck its last member. */
const lastStrikeOf = (trouble: Trouble, nodes: number): number => {
  if (trouble.what === 'patching' || trouble.what === 'refresh') return trouble.at + (nodes - 1) * trouble.everyMs;
  if (trouble.what === 'deployment')
    return trouble.at + nodes * (trouble.drainMs + trouble.downMs + trouble.bootMs + MINUTE_MS);
  if (trouble.what === 'node' && trouble.fault.kind === 'pause' && trouble.fault.lastsMs >= LONG_PAUSE_MS)
    return trouble.at + trouble.fault.lastsMs;
  if (trouble.what === 'rolling') return trouble.at + nodes * MINUTE_MS;
  return trouble.what === 'spot' ? trouble.at + 2 * MINUTE_MS : endOf(trouble);
};

/** A common fleet, by default placed by zone, in which no operator intervenes. It is compared with its twin. */
export const ordinaryStory = (name: string, fleet: Settings, troubles: readonly Trouble[]): Story => {
  const nodes = fleet.nodes ?? HEALTHY_FLEET.nodes;
  const lastMs = Math.max(T0, ...troubles.map((each) => lastStrikeOf(each, nodes)));
  const untilMs = lastMs + (fleet.bootMs ?? PRODUCTION.bootMs) + AFTERMATH_MS;
  const script = { placesByZone: true, hasTwin: true, quietFromMs: lastEndOf(troubles) };
  return story(name, (untilMs - T0) / MINUTE_MS, { ...defaultsFor(fleet), ...script, ...fleet }, troubles);
};

/** An ordinary story in which nothing is a fault. */
export const faultlessStory = (name: string, fleet: Settings, troubles: readonly Trouble[]): Story => ({
  name,
  script: { ...ordinaryStory(name, fleet, troubles).script, isWithoutFaults: true },
});

/** Restarts cure the failures of this story. It lasts until they have, and may lose no session. */
export const curableStory = (name: string, fleet: Settings, troubles: readonly Trouble[]): Story => {
  const quietFromMs = lastEndOf(troubles);
  const minutes = (quietFromMs + ENDS_WITHIN_MS + MINUTE_MS - T0) / MINUTE_MS;
  const script = { placesByZone: true, isCurable: true, quietFromMs };
  return story(name, minutes, { ...defaultsFor(fleet), ...script, ...fleet }, troubles);
};

/** Any fleet with any faults. Operators repair them in the end, and the fleet must then recover. */
export const wideStory = (name: string, settings: Settings, troubles: readonly Trouble[]): Story => {
  const { repairsAfterMs = REPAIRS_AFTER_MS, ...fleet } = settings;
  const quietFromMs = lastEndOf(troubles);
  const healAtMs = quietFromMs + repairsAfterMs;
  // Members may have to be replaced in two turns, and `RECOVERY_MS` allows only for the usual boot.
  const slowBootsMs = 2 * Math.max(0, (fleet.bootMs ?? 0) - PRODUCTION.bootMs);
  const minutes = (healAtMs + RECOVERY_MS + slowBootsMs - T0) / MINUTE_MS;
  return story(name, minutes, { ...defaultsFor(fleet), healAtMs, quietFromMs, ...fleet }, troubles);
};

export const scriptOf = ({ kind, fleet, troubles }: RandomStory): Script =>
  ({ ordinary: ordinaryStory, wide: wideStory, faultless: faultlessStory, curable: curableStory })[kind](
    'random',
    fleet,
    troubles,
  ).script;
