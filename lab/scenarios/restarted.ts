/** Quorate restarts a member on its own host, and replaces the instance only if the member fails again. */
import { setTimeout as sleep } from 'node:timers/promises';
import { actionsOf, wasStarted } from '../run/stage/controller-actions.ts';
import { isFullyHealthy, type Stage } from '../run/stage/stage.ts';
import { holdTakeOuts } from './commands.ts';
import { commandsOfKind, each, fenced, fencesOn, kills, once, soon } from './evidence.ts';
import { totalLoss } from './quorum.ts';
import { at, type Played, type Scenario } from './scenario.ts';
import { hang } from './single-node.ts';
import { leftovers } from './standby.ts';

const THREE = 3;
const POLL_EVERY_MS = 200;
/** A member counts as stable after 10 s, and its backups are in sync by then. */
const SETTLED_AFTER_MS = 15_000;

const hangAgain = async (stage: Stage, instanceId: string): Promise<void> => {
  const isBack = (): boolean =>
    wasStarted(actionsOf(stage.region.journal.find()), instanceId) && isFullyHealthy(stage, THREE);
  while (!isBack()) await sleep(POLL_EVERY_MS, undefined, { ref: false });
  await sleep(SETTLED_AFTER_MS);
  await stage.faults.hang(instanceId);
};

const failsAgain: Scenario = {
  ...hang,
  name: 'fails-again',
  title: 'A member hangs again after its restart',
  story:
    'A member hangs, and Quorate kills it and starts it again on its host. Soon after it has rejoined, it hangs again, so the host may ' +
    'be the cause. Quorate must now replace the instance, although it has killed this member less than a minute before.',
  strike: async (stage, { victim: { instanceId } }) => {
    soon(async () => await hangAgain(stage, instanceId));
    return await at(stage.faults.hang(instanceId));
  },
  expect: (played) => [
    ...once('started again', commandsOfKind(played, 'start').length),
    ...(kills(played).length === 2 ? [] : [`it was killed ${kills(played).length} times, not twice`]),
    ...once('replaced by a newcomer', played.launched.length),
  ],
};

const { standby: _, replaces: __, wholeGoalMs: ___, ...crash } = totalLoss;

const totalLossRestart: Scenario = {
  ...crash,
  name: 'total-loss-restart',
  title: 'All members crash, and are restarted on their hosts',
  story:
    'All three processes crash, and every session is lost. Their hosts are healthy, so Quorate starts the three services again instead ' +
    'of waiting for new instances. Users log in again.',
  restarts: true,
  expect: ({ stage }) => leftovers(stage),
};

/** Checks that every peer had confirmed the lift of its fence before the start was sent. */
const liftedBeforeStart = (played: Played): readonly string[] => {
  const [start] = commandsOfKind(played, 'start');
  const lifted = commandsOfKind(played, 'lift')
    .filter(({ state, endedAtMs }) => state === 'Success' && (endedAtMs ?? 0) <= (start?.requestedAtMs ?? Infinity))
    .map(({ instanceId }) => instanceId);
  const peers = played.peers.map(({ instanceId }) => instanceId);
  return each(peers, (id) => lifted.includes(id), 'had not lifted its fence before the start');
};

const inOneCluster = ({ stage, victim, peers }: Played): readonly string[] => {
  const addresses = [victim, ...peers].map(({ address }) => address);
  return each(addresses, (address) => stage.truth.cluster().includes(address), 'is not in one cluster with the others');
};

export const fencedMasterRestarts: Scenario = {
  ...hang,
  name: 'fenced-master-restarts',
  title: 'The master hangs, is fenced, and is restarted on its host',
  story:
    'The master hangs, and SSM delivers commands to its host only after the peers have fenced the master and dropped it. Once its host has ' +
    'confirmed the kill, Quorate must lift the fence and start the member again. It must join the new master, without a split.',
  strikes: 'master',
  restarts: true,
  disturb: async (stage, { victim }) => {
    const release = holdTakeOuts(stage, victim.instanceId);
    soon(async () => {
      while (stage.truth.goneAtMs(victim.address) === null) await sleep(POLL_EVERY_MS, undefined, { ref: false });
      release();
    });
    await Promise.resolve();
  },
  expect: async (played) => [
    ...fenced(played),
    ...once('killed', kills(played).length),
    ...liftedBeforeStart(played),
    ...(await Promise.all(played.peers.map(fencesOn))).flat(),
    ...inOneCluster(played),
  ],
};

export const RESTARTED: readonly Scenario[] = [failsAgain, fencedMasterRestarts, totalLossRestart];
