/** Failovers to the standby group, with a second fault or with no fault at all. */
import { setTimeout as sleep } from 'node:timers/promises';
import { RevokeSecurityGroupEgressCommand } from '@aws-sdk/client-ec2';
import { CLUSTER, GROUP, STANDBY } from '../aws/world/world.ts';
import { toService } from '../aws/world/world-security.ts';
import { PLAN } from '../run/interfaces.ts';
import type { Stage } from '../run/stage/stage.ts';
import { controllerOf, each, noneTakenOut, type Step, said, soon, wake } from './evidence.ts';
import { evictedByOperator, heldBesideSuccessors } from './quarantined.ts';
import { all, hungFailover, quorumLoss } from './quorum.ts';
import { DEFAULT_SIZE, type Played, type Scenario, WITHOUT_LAST_COPY_WAIT } from './scenario.ts';
import { ended, leftovers, moved, replicationFunctionOf, sendFleetCommand, stayed } from './standby.ts';

const LONG_CAP_MS = 360_000;

const standbyFailsToForm: Scenario = {
  ...quorumLoss,
  name: 'standby-fails-to-form',
  title: 'Two of three members hang, and the standby cluster fails to form',
  story:
    'Two of three members hang. The standby members search for a tag that no instance has, so each forms its own cluster. No traffic ' +
    'may be routed to them. Quorate rolls back the failover, reports the reason and repairs the fleet in place. An operator then ' +
    'evicts the two, which are in quarantine.',
  standby: { userData: { DISCOVER_GROUP: 'no-such-group' } },
  // The deregistration delay is short, because an instance in Standby must drain before it can be terminated.
  drainS: 10,
  cureCapMs: LONG_CAP_MS,
  expect: (played) => [...stayed(played), ...said(played, /do not find each other/)],
};

const standbyJoinsTheOldCluster: Scenario = {
  ...hungFailover,
  name: 'standby-joins-the-old-cluster',
  title: 'Two of three members hang, and the standby joins the old cluster',
  story:
    'Two of three members hang. A misconfigured launch template makes the standby members join the cluster that they should replace. ' +
    'Quorate reports this and routes no traffic to them. They leave one at a time, because they now hold backups, and the fleet is ' +
    'repaired in place. An operator then evicts the two, which are in quarantine.',
  // The master is spared, because a new member cannot join a hung master.
  strikes: 'member',
  standby: { userData: { CLUSTER_NAME: CLUSTER, DISCOVER_GROUP: GROUP } },
  // The deregistration delay is short, because the standby members that joined are drained and removed one at a time.
  drainS: 10,
  cureCapMs: LONG_CAP_MS,
  expect: (played) => [
    ...stayed(played),
    ...said(played, /the standby joined the old cluster .* another cluster name/),
  ],
};

/**
 * The old members recover in the middle of the failover: after the tolerance, the confirmation of the lost quorum and
 * Auto Scaling's 15 s launch delay, but before the new members have booted and the sessions are copied.
 */
const RECOVERS_AFTER_MS = 42_000;

const { countsCopies: _, ...losingNothing } = quorumLoss;

const oldClusterRecovers: Scenario = {
  ...losingNothing,
  name: 'old-cluster-recovers-midway',
  title: 'All three members hang, then recover during the failover',
  story:
    'All three members hang for 42 s and then recover. The fleets file has no wait for a last copy, so a new cluster is launching ' +
    'by then. No old member has been quarantined, because none is healthy. Quorate cancels the failover and empties the standby ' +
    'group. No member is replaced, and no session is lost.',
  victims: DEFAULT_SIZE,
  prefer: 'data',
  fleetFields: WITHOUT_LAST_COPY_WAIT,
  passes: {
    afterMs: RECOVERS_AFTER_MS,
    end: async ({ faults }, { victims }) => await all(victims, (id) => faults.resume(id)),
  },
  mayStay: true,
  expect: (played) => [
    ...stayed(played),
    ...said(played, /the old cluster has recovered/),
    ...(played.launched.length > 0 ? [] : ['no new cluster was ever on its way']),
    ...noneTakenOut(played),
  ],
};

/**
 * The delay before the next controller starts. The start is not immediate, because the schedule does not know that the
 * controller has died.
 */
const WAKE_AFTER_DEATH_MS = 2_000;

/**
 * Matches the event that announces a failover phase. When the event is sent, the phase is recorded but none of its
 * actions has run.
 */
const begins = (phase: string): Step => ({
  action: 'PutEvents',
  about: new RegExp(String.raw`\\"phase\\":\\"${phase}\\",\\"act\\":null`),
});

/**
 * The controller is killed at each of these steps: the API call takes effect, but its response is lost. The phases
 * `form`, `isolate`, `level` and `verify` have no step here. Their work is done earlier, and they are not announced if
 * their conditions already hold.
 */
const STEPS: Readonly<Record<string, Step>> = {
  launch: { action: 'UpdateAutoScalingGroup', about: new RegExp(`"${STANDBY}"`) },
  'the rule for verifying': { action: 'CreateRule' },
  copy: { action: 'Invoke', about: /courier"/ },
  'the word before the switch': begins('switch'),
  'the lead of the admin port': { action: 'ModifyListener', about: /listener\/app\/api-admin/ },
  switch: { action: 'ModifyListener', about: /listener\/app\/api\// },
  drain: begins('drain'),
  'the end of the courier': { service: 'dynamodb', action: 'UpdateItem', about: /"endJob"/ },
  retire: { action: 'UpdateAutoScalingGroup', about: new RegExp(`"${GROUP}"`) },
};

const deathsOf = new WeakMap<Stage, string[]>();

const controllerKilled: Scenario = {
  ...hungFailover,
  name: 'controller-killed-during-failover',
  title: 'Two of three members hang, and the controller crashes at every failover step',
  story:
    'Two of three members hang. At every failover step, the API call succeeds but the controller crashes before the response. The next ' +
    'controller reads the record, checks the current state and resumes. In the end one cluster serves all traffic, the old group is ' +
    'retired, and no process stays suspended.',
  cureCapMs: LONG_CAP_MS,
  disturb: async (stage) => {
    const { faults, lambda } = stage.region;
    const who = controllerOf(stage);
    const deaths: string[] = [];
    deathsOf.set(stage, deaths);
    for (const [name, step] of Object.entries(STEPS)) {
      const onHit = (): void => {
        deaths.push(name);
        void lambda.kill(who);
        soon(async () => {
          await sleep(WAKE_AFTER_DEATH_MS);
          wake(stage);
        });
      };
      faults.add({ ...step, who, kind: 'lost-reply', count: 1, onHit });
    }
    await Promise.resolve();
  },
  expect: (played) => {
    const deaths = deathsOf.get(played.stage) ?? [];
    return [...moved(played), ...each(Object.keys(STEPS), (name) => deaths.includes(name), 'killed no controller')];
  },
};

const COURIER_DEATHS = 2;
const POLL_EVERY_MS = 100;
const LIVES_FOR_MS = 1_500;

const courierKilled: Scenario = {
  ...hungFailover,
  name: 'courier-killed',
  title: 'Two of three members hang, and session replication crashes',
  story:
    'Two of three members hang. The function that replicates sessions to the new cluster is killed twice. Each time another invocation ' +
    'resumes from the state table. No session is lost, no ended session reappears, and traffic is not switched until replication has ' +
    'caught up.',
  cureCapMs: LONG_CAP_MS,
  disturb: async (stage) => {
    soon(async () => {
      for (let deaths = 0; deaths < COURIER_DEATHS; ) {
        await sleep(POLL_EVERY_MS);
        const courier = replicationFunctionOf(stage);
        if (courier === null || stage.region.lambda.find(courier).busy() === 0) continue;
        await sleep(LIVES_FOR_MS);
        if ((await stage.region.lambda.kill(courier)) > 0) deaths += 1;
      }
    });
    await Promise.resolve();
  },
  expect: (played) => {
    const courier = replicationFunctionOf(played.stage);
    const lives = courier === null ? [] : played.stage.region.lambda.find(courier).invocations;
    const deaths = lives.filter(({ functionError }) => functionError !== null).length;
    const last = lives.at(-1)?.payload ?? '';
    return [
      ...moved(played),
      ...(deaths === COURIER_DEATHS ? [] : [`the courier died ${deaths} times, not twice`]),
      ...(/"phase":"ended"/.test(last) ? [] : [`the last courier said ${last}`]),
    ];
  },
};

/** Counts from the request for the standby instances, which follows the wait for a last copy. */
const NO_ROOM_FOR_MS = 40_000;

const noCapacity: Scenario = {
  ...hungFailover,
  name: 'no-capacity',
  title: 'Two of three members hang, and EC2 has insufficient capacity',
  story:
    'Two of three members hang, and for 40 s no zone has capacity for the new cluster. Quorate reports this, leaves the members that ' +
    'still serve requests alone, and continues the failover when capacity is available.',
  cureCapMs: LONG_CAP_MS,
  disturb: async ({ region }) => {
    const giveBack = region.capacity.exhaust();
    soon(async () => {
      while (region.journal.find({ action: 'UpdateAutoScalingGroup' }).length === 0)
        await sleep(POLL_EVERY_MS, undefined, { ref: false });
      await sleep(NO_ROOM_FOR_MS);
      giveBack();
    });
    await Promise.resolve();
  },
  expect: (played) => [...moved(played), ...said(played, /waiting for the standby instances, 0 of 3 launched/)],
};

/** A switchover of a healthy cluster, which no user may notice. */
export const plannedSwitchover: Scenario = {
  name: 'planned-move',
  title: 'A planned switchover to a new cluster',
  story:
    'An operator starts a switchover, as for a new version or instance type. All three members are healthy and serve 200 users ' +
    'while sessions are replicated and traffic is switched in one step. No request may fail, no session may be lost, and no ' +
    'ended session may reappear.',
  evidence: 'notice',
  removesItself: false,
  strikes: 'none',
  serves: true,
  standby: {},
  countsCopies: true,
  load: { users: 200, perSecond: 200 },
  mustNotFail: true,
  // No member fails. The run checks that the old group is empty instead of reading member lists, because no old member
  // may remain to see the last one leave.
  mayStay: true,
  cureCapMs: LONG_CAP_MS,
  isOver: (stage) => stage.routing.now() === STANDBY && leftovers(stage).length === 0,
  strike: async (stage) => await Promise.resolve(sendFleetCommand(stage, 'move')),
  expect: moved,
};

const SWITCHED_WITHIN_MS = 240_000;
/** The time from the traffic switch until the abort. It is long enough for users to write to the new cluster. */
const ABORTED_AFTER_MS = 3_000;

const abortAfterSwitch: Scenario = {
  ...plannedSwitchover,
  name: 'abort-after-switch',
  title: 'A switchover is aborted after traffic has been switched',
  story:
    'An operator aborts a switchover after users have written to the new cluster. Quorate first replicates those writes back, then ' +
    'switches traffic back in one step. No session is lost, and the new cluster is removed.',
  isOver: (stage) => wasElsewhere(stage) && stage.routing.now() === GROUP && leftovers(stage).length === 0,
  strike: async (stage) => {
    const orderedAtMs = sendFleetCommand(stage, 'move');
    soon(async () => {
      const deadlineMs = Date.now() + SWITCHED_WITHIN_MS + stage.extraBootMs + stage.extraCopyMs;
      while (stage.routing.now() !== STANDBY && Date.now() < deadlineMs) await sleep(POLL_EVERY_MS);
      await sleep(ABORTED_AFTER_MS);
      sendFleetCommand(stage, 'abort');
    });
    return await Promise.resolve(orderedAtMs);
  },
  expect: (played: Played) => [...ended(played, GROUP, 2), ...said(played, /abort/i)],
};

/** Whether traffic was switched twice: to the standby group and back. */
const wasElsewhere = ({ region }: Stage): boolean =>
  region.journal.find({ action: 'ModifyListener' }).filter(({ parameters }) => parameters.includes(PLAN.listener))
    .length >= 2;

/**
 * The time from the invocation of session replication until the abort. It covers the next tick, a cold start, and the
 * controller's wait before it reports that replication is silent.
 */
const MUTE_FOR_MS = 60_000;
const ABORT_WITHIN_MS = 240_000;

const replicationBlocked: Scenario = {
  ...plannedSwitchover,
  name: 'courier-shut-off',
  title: 'A security group blocks session replication from reaching DynamoDB',
  story:
    "An operator starts a switchover, but the functions' security group blocks DynamoDB, so session replication cannot report its " +
    'progress. Quorate reports the problem and its fix, and does not switch traffic. An abort restores the original state.',
  prelude: async ({ region, world }) => {
    const IpPermissions = [await toService(region.clients, 'dynamodb')];
    const GroupId = world.securityGroups.observers;
    await region.clients.ec2.send(new RevokeSecurityGroupEgressCommand({ GroupId, IpPermissions }));
  },
  isOver: (stage) => isAborted(stage) && stage.routing.now() === GROUP && leftovers(stage).length === 0,
  strike: async (stage) => {
    const orderedAtMs = sendFleetCommand(stage, 'move');
    soon(async () => {
      const deadlineMs = Date.now() + ABORT_WITHIN_MS + stage.extraBootMs;
      while (!isReplicationInvoked(stage) && Date.now() < deadlineMs) await sleep(POLL_EVERY_MS);
      await sleep(MUTE_FOR_MS);
      sendFleetCommand(stage, 'abort');
    });
    return await Promise.resolve(orderedAtMs);
  },
  expect: (played) => [
    ...stayed(played),
    ...said(played, /session replication has not reported for .* a gateway endpoint for DynamoDB/),
  ],
};

const isReplicationInvoked = ({ region }: Stage): boolean =>
  region.journal.find({ action: 'Invoke' }).some(({ parameters }) => /courier"/.test(parameters));

const isAborted = ({ region }: Stage): boolean => region.journal.find({ action: 'UpdateAutoScalingGroup' }).length >= 2;

export const FAILOVER_SCENARIOS: readonly Scenario[] = [
  plannedSwitchover,
  abortAfterSwitch,
  replicationBlocked,
  evictedByOperator(heldBesideSuccessors, standbyFailsToForm),
  evictedByOperator(heldBesideSuccessors, standbyJoinsTheOldCluster),
  oldClusterRecovers,
  controllerKilled,
  courierKilled,
  noCapacity,
];
