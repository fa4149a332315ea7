/**
 * Invokes the session replication function. Idempotent: a second invocation for the same job finds the first one's row
 * and leaves it unchanged.
 */
import { InvokeCommand } from '@aws-sdk/client-lambda';
import type { GroupAction } from '../../core/model/actions.ts';
import { type GroupColor, type InstanceRef, oppositeGroup } from '../../core/model/observed/identity.ts';
import type { GroupMembers, SessionsRequest } from '../../sessions/replication/event.ts';
import { done, failed, mutate, type Result } from '../sdk/action-result.ts';
import type { FleetParts } from '../sdk/clients.ts';

type ReplicationAction = Extract<GroupAction, { kind: 'carry' | 'restore' | 'keep' }>;

/**
 * Invokes the function asynchronously, because it runs for minutes. The function reports its progress in its own item
 * of the state table.
 */
export const invokeReplication = async (
  { fleet, settings, clients }: FleetParts,
  act: ReplicationAction,
  abortSignal: AbortSignal,
): Promise<Result> => {
  if (settings.courier === '') {
    return failed(`no courier is deployed for fleet "${fleet.name}": deploy it again`);
  }
  const event = requestOf(fleet.name, act);
  const command = new InvokeCommand({
    FunctionName: settings.courier,
    InvocationType: 'Event',
    Payload: new TextEncoder().encode(JSON.stringify(event)),
  });
  return await mutate('lambda:InvokeFunction', abortSignal, async () => {
    await clients.once.lambda.send(command, { abortSignal });
    return done(replyOf(act));
  });
};

const requestOf = (fleet: string, act: ReplicationAction): SessionsRequest => {
  const end = (side: GroupColor, nodes: readonly InstanceRef[]): GroupMembers => ({
    side,
    nodes: nodes.map(({ instanceId, address }) => ({ instanceId, address })),
  });
  switch (act.kind) {
    case 'carry': {
      const { job, side, undoes } = act;
      return {
        fleet,
        job,
        from: end(oppositeGroup(side), act.from),
        to: end(side, act.to),
        undoes,
      };
    }
    case 'restore':
      return { fleet, job: act.job, restore: end(act.side, act.to) };
    case 'keep':
      return { fleet, keep: end(act.side, act.nodes) };
  }
};

const replyOf = (act: ReplicationAction): string => {
  if (act.kind === 'keep') return `a generation is taken from ${act.nodes.length} members`;
  return `a courier ${act.kind === 'carry' ? 'carries' : 'restores'} job ${act.job}`;
};
