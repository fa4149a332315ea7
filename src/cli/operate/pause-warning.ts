/** A pause stops Quorate, not Auto Scaling. An operator who then stops a service would lose its instance without this warning. */
import { BY_TAG } from '../../config/fleet.ts';
import { ConfigInvalid } from '../../controller/errors.ts';
import type { GroupColor } from '../../core/model/observed/identity.ts';
import { wrapped } from '../shared/layout.ts';
import { chooseFleet, type GlobalOptions, WrongUsage } from '../shared/options.ts';

/** Commands stay on one line each, so that they can be copied. */
export const elbWarning = (fleet: string, color: GroupColor, options: GlobalOptions): readonly string[] => {
  const flags = `--auto-scaling-group-name ${groupOf(fleet, color, options)} --scaling-processes HealthCheck ReplaceUnhealthy`;
  return [
    ...wrapped(
      'warning: the group has ELB health checks, and a pause does not stop them. Auto Scaling terminates an instance whose service you stop. To prevent that:',
    ),
    `  aws autoscaling suspend-processes ${flags}`,
    'When the load balancer reports every target as healthy again:',
    `  aws autoscaling resume-processes ${flags}`,
  ];
};

/**
 * Falls back to a placeholder: a pause works without a readable fleets file, and only that file has the group's name.
 */
const groupOf = (fleet: string, color: GroupColor, options: GlobalOptions): string => {
  try {
    const { group, standby } = chooseFleet({ ...options, fleet });
    if (group === BY_TAG) return 'GROUP';
    return color === 'blue' ? group : (standby?.group ?? 'GROUP');
  } catch (error) {
    if (error instanceof ConfigInvalid || error instanceof WrongUsage) return 'GROUP';
    throw error;
  }
};
