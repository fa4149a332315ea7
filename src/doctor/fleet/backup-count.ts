/** Reads the backup count of the sessions from the hosts of the active group, and leaves it for the control loop. */
import { readingOf, within } from '../../aws/sdk/call.ts';
import { fleetOn } from '../../config/fleet.ts';
import { saveBackupReading } from '../../controller/backup-reading.ts';
import { followedIn } from '../../core/group-by-tag.ts';
import { INITIAL_STATE } from '../../core/model/state.ts';
import { backupReadingOf } from '../audit/backup-count.ts';
import { hasTimeToStop, isZoneAware, stopsGracefully } from '../audit/host-settings.ts';
import { readHosts } from '../audit/hosts.ts';
import { type Doctor, type MemberSettings, membersOf } from '../context.ts';
import { incidentIn } from '../incident.ts';
import { DEADLINE_MS } from '../run-checks.ts';

interface Sources extends Pick<Doctor, 'fleet' | 'clients'> {
  readonly deps: Pick<Doctor['deps'], 'clock' | 'store' | 'inventory'>;
  readonly own: Pick<Doctor['own'], 'stage'>;
}

/**
 * Keeps the last reading during an incident, which is when it is needed, and if the store or the group cannot be read.
 * That reading expires by itself. Never rejects for a failure of AWS.
 */
export const refreshBackupCount = async (doctor: Sources): Promise<MemberSettings | null> => {
  const settings = await readingOf(refresh(doctor));
  return settings.ok ? settings.value : null;
};

const refresh = async ({ fleet, deps, clients, own }: Sources): Promise<MemberSettings | null> => {
  const signal = within(DEADLINE_MS);
  const atMs = deps.clock.nowMs();
  const state = (await deps.store.load(fleet.name, signal)).state ?? INITIAL_STATE;
  const active = fleetOn(fleet, state.active);
  if (active === null || incidentIn(state, atMs) !== null) return null;
  const inventory = await deps.inventory.read(state.active, signal, [], followedIn(state));
  if (!inventory.ok) return null;
  const members = membersOf(inventory.value);
  const ids = members.map(({ instanceId }) => instanceId);
  // SSM rejects the whole command if one host is untagged or has no agent.
  const reachable = members
    .filter(({ tagged, agentOnline }) => tagged && agentOnline !== false)
    .map(({ instanceId }) => instanceId);
  const options = { member: active.member, stage: own.stage, signal };
  const hosts = await readingOf(readHosts(clients.retried.ssm, reachable, options));
  const reading = hosts.ok
    ? backupReadingOf(hosts.value, { ids, maps: fleet.sessions?.maps ?? null, atMs })
    : { atMs, count: null, why: hosts.error };
  const graceful = hosts.ok ? hosts.value.filter((host) => stopsGracefully(host) === true) : [];
  const isGraceful = ids.length > 0 && graceful.filter((host) => hasTimeToStop(host) === true).length === ids.length;
  await saveBackupReading(deps.store, fleet.name, {
    ...reading,
    ...(isGraceful && reading.count !== null && { isGraceful }),
  });
  return {
    backups: reading.count,
    isZoneAware: hosts.ok && hosts.value.some((host) => isZoneAware(host) !== false),
    isGraceful,
    cutShort: graceful.filter((host) => hasTimeToStop(host) === false),
  };
};
