/** Decides whether a role that may not look up its peers harms the fleet, which depends on the members' discovery. */
import { readingOf } from '../../aws/sdk/call.ts';
import { readHosts } from '../audit/hosts.ts';
import type { CheckContext } from '../context.ts';
import { type Check, failed, warning } from '../report.ts';

const ID = 'launch-discovery';

/** @param denial what the role is denied */
export const checkDiscovery = async (context: CheckContext, denial: string): Promise<Check> =>
  (await usesAwsDiscovery(context))
    ? failed(
        ID,
        `${denial}: the members use Hazelcast's AWS discovery, so the next one would not find the cluster`,
        'allow that action to the role',
      )
    : warning(ID, `${denial}: if the members use Hazelcast's AWS discovery, the next one starts a cluster of its own`);

/** Only a running member's own configuration is proof, because Java code may have changed or ignored a file. */
const usesAwsDiscovery = async ({ clients, members, active, own, signal }: CheckContext): Promise<boolean> => {
  const member = members.find(({ tagged, agentOnline }) => tagged && agentOnline !== false);
  if (member === undefined) return false;
  const options = { member: active.member, stage: own.stage, signal };
  const hosts = await readingOf(readHosts(clients.retried.ssm, [member.instanceId], options));
  const { configuration, discovery } = (hosts.ok ? hosts.value[0]?.settings : undefined) ?? {};
  return configuration === 'member' && discovery === 'aws';
};
