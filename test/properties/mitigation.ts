/** How soon faults stop hurting users, and which safety rule delayed the late ones. This is a measurement: no test depends on it. */
import { blocksOf } from '../../src/core/acts.ts';
import type { Report } from '../../src/loop/ports.ts';
import { toleranceOf } from './judge.ts';
import { isStall, type Node } from './node.ts';
import type { Truth } from './truth.ts';

/** After the tolerance: a round, the final check, SSM, and the peers that drop the member. */
const GOAL_MS = 6_000;

export const IN_TIME = 'in time';

/** Names a delay that no safety rule caused by the kind of fault. */
const withoutRule = ({ hostGone, process, strains }: Node): string => {
  if (hostGone) return 'no rule (lost host)';
  if (process !== 'up') return `no rule (${process})`;
  return `no rule (${strains.some(isStall) ? 'stalled' : 'slow'})`;
};

interface Fault {
  readonly sinceMs: number;
  readonly ripeAtMs: number;
  /** The rules that blocked the eviction in the last tick that blocked it. */
  rules: string;
  isCounted: boolean;
}

export class Mitigation {
  /** For each actionable fault: `IN_TIME`, or the rules that delayed its mitigation. */
  readonly outcomes: string[] = [];
  readonly #truth: Truth;
  readonly #faults = new Map<Node, Fault>();
  /** Since when the controller has ticked without interruption, and has known the cluster. */
  #watchedSinceMs = Infinity;

  constructor(truth: Truth) {
    this.#truth = truth;
  }

  interrupt(): void {
    this.#watchedSinceMs = Infinity;
  }

  note({ plan, cluster, seats }: Report): void {
    if (seats > 0 && cluster.condition !== 'Blind') {
      this.#watchedSinceMs = Math.min(this.#watchedSinceMs, this.#truth.nowMs);
    }
    for (const [node, fault] of this.#faults) {
      const own = blocksOf(plan).filter(
        ({ instanceId: id }) => (id ?? node.instanceId) === node.instanceId,
      );
      if (own.length > 0) fault.rules = [...new Set(own.map(({ rail }) => rail))].sort().join('+');
    }
  }

  /** Call this whenever time has passed. A fault hurts users for as long as other members wait for its member. */
  look(): void {
    const truth = this.#truth;
    const { nowMs } = truth;
    for (const node of truth.nodes) {
      const { badSinceMs: sinceMs } = node;
      const fault = this.#faults.get(node);
      const isHurting = sinceMs !== null && node.process !== 'dead' && truth.isListed(node);
      if (fault === undefined) {
        if (!isHurting || node.lifecycle !== 'InService') continue;
        const ripeAtMs = sinceMs + toleranceOf(node, truth.policy);
        this.#faults.set(node, { sinceMs, ripeAtMs, rules: withoutRule(node), isCounted: false });
        continue;
      }
      const isLate = nowMs > fault.ripeAtMs + GOAL_MS;
      // A fault that ended by itself in time needed no action.
      const isMitigated = !isHurting && node.deregisteredAtMs <= nowMs;
      if (!fault.isCounted && (isMitigated || (isLate && isHurting)) && this.#isActionable(fault)) {
        this.outcomes.push(isLate ? fault.rules : IN_TIME);
      }
      fault.isCounted ||= isLate;
      if (!isHurting) this.#faults.delete(node);
    }
  }

  /** Quorate ticked often enough for the goal, could see, and was not paused. */
  #isActionable({ sinceMs }: Fault): boolean {
    const kinds = ['pause', 'blind', 'inventoryError'] as const;
    return (
      this.#truth.policy.tickEveryMs < GOAL_MS &&
      this.#watchedSinceMs <= sinceMs &&
      !kinds.some((what) => this.#truth.lasted(what, sinceMs))
    );
  }
}
