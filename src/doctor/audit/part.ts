/** The contribution of one read to the recovery settings. */
import type { RecoverySettings } from './recovery-settings.ts';

export interface Unread {
  readonly what: string;
  readonly why: string;
  /** No read failed: the event to measure has not happened yet. */
  readonly isYetToCome?: true;
}

/** Names and values for the commands of a fix. */
export interface RemedyNames {
  readonly fleet: string;
  readonly group: string;
  /** The fleet's region. The operator's AWS CLI may default to another. */
  readonly region: string;
  /** Instances without the fleet's tag. */
  readonly untagged: readonly string[];
  /** Processes of the group that must not be suspended, and are. */
  readonly suspended: readonly string[];
  /** Properties that Hazelcast's own configuration sets, on which a JVM flag has no effect. */
  readonly configured: readonly string[];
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
   * A Hazelcast endpoint that depends only on the member, and is enabled wherever `/hazelcast/health` is. `null`: there
   * is none.
   */
  readonly ownPage: string | null;
}

/** A description of each setting as it was read. A setting without an entry was not read and is not evaluated. */
export type SettingDescriptions = Partial<Readonly<Record<keyof RecoverySettings, string>>>;

export interface SettingsPart {
  readonly recovery: Partial<RecoverySettings>;
  readonly descriptions: SettingDescriptions;
  readonly names?: Partial<RemedyNames>;
}

export const NOTHING: SettingsPart = { recovery: {}, descriptions: {} };

/** The names of the boolean settings. */
type Flag = { [K in keyof RecoverySettings]: RecoverySettings[K] extends boolean ? K : never }[keyof RecoverySettings];

/** A boolean setting that is `true` unless `against` has entries. */
export const flag = (name: Flag, against: readonly unknown[], description: string): SettingsPart =>
  against.length === 0
    ? { recovery: { [name]: true }, descriptions: {} }
    : { recovery: { [name]: false }, descriptions: { [name]: description } };

const LISTED_MAX = 5;

/** Lists the first few names and counts the rest. */
export const listed = (names: readonly string[]): string => {
  const others = names.length - LISTED_MAX;
  return `${names.slice(0, LISTED_MAX).join(', ')}${others > 0 ? ` and ${others} more` : ''}`;
};

export const mergeParts = (...parts: readonly SettingsPart[]): SettingsPart => ({
  recovery: Object.assign({}, ...parts.map(({ recovery }) => recovery)),
  descriptions: Object.assign({}, ...parts.map(({ descriptions }) => descriptions)),
  names: Object.assign({}, ...parts.map(({ names }) => names)),
});
