/** Defines the kinds of random story, and the checks on the final state of each kind. */
import fc from 'fast-check';
import { T0 } from '../../support/core/observations.ts';
import { drive, type Played, type Script } from './drive.ts';
import { leftOversIn, unclosedIn, unrecoveredIn } from './ending.ts';
import type { Trouble } from './faults.ts';
import type { Fleet } from './fleet.ts';
import { anyFleet, fleet, futility, lastingTrouble, ownTrouble, temptation, trouble } from './random-faults.ts';

const MINUTE_MS = 60_000;
/** By this time every generated fault is over, except the permanent ones. */
const OVER_MS = T0 + 5 * MINUTE_MS;

interface Ended {
  readonly played: Played;
  /** Descriptions of the failed checks; empty if there are none. */
  readonly flaws: readonly string[];
}

/** Arbitrary faults, until operators repair everything after five minutes. */
export const healed: fc.Arbitrary<Healed> = fc.tuple(anyFleet, fc.array(trouble, { maxLength: 8 }));
type Healed = readonly [Fleet, readonly Trouble[]];

/**
 * Generates faults in which a careless eviction would destroy data, plus a few others. Operators intervene only after
 * every deadline has passed.
 */
export const tempted = fc
  .tuple(anyFleet, temptation, fc.array(trouble, { maxLength: 2 }))
  .map(([base, first, others]): Healed => [base, [...first, ...others]]);

/** Generates stories in which Quorate's actions have no effect until operators intervene. */
export const futile: fc.Arbitrary<Healed> = fc.tuple(anyFleet, futility);

const scriptOf = ([base, troubles]: Healed, healAtMs: number): Script => ({
  ...base,
  troubles,
  healAtMs,
  untilMs: healAtMs + 20 * MINUTE_MS,
  // Operators intervene when an invocation ends, which is at most two minutes later.
  quietFromMs: OVER_MS + 2 * MINUTE_MS,
  skipsCalmTicks: true,
});

const LATE_HEAL_MS = OVER_MS + 6 * MINUTE_MS;
export const temptedScript = (story: Healed): Script => scriptOf(story, LATE_HEAL_MS);

export const playTempted = async (story: Healed): Promise<Ended> => await playHealed(story, LATE_HEAL_MS);

export const playHealed = async (story: Healed, healAtMs: number = OVER_MS): Promise<Ended> => {
  const script = scriptOf(story, healAtMs);
  const played = await drive(script);
  return { played, flaws: [...played.wrongs, ...unrecoveredIn(played), ...leftOversIn(played, script)] };
};

/** One member is permanently unhealthy, and the controller has faults of its own. */
export const cured = fc.tuple(fleet, lastingTrouble, fc.array(ownTrouble, { maxLength: 4 }));
type Cured = typeof cured extends fc.Arbitrary<infer Story> ? Story : never;

export const playCured = async ([base, fault, others]: Cured): Promise<Ended> => {
  // After a controller crash, a lost host that is no longer listed cannot be distinguished from a rebooting one, so it
  // also gets the startup grace.
  const mayReboot =
    fault.what === 'node' && fault.fault.kind === 'hostGone' && others.some(({ what }) => what === 'die');
  // The one-minute tolerance for a slow member starts again after each controller crash.
  const deaths = fault.what === 'strain' ? others.filter(({ what }) => what === 'die').length : 0;
  const cureMs = ((mayReboot ? 8 : 5) + deaths) * MINUTE_MS;
  // The replacement instance gets 5 min to boot, which is twice the longest generated boot time.
  const untilMs = fault.at + cureMs + 5 * MINUTE_MS;
  const script = { ...base, untilMs, troubles: [fault, ...others], quietFromMs: OVER_MS, skipsCalmTicks: true };
  const played = await drive(script);
  const victim = played.truth.nodes.find(({ badSinceMs }) => badSinceMs !== null);
  const goneMs = (victim?.terminatedAtMs ?? Infinity) - fault.at;
  const last = played.reports.at(-1);
  const flaws = [
    ...played.wrongs,
    ...(goneMs < cureMs ? [] : ['the sick member was not replaced in time']),
    ...(last?.cluster.condition === 'Quorate' ? [] : [`it ends with: ${last?.sentence}`]),
    ...unclosedIn(played),
  ];
  return { played, flaws };
};
