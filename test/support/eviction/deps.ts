/** The controller's real dependencies, wired for the eviction tests' hosts on loopback addresses. */
import type { AwsClients } from '../../../src/aws/sdk/clients.ts';
import type { Fleet, RuntimeSettings } from '../../../src/config/fleet.ts';
import type { Deps, ProbeRequest, Prober } from '../../../src/controller/ports.ts';
import { localProber } from '../../../src/prober/local-prober.ts';
import { composeDeps } from '../../../src/wiring/controller.ts';
import { loopbackOf } from './hosts.ts';

export const evictionDeps = (fleet: Fleet, settings: RuntimeSettings, clients: AwsClients): Deps => ({
  ...composeDeps(fleet, settings, clients),
  observers: [observer('probe-a', fleet), observer('probe-b', fleet)],
});

const observer = (name: string, fleet: Fleet): Prober => {
  const local = localProber(name, fleet);
  const there = (request: ProbeRequest): ProbeRequest => ({
    ...request,
    nodes: request.nodes.map((node) => ({ ...node, address: loopbackOf(node.address) })),
  });
  return { ...local, look: async (request, signal) => await local.look(there(request), signal) };
};
