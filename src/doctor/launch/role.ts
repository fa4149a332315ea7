/**
 * Checks the IAM role of the next instance. A running host proves little about it: its SSM agent stays connected, and
 * Hazelcast looks its peers up only when it starts.
 */
import { hasCode, recover } from '../../aws/sdk/call.ts';
import {
  type DeniedAction,
  findDeniedActions,
  hasDefaultHostManagement,
  readProfileRoles,
} from '../aws/instance-role.ts';
import type { CheckContext } from '../context.ts';
import { type Check, failed, notChecked, outOfReach } from '../report.ts';
import { checkDiscovery } from './discovery.ts';
import { AGENT_NEEDS, AGENT_REGISTRATION, DISCOVERY_NEED, INSTANCE_NEEDS, type ServiceNeed } from './instance-needs.ts';
import { cannotLaunch, type NextInstance } from './next-instance.ts';

/**
 * An account may confine doctor to the stack's own roles, so a refusal does not affect the verdict.
 * @throws CallFailed
 */
export const checkRole = async (context: CheckContext, next: NextInstance): Promise<readonly Check[]> =>
  await recover(roleProblems(context, next), hasCode(/^AccessDenied/), [
    outOfReach('launch-role', `doctor may not examine the role of instance profile ${next.settings.profile}`),
  ]);

/** @throws CallFailed */
const roleProblems = async (context: CheckContext, next: NextInstance): Promise<readonly Check[]> => {
  const { clients, signal } = context;
  const { profile } = next.settings;
  if (profile === undefined) return [];
  const roles = await readProfileRoles(clients, profile, signal);
  if (roles === null) return [cannotLaunch(next, `its instance profile ${profile} does not exist`)];
  const [role] = roles;
  if (role === undefined)
    return [failed('launch-role', `instance profile ${profile} has no role`, "add the members' role to it")];
  const denied = await deniedNeeds(context, next, role);
  const deniedOf = (needs: readonly ServiceNeed[], ...doubts: readonly DeniedAction['doubt'][]): readonly string[] =>
    needs
      .flatMap(({ actions }) => actions)
      .filter((action) => denied.some((each) => each.action === action && doubts.includes(each.doubt)));
  const name = role.replace(/.*\//, '');
  // The agent falls back to the role of Default Host Management Configuration only if its own role may not register.
  const usesDefaultRole =
    deniedOf([AGENT_REGISTRATION], null, 'condition').length > 0 && (await hasDefaultHostManagement(clients, signal));
  const ofOwnRole = usesDefaultRole ? [] : AGENT_NEEDS;
  const [ofAgent, ofDiscovery] = [deniedOf(ofOwnRole, null), deniedOf([DISCOVERY_NEED], null)];
  const uncertain = (actions: readonly string[], by: string): Check | false =>
    actions.length > 0 && {
      ...notChecked(
        'launch-role',
        `role ${name} is denied ${actions.join(', ')} (simulated) by ${by}, which the simulator may evaluate wrongly`,
      ),
      fix: 'read the policy: if it does deny that, SSM cannot reach the next instance',
    };
  return [
    ofAgent.length > 0 &&
      failed(
        'launch-role',
        `role ${name} is denied ${ofAgent.join(', ')} (simulated), so SSM could not reach the next instance`,
        'attach the policy AmazonSSMManagedInstanceCore, and remove any Deny of its actions',
      ),
    uncertain(deniedOf(AGENT_NEEDS, 'organization'), 'a service control policy'),
    uncertain(deniedOf(ofOwnRole, 'condition'), 'a policy with a condition'),
    ofDiscovery.length > 0 &&
      (await checkDiscovery(context, `role ${name} is denied ${ofDiscovery.join(', ')} (simulated)`)),
  ].filter((check) => check !== false);
};

/** The next instance has no id yet, so a running one stands in for it. @throws CallFailed */
const deniedNeeds = async (
  { clients, own, signal }: CheckContext,
  { running }: NextInstance,
  role: string,
): Promise<readonly DeniedAction[]> => {
  const [, partition] = role.split(':');
  const instance = `arn:${partition}:ec2:${own.region}:${own.account}:instance/${running[0]?.InstanceId ?? 'i-0'}`;
  const byResource = Map.groupBy(INSTANCE_NEEDS, ({ isOnInstance }) => (isOnInstance ? instance : '*'));
  const simulations = [...byResource].map(
    async ([resource, needs]) =>
      await findDeniedActions(
        clients,
        role,
        { actions: needs.flatMap(({ actions }) => actions), resource, region: own.region },
        signal,
      ),
  );
  return (await Promise.all(simulations)).flat();
};
