/** Creates the fleet's stack from the example template. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { CreateStackCommand } from '@aws-sdk/client-cloudformation';
import { CreateServiceLinkedRoleCommand, IAMClient } from '@aws-sdk/client-iam';
import { readScalingReasons } from '../../src/aws/inventory/activities.ts';
import { call, hasCode, NO_DEADLINE, readingOf, recover } from '../../src/aws/sdk/call.ts';
import { RETRIED_ATTEMPTS } from '../../src/aws/sdk/connections.ts';
import { QuorateError } from '../../src/controller/errors.ts';
import { HOME } from '../../src/deploy/home.ts';
import type { SandboxContext } from './context.ts';
import { SANDBOX_TAG } from './names.ts';
import { readFirstFailure, readResources, readStack } from './stacks.ts';
import { VCPUS } from './vcpu-quota.ts';
import { MINUTE_MS, NotYet, waitFor } from './wait.ts';

export const TEMPLATE = join(HOME, 'examples/cloudformation/fleet.yml');

/** Ten minutes less than the promised three hours, because a scheduled action may be late and the instances drain. */
const LIFETIME_MS = 170 * MINUTE_MS;

export interface Placement {
  readonly address: string;
  readonly zones: readonly string[];
}

export interface Fleet {
  readonly url: string;
  readonly targetGroupArn: string;
}

const REMEDIES: readonly (readonly [when: RegExp, remedy: string])[] = [
  [/vCPU/i, `ask for ${VCPUS} more vCPUs in Service Quotas (Amazon EC2, "Running On-Demand Standard instances")`],
  [/maximum number of (VPCs|internet gateways)/i, 'choose another --region, or delete a VPC'],
  [/PendingVerification|being validated/, 'AWS has not yet verified this account'],
  [
    /does not support creating load balancers/,
    'this takes a case with AWS Support, which can take days; or use an account that has had a load balancer',
  ],
  [/sufficient .* capacity/, 'run it again, or choose another --region'],
  [/iam:(CreateRole|PutRolePolicy|AttachRolePolicy)/, 'if the account requires one, pass --permissions-boundary'],
];

const withRemedy = (cause: string): string => {
  const [, remedy] = REMEDIES.find(([when]) => when.test(cause)) ?? [];
  return remedy === undefined ? cause : `${cause}; ${remedy}`;
};

/**
 * Auto Scaling creates its role with an account's first group, and that group's launches fail until IAM has spread the
 * role. The error is ignored, because the role usually exists.
 */
const createScalingRole = async ({ account }: SandboxContext): Promise<void> => {
  const command = new CreateServiceLinkedRoleCommand({ AWSServiceName: 'autoscaling.amazonaws.com' });
  await readingOf(call('iam:CreateServiceLinkedRole', new IAMClient(account.options(RETRIED_ATTEMPTS)).send(command)));
};

export const parametersOf = (
  { address, zones }: Placement,
  endsAtMs: number,
  boundary = '',
): Record<string, string> => ({
  ClientAddress: address,
  ...Object.fromEntries(zones.map((zone, index) => [`Zone${'ABC'[index]}`, zone])),
  EndsAt: new Date(endsAtMs).toISOString().replace(/\.\d+/, ''),
  PermissionsBoundary: boundary,
});

/** CloudFormation keeps waiting for a group whose launches fail, so the progress includes Auto Scaling's reason. */
const describeProgress = async ({ account, sandbox }: SandboxContext): Promise<string> => {
  const resources = await readResources(account, sandbox.fleetStack);
  const pending = resources.filter(({ ResourceStatus }) => ResourceStatus === 'CREATE_IN_PROGRESS');
  const progress = `creating ${pending.map(({ LogicalResourceId }) => LogicalResourceId).join(', ')}`;
  if (pending.every(({ ResourceType }) => ResourceType !== 'AWS::AutoScaling::AutoScalingGroup')) return progress;
  const reasons = await readingOf(readScalingReasons(account.retried.autoScaling, sandbox.fleetStack, NO_DEADLINE));
  const failure = reasons.ok ? reasons.value.launchFailure : undefined;
  return failure === undefined ? progress : `${progress}; a launch failed: ${withRemedy(failure)}`;
};

/** Reports a failure at once, without waiting for the rollback. @throws QuorateError */
export const createFleet = async (context: SandboxContext, placement: Placement): Promise<Fleet> => {
  const { account, sandbox, options, terminal } = context;
  const StackName = sandbox.fleetStack;
  await createScalingRole(context);
  const parameters = parametersOf(placement, terminal.nowMs() + LIFETIME_MS, options.permissionsBoundary);
  const command = new CreateStackCommand({
    StackName,
    TemplateBody: await readFile(TEMPLATE, 'utf8'),
    Parameters: Object.entries(parameters).map(([ParameterKey, ParameterValue]) => ({ ParameterKey, ParameterValue })),
    Capabilities: ['CAPABILITY_IAM'],
    Tags: [{ Key: SANDBOX_TAG, Value: sandbox.id }],
  });
  // An interrupt does not abort this call, so that the removal finds the stack. The SDK may have sent the call twice.
  await recover(
    call('cloudformation:CreateStack', account.cloudFormation.send(command)),
    hasCode(/^AlreadyExists/),
    null,
  );
  return await waitFor(terminal, { what: `stack ${StackName}`, timeoutMs: 20 * MINUTE_MS }, async () => {
    const { StackStatus, Outputs = [] } = (await readStack(account, StackName)) ?? {};
    const output = (key: string): string => Outputs.find(({ OutputKey }) => OutputKey === key)?.OutputValue ?? '';
    if (StackStatus === 'CREATE_COMPLETE') return { url: output('Url'), targetGroupArn: output('TargetGroupArn') };
    if (StackStatus === undefined) throw new QuorateError(`stack ${StackName} has been deleted`);
    if (StackStatus !== 'CREATE_IN_PROGRESS') {
      throw new QuorateError(withRemedy((await readFirstFailure(account, StackName)) ?? StackStatus));
    }
    return new NotYet(await describeProgress(context));
  });
};
