/**
 * Doctor's checks for the `replace` capability: the controller is allowed to terminate an instance, and Auto Scaling
 * can launch a replacement.
 */

import { shell } from '../../core/shell.ts';
import { listed } from '../audit/part.ts';
import { findProtected } from '../aws/termination.ts';
import { attemptAll, type CheckContext } from '../context.ts';
import { checkPermissions, replacementNeeds } from '../deployment/permissions.ts';
import { aws } from '../fixes.ts';
import { groupTagProblems, instanceTagProblems, suspensionProblems } from '../fleet/groups.ts';
import { checkLaunch } from '../launch/launch.ts';
import { type Check, failed, orPassed } from '../report.ts';

export const checkReplace = async (context: CheckContext): Promise<readonly Check[]> => {
  const { group, fleet, exercise, signal } = context;
  const tags = [...groupTagProblems(context, group), ...instanceTagProblems(context)];
  const request = { fleet: fleet.name, exercise: 'replace', changesListener: false } as const;
  return [
    ...orPassed(tags, 'tags', 'the group and its instances have the tag'),
    ...suspensionProblems(context, group),
    ...(await attemptAll({
      launch: checkLaunch(context, group),
      protection: checkProtection(context),
      exercise: exercise(request, signal),
      permissions: checkPermissions(context, replacementNeeds(context)),
    })),
  ];
};

/**
 * Checks that no member has EC2 termination or stop protection. This needs its own check, because a `DryRun`
 * termination tests only permissions.
 */
const checkProtection = async (context: CheckContext): Promise<readonly Check[]> => {
  const { clients, members, signal } = context;
  const tagged = members.filter((each) => each.tagged);
  const found = await findProtected(clients.retried.ec2, tagged, signal);
  return [...Map.groupBy(found, ({ kind }) => kind)].map(([kind, same]) => {
    const ids = same.map(({ instanceId }) => instanceId);
    const commands = ids.map((id) =>
      aws(context, shell`ec2 modify-instance-attribute --instance-id ${id} ${`--no-disable-api-${kind}`}`),
    );
    const detail = `${listed(ids)}: ${kind} protection blocks a forced termination`;
    return failed('protection', detail, { fix: 'turn it off, here and in the launch template', commands });
  });
};
