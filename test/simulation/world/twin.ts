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
  /** The measure that decided. Sessions that are gone rank first, then those out of reach, then requests. */
  readonly by: 'sessions' | 'requests';
  /** More sessions are gone for good than in the twin. Never set for an incomparable story. */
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

/**
 * The share of the sessions that is gone for good, as opposed to being held by a member that does not answer. Sessions
 * whose holders the cluster has all dropped are gone too, whether or not anything terminates those members.
 */
export const goneShareOf = ({ users }: World): number => users.lostShares.at(-1)?.share ?? 0;

const percent = (share: number): string => `${Number((100 * share).toFixed(1))} %`;

const describe = (world: World): string =>
  `${percent(world.users.unreachableShare)} of the sessions (${percent(goneShareOf(world))} for good) and ${Math.round(world.users.failedMs / 1_000)} s of requests`;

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
  const gone = goneShareOf(played) - goneShareOf(twin);
  const sessions = gone !== 0 ? gone : played.users.unreachableShare - twin.users.unreachableShare;
  const by = Math.abs(sessions) > EPSILON ? 'sessions' : 'requests';
  const [more, margin] =
    by === 'sessions' ? [sessions, 0] : [played.users.failedMs - twin.users.failedMs, EQUAL_WITHIN_MS];
  const detail = `users lose ${describe(played)}; without Quorate, ${describe(twin)}`;
  if (metOtherMembers(script, played, twin)) return { verdict: 'incomparable', by, losesMore: false, detail, twin };
  const verdict = more > margin ? 'worse' : more < -margin ? 'better' : 'equal';
  return { verdict, by, losesMore: gone > 0, detail, twin };
};
