/**
 * The cluster is lost or cannot be saved by evictions. A new cluster takes over, or the old one is repaired or rebuilt
 * in place.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { CLUSTER, changeUserData, GROUP, STANDBY } from '../aws/world/world.ts';
import type { Stage } from '../run/stage/stage.ts';
import { DEFAULT_MIX } from '../traffic/clients/clients.ts';
import { isSafe, kills, once } from './evidence.ts';
import { evictedByOperator, heldBesideSuccessors } from './quarantined.ts';
import {
  at,
  type Cast,
  type FleetMember,
  type Played,
  QUORUM_GOAL_MS,
  type Scenario,
  TOTAL_LOSS_GOAL_MS,
} from './scenario.ts';
import { isSettled, isSettledOnceRetired, leftovers, moved } from './standby.ts';
import { lossMeasured } from './stated-loss.ts';

const MAJORITY_OF_THREE = 2;
/** How much longer the wait for a last copy is than the tolerance and the confirmation of the loss. */
const WAIT_EXTRA_MS = 40_000;
/** Covers that wait, boot, session copy, traffic switch, drain, and removal of the old group. */
const FAILOVER_CAP_MS = WAIT_EXTRA_MS + 240_000;

/**
 * Two of three members hang, including the master. The remaining member holds two thirds of the sessions. This base
 * scenario sets no recovery goal, because the goal differs in variants that have a second fault or need no traffic
 * switch.
 */
export const quorumLoss: Scenario = {
  name: 'quorum-loss',
  title: 'Two of three members hang',
  story:
    'Two of three members, including the master, hang with their connections open. The remaining member has no quorum, so eviction is ' +
    'not safe. A new cluster forms, receives the sessions that are still readable, and takes all traffic in one step. Users whose ' +
    'session has a live copy must notice only the delay.',
  evidence: 'silence',
  removesItself: false,
  strikes: 'master',
  victims: MAJORITY_OF_THREE,
  standby: {},
  countsCopies: true,
  cureCapMs: FAILOVER_CAP_MS,
  isOver: isSettled,
  strike: async ({ faults }, { victims }) => await at(all(victims, (id) => faults.hang(id))),
  expect: moved,
};

/**
 * The same fault in a failover that copies the sessions. The survivor's backups are readable only once Hazelcast has
 * dropped the hung members, so the heartbeat timeout is that of the versions whose sessions can be copied.
 */
export const hungFailover: Scenario = { ...quorumLoss, heartbeatS: 60, isOver: isSettledOnceRetired };

export const all = async (
  nodes: readonly FleetMember[],
  strike: (instanceId: string) => Promise<unknown>,
): Promise<void> => {
  await Promise.all(nodes.map(({ instanceId }) => strike(instanceId)));
};

const quorumLossMetaspace: Scenario = {
  ...quorumLoss,
  name: 'quorum-loss-metaspace',
  title: 'Two of three members run out of Metaspace',
  story:
    'Two of three JVMs run out of Metaspace, the cause of the incident. They still send heartbeats, so they stay in the cluster and ' +
    'most requests fail on every server. A new cluster forms, the failed members are killed so that the backups of their sessions ' +
    'become readable, and the sessions are replicated.',
  evidence: 'either',
  strike: async ({ faults }, { victims }) => {
    const full = await Promise.all(victims.map(({ instanceId }) => faults.exhaustMetaspace(instanceId)));
    return Math.min(...full);
  },
};

const FIVE = 5;
const MAJORITY_OF_FIVE = 3;
const SAFE_WITHIN_MS = 30_000;
const POLL_EVERY_MS = 100;
/**
 * The lab's few sessions have new backups within a second, which is between two ticks. Quorate cannot tell crashes at
 * that pace from crashes that lose data, and pages for both (docs/notifications.md#session-loss).
 */
const STAYS_SAFE_MS = 5_000;

/** Kills the members in sequence, each once the previous member's data has been re-replicated. */
const killInTurn = async (stage: Stage, { victims, peers }: Cast): Promise<Readonly<Record<string, number>>> => {
  const beganAtMs: Record<string, number> = {};
  for (const [index, { instanceId }] of victims.entries()) {
    if (index > 0) {
      await untilSafe(stage, [...victims.slice(index), ...peers]);
      await sleep(STAYS_SAFE_MS);
    }
    beganAtMs[instanceId] = Date.now();
    await stage.faults.killProcess(instanceId);
  }
  return beganAtMs;
};

/** Waits until the members list exactly each other, and each reports that its backups are in sync. */
export const untilSafe = async ({ truth }: Stage, nodes: readonly Pick<FleetMember, 'address'>[]): Promise<void> => {
  const wanted = nodes.map(({ address }) => address).toSorted();
  const deadlineMs = Date.now() + SAFE_WITHIN_MS;
  for (;;) {
    const lists = nodes.map(({ address }) => truth.lists().get(address)?.toSorted().join());
    const isSmaller = lists.every((list) => list === wanted.join());
    if (isSmaller && (await Promise.all(wanted.map(isSafe))).every(Boolean)) return;
    if (Date.now() > deadlineMs) throw new Error('the copies were not made in time');
    await sleep(POLL_EVERY_MS);
  }
};

/** Checks that the standby group is still empty. */
export const notFailedOver = ({ stage }: Played): readonly string[] => [
  ...leftovers(stage),
  ...(stage.routing.now() === GROUP ? [] : ['users were sent away from a cluster that worked']),
];

/** With two backups, each hung member is killed once and started again, and nothing is launched. */
const RESTARTED_IN_PLACE = {
  restarts: true,
  isOver: isSettled,
  expect: (played: Played): readonly string[] => [
    ...notFailedOver(played),
    ...(played.launched.length === 0 ? [] : ['an instance was launched']),
    ...played.victims.flatMap((victim) => once(`${victim.instanceId} killed`, kills({ ...played, victim }).length)),
  ],
} as const;

const { standby: _standby, ...withoutStandby } = quorumLoss;

export const majorityHang: Scenario = {
  ...withoutStandby,
  ...RESTARTED_IN_PLACE,
  name: 'majority-hang',
  title: 'Two of three members hang, and there is no standby group',
  story:
    'Two of three members, including the master, hang. With two backups, the third holds a copy of everything. Quorate ends both, ' +
    'and starts them again on their hosts, one after the other. No user may be logged out.',
  isRecommended: true,
};

const majorityPause: Scenario = {
  ...majorityHang,
  name: 'majority-pause',
  title: 'Two of three members pause for 150 seconds, with two backups',
  story:
    'Two of three members, including the master, pause for longer than the heartbeat timeout. If they woke, they would merge stale ' +
    'entries. Quorate restarts both before that. No update may be lost, and no logout undone.',
  // Without a mix of its own, nobody logs out in a benchmark run. This is about one logout a second.
  load: { mix: { ...DEFAULT_MIX, logout: 0.02 } },
  mayStay: true,
  passes: { afterMs: 150_000, end: async ({ faults }, { victims }) => await all(victims, (id) => faults.resume(id)) },
};

const majorityHangOneBackup = evictedByOperator(heldBesideSuccessors, {
  ...withoutStandby,
  name: 'majority-hang-one-backup',
  title: 'Two of three members hang, and there is only one backup',
  story:
    'Two of three members, including the master, hang. The set-up is the recommended one, but with one backup they hold the only ' +
    'copies of a third of the entries. Quorate must quarantine them instead of restarting them, and state the loss. Once their ' +
    'successors serve, an operator evicts them.',
  isRecommended: true,
  backups: 1,
  sessions: 5_000,
  expect: async (played) => [...notFailedOver(played), ...(await lossMeasured(played.stage))],
});

const quorumLossRepairable: Scenario = {
  ...quorumLoss,
  name: 'quorum-loss-repairable',
  title: 'Three of five members crash, one at a time',
  story:
    'Three of five members crash, each 5 s after backups are in sync again. The remaining two hold every session and serve all ' +
    'requests, but have no quorum. No failover is needed: the missing members are replaced in place, and no user is logged out.',
  evidence: 'fault',
  removesItself: true,
  replaces: true,
  size: FIVE,
  victims: MAJORITY_OF_FIVE,
  strike: killInTurn,
  expect: notFailedOver,
};

const THREE = 3;

export const totalLoss: Scenario = {
  ...quorumLoss,
  name: 'total-loss',
  title: 'All members crash',
  story:
    'All three processes crash at once, and every session is lost. Auto Scaling sees three running instances and does nothing. A new ' +
    'cluster must form and take the traffic without operator action. Users log in again.',
  evidence: 'fault',
  wholeGoalMs: TOTAL_LOSS_GOAL_MS,
  removesItself: true,
  replaces: true,
  victims: THREE,
  // The victims' removal cannot be checked, because no surviving member has a member list that could show it.
  mayStay: true,
  strike: async ({ faults }, { victims }) => await at(all(victims, (id) => faults.killProcess(id))),
};

/**
 * This boot time exceeds the baselines' grace period (controllers.ts) plus the health checks that follow it. In the
 * original incident, each boot took minutes and Auto Scaling interrupted it.
 */
const SLOW_BOOT_MS = 80_000;
const SLOW_CAP_MS = 360_000;
const SLOW_OFF_CAP_S = 360;

/** Slows all future boots in both groups. The current members booted at normal speed. */
const slowBoots = async ({ region }: Stage): Promise<void> => {
  const slow = { BOOT_DELAY_MS: String(SLOW_BOOT_MS) };
  const names = [
    [GROUP, CLUSTER],
    [STANDBY, STANDBY],
  ] as const;
  for (const [group, cluster] of names) {
    const own = { CLUSTER_NAME: cluster, DISCOVER_GROUP: group };
    await changeUserData(region.clients, group, { ...own, ...slow });
  }
};

const totalLossSlowBoot: Scenario = {
  ...totalLoss,
  name: 'total-loss-slow-boot',
  title: 'All members crash, and startup exceeds the health check grace period',
  story:
    'All three processes crash, and a new server needs 80 s to start. Health checks with a shorter grace period terminate every new ' +
    'instance during startup, so the service never recovers. Quorate must give the new cluster time to form.',
  cureCapMs: SLOW_CAP_MS,
  offCapS: SLOW_OFF_CAP_S,
  disturb: slowBoots,
};

const { standby: _, ...inPlace } = totalLoss;

const rebuild: Scenario = {
  ...inPlace,
  name: 'rebuild',
  title: 'All members crash, and there is no standby group',
  story:
    "All three processes crash, and the fleet has no standby group. Quorate replaces the instances in place and suspends Auto Scaling's " +
    'own replacement while the new members start. It restores the original settings once they serve requests.',
  expect: ({ stage, victims, launched }) => [
    ...leftovers(stage),
    ...(launched.length >= victims.length ? [] : [`only ${launched.length} newcomers were launched`]),
  ],
};

/** Slows all future boots in a fleet that has no standby group. */
const slowBootsHere = async ({ region }: Stage): Promise<void> => {
  const slow = { BOOT_DELAY_MS: String(SLOW_BOOT_MS) };
  await changeUserData(region.clients, GROUP, {
    CLUSTER_NAME: CLUSTER,
    DISCOVER_GROUP: GROUP,
    ...slow,
  });
};

/**
 * How long the run continues after Auto Scaling is resumed. In a run in which the health checks were not suspended, all
 * three instances were terminated within 25 s of that point.
 */
const AFTERMATH_MS = 60_000;

const isLongResumed = ({ region }: Stage): boolean => {
  const resumed = region.journal.find({ action: 'ResumeProcesses' }).at(-1);
  return resumed !== undefined && Date.now() - resumed.atMs >= AFTERMATH_MS;
};

const rebuildElb: Scenario = {
  ...rebuild,
  name: 'rebuild-elb',
  title: 'All members crash, with health check type ELB',
  story:
    'All three processes crash, and the fleet has no standby group. A new server needs 80 s to start, longer than the health check ' +
    'grace period. An instance that is marked unhealthy during startup would be replaced later, while in service. The new cluster must ' +
    'survive when Auto Scaling is resumed.',
  cureCapMs: SLOW_CAP_MS,
  offCapS: SLOW_OFF_CAP_S,
  isOver: isLongResumed,
  hasElbChecks: true,
  disturb: slowBootsHere,
};

export const QUORUM: readonly Scenario[] = [
  { ...hungFailover, wholeGoalMs: QUORUM_GOAL_MS + WAIT_EXTRA_MS, whenRecommended: RESTARTED_IN_PLACE },
  majorityHang,
  majorityPause,
  majorityHangOneBackup,
  { ...quorumLossMetaspace, wholeGoalMs: QUORUM_GOAL_MS },
  quorumLossRepairable,
  totalLoss,
  totalLossSlowBoot,
  rebuild,
  rebuildElb,
];
