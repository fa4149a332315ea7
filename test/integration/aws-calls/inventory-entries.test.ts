/** AWS responses with one unusable entry. Only that entry is lost, never the whole inventory. */
import { describe, expect, it } from 'vitest';
import { createInventory } from '../../../src/aws/inventory/inventory.ts';
import { useWire } from '../../support/aws/use-wire.ts';
import {
  A,
  B,
  BLUE,
  C,
  FLEET,
  GREEN,
  goodAnswers,
  groupXml,
  healthXml,
  instancesXml,
  instanceXml,
} from '../../support/aws/wire-fleet.ts';
import { ec2Error, htmlError, type WireAnswer, xml, xmlError } from '../../support/aws/wire-server.ts';

const { clients, inputsOf, answer } = useWire(goodAnswers);
const clock = { nowMs: () => 1_000, sleep: async () => {} };
const read = async (known?: readonly string[]) => {
  const reader = createInventory({ fleet: FLEET, clock, clients: clients() });
  const reading = await reader.read('blue', AbortSignal.timeout(10_000), known);
  if (!reading.ok) throw new Error(reading.error);
  return reading.value;
};
const idsOf = ({ instances }: Awaited<ReturnType<typeof read>>) => instances.map(({ instanceId }) => instanceId);

const TERMINATED = '<instanceState><code>48</code><name>terminated</name></instanceState>';
const untagged = instanceXml(C, TERMINATED).replace(/<tagSet>.*<\/tagSet>/, '');
const twoOfThree = instancesXml([instanceXml(A), instanceXml(B)]);

describe('an instance that the group no longer lists', () => {
  const detached = instanceXml(C).replace(/<tagSet>.*<\/tagSet>/, '');
  it.each([
    ['still runs: it was detached', instancesXml([detached]), { outside: [C], departed: [] }],
    ['has terminated', instancesXml([untagged]), { departed: [C] }],
    ['has forgotten', instancesXml([]), { departed: [] }],
    ['gives no answer about', ec2Error('UnauthorizedOperation', 'no', 403), { unread: [C] }],
  ])('is looked up by ID: EC2 case "%s"', async (_name, second, expected) => {
    answer({
      DescribeAutoScalingGroups: groupXml({ ids: [A, B] }),
      DescribeInstances: [twoOfThree, second],
    });
    const { outside, unread, departed } = await read([A, B, C]);
    expect({ outside, unread, departed }).toEqual({
      outside: undefined,
      unread: undefined,
      departed: [],
      ...expected,
    });
  });
});

describe('an instance that an operator has detached', () => {
  const ofNoGroup = instanceXml(C).replace(/<item><key>aws:autoscaling:groupName<.*?<\/item>/, '');
  it("can still be evicted by command while it has the fleet's tag", async () => {
    answer({
      DescribeAutoScalingGroups: groupXml({ ids: [A, B] }),
      DescribeInstances: [twoOfThree, instancesXml([ofNoGroup])],
    });
    const { instances, outside } = await read([A, B, C]);
    expect(outside).toBeUndefined();
    expect(instances[2]).toMatchObject({ instanceId: C, lifecycle: 'Detached', tagged: true });
  });

  it('is not confused with one that a response omits but that Auto Scaling still owns', async () => {
    const left = instanceXml(C).replace(
      '<tagSet>',
      '<tagSet><item><key>aws:autoscaling:groupName</key><value>api</value></item>',
    );
    answer({
      DescribeAutoScalingGroups: groupXml({ ids: [A, B] }),
      DescribeInstances: [twoOfThree, instancesXml([left])],
    });
    expect((await read([A, B, C])).outside).toEqual([C]);
  });
});

describe("an instance that EC2 does not find by the group's tags", () => {
  it('is looked up by ID, because a terminated instance loses its tags while Auto Scaling waits for a hook', async () => {
    answer({
      DescribeAutoScalingGroups: groupXml({ lifecycles: { [C]: 'Terminating:Wait' } }),
      DescribeInstances: [twoOfThree, instancesXml([untagged])],
    });
    expect((await read()).instances[2]).toMatchObject({ instanceId: C, ec2State: 'terminated' });
    expect(inputsOf('DescribeInstances')[1]).toMatchObject({
      'Filter.1.Name': 'instance-id',
      'Filter.1.Value.1': C,
    });
  });

  it.each(['Terminating:Wait', 'Standby'])(
    'counts as gone when EC2 no longer knows it and it was %s',
    async (lifecycle) => {
      answer({
        DescribeAutoScalingGroups: groupXml({ lifecycles: { [C]: lifecycle } }),
        DescribeInstances: twoOfThree,
      });
      const inventory = await read();
      expect(idsOf(inventory)).toEqual([A, B]);
      expect(inventory.unread).toBeUndefined();
    },
  );

  it.each(['InService', 'Pending'])('is reported as unread while it is %s', async (lifecycle) => {
    answer({
      DescribeAutoScalingGroups: groupXml({ lifecycles: { [C]: lifecycle } }),
      DescribeInstances: twoOfThree,
    });
    const inventory = await read();
    expect(idsOf(inventory)).toEqual([A, B]);
    expect(inventory.unread).toEqual([C]);
  });

  it('does not count as gone when the EC2 lookup fails', async () => {
    answer({
      DescribeAutoScalingGroups: groupXml({ lifecycles: { [C]: 'Terminating:Wait' } }),
      DescribeInstances: [twoOfThree, ec2Error('UnauthorizedOperation', 'no', 403)],
    });
    expect((await read()).unread).toEqual([C]);
  });
});

it('an instance that has no address yet is reported as unread', async () => {
  const bare = instanceXml(C).replace(/<privateIpAddress>.*<\/privateIpAddress>/, '');
  answer({ DescribeInstances: instancesXml([instanceXml(A), instanceXml(B), bare]) });
  const inventory = await read();
  expect(idsOf(inventory)).toEqual([A, B]);
  expect(inventory.unread).toEqual([C]);
});

describe('a target group', () => {
  const notFoundError = xmlError('TargetGroupNotFound', 'One or more target groups not found');

  it('that was deleted but is still attached gives no evidence about any instance', async () => {
    answer({
      DescribeAutoScalingGroups: groupXml({ targetGroups: [GREEN, BLUE] }),
      DescribeTargetHealth: [notFoundError, healthXml({ [A]: 'healthy', [B]: 'unhealthy' })],
      DescribeTargetGroups: notFoundError,
    });
    const { instances, balancerAddresses } = await read();
    expect(instances.map(({ target }) => target)).toEqual(['healthy', 'unhealthy', 'unknown']);
    expect(balancerAddresses).toEqual([]);
  });

  it('that no load balancer uses is ignored when another one is in use', async () => {
    const idle = healthXml({ [A]: 'unused', [B]: 'unused', [C]: 'unused' }, 'Target.NotInUse');
    answer({
      DescribeAutoScalingGroups: groupXml({ targetGroups: [GREEN, BLUE] }),
      DescribeTargetHealth: [idle, healthXml({ [A]: 'healthy', [B]: 'healthy', [C]: 'initial' })],
    });
    expect((await read()).instances.map(({ target }) => target)).toEqual(['healthy', 'healthy', 'initial']);
  });

  it('makes a target silent only if its checks time out in the other target groups too', async () => {
    answer({
      DescribeAutoScalingGroups: groupXml({ targetGroups: [GREEN, BLUE] }),
      DescribeTargetHealth: [
        healthXml({ [A]: 'unhealthy', [B]: 'unhealthy' }, 'Target.Timeout'),
        healthXml({ [A]: 'unhealthy' }, 'Target.Timeout'),
      ],
    });
    expect((await read()).instances.map(({ isTargetSilent }) => isTargetSilent)).toEqual([true, undefined, undefined]);
  });

  it('that is being detached does not hide that another one sends traffic', async () => {
    answer({
      DescribeAutoScalingGroups: groupXml({ targetGroups: [GREEN, BLUE] }),
      DescribeTargetHealth: [
        healthXml({ [A]: 'draining', [B]: 'draining', [C]: 'healthy' }),
        healthXml({ [A]: 'healthy', [B]: 'unhealthy', [C]: 'healthy' }),
      ],
    });
    expect((await read()).instances.map(({ isPartlyRouted }) => isPartlyRouted)).toEqual([true, undefined, undefined]);
  });

  it('with an unusable response leaves its targets unread', async () => {
    answer({ DescribeTargetHealth: htmlError });
    expect((await read()).instances.map(({ target }) => target)).toEqual(['unread', 'unread', 'unread']);
  });
});

describe("the load balancer's addresses", () => {
  it.each<[string, WireAnswer]>([
    ['DescribeTargetGroups', xmlError('Throttling', 'Rate exceeded')],
    ['DescribeTargetGroups', htmlError],
    ['DescribeNetworkInterfaces', ec2Error('RequestLimitExceeded', 'slow down', 503)],
    ['DescribeNetworkInterfaces', 'silent'],
  ])('are unknown, rather than empty, when %s fails', async (action, reply) => {
    answer({ [action]: reply });
    const inventory = await read();
    expect(idsOf(inventory)).toEqual([A, B, C]);
    expect(inventory.balancerAddresses).toBeNull();
    expect(inventory.mayRegisterSlowly).toBe(true);
  });

  it.each([
    ['app', undefined],
    ['net', true],
  ])('include whether a load balancer of kind %s registers targets slowly', async (kind, isSlow) => {
    const arn = `arn:aws:elasticloadbalancing:eu-central-1:123456789012:loadbalancer/${kind}/api/0a`;
    const groups = `<TargetGroups><member><LoadBalancerArns><member>${arn}</member></LoadBalancerArns></member></TargetGroups>`;
    answer({ DescribeTargetGroups: xml('DescribeTargetGroups', groups) });

    expect((await read()).mayRegisterSlowly).toBe(isSlow);
  });

  it("include the longest times of the target groups' health checks", async () => {
    const group = (intervalS: number, timeoutS: number, healthy: number, unhealthy: number) =>
      `<member><HealthCheckIntervalSeconds>${intervalS}</HealthCheckIntervalSeconds><HealthCheckTimeoutSeconds>${timeoutS}</HealthCheckTimeoutSeconds><HealthyThresholdCount>${healthy}</HealthyThresholdCount><UnhealthyThresholdCount>${unhealthy}</UnhealthyThresholdCount></member>`;
    const groups = `<TargetGroups>${group(30, 5, 5, 2)}${group(10, 8, 2, 7)}</TargetGroups>`;
    answer({ DescribeTargetGroups: xml('DescribeTargetGroups', groups) });

    expect(await read()).toMatchObject({
      healthCheckTimeoutMs: 8_000,
      healthCheckRecoveryMs: 120_000,
      healthCheckDetectionMs: 70_000,
    });
  });
});
