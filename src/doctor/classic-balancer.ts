/** Quorate deregisters members from target groups only, and reads only their health. */

import { listed } from './audit/part.ts';
import type { GroupSetup } from './aws/group-setup.ts';
import { type Check, notApplicable } from './report.ts';

/** Evictions work without deregistration, so the warning does not change the verdict. */
export const classicBalancerWarnings = ({
  classicBalancers,
}: Pick<GroupSetup, 'classicBalancers'>): readonly Check[] => {
  if (classicBalancers.length === 0) return [];
  const detail = `Classic Load Balancer ${listed(classicBalancers)}: Quorate neither deregisters members from it nor reads its health checks, so it sends requests to an evicted member until its own check fails. Use an Application Load Balancer`;
  return [notApplicable('classic-balancer', detail)];
};
