/** Operator commands and their results. */

import * as v from 'valibot';
import type { Row } from '../controller/ports.ts';
import { expectedLossOf } from '../core/failover/forecast.ts';
import { restartsInProgress } from '../core/model/restarts.ts';
import { activeGroupState } from '../core/model/state.ts';
import { actionOfStep, type Eviction } from '../core/model/stored/eviction.ts';
import { type Failover, reasonToUndo } from '../core/model/stored/failover.ts';
import { describeOperation, FAILOVER_PHASES, REPLACEMENT_PHASES } from '../text/operations.ts';
import { list } from './list.ts';
import { quarantineViewsOf } from './quarantine.ts';

const CommandView = v.object({
  id: v.string(),
  kind: v.string(),
  /** `null`: the command applies to the whole fleet. */
  instanceId: v.nullable(v.string()),
  by: v.string(),
  /** `waiting`: not decided yet. */
  status: v.picklist(['waiting', 'accepted', 'refused', 'done']),
  /**
   * Human-readable text: the operator's reason while the command waits, then the reason for refusal or the progress.
   */
  detail: v.string(),
  atMs: v.number(),
});
export type CommandView = v.InferOutput<typeof CommandView>;

const EvictionView = v.object({
  fence: v.number(),
  instanceId: v.string(),
  startedAtMs: v.number(),
  /** The evicted member is out of the cluster: no member of the majority partition lists it any more. */
  isOut: v.boolean(),
  rungs: list(v.object({ rung: v.string(), outcome: v.string(), detail: v.string() })),
});
export type EvictionView = v.InferOutput<typeof EvictionView>;

/** A failover to the other group, or a rebuild in place. */
const FailoverView = v.object({
  fence: v.number(),
  orderId: v.nullable(v.string()),
  path: v.string(),
  phase: v.string(),
  /** A human-readable description of what the phase waits for. */
  words: v.string(),
  expected: v.string(),
  undoneFor: v.nullable(v.string()),
  startedAtMs: v.number(),
});
export type FailoverView = v.InferOutput<typeof FailoverView>;

export const CommandsReport = v.object({
  fleet: v.string(),
  /** Oldest first. */
  orders: list(CommandView),
  /** The unfinished evictions, oldest first. */
  evictions: list(EvictionView),
  /** The graceful replacement in progress. */
  retirement: v.nullable(v.object({ instanceId: v.string(), phase: v.string() })),
  /** The restarts in progress, each with a human-readable description. */
  restarts: list(v.object({ instanceId: v.string(), words: v.string() })),
  /** The members in quarantine, each with a human-readable description. The previous release reports none. */
  quarantines: v.optional(list(v.object({ instanceId: v.string(), words: v.string() })), []),
  failover: v.nullable(FailoverView),
  lastTickMs: v.nullable(v.number()),
});
export type CommandsReport = v.InferOutput<typeof CommandsReport>;

export const commandsReportOf = (fleet: string, { state, orders }: Row): CommandsReport => {
  const decided = state?.orders ?? [];
  const waiting = orders.filter(({ id }) => decided.every((record) => record.id !== id));
  const evictions = (state === null ? [] : state.evictions).map(evictionViewOf);
  const retirement = state?.retirement ?? null;
  return {
    fleet,
    orders: [
      ...decided.map(({ id, by, status, detail, atMs, kind, instanceId }) => ({
        id,
        kind,
        instanceId,
        by,
        status,
        detail,
        atMs,
      })),
      ...waiting.map(({ id, by, reason, atMs, kind, instanceId }) => ({
        id,
        kind,
        instanceId,
        by,
        status: 'waiting' as const,
        detail: reason,
        atMs,
      })),
    ],
    evictions,
    retirement:
      retirement === null ? null : { instanceId: retirement.instanceId, phase: REPLACEMENT_PHASES[retirement.phase] },
    restarts: restartsInProgress(state ?? {}).map((restart) => ({
      instanceId: restart.instanceId,
      words: describeOperation({ kind: 'restart', record: restart }),
    })),
    quarantines: quarantineViewsOf(state).map(({ instanceId, words }) => ({ instanceId, words })),
    failover: failoverViewOf(state?.failover ?? null),
    lastTickMs: state === null ? null : activeGroupState(state).lastTickMs,
  };
};

const failoverViewOf = (failover: Failover | null): FailoverView | null => {
  if (failover === null) return null;
  const { fence, orderId, path, phase, startedAtMs } = failover;
  const expected = expectedLossOf(failover);
  const words = FAILOVER_PHASES[phase];
  const undoneFor = reasonToUndo(failover);
  return { fence, orderId, path, phase, words, expected, undoneFor, startedAtMs };
};

const evictionViewOf = ({ fence, instanceId, startedAtMs, evictedAtMs, rungs }: Eviction): EvictionView => ({
  fence,
  instanceId,
  startedAtMs,
  isOut: evictedAtMs !== null,
  rungs: rungs.map((step) => ({ rung: actionOfStep(step), outcome: step.outcome, detail: step.detail })),
});
