/** The settings that a host has shown, but from a source that cannot confirm them. */
import { areGroupsKnown } from '../../core/model/backup-config.ts';
import { DEFAULT_BACKUPS } from '../../core/model/backup-count.ts';
import { areWatchdogsRead, WATCHDOGS_UNREAD_REASON } from '../fleet/watchdogs.ts';
import { UNKNOWN } from './bounds.ts';
import type { AuditFacts, HostFacts } from './facts.ts';
import { HEARTBEAT, hasTimeToStop, isRead, propertyOf, SHUTDOWN_POLICY, stopsGracefully } from './host-settings.ts';
import { sessionMaps } from './maps.ts';
import type { Unread } from './part.ts';
import type { RecoverySettings } from './recovery-settings.ts';
import { describeSizeLimits, limitedMaps } from './size-limits.ts';

interface Assumption extends Pick<Unread, 'what' | 'why'> {
  readonly settings: readonly (keyof RecoverySettings)[];
  readonly isMadeOn: (host: HostFacts, facts: AuditFacts) => boolean;
}

const defaultOf = (what: string, property: string, setting: keyof RecoverySettings): Assumption => ({
  what: `the ${what} is Hazelcast's default`,
  why: 'the audit cannot see System.setProperty',
  settings: [setting],
  isMadeOn: (host) => propertyOf(host, property) === null,
});

/** An evicted entry loses its backups too, so a size limit puts every figure in doubt that rests on them. */
const SIZE_LIMIT_SETTINGS: Assumption['settings'] = ['keepsCapacity', 'backups'];

const belowSizeLimits = (hosts: readonly HostFacts[], { fleet }: AuditFacts): Assumption => ({
  what: 'no session is evicted',
  why: `${describeSizeLimits(
    hosts.flatMap((host) => limitedMaps(host, fleet)),
    fleet,
  )}, and the audit does not read what a map holds or how full it is`,
  settings: SIZE_LIMIT_SETTINGS,
  isMadeOn: (host) => limitedMaps(host, fleet).length > 0,
});

const ASSUMPTIONS: readonly Assumption[] = [
  {
    what: 'the configuration file is in effect',
    why: 'the member did not report its configuration, and code, HZ_* variables or -Dhz.* flags override the file',
    settings: ['heartbeatS', 'backups', 'isZoneAware', 'mergesMissingKeys', 'stopsGracefully'],
    // Of a YAML file, the host prints only the maps.
    isMadeOn: ({ settings: { configuration }, maps }) =>
      configuration === undefined ? maps.length > 0 : configuration === 'file',
  },
  defaultOf('heartbeat timeout', HEARTBEAT, 'heartbeatS'),
  defaultOf('shutdown policy', SHUTDOWN_POLICY, 'stopsGracefully'),
  {
    what: 'a graceful shutdown has time to finish',
    why: 'no unit or container reported a stop timeout',
    settings: ['stopsGracefully'],
    isMadeOn: (host) => stopsGracefully(host) === true && hasTimeToStop(host) === UNKNOWN,
  },
  {
    what: 'the entries have their configured backups',
    why: 'a map keeps the count of its first use, and only a deployment in act mode counts the copies',
    settings: ['backups'],
    isMadeOn: (host, { fleet, controller }) => {
      const counts = sessionMaps(host, fleet.sessions).map(({ syncBackups }) => syncBackups);
      const isRaised = counts.length > 0 && Math.min(...counts) > DEFAULT_BACKUPS;
      return isRaised && !(controller.ok && controller.value.isCounted);
    },
  },
  {
    what: 'asynchronous backups have caught up',
    why: 'a member that fails loses the writes that they lack',
    settings: ['backups'],
    isMadeOn: (host, { fleet }) => sessionMaps(host, fleet.sessions).some((map) => map.backups > map.syncBackups),
  },
  {
    what: 'each zone is a partition group',
    why: 'the audit does not read who is in which group, and each group holds at most one copy',
    settings: ['backups', 'isZoneAware'],
    isMadeOn: ({ settings: { zones = 'no' } }) => zones !== '?' && !areGroupsKnown(zones),
  },
  {
    what: 'no unchecked watchdog can kill the members',
    why: WATCHDOGS_UNREAD_REASON,
    settings: ['hasWatchdog'],
    isMadeOn: ({ settings }) => !areWatchdogsRead(settings),
  },
];

export const assumptionsOf = (facts: AuditFacts): readonly Assumption[] => {
  const hosts = facts.hosts.ok ? facts.hosts.value.filter(isRead) : [];
  return [...ASSUMPTIONS, belowSizeLimits(hosts, facts)].filter(({ isMadeOn }) =>
    hosts.some((host) => isMadeOn(host, facts)),
  );
};
