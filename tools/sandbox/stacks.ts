/** Reads CloudFormation stacks. Each function throws CallFailed. */
import {
  DescribeStacksCommand,
  type OperationEvent,
  paginateDescribeEvents,
  paginateDescribeStackEvents,
  paginateDescribeStacks,
  paginateListStackResources,
  type Stack,
  type StackEvent,
  type StackResourceSummary,
} from '@aws-sdk/client-cloudformation';
import { call, hasCode, isRefused, pagesOf, recover } from '../../src/aws/sdk/call.ts';
import type { Account } from './account.ts';
import { SANDBOX_ID, SANDBOX_TAG, sandboxOf } from './names.ts';

const isMissing = (error: unknown): boolean => isRefused(error) && /does not exist/.test(String(error));

/** @returns `undefined` if there is no such stack */
export const readStack = async ({ cloudFormation }: Account, StackName: string): Promise<Stack | undefined> => {
  const sent = cloudFormation.send(new DescribeStacksCommand({ StackName }));
  return (await recover(call('cloudformation:DescribeStacks', sent), isMissing, null))?.Stacks?.[0];
};

/** The resources that exist, or are being created or deleted. */
export const readResources = async (account: Account, StackName: string): Promise<readonly StackResourceSummary[]> => {
  const listing = paginateListStackResources({ client: account.cloudFormation }, { StackName });
  return (await recover(pagesOf('cloudformation:ListStackResources', listing), isMissing, []))
    .flatMap((page) => page.StackResourceSummaries ?? [])
    .filter(({ ResourceStatus }) => ResourceStatus !== 'DELETE_COMPLETE');
};

/** Oldest first. */
const readFailures = async (account: Account, StackName: string): Promise<readonly StackEvent[]> => {
  const listing = paginateDescribeStackEvents({ client: account.cloudFormation }, { StackName });
  return (await recover(pagesOf('cloudformation:DescribeStackEvents', listing), isMissing, []))
    .flatMap((page) => page.StackEvents ?? [])
    .filter(({ ResourceStatus = '' }) => /(FAILED|ROLLBACK_IN_PROGRESS)$/.test(ResourceStatus))
    .toReversed();
};

const describe = ({ LogicalResourceId, ResourceType, ResourceStatusReason }: OperationEvent): string =>
  `${LogicalResourceId} (${ResourceType}): ${ResourceStatusReason}`;

/** Returns the earliest failure of a creation, because the later ones only say that they were cancelled. */
export const readFirstFailure = async (account: Account, StackName: string): Promise<string | undefined> =>
  (await readFailures(account, StackName)).map(describe)[0];

export const readFailedEvents = async (account: Account, StackName: string): Promise<readonly string[]> =>
  (await readFailures(account, StackName)).map(
    (event) => `${event.Timestamp?.toISOString()} ${event.ResourceStatus} ${describe(event)}`,
  );

/** A change set that fails its validation leaves no event in its stack. It has the name that osls gives it. */
export const readChangeSetFailures = async (account: Account, StackName: string): Promise<readonly string[]> => {
  const input = { StackName, ChangeSetName: `${StackName}-change-set` };
  const listing = pagesOf(
    'cloudformation:DescribeEvents',
    paginateDescribeEvents({ client: account.cloudFormation }, input),
  );
  return (await recover(listing, (error) => isMissing(error) || hasCode(/^ChangeSetNotFound/)(error), []))
    .flatMap((page) => page.OperationEvents ?? [])
    .flatMap((event) => {
      const reason = event.ValidationStatusReason ?? event.HookStatusReason;
      return reason === undefined ? [] : [describe({ ...event, ResourceStatusReason: reason })];
    });
};

/** The ids of the sandboxes in the account's region, whoever has created them. */
export const listSandboxes = async ({ cloudFormation }: Account): Promise<readonly string[]> =>
  (await pagesOf('cloudformation:DescribeStacks', paginateDescribeStacks({ client: cloudFormation }, {})))
    .flatMap((page) => page.Stacks ?? [])
    .flatMap(({ StackName, Tags = [] }) => {
      const id = Tags.find(({ Key }) => Key === SANDBOX_TAG)?.Value ?? '';
      return SANDBOX_ID.test(id) && StackName === sandboxOf('', id).fleetStack ? [id] : [];
    });
