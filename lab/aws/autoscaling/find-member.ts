/** Finds the Auto Scaling group that an instance belongs to. */

import { AwsError } from '../gateway/aws-error.ts';
import { type Parameters, text, texts } from '../gateway/parameters.ts';
import { type AutoScaling, findGroup } from './auto-scaling.ts';
import type { Group, GroupMember } from './group.ts';

export interface GroupMembership {
  readonly group: Group;
  readonly member: GroupMember;
}

/** @throws AwsError `ValidationError` when the instance is in no group, or not in the named one. */
export const findMember = (scaling: AutoScaling, instanceId: string, groupName?: string): GroupMembership => {
  const candidates = groupName ? [findGroup(scaling, groupName)] : [...scaling.groups.values()];
  for (const group of candidates) {
    const member = group.members.get(instanceId);
    if (member) return { group, member };
  }
  const message = `Instance Id not found - No managed instance found for instance ID: ${instanceId}`;
  throw new AwsError('ValidationError', message);
};

/** The instances that a call names, which must all belong to one group. */
export const chosenMembers = (scaling: AutoScaling, parameters: Parameters): readonly GroupMembership[] => {
  const group = text(parameters, 'AutoScalingGroupName');
  return texts(parameters, 'InstanceIds').map((id) => findMember(scaling, id, group));
};
