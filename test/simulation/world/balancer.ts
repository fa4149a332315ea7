/** The load balancer in front of the two groups: where it routes requests, and what its health checks find. */
import type { Routing } from '../../../src/core/model/observed/failover.ts';
import type { GroupColor } from '../../../src/core/model/observed/identity.ts';
import type { TargetState } from '../../../src/core/model/observed/inventory.ts';
import type { HealthCheck } from './fleet.ts';
import type { Node } from './node.ts';

/** The assumed time from a target's registration to its first health check. AWS does not document it. */
const FIRST_CHECK_MS = 5_000;

interface Target {
  state: 'initial' | 'healthy' | 'unhealthy';
  nextCheckAtMs: number;
  /** The number of consecutive checks whose result contradicts `state`. */
  streak: number;
}

export class Balancer {
  routing: Routing = { side: 'blue', preview: null };
  /** The group that users reach. During a half switch, it is still the previous group. */
  active: GroupColor = 'blue';
  readonly #targets = new Map<Node, Target>();

  route(change: Partial<Routing>): void {
    const { isHalf, ...whole } = this.routing;
    this.routing = { ...whole, ...(isHalf && change.side === undefined && { isHalf }), ...change };
    if (this.routing.isHalf !== true) this.active = this.routing.side ?? this.active;
  }

  /** A load balancer checks a group's targets only while a listener rule forwards to that group. */
  forwardsTo(side: GroupColor): boolean {
    return this.active === side || this.routing.side === side || this.routing.preview === side;
  }

  /**
   * Runs a target's health check if it is due. A new target is healthy after one passed check. Any later change of
   * state needs the threshold's number of consecutive results.
   */
  check(
    node: Node,
    { intervalMs, healthyCount, unhealthyCount }: HealthCheck,
    probe: () => boolean,
    nowMs: number,
  ): void {
    const target = this.#targets.get(node) ?? { state: 'initial', nextCheckAtMs: nowMs + FIRST_CHECK_MS, streak: 0 };
    this.#targets.set(node, target);
    if (nowMs < target.nextCheckAtMs) return;
    target.nextCheckAtMs += intervalMs;
    const passes = probe();
    const found = passes ? 'healthy' : 'unhealthy';
    target.streak = found === target.state ? 0 : target.streak + 1;
    const isFirstPass = passes && target.state === 'initial';
    if (isFirstPass || target.streak >= (passes ? healthyCount : unhealthyCount)) {
      Object.assign(target, { state: found, streak: 0 });
    }
  }

  /** Adds a target that has been healthy since before the story. */
  addHealthy(node: Node, nextCheckAtMs: number): void {
    this.#targets.set(node, { state: 'healthy', nextCheckAtMs, streak: 0 });
  }

  /** Forgets a target's results, so that it starts as `initial` when it is checked again. */
  forget(node: Node): void {
    this.#targets.delete(node);
  }

  stateOf(node: Node): TargetState {
    return this.#targets.get(node)?.state ?? 'initial';
  }
}
