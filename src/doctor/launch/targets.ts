/** Checks that the load balancer would accept the next instance of a group as a target. */

import type { TargetGroupSettings } from '../../aws/inventory/target-group-settings.ts';
import { shell } from '../../core/shell.ts';
import { listed } from '../audit/part.ts';
import type { GroupSetup } from '../aws/group-setup.ts';
import type { CheckContext } from '../context.ts';
import { aws } from '../fixes.ts';
import { type Check, failed, notChecked } from '../report.ts';

export const targetProblems = (context: CheckContext, group: GroupSetup): readonly Check[] => [
  ...deletedProblems(context, group),
  ...unprovenProblems(context.group, group),
];

/** Auto Scaling validates every attached target group at each launch, and cancels the launch if one is missing. */
const deletedProblems = (
  context: CheckContext,
  { name, targetGroupArns, targetGroups }: GroupSetup,
): readonly Check[] => {
  const deleted = targetGroupArns.filter((arn) => targetGroups.every((each) => each.arn !== arn));
  if (deleted.length === 0) return [];
  const detail = `group ${name} is attached to the deleted target group ${listed(deleted)}, which fails every launch`;
  const command = shell`autoscaling detach-load-balancer-target-groups --auto-scaling-group-name ${name} --target-group-arns ${deleted}`;
  return [failed('launch-targets', detail, { fix: 'detach it', commands: [aws(context, command)] })];
};

/** Only the settings of the active group's target groups are known to work. */
const unprovenProblems = (active: GroupSetup, next: GroupSetup): readonly Check[] => {
  const proven = active.targetGroups.map(describeSettings);
  return next.targetGroups
    .filter((targetGroup) => proven.length > 0 && !proven.includes(describeSettings(targetGroup)))
    .map((targetGroup) => ({
      ...notChecked(
        'launch-health-check',
        `target group ${targetGroup.name} has ${describeSettings(targetGroup)}, which no running member is known to pass`,
      ),
      fix: `give it the active group's settings (${listed(proven)})`,
    }));
};

/** For example `traffic HTTP:8080 and the health check HTTP:8080/health (200)`. */
const describeSettings = ({ traffic, checked, path, description: { Matcher } }: TargetGroupSettings): string => {
  if (traffic === null || checked === null) return 'no health check';
  const codes = Matcher?.HttpCode ?? Matcher?.GrpcCode;
  return `traffic ${traffic.protocol}:${traffic.port} and the health check ${checked.protocol}:${checked.port}${path ?? ''}${codes === undefined ? '' : ` (${codes})`}`;
};
