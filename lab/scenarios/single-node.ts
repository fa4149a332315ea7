/** A member fails, and its host executes commands normally. */
import { setTimeout as sleep } from 'node:timers/promises';
import { actionsOf } from '../run/stage/controller-actions.ts';
import type { Stage } from '../run/stage/stage.ts';
import { commandsOfKind, DEREGISTRATION_ACTIONS, kills, named, once, onlyActions } from './evidence.ts';
import { fullCollection } from './real-gc.ts';
import { at, type Cast, KILL_GOAL_MS, type Played, type Scenario } from './scenario.ts';

export const killedMember: Scenario = {
  name: 'killed-member',
  title: 'A member crashes',
  story:
    "One API server's process is killed. Its connections close, and its peers drop it within half a second. The load balancer routes " +
    'requests to it until it reaches the unhealthy threshold, and nothing replaces it.',
  evidence: 'fault',
  goalMs: KILL_GOAL_MS,
  removesItself: true,
  strikes: 'member',
  restarts: true,
  strike: async ({ faults }, { victim }) => await at(faults.killProcess(victim.instanceId)),
  expect: (played) => named(played, 'Dead: refuses connections, and no other member lists it'),
  // systemd can have the member back before it is diagnosed as dead, and Quorate must not interfere.
  whenJvmExits: { mayStay: true, expect: (played) => onlyActions(played, DEREGISTRATION_ACTIONS) },
};

/** The base fault of many scenarios, which differ in what else fails. */
export const hang: Omit<Scenario, 'name' | 'title' | 'story'> = {
  evidence: 'silence',
  removesItself: false,
  strikes: 'member',
  strike: async ({ faults }, { victim }) => await at(faults.hang(victim.instanceId)),
};

/**
 * Checks that the victim was killed once and never fenced. A fence would hide a kill command that failed to find the
 * member's process.
 */
const killedWithoutFence = (played: Played): readonly string[] => [
  ...once('killed', kills(played).length),
  ...(commandsOfKind(played, 'fence').length === 0 ? [] : ['the peers were asked to fence the victim']),
];

const isKilledEarly = ({ stage }: Played): boolean => {
  const kinds = actionsOf(stage.region.journal.find()).map(({ kind }) => kind);
  return kinds.includes('killIfSilent') && !kinds.includes('kill');
};

/** With the profile `fast`, the host kills the member by the end of its tolerance, so it may never be reported as a zombie. */
const diagnosedAndKilled = (played: Played): readonly string[] =>
  isKilledEarly(played)
    ? killedWithoutFence(played)
    : named(played, 'Zombie: does not answer, but is still a cluster member');

export const hungMember: Scenario = {
  ...hang,
  name: 'hung-member',
  title: 'A member hangs',
  story:
    "One API server's process hangs with its connections open, and its peers wait for it. Until the heartbeat timeout removes it, " +
    'requests on every server fail if they need a session that it owns or backs up.',
  goalMs: KILL_GOAL_MS,
  restarts: true,
  expect: (played) => [
    ...diagnosedAndKilled(played),
    ...(played.stage.host === 'unit' ? [] : killedWithoutFence(played)),
  ],
  // With `--tuned`, the peers drop the member before Quorate acts. The member must still be killed, or it could resume
  // and merge stale sessions into the cluster.
  whenTuned: { removesItself: true, expect: (played) => once('killed', kills(played).length) },
};

const busyHang: Scenario = {
  ...hungMember,
  name: 'busy-hang',
  title: 'A member hangs while it keeps a core busy',
  story:
    'One thread runs a loop that never reaches a safepoint, and all other threads of the JVM wait for it. From outside this looks ' +
    'like a long garbage collection, but it does not end.',
  isVariant: true,
  // Only C2 compiles a loop without safepoints. With the serial collector, it does so by default.
  javaOptions: '-XX:MaxMetaspaceSize=64m -XX:TieredStopAtLevel=4',
  strike: async ({ faults }, { victim }) => await faults.stallSafepoint(victim.instanceId),
};

const oneOfTwo: Scenario = {
  ...hungMember,
  name: 'one-of-two',
  title: 'One of two members hangs',
  story:
    'In a fleet of two members, one hangs with its connections open. Requests on the other member fail whenever they need it. One of ' +
    'two is not a quorum, but that member is healthy, and neither it nor the two probers can reach the hung member. That is enough ' +
    'evidence to evict.',
  isVariant: true,
  size: 2,
};

/**
 * How long the run continues after the Auto Scaling processes are resumed. This covers several Auto Scaling health
 * checks.
 */
const AFTERMATH_MS = 15_000;

export const isResumed = ({ region }: Stage): boolean => {
  const resumed = region.journal.find({ action: 'ResumeProcesses' }).at(-1);
  return resumed !== undefined && Date.now() - resumed.atMs >= AFTERMATH_MS;
};

/** Checks that one member was replaced, and that no suspension remains. */
const onlyVictimReplaced = ({ stage, launched }: Played): readonly string[] => {
  const { scaling, oneOffs } = stage.region;
  const suspended = [...scaling.groups.values()].flatMap((group) => [...group.suspended.keys()]);
  return [
    ...(launched.length === 1 ? [] : [`${launched.length} instances were launched, not one`]),
    ...suspended.map((process) => `${process} is still suspended`),
    ...[...oneOffs.keys()].map((name) => `the schedule ${name} is left`),
  ];
};

const hungMemberElb: Scenario = {
  ...hungMember,
  name: 'hung-member-elb',
  title: 'A member hangs, with health check type ELB',
  story:
    "One member hangs, and the load balancer's health check fails on every server. Auto Scaling would replace them all, including the " +
    'healthy ones. Only the hung member may be replaced.',
  hasElbChecks: true,
  replaces: true,
  isOver: isResumed,
  expect: onlyVictimReplaced,
  whenTuned: { removesItself: true },
};

export const hungMaster: Scenario = {
  ...hungMember,
  name: 'hung-master',
  title: 'The master hangs',
  story:
    'The master, the only member that can remove others, hangs with its connections open. It stays in the cluster until its heartbeat ' +
    'has timed out on every other member. Until then, requests fail on every server.',
  strikes: 'master',
};

export const metaspaceZombie: Scenario = {
  name: 'metaspace-zombie',
  title: 'A member runs out of Metaspace, as in the incident',
  story:
    "One server's JVM runs out of Metaspace (PermGen in the original incident). It cannot serve requests but still sends heartbeats, so " +
    'it stays in the cluster and keeps the sessions that it owns. It does not recover by itself.',
  // In measurements under load, repeated full collections make the member unresponsive. An idle member closes
  // connections instead.
  evidence: 'exhaustion',
  goalMs: KILL_GOAL_MS,
  removesItself: false,
  strikes: 'member',
  restarts: true,
  strike: async ({ faults }, { victim }) => await faults.exhaustMetaspace(victim.instanceId),
  expect: (played) => named(played, 'Zombie: '),
  // A member whose JVM exits never becomes a zombie.
  whenJvmExits: { removesItself: true, mayStay: true, expect: () => [] },
};

export const stuckMember: Scenario = {
  name: 'stuck-member',
  title: "All of a member's partition threads are stuck",
  story:
    'A deadlock blocks all partition threads of one member. It still passes health checks and sends heartbeats, so it stays in the ' +
    'cluster. Requests that need its data hang on every server. Only the canary, a read of a key that the member owns, can identify it.',
  evidence: 'stall',
  goalMs: KILL_GOAL_MS,
  removesItself: false,
  strikes: 'member',
  restarts: true,
  strike: async ({ faults }, { victim }) => await at(faults.blockPartitionThreads(victim.instanceId, 'all')),
  expect: (played) => named(played, 'Stuck: responds, but partition'),
};

const oneStuckThread: Scenario = {
  ...stuckMember,
  name: 'one-stuck-thread',
  title: "One of a member's partition threads is stuck",
  story:
    'An entry processor never returns and blocks one partition thread. The other threads serve their partitions normally, so a canary ' +
    'that always reads the same key could miss it. The canary must rotate through the partitions.',
  evidence: 'partialStall',
  strike: async ({ faults }, { victim }) => await at(faults.blockPartitionThreads(victim.instanceId, 'one')),
};

/** The pause outlasts the remediation goal, so a controller that waits for the collection to end misses that goal. */
const LONG_GC_MS = 20_000;

const longGc: Scenario = {
  ...hungMember,
  ...fullCollection(LONG_GC_MS),
  name: 'long-gc',
  title: 'A member pauses for 20 seconds, longer than the tolerance',
  story:
    'A garbage collection pauses one JVM for 20 s, and requests fail on every server. The member would recover, but Quorate cannot know ' +
    'that and evicts it after the tolerance. No session may be lost.',
  expect: diagnosedAndKilled,
};

interface Turns {
  readonly stoppedMs: number;
  readonly runsMs: number;
  readonly times: number;
}

/** An intermittent fault: the victim alternately stops and runs, until no process is left to stop. */
export const stutter =
  (turns: Turns): Scenario['strike'] =>
  async (stage, cast) =>
    await at(Promise.resolve(void takeTurns(stage, cast, turns)));

const takeTurns = async (
  { faults }: Stage,
  { victim: { instanceId } }: Cast,
  { stoppedMs, runsMs, times }: Turns,
): Promise<void> => {
  for (let n = 0; n < times; n += 1) {
    try {
      await faults.hang(instanceId);
      await sleep(stoppedMs);
      await faults.resume(instanceId);
    } catch {
      return;
    }
    await sleep(runsMs);
  }
};

const MOSTLY_STOPPED = { stoppedMs: 5_000, runsMs: 1_500, times: 30 };

const mostlyStopped: Scenario = {
  ...hang,
  name: 'mostly-stopped',
  title: 'A member responds only intermittently',
  story:
    'A JVM runs back-to-back full garbage collections: it pauses for 5 s and runs for 1.5 s. No single pause exceeds the tolerance, but ' +
    'requests cannot rely on the member. Occasional successful probes must not prevent its eviction.',
  // Up to two periods in which the member runs can fall within the tolerance, and each extends it. Each period gets an
  // extra second, because the time between the last failed probe and the next probe does not count towards the
  // tolerance.
  goalMs: KILL_GOAL_MS + 2 * (MOSTLY_STOPPED.runsMs + 1_000),
  // The instance must be replaced, because the fault would also pause a restarted process.
  replaces: true,
  strike: stutter(MOSTLY_STOPPED),
  expect: (played) => named(played, 'Zombie: does not answer, but is still a cluster member'),
};

/**
 * The heartbeat timeout is short, because the cluster must split before Quorate evicts the isolated member, which it
 * does after 10 s.
 */
const ISLAND_HEARTBEAT_S = 7;
const SPLIT_DEADLINE_MS = 60_000;
const POLL_EVERY_MS = 200;

const island: Scenario = {
  name: 'island',
  title: 'Split-brain: one member forms its own cluster',
  story:
    'One member is partitioned from the others until both sides drop each other, then the network recovers. Two clusters now run behind ' +
    'one load balancer. The lone member passes every probe and accepts writes, but has only some of the sessions. Its users are logged ' +
    'out, and their writes are lost when it merges.',
  evidence: 'fault',
  goalMs: KILL_GOAL_MS,
  removesItself: true,
  strikes: 'member',
  heartbeatS: ISLAND_HEARTBEAT_S,
  javaOptions: '-Dhazelcast.heartbeat.interval.seconds=1',
  logsOut: true,
  bringsBack: true,
  misleads: true,
  strike: async (stage, cast) => {
    const { victim, peers } = cast;
    for (const peer of peers) await stage.faults.partition(victim.instanceId, peer.instanceId);
    const deadlineMs = Date.now() + SPLIT_DEADLINE_MS;
    while (!isSplit(stage, cast)) {
      if (Date.now() > deadlineMs) throw new Error('the members did not give each other up in time');
      await sleep(POLL_EVERY_MS);
    }
    const beganAtMs = Date.now();
    for (const peer of peers) await stage.faults.heal(victim.instanceId, peer.instanceId);
    return beganAtMs;
  },
  expect: (played) => named(played, 'Island: runs alone, separately from the cluster'),
};

/** Whether the victim's member list contains only the victim, and no other member lists it. */
const isSplit = ({ truth }: Stage, { victim, peers }: Cast): boolean => {
  const lists = truth.lists();
  const isAlone = lists.get(victim.address)?.join() === victim.address;
  return isAlone && peers.every(({ address }) => lists.get(address)?.includes(victim.address) === false);
};

export const SINGLE_NODE: readonly Scenario[] = [
  killedMember,
  hungMember,
  busyHang,
  oneOfTwo,
  hungMemberElb,
  hungMaster,
  metaspaceZombie,
  stuckMember,
  oneStuckThread,
  longGc,
  mostlyStopped,
  island,
];
