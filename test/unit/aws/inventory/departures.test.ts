import { describe, expect, it } from 'vitest';
import { createInventory } from '../../../../src/aws/inventory/inventory.ts';
import type { Inventory } from '../../../../src/core/model/observed/inventory.ts';
import { useWire } from '../../../support/aws/use-wire.ts';
import {
  A,
  attributesXml,
  BLUE,
  FLEET,
  GREEN,
  goodAnswers,
  groupXml,
  refreshesXml,
} from '../../../support/aws/wire-fleet.ts';
import { type WireAnswer, xml, xmlError } from '../../../support/aws/wire-server.ts';

const { clients, inputsOf, answer } = useWire(goodAnswers);

const NOW_MS = Date.parse('2026-11-23T10:00:00Z');
const clock = { nowMs: () => NOW_MS, sleep: async () => {} };

const reader = (): (() => Promise<Inventory>) => {
  const inventory = createInventory({ fleet: FLEET, clock, clients: clients() });
  return async () => {
    const reading = await inventory.read('blue', AbortSignal.timeout(10_000));
    if (!reading.ok) throw new Error(reading.error);
    return reading.value;
  };
};

describe('the active instance refresh', () => {
  const refreshXml = (more: string, status: string = 'InProgress'): WireAnswer =>
    xml(
      'DescribeInstanceRefreshes',
      `<InstanceRefreshes><member><InstanceRefreshId>r-7</InstanceRefreshId><Status>${status}</Status>${more}</member></InstanceRefreshes>`,
    );
  const own = (seconds: number): string => `<Preferences><InstanceWarmup>${seconds}</InstanceWarmup></Preferences>`;
  const standard = (seconds: number): string => `<DefaultInstanceWarmup>${seconds}</DefaultInstanceWarmup>`;

  it('includes its start time and what a cancel command needs', async () => {
    const start = '<StartTime>2026-11-23T09:59:00Z</StartTime>';
    answer({ DescribeInstanceRefreshes: refreshXml(start + own(45)) });
    expect((await reader()()).refresh).toEqual({
      id: 'r-7',
      group: FLEET.group,
      region: 'eu-central-1',
      isAdvancing: true,
      startedAtMs: NOW_MS - 60_000,
      warmupMs: 45_000,
    });
  });

  const healthy = (element: string, [min, max]: readonly number[]): string =>
    min === undefined
      ? ''
      : `<${element}><MinHealthyPercentage>${min}</MinHealthyPercentage><MaxHealthyPercentage>${max}</MaxHealthyPercentage></${element}>`;

  it.each([
    [[50, 100], [], undefined],
    [[100, 110], [], undefined],
    [[33, 100], [], { size: 2, staying: 1 }],
    [[0, 100], [100, 110], { size: 3, staying: 0 }],
    [[], [100, 200], { size: 3, staying: 3 }],
    [[], [-1, -1], undefined],
  ])('with the percentages %j and the maintenance policy %j has the batch %j', async (preferences, policy, batch) => {
    answer({
      DescribeInstanceRefreshes: refreshXml(healthy('Preferences', preferences)),
      DescribeAutoScalingGroups: groupXml({ more: healthy('InstanceMaintenancePolicy', policy) }),
    });
    expect((await reader()()).refresh?.batch).toEqual(batch);
  });

  it.each([
    [10, '', undefined],
    [11, '', { size: 2, staying: 11 }],
    [20, '', { size: 2, staying: 18 }],
    [11, '<Preferences><MinHealthyPercentage>90</MinHealthyPercentage></Preferences>', undefined],
  ])(
    'of %i instances allows for launchBeforeTerminate unless it has percentages: "%s"',
    async (desired, preferences, batch) => {
      answer({ DescribeInstanceRefreshes: refreshXml(preferences), DescribeAutoScalingGroups: groupXml({ desired }) });
      expect((await reader()()).refresh?.batch).toEqual(batch);
    },
  );

  it('tells when its rollback began, and that it replaces root volumes', async () => {
    const rollback = '<RollbackDetails><RollbackStartTime>2026-11-23T09:59:00Z</RollbackStartTime></RollbackDetails>';
    const more = `${rollback}<Strategy>ReplaceRootVolume</Strategy>`;
    answer({ DescribeInstanceRefreshes: refreshXml(more, 'RollbackInProgress') });
    expect((await reader()()).refresh).toMatchObject({ rollbackAtMs: NOW_MS - 60_000, replacesRootVolume: true });
  });

  it.each([
    ['its own', own(0), standard(120), 0],
    ["the group's default", '', standard(120), 120_000],
    ['a default of zero', '', standard(0), 0],
    ['the grace period', '', '', 300_000],
    ['the grace period once the default is removed', '', standard(-1), 300_000],
  ])('takes as its warm-up %s', async (_, preferences, group, warmupMs) => {
    answer({
      DescribeInstanceRefreshes: refreshXml(preferences),
      DescribeAutoScalingGroups: groupXml({
        more: `${group}<HealthCheckGracePeriod>300</HealthCheckGracePeriod>`,
      }),
    });
    expect((await reader()()).refresh?.warmupMs).toBe(warmupMs);
  });

  it.each([
    ['Pending', true],
    ['InProgress', true],
    ['Cancelling', false],
    ['RollbackInProgress', true],
    ['Baking', false],
  ])('that is %s advances: %s', async (status, isAdvancing) => {
    answer({ DescribeInstanceRefreshes: refreshesXml([status, 0], ['Successful', 100]) });
    expect((await reader()()).refresh).toMatchObject({ isAdvancing, startedAtMs: NOW_MS });
  });

  it.each([
    ['is over', refreshesXml(['Cancelled', 33])],
    ['cannot be read', xmlError('AccessDenied', 'no', 403)],
  ])('is absent when it %s', async (_, wire) => {
    answer({ DescribeInstanceRefreshes: wire });
    expect(await reader()()).not.toHaveProperty('refresh');
  });
});

describe('the deregistration delay', () => {
  const delayXml = (seconds: number): WireAnswer => attributesXml({ 'deregistration_delay.timeout_seconds': seconds });
  const terminating = (...targetGroups: readonly string[]): WireAnswer =>
    groupXml({ targetGroups, lifecycles: { [A]: 'Terminating' } });

  it('is read only once an instance is terminating, so that it is current then', async () => {
    const read = reader();
    answer({ DescribeTargetGroupAttributes: delayXml(300) });
    expect(await read()).not.toHaveProperty('deregistrationDelayMs');
    answer({ DescribeAutoScalingGroups: terminating(BLUE), DescribeTargetGroupAttributes: delayXml(60) });
    expect((await read()).deregistrationDelayMs).toBe(60_000);
  });

  it('is the longest of the target groups, and is read once', async () => {
    answer({
      DescribeAutoScalingGroups: terminating(BLUE, GREEN),
      DescribeTargetGroupAttributes: ({ TargetGroupArn }) => delayXml(TargetGroupArn === BLUE ? 20 : 90),
    });
    const read = reader();
    expect((await read()).deregistrationDelayMs).toBe(90_000);
    const calls = inputsOf('DescribeTargetGroupAttributes').length;
    expect((await read()).deregistrationDelayMs).toBe(90_000);
    expect(inputsOf('DescribeTargetGroupAttributes')).toHaveLength(calls);
  });

  it('leaves out a target group that was deleted', async () => {
    answer({
      DescribeAutoScalingGroups: terminating(BLUE, GREEN),
      DescribeTargetGroupAttributes: ({ TargetGroupArn }) =>
        TargetGroupArn === BLUE ? xmlError('TargetGroupNotFound', 'gone') : delayXml(20),
    });
    expect((await reader()()).deregistrationDelayMs).toBe(20_000);
  });

  it.each([
    ['the call is denied', [BLUE], xmlError('AccessDenied', 'no', 403)],
    ['AWS does not state it', [BLUE], attributesXml()],
    ['the group has no target group', [], delayXml(20)],
  ])('is unknown when %s', async (_, targetGroups, wire) => {
    answer({
      DescribeAutoScalingGroups: terminating(...targetGroups),
      DescribeTargetGroupAttributes: wire,
    });
    expect(await reader()()).not.toHaveProperty('deregistrationDelayMs');
  });
});

describe('the scaling activities', () => {
  const activity = (description: string, status: string, more: string): string =>
    `<member><ActivityId>1</ActivityId><Description>${description}</Description><StatusCode>${status}</StatusCode>${more}</member>`;
  const activities = xml(
    'DescribeScalingActivities',
    `<Activities>${[
      activity('Launching a new EC2 instance', 'Failed', '<StatusMessage>There is no Spot capacity.</StatusMessage>'),
      activity(
        `Terminating EC2 instance: ${A}`,
        'WaitingForELBConnectionDraining',
        `<Cause>At 2026-11-23T09:59:00Z instance ${A} was taken out of service in response to a user request.</Cause>`,
      ),
    ].join('')}</Activities>`,
  );
  const terminating = groupXml({
    lifecycles: { [A]: 'Terminating' },
    tags: '<member><Key>aws:cloudformation:stack-name</Key><Value>shop</Value></member>',
  });

  it('are not read while the group has all its instances', async () => {
    expect(await reader()()).not.toHaveProperty('scaling');
    expect(inputsOf('DescribeScalingActivities')).toEqual([]);
  });

  it('say who terminates an instance, and why its successor does not come', async () => {
    answer({ DescribeAutoScalingGroups: terminating, DescribeScalingActivities: activities });
    expect((await reader()()).scaling).toEqual({
      group: FLEET.group,
      region: 'eu-central-1',
      stack: 'shop',
      terminationCause: 'a user request',
      launchFailure: 'There is no Spot capacity.',
    });
  });

  it('are left out if they cannot be read', async () => {
    answer({ DescribeAutoScalingGroups: terminating, DescribeScalingActivities: xmlError('AccessDenied', 'no', 403) });
    expect((await reader()()).scaling).toEqual({ group: FLEET.group, region: 'eu-central-1', stack: 'shop' });
  });
});
