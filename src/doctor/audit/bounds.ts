/**
 * Keeps unread settings out of the figures. Each figure is computed twice, with good and with the worst values for the
 * unread settings. It is known only if both results are the same.
 */
import { isDeepStrictEqual } from 'node:util';
import { ASSUMED_SETTINGS, type RecoverySettings } from './recovery-settings.ts';

export const UNKNOWN = 'unknown';

export interface Bounds {
  readonly good: RecoverySettings;
  readonly worst: RecoverySettings;
}

/** Stands for a duration or a count that has no upper limit. */
const UNLIMITED = 1_000_000;

/** The worst value of each setting that a figure depends on, and that can be unread while the group is read. */
const WORST_SETTINGS: Partial<RecoverySettings> = {
  largest: UNLIMITED,
  surplus: UNLIMITED,
  isDeployed: false,
  isTagged: false,
  isWatching: false,
  detectsStuck: false,
  hasPeerChecks: false,
  isReadable: false,
  heartbeatS: UNLIMITED,
  backups: 0,
  isZoneAware: false,
  mergesMissingKeys: false,
  stopsGracefully: false,
  limitsMetaspace: false,
  exitsOnOutOfMemory: false,
  heapDumpS: UNLIMITED,
  hasAgents: false,
  showsProcess: false,
  canFence: false,
  stopS: UNLIMITED,
  hasTimeToStop: false,
  isRestartable: false,
  restartsOnExit: false,
  hasWatchdog: true,
  // The limits of Elastic Load Balancing.
  check: { intervalS: 300, timeoutS: 120, failures: 10, successes: 10 },
  deregistrationS: 3_600,
  checkDependsOnCluster: true,
  isCheckLocal: false,
  allowsEarlyDrain: false,
  minimumHealthy: UNLIMITED,
  hookS: UNLIMITED,
  pooled: UNLIMITED,
};

/** @param partlyRead the settings in `read` whose true value may be worse */
export const boundsOf = (read: Partial<RecoverySettings>, partlyRead: readonly string[] = []): Bounds => {
  const good = { ...ASSUMED_SETTINGS, ...read };
  const open = Object.entries(WORST_SETTINGS).filter(([name]) => !(name in read) || partlyRead.includes(name));
  return { good, worst: { ...good, ...Object.fromEntries(open) } };
};

/** The settings with the worst value of each one that is in doubt. */
export const doubted = (
  recovery: RecoverySettings,
  isInDoubt: (name: keyof RecoverySettings) => boolean,
): RecoverySettings => {
  const names = Object.keys(WORST_SETTINGS).filter((name): name is keyof RecoverySettings => name in recovery);
  return { ...recovery, ...Object.fromEntries(names.filter(isInDoubt).map((name) => [name, WORST_SETTINGS[name]])) };
};

export const isKnown = ({ good, worst }: Bounds, name: keyof RecoverySettings): boolean =>
  isDeepStrictEqual(good[name], worst[name]);

export const figureOf = <T>({ good, worst }: Bounds, figure: (recovery: RecoverySettings) => T): T | typeof UNKNOWN => {
  const value = figure(good);
  return isDeepStrictEqual(value, figure(worst)) ? value : UNKNOWN;
};
