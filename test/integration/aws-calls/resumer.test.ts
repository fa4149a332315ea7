/** Temporarily suspended Auto Scaling processes, and the schedule that resumes them even if Quorate fails. */
import { describe, expect, it } from 'vitest';
import { createActuator } from '../../../src/aws/actions/actuator.ts';
import type { GroupAction } from '../../../src/core/model/actions.ts';
import { useWire } from '../../support/aws/use-wire.ts';
import { FLEET, SETTINGS } from '../../support/aws/wire-fleet.ts';
import { json, jsonError, xml, xmlError } from '../../support/aws/wire-server.ts';

const SUSPENDED = ['HealthCheck', 'ReplaceUnhealthy'];
const { clients, wire, inputsOf, answer } = useWire(() => ({
  CreateSchedule: json({ ScheduleArn: 'arn' }),
  UpdateSchedule: json({ ScheduleArn: 'arn' }),
  DeleteSchedule: json({}),
  SuspendProcesses: xml('SuspendProcesses', ''),
  ResumeProcesses: xml('ResumeProcesses', ''),
}));

const perform = async (groupAction: GroupAction, settings = SETTINGS, name = FLEET.name) => {
  const clock = { nowMs: () => 1, sleep: async () => {} };
  const parts = { fleet: { ...FLEET, name }, settings, clients: clients(), clock };
  return await createActuator(parts).perform(groupAction, 'blue', AbortSignal.timeout(10_000));
};
const actions = () => wire().calls.map(({ action }) => action);

describe('temporarily suspended processes', () => {
  const untilMs = Date.parse('2026-11-23T10:10:00.400Z');
  const suspend: GroupAction = { kind: 'suspend', side: 'blue', processes: SUSPENDED, untilMs };

  it('first get a schedule, which resumes them without a function', async () => {
    expect(await perform(suspend)).toMatchObject({ kind: 'suspend', outcome: 'done' });
    expect(actions()).toEqual(['CreateSchedule', 'SuspendProcesses']);
    const [input] = inputsOf('CreateSchedule');
    expect(input).toMatchObject({
      Name: 'quorate-resume-shop-blue',
      ScheduleExpression: 'at(2026-11-23T10:10:00)',
      ClientToken: expect.any(String),
      ActionAfterCompletion: 'DELETE',
      Target: {
        Arn: 'arn:aws:scheduler:::aws-sdk:autoscaling:resumeProcesses',
        RoleArn: SETTINGS.resumer,
      },
    });
    const { Input } = input!['Target'] as { readonly Input: string };
    expect(JSON.parse(Input)).toEqual({
      AutoScalingGroupName: 'shop-asg',
      ScalingProcesses: SUSPENDED,
    });
  });

  it('get a schedule name that has at most 64 characters and is unique to the fleet', async () => {
    const settings = { ...SETTINGS, documents: `quorate-${'s'.repeat(32)}` };
    const long = 'f'.repeat(31);
    await perform(suspend, settings, `${long}a`);
    await perform(suspend, settings, `${long}b`);
    const names = inputsOf('CreateSchedule').map(({ Name }) => String(Name));
    expect(names.every(({ length }) => length <= 64)).toBe(true);
    expect(new Set(names).size).toBe(2);
    // The function's IAM permissions cover only names with this prefix.
    expect(names.every((name) => name.startsWith(`${settings.documents}-resume-`))).toBe(true);
  });

  it('have their schedule postponed if it already exists', async () => {
    answer({ CreateSchedule: jsonError('ConflictException', 'it exists', 409) });
    expect(await perform(suspend)).toMatchObject({ outcome: 'done' });
    expect(actions()).toEqual(['CreateSchedule', 'UpdateSchedule', 'SuspendProcesses']);
  });

  it('are suspended even without a schedule, and the outcome gives the reason', async () => {
    answer({ CreateSchedule: jsonError('AccessDeniedException', 'no', 403) });
    const denied = await perform(suspend);
    expect(denied).toMatchObject({ outcome: 'done' });
    expect(denied.needsSchedule).toBeUndefined();
    expect(denied.detail).toContain('only Quorate will resume them: AWS denied scheduler:CreateSchedule');
    const old = await perform(suspend, { ...SETTINGS, resumer: '' });
    expect(old).toMatchObject({
      outcome: 'done',
      detail: expect.stringContaining('no role for a schedule'),
    });
    expect(inputsOf('SuspendProcesses')).toHaveLength(2);
  });

  it('wait at most one second for an unreachable scheduler', async () => {
    answer({ CreateSchedule: 'silent' });
    expect(await perform(suspend)).toMatchObject({
      outcome: 'done',
      detail: expect.stringContaining('only Quorate will resume them'),
      needsSchedule: true,
    });
  });

  it('are resumed before their schedule is deleted, even if the deletion fails', async () => {
    const resume: GroupAction = {
      kind: 'unsuspend',
      side: 'blue',
      processes: SUSPENDED,
      isScheduled: true,
    };
    expect(await perform(resume)).toMatchObject({ outcome: 'done' });
    expect(actions()).toEqual(['ResumeProcesses', 'DeleteSchedule']);
    expect(inputsOf('DeleteSchedule')).toMatchObject([{ clientToken: expect.any(String) }]);
    answer({ DeleteSchedule: jsonError('ResourceNotFoundException', 'none', 404) });
    expect((await perform(resume)).detail).toBe('shop-asg: resumed HealthCheck, ReplaceUnhealthy');
    answer({ DeleteSchedule: jsonError('AccessDeniedException', 'no', 403) });
    expect(await perform(resume)).toMatchObject({
      outcome: 'done',
      detail: expect.stringContaining('scheduler:DeleteSchedule'),
    });
  });

  it('are resumed by a deployment that has no schedules', async () => {
    const resume: GroupAction = { ...suspend, kind: 'unsuspend', isScheduled: true };
    expect(await perform(resume, { ...SETTINGS, resumer: '' })).toMatchObject({ outcome: 'done' });
    expect(actions()).toEqual(['ResumeProcesses']);
  });

  it('keep their schedule while they cannot be resumed', async () => {
    answer({ ResumeProcesses: xmlError('Throttling', 'Rate exceeded') });
    const resume: GroupAction = { ...suspend, kind: 'unsuspend', isScheduled: true };
    expect(await perform(resume)).toMatchObject({ outcome: 'deferred' });
    expect(inputsOf('DeleteSchedule')).toEqual([]);
  });
});
