/** The `ingress` block of a fleet: the team's security groups to which the stack adds rules for the probers. */
import * as v from 'valibot';
import { field } from './field.ts';
import { block, securityGroupId } from './schema-parts.ts';
import type { UnlocatedProblem } from './yaml-source.ts';

export const ingressField = v.pipe(
  v.optional(
    block({
      nodes: v.pipe(
        securityGroupId,
        v.description(
          "The instances' security group. The member, application and metrics ports are opened, and the seven ports after the member's.",
        ),
      ),
      balancer: v.pipe(
        v.exactOptional(securityGroupId),
        v.description(
          "The load balancer's security group. Ports 80 and 443 are opened. With routing through an Application Load Balancer, the listener's port is opened too, or only that port if it is 80 or 443.",
        ),
      ),
    }),
  ),
  v.description('Your security groups to which the stack adds rules that admit the probers. Needs deploy.vpc.'),
);

/**
 * Checks that `ingress` is used only with `deploy.vpc`, and `deploy.vpc` never with `deploy.securityGroup`. The stack
 * adds ingress rules only if it creates the probers' security group itself, so that it never duplicates a rule that the
 * team already has.
 */
export const ingressProblems = (file: unknown): readonly UnlocatedProblem[] => {
  const deploy = field(file, 'deploy');
  if (field(deploy, 'vpc') !== undefined) {
    const message = 'found beside deploy.vpc; allowed: one of the two';
    const isTwice = field(deploy, 'securityGroup') !== undefined;
    return isTwice ? [{ path: ['deploy', 'securityGroup'], message }] : [];
  }
  return Object.entries(field(file, 'fleets') ?? {})
    .filter(([, fleet]) => field(fleet, 'ingress') !== undefined)
    .map(([name]) => ({
      path: ['fleets', name, 'ingress'],
      message: "found no deploy.vpc; required: the VPC in which the stack creates the probers' security group",
    }));
};
