/** A member goes bad, and its host does what it is told. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Stage } from '../stage/stage.ts';
import { kills, named, once } from './evidence.ts';
import { at, type Cast, KILL_GOAL_MS, type Played, type Scenario } from './scenario.ts';

const killedMember: Scenario = {
  name: 'killed-member',
  title: 'A member dies',
  story:
    "One API server's process is killed. Its peers see the connection break and drop it within half a second; " +
    'the load balancer goes on sending users to it until its health checks have failed often enough, and nothing replaces it.',
  evidence: 'fault',
  goalMs: KILL_GOAL_MS,
  removesItself: true,
  strikes: 'member',
  strike: async ({ faults }, { victim }) => await at(faults.killProcess(victim.instanceId)),
  expect: (played) => named(played, 'Dead: refuses connections, and no other member lists it'),
};

/** The fault of many scenarios: what differs is what else goes wrong. */
export const hang: Omit<Scenario, 'name' | 'title' | 'story'> = {
  evidence: 'silence',
  removesItself: false,
  strikes: 'member',
  strike: async ({ faults }, { victim }) => await at(faults.hang(victim.instanceId)),
};

const hungMember: Scenario = {
  ...hang,
  name: 'hung-member',
  title: 'A member hangs',
  story:
    "One API server's process stops running but keeps its connections. Its peers wait for it: calls on every server " +
    'fail whenever they need a session that it owns or backs up, until the heart-beat time-out throws it out.',
  goalMs: KILL_GOAL_MS,
  expect: (played) => named(played, 'Zombie: does not answer, but is still a cluster member'),
  // Its peers drop it first. It must still be killed, or it could wake up and merge stale sessions into the cluster.
  whenTuned: { removesItself: true, expect: (played) => once('killed', kills(played).length) },
};

const oneOfTwo: Scenario = {
  ...hungMember,
  name: 'one-of-two',
  title: 'One of two members hangs',
  story:
    'A small fleet has two members, and one of them stops running but keeps its connections. Calls on the other one fail whenever they need ' +
    'it. One is no majority of two; but it does its own work and does not reach the sick one, and neither do two probers. That is enough.',
  isVariant: true,
  size: 2,
};

/** Until Auto Scaling has looked a few times after its processes went on. */
const AFTERMATH_MS = 15_000;

export const isResumed = ({ region }: Stage): boolean => {
  const resumed = region.journal.find({ action: 'ResumeProcesses' }).at(-1);
  return resumed !== undefined && Date.now() - resumed.atMs >= AFTERMATH_MS;
};

/** One member was replaced, and nothing of what was held still is left. */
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
  title: "A member hangs, and Auto Scaling believes the load balancer's health checks",
  story:
    'One member hangs, and the health check of the load balancer fails on every server. Auto Scaling would replace them all, one ' +
    'after the other, the healthy ones as well. Only the one that hangs may go.',
  hasElbChecks: true,
  isOver: isResumed,
  expect: onlyVictimReplaced,
  whenTuned: { removesItself: true },
};

const hungMaster: Scenario = {
  ...hungMember,
  name: 'hung-master',
  title: 'The master hangs',
  story:
    'The oldest member, which alone may remove others, stops running but keeps its connections. No member is left to ' +
    'throw it out until every other member has timed it out by itself; until then calls on every server fail.',
  strikes: 'master',
};

const metaspaceZombie: Scenario = {
  name: 'metaspace-zombie',
  title: "A member runs out of Metaspace: the incident's cause, today",
  story:
    "One server's JVM runs out of Metaspace (PermGen, in the days of the incident). It can serve no user any more, yet " +
    'its heart-beats go on: its peers keep it in the cluster, and with it every session it owns. Waiting does not help.',
  // Measured: under users' load its full collections make it silent; an idle one closes connections instead.
  evidence: 'exhaustion',
  goalMs: KILL_GOAL_MS,
  removesItself: false,
  strikes: 'member',
  strike: async ({ faults }, { victim }) => await faults.exhaustMetaspace(victim.instanceId),
  expect: (played) => named(played, 'Zombie: '),
  // The JVM exits and systemd starts it again, so there is no zombie.
  whenTuned: {
    removesItself: true,
    mayStay: true,
    passes: { afterMs: 0, end: async () => await Promise.resolve() },
    expect: () => [],
  },
};

const stuckMember: Scenario = {
  name: 'stuck-member',
  title: "All of a member's partition threads are stuck",
  story:
    'A deadlock stops every thread that works on the data of one member. It still answers every health probe and sends ' +
    'heart-beats, so its peers keep it for ever; every call that needs its data hangs, on every server. Only a read of a ' +
    'key that it owns, the canary, can tell which member it is.',
  evidence: 'fault',
  goalMs: KILL_GOAL_MS,
  removesItself: false,
  strikes: 'member',
  strike: async ({ faults }, { victim }) =>
    await at(faults.blockPartitionThreads(victim.instanceId, 'all')),
  expect: (played) => named(played, 'Stuck: responds, but partition'),
};

const oneStuckThread: Scenario = {
  ...stuckMember,
  name: 'one-stuck-thread',
  title: "One of a member's partition threads is stuck",
  story:
    'An entry processor that never returns holds one partition thread. The partitions of the other threads are served as ' +
    'if nothing were, so a canary that always asks for the same key may never notice; it has to go round the partitions.',
  evidence: 'partialStall',
  strike: async ({ faults }, { victim }) =>
    await at(faults.blockPartitionThreads(victim.instanceId, 'one')),
};

/** Longer than a cure may take: who waits for its end is too late. */
const LONG_GC_MS = 20_000;

const longGc: Scenario = {
  ...hungMember,
  name: 'long-gc',
  title: 'A member stops for 20 seconds: longer than is tolerated',
  story:
    'A garbage collection stops the whole JVM for 20 s. All the while calls on every server fail. It would come back by ' +
    'itself, but that cannot be known: past the tolerance it is evicted, and no session may be lost.',
  passes: {
    afterMs: LONG_GC_MS,
    end: async ({ faults }, { victim }) => await faults.resume(victim.instanceId),
  },
};

interface Turns {
  readonly stoppedMs: number;
  readonly runsMs: number;
  readonly times: number;
}

/** A fault that comes and goes: the victim stops and runs by turns, until no member is left that could be stopped. */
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
  title: 'A member answers now and then',
  story:
    'A JVM goes from one full collection to the next: it stops for five seconds, runs for one and a half, and stops again. It never is ' +
    'silent for as long as is tolerated, and no call that needs it can count on it. Good answers now and then must not save it.',
  // Two good times can fall into the tolerance; from the last bad look until the next one, a second apart, nothing counts.
  goalMs: KILL_GOAL_MS + 2 * (MOSTLY_STOPPED.runsMs + 1_000),
  strike: stutter(MOSTLY_STOPPED),
  expect: (played) => named(played, 'Zombie: does not answer, but is still a cluster member'),
};

/** Hazelcast sends heart-beats every 5 s; this lets it miss two. */
const ISLAND_HEARTBEAT_S = 10;
const SPLIT_DEADLINE_MS = 60_000;
const LOOK_EVERY_MS = 200;

const island: Scenario = {
  name: 'island',
  title: 'A member lost the cluster and runs on alone',
  story:
    'The network between one member and the others is cut until both sides have given each other up; then it heals. Now ' +
    'there are two clusters behind one load balancer. The lone member answers every probe and acknowledges writes, but ' +
    'it knows only some of the sessions: its users are logged out, and what they write there is lost when it merges back.',
  evidence: 'fault',
  goalMs: KILL_GOAL_MS,
  removesItself: true,
  strikes: 'member',
  heartbeatS: ISLAND_HEARTBEAT_S,
  logsOut: true,
  bringsBack: true,
  misleads: true,
  strike: async (stage, cast) => {
    const { victim, peers } = cast;
    for (const peer of peers) await stage.faults.partition(victim.instanceId, peer.instanceId);
    const deadlineMs = Date.now() + SPLIT_DEADLINE_MS;
    while (!isSplit(stage, cast)) {
      if (Date.now() > deadlineMs)
        throw new Error('the members did not give each other up in time');
      await sleep(LOOK_EVERY_MS);
    }
    const beganAtMs = Date.now();
    for (const peer of peers) await stage.faults.heal(victim.instanceId, peer.instanceId);
    return beganAtMs;
  },
  expect: (played) => named(played, 'Island: runs alone, separately from the cluster'),
};

/** The victim lists itself alone, and no other member lists it. */
const isSplit = ({ truth }: Stage, { victim, peers }: Cast): boolean => {
  const lists = truth.lists();
  const isAlone = lists.get(victim.address)?.join() === victim.address;
  return (
    isAlone && peers.every(({ address }) => lists.get(address)?.includes(victim.address) === false)
  );
};

export const SINGLE_NODE: readonly Scenario[] = [
  killedMember,
  hungMember,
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
