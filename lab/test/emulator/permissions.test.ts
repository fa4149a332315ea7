/** The roles of the packaged template, evaluated call by call as AWS would. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  CreateAutoScalingGroupCommand,
  DescribeAutoScalingGroupsCommand,
  DescribeInstanceRefreshesCommand,
  EnterStandbyCommand,
  ExitStandbyCommand,
  SetDesiredCapacityCommand,
  SuspendProcessesCommand,
  TerminateInstanceInAutoScalingGroupCommand,
  UpdateAutoScalingGroupCommand,
} from '@aws-sdk/client-auto-scaling';
import { PutMetricDataCommand } from '@aws-sdk/client-cloudwatch';
import { DeleteItemCommand, GetItemCommand, UpdateItemCommand } from '@aws-sdk/client-dynamodb';
import {
  DescribeInstanceStatusCommand,
  DescribeNetworkInterfacesCommand,
  DescribeVpcsCommand,
  RunInstancesCommand,
  TerminateInstancesCommand,
} from '@aws-sdk/client-ec2';
import {
  CreateTargetGroupCommand,
  DeregisterTargetsCommand,
  RegisterTargetsCommand,
} from '@aws-sdk/client-elastic-load-balancing-v2';
import { PutEventsCommand } from '@aws-sdk/client-eventbridge';
import { InvokeCommand } from '@aws-sdk/client-lambda';
import {
  CreateScheduleCommand,
  type CreateScheduleInput,
  DeleteScheduleCommand,
  SchedulerClient,
  UpdateScheduleCommand,
} from '@aws-sdk/client-scheduler';
import { SendCommandCommand } from '@aws-sdk/client-ssm';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { createConnections } from '../../../src/aws/sdk/connections.ts';
import { packageInto, Template } from '../../../test/support/package/template.ts';
import { functionOf, roleOf, writeEcho } from '../../../test/support/region/functions.ts';
import {
  type Bench,
  clientsOf,
  skipWithoutMoto,
  startBench,
  until,
} from '../../../test/support/region/region-fixture.ts';
import { parseDocument } from '../../aws/ssm/ssm-document.ts';
import { createWorld, type World } from '../../aws/world/world.ts';

const WATCHER = 'quorate-prod-schedule';
const TABLE = 'quorate-prod-state';
const BUS = 'quorate-prod';
const KILL = 'quorate-prod-kill-member';
const USER = `User: arn:aws:sts::123456789012:assumed-role/lab-ScheduleRole/${WATCHER}`;
const KILL_PARAMETERS = {
  InstanceId: ['i-00000000000000000'],
  Fence: ['1'],
  NotAfter: ['1000000000000'],
  StartedBefore: ['1000000000000'],
  Service: ['api-server.service'],
  Port: ['5701'],
  CaptureMs: ['500'],
};

describe.skipIf(skipWithoutMoto)('the roles of the template', () => {
  const out = mkdtempSync(join(tmpdir(), 'quorate-rights-'));
  let bench: Bench;
  let world: World;
  let lab: ReturnType<typeof clientsOf>;
  let watcher: ReturnType<typeof clientsOf>;
  /** An instance of the fleet, and one without the fleet's tag. */
  let own: string;
  let foreign: string;

  beforeAll(async () => {
    const { exit, output } = packageInto(out, 'lab/setup/fleets/balanced.yml');
    if (exit !== 0) throw new Error(`packaging failed:\n${output}`);
    bench = await startBench();
    bench.schedules.setPaused(true);
    lab = clientsOf(bench);
    world = await createWorld(bench.clients, { deregistrationDelayS: 1 });
    await bench.deployTemplate(
      { Resources: new Template(out).resources },
      {
        codeDirectory: out,
        usesNamespaces: false,
      },
    );
    watcher = clientsOf(bench, bench.lambda.find(WATCHER).accessKeyId);
    own = await until(async () => {
      const running = bench.instances.all().filter(({ state }) => state === 'running');
      return running.length === 3 && running[0]?.id;
    });
    const launched = await bench.clients.ec2.send(
      new RunInstancesCommand({
        MinCount: 1,
        MaxCount: 1,
        SubnetId: world.subnets.a,
        LaunchTemplate: { LaunchTemplateId: world.launchTemplateId },
      }),
    );
    foreign = launched.Instances?.[0]?.InstanceId ?? '';
    bench.ssm.documents.set('foreign', parseDocument('foreign', { schemaVersion: '2.2' }));
  });
  afterAll(async () => {
    await bench?.stop();
    rmSync(out, { recursive: true });
  });

  const denied = (code: string, status: number, words: string) => ({
    name: code,
    message: expect.stringContaining(words),
    $metadata: { httpStatusCode: status },
  });
  const sendCommand = (DocumentName: string, ...InstanceIds: string[]) =>
    new SendCommandCommand({ DocumentName, InstanceIds, Parameters: KILL_PARAMETERS });
  const terminate = (...InstanceIds: string[]) => new TerminateInstancesCommand({ InstanceIds, DryRun: true });

  it('let the watcher read what it needs to see', async () => {
    const AutoScalingGroupName = world.group;
    const groups = await watcher.autoScaling.send(new DescribeAutoScalingGroupsCommand({}));
    expect(groups.AutoScalingGroups).toHaveLength(1);
    await watcher.autoScaling.send(new DescribeInstanceRefreshesCommand({ AutoScalingGroupName }));
    const status = await watcher.ec2.send(new DescribeInstanceStatusCommand({}));
    expect(status.InstanceStatuses?.length).toBeGreaterThanOrEqual(3);
  });

  it('let the daily audit read all that it needs, and send notifications', async () => {
    const FunctionName = 'quorate-prod-doctor';
    const Payload = JSON.stringify({ awake: 'once a day' });
    const from = bench.journal.find().length;
    const answer = await lab.lambda.send(new InvokeCommand({ FunctionName, Payload }));
    expect(JSON.parse(Buffer.from(answer.Payload ?? []).toString())).toEqual([
      expect.stringMatching(/^api: /),
      expect.stringMatching(/^api: \d+ findings, [1-9]\d* of them new$/),
    ]);
    const calls = bench.journal.find().slice(from);
    expect(calls.filter(({ who, status }) => who === FunctionName && status === 403)).toEqual([]);
    expect(calls.map(({ action }) => action)).toContain('PutEvents');
  });

  it('do not let it read what it does not need', async () => {
    const sentence = `${USER} is not authorized to perform: ec2:DescribeVpcs because no identity-based policy allows the ec2:DescribeVpcs action`;
    await expect(watcher.ec2.send(new DescribeVpcsCommand({}))).rejects.toMatchObject(
      denied('UnauthorizedOperation', 403, `You are not authorized to perform this operation. ${sentence}`),
    );
    await expect(lab.ec2.send(new DescribeVpcsCommand({}))).resolves.toBeDefined();
  });

  it('let it terminate the fleet, and not one instance more', async () => {
    await expect(watcher.ec2.send(terminate(own))).rejects.toMatchObject({
      name: 'DryRunOperation',
    });
    const refusal = denied(
      'UnauthorizedOperation',
      403,
      `ec2:TerminateInstances on resource: arn:aws:ec2:eu-central-1:123456789012:instance/${foreign}`,
    );
    await expect(watcher.ec2.send(terminate(foreign))).rejects.toMatchObject(refusal);
    await expect(watcher.ec2.send(terminate(own, foreign))).rejects.toMatchObject(refusal);
    await expect(watcher.ec2.send(terminate('i-00000000000000000'))).rejects.toMatchObject({
      name: 'UnauthorizedOperation',
    });
  });

  it('let it run its own document on hosts of the fleet', async () => {
    await expect(watcher.ssm.send(sendCommand(KILL, own))).resolves.toMatchObject({
      Command: { DocumentName: KILL },
    });
    await expect(watcher.ssm.send(sendCommand(KILL, own, foreign))).rejects.toMatchObject(
      denied('AccessDeniedException', 400, `instance/${foreign} because no identity-based`),
    );
    await expect(watcher.ssm.send(sendCommand('foreign', own))).rejects.toMatchObject(
      denied('AccessDeniedException', 400, ':document/foreign because no identity-based policy'),
    );
    await expect(watcher.ssm.send(sendCommand('AWS-RunShellScript', own))).rejects.toMatchObject(
      denied('AccessDeniedException', 400, 'arn:aws:ssm:eu-central-1::document/AWS-RunShellScript'),
    );
  });

  it('let it resize and replace in groups with the tag', async () => {
    const resize = (AutoScalingGroupName: string, DesiredCapacity: number) =>
      watcher.autoScaling.send(new SetDesiredCapacityCommand({ AutoScalingGroupName, DesiredCapacity }));
    await bench.clients.autoScaling.send(
      new CreateAutoScalingGroupCommand({
        AutoScalingGroupName: 'others',
        MinSize: 0,
        MaxSize: 1,
        LaunchTemplate: { LaunchTemplateId: world.launchTemplateId },
        VPCZoneIdentifier: world.subnets.a,
      }),
    );
    await expect(resize(world.group, 3)).resolves.toBeDefined();
    await expect(resize('others', 1)).rejects.toMatchObject(
      denied('AccessDenied', 403, ':autoScalingGroupName/others because no identity-based policy'),
    );
    const update = { AutoScalingGroupName: world.group, MinSize: 0 };
    await expect(watcher.autoScaling.send(new UpdateAutoScalingGroupCommand(update))).rejects.toMatchObject(
      denied('AccessDenied', 403, 'autoscaling:UpdateAutoScalingGroup'),
    );
    // The instance is in no Auto Scaling group, so the call fails validation instead of being denied.
    const gone = { InstanceId: foreign, ShouldDecrementDesiredCapacity: false };
    await expect(watcher.autoScaling.send(new TerminateInstanceInAutoScalingGroupCommand(gone))).rejects.toMatchObject({
      name: 'ValidationError',
    });
  });

  it('let it suspend processes for a time: a schedule resumes them in a role of its own', async () => {
    const AutoScalingGroupName = world.group;
    const ScalingProcesses = ['HealthCheck'];
    const schedule = 'quorate-prod-resume-api-blue';
    const { accessKeyId, spec } = bench.lambda.find(WATCHER);
    vi.stubEnv('AWS_ENDPOINT_URL', bench.endpoint);
    const { options, destroy } = createConnections();
    const credentials = { accessKeyId, secretAccessKey: 'x' };
    const scheduler = new SchedulerClient({ ...options(1), region: 'eu-central-1', credentials });
    const ask = async (method: 'POST' | 'PUT' | 'DELETE', name: string, ms = 600_000, more = {}) => {
      const input: CreateScheduleInput = {
        Name: name,
        ScheduleExpression: `at(${new Date(Date.now() + ms).toISOString().slice(0, 19)})`,
        FlexibleTimeWindow: { Mode: 'OFF' },
        ActionAfterCompletion: 'DELETE',
        Target: {
          Arn: 'arn:aws:scheduler:::aws-sdk:autoscaling:resumeProcesses',
          RoleArn: spec.variables['RESUMER'],
          Input: JSON.stringify({ AutoScalingGroupName, ScalingProcesses }),
          ...more,
        },
      };
      if (method === 'POST') await scheduler.send(new CreateScheduleCommand(input));
      else if (method === 'PUT') await scheduler.send(new UpdateScheduleCommand(input));
      else await scheduler.send(new DeleteScheduleCommand({ Name: name }));
    };
    const suspended = async () => {
      const { AutoScalingGroups = [] } = await watcher.autoScaling.send(
        new DescribeAutoScalingGroupsCommand({ AutoScalingGroupNames: [AutoScalingGroupName] }),
      );
      return AutoScalingGroups[0]?.SuspendedProcesses?.map(({ ProcessName }) => ProcessName) ?? [];
    };
    await watcher.autoScaling.send(new SuspendProcessesCommand({ AutoScalingGroupName, ScalingProcesses }));
    await ask('POST', schedule);
    await expect(ask('POST', schedule)).rejects.toMatchObject({ name: 'ConflictException' });
    expect(await suspended()).toEqual(ScalingProcesses);
    await ask('PUT', schedule, 1_000);
    await until(async () => (await suspended()).length === 0);
    await expect(ask('DELETE', schedule)).rejects.toMatchObject({
      name: 'ResourceNotFoundException',
    });
    await expect(ask('POST', 'quorate-prod-ScheduleApi')).rejects.toMatchObject({
      name: 'AccessDeniedException',
    });
    const RoleArn = 'arn:aws:iam::123456789012:role/admin';
    await expect(ask('POST', schedule, 600_000, { RoleArn })).rejects.toMatchObject({
      name: 'AccessDeniedException',
      message: expect.stringContaining('iam:PassRole'),
    });
    destroy();
    vi.unstubAllEnvs();
  });

  it('let it move instances into and out of standby in groups with the tag', async () => {
    const standby = (AutoScalingGroupName: string, id: string) =>
      watcher.autoScaling.send(
        new EnterStandbyCommand({
          AutoScalingGroupName,
          InstanceIds: [id],
          ShouldDecrementDesiredCapacity: false,
        }),
      );
    const back = (AutoScalingGroupName: string, id: string) =>
      watcher.autoScaling.send(new ExitStandbyCommand({ AutoScalingGroupName, InstanceIds: [id] }));
    // The instance is outside the group, so that the permission is checked without changing the other tests' group.
    const unknown = { name: 'ValidationError' };
    await expect(standby(world.group, foreign)).rejects.toMatchObject(unknown);
    await expect(back(world.group, foreign)).rejects.toMatchObject(unknown);
    const refusal = (action: string) => denied('AccessDenied', 403, `autoscaling:${action}`);
    await expect(standby('others', own)).rejects.toMatchObject(refusal('EnterStandby'));
    await expect(back('others', own)).rejects.toMatchObject(refusal('ExitStandby'));
  });

  it('let it take targets out of target groups with the tag, and put them back', async () => {
    const created = await bench.clients.elb.send(
      new CreateTargetGroupCommand({
        Name: 'others',
        Protocol: 'HTTP',
        Port: 80,
        VpcId: world.vpcId,
      }),
    );
    const others = created.TargetGroups?.[0]?.TargetGroupArn ?? '';
    const deregister = (TargetGroupArn: string) =>
      watcher.elb.send(new DeregisterTargetsCommand({ TargetGroupArn, Targets: [{ Id: foreign }] }));
    await expect(deregister(world.targetGroupArn)).resolves.toBeDefined();
    await expect(deregister(others)).rejects.toMatchObject(denied('AccessDenied', 403, others));
    const register = (TargetGroupArn: string) =>
      watcher.elb.send(new RegisterTargetsCommand({ TargetGroupArn, Targets: [{ Id: own }] }));
    await expect(register(world.targetGroupArn)).resolves.toBeDefined();
    await expect(register(others)).rejects.toMatchObject(denied('AccessDenied', 403, others));
  });

  it('let it write to its own table only', async () => {
    const Key = { pk: { S: 'api' } };
    await expect(watcher.dynamodb.send(new GetItemCommand({ TableName: TABLE, Key }))).resolves.toBeDefined();
    await expect(watcher.dynamodb.send(new GetItemCommand({ TableName: 'other', Key }))).rejects.toMatchObject(
      denied('AccessDeniedException', 400, ':table/other'),
    );
    await expect(watcher.dynamodb.send(new DeleteItemCommand({ TableName: TABLE, Key }))).rejects.toMatchObject(
      denied('AccessDeniedException', 400, 'dynamodb:DeleteItem'),
    );
  });

  it('let it publish under its own name only', async () => {
    const put = (EventBusName: string, Source: string) =>
      watcher.events.send(
        new PutEventsCommand({
          Entries: [{ EventBusName, Source, DetailType: 'EvictionEnded', Detail: '{}' }],
        }),
      );
    await expect(put(BUS, 'quorate')).resolves.toMatchObject({ FailedEntryCount: 0 });
    const refusal = denied('AccessDeniedException', 400, 'events:PutEvents');
    await expect(put(BUS, 'aws.ec2')).rejects.toMatchObject(refusal);
    await expect(put('default', 'quorate')).rejects.toMatchObject(refusal);
    const measure = (Namespace: string) =>
      watcher.cloudWatch.send(new PutMetricDataCommand({ Namespace, MetricData: [{ MetricName: 'Ticks', Value: 1 }] }));
    await expect(measure('Quorate')).resolves.toBeDefined();
    await expect(measure('Billing')).rejects.toMatchObject({ name: 'AccessDeniedException' });
  });

  it('let no other principal write to the bus, whatever its own permissions', async () => {
    const speak = { Effect: 'Allow', Action: 'events:PutEvents', Resource: '*' };
    await bench.deployTemplate(
      { Resources: { Role: roleOf('stranger', [speak]), Function: functionOf('stranger') } },
      { codeDirectory: writeEcho(), usesNamespaces: false },
    );
    const stranger = clientsOf(bench, bench.lambda.find('stranger').accessKeyId);
    const Entries = [{ Source: 'quorate', DetailType: 'FailoverStarted', Detail: '{}' }];
    const forge = (EventBusName: string) =>
      stranger.events.send(new PutEventsCommand({ Entries: Entries.map((entry) => ({ ...entry, EventBusName })) }));
    await expect(forge('default')).resolves.toMatchObject({ FailedEntryCount: 0 });
    await expect(forge(BUS)).rejects.toMatchObject(
      denied('AccessDeniedException', 400, 'with an explicit deny in a resource-based policy'),
    );
  });

  it('let the pause function write pauses, but no commands', async () => {
    const { dynamodb } = clientsOf(bench, bench.lambda.find('quorate-prod-pause').accessKeyId);
    const write = (attribute: string, key = 'fleet#api') =>
      dynamodb.send(
        new UpdateItemCommand({
          TableName: TABLE,
          Key: { pk: { S: key } },
          UpdateExpression: 'SET #name = :text ADD version :one',
          ExpressionAttributeNames: { '#name': attribute },
          ExpressionAttributeValues: { ':text': { S: '[]' }, ':one': { N: '1' } },
        }),
      );
    const refusal = denied('AccessDeniedException', 400, 'dynamodb:UpdateItem');
    await expect(write('pause', 'fleet#nobody')).resolves.toBeDefined();
    await expect(write('orders')).rejects.toMatchObject(refusal);
    await expect(write('state')).rejects.toMatchObject(refusal);
    await expect(write('pause', 'courier#api')).rejects.toMatchObject(refusal);
  });

  it('let it invoke the probers, and no other function', async () => {
    const invoke = (FunctionName: string) => watcher.lambda.send(new InvokeCommand({ FunctionName, Payload: '{}' }));
    await expect(invoke('quorate-prod-probe-a')).resolves.toMatchObject({ StatusCode: 200 });
    await expect(invoke(WATCHER)).rejects.toMatchObject(
      denied('AccessDeniedException', 403, `:function:${WATCHER} because no identity-based policy`),
    );
  });

  it("deny a prober's code the permissions that Lambda needs to attach it", async () => {
    const prober = clientsOf(bench, bench.lambda.find('quorate-prod-probe-a').accessKeyId);
    const look = prober.ec2.send(new DescribeNetworkInterfacesCommand({}));
    await expect(look).rejects.toMatchObject(
      denied('UnauthorizedOperation', 403, 'with an explicit deny in an identity-based policy'),
    );
  });

  it('record denied calls in the journal, and count used permissions', () => {
    const entries = bench.journal.find({ who: WATCHER, action: 'DescribeVpcs' });
    expect(entries).toMatchObject([{ status: 403, code: 'UnauthorizedOperation' }]);
    const used = bench.rights.used();
    expect(used).toContain('watch/Terminate ec2:TerminateInstances');
    expect(used).toContain('probe/Attach ec2:CreateNetworkInterface');
    expect(used).not.toContain('invoke/Tick lambda:InvokeFunction');
    expect(bench.rights.granted()).toContain('invoke/Tick lambda:InvokeFunction');
  });
});
