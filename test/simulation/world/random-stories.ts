/** Defines the kinds of random story, and the checks on the final state of each kind. */
import fc from 'fast-check';
import { knownFailureOf } from '../../../lab/user-judge/known-failures.ts';
import { describeBreach } from '../../../lab/user-judge/view.ts';
import { T0 } from '../../support/core/observations.ts';
import { drive, type Played, type Script } from './drive.ts';
import type { Trouble } from './faults.ts';
import type { Fleet } from './fleet.ts';
import { NEVER } from './node.ts';
import { anyFleet, fleet, futility, lastingTrouble, ownTrouble, temptation, trouble } from './random-faults.ts';

const MINUTE_MS = 60_000;
/** By this time every generated fault is over, except the permanent ones. */
const OVER_MS = T0 + 5 * MINUTE_MS;

interface Ended {
  readonly played: Played;
  /** Descriptions of the failed checks; empty if there are none. */
  readonly flaws: readonly string[];
  /**
   * User-impact violations (lab/user-judge) other than the known failures. long.ts prints them, but they do not fail a
   * random story.
   */
  readonly breaches: readonly string[];
}

/** Every incident that was announced must get a closing message. */
const unclosedIncidents = ({ reports }: Played): readonly string[] => {
  const last = reports.findLast(({ message }) => message !== undefined)?.message;
  return last === undefined || last.moment === 'over' ? [] : [`no end was told of: ${last.topic}`];
};

/**
 * Returns the user-impact violations that are not known failures. Stories with a controller crash are exempt: the
 * checks cover only faults of the cluster, its hosts and its group, and a separate alarm reports a dead controller.
 */
const unknownBreaches = ({ ticksRarely, troubles }: Script, { breaches }: Played): string[] =>
  troubles.some(({ what }) => what === 'die')
    ? []
    : breaches
        .filter((each) => !knownFailureOf(ticksRarely ? 'random, rare ticks' : 'random', each))
        .map(describeBreach);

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
});

const LATE_HEAL_MS = OVER_MS + 6 * MINUTE_MS;
export const temptedScript = (story: Healed): Script => scriptOf(story, LATE_HEAL_MS);

export const playTempted = async (story: Healed): Promise<Ended> => await playHealed(story, LATE_HEAL_MS);

export const playHealed = async (story: Healed, healAtMs: number = OVER_MS): Promise<Ended> => {
  const script = scriptOf(story, healAtMs);
  const { troubles } = script;
  const played = await drive(script);
  const { truth, reports, wrongs } = played;
  const last = reports.at(-1);
  const isCalm = last?.plan.kind === 'watch' && last.inFlight === null && !last.finishing.length;
  // Quorate does not retry a registration that AWS has permanently refused.
  const isRefused = troubles.some((each) => each.what === 'answer' && each.act === 'register' && each.as === 'failed');
  const left = truth.staying().filter((node) => node.deregisteredAtMs !== NEVER && !isRefused);
  const flaws = [
    ...wrongs,
    ...(isCalm && last.cluster.condition === 'Quorate' ? [] : [`it ends with: ${last?.sentence}`]),
    ...left.map(({ instanceId }) => `${instanceId} is left out of the load balancer`),
    ...truth.fenced().map((fence) => `a fence is left: ${fence}`),
    ...unclosedIncidents(played),
  ];
  return { played, flaws, breaches: unknownBreaches(script, played) };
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
  const script = { ...base, untilMs, troubles: [fault, ...others], quietFromMs: OVER_MS };
  const played = await drive(script);
  const victim = played.truth.nodes.find(({ badSinceMs }) => badSinceMs !== null);
  const goneMs = (victim?.terminatedAtMs ?? Infinity) - fault.at;
  const last = played.reports.at(-1);
  const flaws = [
    ...played.wrongs,
    ...(goneMs < cureMs ? [] : ['the sick member was not replaced in time']),
    ...(last?.cluster.condition === 'Quorate' ? [] : [`it ends with: ${last?.sentence}`]),
    ...unclosedIncidents(played),
  ];
  return { played, flaws, breaches: unknownBreaches(script, played) };
};
