/** Plays a story's fleet and faults without Quorate, and compares what users got in the two worlds. */
import type { Played, Script } from './drive.ts';
import { NEVER } from './node.ts';
import { Users } from './users.ts';
import { Truth } from './world.ts';

/** Two worlds in which requests fail for up to this much longer or shorter count as equal. */
export const EQUAL_WITHIN_MS = 5_000;
/** Allows for the rounding of floating-point sums. */
const EPSILON = 1e-9;
const STEP_MS = 10_000;

export type World = Pick<Played, 'truth' | 'users'>;

export interface Comparison {
  /** `incomparable`: a fault met a member that ran only because of Quorate's actions. */
  readonly verdict: 'better' | 'equal' | 'worse' | 'incomparable';
  /** The measure that decided. Destroyed entries rank first, then logouts, then sessions out of reach, then requests. */
  readonly by: 'sessions' | 'requests';
  /** More entries are destroyed than in the twin. Never set for an incomparable story. */
  readonly destroysMore: boolean;
  /** That, or as many are destroyed and the serving cluster has lacked more sessions, if only for a while. */
  readonly losesMore: boolean;
  readonly detail: string;
  /** The world without Quorate. */
  readonly twin: World;
}

/**
 * @param timesMs the times at which the world with Quorate was evaluated. A step credits a migration with all of its
 * time or with none, so different steps alone would move a few partitions sooner in one world.
 */
export const playTwin = (script: Script, timesMs: readonly number[] = []): World => {
  const truth = new Truth(script);
  const users = new Users(truth);
  truth.onPass = () => {
    if (truth.nowMs >= script.startAtMs) users.look();
  };
  const times = timesMs.values();
  while (truth.nowMs < script.untilMs && !(truth.nextFaultAtMs === NEVER && truth.isSteady))
    truth.advance(Math.min(script.untilMs, times.next().value ?? truth.nowMs + STEP_MS));
  return { truth, users };
};

/** The share of the entries that is gone for good, as opposed to being held by a member that may still return. */
export const goneShareOf = ({ users }: World): number => users.destroyedShare;

/** The share of the sessions that the serving cluster has lacked at some time, although a merge may have returned them. */
export const missedShareOf = ({ users }: World): number => users.lostShares.at(-1)?.share ?? 0;

const percent = (share: number): string => `${Number((100 * share).toFixed(1))} %`;

const describe = ({ users }: World): string =>
  [
    `${percent(users.destroyedShare)} are destroyed`,
    `${percent(users.loggedOutShare)} logged out`,
    `${percent(users.unreachableShare)} out of reach`,
    `and ${Math.round(users.failedMs / 1_000)} s of requests fail`,
  ].join(', ');

/** A deregistration of all targets meets every instance that has been launched by then. */
const metOtherMembers = ({ troubles }: Script, played: World, twin: World): boolean => {
  const launched = ({ truth }: World, atMs: number): number =>
    truth.nodes.filter(({ launchedAtMs }) => launchedAtMs <= atMs).length;
  return (
    [...played.truth.effective].some(([fault, count]) => count > (twin.truth.effective.get(fault) ?? 0)) ||
    troubles.some(
      (each) =>
        each.what === 'deregistered' && each.nodes === undefined && launched(played, each.at) > launched(twin, each.at),
    )
  );
};

const timesOf = ({ users }: World): readonly number[] => users.requests.map(({ atMs }) => atMs);

/** Probes and host queries change nothing, so a story without an action is its own twin. */
export const compareWithTwin = (script: Script, played: Played): Comparison =>
  compare(script, played, played.acts.length === 0 ? played : playTwin(script, timesOf(played)));

/** This twin has ELB health checks, so it also shows the harm of Quorate's advice to turn them off. */
export const compareWithElbTwin = (script: Script, played: Played): Comparison =>
  compare(script, played, playTwin({ ...script, hasElbChecks: true }, timesOf(played)));

const compare = (script: Script, played: World, twin: World): Comparison => {
  const excess = (shareOf: (world: World) => number): number => shareOf(played) - shareOf(twin);
  const [gone, missed] = [excess(goneShareOf), excess(missedShareOf)];
  const sessions = [
    gone,
    missed,
    excess(({ users }) => users.loggedOutShare),
    excess(({ users }) => users.unreachableShare),
  ].find((each) => Math.abs(each) > EPSILON);
  const by = sessions === undefined ? 'requests' : 'sessions';
  const [more, margin] =
    sessions === undefined ? [played.users.failedMs - twin.users.failedMs, EQUAL_WITHIN_MS] : [sessions, 0];
  const detail = `of the sessions, ${describe(played)}; without Quorate, ${describe(twin)}`;
  if (metOtherMembers(script, played, twin))
    return { verdict: 'incomparable', by, destroysMore: false, losesMore: false, detail, twin };
  const verdict = more > margin ? 'worse' : more < -margin ? 'better' : 'equal';
  return { verdict, by, destroysMore: gone > 0, losesMore: (gone || missed) > 0, detail, twin };
};
