/**
 * `quorate init` over the AWS wire protocol, against an unprepared fleet. test/e2e/fleet runs its script on real hosts.
 */
import { existsSync, mkdtempSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { CreateAutoScalingGroupCommand, DescribeAutoScalingGroupsCommand } from '@aws-sdk/client-auto-scaling';
import { DescribeInstancesCommand } from '@aws-sdk/client-ec2';
import {
  CreateListenerCommand,
  DescribeTagsCommand,
  DescribeTargetGroupsCommand,
} from '@aws-sdk/client-elastic-load-balancing-v2';
import { afterAll, beforeAll, describe, expect, inject, it, vi } from 'vitest';
import { createWorld, GROUP, type World } from '../../../lab/aws/world/world.ts';
import { readDeployment, readFleetsFile } from '../../../src/config/read-fleets.ts';
import { quorateAt } from '../../support/cli/cli.ts';
import { type Bench, skipWithoutMoto, startBench, until } from '../../support/region/region-fixture.ts';
import { createStack } from '../../support/region/stacks.ts';

const HOST_OUTPUT = `port=6900
service=shop.service
http=asked
health=http:8081/actuator/health
metrics=prometheus:8081/actuator/prometheus
cluster=shop
version=4.2.8
map=900 products
map=12 _web_My Shop
`;

describe.skipIf(skipWithoutMoto)('quorate init', () => {
  let bench: Bench;
  let world: World;
  const newFolder = (): string => mkdtempSync(join(inject('scratch'), 'init-'));
  const staging = newFolder();
  let changesBefore = 0;

  beforeAll(async () => {
    bench = await startBench({ concurrencyMax: 10 });
    bench.hypervisor.run = async () => ({ exitCode: 0, stdout: HOST_OUTPUT, stderr: '' });
    const healthCheck = { port: 8081, path: '/actuator/health' };
    world = await createWorld(bench.clients, { isUnprepared: true, healthCheck, stickinessS: 60 });
    const members = () => [...(bench.scaling.groups.get(GROUP)?.members.values() ?? [])];
    await until(async () => members().filter((each) => each.lifecycle === 'InService')[2]);
    vi.stubEnv('AWS_ENDPOINT_URL', bench.endpoint);
    vi.stubEnv('AWS_REGION', 'eu-central-1');
    vi.stubEnv('AWS_ACCESS_KEY_ID', 'person');
    vi.stubEnv('AWS_SECRET_ACCESS_KEY', 'x');
  });
  afterAll(async () => {
    vi.unstubAllEnvs();
    await bench?.stop();
  });

  const init = async (...args: readonly string[]) => await quorateAt({}, ['init', ...args]);
  const changes = () =>
    bench.journal
      .find({ who: 'person' })
      .slice(changesBefore)
      .filter(({ action }) => !/^(Describe|Get|List)/.test(action));
  const tagsOf = async (arn: string) =>
    (await bench.clients.elb.send(new DescribeTagsCommand({ ResourceArns: [arn] }))).TagDescriptions?.[0]?.Tags;

  it('asks only for what it cannot find, and shows the rest as a summary that can be edited', async () => {
    const folder = newFolder();
    const asked: string[] = [];
    // The second edit is invalid, and is dropped.
    const typed = ['1', 'web', '7', 'nonsense', '99', '6', 'other'];
    const ask = async (question: string): Promise<string> => {
      asked.push(question);
      if (question.includes('tags')) return 'no';
      if (question.includes('SSM command')) return 'yes';
      return asked.some((each) => each.includes('type a number')) ? (typed.shift() ?? '') : '';
    };

    const { exit, error } = await quorateAt({ ask }, ['init', folder]);

    expect(exit).toBe(0);
    expect(
      asked.slice(
        0,
        asked.findIndex((each) => each.includes('type a number')),
      ),
    ).toEqual(
      ['Auto Scaling group', 'SSM command', 'quorum is lost', 'Email'].map((words) => expect.stringContaining(words)),
    );
    expect(asked.filter((each) => each.includes('Email'))).toHaveLength(1);
    expect(error).toMatch(/^ 3 {2}systemd unit +shop\.service$/m);
    expect(error).toContain('found nonsense; allowed: such as http:8080/health');
    expect(error).toContain('found 99; allowed: 1 to 13');
    expect(readFleetsFile(join(folder, 'fleets.yml'))).toMatchObject([
      { name: 'web', member: { port: 6900, cluster: 'other' }, application: { port: 8081 } },
    ]);
    // The later tests count the changes from here.
    changesBefore = bench.journal.find({ who: 'person' }).length;
  });

  it('changes nothing in AWS without a terminal or a flag, and lists its guesses', async () => {
    const folder = newFolder();

    const { exit, out } = await init(folder);

    expect([exit, changes()]).toEqual([0, []]);
    expect(readFleetsFile(join(folder, 'fleets.yml'))).toMatchObject([
      { policy: { mode: 'shadow' }, application: { port: 8081, path: '/actuator/health' } },
    ]);
    expect(readDeployment(join(folder, 'fleets.yml'))).not.toHaveProperty('securityGroup');
    expect(out).toContain('check them under member: api-server.service, 5701, 5.x\n');
    expect(out).toContain('the cluster name is not known');
    expect(out).toContain(`ResourceId=${GROUP},`);
    expect(out).not.toContain('rehearsal');
  });

  it.each([
    [900, `new instances get a startup grace of 15 min, the health check grace period of ${GROUP}`],
    [
      60,
      `new instances get the default startup grace of 300 s, which covers the health check grace period of ${GROUP} (60 s)`,
    ],
  ])('sets no startup grace for a grace period of %i s, and says which applies', async (graceS, note) => {
    const folder = newFolder();
    const group = bench.scaling.groups.get(GROUP)!;
    const before = group.gracePeriodS;
    group.gracePeriodS = graceS;

    const { out } = await init(folder);
    group.gracePeriodS = before;

    expect(readFleetsFile(join(folder, 'fleets.yml'))[0]?.policy).not.toHaveProperty('isStartupGraceSet');
    expect(out).toContain(`note    ${note}\n`);
  });

  it('warns first that the concurrency quota of a new account is too low', async () => {
    const { error } = await init(newFolder());

    expect(error).toMatch(/^Warning: this account has 10 .* at least 126: .*reserveConcurrency/);
  });

  it('reserves no concurrency for a trial, and then does not warn', async () => {
    const folder = newFolder();

    const { error } = await init(folder, '--no-reserve-concurrency');

    expect(readDeployment(join(folder, 'fleets.yml')).reserveConcurrency).toBe(false);
    expect(error).not.toContain('Warning: this account');
  });

  it('prints Terraform, and requests no security group from the stack', async () => {
    const folder = newFolder();

    const { exit, out } = await init(folder, '--terraform', '--yes', '--no-read-host');

    expect([exit, changes()]).toEqual([0, []]);
    expect(readDeployment(join(folder, 'fleets.yml'))).not.toHaveProperty('vpc');
    expect(out).toContain(`security_group_id            = "${world.securityGroups.nodes}"`);
    expect(out).toContain('propagate_at_launch = true');
    expect(out).toContain('ignore_changes = [suspended_processes]');
  });

  it('shows one summary, and runs no script on a host, for a user who presses Enter', async () => {
    const ask = async (question: string): Promise<string> =>
      await Promise.resolve(question.includes('tags') ? 'no' : '');

    const { exit, out, error } = await quorateAt({ ask }, ['init', newFolder()]);

    expect([exit, changes(), error.match(/^Found:$/gm)?.length]).toEqual([0, [], 1]);
    expect(out).toMatch(/^ {2}opens /m);
    expect(out).not.toMatch(/^ {2}(group|networks|member) /m);
  });

  it('sets up no staging fleet without confirmation', async () => {
    const folder = newFolder();

    const unasked = await init(folder, '--staging');
    const declined = await quorateAt({ ask: async () => '' }, ['init', folder, '--staging']);

    expect([unasked.exit, declined.exit, changes()]).toEqual([2, 1, []]);
    expect(existsSync(join(folder, 'fleets.yml'))).toBe(false);
  });

  it('does not choose between two members on a host', async () => {
    const run = vi.spyOn(bench.hypervisor, 'run').mockImplementation(async (...call) => ({
      exitCode: 0,
      stdout: JSON.stringify(call).includes("wanted='5801'")
        ? 'port=5801\nowner=docker\nservice=\n'
        : 'member=5701 process\nmember=5801 docker\n',
      stderr: '',
    }));
    const [unasked, asked] = [newFolder(), newFolder()];
    const ask = async (question: string) => (question.includes('Which port') ? '5801' : '');

    const refused = await init(unasked, '--read-host');
    await quorateAt({ ask }, ['init', asked, '--read-host', '--no-tag']);
    run.mockRestore();

    expect([refused.exit, existsSync(join(unasked, 'fleets.yml'))]).toEqual([2, false]);
    expect(refused.error).toContain('5701 (process), 5801 (docker): choose one with --member-port');
    expect(readFleetsFile(join(asked, 'fleets.yml'))).toMatchObject([{ member: { port: 5801, service: null } }]);
  });

  it('writes what it discovered about a staging fleet, and tags it', async () => {
    const { exit, out } = await init(staging, '--staging', '--yes', '--email', 'a@example.com');

    expect([exit, out]).toEqual([0, expect.stringContaining('TCP 6900-6907')]);
    expect(readFleetsFile(join(staging, 'fleets.yml'))).toMatchObject([
      {
        name: 'api-staging',
        policy: { mode: 'act' },
        member: { port: 6900, service: 'shop.service', cluster: 'shop', version: '4.x' },
        memory: { format: 'prometheus', port: 8081, path: '/actuator/prometheus' },
        ingress: { nodes: world.securityGroups.nodes, balancer: world.securityGroups.balancer },
      },
    ]);
    expect(readDeployment(join(staging, 'fleets.yml'))).toMatchObject({
      stage: 'staging',
      vpc: world.vpcId,
      email: ['a@example.com'],
    });
    expect([...(bench.scaling.groups.get(GROUP)?.tags.values() ?? [])]).toEqual([
      { key: 'quorate:fleet', value: 'api-staging', propagate: true },
      { key: 'quorate:rehearsal', value: 'yes', propagate: true },
    ]);
    const Filters = [{ Name: 'tag:quorate:rehearsal', Values: ['yes'] }];
    const found = await bench.clients.ec2.send(new DescribeInstancesCommand({ Filters }));
    expect(found.Reservations?.flatMap(({ Instances = [] }) => Instances)).toHaveLength(3);
    expect(await tagsOf(world.targetGroupArn)).toEqual([{ Key: 'quorate:fleet', Value: 'api-staging' }]);
  });

  it('generates a standby that CloudFormation creates as a copy of the live group', async () => {
    const { elb, autoScaling } = bench.clients;
    const { Listeners = [] } = await elb.send(
      new CreateListenerCommand({
        LoadBalancerArn: world.loadBalancerArn,
        Protocol: 'HTTPS',
        Port: 443,
        DefaultActions: [{ Type: 'forward', TargetGroupArn: world.targetGroupArn }],
      }),
    );

    const { exit, out } = await init(staging, '--standby', '--yes');

    expect([exit, out]).toEqual([0, expect.stringContaining('ignore_changes = [default_action]')]);
    expect(out).toContain('create-vpc-endpoint');
    expect(out).toContain('"products" (900 entries), "_web_My Shop" (12 entries)');
    expect(readFleetsFile(join(staging, 'fleets.yml'))).toMatchObject([
      {
        standby: { group: `${GROUP}-standby`, cluster: 'shop-standby' },
        routing: { arn: Listeners[0]?.ListenerArn, port: 443, isSecure: true },
        sessions: { maps: ['products', '_web_My Shop'] },
        ingress: { balancer: world.securityGroups.balancer },
      },
    ]);
    expect(await tagsOf(world.listenerArn)).toEqual([{ Key: 'quorate:fleet', Value: 'api-staging' }]);
    const file = join(staging, 'standby-api-staging.yml');
    const status = await createStack(bench.endpoint, 'standby', readFileSync(file, 'utf8'));
    expect(status).toBe('CREATE_COMPLETE');
    const { AutoScalingGroups: [, standby] = [] } = await autoScaling.send(new DescribeAutoScalingGroupsCommand({}));
    expect(standby).toMatchObject({ MinSize: 0, DesiredCapacity: 0, MaxSize: 6 });
    const { TargetGroups: [copy] = [] } = await elb.send(
      new DescribeTargetGroupsCommand({ TargetGroupArns: standby?.TargetGroupARNs }),
    );
    expect(copy).toMatchObject({ Port: 8080, HealthCheckPort: '8081' });
    const balanced = bench.balancer.spec.targetGroups.find(({ arn }) => arn === copy?.TargetGroupArn);
    expect(balanced?.stickinessMs).toBe(60_000);
    expect((await init(staging, '--standby', '--yes')).error).toContain('has a standby already');
  });

  it('does not guess between two groups, or give them the same name', async () => {
    await bench.clients.autoScaling.send(
      new CreateAutoScalingGroupCommand({
        AutoScalingGroupName: 'other',
        MinSize: 1,
        MaxSize: 1,
        LaunchTemplate: { LaunchTemplateId: world.launchTemplateId },
        VPCZoneIdentifier: world.subnets.a,
      }),
    );
    await until(async () => bench.scaling.groups.get('other')?.members.size === 1);
    const before = changes();

    const unnamed = await init(newFolder(), '--staging', '--yes');
    const taken = await init(newFolder(), '--staging', '--yes', '--group', 'other');
    const renamed = await init(newFolder(), '--yes', '--group', GROUP, '--fleet', 'web');

    expect(unnamed.error).toContain('--group is required');
    expect(taken.error).toContain('is fleet api-staging already');
    expect(renamed.error).toContain('has the tag quorate:fleet=api-staging');
    expect(changes()).toEqual(before);
  });

  it.each([[[]], [['--terraform']]])(
    'adds a fleet that the probers of the deployment can reach, with %j',
    async (flags) => {
      const folder = newFolder();
      const file = join(folder, 'fleets.yml');
      await init(folder, '--group', GROUP, '--email', 'ops@example.com');
      const [first, deployment] = [readFleetsFile(file)[0], readDeployment(file)];

      const { exit, out } = await init(folder, '--group', 'other', '--fleet', 'web', ...flags);

      expect([exit, readDeployment(file)]).toEqual([0, deployment]);
      expect(readFleetsFile(file)).toEqual([
        first,
        expect.objectContaining({ name: 'web', group: 'other', ingress: { nodes: world.securityGroups.nodes } }),
      ]);
      expect(out).not.toContain('resource "aws_security_group"');
    },
  );
});
