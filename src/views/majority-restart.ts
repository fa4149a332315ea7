/** Whether members that hang together would be restarted in place. */

import { SAFE_COPIES } from '../core/derived/policy-in-force.ts';
import type { State } from '../core/model/state.ts';
import { activeGroupState } from '../core/model/state.ts';
import { heapRoomOf } from '../core/safety/surviving-copy.ts';
import { copiesOf } from './copies.ts';

export type MajorityRestart =
  /** `copies`: on how many members each map entry is stored. `warning`: a guard that is off. */
  | { readonly isReady: true; readonly copies: number; readonly warning?: string }
  | { readonly isReady: false; readonly why: string };

/** @returns `null` if the policy in force has no such restart */
export const majorityRestartOf = (state: State): MajorityRestart | null => {
  if (state.summary?.restartMajority !== true) return null;
  const counted = copiesOf(state);
  if (!counted.isConfirmed) return { isReady: false, why: `the copies are unconfirmed: ${counted.why}` };
  const { copies } = counted;
  const warning = heapGuardWarningOf(state);
  return copies >= SAFE_COPIES
    ? { isReady: true, copies, ...(warning !== null && { warning }) }
    : {
        isReady: false,
        why: `some map entries are stored on only ${copies} of the members; every map needs two backups, in three partition groups`,
      };
};

/** Says whose heap a majority restart cannot check; `null`: every member's heap has been read. */
export const heapGuardWarningOf = (state: State): string | null => {
  const { core, nodes } = activeGroupState(state);
  const unread = core.filter((id) => heapRoomOf(nodes[id] ?? {}) === 'unknown');
  const whose =
    unread.length === core.length ? "no member's heap has been read" : `no heap reading for ${unread.join(', ')}`;
  return unread.length === 0
    ? null
    : `the heap guard is off, so a survivor may be too full to take over (${whose}). It needs a reading from after a collection, which \`memory\` in the fleets file supplies`;
};
