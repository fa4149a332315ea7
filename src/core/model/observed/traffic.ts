/** Whether the load balancer sends requests to an instance. Impact, recovery, spares and the last-target rule all read this. */

import type { ReadResult } from './fallible.ts';
import type { Instance } from './inventory.ts';

type Target = Pick<Instance, 'target'>;

/**
 * Without target health, every instance is assumed to get traffic.
 * @param targets all targets of the group. If none is healthy, the load balancer fails open and uses the unhealthy ones.
 */
export const getsTraffic = ({ target }: Target, targets: readonly Target[]): ReadResult => {
  switch (target) {
    case 'healthy':
    case 'unavailable':
    case 'unknown':
      return 'yes';
    case 'unhealthy':
      return targets.some((each) => each.target === 'healthy') ? 'no' : 'yes';
    case 'initial':
    case 'draining':
    case 'unused':
    case 'unregistered':
      return 'no';
    case 'unread':
      return 'unread';
  }
};

/** Whether the load balancer may find the instance healthy. Nothing may be destroyed on the assumption that it does not. */
export const mayBeHealthyTarget = ({ target }: Target): boolean => target === 'healthy' || target === 'unread';

/** Whether the instance is deregistered from the load balancer, or is being deregistered. */
export const isDeregistered = ({ target }: Target): boolean => target === 'draining' || target === 'unregistered';
