/** Builds the audit's facts for a group without a fleets file. The fleet is the one that `quorate init` would write. */
import type { GroupSettings } from '../../aws/inventory/group-settings.ts';
import type { Fleet, HazelcastLine } from '../../config/fleet.ts';
import { DEFAULT_POLICY, DEREGISTER_AFTER_MS } from '../../core/policy.ts';
import type { AuditFacts, HostFacts } from '../audit/facts.ts';
import type { AroundGroup } from '../audit/read.ts';
import type { HostsReading } from './hosts.ts';

export interface GroupReading {
  readonly region: string;
  /** Lists only the instances that are in service. */
  readonly group: GroupSettings;
  readonly around: AroundGroup;
  readonly hosts: HostsReading;
}

const LINES: readonly HazelcastLine[] = ['2.x', '3.x', '4.x', '5.x'];

/** The oldest release line that a host has reported. */
export const lineOf = (hosts: readonly HostFacts[]): HazelcastLine | null =>
  LINES.find((line) => hosts.some(({ settings }) => settings['version']?.startsWith(line.slice(0, 2)))) ?? null;

const fleetOf = ({ group, hosts: { hosts } }: GroupReading): Fleet => {
  const { service = 'none', port } = hosts[0]?.settings ?? {};
  return {
    name: group.tag ?? group.name,
    kind: 'hazelcast',
    group: group.name,
    member: {
      port: Number(port ?? 0),
      service: service === 'none' ? null : service,
      // For an unknown version, 3.x assumes the least: no default heartbeat timeout, and no health check path.
      version: lineOf(hosts) ?? '3.x',
      cluster: '',
      canary: 'quorate-canary',
    },
    application: null,
    memory: null,
    standby: null,
    routing: null,
    sessions: null,
    announce: null,
    networks: [],
    policy: { ...DEFAULT_POLICY, restart: true, deregisterAfterMs: DEREGISTER_AFTER_MS },
  };
};

export const factsOf = (reading: GroupReading): AuditFacts => {
  const { region, group, around } = reading;
  const { hosts, problem } = reading.hosts;
  const line = lineOf(hosts);
  const admitsClients = hosts.length > 0 && hosts.every(({ settings }) => settings['configuration'] === 'member');
  const isClientAccessKnown = line === '2.x' || line === '3.x' || (line !== null && admitsClients);
  return {
    fleet: fleetOf(reading),
    region,
    group: { ok: true, value: group },
    // Tags matter only to a deployment, and `quorate init` sets them.
    tags: { ok: true, value: [] },
    ...around,
    hosts: hosts.length > 0 ? { ok: true, value: hosts } : { ok: false, error: problem ?? 'run with --hosts' },
    controller: { ok: true, value: { isDeployed: false, idleFor: null, isMute: false, bootsS: [] } },
    ...(!isClientAccessKnown && { isClientAccessUnknown: true }),
  };
};
