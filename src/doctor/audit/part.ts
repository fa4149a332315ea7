/**
 * Types and helpers for `SettingsPart`: the recovery settings that the audit derives from one source, such as the hosts
 * or the target groups.
 */
import type { HostFacts } from './facts.ts';
import type { RecoverySettings } from './recovery-settings.ts';

export interface Unread {
  readonly what: string;
  readonly why: string;
  /**
   * Set if the value is missing only because the event to measure, such as a member's boot, has not happened yet. No
   * read has failed.
   */
  readonly isYetToCome?: true;
  /** Set if the figures use a value that its source cannot confirm. No read has failed, and no other read could help. */
  readonly isAssumed?: true;
}

/** Names and values for the commands of a fix. */
export interface RemedyNames {
  readonly fleet: string;
  readonly group: string;
  /** The fleet's region. The operator's AWS CLI may default to another. */
  readonly region: string;
  /** Instances without the fleet's tag. */
  readonly untagged: readonly string[];
  /** Auto Scaling processes that are suspended although Quorate needs them. */
  readonly suspended: readonly string[];
  /** Properties that Hazelcast's own configuration sets, on which a JVM flag has no effect. */
  readonly configured: readonly string[];
  /** The member's systemd unit, or `null` if it has none. */
  readonly unit: string | null;
  /** The recommended Metaspace limit, with headroom, in JVM notation. */
  readonly metaspace: string;
  /** The flag that makes the JVM exit on an OutOfMemoryError. */
  readonly exit: string;
  /**
   * ARN of the target group whose health check is evaluated. `asking` has the ARNs of those whose check depends on the
   * whole cluster.
   */
  readonly checked: string;
  readonly asking: readonly string[];
  /** The deregistration delay and the minimum of healthy targets of each target group, by ARN. */
  readonly draining: Readonly<Record<string, number>>;
  readonly opening: Readonly<Record<string, number>>;
  /**
   * The path of a Hazelcast endpoint to recommend for the health check. Its response depends only on the one member,
   * and it is enabled wherever `/hazelcast/health` is. `null` if the Hazelcast version has no such endpoint.
   */
  readonly ownPage: string | null;
}

/** A description of each setting as it was read. A setting without an entry was not read and is not evaluated. */
export type SettingDescriptions = Partial<Readonly<Record<keyof RecoverySettings, string>>>;

export interface SettingsPart {
  readonly recovery: Partial<RecoverySettings>;
  readonly descriptions: SettingDescriptions;
  /** The settings in `recovery` that not every host has shown. Their true value may be worse. */
  readonly partlyRead?: readonly (keyof RecoverySettings)[];
  readonly names?: Partial<RemedyNames>;
}

export const NOTHING: SettingsPart = { recovery: {}, descriptions: {} };

/** The names of the boolean settings. */
export type Flag = {
  [K in keyof RecoverySettings]: RecoverySettings[K] extends boolean ? K : never;
}[keyof RecoverySettings];

/**
 * Builds the boolean setting `name`. It is `false`, with the given description, if `against` lists any offending
 * resources, and `true` otherwise.
 */
export const flag = (name: Flag, against: readonly unknown[], description: string): SettingsPart =>
  against.length === 0
    ? { recovery: { [name]: true }, descriptions: {} }
    : { recovery: { [name]: false }, descriptions: { [name]: description } };

export const namesOf = (hosts: readonly HostFacts[]): string => listed(hosts.map(({ instanceId }) => instanceId));

const LISTED_MAX = 5;

/** Lists the first few names and counts the rest. */
export const listed = (names: readonly string[]): string => {
  const others = names.length - LISTED_MAX;
  return `${names.slice(0, LISTED_MAX).join(', ')}${others > 0 ? ` and ${others} more` : ''}`;
};

export const mergeParts = (...parts: readonly SettingsPart[]): SettingsPart => ({
  recovery: Object.assign({}, ...parts.map(({ recovery }) => recovery)),
  descriptions: Object.assign({}, ...parts.map(({ descriptions }) => descriptions)),
  partlyRead: parts.flatMap(({ partlyRead = [] }) => partlyRead),
  names: Object.assign({}, ...parts.map(({ names }) => names)),
});
