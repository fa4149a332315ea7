import { describe, expect, it } from 'vitest';
import { createActuator } from '../../../src/aws/actions/actuator.ts';
import type { FenceBatch } from '../../../src/controller/ports.ts';
import type { Action } from '../../../src/core/model/actions.ts';
import { useWire } from '../../support/aws/use-wire.ts';
import { A, B, FLEET, KILL, SETTINGS, willingAnswers } from '../../support/aws/wire-fleet.ts';
import { ec2Error, json, jsonError, type WireAnswer, xmlError } from '../../support/aws/wire-server.ts';

const { clients, inputsOf, answer } = useWire(willingAnswers);

let ticks = 0;
const clock = { nowMs: () => ++ticks, sleep: async () => {} };
const actuator = () => createActuator({ fleet: FLEET, settings: SETTINGS, clients: clients(), clock });
const { target } = KILL;
const perform = async (action: Action) => await actuator().perform(action, 'blue', AbortSignal.timeout(10_000));

describe('a quarantine', () => {
  const command = { target, fence: 7, notAfterMs: 1_795_000_006_000 };
  const begin = { ...command, kind: 'quarantine', startedBeforeMs: 1_795_000_000_000 } as const;

  it.each([
    ['begin', begin, { StartedBefore: ['1795000000000'], CaptureMs: ['1000'] }],
    ['renew', { ...begin, isRenewal: true }, { StartedBefore: ['1795000000000'], CaptureMs: ['1000'] }],
    ['release', { ...command, kind: 'release', port: 5703 }, { Port: ['5703'], Reached: ['yes'] }],
  ] as const)('is sent with Mode=%s', async (mode, act, own) => {
    expect(await perform(act)).toMatchObject({ kind: act.kind, outcome: 'done', commandId: 'command-1' });
    const common = {
      InstanceId: [A],
      Fence: ['7'],
      NotAfter: ['1795000006000'],
      Service: ['shop.service'],
      Port: ['5701'],
    };
    expect(inputsOf('SendCommand')).toEqual([
      expect.objectContaining({
        DocumentName: 'quorate-quarantine-member',
        InstanceIds: [A],
        Parameters: { ...common, Mode: [mode], ...own },
      }),
    ]);
  });

  it.each([
    { ...begin, side: 'green' },
    { ...KILL, side: 'green' },
    { kind: 'replace', target, shrink: false, side: 'green' },
    { kind: 'terminate', target, side: 'green' },
  ] as const)('names its group in a $kind, which fails if the fleet has no such group', async (act) => {
    expect(await perform(act)).toMatchObject({ outcome: 'failed', commandId: null });
  });
});

describe('kill', () => {
  it('sends the document to that one instance, with every parameter that the host checks', async () => {
    expect(await perform(KILL)).toMatchObject({
      kind: 'kill',
      outcome: 'done',
      commandId: 'command-1',
    });
    expect(inputsOf('SendCommand')).toEqual([
      {
        DocumentName: 'quorate-kill-member',
        InstanceIds: [A],
        TimeoutSeconds: 30,
        MaxErrors: '100%',
        Comment: 'quorate shop kill 7',
        Parameters: {
          InstanceId: [A],
          Fence: ['7'],
          NotAfter: ['1795000006000'],
          StartedBefore: ['1795000000000'],
          Service: ['shop.service'],
          Port: ['5701'],
          CaptureMs: ['1000'],
        },
      },
    ]);
  });

  it.each([
    ['a moved port', 5703, { Port: ['5703'], Reached: ['yes'] }],
    ['member.port', 0, { Port: ['5701'], Reached: ['yes'] }],
  ])('passes the port where the probers reached the member: %s', async (_, port, parameters) => {
    await perform({ ...KILL, port });
    expect(inputsOf('SendCommand')).toMatchObject([{ Parameters: parameters }]);
  });

  it('sends a kill once, even if the document rejects its parameters', async () => {
    answer({ SendCommand: jsonError('InvalidParameters', '') });
    const outcome = await perform({ ...KILL, port: 5703, ifSilentAtMs: 1_795_000_003_000 });
    expect(outcome).toMatchObject({ outcome: 'failed' });
    const sent = { Parameters: { IfSilentAt: ['1795000003000'] } };
    expect(inputsOf('SendCommand')).toMatchObject([sent]);
  });

  it("ignores a port outside Hazelcast's range", async () => {
    await perform({ ...KILL, port: 22 });
    expect(inputsOf('SendCommand')).toMatchObject([{ Parameters: { Port: ['5701'] } }]);
    expect(inputsOf('SendCommand')).not.toHaveProperty('0.Parameters.Reached');
  });

  it('fails when the host has no SSM agent, so that the next eviction step follows', async () => {
    answer({ SendCommand: jsonError('InvalidInstanceId', 'Instances not in a valid state') });
    const outcome = await perform(KILL);
    expect(outcome).toMatchObject({ outcome: 'failed', commandId: null });
    expect(outcome.detail).toMatch(/InvalidInstanceId.*AmazonSSMManagedInstanceCore/);
  });
});

describe('fence', () => {
  const fence: Action = {
    kind: 'fence',
    target,
    otherAddresses: ['10.9.0.4', '54.1.2.3'],
    hosts: [B],
    fence: 7,
    notAfterMs: 1_795_000_006_000,
    untilMs: 1_795_000_300_000,
    seats: 3,
  };
  const others = () =>
    inputsOf('SendCommand').map(({ Parameters: given }) =>
      typeof given === 'object' && given !== null && 'OtherAddresses' in given ? given.OtherAddresses : null,
    );

  it('passes every address of the fenced member', async () => {
    expect(await perform(fence)).toMatchObject({ outcome: 'done', commandId: 'command-1' });
    expect(others()).toEqual([['10.9.0.4,54.1.2.3']]);
  });

  const another = { ...fence, target: { instanceId: 'i-0cccccccccccccccc', address: '10.0.0.9' }, fence: 8 };
  const performBoth = async () =>
    await actuator().performBatch!([fence, another] as FenceBatch, 'blue', AbortSignal.timeout(10_000));

  it('names several members in one command', async () => {
    expect(await performBoth()).toMatchObject([{ commandId: 'command-1' }, { commandId: 'command-1' }]);
    expect(inputsOf('SendCommand')).toMatchObject([
      { Parameters: { MorePeers: ['i-0cccccccccccccccc,8,10.0.0.9,10.9.0.4,54.1.2.3'] } },
    ]);
  });
});

describe('ask', () => {
  it('sends a read-only document to that one instance', async () => {
    const signal = AbortSignal.timeout(10_000);
    const asked = await actuator().ask?.({ kind: 'ask', target }, 'blue', signal);
    expect(asked).toMatchObject({ kind: 'ask', outcome: 'done', commandId: 'command-1' });
    expect(inputsOf('SendCommand')).toEqual([
      {
        DocumentName: 'quorate-ask-host',
        InstanceIds: [A],
        TimeoutSeconds: 30,
        MaxErrors: '100%',
        Comment: 'quorate shop ask',
        Parameters: { InstanceId: [A], Service: ['shop.service'], Port: ['5701'] },
      },
    ]);
  });
});

describe('replace', () => {
  it('terminates the instance without shrinking the group', async () => {
    const outcome = await perform({ kind: 'replace', shrink: false, target });
    expect(outcome).toMatchObject({ outcome: 'done', detail: 'Terminating EC2 instance' });
    expect(inputsOf('TerminateInstanceInAutoScalingGroup')).toMatchObject([
      { InstanceId: A, ShouldDecrementDesiredCapacity: 'false' },
    ]);
  });

  it('is done when the instance is already gone', async () => {
    answer({
      TerminateInstanceInAutoScalingGroup: xmlError(
        'ValidationError',
        `Instance Id not found - No managed instance found for instance ID: ${A}`,
      ),
    });
    const outcome = await perform({ kind: 'replace', shrink: false, target });
    expect(outcome.outcome).toBe('done');
    expect(outcome.detail).toMatch(/^already gone/);
  });

  it('is deferred when Auto Scaling is busy', async () => {
    answer({ TerminateInstanceInAutoScalingGroup: xmlError('ScalingActivityInProgress', 'busy') });
    expect(await perform({ kind: 'replace', shrink: false, target })).toMatchObject({
      outcome: 'deferred',
    });
  });
});

const notIn = (state: string) => xmlError('ValidationError', `The instance ${A} is not in ${state}.`);

describe('enterStandby', () => {
  const enterStandby: Action = { kind: 'enterStandby', target };

  it('keeps the desired capacity, so that a replacement is launched', async () => {
    expect(await perform(enterStandby)).toMatchObject({
      outcome: 'done',
      detail: `Moving EC2 instance to Standby: ${A}`,
    });
    expect(inputsOf('EnterStandby')).toMatchObject([
      {
        AutoScalingGroupName: 'shop-asg',
        'InstanceIds.member.1': A,
        ShouldDecrementDesiredCapacity: 'false',
      },
    ]);
  });

  it('is done when the instance is already out of service', async () => {
    answer({ EnterStandby: notIn('InService') });
    const outcome = await perform(enterStandby);
    expect(outcome.outcome).toBe('done');
    expect(outcome.detail).toMatch(/^out of service already/);
  });

  it('fails when the instance is not in the group', async () => {
    const message = `The instance ${A} is not part of Auto Scaling group shop-asg.`;
    answer({ EnterStandby: xmlError('ValidationError', message) });
    expect(await perform(enterStandby)).toMatchObject({ outcome: 'failed' });
  });
});

describe('exitStandby', () => {
  const exitStandby: Action = { kind: 'exitStandby', target };

  it('passes only that instance', async () => {
    expect(await perform(exitStandby)).toMatchObject({
      outcome: 'done',
      detail: `Moving EC2 instance out of Standby: ${A}`,
    });
    expect(inputsOf('ExitStandby')).toMatchObject([{ AutoScalingGroupName: 'shop-asg', 'InstanceIds.member.1': A }]);
  });

  it('is done when the instance has already left standby', async () => {
    answer({ ExitStandby: notIn('Standby') });
    expect(await perform(exitStandby)).toMatchObject({ outcome: 'done' });
  });

  it('fails when the group is at its maximum size', async () => {
    const message =
      'AutoScalingGroup shop-asg has min-size=3, max-size=3, and desired-size=3. To move out of standby 1 instance, please update the AutoScalingGroup sizes appropriately.';
    answer({ ExitStandby: xmlError('ValidationError', message) });
    expect(await perform(exitStandby)).toMatchObject({ outcome: 'failed' });
  });
});

describe('resize', () => {
  it('sets the desired capacity, ignoring the cooldown', async () => {
    expect(await perform({ kind: 'resize', target, desired: 3 })).toMatchObject({
      outcome: 'done',
    });
    expect(inputsOf('SetDesiredCapacity')).toMatchObject([
      { AutoScalingGroupName: 'shop-asg', DesiredCapacity: '3', HonorCooldown: 'false' },
    ]);
  });
});

describe('terminate', () => {
  it('forces termination and skips the OS shutdown', async () => {
    expect(await perform({ kind: 'terminate', target })).toMatchObject({
      outcome: 'done',
      detail: 'EC2 says shutting-down',
    });
    expect(inputsOf('TerminateInstances')).toMatchObject([
      { 'InstanceId.1': A, Force: 'true', SkipOsShutdown: 'true' },
    ]);
  });

  it('is done when EC2 no longer knows the instance', async () => {
    answer({ TerminateInstances: ec2Error('InvalidInstanceID.NotFound', 'does not exist') });
    expect(await perform({ kind: 'terminate', target })).toMatchObject({ outcome: 'done' });
  });

  it('fails when the instance has termination protection', async () => {
    answer({ TerminateInstances: ec2Error('OperationNotPermitted', 'may not be terminated') });
    expect(await perform({ kind: 'terminate', target })).toMatchObject({ outcome: 'failed' });
  });
});

describe('commandResults', () => {
  const ask = async () =>
    await actuator().commandResults({ commandId: 'command-1', instanceIds: [A] }, AbortSignal.timeout(10_000));
  const invocationReply = (invocation: object): WireAnswer =>
    json({ CommandInvocations: [{ CommandId: 'command-1', InstanceId: A, ...invocation }] });
  const printed = (Output: string, code = {}) => ({ CommandPlugins: [{ Output, ...code }] });

  it.each<[string, WireAnswer, object]>([
    ['not known to SSM yet', json({ CommandInvocations: [] }), { status: 'pending' }],
    ['Pending', invocationReply({ Status: 'Pending' }), { status: 'pending' }],
    ['InProgress', invocationReply({ Status: 'InProgress' }), { status: 'pending' }],
    ['Delayed', invocationReply({ Status: 'Delayed' }), { status: 'pending' }],
    [
      'Success',
      invocationReply({ Status: 'Success', ...printed('x\nkilled pid 12, fence 7\n\n') }),
      { status: 'succeeded', detail: 'killed pid 12, fence 7' },
    ],
    [
      'Failed before the script began',
      invocationReply({
        Status: 'Failed',
        ...printed('\n----------ERROR-------\nfailed to run commands: exit status 126'),
      }),
      { status: 'failed', detail: 'failed to run commands: exit status 126' },
    ],
    [
      'Failed',
      invocationReply({
        Status: 'Failed',
        ...printed('refused: late by 12 s\n\n----------ERROR-------\nfailed to run commands: exit status 11', {
          ResponseCode: 11,
        }),
      }),
      { status: 'failed', detail: 'refused: late by 12 s', exitCode: 11 },
    ],
    [
      'Failed without output',
      invocationReply({ Status: 'Failed', StatusDetails: 'Failed', ...printed('') }),
      { status: 'failed', detail: 'Failed' },
    ],
    [
      'never delivered',
      invocationReply({ Status: 'TimedOut', StatusDetails: 'Delivery Timed Out' }),
      { status: 'failed', detail: 'Delivery Timed Out' },
    ],
    ['Cancelled', invocationReply({ Status: 'Cancelled' }), { status: 'failed', detail: 'Cancelled' }],
    ['a new word', invocationReply({ Status: 'Levitating' }), { status: 'unknown', detail: 'SSM says Levitating' }],
    [
      'denied',
      jsonError('AccessDeniedException', 'no'),
      {
        status: 'unknown',
        detail: expect.stringContaining('AWS denied ssm:ListCommandInvocations'),
      },
    ],
    [
      'throttled',
      jsonError('ThrottlingException', 'Rate exceeded'),
      { status: 'unknown', detail: expect.stringContaining('throttled') },
    ],
    ['a lost reply', 'loseReply', { status: 'unknown', detail: expect.stringContaining('ssm:ListCommandInvocations') }],
    ['silence', 'silent', { status: 'unknown', detail: expect.stringContaining('no answer in time') }],
  ])('%s', async (_, reply, status) => {
    answer({ ListCommandInvocations: reply });
    expect(await ask()).toEqual([{ commandId: 'command-1', instanceId: A, ...status }]);
  });
});
