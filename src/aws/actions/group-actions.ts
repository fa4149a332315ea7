/** Actions on a whole Auto Scaling group or its health checks. Each call sets a target state, so it is idempotent. */
import {
  type AutoScalingClient,
  ResumeProcessesCommand,
  SetInstanceHealthCommand,
  SuspendProcessesCommand,
  UpdateAutoScalingGroupCommand,
} from '@aws-sdk/client-auto-scaling';
import type { Fleet } from '../../config/fleet.ts';
import type { GroupAction } from '../../core/model/actions.ts';
import { done, mutate, type Result } from '../sdk/action-result.ts';

type AutoScalingAction = Extract<GroupAction, { kind: 'scale' | 'suspend' | 'unsuspend' | 'markHealthy' }>;

export const changeGroup = async (
  client: AutoScalingClient,
  { group: AutoScalingGroupName }: Fleet,
  act: AutoScalingAction,
  abortSignal: AbortSignal,
): Promise<Result> => {
  switch (act.kind) {
    case 'scale': {
      const { min: MinSize, desired: DesiredCapacity } = act;
      const input = { AutoScalingGroupName, MinSize, DesiredCapacity };
      const command = new UpdateAutoScalingGroupCommand(input);
      return await mutate('autoscaling:UpdateAutoScalingGroup', abortSignal, async () => {
        await client.send(command, { abortSignal });
        return done(`${AutoScalingGroupName}: desired capacity ${DesiredCapacity}, at least ${MinSize}`);
      });
    }
    case 'suspend': {
      const input = { AutoScalingGroupName, ScalingProcesses: [...act.processes] };
      return await mutate('autoscaling:SuspendProcesses', abortSignal, async () => {
        await client.send(new SuspendProcessesCommand(input), { abortSignal });
        return done(`${AutoScalingGroupName}: suspended ${act.processes.join(', ')}`);
      });
    }
    case 'unsuspend': {
      // Skip the call if the list is empty. `ResumeProcesses` without process names would resume all processes,
      // including those that someone else suspended.
      if (act.processes.length === 0) return done('nothing was suspended');
      const input = { AutoScalingGroupName, ScalingProcesses: [...act.processes] };
      return await mutate('autoscaling:ResumeProcesses', abortSignal, async () => {
        await client.send(new ResumeProcessesCommand(input), { abortSignal });
        return done(`${AutoScalingGroupName}: resumed ${act.processes.join(', ')}`);
      });
    }
    case 'markHealthy': {
      const { instanceId: InstanceId } = act.node;
      const command = new SetInstanceHealthCommand({ InstanceId, HealthStatus: 'Healthy' });
      return await mutate('autoscaling:SetInstanceHealth', abortSignal, async () => {
        await client.send(command, { abortSignal });
        return done(`${AutoScalingGroupName}: marked ${InstanceId} Healthy`);
      });
    }
  }
};
