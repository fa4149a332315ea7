/** Runs osls against the lab's CloudFormation as users and pipelines do, from a failed first deployment onwards. */
import { randomUUID } from 'node:crypto';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { DeleteTableCommand, ListTablesCommand } from '@aws-sdk/client-dynamodb';
import { CreateSecurityGroupCommand, CreateSubnetCommand, CreateVpcCommand } from '@aws-sdk/client-ec2';
import { InvokeCommand } from '@aws-sdk/client-lambda';
import { CreateBucketCommand, PutObjectCommand } from '@aws-sdk/client-s3';
import { afterAll, beforeAll, describe, expect, inject, it, vi } from 'vitest';
import { openBuckets } from '../../../src/aws/recording/bucket.ts';
import { readDoctorSettings } from '../../../src/config/settings.ts';
import { PLAIN_FOLDER } from '../../../src/deploy/plain-template.ts';
import { awsEnvironment } from '../../../test/support/aws/listen.ts';
import { FLEETS } from '../../../test/support/package/fleets.ts';
import { packageInto } from '../../../test/support/package/template.ts';
import {
  type Bench,
  clientsOf,
  skipWithoutMoto,
  startBench,
  until,
} from '../../../test/support/region/region-fixture.ts';
import { rawCallsTo } from '../../../test/support/region/stacks.ts';
import { asRecord, record, records } from '../../aws/gateway/parameters.ts';
import type { RawCalls } from '../../aws/gateway/raw-calls.ts';
import { run } from '../../namespaces/command.ts';

const OSLS = resolve('node_modules/serverless/bin/serverless.js');
const StackName = 'quorate-test';
const TABLE = `${StackName}-state`;
const DEADLINE_MS = 110_000;

/** The calls that osls 4.3.1 makes to deploy, update, fail and remove. The lab must emulate any new call. */
const CALLS = [
  'cloudformation:CreateChangeSet',
  'cloudformation:DeleteChangeSet',
  'cloudformation:DeleteStack',
  'cloudformation:DescribeChangeSet',
  'cloudformation:DescribeStackEvents',
  'cloudformation:DescribeStackResource',
  'cloudformation:DescribeStacks',
  'cloudformation:ExecuteChangeSet',
  'cloudformation:ListStackResources',
  'cloudformation:ValidateTemplate',
  'ecr:DescribeRepositories',
  'lambda:GetAccountSettings',
  'lambda:GetFunction',
  'lambda:GetFunctionConcurrency',
  's3:DeleteObject',
  's3:GetObject',
  's3:HeadBucket',
  's3:ListBucket',
  's3:PutObject',
  'sts:GetCallerIdentity',
];

describe.skipIf(skipWithoutMoto)('a stack in the lab', () => {
  const folder = mkdtempSync(join(tmpdir(), 'quorate-stack-'));
  let bench: Bench;
  let aws: ReturnType<typeof clientsOf>;
  let raw: RawCalls;
  let network: readonly string[];

  beforeAll(async () => {
    for (const stage of ['test', 'other', 'trial']) {
      const fleets = join(folder, `${stage}.yml`);
      writeFileSync(fleets, FLEETS[stage === 'trial' ? 'trial' : 'one'].text);
      const { exit, output } = packageInto(join(folder, stage), fleets, '--stage', stage);
      if (exit !== 0) throw new Error(`packaging failed:\n${output}`);
    }
    bench = await startBench();
    bench.schedules.setPaused(true);
    aws = clientsOf(bench);
    raw = rawCallsTo(bench.endpoint);
    network = await createNetwork(aws);
  });
  afterAll(async () => {
    await bench?.stop();
    rmSync(folder, { recursive: true });
  });

  const osls = async (...args: readonly string[]) => await oslsAt(bench, 'test', ...args);
  const oslsAt = async ({ endpoint }: Pick<Bench, 'endpoint'>, stage: string, ...args: readonly string[]) => {
    const environment = {
      PATH: process.env['PATH'] ?? '',
      HOME: folder,
      AWS_REGION: 'eu-central-1',
      AWS_ENDPOINT_URL: endpoint,
      AWS_ACCESS_KEY_ID: 'deployer',
      AWS_SECRET_ACCESS_KEY: 'x',
      AWS_EC2_METADATA_DISABLED: 'true',
      SLS_AWS_MONITORING_FREQUENCY: '100',
      NODE_COMPILE_CACHE: join(inject('scratch'), 'compiled'),
    };
    const signal = AbortSignal.timeout(DEADLINE_MS);
    const all = [OSLS, ...args, '--stage', stage];
    const cwd = join(folder, stage);
    const ended = await run(process.execPath, all, { cwd, environment, signal });
    return { exit: ended.exitCode, output: `${ended.stdout}${ended.stderr}` };
  };
  const settled = async (name = StackName): Promise<string> =>
    await until(async () => {
      const told = await raw.query('cloudformation', 'DescribeStacks', { StackName: name });
      const [stack = {}] = records(record(asRecord(told['DescribeStacksResult']), 'Stacks'), 'member');
      const status = String(stack['StackStatus']);
      return !status.endsWith('IN_PROGRESS') && status;
    });
  /** @returns the status of the stack, or the reason why the change set made no change */
  const executed = async (about: { StackName: string; ChangeSetName: string }) => {
    const change = await until(async () => {
      const told = await raw.query('cloudformation', 'DescribeChangeSet', about);
      const result = record(told, 'DescribeChangeSetResult');
      return result['Status'] !== 'CREATE_PENDING' && result;
    });
    if (change['Status'] === 'FAILED') return String(change['StatusReason']);
    await raw.query('cloudformation', 'ExecuteChangeSet', about);
    return await settled(about.StackName);
  };
  const tables = async () => (await aws.dynamodb.send(new ListTablesCommand({}))).TableNames;

  it('is rejected before anything is created in an account limited to ten concurrent executions', async () => {
    const small = await startBench({ concurrencyMax: 10 });
    const { exit, output } = await oslsAt(small, 'test', 'deploy', ...network);
    const changed = small.journal.find({ who: 'deployer', service: 'cloudformation' });
    await small.stop();

    expect([exit, output]).toEqual([
      1,
      expect.stringMatching(/needs 1\d\d concurrent executions, and the account has 10: ask for/),
    ]);
    expect(changed.filter(({ action }) => !action.startsWith('Describe'))).toEqual([]);
  });

  it('is deployed to such an account as a trial, with its tags and a doctor that knows it', async () => {
    const small = await startBench({ concurrencyMax: 10 });
    try {
      small.schedules.setPaused(true);
      const own = await createNetwork(clientsOf(small));
      const { exit, output } = await oslsAt(small, 'trial', 'deploy', ...own);
      const told = await rawCallsTo(small.endpoint).query('cloudformation', 'DescribeStacks', {});

      expect([exit, output]).toEqual([0, expect.stringContaining('Service deployed')]);
      expect(JSON.stringify(told)).toMatch(/"app".*"team".*"shop".*"cost-center".*42/);
      const { variables } = small.lambda.find('quorate-trial-doctor').spec;
      expect(readDoctorSettings({ ...variables, AWS_REGION: 'eu-central-1' }).isUnreserved).toBe(true);
    } finally {
      await small.stop();
    }
  });

  it('reports why a first deployment failed, and rolls it back completely', async () => {
    const [, ...others] = network;
    const { exit, output } = await osls('deploy', '--param=subnetA=subnet-0000dead', ...others);

    expect(output).toContain("The subnet ID 'subnet-0000dead' does not exist");
    expect(exit).toBe(1);
    expect(await settled()).toBe('UPDATE_ROLLBACK_COMPLETE');
    expect([await tables(), bench.lambda.functions.size]).toEqual([[], 0]);
  });

  it('is deployed once the mistake is fixed, and its functions run', async () => {
    const { exit, output } = await osls('deploy', ...network);

    expect([exit, output]).toEqual([0, expect.stringContaining('Service deployed to stack')]);
    expect([await settled(), await tables()]).toEqual(['UPDATE_COMPLETE', [TABLE]]);
    const FunctionName = `${StackName}-query`;
    const Payload = JSON.stringify({ kind: 'status', fleet: 'nobody' });
    const answer = await aws.lambda.send(new InvokeCommand({ FunctionName, Payload }));
    expect(answer.Payload!.transformToString()).toContain('nobody');
  });

  it('is rolled back when an update fails midway', async () => {
    const before = [...bench.lambda.functions.keys()];
    const [, ...others] = network;
    const { exit, output } = await osls('deploy', '--param=subnetA=subnet-0000dead', ...others);

    expect([exit, output]).toEqual([1, expect.stringContaining('subnet-0000dead')]);
    expect([await settled(), await tables()]).toEqual(['UPDATE_ROLLBACK_COMPLETE', [TABLE]]);
    expect([...bench.lambda.functions.keys()].toSorted()).toEqual(before.toSorted());
  });

  it('coexists with another stage, which is deployed and removed independently', async () => {
    const before = [...bench.lambda.functions.keys()].toSorted();
    const { exit } = await oslsAt(bench, 'other', 'deploy', ...network);

    expect([exit, bench.lambda.functions.size]).toEqual([0, 2 * before.length]);
    expect((await oslsAt(bench, 'other', 'remove')).exit).toBe(0);
    expect([...bench.lambda.functions.keys()].toSorted()).toEqual(before);
    await aws.dynamodb.send(new DeleteTableCommand({ TableName: 'quorate-other-state' }));
  });

  it('is updated', async () => {
    const { exit } = await osls('deploy', ...network, '--param=dashboard=yes');

    expect([exit, await settled()]).toEqual([0, 'UPDATE_COMPLETE']);
    const told = await raw.query('cloudformation', 'DescribeStackResources', { StackName });
    expect(JSON.stringify(told)).toContain('AWS::CloudWatch::Dashboard');
  });

  it('retains its table when it is removed, which blocks a new stack', async () => {
    expect((await osls('remove')).exit).toBe(0);
    expect([await tables(), bench.lambda.functions.size]).toEqual([[TABLE], 0]);

    const { exit, output } = await osls('deploy', ...network);
    expect([exit, output]).toEqual([1, expect.stringContaining('ResourceExistenceCheck')]);
  });

  it('keeps its recordings too, and the command line finds, reads and deletes them', async () => {
    for (const [name, value] of Object.entries(awsEnvironment(bench.endpoint))) vi.stubEnv(name, value);
    vi.stubEnv('AWS_ACCESS_KEY_ID', 'person');
    const buckets = openBuckets();
    try {
      const Bucket = (await buckets.find(TABLE)) ?? '';
      await aws.s3.send(new PutObjectCommand({ Bucket, Key: 'api/day/segment', Body: 'ticks' }));
      const reader = buckets.reader(Bucket);
      expect(await reader.list('api/day')).toEqual(['api/day/segment']);
      expect(Buffer.from(await reader.get('api/day/segment')).toString()).toBe('ticks');

      await buckets.remove(Bucket);
      await expect(reader.list('api/day')).rejects.toThrow(/NoSuchBucket/);
      await expect(buckets.remove(Bucket)).resolves.toBeUndefined();
    } finally {
      buckets.close();
      vi.unstubAllEnvs();
    }
  });

  it('can be created from only the plain template and a bucket, as other tools do', async () => {
    const Bucket = 'our-code';
    const plain = join(folder, 'other', PLAIN_FOLDER);
    await aws.s3.send(new CreateBucketCommand({ Bucket }));
    for (const name of readdirSync(plain)) {
      const Body = readFileSync(join(plain, name));
      await aws.s3.send(new PutObjectCommand({ Bucket, Key: `quorate/${name}`, Body }));
    }
    const about = { StackName: 'quorate-other', ChangeSetName: 'first' };
    // The osls option `--param=subnetA=subnet-...` corresponds to the template parameter SubnetA.
    const given = network.map((param) => /=(\w)(\w+)=(.+)/.exec(param) ?? []);
    const all = [
      ['CodeBucket', Bucket],
      ...given.map(([, first = '', rest, value]) => [`${first.toUpperCase()}${rest}`, value]),
    ];
    await raw.query('cloudformation', 'CreateChangeSet', {
      ...about,
      ChangeSetType: 'CREATE',
      TemplateURL: `https://s3.eu-central-1.amazonaws.com/${Bucket}/quorate/template.json`,
      'Capabilities.member.1': 'CAPABILITY_IAM',
      ...Object.fromEntries(
        all.flatMap(([name, value], at) => [
          [`Parameters.member.${at + 1}.ParameterKey`, name],
          [`Parameters.member.${at + 1}.ParameterValue`, value],
        ]),
      ),
    });

    expect(await executed(about)).toBe('CREATE_COMPLETE');
    expect(bench.lambda.functions.has('quorate-other-pause')).toBe(true);
  });

  it('is updated as `aws cloudformation deploy` does it, and not when nothing would change', async () => {
    const Parameters = { Delay: { Type: 'String' } };
    const deploy = async (ChangeSetType: string, delay: [string, string], Resources: object) => {
      const about = { StackName: 'small', ChangeSetName: `set-${randomUUID()}` };
      await raw.query('cloudformation', 'CreateChangeSet', {
        ...about,
        ChangeSetType,
        TemplateBody: JSON.stringify({ Parameters, Resources }),
        'Parameters.member.1.ParameterKey': 'Delay',
        [`Parameters.member.1.${delay[0]}`]: delay[1],
      });
      return await executed(about);
    };
    const One = { Type: 'AWS::SQS::Queue', Properties: { DelaySeconds: { Ref: 'Delay' } } };
    const kept: [string, string] = ['UsePreviousValue', 'true'];

    expect(await deploy('CREATE', ['ParameterValue', '5'], { One })).toBe('CREATE_COMPLETE');
    expect(await deploy('UPDATE', kept, { One })).toContain("didn't contain changes");
    expect(await deploy('UPDATE', kept, { One, Two: One })).toBe('UPDATE_COMPLETE');
  });

  it('is created and updated without a change set, as Terraform does it', async () => {
    const One = { Type: 'AWS::SQS::Queue' };
    const deploy = async (action: string, Resources: object): Promise<string> => {
      await raw.query('cloudformation', action, { StackName: 'direct', TemplateBody: JSON.stringify({ Resources }) });
      return await settled('direct');
    };

    await expect(deploy('UpdateStack', { One })).rejects.toThrow('does not exist');
    expect(await deploy('CreateStack', { One })).toBe('CREATE_COMPLETE');
    await expect(deploy('CreateStack', { One })).rejects.toThrow('already exists');
    await expect(deploy('UpdateStack', { One })).rejects.toThrow('No updates are to be performed');
    expect(await deploy('UpdateStack', { One, Two: One })).toBe('UPDATE_COMPLETE');
  });

  it('receives exactly the calls listed in CALLS', () => {
    const calls = bench.journal.find({ who: 'deployer' });

    expect([...new Set(calls.map((call) => `${call.service}:${call.action}`))].toSorted()).toEqual(CALLS);
  });
});

/** @returns the osls parameters that describe the network */
const createNetwork = async ({ ec2 }: ReturnType<typeof clientsOf>): Promise<readonly string[]> => {
  const { Vpc } = await ec2.send(new CreateVpcCommand({ CidrBlock: '10.77.0.0/16' }));
  const VpcId = Vpc!.VpcId!;
  const subnets: string[] = [];
  for (const zone of ['a', 'b']) {
    const CidrBlock = `10.77.${subnets.length + 1}.0/24`;
    const where = { VpcId, CidrBlock, AvailabilityZone: `eu-central-1${zone}` };
    subnets.push((await ec2.send(new CreateSubnetCommand(where))).Subnet!.SubnetId!);
  }
  const group = { VpcId, GroupName: 'observers', Description: 'Observers' };
  const { GroupId } = await ec2.send(new CreateSecurityGroupCommand(group));
  const [a, b] = subnets;
  return [`--param=subnetA=${a}`, `--param=subnetB=${b}`, `--param=securityGroup=${GroupId}`];
};
