/**
 * Faults that affect users, but that evicting a member would not fix. Quorate must measure the impact and report it.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { RunInstancesCommand } from '@aws-sdk/client-ec2';
import { CLUSTER, changeUserData, GROUP } from '../aws/world/world.ts';
import { untilBackupsCounted } from '../run/stage/backups.ts';
import { isFullyHealthy, type Stage } from '../run/stage/stage.ts';

import { DEREGISTRATION_ACTIONS, onlyActions } from './evidence.ts';
import { isResolved, mailed, paged, resolved } from './notifications.ts';
import { nothingReplaced } from './outage.ts';
import { all, notFailedOver } from './quorum.ts';
import { isDeployed } from './restart-all.ts';
import { onHost } from './restarts.ts';
import { at, type Scenario } from './scenario.ts';
import { hang } from './single-node.ts';
import { isSettled } from './standby.ts';

const SAYS_REQUESTS_FAIL = /Users: .*\bfail\b/;
const SAYS_LOSS = /sessions were lost|session loss is unknown/;

const THREE = 3;
const JOINED_WITHIN_MS = 120_000;
const POLL_EVERY_MS = 200;
/** Covers the longest fault in this file, plus the time until its incident is closed. */
const CURE_CAP_MS = 300_000;

const untilOutsiderIsListed = async (stage: Stage): Promise<void> => {
  const deadlineMs = Date.now() + JOINED_WITHIN_MS + stage.extraBootMs;
  while (stage.truth.cluster().length !== THREE + 1 || !isFullyHealthy(stage, THREE)) {
    if (Date.now() > deadlineMs) throw new Error('the cluster of four did not form in time');
    await sleep(POLL_EVERY_MS);
  }
};

/** Launches a member that joins the cluster, but belongs to no Auto Scaling group and gets no requests from users. */
const addOutsider = async (stage: Stage): Promise<void> => {
  const { launchTemplateId, subnets } = stage.world;
  await stage.region.clients.ec2.send(
    new RunInstancesCommand({
      MinCount: 1,
      MaxCount: 1,
      SubnetId: subnets.a,
      LaunchTemplate: { LaunchTemplateId: launchTemplateId, Version: '$Latest' },
    }),
  );
  await untilOutsiderIsListed(stage);
};

const outsiderOf = ({ region }: Stage): { readonly id: string; readonly address: string } => {
  const outsider = region.instances.all().find(({ group }) => group === null);
  if (outsider === undefined) throw new Error('no instance is outside the group');
  return outsider;
};

/**
 * Restarts the group's members as lite members, which hold no data. The member outside the group then holds all data,
 * and is the oldest member.
 */
const restartAsLite = async (stage: Stage): Promise<void> => {
  const script = 'echo LITE_MEMBER=on >>/run/lab/environment; systemctl restart api-server';
  const inGroup = stage.region.instances.all().filter(({ group }) => group === GROUP);
  await Promise.all(inGroup.map(async ({ id }) => await onHost(stage, id, script)));
  // The lab's last poll of the member lists may predate the restart.
  await sleep(5 * POLL_EVERY_MS);
  await untilOutsiderIsListed(stage);
};

/** The outage lasts longer than 60 s, after which the checks in lab/user-judge require a page. */
const OUTAGE_MS = 70_000;

const liteMembers: Scenario = {
  name: 'lite-members',
  title: 'Lite members lose their data member',
  story:
    'The API servers are lite members, and a member outside their group holds the sessions. It crashes, and is started again after 70 s. ' +
    'Every request fails meanwhile, although all members and health checks of the group are healthy. Quorate must page, and replace nothing.',
  evidence: 'fault',
  removesItself: true,
  strikes: 'master',
  mayStay: true,
  countsCopies: true,
  hasPager: true,
  cureCapMs: CURE_CAP_MS,
  isOver: (stage) => isResolved(stage) && isSettled(stage),
  arrange: async (stage) => {
    await addOutsider(stage);
    await restartAsLite(stage);
  },
  strike: async (stage) => await at(stage.faults.killProcess(outsiderOf(stage).id)),
  passes: {
    afterMs: OUTAGE_MS,
    end: async (stage) => await onHost(stage, outsiderOf(stage).id, 'systemctl start api-server'),
  },
  expect: (played) => [
    ...nothingReplaced(played),
    ...paged(played.stage, SAYS_REQUESTS_FAIL),
    ...resolved(played.stage),
  ],
};

const warmPool: Scenario = {
  name: 'warm-pool',
  title: 'A member outside the group joins and hibernates',
  story:
    "An instance starts its member as one in a warm pool does, takes a quarter of the data, and hibernates. Its peers wait for it until Hazelcast's " +
    'heartbeat timeout of 60 s. Quorate cannot act on it, so it must send a message that names its address, and replace nothing.',
  evidence: 'silence',
  removesItself: false,
  strikes: 'none',
  serves: true,
  mayStay: true,
  heartbeatS: 60,
  cureCapMs: CURE_CAP_MS,
  isOver: isSettled,
  arrange: addOutsider,
  strike: async (stage) => await at(stage.faults.hang(outsiderOf(stage).id)),
  passes: {
    afterMs: OUTAGE_MS,
    end: async (stage) => await stage.faults.killProcess(outsiderOf(stage).id),
  },
  expect: (played) => [
    ...nothingReplaced(played),
    ...mailed(played.stage, SAYS_REQUESTS_FAIL, new RegExp(outsiderOf(played.stage).address)),
  ],
};

const protectedSessions: Scenario = {
  name: 'split-brain-protection',
  title: 'Split-brain protection needs the member that Quorate evicts',
  story:
    'The session map refuses all requests with fewer than three members. One of three hangs and is evicted, and its successor takes 70 s to ' +
    'start. The other two are healthy meanwhile, but every request fails. Quorate must page, and must not fail over.',
  evidence: 'silence',
  removesItself: false,
  strikes: 'member',
  hasPager: true,
  // The scenario needs a standby group, because the fleets file names session maps only for a fleet that has one.
  standby: {},
  javaOptions: `-XX:MaxMetaspaceSize=64m -Dlab.minimumClusterSize=${THREE}`,
  cureCapMs: CURE_CAP_MS,
  isOver: isResolved,
  arrange: async ({ region }) =>
    await changeUserData(region.clients, GROUP, {
      CLUSTER_NAME: CLUSTER,
      DISCOVER_GROUP: GROUP,
      BOOT_DELAY_MS: String(OUTAGE_MS),
    }),
  strike: hang.strike,
  expect: (played) => [...notFailedOver(played), ...paged(played.stage, SAYS_REQUESTS_FAIL), ...resolved(played.stage)],
};

const twoRestarts: Scenario = {
  name: 'two-restarts',
  title: 'Two of five members restart together',
  story:
    'A package update restarts the service on two of five hosts at once. Both are back within seconds, but about a tenth of the sessions ' +
    'had their only two copies on them. Quorate must page that sessions were lost, and replace nothing.',
  evidence: 'fault',
  removesItself: true,
  strikes: 'member',
  size: 5,
  victims: 2,
  mayStay: true,
  countsCopies: true,
  hasPager: true,
  isOver: isSettled,
  // Until the backup count is known, this loss gets only a notification (docs/notifications.md#session-loss).
  prelude: async (stage) => {
    if (isDeployed(stage)) await untilBackupsCounted(stage);
  },
  strike: async (stage, { victims }) =>
    await at(all(victims, (id) => onHost(stage, id, 'systemctl restart api-server'))),
  passes: { afterMs: 5_000, end: async () => await Promise.resolve() },
  expect: (played) => [...onlyActions(played, DEREGISTRATION_ACTIONS), ...paged(played.stage, SAYS_LOSS)],
};

export const IMPACT: readonly Scenario[] = [liteMembers, warmPool, protectedSessions, twoRestarts];
