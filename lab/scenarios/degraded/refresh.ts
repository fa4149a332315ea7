/** An instance refresh brings members that join the cluster, but serve no request. */
import { setTimeout as sleep } from 'node:timers/promises';
import { executeAwsCommand } from '../../aws/cli-commands.ts';
import { changeUserData, GROUP } from '../../aws/world/world.ts';
import { readUserData, type UserData } from '../../hosts/user-data.ts';
import type { Stage } from '../../run/stage/stage.ts';
import {
  cancelCommand,
  nextToLeave,
  oldMembersKept,
  REFRESH,
  refreshEnded,
  refreshEnds,
  startRefresh,
  until,
} from '../departures.ts';
import { soon } from '../evidence.ts';
import { mailed } from '../notifications.ts';
import { DEFAULT_SIZE, type Scenario } from '../scenario.ts';
import { usersServed } from './outcomes.ts';

/** A refresh that waits only for the join and for its warmup takes the next instance within this time after the join. */
const HELD_FOR_MS = 45_000;
const REPAIR_EVERY_MS = 2_000;

/** The operator cancels the refresh with the command from the message, and then repairs the new instances. */
const cancelAndRepair = async (stage: Stage, working: UserData): Promise<void> => {
  const { clients, instances } = stage.region;
  const newcomers = () => instances.all().slice(DEFAULT_SIZE);
  await until(() => newcomers().some(({ address }) => stage.truth.cluster().includes(address)));
  await sleep(HELD_FOR_MS);
  await until(() => cancelCommand(stage) !== undefined);
  await changeUserData(clients, GROUP, working);
  await executeAwsCommand(cancelCommand(stage) ?? '', { ...clients });
  // The repair is repeated, because it does not reach a process that is starting.
  for (;;) {
    await Promise.allSettled(newcomers().map(({ id }) => stage.faults.database(id, 'up')));
    await sleep(REPAIR_EVERY_MS);
  }
};

export const refreshBrokenApplication: Scenario = {
  ...REFRESH,
  name: 'refresh-broken-application',
  title: 'An instance refresh brings members whose application fails',
  story:
    'A new release cannot log in to its database. Its members join the cluster, so the refresh would replace every working server. ' +
    'Quorate must hold the refresh after the first instance, and send the command that cancels it. An operator runs that command, and ' +
    'repairs the new instance.',
  chooseVictims: (stage) => nextToLeave(stage, 1),
  // The page waits for the new member's startup grace period, whose default of 300 s is longer than the run's cap.
  fleetFields: { policy: { startupGrace: '60s' } },
  strike: async (stage, { victim }) => {
    const { clients, instances } = stage.region;
    const working = readUserData(instances.require(victim.instanceId).userData ?? '');
    await changeUserData(clients, GROUP, { ...working, DATABASE: 'DOWN' });
    const startedAtMs = await startRefresh(stage);
    await until(() => instances.all().length > DEFAULT_SIZE);
    soon(async () => await cancelAndRepair(stage, working));
    return { [victim.instanceId]: startedAtMs, [instances.all().at(-1)?.id ?? '']: Date.now() };
  },
  hasFailed: ({ truth }, { peers }) => peers.some(({ address }) => truth.goneAtMs(address) !== null),
  isOver: (stage) => refreshEnds(stage, 'Cancelled'),
  expect: (played) => [
    ...oldMembersKept(played),
    ...mailed(played.stage, /instance refresh/i, /aws autoscaling cancel-instance-refresh/),
    ...refreshEnded(played, 'Cancelled'),
    ...usersServed(played),
  ],
};
