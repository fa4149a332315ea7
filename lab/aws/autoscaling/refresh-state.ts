/** What a group remembers of an instance refresh. */

export interface RefreshPreferences {
  readonly minHealthyPercentage: number;
  readonly maxHealthyPercentage: number;
  /** How long a newcomer has to be in service before it counts. */
  readonly warmupMs: number;
  /** Shares of replaced instances, ascending, at which it rests. */
  readonly checkpoints: readonly number[];
  readonly checkpointDelayMs: number;
}

export interface Refresh {
  readonly id: string;
  readonly preferences: RefreshPreferences;
  /** In service when it began, and not replaced yet. */
  readonly old: Set<string>;
  readonly total: number;
  readonly startedAtMs: number;
  endedAtMs: number | null;
  status: 'Pending' | 'InProgress' | 'Cancelling' | 'Cancelled' | 'Successful';
  reason: string | null;
  /** The instance that is on its way out; `null` between two, and while a newcomer is launched first. */
  leaving: string | null;
  isLaunching: boolean;
  /** Rests at a checkpoint until then. */
  restsUntilMs: number;
  checkpointsPassed: number;
}
