/** Turns impact (core/incidents/impact.ts) into notifications and pages. Nothing here looks at the mode or the plan. */

import { confirmedImpacts, impactOf } from '../incidents/impact.ts';
import { failureOf, NO_QUORUM_CONDITIONS } from '../incidents/incident.ts';
import { activeGroupState, type State } from '../state.ts';
import type { Impact, NotificationState, Summary } from '../stored/history.ts';
import type { Message } from './message.ts';

/** A reason for a message. */
export interface Concern
  extends Pick<Message, 'topic'>,
    Partial<Pick<Message, 'victims' | 'holds'>> {
  /** Each key gets one message in an incident. */
  readonly key: string;
  /** The keys of other concerns that this message reports as well. */
  readonly covers?: readonly string[];
  /** The message is a page. */
  readonly needsPerson: boolean;
}

/** The key that records that an incident has paged. */
export const PAGED = 'paged';

/** A loss of sessions is an event. It stays a concern for this long, in case another message or a failed write delays its page. */
const LOSS_NEWS_MS = 10_000;

interface Alerts {
  /** These come before a message about what Quorate does. */
  readonly urgent: readonly Concern[];
  /** These come after such a message, which may cover them. */
  readonly others: readonly Concern[];
}

export const alertsOf = (state: State, told: NotificationState, nowMs: number): Alerts => {
  const { summary, failover } = state;
  const confirmed = confirmedImpacts(summary?.impacts ?? [], nowMs);
  const isLost =
    confirmed.some(({ kind }) => kind === 'quorum') ||
    (failover?.begunBy === 'loss' && impactOf(summary, 'quorum') !== undefined);
  // The page for a lost quorum stands for every symptom of it.
  const rest = isLost ? confirmed.filter(({ kind }) => kind === 'unrouted') : confirmed;
  // That page is seconds away while quorum is in doubt, so notifications about members that failed since then wait.
  const doubtSinceMs = impactOf(summary, 'quorum')?.sinceMs ?? Infinity;
  const others = rest.flatMap((impact) => {
    const concern = concernOf(impact, told, nowMs);
    const waits = impact.kind === 'member' && impact.sinceMs > doubtSinceMs;
    return concern === null || (waits && !concern.needsPerson) ? [] : [concern];
  });
  return {
    urgent: [
      ...(isLost ? [lostQuorum(state)] : []),
      ...rollback(state),
      ...unverifiedCopy(state),
      ...lostSessions(state, told, nowMs),
    ],
    others,
  };
};

/** A loss of quorum pages again when it becomes certain, needs a decision or turns out to be a stall, because the operator's options change. */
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
  const covers = [
    ...keys,
    ...rules,
    ...memberKeys(summary),
    ...(failover === null ? [] : ['failover']),
  ];
  return { topic: 'lost', key: keys[0] ?? '', covers, needsPerson: true };
};

/** The last-copy rule (I13) and the remedy check (I14) leave the decision to a person. */
export const protectsData = ({ rail }: { readonly rail: string }): boolean =>
  rail === 'I13' || rail === 'I14';

/** The keys of the pages for members that have an impact now. */
export const memberKeys = (summary: Summary | undefined): readonly string[] =>
  (summary?.impacts ?? []).filter(({ kind }) => kind === 'member').map(pageKeyOf);

const pageKeyOf = ({ kind, instanceIds }: Impact): string => {
  if (kind === 'member') return `member ${instanceIds[0]}`;
  return kind === 'requests' ? 'users' : `${kind} page`;
};

const TOPICS: Readonly<Record<string, Message['topic']>> = {
  member: 'member',
  requests: 'users',
  blind: 'blind',
  unrouted: 'unrouted',
  network: 'network',
  backups: 'backups',
  launch: 'launch',
  slow: 'slow',
};

const concernOf = (
  impact: Impact,
  { topics, victims }: NotificationState,
  nowMs: number,
): Concern | null => {
  const { kind, instanceIds, pageAtMs } = impact;
  const topic = TOPICS[kind];
  if (topic === undefined) return null;
  const pageKey = pageKeyOf(impact);
  const about = { topic, ...(kind === 'member' && { victims: instanceIds }) };
  if (pageAtMs !== null && nowMs >= pageAtMs) {
    return { ...about, key: pageKey, covers: [kind], needsPerson: true };
  }
  const isReported =
    topics.includes(pageKey) || (kind === 'member' && victims.includes(instanceIds[0] ?? ''));
  const key = kind === 'member' ? `${pageKey} notice` : kind;
  return isReported ? null : { ...about, key, needsPerson: false };
};

const rollback = ({ failover }: State): readonly Concern[] =>
  failureOf(failover) === null
    ? []
    : [{ topic: 'rollback', key: `rollback ${failover?.fence}`, needsPerson: true }];

/** Traffic was switched although the session copy has a problem. This pages even if the incident has paged before. */
const unverifiedCopy = ({ failover, active }: State): readonly Concern[] =>
  failover?.copyProblem !== undefined && failover.to === active
    ? [
        {
          topic: 'sessions',
          key: `copy ${failover.fence}`,
          covers: ['sessions'],
          needsPerson: true,
        },
      ]
    : [];

/** A person who was paged already reads of the loss in the closing message. */
const lostSessions = (
  { incident }: State,
  { topics }: NotificationState,
  nowMs: number,
): readonly Concern[] => {
  const loss = incident?.loss;
  if (loss === undefined || nowMs - loss.atMs >= LOSS_NEWS_MS || topics.includes(PAGED)) return [];
  if (loss.extent !== 'unknown') return [{ topic: 'sessions', key: 'sessions', needsPerson: true }];
  return loss.isUnseen ? [{ topic: 'sessions', key: 'unseen loss', needsPerson: false }] : [];
};
