import { T0 } from '../../support/core/observations.ts';
import type { Script } from '../world/drive.ts';
import { lastEndOf, type Trouble } from '../world/faults.ts';
import { HEALTHY_FLEET } from '../world/fleet.ts';

export interface Story {
  /** Must be unique, and must not contain `|`. */
  readonly name: string;
  readonly script: Script;
}

/**
 * How long Quorate watches the fleet before a story starts. This is long enough to confirm that backups are in sync.
 */
const WATCHED_FOR_MS = 30_000;

/**
 * Builds a story. The default fleet has three members that boot quickly, a standby group, and `failover: act`. No
 * operator intervenes. A story ends after `minutes`, or earlier once all its faults have occurred and 20 s have passed
 * without a failed request or an operation in progress.
 */
export const story = (name: string, minutes: number, fleet: Partial<Script>, troubles: readonly Trouble[]): Story => {
  const untilMs = T0 + minutes * 60_000;
  const script: Script = {
    ...HEALTHY_FLEET,
    failover: 'standby',
    resyncMs: 12_000,
    startAtMs: T0 - WATCHED_FOR_MS,
    namesInstances: true,
    untilMs,
    quietFromMs: troubles.some(({ what }) => what === 'spot' || what === 'refresh') ? untilMs : lastEndOf(troubles),
    calmMs: 20_000,
    ...fleet,
    troubles,
  };
  return { name, script };
};
