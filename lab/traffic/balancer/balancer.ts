/** Starts and controls the child process that emulates an Application Load Balancer. */

import { startChild } from '../../namespaces/child.ts';
import { QUICK } from '../../run/conditions.ts';
import { type Balancer, type BalancerSpec, type MinuteCounts, NAMESPACES, PLAN, ZONES } from '../../run/interfaces.ts';
import type { ForwardTimeouts } from './forward.ts';
import { activeTargets, type Checks, groupsInUse, targetHealth, targetKey } from './health.ts';
import type { BalancerProtocol, Lags, Listen } from './messages.ts';

export interface BalancerOptions {
  /** Network namespace; `null`: the caller's own. */
  readonly namespace: string | null;
  /** Addresses to listen on; the process needs permission to bind them. */
  readonly listen: readonly Listen[];
  /** Parts of `ALB_TIMEOUTS` to change. */
  readonly timeouts?: Partial<ForwardTimeouts>;
  /** The delays before a change of registration takes effect. By default there are none. */
  readonly lags?: Lags;
}

/** AWS's default timeouts, from "HTTP 504" and "Connection idle timeout" in the ALB guide. */
export const ALB_TIMEOUTS: ForwardTimeouts = { connectMs: 10_000, idleMs: 60_000 };

/** The addresses of the lab's balancer: a public one, and a network interface in each zone. */
export const LAB_BALANCER: BalancerOptions = {
  namespace: NAMESPACES.balancer,
  listen: [80, PLAN.adminPort].flatMap((port) =>
    [PLAN.balancerPublic, ...ZONES.map(PLAN.balancer)].map((address) => ({ address, port })),
  ),
};

/**
 * Keeps the check results that are valid after a configuration change. A target that is registered again starts over.
 */
const stillValid = (checks: Checks, spec: BalancerSpec): Checks => {
  const used = groupsInUse(spec);
  const keys = new Set(
    spec.targetGroups
      .filter((group) => used.has(group.arn))
      .flatMap((group) => activeTargets(group).map((target) => targetKey(group.arn, target))),
  );
  return Object.fromEntries(Object.entries(checks).filter(([key]) => keys.has(key)));
};

/**
 * Starts the balancer process and waits until it listens. `configure` and `health` throw once the process is gone, so
 * that unknown health is not mistaken for an empty list.
 * @throws Error when it cannot listen.
 */
export const startBalancer = async (options: BalancerOptions): Promise<Balancer> => {
  let current: BalancerProtocol['toChild'] = { revision: 0, spec: { targetGroups: [], rules: [] } };
  let checks: Checks = {};
  let counts: readonly MinuteCounts[] = [];
  const child = await startChild<BalancerProtocol>({
    namespace: options.namespace,
    script: new URL('./process.ts', import.meta.url),
    argument: {
      listen: options.listen,
      timeouts: { ...ALB_TIMEOUTS, ...options.timeouts },
      lags: options.lags ?? QUICK,
    },
    onMessage: (told) => {
      counts = told.counts;
      if (told.revision === current.revision) checks = stillValid(told.checks, current.spec);
    },
  });
  return {
    configure: (spec) => {
      current = { revision: current.revision + 1, spec };
      checks = stillValid(checks, spec);
      child.send(current);
    },
    health: () => {
      const ended = child.ended();
      if (ended !== null) throw new Error(ended);
      return targetHealth(current.spec, checks);
    },
    untilCheckPhaseMs: (arn, instanceId, phase) => {
      const group = current.spec.targetGroups.find((each) => each.arn === arn);
      const target = group?.targets.find((each) => each.instanceId === instanceId);
      const checkedAtMs = target && checks[targetKey(arn, target)]?.checkedAtMs;
      if (group === undefined || checkedAtMs === undefined) throw new Error(`${instanceId} has had no health check`);
      const { intervalMs } = group.healthCheck;
      return (((checkedAtMs + phase * intervalMs - Date.now()) % intervalMs) + intervalMs) % intervalMs;
    },
    counts: () => counts,
    stop: () => child.stop(),
  };
};
