/**
 * Warns about a Classic Load Balancer. Quorate deregisters members and reads their health only in target groups, which
 * a Classic Load Balancer does not use.
 */

import { listed } from '../audit/part.ts';
import type { GroupSetup } from '../aws/group-setup.ts';
import { type Check, warning } from '../report.ts';

/** Evictions work without deregistration, so the warning does not change the verdict. */
export const classicBalancerWarnings = ({
  classicBalancers,
}: Pick<GroupSetup, 'classicBalancers'>): readonly Check[] => {
  if (classicBalancers.length === 0) return [];
  const detail = `Classic Load Balancer ${listed(classicBalancers)}: Quorate neither deregisters members from it nor reads its health checks, so it sends requests to an evicted member until its own check fails. Use an Application Load Balancer`;
  return [warning('classic-balancer', detail)];
};
