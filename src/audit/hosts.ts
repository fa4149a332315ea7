/** Asks hosts how their members are set up, by the document that only reads. */
import type { SSMClient } from '@aws-sdk/client-ssm';
import { AnswerUnusable } from '../adapters/aws/inventory/group.ts';
import { slicesOf } from '../adapters/aws/sdk/call.ts';
import { orderByHand, outputOf } from '../adapters/aws/ssm/hand-order.ts';
import type { Fleet } from '../config/fleet.ts';
import type { InstanceId } from '../core/observation.ts';
import type { HostFacts } from './facts.ts';
import { readHostText } from './host-text.ts';

interface Asked {
  readonly member: Fleet['member'];
  readonly stage: string;
}

/** Most instances that one command may name. */
const HOSTS_AT_ONCE = 50;

/** @returns nothing of a host that has said nothing. @throws QuorateError */
export const readHosts = async (
  client: SSMClient,
  ids: readonly InstanceId[],
  { member, stage }: Asked,
): Promise<readonly HostFacts[]> => {
  if (ids.length === 0) throw new AnswerUnusable('no host has an SSM agent that answers');
  const told = slicesOf(ids, HOSTS_AT_ONCE).map(
    async (hosts) =>
      await orderByHand(client, {
        document: `quorate-${stage}-read-member`,
        hosts,
        comment: 'quorate audit',
        parameters: { Service: member.service, Port: member.port, Cluster: member.cluster },
      }),
  );
  return (await Promise.all(told)).flat().flatMap((each) => {
    const output = outputOf(each);
    return output === '' ? [] : [readHostText(each.InstanceId ?? '', output)];
  });
};
