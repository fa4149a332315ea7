/** Interprets the load balancer's target states. */

import type { ReadResult } from '../model/observed/fallible.ts';
import type { Instance, Inventory } from '../model/observed/inventory.ts';
import { inService, isRunning } from './instance.ts';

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

export const isHealthyTarget = (instance: Target | undefined): boolean => instance?.target === 'healthy';

export const isUnhealthyTarget = (instance: Target | undefined): boolean => instance?.target === 'unhealthy';

/** No listener forwards to the target, so it is not checked either. */
export const isUnusedTarget = ({ target }: Target): boolean => target === 'unused';

/** The target is registered, and has yet to pass its first health check. */
export const isNewTarget = ({ target }: Target): boolean => target === 'initial';

/** The load balancer has checked the target, with either result. */
export const isCheckedTarget = (instance: Target): boolean => isHealthyTarget(instance) || isUnhealthyTarget(instance);

/** The load balancer will check the target once a listener forwards to it. */
export const isUncheckedTarget = ({ target }: Target): boolean => target === 'unused' || target === 'initial';

/** The target has not passed its health check, or that cannot be read. */
export const mayFailHealthCheck = ({ target }: Target): boolean => ['unhealthy', 'initial', 'unread'].includes(target);

/** The target is still to become healthy, or may be. One that has just been registered again can still be `draining`. */
export const isAwaitedTarget = (instance: Target): boolean =>
  mayFailHealthCheck(instance) || instance.target === 'draining';

/** The load balancer knows the target, and reports it as out of service. */
export const isOutOfService = ({ target }: Target): boolean => ['unhealthy', 'draining', 'unused'].includes(target);

export const isUnreadTarget = ({ target }: Target): boolean => target === 'unread';

/** The fleet has no target health, or this tick could not read it. */
export const lacksTargetHealth = ({ target }: Target): boolean => target === 'unknown' || target === 'unread';

export const describeTargets = (instances: readonly Target[]): string =>
  instances.map(({ target }) => target).join(', ');

/**
 * The targets of a group as a whole.
 * - `registering`: some are new, and none has been checked.
 * - `unrouted`: no listener forwards to their target group.
 * - `none`: no running instance is registered anywhere.
 */
export const groupTargetsOf = (inventory: Inventory): 'some' | 'registering' | 'unrouted' | 'none' | 'unknown' => {
  const { instances } = inventory;
  if (instances.some(isUnreadTarget)) return 'unknown';
  if (instances.some(isNewTarget) && !instances.some(isCheckedTarget)) return 'registering';
  const known = inService(inventory).filter(({ target }) => target !== 'unknown' && target !== 'unregistered');
  if (known.length > 0 && known.every(({ target }) => target === 'unused')) return 'unrouted';
  const isAbsent = (each: Instance): boolean =>
    (isDeregistered(each) && each.isPartlyRouted !== true) || !isRunning(each);
  return instances.every(isAbsent) ? 'none' : 'some';
};
