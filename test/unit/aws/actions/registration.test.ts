import { describe, expect, it } from 'vitest';
import { createActuator } from '../../../../src/aws/actions/actuator.ts';
import type { Action } from '../../../../src/core/model/actions.ts';
import { useWire } from '../../../support/aws/use-wire.ts';
import {
  A,
  B,
  BLUE,
  FLEET,
  GREEN,
  groupXml,
  healthXml,
  KILL,
  SETTINGS,
  willingAnswers,
} from '../../../support/aws/wire-fleet.ts';
import { type WireAnswer, xml, xmlError } from '../../../support/aws/wire-server.ts';
import { BLUE_GREEN_FLEET, groupsXml } from '../../../support/aws/wire-standby.ts';

const { clients, inputsOf, answer } = useWire(willingAnswers);

let ticks = 0;
const clock = { nowMs: () => ++ticks, sleep: async () => {} };
const actuator = () => createActuator({ fleet: FLEET, settings: SETTINGS, clients: clients(), clock });
const { target } = KILL;
const perform = async (act: Action) => await actuator().perform(act, 'blue', AbortSignal.timeout(10_000));

describe('deregister', () => {
  const act: Action = { kind: 'deregister', target };

  it('deregisters the target with its registered port', async () => {
    expect(await perform(act)).toMatchObject({ outcome: 'done', detail: 'deregistered from blue' });
    expect(inputsOf('DeregisterTargets')).toMatchObject([
      { TargetGroupArn: BLUE, 'Targets.member.1.Id': A, 'Targets.member.1.Port': '8080' },
    ]);
  });

  it('deregisters the target from every target group that contains it', async () => {
    answer({ DescribeAutoScalingGroups: groupXml({ targetGroups: [BLUE, GREEN] }) });
    await perform(act);
    expect(inputsOf('DeregisterTargets').map((input) => input['TargetGroupArn'])).toEqual([BLUE, GREEN]);
  });

  it.each([
    ['one call for both', { [A]: 'unhealthy', [B]: 'unhealthy', 'i-0c': 'healthy' }, ['done', 'done'], B],
    ['the last that serves stays', { [A]: 'healthy', [B]: 'healthy' }, ['done', 'skipped'], undefined],
  ])('several members: %s', async (_, health, outcomes, second) => {
    answer({ DescribeTargetHealth: healthXml(health) });
    const both = [
      { kind: 'deregister', target },
      { kind: 'deregister', target: { ...target, instanceId: B } },
    ] as const;

    const results = await actuator().performBatch!(both, 'blue', AbortSignal.timeout(10_000));

    expect(results.map(({ outcome }) => outcome)).toEqual(outcomes);
    expect(
      inputsOf('DeregisterTargets').map((input) => [input['Targets.member.1.Id'], input['Targets.member.2.Id']]),
    ).toEqual([[A, second]]);
  });

  it.each<[string, Record<string, string>, 'done' | 'skipped']>([
    ['the last healthy target', { [A]: 'healthy', [B]: 'unhealthy' }, 'skipped'],
    ['the only target', { [A]: 'unhealthy' }, 'skipped'],
    ['a sick target beside one that is draining', { [A]: 'unhealthy', [B]: 'draining' }, 'skipped'],
    ['a healthy target beside another', { [A]: 'healthy', [B]: 'healthy' }, 'done'],
    ['a sick target beside a healthy one', { [A]: 'unhealthy', [B]: 'healthy' }, 'done'],
    [
      'one of several sick targets: the balancer fails open to the rest',
      { [A]: 'unhealthy', [B]: 'unhealthy' },
      'done',
    ],
  ])('%s: %j is %s', async (_, health, outcome) => {
    answer({ DescribeTargetHealth: healthXml(health) });
    expect(await perform(act)).toMatchObject({ outcome });
    expect(inputsOf('DeregisterTargets')).toHaveLength(outcome === 'done' ? 1 : 0);
  });

  it.each([{ [B]: 'healthy' }, { [A]: 'draining', [B]: 'healthy' }])('has nothing to do for %j', async (health) => {
    answer({ DescribeTargetHealth: healthXml(health) });
    expect(await perform(act)).toMatchObject({ outcome: 'done' });
    expect(inputsOf('DeregisterTargets')).toEqual([]);
  });

  it('is skipped when the group has no target group', async () => {
    answer({ DescribeAutoScalingGroups: groupXml({ targetGroups: [] }) });
    expect(await perform(act)).toMatchObject({ outcome: 'skipped' });
  });

  it.each<[string, WireAnswer, string]>([
    ['denied', xmlError('AccessDenied', 'no', 403), 'failed'],
    ['lost', 'loseReply', 'deferred'],
  ])('does nothing when the check is %s', async (_, reply, outcome) => {
    answer({ DescribeTargetHealth: reply });
    expect(await perform(act)).toMatchObject({
      outcome,
      detail: expect.stringMatching(/^nothing done: /),
    });
    expect(inputsOf('DeregisterTargets')).toEqual([]);
  });

  it('returns the worst outcome of its calls', async () => {
    answer({ DescribeAutoScalingGroups: groupXml({ targetGroups: [BLUE, GREEN] }) });
    answer({ DeregisterTargets: [xml('DeregisterTargets', ''), 'loseReply'] });
    expect(await perform(act)).toMatchObject({ outcome: 'unknown' });
  });
});

it('register puts the target back into every target group', async () => {
  answer({ DescribeAutoScalingGroups: groupXml({ targetGroups: [BLUE, GREEN] }) });
  expect(await perform({ kind: 'register', target })).toMatchObject({ outcome: 'done' });
  expect(inputsOf('RegisterTargets').map((input) => input['TargetGroupArn'])).toEqual([BLUE, GREEN]);
});

it('register fails with a reason when the instance is no longer running', async () => {
  answer({ RegisterTargets: xmlError('InvalidTarget', 'not in a running state') });
  const actionResult = await perform({ kind: 'register', target });
  expect(actionResult).toMatchObject({ outcome: 'failed' });
  expect(actionResult.detail).toContain('not in a running state');
});

it("registers a member for a failback in its own group's target group, not in the active one's", async () => {
  answer({ DescribeAutoScalingGroups: groupsXml() });
  const parts = { fleet: BLUE_GREEN_FLEET, settings: SETTINGS, clients: clients(), clock };
  const act: Action = { kind: 'register', target, side: 'blue' };
  await createActuator(parts).perform(act, 'green', AbortSignal.timeout(10_000));
  expect(inputsOf('RegisterTargets')).toMatchObject([{ TargetGroupArn: BLUE, 'Targets.member.1.Id': A }]);
});
