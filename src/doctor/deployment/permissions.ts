/**
 * Checks the permissions of the IAM roles with which Quorate acts on a fleet. Uses IAM's policy simulator, for the
 * calls that have no `DryRun` option.
 */

import { listenerOf } from '../../config/balancer-arn.ts';
import { type Denial, type Need, simulate } from '../aws/simulation.ts';
import type { CheckContext, Doctor } from '../context.ts';
import { type Check, failed, notChecked, orPassed, ruledOutByShadow } from '../report.ts';

const SHADOW = 'the IAM permissions to act exist only in mode act';

const arnOf = ({ own }: CheckContext, service: string, rest: string): string =>
  `arn:aws:${service}:${own.region}:${own.account}:${rest}`;

/** The policies do not distinguish instances, so simulating one is enough. */
const instanceOf = (context: CheckContext): readonly string[] =>
  context.members.slice(0, 1).map(({ instanceId }) => arnOf(context, 'ec2', `instance/${instanceId}`));

const need = (service: string, actions: string, resources: readonly string[]): Need => ({
  actions: actions.split(' ').map((action) => `${service}:${action}`),
  resources,
});

export const evictionNeeds = (context: CheckContext): readonly Need[] => {
  const { settings, group, fleet } = context;
  const start = (fleet.policy.restart ?? fleet.policy.restartFollowsHosts) === true ? ['start-member'] : [];
  const documents = ['kill-member', 'fence-peer', 'stop-member', ...start, 'quarantine-member', 'ask-host'].map(
    (name) => arnOf(context, 'ssm', `document/${settings.documents}-${name}`),
  );
  const targetGroups = group.targetGroups.map(({ arn }) => arn);
  return [
    need('ssm', 'SendCommand', documents),
    need('ssm', 'SendCommand', instanceOf(context)),
    need('elasticloadbalancing', 'DeregisterTargets RegisterTargets', targetGroups),
  ];
};

export const replacementNeeds = (context: CheckContext): readonly Need[] => {
  const { group, settings } = context;
  const actions =
    'TerminateInstanceInAutoScalingGroup EnterStandby ExitStandby SetDesiredCapacity SetInstanceHealth SuspendProcesses ResumeProcesses';
  return [
    need('autoscaling', actions, [group.arn]),
    need('ec2', 'TerminateInstances', instanceOf(context)),
    { ...need('autoscaling', 'ResumeProcesses', [group.arn]), role: settings.resumer },
  ];
};

/** @param groups the ARNs of both groups */
export const failoverNeeds = (context: CheckContext, groups: readonly string[]): readonly Need[] => {
  const { fleet, settings } = context;
  const replicationArn = arnOf(context, 'lambda', `function:${settings.courier}`);
  return [
    need('autoscaling', 'UpdateAutoScalingGroup SuspendProcesses', groups),
    ...routingNeeds(context, groups),
    ...(fleet.sessions === null ? [] : [need('lambda', 'InvokeFunction', [replicationArn])]),
  ];
};

const routingNeeds = ({ fleet }: CheckContext, groups: readonly string[]): readonly Need[] => {
  const { routing } = fleet;
  if (routing === null) return [];
  switch (routing.kind) {
    case 'application': {
      const listener = listenerOf(routing.arn);
      const action = listener === routing.arn ? 'ModifyListener' : 'ModifyRule';
      return [
        need('elasticloadbalancing', action, [routing.arn]),
        need('elasticloadbalancing', 'CreateRule', [listener]),
        need('cognito-idp', 'DescribeUserPoolClient', routing.userPools ?? []),
      ];
    }
    case 'network':
      return [need('elasticloadbalancing', 'ModifyListener', [routing.arn])];
    case 'classic':
      return [need('autoscaling', 'AttachLoadBalancers DetachLoadBalancers', groups)];
    case 'record':
      return [need('route53', 'ChangeResourceRecordSets', [`arn:aws:route53:::hostedzone/${routing.zone}`])];
  }
};

/** @throws CallFailed */
export const checkPermissions = async (
  { fleet, own, clients, signal }: CheckContext,
  needs: readonly Need[],
): Promise<readonly Check[]> => {
  if (fleet.policy.mode !== 'act') return [ruledOutByShadow('permissions', SHADOW)];
  const simulation = { fleet: fleet.name, region: own.region, roles: own.actingRoles };
  const denials = await simulate(clients, simulation, needs, signal);
  return orPassed(checksOfDenials(denials, own.stage), 'permissions', 'IAM permissions (simulated)');
};

/** A mail passes three roles, and a healthy day may send none. @throws CallFailed */
export const checkMailPermissions = async (
  { fleet, own, clients }: Doctor,
  signal: AbortSignal,
): Promise<readonly Check[]> => {
  const needs = [
    need('events', 'PutEvents', [own.bus]),
    { ...need('states', 'StartExecution', [own.mail]), role: own.peopleRole },
    { ...need('sns', 'Publish', [own.topic]), role: own.mailRole },
  ];
  const denials = await simulate(
    clients,
    { fleet: fleet.name, region: own.region, roles: own.actingRoles },
    needs,
    signal,
  );
  return checksOfDenials(denials, own.stage);
};

const checksOfDenials = (denials: readonly Denial[], stage: string): readonly Check[] =>
  [...Map.groupBy(denials, ({ by }) => by)].map(([by, same]) => checkOfDenials(by, same, stage));

export const checkOfDenials = (by: Denial['by'], denials: readonly Denial[], stage: string): Check => {
  const unique = (texts: readonly string[]): string => [...new Set(texts)].join(', ');
  const actions = unique(denials.map(({ action }) => action));
  const roles = unique(denials.map(({ role }) => role.split('/').at(-1) ?? role));
  const detail = `IAM denies ${actions} to ${roles} (simulated)`;
  switch (by) {
    case 'organization':
      // Report "not checked" instead of "failed". The simulator is known to report false denials under service control
      // policies that have conditions (aws/aws-sdk issue 102).
      return notChecked(
        'permissions',
        `${detail} by a service control policy, which the simulator may evaluate wrongly: read the policy, or rehearse in this account`,
      );
    case 'boundary':
      return failed('permissions', detail, `allow ${actions} in the permissions boundary`);
    case 'deny': {
      const policies = unique(denials.flatMap((denial) => denial.policies)) || "the role's policies";
      return failed('permissions', detail, `remove the Deny statement from ${policies}`);
    }
    case 'omission':
      return failed(
        'permissions',
        detail,
        `restore the role's inline policies; drift detection on stack quorate-${stage} shows what was changed`,
      );
  }
};
