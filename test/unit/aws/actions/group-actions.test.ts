/** Actions on a whole Auto Scaling group, blue or green. */
import { describe, expect, it } from 'vitest';
import { createActuator } from '../../../../src/aws/actions/actuator.ts';
import type { GroupAction } from '../../../../src/core/model/actions.ts';
import { useWire } from '../../../support/aws/use-wire.ts';
import { FLEET, SETTINGS } from '../../../support/aws/wire-fleet.ts';
import { type WireAnswer, xml, xmlError } from '../../../support/aws/wire-server.ts';
import { BLUE_GREEN_FLEET, blueGreenAnswers } from '../../../support/aws/wire-standby.ts';

const { clients, inputsOf, answer } = useWire(blueGreenAnswers);
const clock = { nowMs: () => 1, sleep: async () => {} };

const perform = async (act: GroupAction, fleet = BLUE_GREEN_FLEET) => {
  const parts = { fleet, settings: SETTINGS, clients: clients(), clock };
  return await createActuator(parts).perform(act, 'blue', AbortSignal.timeout(10_000));
};

const ACTIONS: Readonly<Record<string, readonly [GroupAction, Readonly<Record<string, string>>]>> = {
  UpdateAutoScalingGroup: [
    { kind: 'scale', side: 'green', min: 2, desired: 3 },
    { MinSize: '2', DesiredCapacity: '3' },
  ],
  SuspendProcesses: [
    { kind: 'suspend', side: 'green', processes: ['ReplaceUnhealthy', 'AZRebalance'] },
    {
      'ScalingProcesses.member.1': 'ReplaceUnhealthy',
      'ScalingProcesses.member.2': 'AZRebalance',
    },
  ],
  ResumeProcesses: [
    { kind: 'unsuspend', side: 'green', processes: ['AZRebalance'] },
    { 'ScalingProcesses.member.1': 'AZRebalance' },
  ],
};

describe.each(Object.entries(ACTIONS))('%s', (action, [act, input]) => {
  it('sends the name of its group and the desired setting', async () => {
    expect(await perform(act)).toMatchObject({ kind: act.kind, outcome: 'done' });
    expect(inputsOf(action)).toEqual([expect.objectContaining({ AutoScalingGroupName: 'shop-green', ...input })]);
  });

  it.each<[string, WireAnswer, string]>([
    ['throttled', xmlError('Throttling', 'Rate exceeded'), 'deferred'],
    ['busy', xmlError('ScalingActivityInProgress', 'busy'), 'deferred'],
    ['in use', xmlError('ResourceInUse', 'in use'), 'deferred'],
    ['denied', xmlError('AccessDenied', 'no', 403), 'failed'],
    ['a lost reply', 'loseReply', 'unknown'],
  ])('%s', async (_, reply, outcome) => {
    answer({ [action]: reply });
    expect(await perform(act)).toMatchObject({ outcome });
    expect(inputsOf(action)).toHaveLength(1);
  });

  it('changes nothing when the fleet no longer has that group', async () => {
    const performed = await perform(act, { ...FLEET });
    expect(performed).toMatchObject({ outcome: 'failed' });
    expect(performed.detail).toMatch(/has no green side/);
    expect(inputsOf(action)).toEqual([]);
  });
});

it('resumes nothing for an empty list, for which Auto Scaling would resume all processes', async () => {
  const act: GroupAction = { kind: 'unsuspend', side: 'green', processes: [] };
  expect(await perform(act)).toMatchObject({ outcome: 'done' });
  expect(inputsOf('ResumeProcesses')).toEqual([]);
});

describe('marking an instance healthy again', () => {
  const act: GroupAction = {
    kind: 'markHealthy',
    side: 'green',
    node: { instanceId: 'i-0a', address: '10.0.0.1' },
  };

  it('names the instance', async () => {
    answer({ SetInstanceHealth: xml('SetInstanceHealth', '') });
    expect(await perform(act)).toMatchObject({ kind: 'markHealthy', outcome: 'done' });
    expect(inputsOf('SetInstanceHealth')).toMatchObject([{ InstanceId: 'i-0a', HealthStatus: 'Healthy' }]);
  });

  it('is retried when the IAM permission is missing', async () => {
    answer({ SetInstanceHealth: xmlError('AccessDenied', 'no', 403) });
    expect(await perform(act)).toMatchObject({ outcome: 'failed' });
  });
});

it('removes an instance in standby by id, and leaves the group size unchanged', async () => {
  answer({ TerminateInstanceInAutoScalingGroup: xml('TerminateInstanceInAutoScalingGroup', '') });
  const node = { instanceId: 'i-0a', address: '10.0.0.1' };
  expect(await perform({ kind: 'dismiss', side: 'green', node })).toMatchObject({
    kind: 'dismiss',
    outcome: 'done',
  });
  expect(inputsOf('TerminateInstanceInAutoScalingGroup')).toMatchObject([
    { InstanceId: 'i-0a', ShouldDecrementDesiredCapacity: 'false' },
  ]);
});
