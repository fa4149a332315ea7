/** Finds out whether a map has a MapStore, through which a released member would write its stale entries. */
import { createClients } from '../../aws/sdk/clients.ts';
import { QuorateError } from '../../controller/errors.ts';
import type { HostFacts } from '../../doctor/audit/facts.ts';
import { readHosts } from '../../doctor/audit/hosts.ts';
import { chooseFleet, type GlobalOptions, WrongUsage } from '../shared/options.ts';

export type MapStoreReading =
  | { readonly state: 'found'; readonly map: string }
  | { readonly state: 'none' }
  | { readonly state: 'unknown'; readonly why: string };

/** A second host covers for one that does not answer. */
const HOSTS_MAX = 2;

/** @param members healthy members, because a quarantined one cannot report its configuration */
export const readMapStore = async (members: readonly string[], options: GlobalOptions): Promise<MapStoreReading> => {
  const clients = createClients();
  try {
    const { member } = chooseFleet(options);
    return mapStoreOn(
      await readHosts(clients.retried.ssm, members.slice(0, HOSTS_MAX), { member, stage: options.stage }),
    );
  } catch (error) {
    if (error instanceof QuorateError || error instanceof WrongUsage) return { state: 'unknown', why: error.message };
    throw error;
  } finally {
    clients.destroy();
  }
};

export const mapStoreOn = (hosts: readonly HostFacts[]): MapStoreReading => {
  const [map] = hosts.flatMap(({ settings }) => settings['map-store'] ?? []);
  if (map !== undefined) return { state: 'found', map };
  const doubts = hosts.map(doubtOf);
  return doubts.includes(null) ? { state: 'none' } : { state: 'unknown', why: doubts[0] ?? 'no host has answered' };
};

/** Only the running member knows its configuration. Java code may have added a MapStore to that of a file. */
const doubtOf = ({ instanceId, settings, hasUnreadMaps, failure, aborted }: HostFacts): string | null => {
  const error = failure ?? aborted;
  if (error !== undefined) return `${instanceId}: ${error}`;
  if (settings['configuration'] !== 'member') return `${instanceId} does not report its running configuration`;
  return hasUnreadMaps ? `${instanceId} has maps that could not be read` : null;
};
