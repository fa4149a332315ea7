/** A new account in the lab for each test file, and what it contains. */
import { mkdtempSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { AutoScalingClient, DescribeAutoScalingGroupsCommand } from '@aws-sdk/client-auto-scaling';
import {
  CloudFormationClient,
  CreateStackCommand,
  DescribeStacksCommand,
  waitUntilStackCreateComplete,
} from '@aws-sdk/client-cloudformation';
import { DynamoDBClient, ListTablesCommand } from '@aws-sdk/client-dynamodb';
import * as ec2Api from '@aws-sdk/client-ec2';
import * as elbApi from '@aws-sdk/client-elastic-load-balancing-v2';
import { EventBridgeClient, ListEventBusesCommand, ListRulesCommand } from '@aws-sdk/client-eventbridge';
import { IAMClient, ListInstanceProfilesCommand, ListRolesCommand } from '@aws-sdk/client-iam';
import { GetAccountSettingsCommand, LambdaClient } from '@aws-sdk/client-lambda';
import { ListBucketsCommand, S3Client } from '@aws-sdk/client-s3';
import { ListTopicsCommand, SNSClient } from '@aws-sdk/client-sns';
import { afterAll, afterEach, beforeAll, expect, inject } from 'vitest';
import { mustRun } from '../../../../lab/namespaces/command.ts';
import { PLAN } from '../../../../lab/run/interfaces.ts';
import { type Driver, startDriver } from '../../../support/sandbox/driver.ts';
import { startRegion, stopRegion, userEnvironment } from '../region.ts';

const clientsOf = (endpoint: string) => {
  const options = { endpoint, region: PLAN.region, credentials: { accessKeyId: 'tester', secretAccessKey: 'lab' } };
  return {
    scaling: new AutoScalingClient(options),
    stacks: new CloudFormationClient(options),
    dynamo: new DynamoDBClient(options),
    ec2: new ec2Api.EC2Client(options),
    elb: new elbApi.ElasticLoadBalancingV2Client(options),
    events: new EventBridgeClient(options),
    iam: new IAMClient(options),
    lambda: new LambdaClient(options),
    s3: new S3Client(options),
    sns: new SNSClient(options),
  };
};
type Clients = ReturnType<typeof clientsOf>;

/** Asks each service, and so does not rely on what the stacks or the driver say. */
const contentsOf = async ({ scaling, stacks, dynamo, ec2, elb, events, iam, lambda, s3, sns }: Clients) => ({
  stacks: (await stacks.send(new DescribeStacksCommand({}))).Stacks,
  groups: (await scaling.send(new DescribeAutoScalingGroupsCommand({}))).AutoScalingGroups,
  instances: (await ec2.send(new ec2Api.DescribeInstancesCommand({}))).Reservations?.flatMap(({ Instances = [] }) =>
    Instances.filter(({ State }) => State?.Name !== 'terminated'),
  ),
  vpcs: (await ec2.send(new ec2Api.DescribeVpcsCommand({}))).Vpcs,
  subnets: (await ec2.send(new ec2Api.DescribeSubnetsCommand({}))).Subnets,
  endpoints: (await ec2.send(new ec2Api.DescribeVpcEndpointsCommand({}))).VpcEndpoints?.filter(
    ({ State = '' }) => !/^deleted$/i.test(State),
  ),
  gateways: (await ec2.send(new ec2Api.DescribeInternetGatewaysCommand({}))).InternetGateways,
  securityGroups: (await ec2.send(new ec2Api.DescribeSecurityGroupsCommand({}))).SecurityGroups,
  launchTemplates: (await ec2.send(new ec2Api.DescribeLaunchTemplatesCommand({}))).LaunchTemplates,
  balancers: (await elb.send(new elbApi.DescribeLoadBalancersCommand({}))).LoadBalancers,
  targetGroups: (await elb.send(new elbApi.DescribeTargetGroupsCommand({}))).TargetGroups,
  // The plan says that service-linked roles stay.
  roles: (await iam.send(new ListRolesCommand({}))).Roles?.filter(
    ({ Path }) => !Path?.startsWith('/aws-service-role/'),
  ),
  profiles: (await iam.send(new ListInstanceProfilesCommand({}))).InstanceProfiles,
  functions: (await lambda.send(new GetAccountSettingsCommand({}))).AccountUsage,
  tables: (await dynamo.send(new ListTablesCommand({}))).TableNames,
  buckets: (await s3.send(new ListBucketsCommand({}))).Buckets,
  topics: (await sns.send(new ListTopicsCommand({}))).Topics,
  buses: (await events.send(new ListEventBusesCommand({}))).EventBuses,
  rules: (await events.send(new ListRulesCommand({}))).Rules,
});

/** Somebody else's stack, whose name looks like a sandbox's. */
const BYSTANDER = {
  StackName: 'quorate-sandbox-abcdef-fleet',
  TemplateBody: JSON.stringify({ Resources: { Bucket: { Type: 'AWS::S3::Bucket' } } }),
};

export type NewAccount = ReturnType<typeof useNewAccount>;

export const useNewAccount = (...labOptions: readonly string[]) => {
  const out = mkdtempSync(join(inject('scratch'), 'sandbox-'));
  const drivers: Driver[] = [];
  let lab: Awaited<ReturnType<typeof startRegion>>;
  let aws: Clients;
  let before: object;
  beforeAll(async () => {
    await mustRun(process.execPath, ['tools/ship.ts'], { signal: AbortSignal.timeout(300_000) });
    lab = await startRegion('--empty', ...labOptions);
    aws = clientsOf(lab.told['AWS_ENDPOINT_URL'] ?? '');
    await aws.stacks.send(new CreateStackCommand(BYSTANDER));
    await waitUntilStackCreateComplete({ client: aws.stacks, minDelay: 1, maxDelay: 1, maxWaitTime: 60 }, BYSTANDER);
    before = await contentsOf(aws);
  });
  afterEach(() => {
    for (const driver of drivers.splice(0)) driver.signal('SIGKILL');
  });
  afterAll(async () => await stopRegion(lab?.region));
  const start = (args: readonly string[], variables = {}): Driver => {
    const driver = startDriver(['--yes', '--out', out, ...args], { ...userEnvironment(), ...lab.told, ...variables });
    drivers.push(driver);
    return driver;
  };
  return {
    /** Waits until a stack's name and status match. */
    untilStack: async (pattern: RegExp): Promise<void> => {
      const read = async (): Promise<string> =>
        ((await aws.stacks.send(new DescribeStacksCommand({}))).Stacks ?? [])
          .map(({ StackName, StackStatus }) => `${StackName} ${StackStatus}`)
          .join('\n');
      await expect.poll(read, { timeout: 300_000, interval: 50 }).toMatch(pattern);
    },
    start,
    /** The package has been built above, so the run need not build it again. */
    startBuilt: (...args: readonly string[]): Driver =>
      start(['--address', '127.0.0.1', ...args], {
        npm_config_ignore_scripts: 'true',
        npm_config_prefer_offline: 'true',
      }),
    /** Saves each removal the minute for which the instances would drain. */
    skipDraining: async (): Promise<void> => {
      const Attributes = [{ Key: 'deregistration_delay.timeout_seconds', Value: '0' }];
      for (const { TargetGroupArn } of (await aws.elb.send(new elbApi.DescribeTargetGroupsCommand({}))).TargetGroups ??
        [])
        await aws.elb.send(new elbApi.ModifyTargetGroupAttributesCommand({ TargetGroupArn, Attributes }));
    },
    /** Adds to the fleet's VPC what GuardDuty's Runtime Monitoring adds. */
    addGuardDuty: async (): Promise<void> => {
      const Filters = [{ Name: 'cidr-block', Values: [PLAN.subnet('a')] }];
      const { Subnets: [subnet] = [] } = await aws.ec2.send(new ec2Api.DescribeSubnetsCommand({ Filters }));
      const { VpcId, SubnetId = '' } = subnet ?? {};
      const Tags = [{ Key: 'GuardDutyManaged', Value: 'true' }];
      const { GroupId = '' } = await aws.ec2.send(
        new ec2Api.CreateSecurityGroupCommand({
          VpcId,
          GroupName: `GuardDutyManagedSecurityGroup-${VpcId}`,
          Description: 'GuardDuty',
          TagSpecifications: [{ ResourceType: 'security-group', Tags }],
        }),
      );
      await aws.ec2.send(
        new ec2Api.CreateVpcEndpointCommand({
          VpcId,
          VpcEndpointType: 'Interface',
          ServiceName: `com.amazonaws.${PLAN.region}.guardduty-data`,
          SubnetIds: [SubnetId],
          SecurityGroupIds: [GroupId],
          TagSpecifications: [{ ResourceType: 'vpc-endpoint', Tags }],
        }),
      );
    },
    /** The calls that have exceeded one of AWS's request rates, or the account's concurrency. */
    throttledCalls: (): readonly string[] =>
      readFileSync(join(lab.logs, 'calls.jsonl'), 'utf8')
        .split('\n')
        .filter((line) => /"code":"(Throttling|TooManyRequests|RequestLimitExceeded)/.test(line)),
    expectNothingLeft: async (): Promise<void> => {
      expect(await contentsOf(aws)).toEqual(before);
      expect(readdirSync(out).filter((name) => !name.startsWith('result-'))).toEqual([]);
      await expect.poll(() => drivers.some((driver) => driver.hasProcesses()), { timeout: 30_000 }).toBe(false);
    },
  };
};
