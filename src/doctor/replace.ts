/** Replace: the controller may terminate an instance, and Auto Scaling can launch its successor. */

import { listed } from './audit/part.ts';
import { findProtected } from './aws/termination.ts';
import { attemptAll, type CheckContext } from './context.ts';
import { aws } from './fixes.ts';
import { groupTagProblems, instanceTagProblems, suspensionProblems } from './groups.ts';
import { checkLaunch } from './launch.ts';
import { checkPermissions, replacementNeeds } from './permissions.ts';
import { type Check, failed, orPassed } from './report.ts';

export const checkReplace = async (examination: CheckContext): Promise<readonly Check[]> => {
  const { group, fleet, exercise, signal } = examination;
  const tags = [...groupTagProblems(examination, group), ...instanceTagProblems(examination)];
  const request = { fleet: fleet.name, exercise: 'replace', changesListener: false } as const;
  return [
    ...orPassed(tags, 'tags', 'tags'),
    ...suspensionProblems(examination, group),
    ...(await attemptAll({
      launch: checkLaunch(examination, group),
      protection: checkProtection(examination),
      exercise: exercise(request, signal),
      permissions: checkPermissions(examination, replacementNeeds(examination)),
    })),
  ];
};

/** `DryRun` tests permissions only, and does not notice termination protection. */
const checkProtection = async (examination: CheckContext): Promise<readonly Check[]> => {
  const { clients, members, signal } = examination;
  const tagged = members.filter((each) => each.tagged);
  const ids = await findProtected(clients.retried.ec2, tagged, signal);
  if (ids.length === 0) return [];
  const commands = ids.map((id) =>
    aws(examination, `ec2 modify-instance-attribute --instance-id ${id} --no-disable-api-termination`),
  );
  const detail = `${listed(ids)}: termination protection blocks a forced termination`;
  const fix = 'turn it off, here and in the launch template';
  return [failed('protection', detail, { fix, commands })];
};
