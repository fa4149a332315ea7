/** Chooses the instances that the baseline, modelled on AWS's sample remediation, detaches from their group. Pure. */

export interface GroupView {
  readonly desired: number;
  /** Instance ids that are in service. */
  readonly inService: readonly string[];
}

/** The baseline detaches "at most 10 % of the group", or one instance if the group has fewer than ten. */
const SHARE = 0.1;

/** @param unhealthy the ids of the instances that the load balancer reports as unhealthy */
export const chooseToDetach = ({ desired, inService }: GroupView, unhealthy: readonly string[]): readonly string[] =>
  inService.filter((id) => unhealthy.includes(id)).slice(0, Math.ceil(desired * SHARE));
