/**
 * Performs actions in AWS, with one attempt each. AWS cannot reject a late or duplicate call, because it knows nothing
 * of the controller's lease or fencing token. Every call is therefore idempotent: it names one instance and a target
 * state, never an increment.
 */
import {
  EnterStandbyCommand,
  ExitStandbyCommand,
  SetDesiredCapacityCommand,
  TerminateInstanceInAutoScalingGroupCommand,
} from '@aws-sdk/client-auto-scaling';
import { TerminateInstancesCommand } from '@aws-sdk/client-ec2';
import { describeMissingGroup, type Fleet, fleetOn, withFollowed } from '../../config/fleet.ts';
import type { Actuator, Batch, Clock, FenceBatch } from '../../controller/ports.ts';
import {
  type Action,
  type GroupAction,
  groupOfAction,
  type HostQuery,
  type MemberAction,
} from '../../core/model/actions.ts';
import type { InstanceRef } from '../../core/model/observed/identity.ts';
import { invokeReplication } from '../lambda/start-replication.ts';
import { createRouter, type Router } from '../routing/router.ts';
import { done, doneIfAlready, doneIfGone, failed, mutate, type Result } from '../sdk/action-result.ts';
import { within } from '../sdk/call.ts';
import type { FleetParts } from '../sdk/clients.ts';
import { readCommandResults } from '../ssm/command-results.ts';
import { askHost, sendFenceCommand, sendHostCommand } from '../ssm/host-commands.ts';
import { endJob } from '../store/replication-report.ts';
import { changeGroup } from './group-actions.ts';
import { deregister, register } from './registration.ts';
import { changeProcesses } from './resumer.ts';

/**
 * Deadline for one action, including the AWS reads that the action makes first. It is well under the 12 s for which a
 * controller invocation holds its lease. The caller's signal may abort the action sooner.
 */
const ACTION_DEADLINE_MS = 4_000;

interface ActuatorParts extends FleetParts {
  readonly clock: Clock;
}

interface ActuatorContext extends ActuatorParts {
  readonly router: Router | null;
}

export const createActuator = (given: ActuatorParts): Actuator => {
  const parts: ActuatorContext = { ...given, router: createRouter(given) };
  const perform: Actuator['perform'] = async (act, side, signal, followed) => {
    const startedAtMs = parts.clock.nowMs();
    const where = groupOfAction(act, side);
    const fleet = fleetOn(withFollowed(parts.fleet, followed), where);
    const deadline = within(ACTION_DEADLINE_MS, signal);
    const result =
      fleet === null
        ? failed(describeMissingGroup(parts.fleet, where))
        : await ('target' in act
            ? performMemberAction({ ...parts, fleet }, act, deadline)
            : performGroupAction(parts, fleet, act, deadline));
    return { kind: act.kind, startedAtMs, finishedAtMs: parts.clock.nowMs(), ...result };
  };
  const performBatch: Actuator['performBatch'] = async (acts, side, signal, followed) => {
    const startedAtMs = parts.clock.nowMs();
    const fleet = fleetOn(withFollowed(parts.fleet, followed), side);
    const results =
      fleet === null
        ? acts.map(() => failed(describeMissingGroup(parts.fleet, side)))
        : await performTogether({ ...parts, fleet }, acts, within(ACTION_DEADLINE_MS, signal));
    return results.map((result) => ({ kind: acts[0].kind, startedAtMs, finishedAtMs: parts.clock.nowMs(), ...result }));
  };
  return {
    perform,
    performBatch,
    ask: perform,
    commandResults: async (command, signal) => await readCommandResults(parts.clients.once.ssm, command, signal),
  };
};

/** @param there the fleet as configured for the group that the action targets */
const performGroupAction = async (
  parts: ActuatorContext,
  there: Fleet,
  act: GroupAction,
  signal: AbortSignal,
): Promise<Result> => {
  const { clients, settings, fleet } = parts;
  switch (act.kind) {
    case 'suspend':
    case 'unsuspend':
      return await changeProcesses(parts, there, act, signal);
    case 'scale':
    case 'markHealthy':
      return await changeGroup(clients.once.autoScaling, there, act, signal);
    case 'dismiss':
      return await replace(parts, { target: act.node, shrink: false }, signal);
    case 'preview':
    case 'endPreview':
    case 'switch':
      return await changeRouting(parts, act, signal);
    case 'carry':
    case 'restore':
    case 'keep':
      return await invokeReplication(parts, act, signal);
    case 'endCarry':
      return await endJob({ table: settings.table, fleet: fleet.name, clients }, act.job, signal);
  }
};

const changeRouting = async (
  { fleet, router }: ActuatorContext,
  { kind, side }: Extract<GroupAction, { kind: 'preview' | 'endPreview' | 'switch' }>,
  signal: AbortSignal,
): Promise<Result> => {
  if (router === null) return failed(`fleet "${fleet.name}" has no routing to change`);
  switch (kind) {
    case 'preview':
      return await router.preview(side, signal);
    case 'endPreview':
      return await router.endPreview(signal);
    case 'switch':
      return await router.switchTo(side, signal);
  }
};

const performTogether = async (parts: ActuatorParts, acts: Batch, signal: AbortSignal): Promise<readonly Result[]> => {
  if (isFencing(acts)) return await sendFenceCommand(parts, acts, signal);
  const instanceIds = acts.map(({ target }) => target.instanceId);
  return instanceIds.map(await deregister(parts, instanceIds, signal));
};

const isFencing = (acts: Batch): acts is FenceBatch => acts[0].kind !== 'deregister';

const performMemberAction = async (
  parts: ActuatorParts,
  act: MemberAction | HostQuery,
  signal: AbortSignal,
): Promise<Result> => {
  switch (act.kind) {
    case 'deregister':
      return (await deregister(parts, [act.target.instanceId], signal))(act.target.instanceId);
    case 'register':
      return await register(parts, act.target.instanceId, signal);
    case 'kill':
    case 'fence':
    case 'lift':
    case 'stop':
    case 'start':
    case 'quarantine':
    case 'release':
      return await sendHostCommand(parts, act, signal);
    case 'ask':
      return await askHost(parts, act, signal);
    case 'enterStandby':
      return await enterStandby(parts, act.target, signal);
    case 'exitStandby':
      return await exitStandby(parts, act.target, signal);
    case 'resize':
      return await resize(parts, act.desired, signal);
    case 'replace':
      return await replace(parts, act, signal);
    case 'terminate':
      return await terminate(parts, act.target, signal);
  }
};

/**
 * Moves an instance to the Auto Scaling state `Standby`, in which it receives no traffic and does not count toward the
 * group's capacity. The desired capacity is unchanged, so Auto Scaling launches a replacement.
 */
const enterStandby = async (
  { clients, fleet }: ActuatorParts,
  { instanceId }: InstanceRef,
  abortSignal: AbortSignal,
): Promise<Result> => {
  const command = new EnterStandbyCommand({
    AutoScalingGroupName: fleet.group,
    InstanceIds: [instanceId],
    ShouldDecrementDesiredCapacity: false,
  });
  const result = await mutate('autoscaling:EnterStandby', abortSignal, async () => {
    const answer = await clients.once.autoScaling.send(command, { abortSignal });
    return done(answer.Activities?.[0]?.Description ?? 'Auto Scaling lets it stand by');
  });
  // AWS returns this error if the instance is in any state other than `InService`. That counts as success, and the next
  // inventory read shows the actual state.
  return doneIfAlready(result, 'ValidationError', /not in InService/i, 'out of service already');
};

/** Idempotent: a second call finds the instance in service and does not add capacity again. */
const exitStandby = async (
  { clients, fleet }: ActuatorParts,
  { instanceId }: InstanceRef,
  abortSignal: AbortSignal,
): Promise<Result> => {
  const command = new ExitStandbyCommand({
    AutoScalingGroupName: fleet.group,
    InstanceIds: [instanceId],
  });
  const result = await mutate('autoscaling:ExitStandby', abortSignal, async () => {
    const answer = await clients.once.autoScaling.send(command, { abortSignal });
    return done(answer.Activities?.[0]?.Description ?? 'Auto Scaling puts it back in service');
  });
  return doneIfAlready(result, 'ValidationError', /not in Standby/i, 'not standing by any more');
};

/** Sets the capacity to a value instead of changing it by an amount, so the call can be repeated. */
const resize = async (
  { clients, fleet }: ActuatorParts,
  desired: number,
  abortSignal: AbortSignal,
): Promise<Result> => {
  const command = new SetDesiredCapacityCommand({
    AutoScalingGroupName: fleet.group,
    DesiredCapacity: desired,
    HonorCooldown: false,
  });
  return await mutate('autoscaling:SetDesiredCapacity', abortSignal, async () => {
    await clients.once.autoScaling.send(command, { abortSignal });
    return done(`desired capacity is ${desired}`);
  });
};

/**
 * Terminates an instance through Auto Scaling, which first waits for deregistration and lifecycle hooks. Without
 * `shrink` the desired capacity is unchanged, so Auto Scaling launches a replacement. With `shrink` the capacity is
 * lowered only once, because a repeated call finds the instance already terminating.
 */
const replace = async (
  { clients }: ActuatorParts,
  { target: { instanceId }, shrink }: Pick<Extract<Action, { kind: 'replace' }>, 'target' | 'shrink'>,
  abortSignal: AbortSignal,
): Promise<Result> => {
  const command = new TerminateInstanceInAutoScalingGroupCommand({
    InstanceId: instanceId,
    ShouldDecrementDesiredCapacity: shrink,
  });
  const action = 'autoscaling:TerminateInstanceInAutoScalingGroup';
  const result = await mutate(action, abortSignal, async () => {
    const answer = await clients.once.autoScaling.send(command, { abortSignal });
    return done(answer.Activity?.Description ?? 'Auto Scaling terminates and replaces it');
  });
  // AWS has no specific error code for an instance that has left the group or is terminating, so the message is
  // matched.
  return doneIfGone(result, 'ValidationError', /not found|no managed instance|terminating/i);
};

const terminate = async (
  { clients }: ActuatorParts,
  { instanceId }: InstanceRef,
  abortSignal: AbortSignal,
): Promise<Result> => {
  const command = new TerminateInstancesCommand({
    InstanceIds: [instanceId],
    Force: true,
    SkipOsShutdown: true,
  });
  const result = await mutate('ec2:TerminateInstances', abortSignal, async () => {
    const answer = await clients.once.ec2.send(command, { abortSignal });
    const state = answer.TerminatingInstances?.[0]?.CurrentState?.Name;
    return done(state === undefined ? 'EC2 terminates it' : `EC2 says ${state}`);
  });
  return doneIfGone(result, 'InvalidInstanceID.NotFound', /./);
};
