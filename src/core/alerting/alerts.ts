/** Turns impact (core/alerting/impact.ts) into notifications and pages. Nothing here looks at the mode or the plan. */

import { expectedLossOf, extentOfForecast, isForecast } from '../failover/forecast.ts';
import type { SafetyBlock } from '../model/actions.ts';
import { activeGroupState, evictionsOf, type State } from '../model/state.ts';
import type { Impact, NotificationState, StoredBlock } from '../model/stored/history.ts';
import { isHolding } from '../remediation/refresh-hold.ts';
import { confirmedImpacts, impactOf, isOutage } from './impact.ts';
import { failureOf, NO_QUORUM_CONDITIONS } from './incident.ts';
import type { Message } from './message.ts';

/** A reason for a message. */
export interface Concern extends Pick<Message, 'topic'>, Partial<Pick<Message, 'victims' | 'holds'>> {
  /** Identifies the concern. At most one message is sent for each key in an incident. */
  readonly key: string;
  /** The keys of other concerns that this message reports as well. */
  readonly covers?: readonly string[];
  /** The keys of other concerns that this message also reports, but only if it is sent as a page. */
  readonly pageCovers?: readonly string[];
  /** Whether an operator is needed, which makes the message a page. */
  readonly needsPerson: boolean;
  /**
   * Lets this concern page even if the outage has already paged, which normally happens only once. Each distinct value
   * can cause one further page in an incident.
   */
  readonly news?: string;
}

/** The key of the concern about a block. */
export const keyOfBlock = ({ rail, instanceId }: SafetyBlock): string => `${rail} ${instanceId ?? ''}`;

/** The key that records that an incident has paged. */
export const PAGED = 'paged';

interface Alerts {
  /** Concerns that take priority over a message about Quorate's own actions. */
  readonly urgent: readonly Concern[];
  /** Concerns with lower priority than a message about Quorate's own actions, which may already report them. */
  readonly others: readonly Concern[];
}

export const alertsOf = (state: State, told: NotificationState, nowMs: number): Alerts => {
  const { summary, failover } = state;
  const confirmed = confirmedImpacts(summary?.impacts ?? [], nowMs);
  const isLost =
    confirmed.some(({ kind }) => kind === 'quorum') ||
    (failover?.begunBy === 'loss' && impactOf(summary, 'quorum') !== undefined);
  // When quorum is lost, the other impacts are only its symptoms and get no messages of their own. The exception is
  // `unrouted`.
  const rest = isLost ? confirmed.filter(({ kind }) => kind === 'unrouted') : confirmed;
  const lacksQuorum = impactOf(summary, 'quorum') !== undefined;
  return {
    urgent: [
      ...(isLost ? [lostQuorum(state)] : []),
      ...rollback(state),
      ...unverifiedCopy(state),
      ...departures(state),
      // While a loss of quorum is still being confirmed, lost sessions are not reported separately. The page about
      // quorum follows within seconds, and reports them too.
      ...(lacksQuorum && !isLost ? [] : lostSessions(state, told)),
    ],
    others: [
      ...outageConcerns(state, told, rest.filter(isOutage), nowMs),
      ...rest.filter((each) => !isOutage(each)).flatMap((each) => concernsOf(each, nowMs)),
    ],
  };
};

/** Whether the incident's latest outage has had its page. */
export const hasOutagePaged = ({ pagedAtMs, outageSinceMs }: NotificationState): boolean =>
  (pagedAtMs ?? -Infinity) >= (outageSinceMs ?? Infinity);

/** A loss of quorum is reported again when it becomes certain, needs a decision or turns out to be a stall, because the operator's options change. */
export const lostQuorum = (state: State): Concern => {
  const { summary, failover } = state;
  const isCertain = NO_QUORUM_CONDITIONS.includes(activeGroupState(state).cluster);
  const isStalled = summary?.isStalled === true;
  const needsDecision =
    summary?.failover === 'tell' ||
    summary?.holds.some(({ instanceId, untilMs }) => instanceId === null && untilMs === null);
  const keys = [
    ...(isStalled ? ['stalled'] : []),
    ...(isStalled || (isCertain && needsDecision === true) ? ['decision'] : []),
    ...(isCertain ? ['lost'] : []),
    'no quorum',
  ];
  const rules = (summary?.holds ?? []).filter(protectsData).map(({ rail }) => rail);
  const covers = [...keys, ...rules, ...(failover === null ? [] : ['failover'])];
  return {
    topic: 'lost',
    key: keys[0] ?? '',
    covers,
    pageCovers: lossKeysOf(statedExtentOf(state)),
    needsPerson: true,
    news: 'no quorum',
  };
};

/** The loss that a page about quorum states: a failover's forecast, or else the estimate. */
const statedExtentOf = (state: State): string | undefined => {
  const { failover, incident } = state;
  return failover !== null && isForecast(state, failover)
    ? extentOfForecast(expectedLossOf(failover))
    : incident?.loss?.extent;
};

/** The keys that a message about a loss covers. A total loss is news even after a partial one. */
const lossKeysOf = (extent: string | undefined): readonly string[] => {
  if (extent === 'all') return ['all sessions', 'sessions'];
  return extent === 'some' ? ['sessions'] : [];
};

/**
 * Whether a block comes from the last copy rule (I13) or the remedy check (I14). Both protect data, and leave the
 * decision to an operator.
 */
export const protectsData = ({ rail }: { readonly rail: string }): boolean => rail === 'I13' || rail === 'I14';

/**
 * Chooses the one block that a message or a status shows. A block by the remedy check (I14) comes first. Without
 * quorum, a fleet-wide block is next, because the failover matters more than evicting single members. Otherwise a rule
 * that protects data is preferred, because its block does not end by itself.
 */
export const mainBlock = <Block extends Pick<StoredBlock, 'rail' | 'instanceId'>>(
  blocks: readonly Block[],
  state: State,
): Block | undefined => {
  const ofFleet = blocks.find(({ instanceId }) => instanceId === null);
  return (
    blocks.find(({ rail }) => rail === 'I14') ??
    (NO_QUORUM_CONDITIONS.includes(activeGroupState(state).cluster) ? ofFleet : undefined) ??
    blocks.find(protectsData) ??
    ofFleet ??
    blocks[0]
  );
};

const TOPICS: Readonly<Record<string, Message['topic']>> = {
  member: 'member',
  requests: 'users',
  errors: 'errors',
  blind: 'blind',
  unrouted: 'unrouted',
  network: 'network',
  backups: 'backups',
  launch: 'launch',
  slow: 'slow',
};

const concernsOf = ({ kind, pageAtMs }: Impact, nowMs: number): readonly Concern[] => {
  const topic = TOPICS[kind];
  if (topic === undefined) return [];
  return pageAtMs !== null && nowMs >= pageAtMs
    ? [
        {
          topic,
          key: `${kind} page`,
          covers: [kind],
          needsPerson: true,
          ...(kind === 'unrouted' && { news: kind }),
        },
      ]
    : [{ topic, key: kind, needsPerson: false }];
};

/**
 * How long after an eviction begins its kill should have ended the outage. A page is delayed by this much during a new
 * eviction, so that nobody is woken needlessly.
 */
const KILL_MS = 6_000;

/**
 * The concern for the current outage. An outage gets one notification and one page, even if it shows in several forms
 * (member, network, requests). The notification is left out if any other message was sent since the outage began.
 */
const outageConcerns = (
  state: State,
  told: NotificationState,
  forms: readonly Impact[],
  nowMs: number,
): readonly Concern[] => {
  const { summary } = state;
  const [first] = forms;
  if (first === undefined || summary === undefined) return [];
  const { kind, sinceMs, seenAtMs, pageAtMs } = first;
  const members = forms.flatMap((each) => (each.kind === 'member' ? each.instanceIds : []));
  const suspects = [...members, ...summary.suspects.map(({ instanceId }) => instanceId)];
  const lacksQuorum = impactOf(summary, 'quorum') !== undefined;
  // Without quorum, the message is about failing requests and blames no member, because a member that looks unhealthy
  // may be the one that has the data.
  const topic = kind === 'member' && lacksQuorum ? 'users' : (TOPICS[kind] ?? 'users');
  const about = { topic, victims: members.length > 0 ? members : suspects };
  const isKilling = evictionsOf(state).some(({ startedAtMs }) => nowMs - startedAtMs < KILL_MS);
  const isDue = seenAtMs === nowMs && nowMs >= (pageAtMs ?? Infinity) + (isKilling ? KILL_MS : 0);
  // The outage does not page while quorum is in doubt, because the page about the lost quorum follows within seconds.
  if (isDue && !lacksQuorum) {
    const key = hasOutagePaged(told) ? PAGED : `page ${sinceMs}`;
    return [{ ...about, key, covers: ['users'], needsPerson: true }];
  }
  if ((told.atMs ?? -Infinity) >= sinceMs) return [];
  // If there is a single suspect that Quorate will evict unless it recovers, this message says so, and the eviction
  // gets no message of its own. A routine eviction thus causes only two messages: this one and the closing one.
  const isAnnounced =
    new Set(suspects).size === 1 &&
    summary.suspects.every(({ reprieve }) => reprieve === undefined) &&
    summary.mode === 'act' &&
    summary.holds.length === 0 &&
    summary.outage?.isRecurring !== true &&
    !lacksQuorum;
  const covers = ['requests', ...(isAnnounced ? ['eviction'] : [])];
  return [{ ...about, key: `outage ${sinceMs}`, covers, needsPerson: false }];
};

/**
 * The concerns about AWS removing members that hold data: departures that no handover can make safe, or an instance
 * refresh that Quorate has suspended because its new members fail.
 */
const departures = ({ summary, handover, refreshHold }: State): readonly Concern[] => {
  const { percent = 0, isOutrun = false } = summary?.departures ?? {};
  const isAtRisk = percent > 0 && (handover === undefined || handover.problem !== undefined);
  const concerns: readonly (Concern | false)[] = [
    (isAtRisk || isOutrun) && {
      topic: 'departure',
      key: 'departure',
      news: 'departure',
      // Whether further terminations follow is up to the operator, so their loss is not announced yet.
      pageCovers: isOutrun ? [] : ['sessions'],
      needsPerson: true,
    },
    isHolding(refreshHold) &&
      refreshHold.failed.length > 0 && {
        topic: 'refresh',
        key: 'refresh',
        covers: ['launch', 'short'],
        needsPerson: true,
      },
  ];
  return concerns.filter((each) => each !== false);
};

const rollback = ({ failover }: State): readonly Concern[] =>
  failureOf(failover) === null
    ? []
    : [
        {
          topic: 'rollback',
          key: `rollback ${failover?.fence}`,
          needsPerson: true,
          news: 'rollback',
        },
      ];

/** Traffic was switched although the session copy has a problem. This pages even if the incident has paged before. */
const unverifiedCopy = ({ failover, active }: State): readonly Concern[] =>
  failover?.copyProblem !== undefined && failover.to === active
    ? [
        {
          topic: 'sessions',
          key: `copy ${failover.fence}`,
          covers: lossKeysOf('all'),
          needsPerson: true,
          news: 'copy',
        },
      ]
    : [];

const lostSessions = (state: State, { topics }: NotificationState): readonly Concern[] => {
  const { incident, failover } = state;
  const loss = incident?.loss;
  if (loss?.isPending !== true || (loss.extent === 'unknown' && !loss.isUnseen && !loss.isLikely)) return [];
  // A failover to the standby group may still restore the sessions, and has stated what it expects to lose.
  const isPreliminary = failover?.path === 'move' && isForecast(state, failover) && topics.includes('sessions');
  const [key = 'unseen loss', ...covers] = lossKeysOf(loss.isLikely ? 'some' : loss.extent);
  const needsPerson = loss.extent !== 'unknown' || loss.isLikely === true;
  return topics.includes(key) || isPreliminary ? [] : [{ topic: 'sessions', key, covers, needsPerson, news: 'loss' }];
};
