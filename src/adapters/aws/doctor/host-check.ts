/** Runs the read-only document `check-host`, and measures when it was sent and answered. */
import type { InstanceId } from '../../../core/observation.ts';
import type { Clock } from '../../../loop/ports.ts';
import { slicesOf } from '../sdk/call.ts';
import type { FleetParts } from '../sdk/clients.ts';
import { orderByHand, outputOf } from '../ssm/hand-order.ts';

export interface HostReply {
  readonly instanceId: InstanceId;
  /** Empty if the script has not ended. */
  readonly output: string;
  /** SSM's word for the state of the command on this host. */
  readonly status: string;
  readonly sentAtMs: number;
  readonly repliedAtMs: number;
}

/** SSM takes no more instances in one command. */
const HOSTS_AT_ONCE = 50;

/** Waits until all hosts have answered or `signal` aborts. @throws QuorateError */
export const checkHosts = async (
  { clients, settings, fleet }: FleetParts,
  ids: readonly InstanceId[],
  clock: Pick<Clock, 'nowMs'>,
  signal: AbortSignal,
): Promise<readonly HostReply[]> => {
  if (signal.aborted) return [];
  const replies = slicesOf(ids, HOSTS_AT_ONCE).map(async (hosts) => {
    const sentAtMs = clock.nowMs();
    const invocations = await orderByHand(clients.retried.ssm, {
      document: `${settings.documents}-check-host`,
      hosts,
      comment: `quorate ${fleet.name} doctor`,
      parameters: {
        Hosts: hosts.join(','),
        Service: fleet.member.service,
        Port: fleet.member.port,
      },
      signal,
    });
    const repliedAtMs = clock.nowMs();
    return hosts.map((instanceId) => {
      const found = invocations.find(({ InstanceId: id }) => id === instanceId);
      const status = found?.StatusDetails ?? found?.Status ?? 'Pending';
      const output = found === undefined ? '' : outputOf(found);
      return { instanceId, output, status, sentAtMs, repliedAtMs };
    });
  });
  return (await Promise.all(replies)).flat();
};
