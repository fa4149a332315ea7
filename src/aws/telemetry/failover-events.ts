/** Turns one tick's report of a failover into events: its beginning, each step, and its end. */

import type { TickReport } from '../../controller/ports.ts';
import type { Action, ActionResult } from '../../core/model/actions.ts';
import { type Failover, reasonToUndo } from '../../core/model/stored/failover.ts';
import { FAILOVER_PHASES } from '../../text/operations.ts';
import { announcements, sessionCountsOf, sessionsOf } from './announcements.ts';
import type { QuorateEvent } from './event-schemas.ts';

export const failoverEvents = (report: TickReport): readonly QuorateEvent[] => [
  ...startEvents(report),
  ...phaseEvents(report),
  ...announcements(report),
  ...endEvents(report),
];

const commonFieldsOf = ({ fleet, atMs, mode }: TickReport, { fence, path, from, to }: Failover) => ({
  fleet,
  atMs,
  mode,
  fence,
  path,
  from,
  to,
});

const startEvents = (report: TickReport): readonly QuorateEvent[] => {
  const { failover, failoverBefore } = report;
  if (failover === null || failover.fence === failoverBefore?.fence) return [];
  const { begunBy, because, expected, size } = failover;
  const detail = { ...commonFieldsOf(report, failover), begunBy, because, expected, size };
  return [{ name: 'FailoverStarted', detail }];
};

/**
 * Emits `FailoverStepped` when a failover phase begins. The event for `switch` precedes the traffic switch, and the
 * event for `drain` follows it.
 */
const phaseEvents = (report: TickReport): readonly QuorateEvent[] => {
  const { failover, failoverBefore } = report;
  if (failover === null) return [];
  const { fence, phase } = failover;
  if (failoverBefore?.fence === fence && failoverBefore.phase === phase) return [];
  return [
    {
      name: 'FailoverStepped',
      detail: {
        ...commonFieldsOf(report, failover),
        phase,
        act: null,
        side: null,
        instanceId: null,
        outcome: null,
        detail: reasonToUndo(failover) ?? FAILOVER_PHASES[phase],
      },
    },
  ];
};

/** Builds the event for one action of a failover, or returns `null` if no failover is in progress. */
export const failoverActionEvent = (
  report: TickReport,
  act: Action,
  { outcome, detail }: Pick<ActionResult, 'outcome' | 'detail'>,
): QuorateEvent | null => {
  const failover = report.failover ?? report.failoverBefore;
  if (failover === null) return null;
  const about =
    'target' in act ? { side: null, instanceId: act.target.instanceId } : { side: act.side, instanceId: null };
  const { phase } = failover;
  return {
    name: 'FailoverStepped',
    detail: { ...commonFieldsOf(report, failover), phase, act: act.kind, ...about, outcome, detail },
  };
};

const endEvents = (report: TickReport): readonly QuorateEvent[] => {
  const { failover, failoverBefore: ended, carried } = report;
  if (ended === null || failover?.fence === ended.fence) return [];
  const undoneFor = reasonToUndo(ended) ?? failover?.because ?? null;
  const detail = {
    ...commonFieldsOf(report, ended),
    ended: undoneFor === null ? ('completed' as const) : ('undone' as const),
    because: undoneFor ?? ended.because,
    tookMs: report.atMs - ended.startedAtMs,
    sessions: sessionCountsOf(sessionsOf(carried, ended.fence)),
  };
  return [{ name: 'FailoverEnded', detail }];
};
