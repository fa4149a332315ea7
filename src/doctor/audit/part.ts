/** What one reading says of the chain. */
import type { RecoverySettings } from './recovery-settings.ts';

export interface Unread {
  readonly what: string;
  readonly why: string;
  /** No reading failed: it has not happened yet. */
  readonly isYetToCome?: true;
}

/** What the commands of a remedy name. */
export interface Names {
  readonly fleet: string;
  readonly group: string;
  /** The fleet's: the AWS CLI of who pastes a command may have another one. */
  readonly region: string;
  /** Instances without the fleet's tag. */
  readonly untagged: readonly string[];
  /** Processes of the group that must not be suspended, and are. */
  readonly suspended: readonly string[];
  /** Properties that Hazelcast's own configuration sets: a flag of the JVM changes nothing there. */
  readonly configured: readonly string[];
  /** A limit with room, as the JVM writes it. */
  readonly metaspace: string;
  /** The flag by which a JVM without memory ends. */
  readonly exit: string;
  /** ARNs of the target groups whose check counts, and of those that ask the cluster. */
  readonly checked: string;
  readonly asking: readonly string[];
  /** The deregistration delay and the minimum of healthy targets of each target group, by ARN. */
  readonly draining: Readonly<Record<string, number>>;
  readonly opening: Readonly<Record<string, number>>;
  /** A page of Hazelcast's that depends on the member alone, and is on wherever `/hazelcast/health` is. `null`: there is none. */
  readonly ownPage: string | null;
}

/** What was read of each setting, in words. What is not here was not read, and is not judged. */
export type Told = Partial<Readonly<Record<keyof RecoverySettings, string>>>;

export interface Part {
  readonly chain: Partial<RecoverySettings>;
  readonly told: Told;
  readonly names?: Partial<Names>;
}

export const NOTHING: Part = { chain: {}, told: {} };

/** The names of settings that are right or not. */
type Flag = { [K in keyof RecoverySettings]: RecoverySettings[K] extends boolean ? K : never }[keyof RecoverySettings];

/** A setting that is right unless there is something that speaks against it. */
export const flag = (name: Flag, against: readonly unknown[], words: string): Part =>
  against.length === 0 ? { chain: { [name]: true }, told: {} } : { chain: { [name]: false }, told: { [name]: words } };

const MOST = 5;

/** Of many, a few stand for all. */
export const listed = (names: readonly string[]): string => {
  const others = names.length - MOST;
  return `${names.slice(0, MOST).join(', ')}${others > 0 ? ` and ${others} more` : ''}`;
};

export const together = (...parts: readonly Part[]): Part => ({
  chain: Object.assign({}, ...parts.map(({ chain }) => chain)),
  told: Object.assign({}, ...parts.map(({ told }) => told)),
  names: Object.assign({}, ...parts.map(({ names }) => names)),
});
