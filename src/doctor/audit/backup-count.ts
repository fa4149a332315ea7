/** Derives the lowest synchronous backup count of the sessions from what the hosts printed. In doubt it is unknown. */
import { type BackupReading, DEFAULT_BACKUPS } from '../../core/model/backup-count.ts';
import type { Fallible } from '../../core/model/observed/fallible.ts';
import type { InstanceId } from '../../core/model/observed/identity.ts';
import type { HostFacts } from './facts.ts';
import { applicationMaps, entryFor, isMapRead } from './maps.ts';

interface Request {
  /** The members. All of them must report the same count. */
  readonly ids: readonly InstanceId[];
  /** The session maps. `null`: the fleet names none, so any map may hold sessions. */
  readonly maps: readonly string[] | null;
  readonly atMs: number;
}

export const backupReadingOf = (hosts: readonly HostFacts[], { ids, maps, atMs }: Request): BackupReading => {
  const counts = new Set<number>();
  for (const id of ids) {
    const host = hosts.find(({ instanceId }) => instanceId === id);
    const count = countOn(host, maps);
    if (!count.ok) return { atMs, count: null, why: `${id} ${count.error}` };
    counts.add(count.value);
  }
  const [count, ...others] = counts;
  if (count === undefined) return { atMs, count: null, why: 'no member is in service' };
  return others.length === 0
    ? { atMs, count, instanceIds: ids }
    : { atMs, count: null, why: `the members disagree (${[count, ...others].join(', ')})` };
};

const unknown = (error: string): Fallible<number> => ({ ok: false, error });

const countOn = (host: HostFacts | undefined, maps: Request['maps']): Fallible<number> => {
  if (host === undefined) return unknown('did not answer');
  // Only the running member knows its configuration. Java code may have changed or ignored a file on the host.
  if (host.settings['configuration'] !== 'member') return unknown('does not report its running configuration');
  if (host.settings['second'] !== undefined) return unknown('runs a second member in its JVM');
  const isRead = maps?.every((name) => isMapRead(host, name)) ?? !host.hasUnreadMaps;
  if (!isRead) return unknown('has maps that could not be read');
  const countOf = (name: string): number => entryFor(name, host.maps)?.syncBackups ?? DEFAULT_BACKUPS;
  if (maps !== null) return { ok: true, value: Math.min(...maps.map(countOf)) };
  const configured = applicationMaps(host).map(({ syncBackups }) => syncBackups);
  const lowest = configured.length === 0 ? DEFAULT_BACKUPS : Math.min(...configured);
  // A map without a configuration has the default count, and nothing shows whether such a map is in use.
  return lowest > countOf('default')
    ? unknown('has no configuration for the map default: name the session maps in sessions.maps')
    : { ok: true, value: lowest };
};
