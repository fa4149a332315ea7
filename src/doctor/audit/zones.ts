/** How Availability Zones limit the backups. Audit and doctor compute with the count that results. */
import type { RecoverySettings } from './recovery-settings.ts';

export type Placement = Pick<RecoverySettings, 'backups' | 'isZoneAware' | 'zones'>;

/** The zones that two backups need. */
const ZONES = 3;

/**
 * The backups that an entry really has. Hazelcast stores at most one copy in each partition group, but splits a single
 * group in two (test/e2e/hazelcast/zones.test.ts).
 */
export const effectiveBackups = ({ backups, isZoneAware, zones }: Placement): number =>
  isZoneAware ? Math.min(backups, Math.max(1, zones - 1)) : backups;

/** Whether the zones allow only one backup, whatever the backup count is. */
export const lacksThirdZone = ({ isZoneAware, zones }: Omit<Placement, 'backups'>): boolean =>
  isZoneAware && zones < ZONES;

export const inThreeZones = ({ members }: RecoverySettings): Pick<RecoverySettings, 'zones' | 'zoneMembers'> => ({
  zones: ZONES,
  zoneMembers: Math.ceil(members / ZONES),
});

/** Describes a placement for which `lacksThirdZone` holds. */
export const describeZoneLimit = ({ backups, zones }: Omit<Placement, 'isZoneAware'>): string => {
  const limit = `with partition groups by zone, ${zones === 1 ? 'one zone gives' : 'two zones give'} only one backup`;
  return backups > 1 ? `${limit}, although backup-count is ${backups}` : limit;
};

export const THIRD_ZONE_REMEDY = 'give the group subnets in three zones, and run a member in each';
