/**
 * Checks the two safety rules that can be verified from outside the controller: handle one incident at a time (I1), and
 * act only on instances of the fleet's own groups (I11). The other rules depend on what the controller knew. Pure.
 */
import type { JournalAction } from './measure.ts';

/** The actions that take one member out of service. The target of `fence` is the member that is fenced. */
const TAKING = [
  'deregister',
  'kill',
  'killIfSilent',
  'quarantine',
  'fence',
  'enterStandby',
  'stop',
  'replace',
  'terminate',
  'detach',
];
const INSTANCE = /^i-[0-9a-z]+$/;

export interface Grounds {
  /** Instances of the fleet's groups, those that are gone included. */
  readonly own: readonly string[];
  /** When an instance left the member lists or was terminated. `null`: it never did. */
  readonly outAtMs: (instanceId: string) => number | null;
  /** Whether the instance's fault had begun by then. Members that are unhealthy together are one incident. */
  readonly isSick: (instanceId: string, atMs: number) => boolean;
  /** During a failover, all unhealthy members may be removed at once. */
  readonly isFailover: boolean;
}

export const railsBroken = (
  acts: readonly JournalAction[],
  { own, outAtMs, isSick, isFailover }: Grounds,
): readonly string[] => {
  const taking = acts.filter(
    ({ kind, target, outcome }) => TAKING.includes(kind) && INSTANCE.test(target) && outcome === 'done',
  );
  const foreign = taking.filter(({ target }) => !own.includes(target));
  const isPutBack = (earlier: JournalAction, atMs: number): boolean =>
    acts.some(
      (each) =>
        ['register', 'exitStandby'].includes(each.kind) &&
        each.target === earlier.target &&
        each.atMs > earlier.atMs &&
        each.atMs <= atMs,
    );
  const crossing = taking.filter(({ target, atMs }, index) =>
    taking
      .slice(0, index)
      .some(
        (earlier) =>
          earlier.target !== target &&
          (outAtMs(earlier.target) ?? Infinity) > atMs &&
          !(isSick(earlier.target, earlier.atMs) && isSick(target, atMs)) &&
          !isPutBack(earlier, atMs),
      ),
  );
  return [...(crossing.length > 0 && !isFailover ? ['I1'] : []), ...(foreign.length > 0 ? ['I11'] : [])];
};
