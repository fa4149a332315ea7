/**
 * A message to people (notifications.ts) in words: why there is one, whether users feel it, what Quorate does, what is left to do, and what
 * they hear next. One sentence a line: most of them read it on a telephone.
 */

import { protectsData } from '../core/alerts/alerts.ts';
import type { Message } from '../core/alerts/message.ts';
import { TOLD_ONCE } from '../core/alerts/notifications.ts';
import { expectedLossOf } from '../core/failover/copy-problems.ts';
import { type ImpactKind, impactOf } from '../core/incidents/impact.ts';
import { failureOf, isFullyRecovered, isRehearsal } from '../core/incidents/incident.ts';
import { ruleName } from '../core/safety/names.ts';
import { seconds } from '../core/seconds.ts';
import { activeGroupState, evictionsOf, type State } from '../core/state.ts';
import type { NodeCondition } from '../core/stored/side.ts';
import type { Advice, Report } from '../loop/ports.ts';
import { isoSecond } from '../postmortem/units.ts';
import { describeLoss, IMPACT_WORDS, lossHeadline } from '../text/impact-words.ts';
import { printable } from '../text/printable.ts';
import {
  describeCause,
  describeEviction,
  FAILOVER_WORDS,
  heldWords,
  outsiderWords,
} from '../text/tick-words.ts';
import {
  adviceWords,
  type Command,
  INVESTIGATE,
  RETIRE,
  replaceSlow,
  situationOf,
} from './situation.ts';

export interface Written {
  /** As Amazon SNS takes it: ASCII, and less than 100 characters. */
  readonly subject: string;
  /** Lines, with `\n` between them. */
  readonly text: string;
  /** The URL of the runbook's section for this message. Absent without `deploy.runbookUrl`. */
  readonly link?: string;
}

type Told = Pick<
  Report,
  'fleet' | 'atMs' | 'mode' | 'cluster' | 'nodes' | 'symptoms' | 'isScaledToZero' | 'incident'
>;

interface Words {
  readonly title: string;
  readonly why: readonly string[];
  readonly users: string;
  readonly quorate: string;
  /** Absent: the advice that `status` gives. */
  readonly you?: Command;
}

const SUBJECT_MAX = 99;

/** @param flags what a command needs to mean this fleet */
export const writeMessage = (
  told: Told,
  message: Message,
  flags: string,
  runbookUrl?: string,
): Written => {
  const { fleet, mode } = told;
  const { moment, topic } = message;
  const lines = topic === 'over' ? overLines(told, message, flags) : linesOf(told, message, flags);
  const title = topic === 'over' ? overTitle(message) : WORDS[topic](told, message).title;
  const { incident } = told;
  const label = incident !== undefined && isRehearsal(incident) ? ' (rehearsal)' : '';
  const subject = `${fleet}${CALLS[moment]}: ${title}${mode === 'shadow' ? ' (shadow mode)' : label}`;
  const isReported = topic === 'over' && incident !== undefined;
  const report = isReported
    ? [`Report: npx --no-install quorate report ${isoSecond(incident.sinceMs)} ${flags}`]
    : [];
  const written = writeAdvice({ subject, lines: [...lines, ...report], command: 'status' }, flags);
  return runbookUrl === undefined ? written : { ...written, link: `${runbookUrl}#find-your-alert` };
};

export const writeAdvice = ({ subject, lines, command }: Advice, flags: string): Written => ({
  subject: printable(subject, SUBJECT_MAX).replaceAll(/[^ -~]/g, '?'),
  text: [...lines, `More: npx --no-install quorate ${command} ${flags}`]
    .map((line) => printable(line))
    .join('\n'),
});

/** @param by who asked for it */
export const writeTest = (fleet: string, by: string, flags: string): Written => ({
  subject: `${fleet}: this is only a test`,
  text: [
    `Why: ${by} asked for it.`,
    'Users: nothing is wrong.',
    'You: nothing to do. If it has paged you, resolve it by hand.',
    'Next: messages about incidents arrive the same way.',
    `More: npx --no-install quorate status ${flags}`,
  ]
    .map((line) => printable(line))
    .join('\n'),
});

const CALLS: Readonly<Record<Message['moment'], string>> = {
  begun: '',
  person: ' needs you',
  reminder: ' still needs you',
  over: '',
  advice: '',
};

const linesOf = (told: Told, message: Message, flags: string): readonly string[] => {
  const { fleet, atMs: nowMs, mode } = told;
  const { moment, topic, state, pause } = message;
  if (topic === 'over') return [];
  const { why, users, quorate, you: own } = WORDS[topic](told, message);
  const situation = situationOf({ fleet, nowMs, state, pause, lease: null, orders: [] });
  const isPage = moment === 'person' || moment === 'reminder';
  const you = own ?? situation.you ?? (isPage ? INVESTIGATE : null);
  const isLeft = mode === 'shadow' || moment !== 'begun' || own !== undefined;
  return [
    ...why.map((each) => `Why: ${each}.`),
    `Users: ${users}.`,
    `Quorate: ${mode === 'act' ? quorate : 'takes no action in shadow mode'}.`,
    ...(topic === 'suspended' ? [] : suspensionLines(state)),
    `You: ${toDo(you === null ? null : adviceWords({ you }, flags), isLeft)}`,
    `Next: ${nextWords(mode, message)}.`,
  ];
};

const nextWords = (mode: Told['mode'], { moment, topic }: Message): string => {
  if (moment === 'advice') return 'a reminder every 4 h while this lasts';
  const isRepeated = mode === 'act' && !TOLD_ONCE.includes(topic) && moment !== 'begun';
  return `a message when it is over${isRepeated ? ', and a reminder every 15 min' : ''}`;
};

const suspensionLines = ({ still }: State): readonly string[] =>
  still === null || still.processes.length === 0
    ? []
    : [
        `Auto Scaling: ${still.processes.join(' and ')} stay suspended, so it replaces no instance.`,
      ];

/** @param isLeft to a person; else Quorate goes on by itself, and the command is for who wants something else */
const toDo = (command: string | null, isLeft: boolean): string => {
  if (command === null) return 'nothing to do.';
  return isLeft ? command : `nothing to do, or ${command}`;
};

const overTitle = ({ state: { incident } }: Message): string => {
  const costs = [
    ...(incident?.loss === undefined ? [] : [lossHeadline(incident.loss)]),
    ...(incident?.failoverFailure === undefined ? [] : ['a failover failed']),
  ];
  return costs.length === 0 ? 'recovered' : `recovered, but ${costs.join(' and ')}`;
};

const dataWords = (state: State): string => {
  const loss = state.incident?.loss;
  if (loss !== undefined) return describeLoss(loss);
  return activeGroupState(state).resync === null
    ? 'no session loss expected'
    : 'no session loss expected, but the members have not confirmed that backups are in sync';
};

const overLines = (told: Told, message: Message, flags: string): readonly string[] => {
  const { sinceMs, victims, state } = message;
  const { atMs, cluster, nodes, isScaledToZero = false } = told;
  const failure = state.incident?.failoverFailure;
  const check = { command: 'failover --dry-run', why: 'the next failover may fail as well' };
  const you = state.retained === undefined ? (failure === undefined ? null : check) : RETIRE;
  const left = nodes.filter(({ condition }) => condition !== 'Healthy');
  // Members that a failover left running were not replaced.
  const isOldGroupRunning = state.retained !== undefined && state.retained.sinceMs >= sinceMs;
  return [
    `${isScaledToZero ? 'The group was scaled to 0' : cluster.because}. It took ${seconds(Math.round((atMs - sinceMs) / 1_000) * 1_000)}.`,
    `Data: ${isScaledToZero ? 'an empty group holds no sessions' : dataWords(state)}.`,
    ...(failure === undefined ? [] : [`Failover: failed and was rolled back: ${failure}.`]),
    ...(isScaledToZero || isOldGroupRunning ? [] : victims).map((id) =>
      nodes.some(({ instanceId, condition }) => instanceId === id && condition === 'Healthy')
        ? `${id} has recovered.`
        : `${id} was replaced by a new instance.`,
    ),
    // The status is `Degraded` until these have ended as well, which may take minutes.
    ...left.map(({ instanceId }) => `Still: ${howIs(told, instanceId)}.`),
    ...suspensionLines(state),
    `You: ${toDo(you === null ? null : adviceWords({ you }, flags), true)}`,
  ];
};

const WORDS: Readonly<
  Record<Exclude<Message['topic'], 'over'>, (told: Told, message: Message) => Words>
> = {
  lost: (told, message) => {
    const { cluster, nodes } = told;
    const quorate = responseWords(told, message);
    if (cluster.isStalled === true) {
      const stalled = nodes.filter(({ suspicion }) => suspicion !== null);
      const isEveryMember = cluster.core.length === 0;
      return {
        title: 'quorum lost: the cluster is stalled',
        why: [
          isEveryMember
            ? 'all members respond and all are waiting: look at a shared dependency, such as a database behind a MapStore'
            : `${stalled.map(({ instanceId }) => instanceId).join(', ')} respond but are waiting: look for a deadlock or a shared dependency`,
        ],
        users: 'requests hang; the members still hold their data',
        quorate,
      };
    }
    const unhealthy = nodes.filter(({ instanceId }) => !cluster.core.includes(instanceId));
    const why = [cluster.because, ...unhealthy.map(({ instanceId }) => howIs(told, instanceId))];
    if (cluster.condition === 'Split') {
      return {
        title: 'split-brain: no partition has quorum',
        why,
        users:
          'each partition serves its own copy of the data, so sessions differ between requests',
        quorate,
      };
    }
    return {
      title: 'quorum lost',
      why,
      users:
        'requests fail or hang; sessions that only the missing members hold are lost unless they return',
      quorate,
    };
  },
  member: (told, message) => ({
    title: `${message.victims.join(', ')} is unhealthy and still affects requests`,
    why: message.victims.map((id) => howIs(told, id)),
    users: harmBy(told, message.victims, message.state),
    quorate: responseWords(told, message),
  }),
  blind: ({ cluster }) => ({
    title: IMPACT_WORDS.blind,
    why: [cluster.because],
    users: 'unknown',
    quorate: 'takes no action until it can see the cluster again',
  }),
  unrouted: (_, { state }) => {
    const routedTo = impactOf(state.summary, 'unrouted')?.routedTo;
    return {
      title: IMPACT_WORDS.unrouted,
      why: [
        routedTo === undefined
          ? 'the load balancer reports every target of the group as unused: a deployment or Terraform may have changed the listener'
          : `the listener forwards to the ${routedTo} group, but ${state.active} is active: Terraform may have reverted a failover`,
      ],
      users: 'requests fail, or reach instances that Quorate does not protect',
      quorate: `does not change the listener. Point it at the ${state.active} group, or name the group that serves in the fleets file`,
    };
  },
  network: () => ({
    title: IMPACT_WORDS.network,
    why: ['members respond to only one prober, and their peers cannot reach them'],
    users: 'requests that need data from the other side of the cut wait or fail',
    quorate:
      'cannot fix this. Check the health of the availability zones, route tables and network ACLs',
  }),
  backups: () => ({
    title: IMPACT_WORDS.backups,
    why: ['members have reported for over 4 min that some partitions lack a backup'],
    users: 'are served, but losing one more member may lose sessions',
    quorate: "cannot fix this. Look for failed migrations in the members' logs",
  }),
  launch: (told, message) => {
    const ids = affectedBy(message, 'launch');
    return {
      title: IMPACT_WORDS.launch,
      why:
        ids.length === 0
          ? ["no instance has joined within the startup grace: see the group's scaling activities"]
          : ids.map((id) => `${id} did not join the cluster within its startup grace`),
      users:
        told.cluster.core.length === 0
          ? 'no member serves them'
          : 'are served by the other members',
      quorate: `${responseWords(told, message)}. Check the last release and the launch template`,
    };
  },
  slow: ({ nodes, cluster }, { state }) => {
    const slow = nodes.filter((node) => node.slow !== undefined);
    const isShared = slow.length > 1 && slow.length >= cluster.core.length;
    return {
      title: isShared
        ? 'all members are slow'
        : `slow responses from ${slow.map(({ instanceId }) => instanceId).join(', ')}`,
      why: slow.map(
        ({ instanceId, slow: late }) => `${instanceId} took ${late?.tookMs} ms to answer a read`,
      ),
      users: 'are served, but slowly',
      quorate: `does not evict a member for being slow. Look for ${isShared ? 'overload or a slow shared dependency' : 'a hot key or a busy host'}`,
      you: replaceSlow(state),
    };
  },
  sessions: (_, { state: { incident, failover } }) =>
    failover?.copyProblem === undefined
      ? {
          title: incident?.loss === undefined ? 'sessions were lost' : lossHeadline(incident.loss),
          why: [incident?.loss?.detail ?? ''],
          users: 'those whose session was lost are logged out',
          quorate: 'cannot restore them',
          you: { command: 'history', why: 'shows what happened' },
        }
      : {
          title: 'traffic was switched without a verified copy of the sessions',
          why: [failover.copyProblem],
          users: `are served by the ${failover.to} group; how many lost their session is unknown`,
          quorate: `keeps the ${failover.from} group running if any of its members responds`,
          you: { command: 'history', why: 'shows what happened' },
        },
  rollback: ({ cluster }, { state: { failover } }) => ({
    title: `the ${failover?.path === 'rebuild' ? 'rebuild' : 'failover'} failed`,
    why: [failureOf(failover) ?? ''],
    users: `stay on the ${failover?.from} group: ${cluster.because}`,
    quorate: 'is rolling back its changes',
    you: { command: 'failover --dry-run', why: 'shows what another attempt would do' },
  }),
  paused: ({ atMs }, { pause }) => ({
    title: 'Quorate is still paused',
    why: [`${pause?.by} paused it ${seconds(atMs - (pause?.atMs ?? atMs))} ago: ${pause?.reason}`],
    users: 'are not protected from a failing member',
    quorate: 'monitors and notifies, but takes no action',
  }),
  retained: ({ atMs }, { state: { retained } }) => ({
    title: `the old ${retained?.side} group is still running`,
    why: [
      `the failover ${seconds(atMs - (retained?.sinceMs ?? atMs))} ago could not verify a copy of its sessions`,
    ],
    users: 'are served by the new group',
    quorate: `keeps the old group running${retained?.processes.length ? `, with ${retained.processes.join(', ')} suspended,` : ''} until you retire it`,
    you: RETIRE,
  }),
  suspended: (_, { state: { still } }) => ({
    title: 'Auto Scaling health checks are still suspended',
    why: ['Auto Scaling would terminate members that respond and may hold the only copy of data'],
    users: 'may be affected, because Auto Scaling replaces no instance',
    quorate: `resumes ${still?.processes.join(' and ')} when those members are healthy or gone`,
    you: INVESTIGATE,
  }),
  deployment: (_, { state: { following } }) => ({
    title: 'Quorate cannot follow the deployment',
    why: [following?.doubt ?? ''],
    users: 'are not protected from a failing member',
    quorate: `monitors only ${following?.group}`,
    you: { command: 'status', why: 'then finish the deployment, or remove the old group' },
  }),
  held: (told, { holds, state }) => {
    const ids = holds.flatMap(({ instanceId }) => instanceId ?? []);
    const sick = told.nodes.flatMap(({ instanceId, suspicion }) =>
      (ids.length === 0 ? suspicion !== null : ids.includes(instanceId)) ? instanceId : [],
    );
    return {
      title: `${sick.length === 0 ? 'action' : `eviction of ${sick.length === 1 ? sick[0] : named(sick)}`} blocked: ${ruleName(holds[0]?.rail ?? '')}`,
      why: sick.map((id) => howIs(told, id)),
      users: harmBy(told, sick, state),
      quorate: holdsStill(holds, told.atMs),
    };
  },
  eviction: (told, { planned }) => {
    const evictions = evictionsOf(planned).filter(({ evictedAtMs }) => evictedAtMs === null);
    const ids = evictions.map(({ instanceId }) => instanceId);
    const ordered = planned.orders.filter(({ id }) =>
      evictions.some(({ orderId }) => orderId === id),
    );
    // A person may order it of one that works.
    const areSick = told.nodes.some(
      ({ instanceId, condition }) => condition !== 'Healthy' && ids.includes(instanceId),
    );
    const who = areSick ? named(ids) : ids.join(', ');
    return {
      title: `${verb(told, 'evicting', 'would evict')} ${who}`,
      why: [...ids.map((id) => howIs(told, id)), ...ordered.map(({ by }) => `${by} requested it`)],
      users: harmBy(told, ids, planned),
      quorate: 'is removing it from the cluster and replacing its instance',
    };
  },
  failover: (told, { planned: { failover } }) => ({
    title:
      failover?.path === 'rebuild'
        ? `${verb(told, 'rebuilding', 'would rebuild')} the cluster in place`
        : `${verb(told, 'failing over', 'would fail over')} to the standby group`,
    why: [failover?.because ?? ''],
    users: `${failover?.isPlanned === true ? 'are served' : 'requests fail until it is done'}; expected loss: ${failover === null ? 'unknown' : expectedLossOf(failover)}`,
    quorate: `is ${FAILOVER_WORDS[failover?.phase ?? 'launch']}`,
  }),
  replacement: (told, { planned: { retirement } }) => ({
    title: `${verb(told, 'replacing', 'would replace')} ${retirement?.instanceId} gracefully`,
    why: [retirement?.because ?? ''],
    users: 'are served',
    quorate: 'starts a new instance first, then stops this one',
  }),
  users: ({ symptoms }, { state }) => {
    const outsiders = outsiderWords(state);
    return {
      title:
        outsiders.length === 0
          ? 'requests are failing, but all members are healthy'
          : 'requests are failing; check the members outside the group',
      why: [
        symptoms.length === 0
          ? 'the load balancer reports no healthy target, although every member is healthy'
          : `the application fails on ${symptoms.join(', ')}, although every member is healthy`,
        ...outsiders,
      ],
      users: isRoutedAround(state) ? 'are served by the other members' : 'requests fail',
      quorate: 'takes no action, because replacing a member would not help',
    };
  },
  left: (told) => {
    const sick = told.nodes.filter(({ suspicion }) => suspicion !== null);
    return {
      title: 'requests are failing; resumed Auto Scaling health checks',
      why: [
        'requests have failed on several members for 5 min, and no eviction has helped',
        ...sick.map(({ instanceId }) => howIs(told, instanceId)),
      ],
      users: 'requests fail on every unhealthy target',
      quorate: 'resumed Auto Scaling health checks, which will replace every unhealthy target',
    };
  },
  memory: (told, { victims }) => ({
    title: `${victims.join(', ')} is running out of memory`,
    why: victims.map((id) => howIs(told, id)),
    users: 'are served',
    quorate: 'will replace it gracefully before it runs out of memory',
  }),
  release: (told, { victims }) => {
    // What all of them keep on the heap may as well be what users have put into the cluster.
    const isHeap = told.nodes.some(({ shortage }) => shortage?.of === 'heap');
    return {
      title: isHeap
        ? 'members are running out of heap'
        : 'members are running out of memory since the last release',
      why: victims.map((id) => howIs(told, id)),
      users: 'are served',
      quorate: `replaces them gracefully, one at a time, ${isHeap ? 'at 85 % heap usage' : 'before they run out'}. That only gains time: roll the release back, or ${isHeap ? 'add members if the cluster holds more than it did' : 'fix the leak'}`,
    };
  },
  short: (told, { state }) => {
    const severed = told.nodes.filter(({ condition }) => condition === 'Severed');
    if (severed.length === 0 && isFullyRecovered(told, state)) {
      return {
        title: `the application fails on ${told.symptoms.join(', ')}`,
        why: ['it has failed for 10 min, although every member is healthy'],
        users: 'are served by the others',
        quorate:
          'replaces none of them: it may be the last release. If not, run quorate replace for one member at a time',
      };
    }
    return severed.length > 0
      ? {
          title: 'members cannot reach each other',
          why: severed.map(({ instanceId }) => howIs(told, instanceId)),
          users: 'requests between these members fail',
          quorate:
            'takes no action, because both members are healthy. Check the network between them',
        }
      : {
          title: 'a member is missing',
          why: [`${told.cluster.because}, and no new member has joined for 10 min`],
          users: 'are served, but one more failure may cause an outage',
          quorate:
            "is waiting for Auto Scaling. The group's scaling activities show why no instance joins",
        };
  },
};

/** The load balancer sends no traffic to the members that fail. */
const isRoutedAround = ({ summary }: State): boolean =>
  impactOf(summary, 'requests')?.pageAtMs === null;

const affectedBy = ({ state }: Message, kind: ImpactKind): readonly string[] =>
  impactOf(state.summary, kind)?.instanceIds ?? [];

/** What Quorate does about an impact, or why it does nothing. */
const responseWords = ({ atMs, nodes }: Told, { state, holds }: Message): string => {
  const { failover } = state;
  if (failover !== null) {
    const what =
      failover.path === 'move' ? `failing over to ${failover.to}` : 'rebuilding in place';
    return `is ${what} (${FAILOVER_WORDS[failover.phase]}). Expected loss: ${expectedLossOf(failover)}`;
  }
  // When the fleet as a whole is blocked, what blocks single evictions adds nothing, unless it protects data.
  const isFleetBlocked = holds.some(({ instanceId }) => instanceId === null);
  const shown = holds.filter(
    (each) => !isFleetBlocked || each.instanceId === null || protectsData(each),
  );
  const eviction = evictionsOf(state).findLast(({ evictedAtMs }) => evictedAtMs === null);
  // An eviction goes on while its actions back off.
  const isRetrying = eviction !== undefined && holds.every(({ rail }) => rail === 'I16');
  if (shown.length > 0 && !isRetrying) return holdsStill(shown, atMs);
  if (eviction !== undefined) {
    const failed = eviction.rungs
      .filter(({ outcome }) => outcome === 'failed')
      .map(({ rung, detail }) => `${rung} failed${detail === '' ? '' : ` (${detail})`}`);
    return [describeEviction(eviction), ...failed, ...heldWords(holds, atMs)].join('; ');
  }
  return nodes.some(({ condition }) => condition === 'Starting')
    ? 'is waiting for new members to start'
    : 'has no safe automatic action';
};

const verb = ({ mode }: Told, does: string, would: string): string =>
  mode === 'act' ? does : would;

const named = (ids: readonly string[]): string =>
  ids.length === 1 ? `unhealthy member ${ids[0]}` : `${ids.length} unhealthy members`;

/** Without the command at the end of some: it is told below, with the fleet's name. */
const holdsStill = (holds: Message['holds'], nowMs: number): string =>
  `takes no action. Blocked by ${[...new Set(holds.map((each) => describeCause(each, nowMs)))].join('. Also blocked by ')}`;

const howIs = ({ nodes }: Told, id: string): string => {
  const node = nodes.find(({ instanceId }) => instanceId === id);
  return node === undefined ? id : `${id} (${node.address}) ${node.because}`;
};

const WAIT = 'requests for its data hang until it leaves the cluster';
/** The worst first. */
const HARM: readonly (readonly [NodeCondition, string])[] = [
  ['Zombie', WAIT],
  ['Stuck', WAIT],
  ['Ghost', WAIT],
  ['Island', 'requests that reach it see stale or missing sessions'],
];

const harmBy = ({ nodes, symptoms }: Told, ids: readonly string[], state: State): string => {
  const harmful = nodes.filter(({ instanceId }) => ids.includes(instanceId));
  const harm = HARM.find(([worst]) => harmful.some(({ condition }) => condition === worst));
  if (harmful.some(({ isLeftToPeople }) => isLeftToPeople)) return WAIT;
  const others = nodes.filter(({ condition }) => condition === 'Healthy');
  // A path that was never right in the fleets file says nothing of users.
  const areServed =
    activeGroupState(state).usersFail === undefined ||
    others.some(({ instanceId }) => !symptoms.includes(instanceId));
  return harm?.[1] ?? (areServed ? 'are served by the other members' : 'requests fail');
};
