/** Checks of an Auto Scaling group that the active group and the standby have in common. */

import { FLEET_TAG } from '../../aws/inventory/group.ts';
import { REQUIRED_PROCESSES } from '../../aws/inventory/group-settings.ts';
import { shell } from '../../core/shell.ts';
import { listed } from '../audit/part.ts';
import type { GroupSetup } from '../aws/group-setup.ts';
import type { CheckContext } from '../context.ts';
import { aws, tagBalancing, tagGroup, tagInstances } from '../fixes.ts';
import { type Check, failed } from '../report.ts';

const lacksTag = ({ fleet }: CheckContext): string => `no tag ${FLEET_TAG}=${fleet.name}`;

export const groupTagProblems = (context: CheckContext, { name, tag, propagated }: GroupSetup): readonly Check[] => {
  const isTagged = tag === context.fleet.name;
  if (isTagged && propagated.includes(FLEET_TAG)) return [];
  const detail = isTagged
    ? `group ${name} does not pass the tag ${FLEET_TAG} on to new instances`
    : `group ${name}: ${lacksTag(context)}`;
  return [failed('group-tag', detail, tagGroup(context, name))];
};

export const instanceTagProblems = (context: CheckContext): readonly Check[] => {
  const ids = context.members.filter(({ tagged }) => !tagged).map((each) => each.instanceId);
  if (ids.length === 0) return [];
  const detail = `${listed(ids)}: ${lacksTag(context)}`;
  return [failed('instance-tags', detail, tagInstances(context, ids))];
};

export const targetGroupTagProblems = (context: CheckContext, { targetGroups }: GroupSetup): readonly Check[] => {
  const untagged = targetGroups.filter(({ isTagged }) => !isTagged);
  if (untagged.length === 0) return [];
  const detail = `target group ${listed(untagged.map(({ name }) => name))}: ${lacksTag(context)}`;
  const arns = untagged.map(({ arn }) => arn);
  return [failed('target-group-tags', detail, tagBalancing(context, arns))];
};

/** Without these processes, an instance that EC2 stops or reclaims is never replaced. */
const HEALTH_PROCESSES: readonly string[] = ['HealthCheck', 'ReplaceUnhealthy'];

export const suspensionProblems = (context: CheckContext, { name, suspended }: GroupSetup): readonly Check[] => {
  const { still, retained } = context.row.state ?? {};
  const own = (name === context.group.name ? still : retained)?.processes ?? [];
  const needed = [...REQUIRED_PROCESSES, ...HEALTH_PROCESSES.filter((each) => !own.includes(each))];
  const processes = suspended.filter((each) => needed.includes(each));
  if (processes.length === 0) return [];
  const command = shell`autoscaling resume-processes --auto-scaling-group-name ${name} --scaling-processes ${processes}`;
  const fix = { fix: 'resume the processes', commands: [aws(context, command)] };
  return [failed('suspended', `group ${name} has ${processes.join(' and ')} suspended`, fix)];
};
