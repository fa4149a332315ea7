/** Auto Scaling calls that move instances out of a group's service and back: detaching, standby, target groups. */
import { DeleteTagsCommand } from '@aws-sdk/client-ec2';
import { GROUP_TAG } from '../ec2/identity.ts';
import { AwsError } from '../gateway/aws-error.ts';
import type { Clients } from '../gateway/clients.ts';
import type { Handlers } from '../gateway/dispatch.ts';
import { flag, type Parameters, text, texts } from '../gateway/parameters.ts';
import { reply } from '../gateway/wire.ts';
import { members } from '../gateway/xml.ts';
import { type Activities, type Activity, describeActivity } from './activities.ts';
import { type AutoScaling, findGroup } from './auto-scaling.ts';
import { chosenMembers, type GroupMembership } from './find-member.ts';
import type { Group, LifecycleState } from './group.ts';
import { type MemberLife, now } from './member-life.ts';
import { activeRefresh } from './refresh.ts';

export const membershipHandlers = (
  scaling: AutoScaling,
  life: MemberLife,
  activities: Activities,
  moto: Clients,
): Handlers => {
  const leave = async (
    found: GroupMembership,
    activity: Activity,
    after: (found: GroupMembership) => void,
  ): Promise<void> => {
    await life.removeFromLoadBalancer(found.group, found.member);
    after(found);
    await untagDetached(moto, found);
    activities.finish(activity, 'Successful');
  };
  /**
   * Deregisters instances from their load balancers and stops counting them towards the group's capacity. The `after`
   * callback sets their final state.
   */
  const withdraw = (
    call: Parameters,
    transit: 'Detaching' | 'EnteringStandby',
    after: (found: GroupMembership) => void,
  ): readonly object[] => {
    const decrements = flag(call, 'ShouldDecrementDesiredCapacity', false);
    const isStandby = transit === 'EnteringStandby';
    const chosen = chosenMembers(scaling, call);
    checkStates(chosen, isStandby ? ['InService'] : ['InService', 'Standby']);
    const counted = chosen.filter(({ member }) => member.lifecycle === 'InService').length;
    if (decrements) resize(chosen, -counted, isStandby ? 'place into standby' : 'detach');
    return chosen.map((found) => {
      const { group, member } = found;
      member.lifecycle = transit;
      const cause = `At ${now()} instance ${member.instanceId} was ${isStandby ? 'moved to standby' : 'detached'} in response to a user request.`;
      const description = `${isStandby ? 'Moving EC2 instance to Standby' : 'Detaching EC2 instance'}: ${member.instanceId}`;
      const about = { group: group.name, instanceId: member.instanceId, details: {} };
      const activity = activities.start({ ...about, description, cause }, 'InProgress');
      leave(found, activity, after).catch((error: unknown) => activities.finish(activity, 'Failed', String(error)));
      return describeActivity(activity);
    });
  };
  /**
   * Returns an instance to service and increments the desired capacity, even if entering standby did not decrement it.
   */
  const comeBack = async ({ group, member }: GroupMembership): Promise<object> => {
    const { instanceId } = member;
    const cause = `At ${now()} instance ${instanceId} was moved out of standby in response to a user request, increasing the capacity from ${group.desired - 1} to ${group.desired}.`;
    const description = `Moving EC2 instance out of Standby: ${instanceId}`;
    const about = { group: group.name, instanceId, details: {} };
    const activity = activities.start({ ...about, description, cause }, 'PreInService');
    const told = describeActivity(activity);
    member.lifecycle = 'InService';
    member.inServiceAtMs = Date.now();
    await life.addToLoadBalancer(group, member);
    activities.finish(activity, 'Successful');
    return told;
  };
  return {
    autoscaling: {
      DetachInstances: async (call) => {
        const started = withdraw(call.parameters, 'Detaching', ({ group, member }) => {
          group.members.delete(member.instanceId);
        });
        scaling.tick();
        return reply(call, { Activities: members(started) });
      },
      EnterStandby: async (call) => {
        const started = withdraw(call.parameters, 'EnteringStandby', ({ member }) => {
          member.lifecycle = 'Standby';
        });
        scaling.tick();
        return reply(call, { Activities: members(started) });
      },
      ExitStandby: async (call) => {
        const chosen = chosenMembers(scaling, call.parameters);
        checkStates(chosen, ['Standby']);
        checkLaunching(chosen);
        resize(chosen, chosen.length, 'move out of standby');
        const started = await Promise.all(chosen.map(comeBack));
        return reply(call, { Activities: members(started) });
      },
      AttachLoadBalancerTargetGroups: async (call) => {
        const group = findGroup(scaling, text(call.parameters, 'AutoScalingGroupName'));
        if (activeRefresh(group)) {
          throw new AwsError('InstanceRefreshInProgress', 'An instance refresh is in progress.');
        }
        for (const arn of texts(call.parameters, 'TargetGroupARNs')) group.targetGroupArns.add(arn);
        const inService = [...group.members.values()].filter(isInService);
        for (const member of inService) await life.addToLoadBalancer(group, member);
        return reply(call, {});
      },
    },
  };
};

const isInService = ({ lifecycle }: GroupMembership['member']): boolean => lifecycle === 'InService';

/**
 * When an instance is detached, Auto Scaling removes only its own tag from the instance (user guide, "Tag Auto Scaling
 * groups and instances").
 */
const untagDetached = async ({ ec2 }: Clients, { group, member }: GroupMembership): Promise<void> => {
  const { instanceId } = member;
  if (group.members.has(instanceId)) return;
  await ec2.send(new DeleteTagsCommand({ Resources: [instanceId], Tags: [{ Key: GROUP_TAG }] }));
};

/**
 * Rejects the call while the group's `Launch` process is suspended (Auto Scaling User Guide, "Suspend and resume
 * processes").
 */
const checkLaunching = (chosen: readonly GroupMembership[]): void => {
  if (!chosen.some(({ group }) => group.suspended.has('Launch'))) return;
  const message = 'The Launch process is suspended: no instance can be put back in service.';
  throw new AwsError('ValidationError', message);
};

const checkStates = (chosen: readonly GroupMembership[], states: readonly LifecycleState[]): void => {
  for (const { member } of chosen) {
    if (states.includes(member.lifecycle)) continue;
    const message = `The instance ${member.instanceId} is not in ${states.join(' or ')}.`;
    throw new AwsError('ValidationError', message);
  }
};

/**
 * Changes the desired capacity by the number of instances that join or leave. If that exceeds the group's bounds, no
 * instance is changed.
 */
const resize = (chosen: readonly GroupMembership[], by: number, what: string): void => {
  const group: Group | undefined = chosen[0]?.group;
  if (!group || by === 0) return;
  const { name, min, max, desired } = group;
  if (desired + by < min || desired + by > max) {
    const count = Math.abs(by) === 1 ? '1 instance' : `${Math.abs(by)} instances`;
    const message = `AutoScalingGroup ${name} has min-size=${min}, max-size=${max}, and desired-size=${desired}. To ${what} ${count}, please update the AutoScalingGroup sizes appropriately.`;
    throw new AwsError('ValidationError', message);
  }
  group.desired += by;
};
