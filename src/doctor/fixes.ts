/** Fixes that several capabilities share. Each AWS CLI command names the region, because the reader's default may differ. */

import { FLEET_TAG } from '../aws/inventory/group.ts';
import { awsCommand, groupTag, quorateCommand, shell, shorthand } from '../core/shell.ts';
import type { FleetNetwork, SecurityGroup } from './aws/security-groups.ts';
import type { CheckContext, Doctor } from './context.ts';
import type { Fix } from './report.ts';

type FixTarget = Pick<Doctor, 'own' | 'fleet'>;

export const REDEPLOY = 'then run npx --no-install quorate deploy';
export const SEE_EXPLAIN = 'see npx --no-install quorate explain';

export const aws = ({ own }: Pick<Doctor, 'own'>, command: string): string =>
  awsCommand(command, shell`--region ${own.region}`);

export const quorate = ({ own, fleet }: FixTarget, command: string): string =>
  quorateCommand(
    command,
    shell`--fleet ${fleet.name} --stage ${own.stage} --region ${own.region} --account ${own.account}`,
  );

const tagOf = ({ fleet }: FixTarget): string => shorthand({ Key: FLEET_TAG, Value: fleet.name });

export const tagGroup = (deployment: FixTarget, group: string): Fix => {
  const tag = groupTag(group, FLEET_TAG, deployment.fleet.name);
  return {
    fix: 'tag the group, with propagation to new instances',
    commands: [aws(deployment, shell`autoscaling create-or-update-tags --tags ${tag}`)],
  };
};

export const tagInstances = (deployment: FixTarget, ids: readonly string[]): Fix => ({
  fix: 'tag the instances',
  commands: [aws(deployment, shell`ec2 create-tags --resources ${ids} --tags ${tagOf(deployment)}`)],
});

export const tagBalancing = (deployment: FixTarget, arns: readonly string[]): Fix => ({
  fix: 'add the tag',
  // AddTags takes one resource at a time.
  commands: arns.map((arn) =>
    aws(deployment, shell`elbv2 add-tags --resource-arns ${arn} --tags ${tagOf(deployment)}`),
  ),
});

export const attachTargetGroup = (group: string): string =>
  shell`aws autoscaling attach-load-balancer-target-groups --auto-scaling-group-name ${group} --target-group-arns ARN`;

export const authorize = (
  direction: 'ingress' | 'egress',
  on: SecurityGroup,
  peer: SecurityGroup,
  port: number | string,
): string =>
  shell`ec2 authorize-security-group-${direction} --group-id ${on.id} --protocol tcp --port ${port} --source-group ${peer.id}`;

/**
 * The security group rules that are missing between the probers and the members or the load balancer; `null`: none is
 * missing.
 */
export const missingRules = (
  deployment: Pick<Doctor, 'own'>,
  network: FleetNetwork,
  target: 'nodes' | 'balancer',
  port: number,
): Fix | null => {
  const [from] = network.probers;
  const [to] = network[target];
  if (from === undefined || to === undefined) return null;
  const isAdmitted = network[target].some((each) => each.admits(network.probers, port));
  const mayLeave = network.probers.some((each) => each.reaches(network[target], port));
  const commands = [
    ...(isAdmitted ? [] : [authorize('ingress', to, from, port)]),
    ...(mayLeave ? [] : [authorize('egress', from, to, port)]),
  ].map((command) => aws(deployment, command));
  return commands.length === 0
    ? null
    : { fix: `open port ${port} from the probers' security group to the ${target}`, commands };
};

/** @param mayBeDown the member may be hung, or its host down, which looks the same as a blocked port */
export const openMemberPort = async (
  context: Pick<CheckContext, 'own' | 'network'>,
  port: number,
  mayBeDown: boolean,
): Promise<Fix> => {
  const network = await context.network();
  const missing = network && missingRules(context, network, 'nodes', port);
  if (missing !== null) return missing;
  const open =
    network === null
      ? `allow TCP port ${port} from the probers' security group to the nodes'`
      : `open port ${port} in the network ACLs of both subnets and in the host's firewall, and check the routes; the security groups allow it`;
  return {
    fix: mayBeDown
      ? `the JVM may hang, or its host be down: ${SEE_EXPLAIN}. Only if the member serves users: ${open}`
      : open,
  };
};
