/**
 * Checks fencing: one member hangs, the SSM fence document runs on the master only, and all other members must drop the
 * hung member.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { createFaults } from '../hosts/faults.ts';
import type { LabHypervisor } from '../hosts/hypervisor.ts';
import type { Network } from '../namespaces/network.ts';
import { type HostSpec, PLAN, type ScriptResult } from '../run/interfaces.ts';
import { listed, until } from './ask.ts';

/**
 * How long the other members may take to drop the fenced member. Without a working fence, they would keep it for 300 s.
 */
const DROP_DEADLINE_MS = 10_000;
const HANGS_FOR_MS = 3_000;

type List = readonly string[] | null;

export interface FenceResult {
  /** The other members' member lists while the victim was hung and not yet fenced. */
  readonly whileHung: readonly List[];
  readonly order: ScriptResult;
  /**
   * The time from the start of the fence script until all other members had dropped the victim, or `null` if they
   * missed the deadline.
   */
  readonly droppedAfterMs: number | null;
  readonly afterwards: readonly List[];
}

interface Parts {
  readonly network: Network;
  readonly hypervisor: LabHypervisor;
  /** The script of the fence document. */
  readonly script: string;
}

/** @param others the other members, starting with the master */
export const fenceOne = async (
  { network, hypervisor, script }: Parts,
  others: readonly [HostSpec, ...HostSpec[]],
  victim: HostSpec,
): Promise<FenceResult> => {
  const listsOfOthers = (): Promise<readonly List[]> => Promise.all(others.map(({ address }) => listed(address)));
  await createFaults(network, hypervisor).hang(victim.instanceId);
  await sleep(HANGS_FOR_MS);
  const whileHung = await listsOfOthers();

  const [master] = others;
  const startedAtMs = Date.now();
  const order = orderFor(master, victim, others.length + 1);
  const deadline = AbortSignal.timeout(DROP_DEADLINE_MS);
  const running = hypervisor.run(master.instanceId, script, order, deadline);
  const isDropped = (lists: readonly List[]): boolean =>
    lists.every((list) => list !== null && !list.includes(victim.address));
  const afterwards = await until(listsOfOthers, isDropped, DROP_DEADLINE_MS);
  const droppedAfterMs = isDropped(afterwards) ? Date.now() - startedAtMs : null;
  return { whileHung, order: await running, droppedAfterMs, afterwards };
};

const orderFor = (host: HostSpec, victim: HostSpec, seats: number): Readonly<Record<string, string>> => ({
  SSM_Action: 'fence',
  SSM_Hosts: host.instanceId,
  SSM_PeerId: victim.instanceId,
  SSM_PeerAddress: victim.address,
  SSM_OtherAddresses: 'none',
  SSM_MorePeers: 'none',
  SSM_Fence: '1',
  SSM_NotAfter: `${Date.now() + 60_000}`,
  SSM_Until: `${Date.now() + 300_000}`,
  SSM_Seats: `${seats}`,
  SSM_Networks: PLAN.vpc,
  SSM_Service: 'api-server.service',
  SSM_Port: `${PLAN.memberPort}`,
});
