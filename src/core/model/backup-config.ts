/** The backup configuration of each member's current process, as its host has read it (infra/host/member-config.sh). */
import type { CommandResult } from './observed/commands.ts';
import type { InstanceId } from './observed/identity.ts';
import { hostOf, type State, withNode } from './state.ts';
import type { GroupState, MemberState } from './stored/group.ts';

/** Maps can be configured at run time, so a process is read again this often. */
export const CONFIG_READ_EVERY_MS = 3_600_000;
/** A reading outlasts some failed attempts, and an incident during which none is made. */
const CONFIG_VALID_MS = 3 * CONFIG_READ_EVERY_MS;
const ANSWER_PREFIX = 'config ';
/** The longest answer is `backups=2 groups=PLACEMENT_AWARE nostats`. */
const ANSWER_MAX = 40;

interface BackupConfig {
  /** The lowest synchronous backup count of all maps. */
  readonly backups: number;
  /** Hazelcast's `group-type`, or `no` without partition groups. */
  readonly groups: string;
  readonly readAtMs: number;
  /** Why entry counts cannot confirm this configuration. */
  readonly problem: ConfigProblem | null;
}

/**
 * - `pending`: there is no current answer.
 * - `unread`: the member does not report its configuration.
 * - `lite`: the member holds no data.
 * - `second`: its JVM runs a second member, which a kill would end too.
 * - `async`: a map has asynchronous backups, which the counts do not tell from synchronous ones.
 * - `nostats`: a map has its statistics turned off, so it is not counted.
 * - `groups`: Quorate cannot tell which members share a partition group.
 */
export type ConfigProblem = 'pending' | 'unread' | 'lite' | 'second' | 'async' | 'nostats' | 'groups';

/** Each instance runs one member, so all these types but `ZONE_AWARE` make a group of each member. */
export const areGroupsKnown = (groups: string): boolean =>
  ['no', 'PER_MEMBER', 'HOST_AWARE', 'ZONE_AWARE'].includes(groups);

export const backupConfigOf = (
  { backupConfig, uuidSinceMs }: MemberState,
  nowMs: number,
): BackupConfig | ConfigProblem => {
  const { readAtMs = -Infinity, answer = '' } = backupConfig ?? {};
  if (readAtMs < uuidSinceMs || nowMs - readAtMs > CONFIG_VALID_MS) return 'pending';
  const [, backups, groups, remark] = /^backups=(\d) groups=(\w+)(?: (async|nostats))?$/.exec(answer) ?? [];
  if (groups === undefined) return answer === 'lite' || answer === 'second' ? answer : 'unread';
  const ofMaps = remark === 'async' || remark === 'nostats' ? remark : null;
  return { backups: Number(backups), groups, readAtMs, problem: areGroupsKnown(groups) ? ofMaps : 'groups' };
};

/** Hazelcast admits no member whose group type differs from the cluster's, so any answer tells, even an old one. */
export const isPlacedByZone = ({ nodes }: Pick<GroupState, 'nodes'>): boolean =>
  Object.values(nodes).some(({ backupConfig }) => backupConfig?.answer?.includes('groups=ZONE_AWARE'));

/** Hazelcast stores one copy in each zone. It splits the members of a single zone into two groups (measured on 5.7.0). */
export const copiesInZones = (zones: number): number => Math.max(2, zones);

type ConfiguredCopies =
  | { readonly copies: number }
  | { readonly problem: ConfigProblem; readonly instanceId: InstanceId };

/** The most copies that every map entry can have, or the first member that leaves this unknown. */
export const configuredCopiesOf = ({ core, nodes }: GroupState, nowMs: number): ConfiguredCopies => {
  const configs: BackupConfig[] = [];
  for (const instanceId of core) {
    const node = nodes[instanceId];
    const config = node === undefined ? 'pending' : backupConfigOf(node, nowMs);
    if (typeof config === 'string') return { problem: config, instanceId };
    if (config.problem !== null) return { problem: config.problem, instanceId };
    configs.push(config);
  }
  return { copies: 1 + Math.min(...configs.map(({ backups }) => backups)) };
};

/** Stores the answers that hosts have given in this tick. */
export const withConfigAnswers = (state: State, results: readonly CommandResult[]): State =>
  results.reduce((next, result) => {
    const host = hostOf(state, result.instanceId);
    if (result.status !== 'succeeded' || host?.commandId !== result.commandId) return next;
    if (!result.detail.startsWith(ANSWER_PREFIX)) return next;
    const [words = '', start] = result.detail.slice(ANSWER_PREFIX.length).split(' start=');
    const answer = words.slice(0, ANSWER_MAX);
    return withNode(next, result.instanceId, {
      ...(start !== undefined && { canStart: start === 'yes' }),
      backupConfig: { askedAtMs: host.askedAtMs, readAtMs: host.askedAtMs, answer },
    });
  }, state);
