/**
 * Checks what only a real instance launch can prove: that something completes each launch lifecycle hook, and that EC2
 * accepts the launch settings that doctor cannot inspect.
 */

import { readScalingReasons } from '../../aws/inventory/activities.ts';
import { seconds } from '../../core/seconds.ts';
import { shell } from '../../core/shell.ts';
import type { GroupSetup } from '../aws/group-setup.ts';
import { readLaunchHooks } from '../aws/launch-history.ts';
import type { CheckContext } from '../context.ts';
import { aws } from '../fixes.ts';
import { HOOK_CHECK, readRecord } from '../record.ts';
import { type Check, failed, notChecked, passed } from '../report.ts';
import { newInstanceGraceMs } from './grace.ts';

export const PROVE_LAUNCH =
  'prove it with one launch: npx --no-install quorate replace, or npx --no-install quorate failover --planned for a standby';

/**
 * Checks that the group's launch lifecycle hooks get completed. AWS reports neither who completes a hook nor when it
 * was created. A hook therefore passes once an instance that was launched after doctor first saw the hook has entered
 * service.
 * @throws QuorateError
 */
export const checkHooks = async (context: CheckContext, group: GroupSetup): Promise<readonly Check[]> => {
  const { clients, deps, fleet, members, signal } = context;
  const hooks = (await readLaunchHooks(clients, group.name, signal)).filter(
    ({ abandons, timeoutMs }) => abandons || timeoutMs > newInstanceGraceMs(fleet.policy, group),
  );
  if (hooks.length === 0) return [];
  const seenAtMs = (await readRecord(deps.store, fleet.name))?.hooksSeenAtMs ?? {};
  return hooks.map(({ name, timeoutMs, abandons }) => {
    const id = `${HOOK_CHECK}${name}`;
    const atMs = seenAtMs[id] ?? deps.clock.nowMs();
    if (members.some(({ launchedAtMs }) => launchedAtMs > atMs))
      return { ...passed(id, `an instance has passed launch hook ${name}`), atMs };
    const outcome = abandons ? 'is terminated after' : 'waits for';
    const detail = `launch hook ${name} of group ${group.name}: unless something completes it, every new instance ${outcome} ${seconds(timeoutMs)}`;
    const command = shell`autoscaling delete-lifecycle-hook --auto-scaling-group-name ${group.name} --lifecycle-hook-name ${name}`;
    const fix = `if the hook is in use, ${PROVE_LAUNCH}. Only if it is not, delete it`;
    return { ...notChecked(id, detail), atMs, fix, commands: [aws(context, command)] };
  });
};

/** @throws CallFailed */
export const checkLastLaunch = async (
  { clients, signal }: CheckContext,
  { name, instances, desired }: GroupSetup,
): Promise<readonly Check[]> => {
  const { launchFailure: reason = null } = await readScalingReasons(clients.retried.autoScaling, name, signal);
  if (reason === null) return [];
  const detail = `the last launch of group ${name} failed: ${reason}`;
  // If the group has all its instances, Auto Scaling has no reason to retry the launch. The cause may have been fixed
  // since, so the result is "not checked" instead of "failed".
  return instances.length < desired
    ? [failed('last-launch', detail, 'remove that cause; Auto Scaling keeps trying')]
    : [{ ...notChecked('last-launch', detail), fix: `remove that cause, and ${PROVE_LAUNCH}` }];
};
