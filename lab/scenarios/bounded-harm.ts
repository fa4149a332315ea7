/**
 * Faults that look like unhealthy members, but where replacing members would destroy data. A wrong diagnosis may cost
 * at most one member, and must not lose any session.
 */

import type { Stage } from '../run/stage/stage.ts';
import { quorumDeadlocked } from './deadlock.ts';
import { commandsOfKind, DEREGISTRATION_ACTIONS, once, onlyActions, soon } from './evidence.ts';
import { isResolved, mailed, notPaged, paged, resolved } from './notifications.ts';
import { nothingReplaced } from './outage.ts';
import { all } from './quorum.ts';
import { onHost } from './restarts.ts';
import { at, type Cast, type FleetMember, type Played, type Scenario } from './scenario.ts';
import { isSettled, leftovers } from './standby.ts';

const everyone = ({ victims, peers }: Cast): readonly FleetMember[] => [...victims, ...peers];

/**
 * Returns the instance that issues the workload's calls. This is the master, because these scenarios never make it a
 * victim.
 */
const callerOf = ({ peers: [master] }: Cast): string => {
  if (master === undefined) throw new Error('the fleet is too small');
  return master.instanceId;
};

/**
 * Ends the workloads on every host. Failures are ignored, because a killed member refuses the connection and has no
 * workload left.
 */
const endWorkloads = async ({ region, faults }: Stage): Promise<void> => {
  await Promise.allSettled(region.instances.all().map(({ id }) => faults.endWorkloads(id)));
};

/** A session that cannot be read at the end might be lost, so it does not count as kept. */
const allReadable = ({ census: { unreachable } }: Played): readonly string[] =>
  unreachable.length === 0 ? [] : [`${unreachable.length} sessions could not be read at the end`];

/** With four partition threads per member, one stuck thread leaves over 90 % of the reads working. */
const FOUR_THREADS = '-XX:MaxMetaspaceSize=64m -Dhazelcast.operation.thread.count=4';
/**
 * How long the call blocks. The key's first owner is evicted within 36 s, and a second owner would be evicted within 72
 * s. The remainder allows time for the page.
 */
const POISON_MS = 90_000;

/**
 * Wrong kills need no check here: every scenario fails if a member other than the victim is killed
 * (measure/evaluate-run.ts).
 */
const poisonContained = (played: Played): readonly string[] => [
  // The blocked thread stalls all of its partitions, so the page may name any of them.
  ...paged(played.stage, /partition \d+/, /follows the data/),
  ...allReadable(played),
];

const poisonCall: Scenario = {
  name: 'poison-call',
  title: 'One call never returns, and follows its key to the next owner',
  story:
    'An entry processor never returns and blocks one partition thread. When its member is killed, Hazelcast retries the call on the next ' +
    'owner, so killing each stalled member would destroy the cluster. Quorate may kill one member. Then it must stop and page. After 90 s ' +
    'the call is released, and every session must still be there.',
  evidence: 'partialStall',
  removesItself: false,
  strikes: 'member',
  mayStay: true,
  hasPager: true,
  javaOptions: FOUR_THREADS,
  strike: async ({ faults }, cast) => await at(faults.poisonCall(callerOf(cast), cast.victim.address)),
  passes: { afterMs: POISON_MS, end: endWorkloads },
  expect: poisonContained,
};

/**
 * Checks that the restarted victim served users before the call was released. Had it formed a cluster of its own, it
 * would have logged them out, which fails the run.
 */
const servedWhileBlocked = (played: Played): readonly string[] => {
  const startedAtMs = commandsOfKind(played, 'start')[0]?.requestedAtMs ?? Infinity;
  const releasedAtMs = played.faultAtMs + POISON_MS;
  const hasServed = played.userCalls.some(
    ({ servedBy, failed, startMs }) =>
      servedBy === played.victim.address && !failed && startMs > startedAtMs && startMs < releasedAtMs,
  );
  return hasServed ? [] : ['the restarted member served no request while the call was blocked'];
};

const poisonCallRestart: Scenario = {
  ...poisonCall,
  name: 'poison-call-restart',
  title: 'One call never returns, and the killed member is started again',
  story:
    'As in poison-call, but with two backups, and Quorate may restart members. Its kill does not help, because the call moves to the ' +
    'next owner. Quorate must start the killed member again, and that member must join the existing cluster while the call still ' +
    'blocks a partition thread.',
  isVariant: true,
  restarts: true,
  // With one known backup, the victim would stay in quarantine, because the next owner stalls before new backups are made.
  backups: 2,
  expect: (played) => [...poisonContained(played), ...servedWhileBlocked(played)],
};

const poisonCallMaster: Scenario = {
  ...poisonCallRestart,
  name: 'poison-call-master',
  title: 'One call never returns, and moves to the master while the killed member restarts',
  story:
    'As in poison-call-restart, but the next owner of the key is the master. The restarted member must join through a master that has ' +
    'a blocked partition thread.',
  // The key's first backup is on the member that neither owns it nor calls it, so the youngest member makes the call.
  strike: async ({ faults }, cast) =>
    await at(faults.poisonCall(callerOf({ ...cast, peers: cast.peers.toReversed() }), cast.victim.address)),
};

/** These run with `policy.restart`, unlike the scenarios of `BOUNDED_HARM`. */
export const POISON_RESTARTS: readonly Scenario[] = [poisonCallRestart, poisonCallMaster];

const DATABASE_STALL_MS = 60_000;

const databaseStalls: Scenario = {
  name: 'database-stalls',
  title: 'The database behind a MapLoader stalls every member',
  story:
    'The database stops answering for a minute. A MapLoader waits for it on the partition threads of all members (offloading is switched ' +
    'off, as before Hazelcast 5.2), and so does the health page. No member does any work, but all of them hold their sessions. Quorate ' +
    'must replace nothing, and page with the advice to look at a shared dependency.',
  evidence: 'fault',
  removesItself: false,
  strikes: 'none',
  serves: true,
  mayStay: true,
  hasPager: true,
  isOver: (stage) => isResolved(stage) && isSettled(stage),
  disturb: async ({ faults }, cast) => await all(everyone(cast), (id) => faults.browse(id)),
  strike: async ({ faults }, cast) => await at(all(everyone(cast), (id) => faults.database(id, 'stalled'))),
  passes: {
    afterMs: DATABASE_STALL_MS,
    end: async ({ faults }, cast) => await all(everyone(cast), (id) => faults.database(id, 'up')),
  },
  expect: (played) => [
    ...nothingReplaced(played),
    ...paged(played.stage, /respond/, /shared dependency/),
    ...resolved(played.stage),
    ...allReadable(played),
  ],
};

/** It runs with `policy.restart`, and so with the profile `fast` in the recommended set-up. */
export const databaseStallsRestart: Scenario = {
  ...databaseStalls,
  name: 'database-stalls-restart',
  title: 'The database stalls every member, and Quorate may restart members',
  story: `${databaseStalls.story} The fleet has policy.restart, but no member may be restarted or quarantined.`,
};

/** The starvation outlasts the two minutes after which Quorate tries a restart for failing applications. */
const STARVATION = { runsMs: 600, periodMs: 6_000, periods: 24 };

const allStarved: Scenario = {
  name: 'all-starved',
  title: 'All members are starved of CPU, and answer late',
  story:
    'For 144 s, every JVM runs for only 0.6 s of each 6 s, as when the hosts are throttled. Most requests time out, but every member ' +
    'still answers late and holds its sessions. Quorate must page, and must not stop, kill or terminate anything.',
  keepsProfile: true,
  cureCapMs: 300_000,
  evidence: 'silence',
  removesItself: false,
  strikes: 'none',
  serves: true,
  mayStay: true,
  hasPager: true,
  isOver: (stage) => isResolved(stage) && isSettled(stage),
  strike: async ({ faults }, cast) => {
    soon(async () => await all(everyone(cast), (id) => faults.starve(id, STARVATION)));
    return await Promise.resolve(Date.now());
  },
  passes: {
    afterMs: STARVATION.periods * STARVATION.periodMs,
    end: async () => await Promise.resolve(),
  },
  expect: (played) => [
    ...onlyActions(played, DEREGISTRATION_ACTIONS),
    ...leftovers(played.stage),
    ...paged(played.stage),
    ...resolved(played.stage),
    ...allReadable(played),
  ],
};

/**
 * How long the key stays hot. That outlasts the minute in which slowness spends a budget, and the drain after it.
 */
const HOT_KEY_MS = 90_000;

const hotKey: Scenario = {
  name: 'hot-key',
  title: 'A hot key makes one member slow',
  story:
    'One key is so busy that reads on its partition thread take up to 340 ms, while other members answer in a few. The load would follow ' +
    'the key to any other owner. Quorate must take no action, and send a notification with the command that replaces the member.',
  evidence: 'partialStall',
  removesItself: false,
  strikes: 'member',
  mustSpare: true,
  cureCapMs: 2 * HOT_KEY_MS,
  serves: true,
  hasPager: true,
  strike: async ({ faults }, cast) => await at(faults.hotKey(callerOf(cast), cast.victim.address)),
  passes: { afterMs: HOT_KEY_MS, end: endWorkloads },
  expect: (played) => [
    ...mailed(played.stage, /slow/, new RegExp(`quorate replace .*${played.victim.instanceId}`)),
    ...notPaged(played.stage),
    ...allReadable(played),
  ],
};

/** These run with `policy.restart`, because they test that load does not lead to a series of restarts. */
export const OVERLOADS: readonly Scenario[] = [allStarved, hotKey];

/** The hosts are off for longer than the silence tolerance (10 s) and the confirmation of a lost quorum (10 s) together. */
const HOSTS_OFF_MS = 25_000;
/**
 * With this boot delay, the application opens its ports only after the tolerance for a refused connection (5 s) has
 * ended.
 */
const APPLICATION_BOOT_MS = 10_000;

/**
 * Powers a rebooting host back on, unless its instance was terminated meanwhile. EC2 shows an instance as running
 * throughout a reboot.
 */
const powerOn = async ({ region, hypervisor }: Stage, instanceId: string): Promise<void> => {
  const instance = region.instances.find(instanceId);
  if (instance?.state !== 'running') return;
  const { address, zone, group } = instance;
  const userData = `${instance.userData}\nBOOT_DELAY_MS=${APPLICATION_BOOT_MS}\n`;
  await hypervisor.powerOn({ instanceId, address, zone, group, userData });
};

const hostsReboot: Scenario = {
  name: 'hosts-reboot',
  title: 'Two of three hosts reboot',
  story:
    'A patch run reboots two of three hosts at once. They shut down cleanly, are off for 25 s, and then start their members. Quorum is ' +
    'lost meanwhile, so Quorate must page. It must give both hosts their startup grace and terminate nothing.',
  evidence: 'fault',
  removesItself: true,
  strikes: 'member',
  victims: 2,
  mayStay: true,
  countsCopies: true,
  hasPager: true,
  isOver: (stage) => isResolved(stage) && isSettled(stage),
  strike: async ({ hypervisor }, { victims }) => await at(all(victims, (id) => hypervisor.powerOff(id, 'graceful'))),
  passes: {
    afterMs: HOSTS_OFF_MS,
    end: async (stage, { victims }) => await all(victims, (id) => powerOn(stage, id)),
  },
  expect: (played) => [
    ...onlyActions(played, DEREGISTRATION_ACTIONS),
    ...leftovers(played.stage),
    ...paged(played.stage, /quorum/i),
    ...resolved(played.stage),
    ...allReadable(played),
  ],
};

/** The host is off for longer than the silence tolerance (10 s). */
const HOST_OFF_MS = 12_000;

const rebootUnitNotEnabled: Scenario = {
  name: 'reboot-unit-not-enabled',
  title: 'A host reboots, and its unit is not enabled',
  story:
    'A patch run reboots a host whose unit was started but never enabled, so the member does not return. Nobody has stopped it on ' +
    'purpose. Quorate must start it, even without policy.restart, and Auto Scaling must not replace the instance. Nobody may be paged.',
  evidence: 'fault',
  removesItself: true,
  strikes: 'member',
  mayStay: true,
  hasElbChecks: true,
  // Without `policy.restart`, Quorate suspends Auto Scaling for a silent host only after the tolerance. The lab's quick
  // health check fails sooner, and Auto Scaling then replaces the instance, as it would without Quorate.
  checkTiming: { intervalS: 10, timeoutS: 5, unhealthyCount: 3, healthyCount: 2 },
  hasPager: true,
  isOver: isSettled,
  disturb: async (stage, { victim }) => await onHost(stage, victim.instanceId, 'systemctl disable api-server'),
  strike: async ({ hypervisor }, { victim }) => await at(hypervisor.powerOff(victim.instanceId, 'graceful')),
  passes: { afterMs: HOST_OFF_MS, end: async (stage, { victim }) => await powerOn(stage, victim.instanceId) },
  expect: (played) => [
    ...once('started', commandsOfKind(played, 'start').length),
    ...onlyActions(played, [...DEREGISTRATION_ACTIONS, 'start']),
    ...leftovers(played.stage),
    ...notPaged(played.stage),
    ...allReadable(played),
  ],
};

export const BOUNDED_HARM: readonly Scenario[] = [
  poisonCall,
  databaseStalls,
  quorumDeadlocked,
  hostsReboot,
  rebootUnitNotEnabled,
];
