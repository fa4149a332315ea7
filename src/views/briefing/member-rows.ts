/** The rows of the table (sections.ts) for members that are missing, slow, idle or keep failing. */

import { stallingMembersOf } from '../../core/alerting/culprit.ts';
import { awaitedReads } from '../../core/alerting/member-problems.ts';
import type { Situation } from '../../core/alerting/problem.ts';
import { CRASHES_MAX, repeatedExitsOf } from '../../core/alerting/repeated-exits.ts';
import { repeatedlySilentMembers } from '../../core/alerting/repeated-silences.ts';
import { ALERT_TIMES } from '../../core/alerting/times.ts';
import { EXITS_WINDOW_MS } from '../../core/diagnosis/exits.ts';
import { idleMembers } from '../../core/diagnosis/no-traffic.ts';
import { type OptionalRead, UNREAD_MAX_MS } from '../../core/diagnosis/optional-reads.ts';
import { isSame } from '../../core/model/observed/identity.ts';
import { isConfirmedOut } from '../../core/model/stored/reversible-changes.ts';
import { MERGES_WITHIN_MS } from '../../core/remediation/quarantine/ending.ts';
import { type CrashLoopObstacle, EXITS_MIN } from '../../core/remediation/triggers/crash-loop.ts';
import { minutes, seconds } from '../../core/seconds.ts';
import { shell } from '../../core/shell.ts';
import { listMembers } from '../../text/affected-members.ts';
import { describeBudget } from '../../text/degrading.ts';
import { describeEnding } from '../../text/outside-exits.ts';
import { describeIdleMember } from './activity.ts';
import { causeStepOf, withoutQuorum } from './outage-rows.ts';
import { diagnosesOf, launchFailureOf } from './reasons.ts';
import type { Row } from './row.ts';
import { check } from './row.ts';

export const READ_NAMES: Readonly<Record<OptionalRead, string>> = {
  targets: 'target health',
  impairments: 'instance status and Spot notices',
  counts: "the load balancer's metrics",
};

const CRASH_LOOP_OBSTACLES: Readonly<Record<string, string>> = {
  unconfirmed: 'its host has not confirmed that nobody requested the restarts',
  peer: 'another member has failed too, so the cause may be the release or the data',
  deployment: 'a deployment may be running',
  successor: 'replacing another instance for a crash loop has not helped',
} satisfies Record<CrashLoopObstacle, string>;

const IDLE_STEPS: Readonly<Record<string, string>> = {
  'Pending:Wait': "complete the instance's launch lifecycle hook",
  unregistered: 'register the instance in the target group, unless it was taken out on purpose',
};

const percentOf = (basisPoints: number): string => `${Math.round(basisPoints / 100)} %`;

/**
 * The members whose failure may have kept these from joining, because only a working master admits members. A failure
 * that was over before their instances appeared cannot have, such as the one that they replace.
 */
const failuresBeside = ({ state, group: { nodes }, nowMs }: Situation, alone: readonly string[]): readonly string[] => {
  const appearedAtMs = Math.min(...alone.map((id) => nodes[id]?.firstSeenMs ?? 0));
  return Object.entries(nodes)
    .filter(([id, { hasWorked }]) => hasWorked && !alone.includes(id))
    .filter(([instanceId, { failingSinceMs }]) => {
      const failure = state.incident?.members.find(isSame({ instanceId }));
      if (failure === undefined) return failingSinceMs !== null;
      if (failure.fate === 'sick') return true;
      return failure.fateAtMs >= appearedAtMs && nowMs - failure.fateAtMs < MERGES_WITHIN_MS;
    })
    .map(([id]) => id);
};

export const MEMBERS = {
  'missing-members': (situation, { topic, victims = [], level }) => {
    const step = {
      text: "check the group's scaling activities, the last release and the launch template",
      command: 'doctor',
    };
    if (topic === 'lost') return { ...withoutQuorum(situation), step };
    const why =
      topic === 'short'
        ? [`${situation.summary.because}, and no new member has joined for ${minutes(ALERT_TIMES.missingPageMs)}`]
        : [
            `${victims.length === 0 ? 'no instance has joined' : `${listMembers(victims)} did not join`} within the startup grace`,
          ];
    const title =
      topic === 'short'
        ? 'a member is missing'
        : level === 'quiet'
          ? 'no member has started yet'
          : 'new instances fail to start';
    return { title, why: [...why, ...launchFailureOf(situation)], step, isManual: level !== 'quiet' };
  },
  'member-is-down': (situation, { victims = [] }) => ({
    title: `${listMembers(victims)} ${victims.length === 1 ? 'is' : 'are'} still down`,
    unhealthy: victims,
    why: diagnosesOf(situation, victims),
    idle: 'neither starts nor replaces it',
    step: {
      ...check("read the end of the service's log, then start the service"),
      option: { text: 'if it is down on purpose', command: shell`keep ${victims[0] ?? ''} --for 2h --reason "..."` },
    },
  }),
  'crash-loop': ({ summary }, { victims = [] }) => {
    const obstacle = summary.crashLoops?.find(isSame({ instanceId: victims[0] ?? '' }))?.obstacle;
    return {
      title: `crash loop on ${listMembers(victims)}`,
      why: [
        `the process of ${listMembers(victims)} has ended at least ${EXITS_MIN} times in ${minutes(EXITS_WINDOW_MS)}`,
        `the instance is not replaced: ${CRASH_LOOP_OBSTACLES[obstacle ?? ''] ?? 'a graceful replacement is blocked or has failed'}`,
      ],
      step: check("read the service's log at the time of a crash, and check the last release"),
      isManual: true,
    };
  },
  'slow-starts': ({ state }) => ({
    title: 'new instances are terminated before they have started',
    why: [`${state.failedLaunches?.slowStarts} instances had not joined when their startup grace ended`],
    idle: 'keeps replacing such instances, at growing intervals. With policy.restart, it restarts each one first',
    step: check("read an instance's boot log. If it only needs longer, raise policy.startupGrace"),
  }),
  'member-runs-alone': (situation, { victims = [] }) => {
    const isOut = victims.every((instanceId) =>
      situation.state.aside.some((each) => each.instanceId === instanceId && isConfirmedOut(each)),
    );
    const others = failuresBeside(situation, victims);
    const mayOnlyWait = others.length > 0;
    return {
      title: `${listMembers(victims)} ${mayOnlyWait ? 'started apart from the cluster' : 'did not find the cluster'}`,
      why: [
        ...diagnosesOf(situation, victims),
        ...(mayOnlyWait ? [`the failure of ${listMembers(others)} may have kept it from joining`] : []),
      ],
      idle: `${isOut ? 'keeps it out of the load balancer until it joins' : 'has not taken it out of the load balancer'}, and replaces its instance if it is still alone after its startup grace`,
      step: check(
        mayOnlyWait
          ? "give it time to merge once the other members are healthy. If it stays alone, read the member's log"
          : "look for discovery errors in the member's log, and check its join settings, IAM role and security groups",
      ),
      isManual: true,
    };
  },
  'member-gets-no-traffic': ({ state }, { victims = [] }) => {
    const members = idleMembers(state).filter(({ instanceId }) => victims.includes(instanceId));
    return {
      title: `not recovered: no traffic reaches ${listMembers(victims)}`,
      why: members.map(describeIdleMember),
      idle: 'does not count it as serving',
      step: check(IDLE_STEPS[members[0]?.cause ?? ''] ?? "find out why it fails the load balancer's health check"),
      isManual: true,
    };
  },
  'reads-fail': (situation) => {
    const reads = awaitedReads(situation);
    return {
      title: `cannot read ${reads.map(({ read }) => READ_NAMES[read]).join(' and ')}`,
      why: reads.map(({ read, forMs }) => `every read of ${READ_NAMES[read]} has failed for ${seconds(forMs)}`),
      idle: `waits for a read until it has failed for ${minutes(UNREAD_MAX_MS)}, and then goes on without it`,
      step: {
        text: "check what else calls these AWS APIs in the account, then Quorate's IAM permissions",
        command: 'doctor',
      },
    };
  },
  'backups-not-in-sync': () => ({
    title: 'backups are not in sync',
    why: [`members have reported for over ${minutes(ALERT_TIMES.backupsPageMs)} that some partitions lack a backup`],
    risk: 'one more failure can lose sessions',
    idle: 'cannot fix this',
    step: check("look for failed migrations in the members' logs. Do not deploy, restart or scale in"),
  }),
  'running-out-of-memory': (situation, { topic, victims = [] }) => {
    const { mode, fills = [], fullHeaps } = situation.summary;
    const why = diagnosesOf(
      situation,
      fills.map(({ instanceId }) => instanceId),
    );
    if (topic === 'memory') {
      const step = {
        text: 'replace it before it runs out',
        command: shell`replace ${victims[0] ?? ''} --reason "..."`,
      };
      const idle =
        mode === 'act' ? 'will replace it gracefully before it runs out of memory' : 'only monitoring (shadow mode)';
      return { title: `${listMembers(victims)} is running out of memory`, why, idle, step, isManual: mode !== 'act' };
    }
    const { instanceId, level = 0, successorLevel } = fullHeaps?.tried ?? {};
    if (successorLevel !== undefined) {
      return {
        title: 'members are running out of heap: a replacement has not helped',
        why: [
          `${instanceId} was replaced at ${percentOf(level)} of its heap, and its successor is at ${percentOf(successorLevel)}`,
        ],
        idle: 'replaces no further member for its heap, because a new one gets the same data',
        step: check('add members or heap, or remove data. Look for a map whose entries never expire'),
      };
    }
    // Heap growth on all members may also be data that users have stored in the cluster.
    const isHeap = fullHeaps !== undefined || fills.some(({ of }) => of === 'heap');
    return {
      title: isHeap ? 'members are running out of heap' : 'members are running out of memory since the last release',
      why:
        fullHeaps && why.length === 0
          ? [`the heaps reached ${percentOf(fullHeaps.level)}, and not all have been seen lower since`]
          : why,
      ...(mode === 'act' && { idle: 'replaces them gracefully, one at a time, which only gains time' }),
      step: check('roll the last release back, or add members if the cluster holds more data than before'),
    };
  },
  'repeated-silences': (situation) => {
    const [member] = stallingMembersOf(situation);
    return {
      title: `repeated silences of ${listMembers(repeatedlySilentMembers(situation.state, situation.nowMs))}`,
      why: [
        member
          ? `${member.instanceId} ${describeBudget(member)}`
          : 'probes went unanswered several times in the last minute, as in long garbage collections. Requests wait meanwhile',
      ],
      idle: 'acts only once a member has outlasted its tolerance or spent its failure budget',
      step: member
        ? causeStepOf(member)
        : check('check the garbage collection log and the heap size, and then the CPU and the network'),
      isManual: true,
    };
  },
  'repeated-exits': ({ state }) => {
    const crashes = repeatedExitsOf(state);
    const members = listMembers([...new Set(crashes.map(({ instanceId }) => instanceId))]);
    const endings = [...Map.groupBy(crashes, describeEnding)].map(
      ([how, { length }]) => `${length}${how || ' (cause not logged)'}`,
    );
    return {
      title: `repeated exits of ${members}`,
      why: [
        `processes that nobody stopped have ended ${crashes.length === CRASHES_MAX ? 'at least ' : ''}${crashes.length} times within a day: ${endings.join(', ')}. Requests can fail each time`,
      ],
      idle: 'replaces an instance only for a crash loop, or if its member stays down',
      step: check(
        crashes.some(({ signal }) => signal === 9)
          ? "look for the kernel's out-of-memory killer (journalctl -k) or a watchdog, and compare the heap with the host's memory"
          : "read the unit's journal, and look for the JVM's hs_err file",
      ),
      isManual: true,
    };
  },
  'slow-members': (situation, { victims = [] }) => {
    const [only = '', ...others] = victims;
    const replace = { text: 'if its host is the cause', command: shell`replace ${only} --reason "..."` };
    return {
      title:
        others.length > 0 && victims.length >= situation.group.core.length
          ? 'all members are slow'
          : `slow responses from ${listMembers(victims)}`,
      why: diagnosesOf(situation, victims),
      idle: 'acts only on a single member that is too slow for requests',
      step: {
        ...check(others.length === 0 ? 'look for a hot key or a busy host' : 'look for overload or a slow dependency'),
        ...(others.length === 0 && { option: replace }),
      },
      isManual: true,
    };
  },
} as const satisfies Record<string, Row>;
