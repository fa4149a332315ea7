/** Tests which Auto Scaling group the inventory reads when a fleet selects its group by tag. */
import { describe, expect, it } from 'vitest';
import { createInventory } from '../../../../src/aws/inventory/inventory.ts';
import { BY_TAG } from '../../../../src/config/fleet.ts';
import type { Followed } from '../../../../src/core/group-by-tag.ts';
import { useWire } from '../../../support/aws/use-wire.ts';
import { A, B, BLUE, FLEET, goodAnswers, healthXml } from '../../../support/aws/wire-fleet.ts';
import { xml } from '../../../support/aws/wire-server.ts';

const { clients, wire } = useWire(goodAnswers);

/** For each group, either the health state of its only target, or `empty` or `deleting` for the group itself. */
type Scene = Readonly<Partial<Record<'old' | 'new', string>>>;

const INSTANCES = { old: A, new: B };

const groupOf = (name: 'old' | 'new', state: string): string => {
  const size = state === 'empty' ? 0 : 1;
  const instance = `<member><InstanceId>${INSTANCES[name]}</InstanceId><LifecycleState>InService</LifecycleState></member>`;
  // CodeDeploy attaches no target group to the group that it creates.
  const attached = name === 'old' ? `<member>${BLUE}</member>` : '';
  return [
    `<member><AutoScalingGroupName>${name}</AutoScalingGroupName><MinSize>0</MinSize><MaxSize>4</MaxSize>`,
    `<DesiredCapacity>${size}</DesiredCapacity><Instances>${instance.repeat(size)}</Instances>`,
    state === 'deleting' ? '<Status>Delete in progress</Status>' : '',
    `<TargetGroupARNs>${attached}</TargetGroupARNs></member>`,
  ].join('');
};

const read = async (scene: Scene, followed: Followed | undefined, untagged?: string): Promise<string> => {
  const names = (['old', 'new'] as const).filter((name) => name in scene && name !== untagged);
  const groups = names.map((name) => groupOf(name, scene[name] ?? '')).join('');
  Object.assign(wire().answers, {
    DescribeAutoScalingGroups: xml('DescribeAutoScalingGroups', `<AutoScalingGroups>${groups}</AutoScalingGroups>`),
    DescribeTargetHealth: healthXml({ [A]: scene.old ?? 'unused', [B]: scene.new ?? 'unused' }),
  });
  const clock = { nowMs: () => 0, sleep: async () => {} };
  const reader = createInventory({ fleet: { ...FLEET, group: BY_TAG }, clock, clients: clients() });
  const inventory = await reader.read('blue', AbortSignal.timeout(10_000), [], followed);
  if (!inventory.ok) return inventory.error;
  const { group, traffic } = inventory.value.following ?? {};
  return `${group}, traffic: ${traffic?.ok === true ? traffic.value : 'unclear'}`;
};

const IDLE: Followed = { group: 'old', mayLeave: true, isRebuilding: false };
const BUSY: Followed = { ...IDLE, mayLeave: false };
const REBUILDING: Followed = { ...BUSY, isRebuilding: true };

describe('the followed group', () => {
  it.each<[Scene, Followed | undefined, string]>([
    [{ old: 'unused' }, undefined, 'old, traffic: old'],
    [{ old: 'healthy', new: 'unused' }, IDLE, 'old, traffic: old'],
    [{ old: 'unhealthy', new: 'unused' }, IDLE, 'old, traffic: old'],
    [{ old: 'healthy', new: 'initial' }, IDLE, 'old, traffic: unclear'],
    [{ old: 'unused', new: 'unused' }, IDLE, 'old, traffic: unclear'],
    [{ old: 'draining', new: 'healthy' }, IDLE, 'new, traffic: new'],
    [{ old: 'draining', new: 'healthy' }, BUSY, 'old, traffic: new'],
    [{ old: 'empty', new: 'unused' }, IDLE, 'new, traffic: new'],
    [{ old: 'empty', new: 'unused' }, REBUILDING, 'old, traffic: old'],
    [{ old: 'empty', new: 'empty' }, IDLE, 'old, traffic: old'],
    [{ old: 'deleting', new: 'healthy' }, BUSY, 'new, traffic: new'],
    [{ new: 'healthy' }, BUSY, 'new, traffic: new'],
    [{}, IDLE, 'no Auto Scaling group has the tag quorate:fleet=shop'],
    [{ old: 'healthy', new: 'healthy' }, undefined, 'new and old have the tag quorate:fleet=shop and receive traffic'],
  ])('of %j, following %j, is %s', async (scene, followed, expected) => {
    expect(await read(scene, followed)).toBe(expected);
  });

  it('is ambiguous when a deployment did not tag the serving group', async () => {
    expect(await read({ old: 'unused', new: 'healthy' }, IDLE, 'new')).toBe('old, traffic: unclear');
  });
});
