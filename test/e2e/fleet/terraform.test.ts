/**
 * One team's way with real OpenTofu, the built CLI and an emulated AWS. Its fleet is the example's, without the parts
 * that are marked for Quorate. It pastes what `init --terraform` prints, deploys with the example, upgrades and destroys.
 */
import { cpSync, mkdirSync, mkdtempSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import {
  ResumeProcessesCommand,
  SuspendProcessesCommand,
  UpdateAutoScalingGroupCommand,
} from '@aws-sdk/client-auto-scaling';
import { ListTablesCommand } from '@aws-sdk/client-dynamodb';
import {
  CreateSubnetCommand,
  CreateTagsCommand,
  CreateVpcCommand,
  DescribeSecurityGroupsCommand,
} from '@aws-sdk/client-ec2';
import {
  CreateTargetGroupCommand,
  DescribeListenersCommand,
  DescribeLoadBalancersCommand,
  ModifyListenerCommand,
} from '@aws-sdk/client-elastic-load-balancing-v2';
import { CreateBucketCommand, ListObjectsV2Command } from '@aws-sdk/client-s3';
import { afterAll, beforeAll, describe, expect, inject, it, vi } from 'vitest';
import { startMoto } from '../../../lab/aws/gateway/moto.ts';
import { CONCURRENCY_MAX, quotaHandlers } from '../../../lab/aws/quota-api.ts';
import { mustRun, run } from '../../../lab/namespaces/command.ts';
import { PLAN } from '../../../lab/run/interfaces.ts';
import manifest from '../../../package.json' with { type: 'json' };
import type { DoctorReport } from '../../../src/doctor/report.ts';
import { awsEnvironment } from '../../support/aws/listen.ts';
import { type Bench, clientsOf, skipWithoutMoto, startBench } from '../../support/region/region-fixture.ts';
import { startTofu, type Tofu } from '../../support/terraform/tofu.ts';

const STEP_MS = 300_000;
const AutoScalingGroupName = 'api-servers';
const Bucket = 'our-code';
/** A comment that starts with "Quorate:", and the rest of its paragraph. */
const MARKED = /^( *)# Quorate:.*\n(\1.+\n)+/gm;

describe.skipIf(skipWithoutMoto)('a team that uses Terraform', { timeout: 2 * STEP_MS }, () => {
  const team = mkdtempSync(join(inject('scratch'), 'terraform-'));
  const installed = mkdtempSync(join(inject('scratch'), 'installed-'));
  let bench: Bench;
  let aws: ReturnType<typeof clientsOf>;
  let tofu: Tofu;
  let VpcId: string | undefined;

  const read = (name: string): string => readFileSync(join(team, name), 'utf8');
  const write = (name: string, text: string): void => writeFileSync(join(team, name), text);
  const example = (name: string): string => readFileSync(join(installed, 'examples/terraform', name), 'utf8');
  const quorate = async (...args: readonly string[]) => {
    const environment = { ...awsEnvironment(bench.endpoint), PATH: process.env['PATH'] ?? '', HOME: team };
    const options = { cwd: team, environment, signal: AbortSignal.timeout(STEP_MS) };
    return await run(process.execPath, [join(installed, 'bin/quorate.js'), ...args], options);
  };
  const mustQuorate = async (...args: readonly string[]): Promise<string> => {
    const { exitCode, stdout, stderr } = await quorate(...args);
    if (exitCode !== 0) throw new Error(`${stdout}${stderr}`);
    return stdout;
  };
  const securityGroup = async (prefix: string) =>
    (await aws.ec2.send(new DescribeSecurityGroupsCommand({}))).SecurityGroups?.find(({ GroupName }) =>
      GroupName?.startsWith(prefix),
    );
  const portsOpenToProbers = async (prefix: string) => {
    const probers = await securityGroup('quorate-probers-');
    return (await securityGroup(prefix))?.IpPermissions?.filter(({ UserIdGroupPairs = [] }) =>
      UserIdGroupPairs.some(({ GroupId }) => GroupId === probers?.GroupId),
    )
      .map(({ FromPort, ToPort }) => `${FromPort}-${ToPort}`)
      .toSorted();
  };
  const expectProbersAdmitted = async (): Promise<void> => {
    expect(await portsOpenToProbers('api-members-')).toEqual(['5701-5708', '8080-8080']);
    expect(await portsOpenToProbers('api-balancer-')).toEqual(['443-443', '80-80']);
  };
  const uploaded = async () => (await aws.s3.send(new ListObjectsV2Command({ Bucket }))).Contents ?? [];

  beforeAll(async () => {
    for (const part of [...manifest.files, 'package.json'].filter((each) => !/^lib$|\*/.test(each))) {
      cpSync(part, join(installed, part), { recursive: true });
    }
    symlinkSync(resolve('node_modules'), join(installed, 'node_modules'));
    await mustRun(process.execPath, ['tools/ship.ts', join(installed, 'lib')], {
      signal: AbortSignal.timeout(STEP_MS),
    });
    bench = await startBench({ startMoto });
    bench.schedules.setPaused(true);
    // The instances have no hosts, so no script runs, and the functions that would connect to them are throttled.
    bench.hypervisor.run = async () => ({ exitCode: 1, stdout: '', stderr: '' });
    const { create } = bench.lambda;
    vi.spyOn(bench.lambda, 'create').mockImplementation((spec) =>
      create(spec.isInVpc ? { ...spec, reservedConcurrency: 0 } : spec),
    );
    aws = clientsOf(bench, 'tester', 3);
    tofu = await startTofu(team, bench.endpoint);
    VpcId = (await aws.ec2.send(new CreateVpcCommand({ CidrBlock: PLAN.vpc }))).Vpc?.VpcId;
    const subnets = (['a', 'b'] as const).map(async (zone) => {
      const subnet = { VpcId, CidrBlock: PLAN.subnet(zone), AvailabilityZone: `${PLAN.region}${zone}` };
      return (await aws.ec2.send(new CreateSubnetCommand(subnet))).Subnet?.SubnetId;
    });
    await aws.s3.send(new CreateBucketCommand({ Bucket }));
    // moto includes this image.
    const variables = { vpc_id: VpcId, subnet_ids: await Promise.all(subnets), image_id: 'ami-12c6146b' };
    write('terraform.tfvars.json', JSON.stringify({ ...variables, quorate_bucket: Bucket }));
    // Otherwise the destroy waits for 300 s while the instances drain.
    write('override.tf', 'resource "aws_lb_target_group" "api" { deregistration_delay = 0 }\n');
    write('fleet.tf', example('fleet.tf').replaceAll(MARKED, ''));
    await tofu.apply();
  }, 2 * STEP_MS);
  afterAll(async () => {
    await tofu?.stop();
    await bench?.stop();
  });

  it('has an empty second plan after it pastes what init prints, with and without inline rules', async () => {
    const printed = await mustQuorate('init', '--terraform', '--yes', '--no-read-host');
    const [members, balancer] = await Promise.all(['api-members-', 'api-balancer-'].map(securityGroup));
    const fleet = read('fleet.tf');
    expect(fleet).not.toMatch(/quorate_probers|quorate:fleet/);
    const additions = {
      '"aws_security_group" "members"': codeAfter(`${members?.GroupId} has ingress blocks`, printed),
      '"aws_autoscaling_group" "api"': codeAfter('An apply must not resume', printed),
      '"aws_lb_target_group" "api"': codeAfter(':targetgroup/', printed),
    };
    const resources = ["The probers' security group", `${balancer?.GroupId} has none`];
    write('fleet.tf', [paste(additions, fleet), ...resources.map((words) => codeAfter(words, printed))].join('\n'));

    await tofu.apply();
    const [, Key, Value, ids = ''] =
      /ec2 create-tags --tags Key=(\S+),Value=(\S+) --resources (.*) --region/.exec(printed) ?? [];
    await aws.ec2.send(new CreateTagsCommand({ Resources: ids.split(' '), Tags: [{ Key, Value }] }));
    const suspension = { AutoScalingGroupName, ScalingProcesses: ['HealthCheck', 'ReplaceUnhealthy'] };
    await aws.autoScaling.send(new SuspendProcessesCommand(suspension));

    expect(await tofu.plan()).toEqual([]);
    await expectProbersAdmitted();
    await aws.autoScaling.send(new ResumeProcessesCommand(suspension));
  });

  it('deploys with the example, whose tags and rules are those that init prints', async () => {
    const rule = 'aws_vpc_security_group_ingress_rule';
    const renamings = [...read('fleet.tf').matchAll(/"(quorate_\w+_(\d+))"/g)].map(
      ([, pasted, port]) => `moved {\n  from = ${rule}.${pasted}\n  to = ${rule}.quorate_balancer["${port}"]\n}\n`,
    );
    write('moved.tf', renamings.join(''));
    for (const name of ['fleet.tf', 'quorate.tf']) write(name, example(name));
    await mustQuorate('package');

    const applied = await tofu.apply();

    expect(applied).toContain(`${(await uploaded()).length + 1} added, 0 changed, 0 destroyed`);
    await expectProbersAdmitted();
    const { capabilities } = JSON.parse((await quorate('doctor', '--json')).stdout) as DoctorReport;
    const checks = capabilities.flatMap((each) => each.checks);
    const passed = checks.filter(({ status }) => status === 'ok').map(({ id }) => id);
    expect(passed).toEqual(expect.arrayContaining(['tags', 'launch', 'stack']));
  });

  it('has an empty second plan, also after it packages again', async () => {
    await mustQuorate('package');

    expect(await tofu.plan()).toEqual([]);
  });

  it('refuses in the plan if the Lambda quota is too low, unless nothing is reserved', async () => {
    const fleets = read('fleets.yml');
    bench.dispatch.serve(quotaHandlers(10, bench.capacity));

    await expect(tofu.plan()).rejects.toThrow(/needs 126 concurrent executions/);
    write('fleets.yml', fleets.replace(/^deploy:\n/m, '$&  reserveConcurrency: false\n'));
    await mustQuorate('package');
    expect(await tofu.plan()).toContain('aws_cloudformation_stack.quorate will be updated in-place');

    write('fleets.yml', fleets);
    bench.dispatch.serve(quotaHandlers(CONCURRENCY_MAX, bench.capacity));
  });

  it('keeps the previous code when an update is rolled back, and repeats that update', async () => {
    const before = await uploaded();
    write('fleets.yml', read('fleets.yml').replace('mode: shadow', 'mode: act'));
    await mustQuorate('package');
    vi.mocked(bench.lambda).create.mockImplementationOnce(() => {
      throw new Error('Lambda is unavailable');
    });

    await expect(tofu.apply()).rejects.toThrow('UPDATE_ROLLBACK_COMPLETE');
    expect(await uploaded()).toEqual(expect.arrayContaining(before));

    expect(await tofu.apply()).toContain(`0 added, 1 changed, ${before.length} destroyed`);
    expect(await uploaded()).toHaveLength(before.length);
  });

  it('does not revert a failover, with what init --standby prints', async () => {
    const fleet = read('fleet.tf');
    mkdirSync(join(team, 'standby'));
    write('standby/fleets.yml', read('fleets.yml'));
    const printed = await mustQuorate('init', 'standby', '--standby', '--terraform', '--yes', '--maps', 'sessions');
    const lifecycleOf = (type: string): string => new RegExp(`${type}\\b.*(lifecycle .*)`).exec(printed)?.[1] ?? '';
    const additions = {
      '"aws_lb_listener" "api"': lifecycleOf('aws_lb_listener'),
      '"aws_autoscaling_group" "api"': lifecycleOf('aws_autoscaling_group'),
    };
    write('fleet.tf', paste(additions, fleet.replace(/^ *lifecycle .*/m, '')));
    const { LoadBalancers: [{ LoadBalancerArn } = {}] = [] } = await aws.elb.send(new DescribeLoadBalancersCommand({}));
    const { Listeners: [{ ListenerArn } = {}] = [] } = await aws.elb.send(
      new DescribeListenersCommand({ LoadBalancerArn }),
    );
    const { TargetGroups: [{ TargetGroupArn } = {}] = [] } = await aws.elb.send(
      new CreateTargetGroupCommand({ Name: 'standby', VpcId, Protocol: 'HTTP', Port: 8080 }),
    );
    await aws.elb.send(
      new ModifyListenerCommand({ ListenerArn, DefaultActions: [{ Type: 'forward', TargetGroupArn }] }),
    );
    await aws.autoScaling.send(
      new UpdateAutoScalingGroupCommand({ AutoScalingGroupName, MinSize: 0, DesiredCapacity: 0 }),
    );

    expect(await tofu.plan()).toEqual([]);
    expect(printed).toContain('security_groups = [aws_security_group.quorate_probers.id]');
  });

  it('destroys everything but the state, which quorate remove deletes', async () => {
    const tables = async () => (await aws.dynamodb.send(new ListTablesCommand({}))).TableNames;

    await tofu.apply('-destroy');

    expect([bench.lambda.functions.size, await uploaded(), await securityGroup('quorate-')]).toEqual([
      0,
      [],
      undefined,
    ]);
    expect(await tables()).toEqual(['quorate-prod-state']);
    await mustQuorate('remove', '--state', '--yes');
    expect(await tables()).toEqual([]);
  });

  it('has reached nothing but the emulator', () => {
    expect(tofu.refused).toEqual([]);
  });
});

/** The lines between the comment that contains `words` and the next comment or empty line. */
const codeAfter = (words: string, printed: string): string => {
  const code = new RegExp(`^#.*${words}.*\\n((?:[^#\\n].*\\n)+)`, 'm').exec(printed)?.[1];
  if (code === undefined) throw new Error(`no code after "${words}" in:\n${printed}`);
  return code;
};

/** Inserts code into resources, given by their type and name. */
const paste = (additions: Readonly<Record<string, string>>, text: string): string =>
  text.replaceAll(/^resource (.*) \{$/gm, (line, resource: string) => `${line}\n${additions[resource] ?? ''}`);
