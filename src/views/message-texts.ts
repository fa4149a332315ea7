/** The text of a notification for each topic. message.ts lays it out. */

import type { TickReport } from '../controller/ports.ts';
import { mainBlock } from '../core/alerting/alerts.ts';
import { type ImpactKind, impactOf } from '../core/alerting/impact.ts';
import { failureOf, hasLoneMemberServed, isFullyRecovered } from '../core/alerting/incident.ts';
import type { Message } from '../core/alerting/message.ts';
import { areRequestsFailing } from '../core/alerting/outage.ts';
import { repeatedlySilentMembers } from '../core/alerting/repeated-silences.ts';
import { lossWithOnly } from '../core/data/loss.ts';
import { expectedLossOf, isForecast } from '../core/failover/forecast.ts';
import { unfinishedRestarts } from '../core/model/restarts.ts';
import { activeGroupState, evictionsOf, type State } from '../core/model/state.ts';
import type { NodeCondition } from '../core/model/stored/group.ts';
import { ruleName } from '../core/safety/names.ts';
import { seconds } from '../core/seconds.ts';
import { listMembers } from '../text/affected-members.ts';
import {
  describeData,
  describeImpactNow,
  describeReprieve,
  describeUnserved,
  IMPACT_TEXTS,
  lossHeadline,
  UNREACHED_TEXT,
} from '../text/impact.ts';
import { describeOperation, FAILOVER_PHASES, refreshCommands } from '../text/operations.ts';
import { describeCause, describeOutsiders } from '../text/tick.ts';
import {
  AWAITING_DROPPED_MEMBERS,
  awaitsDroppedMembers,
  INVESTIGATE,
  isRestartingMajority,
  RETIRE,
  replaceSlow,
  SEE_TARGETS,
} from './advisory.ts';
import { departureText, describeLaunchFailure, lossByStop } from './departure-text.ts';
import { crashLoopText, leftDownText, slowStartText } from './member-texts.ts';
import type { MessageText } from './message-parts.ts';
import { idleText, unreadText, unroutedText } from './traffic-texts.ts';

export type MessageInput = Pick<
  TickReport,
  'fleet' | 'atMs' | 'mode' | 'cluster' | 'nodes' | 'symptoms' | 'isScaledToZero' | 'incident'
>;

export const MESSAGE_TEXTS: Readonly<
  Record<Exclude<Message['topic'], 'over'>, (input: MessageInput, message: Message) => MessageText>
> = {
  lost: (input, message) => {
    const { cluster, nodes } = input;
    const quorate = describeResponse(input, message);
    if (cluster.isStalled === true) {
      const stalled = nodes.filter(({ suspicion }) => suspicion !== null);
      const isEveryMember = cluster.core.length === 0;
      return {
        title: 'quorum lost: the cluster is stalled',
        section: 'stalled-cluster',
        why: [
          isEveryMember
            ? 'all members respond and all are waiting'
            : `${stalled.map(({ instanceId }) => instanceId).join(', ')} respond but are waiting, in a deadlock or for a shared dependency`,
        ],
        users: 'requests hang',
        besides: 'the members still hold their data',
        quorate,
      };
    }
    const unhealthy = nodes.filter(({ instanceId }) => !cluster.core.includes(instanceId));
    const why = [
      cluster.because,
      ...describeLaunchFailure(message.state.summary),
      ...unhealthy.map(({ instanceId }) => describeMemberStatus(input, instanceId)),
    ];
    const isRepairable = message.state.summary?.isRepairable === true;
    if (cluster.condition === 'Split') {
      return {
        title: 'split-brain: no side has quorum',
        section: 'split-brain',
        why,
        users: 'each side serves its own copy of the data',
        besides: 'sessions differ between requests',
        quorate,
      };
    }
    const repairSection = awaitsDroppedMembers(message.state) ? 'dropped-members' : 'missing-members';
    return {
      title: 'quorum lost',
      section: isRestartingMajority(message.state)
        ? 'majority-is-restarted'
        : isRepairable
          ? repairSection
          : 'quorum-lost',
      why,
      users: isRepairable ? 'are served by the remaining members' : 'requests may fail or hang',
      ...(message.state.incident?.loss === undefined && { besides: describeDataAtRisk(input, message.state) }),
      quorate,
    };
  },
  member: (input, message) => ({
    title: `${message.victims[0]} is unhealthy${areRequestsFailing(message.state.summary) ? ' and still affects requests' : ''}${message.victims.length > 1 ? `, like ${message.victims.length - 1} more` : ''}`,
    section: 'unhealthy-member',
    why: message.victims.map((id) => describeMemberStatus(input, id)),
    users: describeUserImpact(input, message.victims, message.state),
    quorate: describeResponse(input, message),
  }),
  blind: ({ cluster }) => ({
    title: IMPACT_TEXTS.blind,
    section: 'blind',
    why: [cluster.because],
    users: 'unknown',
    quorate: 'takes no action until it can see the cluster again',
  }),
  unrouted: (_, { state }) => unroutedText(state),
  idle: ({ cluster }, { state, victims }) => idleText(state, victims, cluster.core),
  unread: ({ atMs }, { state }) => unreadText(state, atMs),
  down: (input, message) => ({
    ...leftDownText(message, (id) => describeMemberStatus(input, id)),
    users: describeUserImpact(input, message.victims, message.state),
  }),
  crashes: (_, { state, victims }) => crashLoopText(state, victims),
  grace: ({ cluster }, { state }) => slowStartText(state, cluster.core.length > 0),
  network: (input) => {
    const severed = input.nodes.filter(({ condition }) => condition === 'Severed');
    return {
      title: IMPACT_TEXTS.network,
      section: 'network-cut',
      why:
        severed.length > 0
          ? severed.map(({ instanceId }) => describeMemberStatus(input, instanceId))
          : ['members respond to only one prober, and their peers cannot reach them'],
      users: 'requests that need data from the other side of the cut wait or fail',
      quorate: 'cannot fix this, because the members on both sides are healthy',
    };
  },
  errors: (input, { state }) => {
    const isHealthy = isFullyRecovered(input, state);
    return {
      title: `${IMPACT_TEXTS.errors}${isHealthy ? ', but the cluster is healthy' : ''}`,
      section: 'load-balancer-errors',
      why: [
        `${input.cluster.because}${isHealthy ? ', so the errors most likely come from the application' : ''}`,
        'only the load balancer counts these errors: the probers see no outage',
      ],
      users: 'requests have failed with a 5xx',
      quorate: isHealthy
        ? 'takes no action, because replacing a member would not help'
        : 'takes no action on these counts',
    };
  },
  backups: () => ({
    title: IMPACT_TEXTS.backups,
    section: 'backups-not-in-sync',
    why: ['members have reported for over 4 min that some partitions lack a backup'],
    users: 'are served, but losing one more member may lose sessions',
    quorate: 'cannot fix this',
  }),
  launch: (input, message) => {
    const ids = affectedBy(message, 'launch');
    return {
      title: IMPACT_TEXTS.launch,
      section: 'missing-members',
      why:
        ids.length === 0
          ? ["no instance has joined within the startup grace: see the group's scaling activities"]
          : ids.map((id) => `${id} did not join the cluster within its startup grace`),
      users: input.cluster.core.length === 0 ? 'no member serves them' : 'are served by the other members',
      quorate: describeResponse(input, message),
    };
  },
  discovery: (input, { victims, state }) => {
    const isOut = victims.every((id) => state.aside.some((each) => each.instanceId === id && each.isOut));
    return {
      title: `${listMembers(victims)} did not find the cluster`,
      section: 'member-runs-alone',
      why: [
        ...victims.map((id) => describeMemberStatus(input, id)),
        "the likely cause is discovery: check the member's join settings, its IAM role and the security groups",
      ],
      users: isOut ? 'are served by the other members' : 'requests that reach it find no session',
      ...(hasLoneMemberServed(state) && { besides: 'it has served users, and how many lost their session is unknown' }),
      quorate: `${isOut ? 'keeps it out of the load balancer until it joins' : 'has not taken it out of the load balancer'}, and replaces its instance if it is still alone after its startup grace`,
    };
  },
  slow: ({ nodes, cluster }, { state }) => {
    const slow = nodes.filter((member) => member.slow !== undefined);
    const isShared = slow.length > 1 && slow.length >= cluster.core.length;
    return {
      title: isShared
        ? 'all members are slow'
        : `slow responses from ${slow.map(({ instanceId }) => instanceId).join(', ')}`,
      section: 'slow-members',
      why: slow.map(({ instanceId, slow: late }) => `${instanceId} took ${late?.tookMs} ms to answer a read`),
      users: 'are served, but slowly',
      quorate: 'does not evict a member for being slow',
      you: replaceSlow(state),
    };
  },
  sessions: (input, message) => {
    const { incident, failover, summary } = message.state;
    const you = { command: 'history', why: 'shows what happened' };
    if (failover?.copyProblem !== undefined) {
      return {
        title: 'traffic was switched without a verified copy of the sessions',
        section: 'unverified-copy',
        why: [failover.copyProblem],
        users: `are served by the ${failover.to} group`,
        besides: 'how many lost their session is unknown',
        quorate: `keeps the ${failover.from} group running if any of its members responds`,
        you,
      };
    }
    const title = incident?.loss === undefined ? 'sessions were lost' : lossHeadline(incident.loss);
    const unserved = describeUnserved(summary);
    // An outage pages only once. While the cluster cannot serve its data, this is that page, so it leads with the outage.
    if (unserved !== null) {
      return {
        title: `${IMPACT_TEXTS.requests}, and ${title}`,
        section: 'requests-are-failing',
        why: [unserved],
        users: 'requests fail',
        quorate: describeResponse(input, message),
      };
    }
    return {
      title,
      section: 'sessions-lost',
      why: [],
      users: 'have to log in again if their session was lost',
      quorate: 'cannot restore them',
      you,
    };
  },
  departure: (_, { state }) => departureText(state),
  refresh: (input, { state: { refreshHold } }) => ({
    title: 'the instance refresh is halted: its new members do not join',
    section: 'instance-refresh-halted',
    why: (refreshHold?.failed ?? []).map((id) => `${describeMemberStatus(input, id)}, and has not joined the cluster`),
    users: 'are served by the old members',
    quorate: 'keeps the refresh suspended, because it would terminate the members that hold the data',
    ...(refreshHold && { aws: refreshCommands(refreshHold) }),
  }),
  rollback: ({ cluster }, { state: { failover } }) => ({
    title: `the ${failover?.path === 'rebuild' ? 'rebuild' : 'failover'} failed`,
    section: 'failover-failed',
    why: [failureOf(failover) ?? ''],
    users: `stay on the ${failover?.from} group: ${cluster.because}`,
    quorate: 'is rolling back its changes',
    you: { command: 'failover --dry-run', why: 'shows what another attempt would do' },
  }),
  paused: ({ atMs }, { pause }) => ({
    title: 'Quorate is still paused',
    section: 'reminders',
    why: [`${pause?.by} paused it ${seconds(atMs - (pause?.atMs ?? atMs))} ago: ${pause?.reason}`],
    users: 'are not protected from a failing member',
    quorate: 'monitors and notifies, but takes no action',
  }),
  retained: ({ atMs }, { state: { retained } }) => ({
    title: `the old ${retained?.side} group is still running`,
    section: 'reminders',
    why: [`the failover ${seconds(atMs - (retained?.sinceMs ?? atMs))} ago could not verify a copy of its sessions`],
    users: 'are served by the new group',
    quorate: `keeps the old group running${retained?.processes.length ? `, with ${retained.processes.join(', ')} suspended,` : ''} until you retire it`,
    you: RETIRE,
  }),
  silences: ({ atMs }, { state }) => ({
    title: `repeated silences of ${repeatedlySilentMembers(state, atMs).join(', ')}`,
    section: 'repeated-silences',
    why: ['probes went unanswered several times in the last minute, as they do during long garbage collections'],
    users: 'some requests may have failed',
    quorate: 'evicts only a member that outlasts its tolerance',
    you: INVESTIGATE,
  }),
  suspended: (_, { state: { still } }) => ({
    title: 'Auto Scaling health checks are still suspended',
    section: 'reminders',
    why: ['Auto Scaling would terminate members that respond and may hold the only copy of data'],
    users: 'may be affected, because Auto Scaling replaces no instance',
    quorate: `resumes ${still?.processes.join(' and ')} when those members are healthy or gone`,
    you: INVESTIGATE,
  }),
  deployment: (_, { state: { following } }) => ({
    title: 'Quorate cannot follow the deployment',
    section: 'reminders',
    why: [following?.doubt ?? ''],
    users: 'are not protected from a failing member',
    quorate: `monitors only ${following?.group}`,
    you: { command: 'status', why: 'then finish the deployment, or remove the old group' },
  }),
  held: (input, { holds, state }) => {
    const ids = holds.flatMap(({ instanceId }) => instanceId ?? []);
    const unhealthyMembers = input.nodes.flatMap(({ instanceId, suspicion }) =>
      (ids.length === 0 ? suspicion !== null : ids.includes(instanceId)) ? instanceId : [],
    );
    return {
      title: `${unhealthyMembers.length === 0 ? 'action' : `eviction of ${unhealthyMembers.length === 1 ? unhealthyMembers[0] : describeUnhealthy(unhealthyMembers)}`} blocked: ${ruleName(mainBlock(holds, state)?.rail ?? '')}`,
      section: 'blocked-actions',
      why: unhealthyMembers.map((id) => describeMemberStatus(input, id)),
      users: describeUserImpact(input, unhealthyMembers, state),
      quorate: describeBlocked(holds, state, input.atMs),
    };
  },
  eviction: (input, { planned, state }) => {
    const evictions = evictionsOf(planned).filter(({ evictedAtMs }) => evictedAtMs === null);
    const ids = evictions.map(({ instanceId }) => instanceId);
    const commands = planned.orders.filter(({ id }) => evictions.some(({ orderId }) => orderId === id));
    // A healthy member is evicted on an operator's request, or if its graceful stop has failed.
    const areUnhealthy = input.nodes.some(
      ({ instanceId, condition }) => !['Healthy', 'Retiring'].includes(condition) && ids.includes(instanceId),
    );
    const who = areUnhealthy ? describeUnhealthy(ids) : ids.join(', ');
    return {
      title: `${verb(input, 'evicting', 'would evict')} ${who}`,
      section: 'progress-messages',
      why: [
        ...evictions.map(({ instanceId: id, because, begunBy }) => {
          if (begunBy === 'retirement') return `${id} did not stop gracefully in time`;
          return because === undefined ? describeMemberStatus(input, id) : `${id} ${because}`;
        }),
        ...commands.map(({ by }) => `${by} requested it`),
      ],
      users: describeUserImpact(input, ids, planned),
      quorate: `is removing it from the cluster and ${state.summary?.restarting ? 'restarting it on its host' : 'replacing its instance'}`,
    };
  },
  restart: (input, { planned, victims }) => ({
    title: `${verb(input, 'restarting', 'would restart')} ${listMembers(victims)}`,
    section: 'progress-messages',
    why: unfinishedRestarts(planned).map(({ instanceId, cause }) => {
      if (cause === 'rebooted')
        return `the host of ${instanceId} rebooted and did not start its service: enable the unit`;
      return cause === 'commanded'
        ? `an operator requested the restart of ${instanceId}`
        : describeMemberStatus(input, instanceId);
    }),
    users: describeUserImpact(input, [], planned),
    quorate: 'starts the service again on the same host, and replaces the instance if that fails',
  }),
  failover: (input, { planned: { failover } }) => ({
    title:
      failover?.path === 'rebuild'
        ? `${verb(input, 'rebuilding', 'would rebuild')} the cluster in place`
        : `${verb(input, 'failing over', 'would fail over')} to the standby group`,
    section: 'progress-messages',
    why: [failover?.because ?? ''],
    users: input.cluster.core.length === 0 ? 'requests fail until it is done' : 'are served',
    besides: `expected loss: ${failover === null ? 'unknown' : expectedLossOf(failover)}`,
    quorate: `is ${FAILOVER_PHASES[failover?.phase ?? 'launch']}`,
  }),
  replacement: (input, { planned: { retirement }, state }) => ({
    ...lossByStop(state),
    title: `${verb(input, 'replacing', 'would replace')} ${retirement?.instanceId} gracefully`,
    section: 'progress-messages',
    why: [retirement?.because ?? ''],
    users: 'are served',
    quorate: 'starts a new instance first, then stops this one',
  }),
  users: (input, message) => {
    const { symptoms, nodes } = input;
    const { state } = message;
    if (state.summary?.areTargetsUnreached === true) {
      return {
        title: UNREACHED_TEXT,
        section: 'targets-unreachable',
        why: [
          "the load balancer's health checks time out on every target",
          `the probers find ${input.cluster.because}`,
        ],
        users: 'requests fail',
        quorate: describeUnreachedResponse(input, message),
        ...(state.failover === null && { you: SEE_TARGETS }),
      };
    }
    const unserved = describeUnserved(state.summary);
    const unhealthyMembers = nodes.filter(({ suspicion }) => suspicion !== null);
    const about = { section: 'requests-are-failing', users: 'requests fail' } as const;
    const failing = impactOf(state.summary, 'requests');
    // An impact that pages nobody is no outage: the load balancer sends no traffic to the members that fail.
    if (failing?.pageAtMs === null) {
      return {
        ...about,
        title: describeImpactNow(failing, state.summary),
        why: ['the application check fails there, although Hazelcast answers'],
        users: 'are served by the other members',
        quorate: 'takes no action, because replacing a member would not help',
      };
    }
    if (unserved !== null || unhealthyMembers.length > 0 || input.cluster.core.length === 0) {
      const causes = [
        unserved ?? [],
        unhealthyMembers.map(({ instanceId }) => describeMemberStatus(input, instanceId)),
      ].flat();
      return {
        ...about,
        title: IMPACT_TEXTS.requests,
        ...(impactOf(state.summary, 'quorum') && { section: 'quorum-lost' as const }),
        ...(unhealthyMembers.length > 0 && {
          users: describeUserImpact(
            input,
            unhealthyMembers.map(({ instanceId }) => instanceId),
            state,
          ),
        }),
        why: causes.length > 0 ? causes : [input.cluster.because],
        quorate: describeResponse(input, message),
      };
    }
    const outsiders = describeOutsiders(state);
    return {
      ...about,
      title:
        outsiders.length === 0
          ? 'requests are failing, but all members are healthy'
          : 'requests are failing; check the members outside the group',
      why: [describeUnexplainedFailures(symptoms, state), ...outsiders],
      quorate: 'takes no action, because replacing a member would not help',
    };
  },
  left: (input) => {
    const unhealthyMembers = input.nodes.filter(({ suspicion }) => suspicion !== null);
    return {
      title: 'requests are failing; resumed Auto Scaling health checks',
      section: 'health-checks-resumed',
      why: [
        'requests have failed on several members for 5 min, and no eviction has helped',
        ...unhealthyMembers.map(({ instanceId }) => describeMemberStatus(input, instanceId)),
      ],
      users: 'requests fail on every unhealthy target',
      quorate: 'resumed Auto Scaling health checks, which will replace every unhealthy target',
    };
  },
  memory: (input, { victims }) => ({
    title: `${listMembers(victims)} is running out of memory`,
    section: 'progress-messages',
    why: victims.map((id) => describeMemberStatus(input, id)),
    users: 'are served',
    quorate: 'will replace it gracefully before it runs out of memory',
  }),
  release: (input, { victims }) => {
    // Heap growth on all members may also be data that users have stored in the cluster.
    const isHeap = input.nodes.some(({ shortage }) => shortage?.of === 'heap');
    return {
      title: isHeap ? 'members are running out of heap' : 'members are running out of memory since the last release',
      section: 'running-out-of-memory',
      why: victims.map((id) => describeMemberStatus(input, id)),
      users: 'are served',
      quorate: `replaces them gracefully, one at a time, ${isHeap ? 'at 85 % heap usage' : 'before they run out'}. That only gains time`,
    };
  },
  short: (input, { state }) => {
    const severed = input.nodes.filter(({ condition }) => condition === 'Severed');
    if (severed.length === 0 && isFullyRecovered(input, state)) {
      return {
        title: `the application fails on ${listMembers(input.symptoms)}`,
        section: 'requests-are-failing',
        why: ['it has failed for 10 min, although every member is healthy'],
        users: 'are served by the others',
        quorate:
          'replaces none of them: it may be the last release. If not, run quorate replace for one member at a time',
      };
    }
    return severed.length > 0
      ? {
          title: 'members cannot reach each other',
          section: 'network-cut',
          why: severed.map(({ instanceId }) => describeMemberStatus(input, instanceId)),
          users: 'requests between these members fail',
          quorate: 'takes no action, because both members are healthy',
        }
      : {
          title: 'a member is missing',
          section: 'missing-members',
          why: [
            `${input.cluster.because}, and no new member has joined for 10 min`,
            ...describeLaunchFailure(state.summary),
          ],
          users: 'are served, but one more failure may cause an outage',
          quorate: 'is waiting for Auto Scaling',
        };
  },
};

/** What a loss of quorum means for the sessions, as long as none is known to be lost. */
const describeDataAtRisk = ({ cluster }: MessageInput, state: State): string => {
  if (lossWithOnly(state, cluster.core) !== null || cluster.core.length === 0)
    return 'sessions that only the missing members hold are lost unless they return';
  const { leavers = [], percent = 0 } = state.summary?.departures ?? {};
  if (percent > 0) return `sessions are lost if ${leavers.join(', ')} is terminated before a new member has joined`;
  return `${describeData(state.incident ?? {})}, but one more failure may lose sessions`;
};

/** During a failover, the block that keeps the old group matters most, because it names the way back. */
const describeUnreachedResponse = (input: MessageInput, message: Message): string => {
  const { state, holds } = message;
  if (state.failover === null) return 'cannot fix this, because replacing a member would not help';
  return holds.length > 0 ? describeBlocked(holds, state, input.atMs) : describeResponse(input, message);
};

const describeUnexplainedFailures = (symptoms: readonly string[], state: State): string => {
  if (symptoms.length > 0) return `the application fails on ${listMembers(symptoms)}, although every member is healthy`;
  return activeGroupState(state).usersFail == null
    ? 'members answer late or only some of the time, without exceeding a tolerance'
    : 'the load balancer reports no healthy target, although every member is healthy';
};

const affectedBy = ({ state }: Message, kind: ImpactKind): readonly string[] =>
  impactOf(state.summary, kind)?.instanceIds ?? [];

/** What Quorate does about an impact, or why it does nothing. */
const describeResponse = ({ atMs, nodes }: MessageInput, { state, holds }: Message): string => {
  const { failover } = state;
  if (failover !== null) {
    const what = failover.path === 'move' ? `failing over to ${failover.to}` : 'rebuilding in place';
    const forecast = isForecast(state, failover) ? `. Expected loss: ${expectedLossOf(failover)}` : '';
    return `is ${what} (${FAILOVER_PHASES[failover.phase]})${forecast}`;
  }
  const restarts = unfinishedRestarts(state).map(({ instanceId }) => instanceId);
  if (restarts.length > 0 && holds.every(({ rail }) => rail === 'I15' || rail === 'I2'))
    return `is restarting ${listMembers(restarts)}`;
  const eviction = evictionsOf(state).findLast(({ evictedAtMs }) => evictedAtMs === null);
  // If the only blocks come from the back-off rule (I16), the eviction is waiting to retry a step, so it is described
  // as in progress and not as blocked.
  const isRetrying = eviction !== undefined && holds.every(({ rail }) => rail === 'I16');
  if (holds.length > 0 && !isRetrying) return describeBlocked(holds, state, atMs);
  if (eviction !== undefined) {
    const failed = eviction.rungs.filter(({ outcome }) => outcome === 'failed');
    const steps = [...new Set(failed.map(({ rung }) => rung))].join(', ');
    const detail = failed[0]?.detail ? ` (${failed[0].detail})` : '';
    const progress = describeOperation({ kind: 'eviction', record: eviction });
    // The progress of a fence already quotes its detail.
    if (failed.length > 0) return `${progress}; failed steps: ${steps}${progress.endsWith(detail) ? '' : detail}`;
    const backOff = mainBlock(holds, state);
    return `${progress}${backOff ? `; ${describeCause(backOff, atMs)}` : ''}`;
  }
  const [suspect, ...others] = state.summary?.suspects ?? [];
  if (suspect !== undefined) {
    const reprieve = describeReprieve(suspect);
    if (reprieve !== null && others.length === 0) return `is ${reprieve}`;
    const left = seconds(Math.max(1, Math.ceil((suspect.ripeAtMs - atMs) / 1_000)) * 1_000);
    return others.length === 0 && impactOf(state.summary, 'quorum') === undefined
      ? `evicts ${suspect.instanceId} in ${left} unless it recovers or a safety rule blocks that`
      : `gives the failing members ${left} to recover`;
  }
  if (nodes.some(({ condition }) => condition === 'Starting')) return 'is waiting for new members to start';
  if (awaitsDroppedMembers(state)) return `is ${AWAITING_DROPPED_MEMBERS}`;
  return activeGroupState(state).seats.some(({ instanceId }) => instanceId === null)
    ? 'is waiting for a new instance'
    : 'has no safe automatic action';
};

const verb = ({ mode }: MessageInput, does: string, would: string): string => (mode === 'act' ? does : would);

const describeUnhealthy = (ids: readonly string[]): string =>
  ids.length === 1 ? `unhealthy member ${ids[0]}` : `${ids.length} unhealthy members`;

/**
 * Describes only the main block; `quorate explain` shows the others. The command that overrides the block is left out
 * here, because it has its own line in the message.
 */
const describeBlocked = (holds: Message['holds'], state: State, nowMs: number): string => {
  const block = mainBlock(holds, state);
  return block === undefined ? 'takes no action' : `is blocked by ${describeCause(block, nowMs)}`;
};

export const describeMemberStatus = ({ nodes }: MessageInput, id: string): string => {
  const member = nodes.find(({ instanceId }) => instanceId === id);
  return member === undefined ? id : `${id} (${member.address}) ${member.because}`;
};

const REQUESTS_HANG = 'requests for its data hang until it leaves the cluster';
/** Ordered by severity, worst first. */
const USER_IMPACTS: readonly (readonly [NodeCondition, string])[] = [
  ['Zombie', REQUESTS_HANG],
  ['Stuck', REQUESTS_HANG],
  ['Ghost', REQUESTS_HANG],
  ['Island', 'requests that reach it see stale or missing sessions'],
];

const describeUserImpact = ({ nodes, symptoms }: MessageInput, ids: readonly string[], state: State): string => {
  const harmful = nodes.filter(({ instanceId }) => ids.includes(instanceId));
  const harm = USER_IMPACTS.find(([worst]) => harmful.some(({ condition }) => condition === worst));
  if (harmful.some(({ isLeftToPeople }) => isLeftToPeople)) return REQUESTS_HANG;
  const others = nodes.filter(({ condition }) => condition === 'Healthy');
  // `usersFail` is absent if the application check has never succeeded. Its path in the fleets file is then probably
  // wrong, so its failures are not taken to mean that users are affected.
  const areServed =
    activeGroupState(state).usersFail === undefined || others.some(({ instanceId }) => !symptoms.includes(instanceId));
  return harm?.[1] ?? (areServed ? 'are served by the other members' : 'requests fail');
};
