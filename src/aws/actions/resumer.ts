/**
 * Suspends Auto Scaling processes for a limited time. A one-time EventBridge schedule is created first to resume them.
 * The schedule calls Auto Scaling directly and then deletes itself, so it works even if Quorate's functions no longer
 * exist.
 */
import { createHash } from 'node:crypto';
import {
  CreateScheduleCommand,
  type CreateScheduleInput,
  DeleteScheduleCommand,
  UpdateScheduleCommand,
} from '@aws-sdk/client-scheduler';
import type { Fleet } from '../../config/fleet.ts';
import type { GroupAction } from '../../core/model/actions.ts';
import type { GroupColor } from '../../core/model/observed/identity.ts';
import { done, doneIfGone, failed, mutate, type Result } from '../sdk/action-result.ts';
import { within } from '../sdk/call.ts';
import type { FleetParts } from '../sdk/clients.ts';
import { changeGroup } from './group-actions.ts';

type SuspensionAction = Extract<GroupAction, { kind: 'suspend' | 'unsuspend' }>;

/**
 * Deadline for creating or deleting the resume schedule. EventBridge Scheduler normally responds in 100 ms. The
 * deadline is short so that an unreachable service does not delay the next tick.
 */
const SCHEDULE_DEADLINE_MS = 1_000;

/** @param there the fleet as configured for the group that the action targets */
export const changeProcesses = async (
  parts: FleetParts,
  there: Fleet,
  act: SuspensionAction,
  signal: AbortSignal,
): Promise<Result> => {
  const name = scheduleName(parts.settings.documents, there.name, act.side);
  const scheduleDeadline = within(SCHEDULE_DEADLINE_MS, signal);
  // Suspend the processes even if the schedule that resumes them cannot be created. The next controller invocation then
  // has to resume them itself, which is better than letting Auto Scaling replace healthy members.
  const scheduled =
    act.kind === 'suspend' && act.untilMs !== undefined
      ? await schedule(parts, { name, group: there.group, ...act, untilMs: act.untilMs }, scheduleDeadline)
      : null;
  const changed = await changeGroup(parts.clients.once.autoScaling, there, act, signal);
  if (changed.outcome !== 'done') return changed;
  if (scheduled !== null && scheduled.outcome !== 'done') {
    const result = done(`${changed.detail}; only Quorate will resume them: ${scheduled.detail}`);
    // Ask for another attempt at the schedule only after a timeout or throttling. If AWS refused the call, it would
    // refuse it again.
    return scheduled.outcome === 'failed' ? result : { ...result, needsSchedule: true };
  }
  if (act.kind === 'suspend' || act.isScheduled !== true) return changed;
  // If the deletion fails, the leftover schedule only resumes processes that are already running.
  const ended = await deleteSchedule(parts, name, within(SCHEDULE_DEADLINE_MS, signal));
  return ended.outcome === 'done' ? changed : done(`${changed.detail}; ${ended.detail}`);
};

/**
 * Time from the creation of doctor's trial schedule until it fires. If doctor fails to delete the schedule, it deletes
 * itself after firing.
 */
const TRIAL_MS = 300_000;

/**
 * Creates a trial schedule and deletes it again, so that `quorate doctor` can prove that both calls work. The schedule
 * names an Auto Scaling group that does not exist, so it would change nothing if it fired.
 */
export const trySchedule = async (parts: FleetParts, nowMs: number, deadlineMs: number): Promise<Result> => {
  const name = scheduleName(parts.settings.documents, parts.fleet.name, 'trial');
  const trial = { name, group: name, processes: ['HealthCheck'], untilMs: nowMs + TRIAL_MS };
  const created = await schedule(parts, trial, within(deadlineMs));
  // The schedule may exist even if the response to its creation was lost.
  const deleted = await deleteSchedule(parts, name, within(deadlineMs));
  return created.outcome === 'done' ? deleted : created;
};

const NAME_MAX = 64;

/** AWS rejects names longer than `NAME_MAX`, so a long fleet name is shortened to a prefix and a digest. */
const scheduleName = (deployment: string, fleet: string, side: GroupColor | 'trial'): string => {
  const nameOf = (short: string): string => `${deployment}-resume-${short}-${side}`;
  const excess = nameOf(fleet).length - NAME_MAX;
  if (excess <= 0) return nameOf(fleet);
  const digest = createHash('sha256').update(fleet).digest('hex').slice(0, 8);
  return nameOf(`${fleet.slice(0, -excess - digest.length)}${digest}`);
};

interface ResumeSchedule {
  readonly name: string;
  readonly group: string;
  readonly processes: readonly string[];
  readonly untilMs: number;
}

const NO_ROLE =
  'no role for a schedule is known here; the functions of a deployment have one, if it is not older than this version';

/** Creates the schedule, or postpones an existing schedule with the same name. */
const schedule = async (
  { settings: { resumer }, clients }: FleetParts,
  { name, group, processes, untilMs }: ResumeSchedule,
  signal: AbortSignal,
): Promise<Result> => {
  if (resumer === '') return failed(NO_ROLE);
  const input: CreateScheduleInput = {
    Name: name,
    Description: `Resumes what Quorate has suspended in ${group}`,
    // In UTC, without fractions.
    ScheduleExpression: `at(${new Date(untilMs).toISOString().slice(0, 19)})`,
    FlexibleTimeWindow: { Mode: 'OFF' },
    ActionAfterCompletion: 'DELETE',
    Target: {
      Arn: 'arn:aws:scheduler:::aws-sdk:autoscaling:resumeProcesses',
      RoleArn: resumer,
      Input: JSON.stringify({ AutoScalingGroupName: group, ScalingProcesses: processes }),
    },
  };
  const { scheduler } = clients.once;
  const created = await mutate('scheduler:CreateSchedule', signal, async () => {
    await scheduler.send(new CreateScheduleCommand(input), { abortSignal: signal });
    return done(name);
  });
  if (created.refusal?.code !== 'ConflictException') return created;
  return await mutate('scheduler:UpdateSchedule', signal, async () => {
    await scheduler.send(new UpdateScheduleCommand(input), { abortSignal: signal });
    return done(name);
  });
};

const deleteSchedule = async (
  { settings: { resumer }, clients }: FleetParts,
  name: string,
  signal: AbortSignal,
): Promise<Result> => {
  if (resumer === '') return done('there was none');
  const ended = await mutate('scheduler:DeleteSchedule', signal, async () => {
    await clients.once.scheduler.send(new DeleteScheduleCommand({ Name: name }), {
      abortSignal: signal,
    });
    return done(name);
  });
  return doneIfGone(ended, 'ResourceNotFound', /./);
};
