/** Whether members that hang together would be restarted in place, for a fleet with `policy.restartMajority`. */
import type { State } from '../core/model/state.ts';
import { copiesOf } from './copies.ts';

export type MajorityRestart =
  /** `copies`: on how many members each map entry is stored. */
  { readonly isReady: true; readonly copies: number } | { readonly isReady: false; readonly why: string };

/** Two members hang together, and a third copy survives. */
const COPIES_MIN = 3;

/** @returns `null` without `policy.restartMajority` */
export const majorityRestartOf = (state: State): MajorityRestart | null => {
  if (state.summary?.restartMajority !== true) return null;
  const counted = copiesOf(state);
  if (!counted.isConfirmed) return { isReady: false, why: `the copies are unconfirmed: ${counted.why}` };
  const { copies } = counted;
  return copies >= COPIES_MIN
    ? { isReady: true, copies }
    : {
        isReady: false,
        why: `some map entries are stored on only ${copies} of the members; every map needs two backups, in three partition groups`,
      };
};
