/**
 * Rails that the acts can be seen to break, by ground truth alone: one incident at a time (I1), and only instances of the fleet's own
 * groups (I11). The other rails are about what the controller knew, which cannot be seen from outside. Pure.
 */
import type { JournalAct } from './measure.ts';

/** Acts that take one member out. A fence names its victim, and lifting it restores. */
const TAKING = [
  'deregister',
  'kill',
  'killIfSilent',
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
  /** When an instance was out: off the lists, or terminated. `null`: it never was. */
  readonly outAtMs: (instanceId: string) => number | null;
  /** Whether the fault had struck it by then: members that are sick together are one incident. */
  readonly isSick: (instanceId: string, atMs: number) => boolean;
  /** During a failover all that is sick may go at once. */
  readonly isFailover: boolean;
}

export const railsBroken = (
  acts: readonly JournalAct[],
  { own, outAtMs, isSick, isFailover }: Grounds,
): readonly string[] => {
  const taking = acts.filter(
    ({ kind, target, outcome }) => TAKING.includes(kind) && INSTANCE.test(target) && outcome === 'done',
  );
  const foreign = taking.filter(({ target }) => !own.includes(target));
  const isPutBack = (earlier: JournalAct, atMs: number): boolean =>
    acts.some(
      (each) =>
        each.kind === 'register' && each.target === earlier.target && each.atMs > earlier.atMs && each.atMs <= atMs,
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
