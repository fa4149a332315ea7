/** Removes a sandbox in whatever state it is, and lists what is left. Each step can be repeated. */
import { UpdateAutoScalingGroupCommand } from '@aws-sdk/client-auto-scaling';
import { DeleteStackCommand } from '@aws-sdk/client-cloudformation';
import { DescribeTableCommand } from '@aws-sdk/client-dynamodb';
import { type Buckets, openBuckets } from '../../src/aws/recording/bucket.ts';
import { call, isAbsent, isRefused, recover } from '../../src/aws/sdk/call.ts';
import { forManualRetry, messageOf } from '../../src/aws/sdk/failure.ts';
import { deleteTable } from '../../src/aws/store/state-table.ts';
import { QuorateError } from '../../src/controller/errors.ts';
import type { SandboxContext } from './context.ts';
import { removeGuardDuty } from './guard-duty.ts';
import { causeOf, isInitialised, quorate } from './packaged-cli.ts';
import { removeCommand } from './plan.ts';
import { deleteRecord } from './records.ts';
import { readResources, readStack } from './stacks.ts';
import { MINUTE_MS, NotYet, waitFor } from './wait.ts';

export interface Removal {
  /** What still exists, or could not be read. */
  readonly left: readonly string[];
  /** What went wrong, even if a later step made up for it. */
  readonly problems: readonly string[];
}

/** A deletion can fail on a network interface that Lambda has not yet released, and succeed later. */
const DELETIONS_MAX = 3;
/** CloudFormation refuses to delete a stack during an update or a rollback. */
const BUSY = /^(UPDATE|ROLLBACK|DELETE)_.*IN_PROGRESS$/;

const isDeployed = async ({ account, sandbox }: SandboxContext): Promise<boolean> => {
  const stack = await readStack(account, sandbox.quorateStack);
  return stack?.StackStatus === 'UPDATE_COMPLETE' && isInitialised(sandbox.folder);
};

/** Otherwise Quorate would react to the end of the instances. */
const pause = async (context: SandboxContext): Promise<void> => {
  if (await isDeployed(context)) await quorate(context, 'pause', '--all', '--reason', 'removal');
};

/** The deletions can take long or fail, and CloudFormation deletes the scheduled end before the group. */
const endInstances = async ({ account, sandbox }: SandboxContext): Promise<void> => {
  const resources = await readResources(account, sandbox.fleetStack);
  const group = resources.find(({ ResourceType }) => ResourceType === 'AWS::AutoScaling::AutoScalingGroup');
  if (!group?.PhysicalResourceId) return;
  const sizes = { MinSize: 0, MaxSize: 0, DesiredCapacity: 0 };
  const command = new UpdateAutoScalingGroupCommand({ AutoScalingGroupName: group.PhysicalResourceId, ...sizes });
  // AWS refuses if the group is already being deleted.
  await recover(call('autoscaling:UpdateAutoScalingGroup', account.retried.autoScaling.send(command)), isRefused, null);
};

/** Removes Quorate as docs/deploy.md describes. The command refuses during an eviction, which an interrupt can leave. */
const removeWithCli = async (context: SandboxContext): Promise<void> => {
  if (!(await isDeployed(context))) return;
  const removed = await quorate(context, 'remove', '--state', '--yes');
  if (removed.exit !== 0) throw new QuorateError(`quorate remove: ${causeOf(removed)}`);
};

/**
 * Returns a function that deletes what GuardDuty has added to the fleet's own VPC, and says whether that is in progress.
 * An error is noted and does not stop the removal, because most accounts have nothing to delete.
 */
const createVpcCleaner =
  ({ account, sandbox }: SandboxContext, note: (error: unknown) => void) =>
  async (): Promise<boolean> => {
    try {
      const resources = await readResources(account, sandbox.fleetStack);
      const vpcId = resources.find(({ ResourceType }) => ResourceType === 'AWS::EC2::VPC')?.PhysicalResourceId;
      return vpcId ? await removeGuardDuty(account, vpcId) : false;
    } catch (error) {
      note(error);
      return false;
    }
  };

/** @param isClearing runs at each poll, because GuardDuty can add its resources again while instances run */
const deleteStack = async (
  { account, terminal }: SandboxContext,
  StackName: string,
  buckets: Buckets,
  isClearing?: () => Promise<boolean>,
): Promise<void> => {
  let deletions = 0;
  // An interrupted deploy may have to roll back first, and each may wait 40 minutes for network interfaces.
  await waitFor(terminal, { what: `the deletion of stack ${StackName}`, timeoutMs: 90 * MINUTE_MS }, async () => {
    const { StackStatus, StackStatusReason } = (await readStack(account, StackName)) ?? {};
    if (StackStatus === undefined) return null;
    if (await isClearing?.()) return new NotYet("GuardDuty's endpoint is being deleted");
    if (BUSY.test(StackStatus)) return new NotYet(StackStatus);
    if (StackStatus === 'DELETE_FAILED' && deletions >= DELETIONS_MAX) {
      throw new QuorateError(`stack ${StackName}: ${StackStatusReason}`);
    }
    // CloudFormation deletes only an empty bucket.
    for (const { ResourceType, PhysicalResourceId } of await readResources(account, StackName)) {
      if (ResourceType === 'AWS::S3::Bucket' && PhysicalResourceId) await buckets.empty(PhysicalResourceId);
    }
    await call('cloudformation:DeleteStack', account.cloudFormation.send(new DeleteStackCommand({ StackName })));
    deletions += 1;
    return new NotYet('the deletion has begun');
  });
};

/** The bucket goes first, because only the table has its name. */
const deleteState = async (context: SandboxContext, buckets: Buckets): Promise<void> => {
  const { account, sandbox } = context;
  if (!(await hasTable(context))) return;
  const bucket = await buckets.find(sandbox.table);
  if (bucket !== null) await buckets.remove(bucket);
  await deleteTable(sandbox.table, account.retried.dynamo);
};

const hasTable = async ({ account, sandbox }: SandboxContext): Promise<boolean> => {
  const sent = account.retried.dynamo.send(new DescribeTableCommand({ TableName: sandbox.table }));
  const found = await recover(call('dynamodb:DescribeTable', sent), isAbsent, null);
  return found !== null && found.Table?.TableStatus !== 'DELETING';
};

const leftOfStack = async ({ account }: SandboxContext, name: string): Promise<readonly string[]> => {
  const stack = await readStack(account, name);
  if (stack === undefined) return [];
  const resources = await readResources(account, name);
  const failed = resources.filter(({ ResourceStatus }) => ResourceStatus === 'DELETE_FAILED');
  return [
    `stack ${name} (${stack.StackStatus}), with ${resources.length} resources`,
    ...failed.map((each) => `${each.ResourceType} ${each.PhysicalResourceId}: ${each.ResourceStatusReason}`),
  ];
};

/** What cannot be read counts as left. */
export const readLeft = async (context: SandboxContext): Promise<readonly string[]> => {
  const { quorateStack, table, fleetStack } = context.sandbox;
  const reads: readonly (readonly [name: string, read: Promise<readonly string[]>])[] = [
    [`stack ${quorateStack}`, leftOfStack(context, quorateStack)],
    [`table ${table}`, hasTable(context).then((has) => (has ? [`table ${table}, and its recordings bucket`] : []))],
    [`stack ${fleetStack}`, leftOfStack(context, fleetStack)],
  ];
  const found = reads.map(
    async ([name, read]) =>
      await read.catch((error: unknown) => [`perhaps ${name}: ${forManualRetry(messageOf(error))}`]),
  );
  return (await Promise.all(found)).flat();
};

/** Goes on after a failed step, so that the instances end in any case. An interrupt ends it. Never rejects. */
export const removeSandbox = async (context: SandboxContext): Promise<Removal> => {
  const { sandbox, terminal } = context;
  terminal.error(`removing sandbox ${sandbox.id}. Lambda can take 40 minutes to release its network interfaces.`);
  terminal.error(`If you interrupt this, finish it with: ${removeCommand(context, sandbox.id)}`);
  const buckets = openBuckets();
  const problems: string[] = [];
  const note = (error: unknown): void => {
    const problem = forManualRetry(messageOf(error));
    if (!terminal.signal.aborted && !problems.includes(problem)) problems.push(problem);
  };
  const steps: readonly (() => Promise<void>)[] = [
    async () => await pause(context),
    async () => await endInstances(context),
    async () => await removeWithCli(context),
    // Quorate's stack has a security group in the fleet's VPC.
    async () => await deleteStack(context, sandbox.quorateStack, buckets),
    async () => await deleteState(context, buckets),
    async () => await deleteStack(context, sandbox.fleetStack, buckets, createVpcCleaner(context, note)),
  ];
  for (const step of steps) {
    if (terminal.signal.aborted) break;
    await step().catch(note);
  }
  buckets.close();
  const left = await readLeft(context);
  if (left.length === 0) await deleteRecord(context).catch((error: unknown) => problems.push(messageOf(error)));
  return { left, problems };
};

export const removalLines = (context: SandboxContext, { left, problems }: Removal): readonly string[] => [
  ...problems.map((problem) => `note   ${problem}`),
  ...left.map((each) => `left   ${each}`),
  left.length === 0
    ? `Nothing is left of sandbox ${context.sandbox.id}.`
    : `What is left costs money until you run: ${removeCommand(context, context.sandbox.id)}`,
];
