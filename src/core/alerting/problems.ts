/** The one list of what can be wrong with a fleet. Messages, `status`, `plan` and `explain` all rest on it. */

import { dataAccountOf } from '../data/account.ts';
import { isStopUnclear } from '../diagnosis/host-reports.ts';
import { isPartlyServed, requestsFailingSince } from '../diagnosis/request-failures.ts';
import { isForecast } from '../failover/forecast.ts';
import { applicationRemediesOf } from '../model/application-remedies.ts';
import { NO_QUORUM_CONDITIONS, UNCERTAIN_CONDITIONS } from '../model/diagnosis.ts';
import { unfinishedRestarts } from '../model/restarts.ts';
import { hostOf } from '../model/state.ts';
import { isHolding } from '../model/stored/departures.ts';
import type { NodeCondition } from '../model/stored/group.ts';
import type { Impact, StoredBlock } from '../model/stored/history.ts';
import { isLeftToAutoScaling } from '../remediation/reversible/protection.ts';
import { isBrief, ruleOf } from '../safety/names.ts';
import { mainBlock } from './blocks.ts';
import { culpritOf, isBeingRemedied, remediedMembersOf, stallingMembersOf } from './culprit.ts';
import { impactOf, isOutage, visibleAmong } from './impact.ts';
import { failoverFailureOf } from './incident.ts';
import { memberProblemsOf } from './member-problems.ts';
import { doMostKeepFailing, GAP_MS, isPageOverdue, MOST_FAIL } from './outage.ts';
import { isRemediating, stuckRestartsOf } from './planned-restart.ts';
import { type Problem, rankOf, type Section, type Situation } from './problem.ts';
import { progressOf } from './progress.ts';
import { isQuarantinePageNear, quarantineProblemsOf } from './quarantine-problems.ts';
import { remindersOf } from './reminders.ts';
import { ALERT_TIMES } from './times.ts';

/** The problems, the most urgent first. */
export const problemsOf = (situation: Situation): readonly Problem[] => {
  const impacts = visibleAmong(situation.summary.impacts ?? []);
  const failing = outage(situation, impacts);
  const quorum = lostQuorum(situation, impacts, failing);
  const block = quorum === null ? blocked(situation) : null;
  const isStuck = stuckRestartsOf(situation.state, situation.pause).length > 0;
  const progress = inProgress(situation, isStuck);
  // Without quorum, most other problems are only its symptoms.
  const symptoms = [
    block,
    failing,
    ...applicationRemedyProblemsOf(situation),
    ...applicationProblemsOf(situation),
    quorum === null ? announcedStops(situation) : null,
    ...impacts.filter(({ kind }) => kind !== 'unrouted').map((each) => ofImpact(situation, each)),
    ...memberProblemsOf(situation, block !== null || (progress !== null && !isStuck)),
    degrading(situation),
  ];
  // A quarantine is part of the page for lost quorum, if that follows within seconds.
  const isQuorumPageNear = quorum?.level === 'quiet';
  const quarantines = quarantineProblemsOf(situation).map(
    (each): Problem => (isQuorumPageNear && each.topic === 'quarantine' ? { ...each, level: 'quiet' } : each),
  );
  return [
    ...impacts.filter(({ kind }) => kind === 'unrouted').map((each) => ofImpact(situation, each)),
    ...failoverProblemsOf(situation),
    ...quarantines,
    quorum,
    ...departureProblemsOf(situation),
    ...(quorum?.level === 'page' ? [failing?.level === 'notice' ? failing : null] : symptoms),
    // A loss is part of the page for lost quorum or for a quarantine, if one follows within seconds.
    isQuorumPageNear || (quarantines.length === 0 && isQuarantinePageNear(situation)) ? null : lostSessions(situation),
    progress,
    ...remindersOf(situation),
  ]
    .filter((each) => each !== null)
    .toSorted((a, b) => rankOf(b.level) - rankOf(a.level));
};

export const keyOfBlock = ({ rail, instanceId }: StoredBlock): string => `${rail} ${instanceId ?? ''}`;

/** Its keys make the loss news again when it becomes certain or needs a decision, because the operator's options change. So does a further outage. */
const lostQuorum = (situation: Situation, impacts: readonly Impact[], failing: Problem | null): Problem | null => {
  const { state, group, summary, nowMs } = situation;
  const { failover } = state;
  const { isStalled = false, holds = [] } = summary;
  const impact = impactOf({ impacts }, 'quorum');
  const isCertain = NO_QUORUM_CONDITIONS.includes(group.cluster);
  // The first versions stored no impacts.
  if (impact === undefined && !(isCertain && summary.impacts === undefined)) return null;
  const needsDecision =
    summary.failover === 'tell' || holds.some(({ instanceId, untilMs }) => instanceId === null && untilMs === null);
  const keys = [
    'no quorum',
    isCertain && 'lost',
    (isStalled || (isCertain && needsDecision)) && 'decision',
    isStalled && 'stalled',
    failover !== null && 'failover',
    failover !== null && holds.some(({ override }) => override?.name === 'failover') && 'failover waits',
    ...holds.filter((each) => ruleOf(each).protectsData).map(({ rail }) => rail),
    ...(failing?.level === 'page' ? failing.keys : []),
  ].filter((key) => typeof key === 'string');
  const isDue =
    nowMs >= (impact?.notifyAtMs ?? 0) || failover?.begunBy === 'loss' || situation.told.topics.includes('no quorum');
  const level = isDue ? 'page' : 'quiet';
  return { section: quorumSectionOf(situation), topic: 'lost', level, keys, isWorse: true, isRepeated: true };
};

const quorumSectionOf = ({ state, group, summary }: Situation): Section => {
  if (summary.isStalled === true) return 'stalled-cluster';
  if (group.cluster === 'Split') return 'split-brain';
  const isOffered = summary.holds?.some(({ override }) => override?.name === 'failover') === true;
  // A failover would not help members that serve, and only lack successors.
  if (summary.isRepairable !== true || state.failover !== null || isOffered) return 'quorum-lost';
  if (unfinishedRestarts(state).some(({ isOfMajority }) => isOfMajority)) return 'majority-is-restarted';
  const isWaiting = state.evictions.length === 0 && group.seats.every(({ instanceId }) => instanceId !== null);
  return isWaiting ? 'dropped-members' : 'missing-members';
};

/** An outage gets one notification and one page, whatever forms it takes, and a notification if it returns. */
const outage = (situation: Situation, impacts: readonly Impact[]): Problem | null => {
  const { summary, told, nowMs } = situation;
  const forms = impacts.filter(isOutage);
  const [first] = forms;
  if (first === undefined) return null;
  const { kind, sinceMs, seenAtMs, notifyAtMs, pageAtMs } = first;
  const { suspects = [], holds = [] } = summary;
  // While quorum is in doubt, no member is blamed, because it may be the one with the data. Nor does the outage page,
  // because the page about quorum follows within seconds. That wait ends, because quorum may keep returning just in time.
  const lacksQuorum = impactOf(summary, 'quorum') !== undefined;
  const blamed =
    kind === 'member' && !lacksQuorum ? forms.flatMap((each) => (each.kind === kind ? each.instanceIds : [])) : [];
  const about = {
    ...(blamed.length > 0
      ? ({ section: 'unhealthy-member', topic: 'member' } as const)
      : kind === 'network'
        ? ({ section: 'network-cut', topic: 'network' } as const)
        : ({
            section: requestsSectionOf(situation),
            topic: 'users',
          } as const)),
    victims: blamed.length > 0 ? blamed : suspects.map(({ instanceId }) => instanceId),
    isRepeated: true,
  } as const;
  const isOverdue = nowMs >= (pageAtMs ?? Infinity) + ALERT_TIMES.quorumPageMs;
  const isDue =
    seenAtMs === nowMs &&
    nowMs >= (pageAtMs ?? Infinity) + pageDelayOf(situation) &&
    (!lacksQuorum || told.topics.includes('no quorum') || isOverdue);
  const key = `page ${sinceMs}`;
  // A further failure is news, but does not page a second time.
  const { returnedAtMs = 0 } = summary.outage ?? {};
  const further = returnedAtMs > (told.atMs ?? Infinity) ? [`again ${returnedAtMs}`] : [];
  if (told.topics.includes(key)) return { ...about, level: 'page', keys: [key, ...further] };
  if (isDue && hasOutgrownPage(situation)) return { ...about, level: 'page', keys: [key, 'users'], isWorse: true };
  if (isDue) return { ...about, level: 'page', keys: (told.pagedAtMs ?? 0) >= sinceMs ? [] : [key, 'users'] };
  if (nowMs < notifyAtMs) return { ...about, level: 'quiet', keys: [] };
  // The message announces the eviction of a single suspect, so a routine eviction sends only it and the closing one.
  const isAnnounced =
    suspects.length === 1 && suspects[0]?.reprieve === undefined && summary.mode === 'act' && holds.length === 0;
  const keys = [`outage ${sinceMs}`, 'requests', ...(isAnnounced && !lacksQuorum ? ['eviction'] : [])];
  return { ...about, level: 'notice', keys: (told.atMs ?? 0) >= sinceMs ? [] : keys };
};

/** Whether most requests keep failing, and the last page was about something else, at a time when they did not. */
const hasOutgrownPage = ({ summary, told: { pagedAtMs = 0, topics }, nowMs }: Situation): boolean =>
  summary.outage !== undefined &&
  pagedAtMs >= summary.outage.sinceMs &&
  nowMs - pagedAtMs >= GAP_MS &&
  !topics.includes(MOST_FAIL) &&
  // A page about lost quorum has announced this already.
  impactOf(summary, 'quorum') === undefined &&
  doMostKeepFailing(summary.outage, nowMs);

const requestsSectionOf = (situation: Situation): Section => {
  if (situation.summary.areTargetsUnreached) return 'targets-unreachable';
  return culpritOf(situation) === undefined ? 'requests-are-failing' : 'degraded-member';
};

/** Nobody is woken for an outage that an action in progress should end. */
const pageDelayOf = (situation: Situation): number => {
  const { state, summary, nowMs } = situation;
  const mayWait = summary.outage !== undefined && !isPageOverdue(summary.outage, nowMs);
  if (mayWait && isBeingRemedied(situation) && lastingBlocksOf(situation).length === 0) return ALERT_TIMES.remedyWaitMs;
  return state.evictions.some(({ startedAtMs }) => nowMs - startedAtMs < ALERT_TIMES.killWaitMs)
    ? ALERT_TIMES.killWaitMs
    : 0;
};

/** `status` shows such a member between its failures too. Its outage and its remedy have the messages. */
const degrading = (situation: Situation): Problem | null => {
  const victims = stallingMembersOf(situation).map(({ instanceId }) => instanceId);
  return victims.length === 0
    ? null
    : { section: 'degraded-member', topic: 'degraded', level: 'quiet', keys: [], victims };
};

/** The sections for the impacts that are no outage. */
const IMPACT_SECTIONS: Readonly<Record<string, Section>> = {
  blind: 'blind',
  unrouted: 'no-listener',
  requests: 'requests-are-failing',
  errors: 'load-balancer-errors',
  backups: 'backups-not-in-sync',
  launch: 'missing-members',
  slow: 'slow-members',
};

const ofImpact = ({ state, nowMs }: Situation, impact: Impact): Problem | null => {
  const { kind, cause, instanceIds, notifyAtMs, pageAtMs } = impact;
  const section = cause === undefined ? IMPACT_SECTIONS[kind] : 'no-targets';
  // New backups take seconds after every change of membership, which is no problem yet.
  if (section === undefined || isOutage(impact) || (kind === 'backups' && nowMs < notifyAtMs)) return null;
  const about = { section, topic: kind, victims: instanceIds, isRepeated: true } as const;
  // The page about members that left without their backups has said that the backups are out of sync.
  const { sinceMs, partitions, atMs = 0 } = state.incident?.loss ?? {};
  const isTold = kind === 'backups' && (sinceMs ?? partitions) !== undefined && atMs >= impact.sinceMs;
  return nowMs >= (pageAtMs ?? Infinity)
    ? {
        ...about,
        level: 'page',
        keys: isTold ? [] : [`${kind} page`, kind],
        ...(kind === 'unrouted' && { isWorse: true }),
      }
    : { ...about, level: nowMs >= notifyAtMs ? 'notice' : 'quiet', keys: [kind] };
};

const HURTING: readonly NodeCondition[] = ['Zombie', 'Stuck', 'Island', 'Ghost'];

/** The blocks that will not end by themselves, or end in a loss of data. Failed launches have a message of their own. */
export const lastingBlocksOf = ({ summary, nowMs }: Situation): readonly StoredBlock[] =>
  (summary.holds ?? []).filter(
    (block) =>
      !isBrief(block, nowMs) && impactOf(summary, 'launch')?.instanceIds.includes(block.instanceId ?? '') !== true,
  );

const blocked = (situation: Situation): Problem | null => {
  const { state, group, summary, told, nowMs } = situation;
  const blocks = lastingBlocksOf(situation);
  const main = mainBlock(blocks, state);
  if (main === undefined || summary.mode !== 'act' || UNCERTAIN_CONDITIONS.includes(group.cluster)) return null;
  const isDegraded = summary.degraded?.some(({ instanceId }) => instanceId === main.instanceId) === true;
  // A block needs an operator if users or data are affected, or if a member may have crashed and nobody else knows.
  const needsOperator =
    isDegraded ||
    ruleOf(main).needsOperator === true ||
    isStopUnclear(hostOf(state, main.instanceId ?? '')) ||
    impactOf(summary, 'member') !== undefined ||
    Object.values(group.nodes).some(({ condition }) => HURTING.includes(condition));
  const pageAfterMs = main.code === 'awaited' ? ALERT_TIMES.lastCopyPageMs : ALERT_TIMES.blockedPageMs;
  const isDue = nowMs - (told.heldSinceMs ?? nowMs) >= (needsOperator ? pageAfterMs : ALERT_TIMES.blockedNotifyMs);
  // A message about a block names every member that the rule blocks, so it stands for the next one too.
  const toldKey = told.victims.includes(main.instanceId ?? '')
    ? told.topics.find((key) => key.startsWith(`${main.rail} `))
    : undefined;
  return {
    section: isDegraded ? 'degraded-member' : 'blocked-actions',
    topic: 'held',
    level: isDue ? (needsOperator ? 'page' : 'notice') : 'quiet',
    // A page already names the steps that have failed, so their back-off is no news.
    keys: ruleOf(main).isRetry && told.pagedAtMs !== undefined ? [] : [toldKey ?? keyOfBlock(main)],
    victims: [...new Set(blocks.flatMap(({ instanceId }) => instanceId ?? []))],
    isRepeated: true,
  };
};

const applicationProblemsOf = ({ state, group, summary }: Situation): readonly (Problem | null)[] => {
  const isLeft = state.still !== null && isLeftToAutoScaling(state.still);
  const about = { section: 'requests-are-failing', level: 'page', victims: summary.symptoms ?? [] } as const;
  return [
    isLeft ? { ...about, section: 'health-checks-resumed', topic: 'left', keys: ['left'] } : null,
    requestsFailingSince(group) === null ? null : { ...about, topic: 'users', keys: ['users'], isRepeated: true },
    isPartlyServed(group) && !isLeft ? { ...about, topic: 'short', keys: ['partly served'] } : null,
  ];
};

/** Unless a drain has shown it, load that follows a member's failure is expected to end with that member's remedy. */
export const isCapacityShort = ({ state, group, nowMs }: Situation): boolean => {
  const { seenAtMs = -Infinity, after = '', provenAtMs } = state.applicationRemedies?.load ?? {};
  const followsFailure = provenAtMs === undefined && group.nodes[after]?.checkFailure?.brokenSinceMs !== undefined;
  return nowMs - seenAtMs < GAP_MS && !followsFailure;
};

/** The notices about a wait that an operator may want to prolong, and about load. */
const applicationRemedyProblemsOf = (situation: Situation): readonly (Problem | null)[] => {
  const { state, summary, nowMs } = situation;
  // An overload causes errors too. Their notice must not take the place of the one for a page that is closed later.
  const isLoaded = nowMs - (state.applicationRemedies?.load?.seenAtMs ?? -Infinity) < GAP_MS;
  const waiting = applicationRemediesOf(state).filter(({ mayBeDeliberate }) => mayBeDeliberate);
  const victims = summary.symptoms ?? [];
  return [
    ...waiting.map(({ instanceId }): Problem => {
      const about = { topic: 'check', level: 'notice', victims: [instanceId] } as const;
      return {
        ...about,
        section: 'application-check-fails',
        keys: [isLoaded ? 'check under load' : `check ${instanceId}`],
      };
    }),
    isCapacityShort(situation)
      ? { section: 'capacity-is-short', topic: 'capacity', level: 'notice', keys: ['capacity'], victims }
      : null,
  ];
};

const announcedStops = ({ summary: { announcedStops: victims } }: Situation): Problem | null =>
  victims === undefined
    ? null
    : { section: 'planned-stops', topic: 'stops', level: 'notice', keys: ['stops'], victims };

const failoverProblemsOf = ({ state: { failover, active } }: Situation): readonly (Problem | null)[] => {
  const about = { level: 'page', isWorse: true } as const;
  const isUnverified = failover?.copyProblem !== undefined && failover.to === active;
  return [
    failoverFailureOf(failover) === null
      ? null
      : { ...about, section: 'failover-failed', topic: 'rollback', keys: [`rollback ${failover?.fence}`] },
    isUnverified
      ? { ...about, section: 'unverified-copy', topic: 'sessions', keys: [`copy ${failover.fence}`, ...ALL_LOST] }
      : null,
  ];
};

/** AWS removes members that hold data, and no handover can make that safe; or Quorate has halted an instance refresh. */
const departureProblemsOf = ({ state, summary }: Situation): readonly (Problem | null)[] => {
  const { handover, refreshHold } = state;
  const { percent = 0, isOutrun = false, members = 0, leavers = [] } = summary.departures ?? {};
  const isAtRisk = percent > 0 && (handover === undefined || handover.problem !== undefined);
  const lacksBackups = handover
    ? handover.problem === 'noBackups'
    : dataAccountOf(state).backups.count === 0 && members > 1;
  const leaving = lacksBackups ? 'members-leave-without-a-backup' : 'members-are-leaving-together';
  const section = isOutrun && summary.scaling !== undefined ? 'terminations-outrun-new-members' : leaving;
  const failed = isHolding(refreshHold) ? refreshHold.failed : [];
  return [
    isAtRisk || isOutrun
      ? { section, topic: 'departure', level: 'page', keys: ['departure'], victims: leavers, isWorse: true }
      : null,
    failed.length === 0
      ? null
      : {
          section: 'instance-refresh-halted',
          topic: 'refresh',
          level: 'page',
          keys: ['refresh', 'launch', 'short', 'partly served'],
          victims: failed,
          isRepeated: true,
        },
  ];
};

/** A total loss is news even after a partial one. */
const ALL_LOST = ['all sessions', 'sessions'];

const lostSessions = ({ state, told }: Situation): Problem | null => {
  const { incident, failover } = state;
  const loss = incident?.loss;
  if (loss?.isPending !== true) return null;
  if (loss.extent === 'unknown' && !loss.isUnseen && !loss.isLikely && loss.code !== 'backupCount') return null;
  const about = { section: 'sessions-lost', topic: 'sessions', isWorse: true } as const;
  if (loss.extent === 'unknown' && !loss.isLikely) return { ...about, level: 'notice', keys: ['unseen loss'] };
  // A failover to the standby group may still restore the sessions, so a growing estimate is no news until it has switched.
  const isPreliminary = failover?.path === 'move' && isForecast(state, failover) && told.topics.includes('sessions');
  return { ...about, level: 'loss', keys: loss.extent === 'all' && !isPreliminary ? ALL_LOST : ['sessions'] };
};

/** A restart has the key of an eviction, whose message has announced it. No message announces a degraded member's remedy. */
const inProgress = ({ state, summary, told, nowMs }: Situation, isStuck: boolean): Problem | null => {
  // In shadow mode, a second tick that plans the same takes the place of the final check.
  const progress = progressOf(state) ?? ((told.heldSinceMs ?? nowMs) < nowMs ? summary.would : undefined);
  if (progress === undefined) return null;
  const { topic, instanceIds: victims } = progress;
  return {
    section: 'progress-messages',
    topic,
    // A planned restart has messages of its own.
    level: unfinishedRestarts(state).length > 0 && !isRemediating(state) && !isStuck ? 'quiet' : 'notice',
    keys: [
      topic === 'restart' ? 'eviction' : topic,
      ...remediedMembersOf(state).map(({ instanceId }) => `remedy ${instanceId}`),
    ],
    victims,
  };
};
