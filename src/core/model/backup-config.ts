/** The backup configuration of a member's current process, as its host has read it for `policy.restartMajority`. */
import type { MemberState } from './stored/group.ts';

/** Maps can be configured at run time, so a process is read again this often. */
export const CONFIG_READ_EVERY_MS = 3_600_000;
/** A reading outlasts some failed attempts, and an incident during which none is made. */
const CONFIG_VALID_MS = 3 * CONFIG_READ_EVERY_MS;

export interface BackupConfig {
  /** The lowest synchronous backup count of all maps. */
  readonly backups: number;
  /** Hazelcast's `group-type`, or `no` without partition groups. */
  readonly groups: string;
  readonly readAtMs: number;
}

/** `lite`: the member holds no data. `unread`: it does not report its configuration. `pending`: there is no current answer. */
export type ConfigProblem = 'lite' | 'unread' | 'pending';

export const backupConfigOf = (
  { backupConfig, uuidSinceMs }: MemberState,
  nowMs: number,
): BackupConfig | ConfigProblem => {
  const { readAtMs = -Infinity, answer = '' } = backupConfig ?? {};
  if (readAtMs < uuidSinceMs || nowMs - readAtMs > CONFIG_VALID_MS) return 'pending';
  const [, backups, groups] = /^backups=(\d) groups=(\w+)$/.exec(answer) ?? [];
  if (groups === undefined) return answer === 'lite' ? 'lite' : 'unread';
  return { backups: Number(backups), groups, readAtMs };
};
