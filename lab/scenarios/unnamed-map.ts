/** A switchover of a cluster that holds data which the fleets file does not name. */
import { setTimeout as sleep } from 'node:timers/promises';
import { Client } from 'hazelcast-client';
import { CLUSTER, STANDBY } from '../aws/world/world.ts';
import type { Stage } from '../run/stage/stage.ts';
import { soon } from './evidence.ts';
import { plannedSwitchover } from './failover.ts';
import { mailed } from './notifications.ts';
import type { Cast, Scenario } from './scenario.ts';
import { isKept, isSettled, moved, sendFleetCommand } from './standby.ts';
import { type Typed, type } from './typed.ts';

const ORDERS = 50;
const POLL_EVERY_MS = 500;
const UNNAMED = /"orders" \(50 entries\), queue "invoices" \(1 entry\)\./;

/** The problems that the simulated operator found, or `null` until the operator is done. Each run has its own process. */
let found: readonly string[] | null = null;

const withClient = async <T>({ victims }: Cast, use: (client: Client) => Promise<T>): Promise<T> => {
  const client = await Client.newHazelcastClient({
    clusterName: CLUSTER,
    network: { clusterMembers: victims.map(({ address }) => address) },
    properties: { 'hazelcast.logging.level': 'OFF' },
  });
  try {
    return await use(client);
  } finally {
    await client.shutdown();
  }
};

const addData = async (client: Client): Promise<void> => {
  const orders = await client.getMap<string, string>('orders');
  await orders.putAll(Array.from({ length: ORDERS }, (_, n) => [`order-${n}`, 'open']));
  await (await client.getQueue<string>('invoices')).offer('invoice');
  await (await client.getMap<string, string>('cache')).set('page', 'rendered');
  await client.getMap('unused');
};

const namesData = ({ command, stdout }: Typed): readonly string[] =>
  UNNAMED.test(stdout.replaceAll(/\s+/g, ' ')) ? [] : [`${command} does not name exactly the unnamed data`];

const retireOnceKept = async (stage: Stage, cast: Cast, before: readonly Typed[]): Promise<void> => {
  while (!isKept(stage)) await sleep(POLL_EVERY_MS);
  const status = await type('status');
  const left = await withClient(cast, async (client) => await (await client.getMap('orders')).size());
  const retire = await type('retire', '--reason', 'the orders are exported', '--yes');
  found = [
    ...before.flatMap(namesData),
    ...(status.stdout.includes('"orders"') ? [] : ['status does not name the map']),
    ...(left === ORDERS ? [] : [`the old group has ${left} of ${ORDERS} orders`]),
    ...(retire.exitCode === 0 ? [] : [`${retire.command} ended with ${retire.exitCode}`]),
  ];
};

export const unnamedMap: Scenario = {
  ...plannedSwitchover,
  name: 'unnamed-map',
  title: 'A planned switchover after the application has gained a map and a queue',
  story:
    'The fleets file names the session map, and discards a cache. A later release has added a map and a queue. Doctor and the dry ' +
    'run must name those two. The switchover moves the traffic, and keeps the old group with their entries until an operator retires it.',
  fleetFields: { sessions: { maps: ['sessions'], discard: ['cache'] } },
  load: { users: 60, perSecond: 60 },
  // The deregistration delay is short, because `quorate retire` returns only when the old instances have shut down.
  drainS: 10,
  isOver: (stage) => found !== null && stage.routing.now() === STANDBY && isSettled(stage),
  strike: async (stage, cast) => {
    await withClient(cast, addData);
    const before = [await type('doctor'), await type('failover', '--planned', '--dry-run')];
    soon(async () => await retireOnceKept(stage, cast, before));
    return sendFleetCommand(stage, 'move');
  },
  expect: (played) => [
    ...(found ?? ['the old group was not kept']),
    ...moved(played),
    ...mailed(played.stage, UNNAMED, /you pay for its 3 instances/, /quorate retire/),
  ],
};
