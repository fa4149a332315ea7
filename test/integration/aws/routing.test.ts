/**
 * Reads and switches routing with the adapters on the lab's AWS emulator, mainly for routing other than an Application
 * Load Balancer.
 */
import { CreateAutoScalingGroupCommand, UpdateAutoScalingGroupCommand } from '@aws-sdk/client-auto-scaling';
import {
  CreateListenerCommand,
  CreateLoadBalancerCommand,
  CreateTargetGroupCommand,
} from '@aws-sdk/client-elastic-load-balancing-v2';
import {
  ChangeResourceRecordSetsCommand,
  CreateHostedZoneCommand,
  ListResourceRecordSetsCommand,
  type ResourceRecordSet,
  Route53Client,
} from '@aws-sdk/client-route-53';
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import { createRawCalls, type RawCalls } from '../../../lab/aws/gateway/raw-calls.ts';
import { createWorld, GROUP, STANDBY, type World } from '../../../lab/aws/world/world.ts';
import { createOtherRule } from '../../../lab/aws/world/world-balancing.ts';
import { createActuator } from '../../../src/aws/actions/actuator.ts';
import { createFailoverReader } from '../../../src/aws/actions/failover-reader.ts';
import { type AwsClients, createClients } from '../../../src/aws/sdk/clients.ts';
import type { Fleet, FleetRouting } from '../../../src/config/fleet.ts';
import type { Routing } from '../../../src/core/model/observed/failover.ts';
import type { GroupColor } from '../../../src/core/model/observed/identity.ts';
import { awsEnvironment } from '../../support/aws/listen.ts';
import { FLEET, SETTINGS } from '../../support/aws/wire-fleet.ts';
import { type Bench, clientsOf, skipWithoutMoto, startBench, until } from '../../support/region/region-fixture.ts';

const NAME = 'api.example.com';
const CLASSIC = '2012-06-01';
const clock = { nowMs: Date.now, sleep: async () => {} };

describe.skipIf(skipWithoutMoto)('routing traffic to one of two groups', () => {
  let bench: Bench;
  let world: World;
  let clients: AwsClients;
  let aws: ReturnType<typeof clientsOf>;
  let raw: RawCalls;

  beforeAll(async () => {
    bench = await startBench();
    world = await createWorld(bench.clients, { standby: {}, deregistrationDelayS: 1 });
    for (const [name, value] of Object.entries(awsEnvironment(bench.endpoint))) {
      vi.stubEnv(name, value);
    }
    clients = createClients();
    aws = clientsOf(bench);
    raw = createRawCalls(async ({ path, headers, body }) => {
      const url = new URL(path, bench.endpoint);
      const answer = await fetch(url, { method: 'POST', headers, body: body.toString() });
      return { status: answer.status, headers: {}, body: Buffer.from(await answer.text()) };
    });
  });
  afterEach(() => bench.faults.clear());
  afterAll(async () => {
    clients?.destroy();
    vi.unstubAllEnvs();
    await bench?.stop();
  });

  const createGroup = async (name: string, targetGroups: readonly string[] = []) =>
    await aws.autoScaling.send(
      new CreateAutoScalingGroupCommand({
        AutoScalingGroupName: name,
        MinSize: 0,
        MaxSize: 4,
        DesiredCapacity: 0,
        LaunchTemplate: { LaunchTemplateId: world.launchTemplateId, Version: '$Latest' },
        VPCZoneIdentifier: world.subnets.a,
        TargetGroupARNs: [...targetGroups],
      }),
    );
  const fleetOf = (prefix: string, routing: FleetRouting): Fleet => ({
    ...FLEET,
    group: `${prefix}-blue`,
    application: { port: 8080, path: '/' },
    standby: { group: `${prefix}-green`, cluster: 'green' },
    routing,
  });
  const read = async (fleet: Fleet): Promise<Routing | string> => {
    const reader = createFailoverReader({ fleet, settings: SETTINGS, clients, clock });
    const reading = await reader!.routing(AbortSignal.timeout(10_000));
    return reading.ok ? reading.value : reading.error;
  };
  const switchTo = async (fleet: Fleet, side: GroupColor): Promise<string> => {
    const actuator = createActuator({ fleet, settings: SETTINGS, clients, clock });
    const act = { kind: 'switch', side } as const;
    return (await actuator.perform(act, 'blue', AbortSignal.timeout(10_000))).outcome;
  };
  const routingTo = (side: GroupColor): Routing => ({ side, preview: null });
  /**
   * Retries the traffic switch until the routing shows it, as the controller does, because on a busy machine a reply
   * may miss its deadline.
   */
  const untilRoutedTo = async (fleet: Fleet, side: GroupColor): Promise<void> => {
    await until(async () => {
      await switchTo(fleet, side);
      const seen = await read(fleet);
      return typeof seen !== 'string' && seen.side === side;
    });
    expect(await read(fleet)).toEqual(routingTo(side));
  };

  it('an Application Load Balancer also switches the other rules that forward to the old group', async () => {
    const { listenerArn: arn, targetGroupArn: blue, adminGroupArn: blueAdmin } = world;
    const { targetGroupArn: green, adminGroupArn: greenAdmin } = world.standby!;
    await createOtherRule(bench.clients, arn, blue);
    const routing = { kind: 'application', arn, port: 80, isSecure: false } as const;
    const standby = { group: STANDBY, cluster: 'green' };
    const fleet = { ...fleetOf('api', routing), name: 'api', group: GROUP, standby };
    const forwardTargets = () => bench.rules().map(({ forward }) => forward[0]?.targetGroupArn);
    await untilRoutedTo(fleet, 'green');
    expect(forwardTargets()).toEqual([green, green, greenAdmin]);
    await untilRoutedTo(fleet, 'blue');
    expect(forwardTargets()).toEqual([blue, blue, blueAdmin]);
  });

  describe('a listener of a Network Load Balancer', () => {
    let fleet: Fleet;

    beforeAll(async () => {
      const targetGroup = async (Name: string): Promise<string> => {
        const { TargetGroups } = await aws.elb.send(
          new CreateTargetGroupCommand({ Name, Protocol: 'TCP', Port: 8080, VpcId: world.vpcId }),
        );
        return TargetGroups![0]!.TargetGroupArn!;
      };
      const [blue, green] = [await targetGroup('net-blue'), await targetGroup('net-green')];
      await createGroup('net-blue', [blue]);
      await createGroup('net-green', [green]);
      const { LoadBalancers } = await aws.elb.send(
        new CreateLoadBalancerCommand({
          Name: 'net',
          Type: 'network',
          Subnets: [world.subnets.a],
        }),
      );
      const { Listeners } = await aws.elb.send(
        new CreateListenerCommand({
          LoadBalancerArn: LoadBalancers![0]!.LoadBalancerArn,
          Protocol: 'TCP',
          Port: 80,
          DefaultActions: [{ Type: 'forward', TargetGroupArn: blue }],
        }),
      );
      fleet = fleetOf('net', { kind: 'network', arn: Listeners![0]!.ListenerArn! });
    });

    it('routes to one group, then to the other, and back', async () => {
      expect(await read(fleet)).toEqual(routingTo('blue'));
      await untilRoutedTo(fleet, 'green');
      expect(await switchTo(fleet, 'green')).toBe('done');
      await untilRoutedTo(fleet, 'blue');
    });

    it('shows the result of a change whose reply was lost', async () => {
      bench.faults.add({ action: 'ModifyListener', kind: 'lost-reply', count: 1 });
      expect(await switchTo(fleet, 'green')).toBe('unknown');
      expect(await read(fleet)).toEqual(routingTo('green'));
      await untilRoutedTo(fleet, 'blue');
    });
  });

  describe('a Classic Load Balancer', () => {
    const fleet = fleetOf('classic', { kind: 'classic', balancer: 'web' });
    const registered = async (): Promise<number> => {
      const named = { Version: CLASSIC, 'LoadBalancerNames.member.1': 'web' };
      const answer = await raw.query('elasticloadbalancing', 'DescribeLoadBalancers', named);
      return JSON.stringify(answer).match(/"InstanceId"/g)?.length ?? 0;
    };
    const scale = async (name: string, DesiredCapacity: number) =>
      await aws.autoScaling.send(new UpdateAutoScalingGroupCommand({ AutoScalingGroupName: name, DesiredCapacity }));

    beforeAll(async () => {
      await raw.query('elasticloadbalancing', 'CreateLoadBalancer', {
        Version: CLASSIC,
        LoadBalancerName: 'web',
        'AvailabilityZones.member.1': 'eu-central-1a',
        'Listeners.member.1.Protocol': 'HTTP',
        'Listeners.member.1.LoadBalancerPort': '80',
        'Listeners.member.1.InstancePort': '8080',
      });
      await createGroup('classic-blue');
      await createGroup('classic-green');
      await scale('classic-blue', 1);
      await scale('classic-green', 2);
    });

    it('routes to neither group while it is attached to none', async () => {
      expect(await read(fleet)).toEqual({ side: null, preview: null, isHalf: true });
    });

    it('routes to the instances of one group, then to those of the other, including new ones', async () => {
      await untilRoutedTo(fleet, 'blue');
      await until(async () => (await registered()) === 1);
      await untilRoutedTo(fleet, 'green');
      await until(async () => (await registered()) === 2);
      await scale('classic-green', 3);
      await until(async () => (await registered()) === 3);
    });

    it('resumes a partial switch when the second of its two calls failed or its reply was lost', async () => {
      bench.faults.add({ action: 'AttachLoadBalancers', kind: 'error', count: 1 });
      expect(await switchTo(fleet, 'blue')).toBe('unknown');
      expect(await read(fleet)).toEqual({ side: null, preview: null, isHalf: true });
      bench.faults.add({ action: 'AttachLoadBalancers', kind: 'lost-reply', count: 1 });
      expect(await switchTo(fleet, 'blue')).toBe('unknown');
      expect(await read(fleet)).toEqual(routingTo('blue'));
    });

    it('does not start the second step before the first is confirmed', async () => {
      bench.faults.add({ action: 'DetachLoadBalancers', kind: 'lost-reply', count: 1 });
      expect(await switchTo(fleet, 'green')).toBe('unknown');
      expect(await read(fleet)).toMatchObject({ isHalf: true });
      await untilRoutedTo(fleet, 'green');
    });
  });

  describe('weighted records of Route 53', () => {
    let zone: string;
    let route53: Route53Client;
    const fleet = (): Fleet => fleetOf('api', { kind: 'record', zone, name: NAME, type: 'CNAME' });
    const record = (SetIdentifier: string, Weight: number | undefined): ResourceRecordSet => ({
      Name: NAME,
      Type: 'CNAME',
      SetIdentifier,
      Weight,
      TTL: 60,
      ResourceRecords: [{ Value: `${SetIdentifier}.example.com` }],
    });
    const change = async (Action: 'UPSERT' | 'DELETE', ...records: readonly ResourceRecordSet[]) =>
      await route53.send(
        new ChangeResourceRecordSetsCommand({
          HostedZoneId: zone,
          ChangeBatch: {
            Changes: records.map((ResourceRecordSet) => ({ Action, ResourceRecordSet })),
          },
        }),
      );
    const records = async () => {
      const list = new ListResourceRecordSetsCommand({ HostedZoneId: zone });
      const { ResourceRecordSets = [] } = await route53.send(list);
      return ResourceRecordSets.filter(({ Type }) => Type === 'CNAME');
    };

    beforeAll(async () => {
      // This client lacks the adapters' deadlines, because moto's first call to a service is slow.
      route53 = new Route53Client({});
      const { HostedZone } = await route53.send(
        new CreateHostedZoneCommand({ Name: 'example.com', CallerReference: 'test' }),
      );
      zone = HostedZone!.Id!.replace('/hostedzone/', '');
      await change('UPSERT', record('blue', 1), record('green', 0), {
        ...record('other', undefined),
        Name: 'zebra.example.com',
        SetIdentifier: undefined,
      });
    });

    it('route to one group, then to the other, and only their weights change', async () => {
      expect(await read(fleet())).toEqual(routingTo('blue'));
      const before = await records();
      await untilRoutedTo(fleet(), 'green');
      const withoutWeight = (each: ResourceRecordSet) => ({ ...each, Weight: null });
      expect((await records()).map(withoutWeight)).toEqual(before.map(withoutWeight));
      await untilRoutedTo(fleet(), 'blue');
    });

    it('route to neither group when both or neither have a weight', async () => {
      await change('UPSERT', record('blue', 1), record('green', 9));
      expect(await read(fleet())).toEqual({ side: null, preview: null });
      await change('UPSERT', record('blue', 0), record('green', 0));
      expect(await read(fleet())).toEqual({ side: null, preview: null });
      await change('UPSERT', record('blue', 1));
    });

    it('must be exactly two, otherwise the active group is unknown', async () => {
      await change('UPSERT', record('red', 1));
      expect(await read(fleet())).toContain('is not the name of two records');
      expect(await switchTo(fleet(), 'green')).toBe('failed');
      await change('DELETE', record('red', 1));
      expect(await read(fleet())).toEqual(routingTo('blue'));
    });

    it('must have no health checks, with which Route 53 would fail back on its own', async () => {
      await change('UPSERT', { ...record('blue', 1), HealthCheckId: 'a-check' });
      expect(await read(fleet())).toContain('has a record with a health check');
      expect(await switchTo(fleet(), 'green')).toBe('failed');
    });
  });
});
