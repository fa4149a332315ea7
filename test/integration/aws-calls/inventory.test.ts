import { beforeEach, describe, expect, it } from 'vitest';
import { createInventory } from '../../../src/aws/inventory/inventory.ts';
import type { Clock } from '../../../src/controller/ports.ts';
import { useWire } from '../../support/aws/use-wire.ts';
import {
  A,
  agentsJson,
  B,
  BLUE,
  C,
  FLEET,
  GREEN,
  goodAnswers,
  groupXml,
  healthXml,
  IDS,
  instancesXml,
  instanceXml,
  LAUNCHED_AT,
} from '../../support/aws/wire-fleet.ts';
import { ec2Error, jsonError } from '../../support/aws/wire-server.ts';

const { clients, inputsOf, answer } = useWire(goodAnswers);

let nowMs = 0;
const clock: Clock = { nowMs: () => nowMs, sleep: async () => {} };
beforeEach(() => {
  nowMs = 1_000;
});

const reader = () => createInventory({ fleet: FLEET, clock, clients: clients() });
const read = async () => await reader().read('blue', AbortSignal.timeout(10_000));

describe('the inventory', () => {
  it('returns the group, instances, targets, agents and load balancer in one value', async () => {
    const instance = (instanceId: string, zone: string, agentOnline: boolean) => ({
      instanceId,
      address: `10.0.${IDS.indexOf(instanceId) + 1}.4`,
      zone,
      ec2State: 'running',
      lifecycle: 'InService',
      launchedAtMs: Date.parse(LAUNCHED_AT),
      tagged: true,
      target: 'healthy',
      agentOnline,
      impairments: [],
    });
    expect(await read()).toEqual({
      ok: true,
      value: {
        readAtMs: 1_000,
        groupTagged: true,
        desired: 3,
        max: 4,
        min: 3,
        hasTargetGroup: true,
        suspended: [],
        otherActors: [],
        departed: [],
        instances: [
          instance(A, 'eu-central-1a', true),
          instance(B, 'eu-central-1b', false),
          instance(C, 'eu-central-1c', false),
        ],
        balancerAddresses: ['10.0.1.250', '10.0.2.250'],
      },
    });
  });

  it('finds the balancer by the description and VPC of its network interfaces', async () => {
    await read();
    expect(inputsOf('DescribeNetworkInterfaces')[0]).toMatchObject({
      'Filter.1.Name': 'description',
      'Filter.1.Value.1': 'ELB app/web/50dc6c495c0c9188',
      'Filter.2.Name': 'vpc-id',
      'Filter.2.Value.1': 'vpc-1',
    });
  });

  it('reads every page of the instances', async () => {
    answer({
      DescribeInstances: [instancesXml([instanceXml(A)], 'page-2'), instancesXml([instanceXml(B), instanceXml(C)])],
    });
    expect(await read()).toMatchObject({
      ok: true,
      value: { instances: IDS.map((instanceId) => ({ instanceId })) },
    });
    const pages = inputsOf('DescribeInstances');
    expect(pages.map((input) => input['NextToken'])).toEqual([undefined, 'page-2']);
  });

  it("keeps a second interface's primary address, however many addresses the first has", async () => {
    const at = (address: string, isPrimary: boolean): string =>
      `<item><privateIpAddress>${address}</privateIpAddress><primary>${isPrimary}</primary></item>`;
    const pods = Array.from({ length: 30 }, (_, n) => at(`10.0.1.${100 + n}`, false)).join('');
    const interfaces = [pods, at('10.9.0.4', true)].map(
      (items) => `<item><privateIpAddressesSet>${items}</privateIpAddressesSet></item>`,
    );
    const more = `<networkInterfaceSet>${interfaces.join('')}</networkInterfaceSet>`;
    answer({ DescribeInstances: instancesXml([instanceXml(A) + more, instanceXml(B), instanceXml(C)]) });
    const reading = await read();
    expect(reading.ok && reading.value.instances[0]?.otherAddresses).toContain('10.9.0.4');
  });

  it('returns every address that EC2 assigns to an instance', async () => {
    const at = (address: string, more = ''): string =>
      `<item><privateIpAddress>${address}</privateIpAddress>${more}</item>`;
    const open = '<association><publicIp>54.1.2.3</publicIp></association>';
    const ofInterface = (...items: string[]): string =>
      `<item><privateIpAddressesSet>${items.join('')}</privateIpAddressesSet></item>`;
    const interfaces = [ofInterface(at('10.0.1.4', open), at('10.0.1.9')), ofInterface(at('10.9.0.4'))];
    const more = `<ipAddress>54.1.2.3</ipAddress><networkInterfaceSet>${interfaces.join('')}</networkInterfaceSet>`;
    answer({
      DescribeInstances: instancesXml([instanceXml(A) + more, instanceXml(B), instanceXml(C)]),
    });
    const reading = await read();
    expect(reading.ok && reading.value.instances.map((each) => each.otherAddresses)).toEqual([
      ['54.1.2.3', '10.0.1.9', '10.9.0.4'],
      undefined,
      undefined,
    ]);
  });

  it('reports which instances Auto Scaling has marked unhealthy, and whether it uses ELB health checks', async () => {
    const plain = groupXml();
    if (typeof plain === 'string') throw new Error('a reply without a body');
    const body = plain.body
      .replace('<HealthStatus>Healthy<', '<HealthStatus>Unhealthy<')
      .replace('<HealthCheckType>EC2<', '<HealthCheckType>EC2,ELB<');
    answer({ DescribeAutoScalingGroups: { ...plain, body } });
    const reading = await read();
    expect(reading).toMatchObject({ ok: true, value: { isCheckedByBalancer: true } });
    expect(reading.ok && reading.value.instances.map(({ isMarkedUnhealthy }) => isMarkedUnhealthy)).toEqual([
      true,
      undefined,
      undefined,
    ]);
  });

  it('takes the worst state over several target groups', async () => {
    answer({ DescribeAutoScalingGroups: groupXml({ targetGroups: [BLUE, GREEN] }) });
    answer({
      DescribeTargetHealth: [
        healthXml({ [A]: 'healthy', [B]: 'healthy', [C]: 'unhealthy.draining' }),
        healthXml({ [A]: 'healthy', [B]: 'unhealthy' }),
      ],
    });
    const reading = await read();
    expect(reading.ok && reading.value.instances.map(({ target }) => target)).toEqual([
      'healthy',
      'unhealthy',
      'draining',
    ]);
  });

  it('finds target groups that were attached as traffic sources', async () => {
    const more = `<TrafficSources><member><Identifier>${GREEN}</Identifier><Type>elbv2</Type></member></TrafficSources>`;
    answer({ DescribeAutoScalingGroups: groupXml({ targetGroups: [], more }) });
    await read();
    expect(inputsOf('DescribeTargetHealth')[0]).toMatchObject({
      TargetGroupArn: GREEN,
    });
  });

  it('reports a target as unread if its state is not recognized, and as unknown if it is not registered', async () => {
    answer({ DescribeTargetHealth: healthXml({ [A]: 'levitating' }) });
    const reading = await read();
    expect(reading.ok && reading.value.instances.map(({ target }) => target)).toEqual(['unread', 'unknown', 'unknown']);
  });

  it('reports a missing opt-in tag as a fact, not an error', async () => {
    answer({ DescribeAutoScalingGroups: groupXml({ tag: 'another-fleet' }) });
    expect(await read()).toMatchObject({ ok: true, value: { groupTagged: false } });
  });

  it('keeps an instance whose address EC2 has released', async () => {
    const state = '<instanceState><code>48</code><name>terminated</name></instanceState>';
    answer({
      DescribeInstances: instancesXml([instanceXml(A, state), instanceXml(B), instanceXml(C)]),
    });
    const reading = await read();
    expect(reading.ok && reading.value.instances[0]).toMatchObject({
      ec2State: 'terminated',
      address: '',
    });
  });

  it('lists terminated instances that the group no longer lists', async () => {
    const state = (code: number, name: string): string =>
      `<instanceState><code>${code}</code><name>${name}</name></instanceState>`;
    const listed = IDS.map((id) => instanceXml(id));
    const others = [
      instanceXml('i-000000000000000d1', state(48, 'terminated')),
      instanceXml('i-000000000000000d2', state(32, 'shutting-down')),
    ];
    answer({ DescribeInstances: instancesXml([...listed, ...others]) });
    const reading = await read();
    expect(reading.ok && reading.value.departed).toEqual(['i-000000000000000d1']);
    expect(reading.ok && reading.value.instances).toHaveLength(3);
  });

  it('works without SSM, because the agent status is optional', async () => {
    answer({ DescribeInstanceInformation: jsonError('AccessDeniedException', 'no') });
    const reading = await read();
    expect(reading.ok && reading.value.instances.map(({ agentOnline }) => agentOnline)).toEqual([null, null, null]);
  });

  it('is not blocked by an unresponsive SSM', async () => {
    answer({ DescribeInstanceInformation: 'silent' });
    expect(await read()).toMatchObject({ ok: true });
  });

  it('retries after being throttled once', async () => {
    answer({
      DescribeInstances: [
        ec2Error('RequestLimitExceeded', 'Request limit exceeded.', 503),
        instancesXml(IDS.map((id) => instanceXml(id))),
      ],
    });
    expect(await read()).toMatchObject({ ok: true });
  });
});

describe('a group of 120 instances', () => {
  const ids = Array.from({ length: 120 }, (_, index) => `i-${`${index}`.padStart(17, '0')}`);

  it('has its agents queried 50 at a time', async () => {
    answer({ DescribeAutoScalingGroups: groupXml({ ids }) });
    answer({ DescribeInstances: instancesXml(ids.map((id) => instanceXml(id))) });
    answer({
      DescribeInstanceInformation: agentsJson(Object.fromEntries(ids.map((id) => [id, 'Online']))),
    });
    const reading = await read();
    expect(reading.ok && reading.value.instances.filter((one) => one.agentOnline)).toHaveLength(120);
    expect(inputsOf('DescribeInstanceInformation')).toHaveLength(3);
  });
});
