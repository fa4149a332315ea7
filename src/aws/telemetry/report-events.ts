/** Converts a tick's report to events for other programs and for operators. */

import { type DeploymentTarget, describeTarget } from '../../config/target.ts';
import type { Advice, TickReport } from '../../controller/ports.ts';
import { blocksOf, type Change, reasonWithCommand } from '../../core/model/actions.ts';
import { evictionsFrom } from '../../core/model/evictions.ts';
import { unfinishedRestarts } from '../../core/model/restarts.ts';
import type { Eviction } from '../../core/model/stored/eviction.ts';
import { printable } from '../../text/printable.ts';
import { type RenderedMessage, writeAdvice, writeMessage, writeTest } from '../../views/message.ts';
import { postsOf } from '../../views/posts.ts';
import type { QuorateEvent } from './event-schemas.ts';
import { failoverActionEvent, failoverEvents } from './failover-events.ts';

/** @param reportedBlocks keys of the safety rule blocks for which an `ActHeld` event was already sent */
export const eventsOf = (report: TickReport, reportedBlocks: readonly string[]): readonly QuorateEvent[] => [
  ...report.changes.map((change) => changeEvent(report, change)),
  ...startEvents(report),
  ...confirmedKillEvents(report),
  ...stepEvents(report),
  ...evictedEvents(report),
  ...endEvents(report),
  ...failoverEvents(report),
  ...blockEvents(report, reportedBlocks),
  ...usersFailingEvents(report),
  ...memoryEvents(report),
];

export const blockKeysOf = (report: TickReport): readonly string[] => blocksOf(report.plan).map(keyOf);

/**
 * Keys of the safety rule blocks that the stored state had before this tick. An earlier controller invocation has
 * already sent their events.
 */
export const reportedBlockKeysOf = ({ heldBefore = [] }: TickReport): readonly string[] => heldBefore.map(keyOf);

const commonFieldsOf = ({ fleet, atMs, mode }: TickReport) => ({ fleet, atMs, mode });

const evictionOf = ({ fence, instanceId, address }: Eviction) => ({ fence, instanceId, address });

const changeEvent = (report: TickReport, change: Change): QuorateEvent => {
  const { from, because } = change;
  const every = { ...commonFieldsOf(report), from, because };
  if (change.instanceId === null) {
    const { core } = report.cluster;
    const detail = { ...every, to: report.cluster.condition, core: [...core], seats: report.seats };
    return { name: 'ClusterConditionChanged', detail };
  }
  const node = report.nodes.find((one) => one.instanceId === change.instanceId);
  const detail = {
    ...every,
    instanceId: change.instanceId,
    address: node?.address ?? null,
    to: node?.condition ?? 'Unknown',
  };
  return { name: 'NodeConditionChanged', detail };
};

/**
 * Emits `EvictionStarted` in the tick whose time equals the eviction's stored start time, so no record of sent events
 * is needed. `MemberEvicted` is detected in the same way.
 */
const startEvents = (report: TickReport): readonly QuorateEvent[] => {
  const { plan } = report;
  return evictionsFrom(report)
    .filter(({ startedAtMs }) => startedAtMs === report.atMs)
    .map((eviction) => ({
      name: 'EvictionStarted',
      detail: {
        ...commonFieldsOf(report),
        ...evictionOf(eviction),
        condition: eviction.condition,
        failingSinceMs: eviction.failingSinceMs,
        reason: plan.kind === 'act' ? plan.reason : report.sentence,
      },
    }));
};

/**
 * Emits `MemberEvicted` in the tick that finds the member gone from the cluster. If the member is to be restarted, its
 * eviction ends in that same tick, so the evictions that have just ended are searched too.
 */
const evictedEvents = (report: TickReport): readonly QuorateEvent[] =>
  [
    ...evictionsFrom(report).filter(({ evictedAtMs }) => evictedAtMs === report.atMs),
    ...endedIn(report).filter((each) => each.evictedAtMs === null && isRestarted(report, each)),
  ].map((eviction) => ({
    name: 'MemberEvicted',
    detail: {
      ...commonFieldsOf(report),
      ...evictionOf(eviction),
      afterMs: report.atMs - eviction.failingSinceMs,
    },
  }));

const isRestarted = ({ restarts = [] }: TickReport, { fence }: Eviction): boolean =>
  restarts.some((each) => each.fence === fence);

const confirmedKillEvents = (report: TickReport): readonly QuorateEvent[] =>
  (report.confirmedKills ?? []).map((kill) => ({
    name: 'EvictionStepped',
    detail: { ...commonFieldsOf(report), ...kill, act: 'kill', outcome: 'done' },
  }));

/** Outcomes are in the same order as the plan's actions. */
const stepEvents = (report: TickReport): readonly QuorateEvent[] => {
  const { plan, outcome } = report;
  const evictions = evictionsFrom(report);
  if (plan.kind !== 'act' || outcome?.kind !== 'acted') return [];
  return outcome.outcomes.flatMap((one, index): QuorateEvent[] => {
    const act = plan.acts[index];
    // The host may decline a conditional kill (`ifSilentAtMs`), so its event waits for the answer (`confirmedKillEvents`).
    if (
      act === undefined ||
      act.kind === 'ask' ||
      (act.kind === 'kill' && 'ifSilentAtMs' in act) ||
      one.isPostponed === true
    )
      return [];
    const ofFailover = evictions.length === 0 ? failoverActionEvent(report, act, one) : null;
    if (ofFailover !== null) return [ofFailover];
    if (!('target' in act)) return [];
    const { instanceId } = act.target;
    const detail = {
      ...commonFieldsOf(report),
      fence:
        [...evictions, ...unfinishedRestarts(report)].find((each) => each.instanceId === instanceId)?.fence ?? null,
      instanceId,
      address: act.target.address,
      act: act.kind,
      outcome: one.outcome,
      detail: one.detail,
    };
    return [{ name: 'EvictionStepped', detail }];
  });
};

const endedIn = (report: TickReport): readonly Eviction[] => {
  // Compare with the evictions from before this tick. An eviction that was decided and cancelled within this tick is
  // not among them, and so gets no end event.
  const { inFlightBefore: inFlight, finishingBefore: finishing } = report;
  const before = evictionsFrom({ inFlight, finishing });
  const left = evictionsFrom(report);
  return before.filter(({ fence }) => left.every((each) => each.fence !== fence));
};

const endEvents = (report: TickReport): readonly QuorateEvent[] =>
  endedIn(report).map((ended) => ({
    name: 'EvictionEnded',
    detail: {
      ...commonFieldsOf(report),
      ...evictionOf(ended),
      ended: ended.confirmedAtMs === null ? ('stoodDown' as const) : ('completed' as const),
      ...(isRestarted(report, ended) && { isRestarted: true }),
      tookMs: report.atMs - ended.startedAtMs,
    },
  }));

const usersFailingEvents = (report: TickReport): readonly QuorateEvent[] => {
  const { usersFail, symptoms } = report;
  if (usersFail?.isNew !== true) return [];
  const detail = { ...commonFieldsOf(report), sinceMs: usersFail.sinceMs, instanceIds: [...symptoms] };
  return [{ name: 'UsersFailing', detail }];
};

/** The deployment that a notification comes from. */
export interface Sender {
  /** The flags with which a command reaches this fleet. */
  readonly flags: string;
  readonly target: DeploymentTarget | null;
  readonly runbookUrl?: string | undefined;
}

const signed = ({ subject, text }: RenderedMessage, { target }: Sender): RenderedMessage => ({
  subject,
  text: target === null ? text : `${text}\nDeployment: ${printable(describeTarget(target))}`,
});

/** The notification of this tick, if there is one. */
export const messageEvents = (report: TickReport, sender: Sender): readonly QuorateEvent[] => {
  const { fleet, message } = report;
  if (message === undefined) return [];
  const written = writeMessage(report, message, sender.flags, sender.runbookUrl);
  const incident = `${fleet}-${message.sinceMs}`;
  const pages = message.moment === 'advice' ? 0 : (message.state.told?.pages ?? 0);
  const told = {
    ...commonFieldsOf(report),
    moment: message.moment,
    severity: SEVERITIES[message.moment],
    incident,
    alert: alertOf(incident, pages),
    ...signed(written, sender),
  };
  const posts = postsOf(told, sender.target, written.link);
  // A request to PagerDuty resolves one key, and EventBridge makes one request for each event.
  const resolved = Array.from({ length: message.moment === 'over' ? pages : 0 }, (_, earlier): QuorateEvent => {
    const alert = alertOf(incident, earlier);
    const { page, webhook } = postsOf({ ...told, alert }, sender.target);
    const detail = { ...commonFieldsOf(report), incident, alert, page, webhook: { json: webhook.json } };
    return { name: 'AlertResolved', detail: { ...detail, moment: 'over' } };
  });
  return [{ name: 'Message', detail: { ...told, ...posts, briefing: { ...written.briefing } } }, ...resolved];
};

/** PagerDuty appends a trigger with an open key to that alert's log, and rings nobody. So each page has a new key. */
const alertOf = (incident: string, pages: number): string => (pages === 0 ? incident : `${incident}-${pages}`);

export type CommonEventFields = Pick<TickReport, 'fleet' | 'atMs' | 'mode'>;

/** The test uses the highest severity, because it must prove that an operator gets paged. */
export const testEvent = (every: CommonEventFields, by: string, sender: Sender): QuorateEvent =>
  noticeOf(every, { moment: 'test', severity: 'critical' }, writeTest(every.fleet, by, sender.flags), sender);

export const adviceEvent = (every: CommonEventFields, advice: Advice, sender: Sender): QuorateEvent =>
  noticeOf(every, { moment: 'advice', severity: 'info' }, writeAdvice(advice, sender.flags), sender);

/** Builds a message that belongs to no incident. */
const noticeOf = (
  every: CommonEventFields,
  kind: { readonly moment: 'test' | 'advice'; readonly severity: 'critical' | 'info' },
  written: RenderedMessage,
  sender: Sender,
): QuorateEvent => {
  const incident = `${every.fleet}-${kind.moment}-${every.atMs}`;
  const { subject, text } = signed(written, sender);
  const told = { ...every, ...kind, incident, alert: incident, subject, text };
  return { name: 'Message', detail: { ...told, ...postsOf(told, sender.target) } };
};

const SEVERITIES = {
  begun: 'warning',
  person: 'critical',
  reminder: 'critical',
  over: 'info',
  advice: 'info',
} as const;

/** Emits `MemoryRunsOut` once per member, in the tick that first predicts that the member will run out of memory. */
const memoryEvents = (report: TickReport): readonly QuorateEvent[] =>
  report.nodes.flatMap(({ instanceId, address, shortage, because }): QuorateEvent[] =>
    shortage !== undefined && report.changes.some((change) => change.instanceId === instanceId)
      ? [
          {
            name: 'MemoryRunsOut',
            detail: {
              ...commonFieldsOf(report),
              instanceId,
              address,
              fullInMs: shortage.inMs,
              because,
            },
          },
        ]
      : [],
  );

const blockEvents = (report: TickReport, told: readonly string[]): readonly QuorateEvent[] =>
  blocksOf(report.plan)
    .filter((block) => !told.includes(keyOf(block)))
    .map((block) => ({ ...block, reason: reasonWithCommand(block) }))
    .map(({ rail, instanceId, reason, untilMs }) => ({
      name: 'ActHeld',
      detail: { ...commonFieldsOf(report), rail, instanceId, reason, untilMs },
    }));

/**
 * Identifies a safety rule block by its rule and instance. The reason is left out because it may contain a number of
 * seconds that changes, which would cause a new event in every tick.
 */
const keyOf = ({ rail, instanceId }: { rail: string; instanceId: string | null }): string =>
  `${rail} ${instanceId ?? ''}`;
