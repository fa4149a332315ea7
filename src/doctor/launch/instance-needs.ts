/**
 * The AWS services that a new instance must be able to call. The checks of its role, of the VPC endpoints and of its
 * route all derive from this list. `probedPorts` in src/deploy/ingress.ts has the ports that it must admit.
 *
 * `ec2messages` replaces none of them: regions that opened since 2024 do not have it.
 */

export interface ServiceNeed {
  /** The last part of the name of the service's VPC endpoint. */
  readonly endpoint: string;
  readonly actions: readonly string[];
  /** The actions take the instance as their resource. The others have no resource-level permissions. */
  readonly isOnInstance?: true;
}

/** The agent registers with this call, and discards an instance role that is denied it. */
export const AGENT_REGISTRATION: ServiceNeed = {
  endpoint: 'ssm',
  actions: ['ssm:UpdateInstanceInformation'],
  isOnInstance: true,
};

/** Commands reach the agent over its control channel. */
const AGENT_CHANNEL: ServiceNeed = {
  endpoint: 'ssmmessages',
  actions: ['ssmmessages:CreateControlChannel', 'ssmmessages:OpenControlChannel'],
};

/** Without any of these, Quorate can neither kill nor fence on the instance. */
export const AGENT_NEEDS: readonly ServiceNeed[] = [AGENT_REGISTRATION, AGENT_CHANNEL];

/** Only Hazelcast's AWS discovery needs this. */
export const DISCOVERY_NEED: ServiceNeed = { endpoint: 'ec2', actions: ['ec2:DescribeInstances'] };

export const INSTANCE_NEEDS: readonly ServiceNeed[] = [...AGENT_NEEDS, DISCOVERY_NEED];
