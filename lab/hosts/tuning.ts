/** The settings of `--tuned` and `--recommended`. With both, those of `--tuned` win where they differ. */

/** Hazelcast and systemd as a team configures them to recover quickly without Quorate. */
export const TUNING = {
  /** `hazelcast.max.no.heartbeat.seconds`. */
  heartbeatS: 10,
  javaOptions: ['-Dhazelcast.heartbeat.interval.seconds=1', '-XX:+ExitOnOutOfMemoryError'],
  unit: { restart: 'always' },
} as const;

/** The set-up of docs/tuning.md. A partition group is not needed, because each member has a zone of its own. */
export const RECOMMENDED = {
  heartbeatS: 60,
  javaOptions: ['-Dhazelcast.shutdownhook.policy=GRACEFUL', '-XX:+ExitOnOutOfMemoryError'],
  /** Prevents the split that a short heartbeat timeout can cause (ADR 19). */
  javaOptionsWhenTuned: ['-Dhazelcast.io.selectionKeyWakeupEnabled=false'],
  unit: { restart: 'always' },
  backups: 2,
  checkTiming: { intervalS: 5, timeoutS: 2, unhealthyCount: 2, healthyCount: 2 },
  /** The deregistration delay. */
  drainS: 60,
  profile: 'fast',
} as const;

export interface Tuning {
  /** The fleet has the settings of `TUNING`. */
  readonly isTuned?: boolean;
  /** The fleet has the settings of `RECOMMENDED`. */
  readonly isRecommended?: boolean;
  /** Overrides the `backup-count` of either. */
  readonly backups?: number;
  /** JVM options in addition to those of either. */
  readonly moreJavaOptions?: readonly string[];
}

export const javaOptionsOf = ({ isTuned, isRecommended, moreJavaOptions = [] }: Tuning): string =>
  [
    ...(isRecommended ? RECOMMENDED.javaOptions : []),
    ...(isTuned ? TUNING.javaOptions : []),
    ...(isRecommended && isTuned ? RECOMMENDED.javaOptionsWhenTuned : []),
    ...moreJavaOptions,
  ].join(' ');

export const unitOf = ({ isTuned, isRecommended }: Tuning): { readonly restart?: 'always' } => ({
  ...(isRecommended && RECOMMENDED.unit),
  ...(isTuned && TUNING.unit),
});

/** Hazelcast's default. */
export const DEFAULT_BACKUPS = 1;

/** The `backup-count` of the session map. Tuning gets the second backup too, because it needs no Quorate. */
export const backupsOf = ({ isRecommended, isTuned, backups }: Tuning): number =>
  backups ?? (isRecommended || isTuned ? RECOMMENDED.backups : DEFAULT_BACKUPS);
