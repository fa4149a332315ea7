/** A quarantine as `status`, `plan`, `explain` and the dry runs show it. */
import * as v from 'valibot';
import { awaitsDecision, quarantinesOf } from '../core/model/quarantines.ts';
import type { State } from '../core/model/state.ts';
import type { Quarantine } from '../core/model/stored/quarantine.ts';
import { shell } from '../core/shell.ts';
import { describeQuarantinePhase } from '../text/quarantine.ts';
import { isAccepted } from './briefing/accepted.ts';

export const QuarantineView = v.object({
  instanceId: v.string(),
  address: v.string(),
  side: v.string(),
  sinceMs: v.number(),
  /** The member's diagnosis when the quarantine began. */
  because: v.string(),
  phase: v.string(),
  /** A human-readable description of the phase. */
  words: v.string(),
  /** The share of the sessions that the member's incident has lost. `null`: there is no figure. */
  lostPercent: v.nullable(v.number()),
  needsDecision: v.boolean(),
  /** The commands that end the quarantine, without the program and the fleet's flags. `null`: it does not apply. */
  commands: v.object({ evict: v.nullable(v.string()), release: v.nullable(v.string()) }),
});
export type QuarantineView = v.InferOutput<typeof QuarantineView>;

export const quarantineViewOf = (
  { active, summary }: Pick<State, 'active' | 'summary'>,
  record: Quarantine,
): QuarantineView => {
  const { instanceId, address, side, startedAtMs, because, phase, lostPercent = null } = record;
  const needsDecision = awaitsDecision(record);
  const evict = shell`evict ${instanceId} --reason "..."`;
  const isReleasable = needsDecision && phase === 'held' && side === active;
  return {
    instanceId,
    address,
    side,
    sinceMs: startedAtMs,
    because,
    phase,
    words: describeQuarantinePhase(record),
    lostPercent,
    needsDecision,
    commands: {
      evict: needsDecision && isAccepted(summary, evict) ? evict : null,
      release: isReleasable ? shell`release ${instanceId} --dry-run` : null,
    },
  };
};

export const quarantineViewsOf = (state: State | null): readonly QuarantineView[] =>
  state === null ? [] : quarantinesOf(state).map((record) => quarantineViewOf(state, record));
