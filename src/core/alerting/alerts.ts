/** Turns impact (core/alerting/impact.ts) into notifications and pages. Nothing here looks at the mode or the plan. */

import { activeGroupState, evictionsOf, type State } from '../model/state.ts';
import type { Impact, NotificationState, StoredBlock } from '../model/stored/history.ts';
import { isHolding } from '../remediation/refresh-hold.ts';
import { confirmedImpacts, impactOf, isOutage } from './impact.ts';
import { failureOf, NO_QUORUM_CONDITIONS } from './incident.ts';
import type { Message } from './message.ts';

/** A reason for a message. */
export interface Concern extends Pick<Message, 'topic'>, Partial<Pick<Message, 'victims' | 'holds'>> {
  /** Each key gets one message in an incident. */
  readonly key: string;
  /** The keys of other concerns that this message reports as well. */
  readonly covers?: readonly string[];
  /** The keys that it covers only if it goes out as a page. */
  readonly pageCovers?: readonly string[];
  /** The message is a page. */
  readonly needsPerson: boolean;
  /** An outage pages once. Worse news pages again, once for each of these keys. */
  readonly news?: string;
}

/** The key that records that an incident has paged. */
export const PAGED = 'paged';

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
  const lacksQuorum = impactOf(summary, 'quorum') !== undefined;
  return {
    urgent: [
      ...(isLost ? [lostQuorum(state)] : []),
      ...rollback(state),
      ...unverifiedCopy(state),
      ...departures(state),
      // The page for a lost quorum is seconds away, and reports the loss too.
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
  const { summary, failover, incident } = state;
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
  // The message states the loss, or the loss that the failover expects.
  const statesLoss = failover !== null || (incident?.loss?.extent ?? 'unknown') !== 'unknown';
  return {
    topic: 'lost',
    key: keys[0] ?? '',
    covers,
    pageCovers: statesLoss ? ['sessions'] : [],
    needsPerson: true,
    news: 'no quorum',
  };
};

/** The last-copy rule (I13) and the remedy check (I14) leave the decision to a person. */
export const protectsData = ({ rail }: { readonly rail: string }): boolean => rail === 'I13' || rail === 'I14';

/**
 * The one block that a message or a status names. Without quorum it is the failover that counts, and not the eviction of single members.
 * Otherwise a rule that protects data comes first, because it does not end by itself.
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

/** A kill ends an outage within this time, which is worth waiting for before somebody is woken. */
const KILL_MS = 6_000;

/** An outage has one notification and one page, whatever its forms. Any other message in its time stands for them. */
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
  // Without quorum, a member that looks unhealthy may be the one that has the data.
  const topic = kind === 'member' && lacksQuorum ? 'users' : (TOPICS[kind] ?? 'users');
  const about = { topic, victims: members.length > 0 ? members : suspects };
  const isKilling = evictionsOf(state).some(({ startedAtMs }) => nowMs - startedAtMs < KILL_MS);
  const isDue = seenAtMs === nowMs && nowMs >= (pageAtMs ?? Infinity) + (isKilling ? KILL_MS : 0);
  // The page for a lost quorum is seconds away while quorum is in doubt.
  if (isDue && !lacksQuorum) {
    const key = hasOutagePaged(told) ? PAGED : `page ${sinceMs}`;
    return [{ ...about, key, covers: ['users'], needsPerson: true }];
  }
  if ((told.atMs ?? -Infinity) >= sinceMs) return [];
  // The message says that a sole suspect is evicted unless it recovers, so a clean eviction stays at two messages.
  const isAnnounced =
    new Set(suspects).size === 1 &&
    summary.mode === 'act' &&
    summary.holds.length === 0 &&
    summary.outage?.isRecurring !== true &&
    !lacksQuorum;
  const covers = ['requests', ...(isAnnounced ? ['eviction'] : [])];
  return [{ ...about, key: `outage ${sinceMs}`, covers, needsPerson: false }];
};

/** AWS is about to destroy data, or would if Quorate let it. */
const departures = ({ handover, refreshHold }: State): readonly Concern[] => {
  const concerns: readonly (Concern | false)[] = [
    handover?.problem !== undefined && {
      topic: 'departure',
      key: 'departure',
      news: 'departure',
      pageCovers: ['sessions'],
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
          covers: ['sessions'],
          needsPerson: true,
          news: 'copy',
        },
      ]
    : [];

const lostSessions = ({ incident }: State, { topics }: NotificationState): readonly Concern[] => {
  const loss = incident?.loss;
  if (loss?.isPending !== true || (loss.extent === 'unknown' && !loss.isUnseen)) return [];
  const isProbable = loss.extent !== 'unknown';
  const key = isProbable ? 'sessions' : 'unseen loss';
  return topics.includes(key) ? [] : [{ topic: 'sessions', key, needsPerson: isProbable, news: key }];
};
