/** The load balancer in front of two groups: where it routes requests, and what its health checks find. */

import type { Routing } from '../../../src/core/model/observed/failover.ts';
import type { GroupColor } from '../../../src/core/model/observed/identity.ts';
import type { TargetState } from '../../../src/core/model/observed/inventory.ts';

/** The time that a new target's first two health checks take. A target that is not up by then is marked unhealthy. */
const FIRST_CHECKS_MS = 5_000;
/** The time until an unhealthy target is healthy again: it must pass five health checks, by default 30 s apart. */
const RECHECK_MS = 150_000;

export const REFUSAL = 'AWS denied the change (AccessDenied)';

export interface Checked {
  readonly side: GroupColor;
  readonly runsFromMs: number;
  readonly upAtMs: number;
  readonly isGood: boolean;
}

export class Balancer {
  routing: Routing = { side: 'blue', preview: null };
  /** The load balancer reports all targets as healthy. */
  isBlind = false;
  /** The group whose targets fail every health check, as behind a wrong security group. */
  cutOff: GroupColor | null = null;
  /** The status that every verification request gets; `null`: the group responds. */
  status: number | null = null;
  /**
   * The routing change that AWS refuses with `REFUSAL`: adding the verification rule (`preview`) or switching traffic.
   */
  refuses: 'preview' | 'switch' | null = null;
  /**
   * Since when a listener rule has forwarded to each group. The load balancer checks a group's targets only while a
   * rule forwards to it.
   */
  readonly #usedSinceMs: Record<GroupColor, number> = { blue: -Infinity, green: Infinity };

  lead(routing: Partial<Routing>, nowMs: number): 'done' {
    const { isHalf: _, ...whole } = this.routing;
    this.routing = { ...whole, ...routing };
    for (const side of ['blue', 'green'] as const) {
      const isUsed = this.routing.side === side || this.routing.preview === side;
      this.#usedSinceMs[side] = isUsed ? Math.min(this.#usedSinceMs[side], nowMs) : Infinity;
    }
    return 'done';
  }

  targetOf({ side, runsFromMs, upAtMs, isGood }: Checked, nowMs: number): TargetState {
    const checkedFromMs = Math.max(this.#usedSinceMs[side], runsFromMs);
    if (checkedFromMs > nowMs) return 'unused';
    if (this.isBlind) return 'healthy';
    if (this.cutOff === side) return 'unhealthy';
    const wasLate = upAtMs > checkedFromMs + FIRST_CHECKS_MS;
    return isGood && (!wasLate || nowMs >= upAtMs + RECHECK_MS) ? 'healthy' : 'unhealthy';
  }
}
