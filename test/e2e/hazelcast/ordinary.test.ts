/**
 * Tests clusters with common real-world configurations. Quorate must not act on a healthy member, and must report how
 * to fix the configuration. This file runs in `npm run test:versions`.
 */
import { once } from 'node:events';
import { connect } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { type Cluster, eventually, hostNameOf, type Member, startCluster } from './cluster.ts';
import { actionsIn, lastDiagnoses, MANY_ROUNDS, startWatcher, type Watcher } from './controller.ts';
import { CLUSTER, PORT, RELEASES, type Release } from './releases.ts';
import { isMissing, isThorough } from './selection.ts';

const newest = RELEASES.at(-1) as Release;
/** The second octet of the members' loopback addresses (127.x.0.0/16). */
const NET = 90;
const REST_ON = '<rest-api enabled="true"/>';

describe.skipIf(isMissing || !isThorough)(`Hazelcast ${newest.version} as it comes`, () => {
  let cluster: Cluster;
  let watcher: Watcher;
  beforeAll(async () => {
    cluster = await startCluster(newest, NET);
  });
  beforeEach(async () => {
    watcher = await startWatcher(newest, cluster.members);
  });
  afterEach(async () => await watcher.close());
  afterAll(async () => {
    await cluster.stop();
  });

  const configOf = ({ address }: Member, rest: string): string => {
    const addresses = cluster.members.map((member) => member.address);
    return newest.config(address, addresses).replace(REST_ON, rest).replace('OWN_NAME', hostNameOf(address));
  };

  let deployed = REST_ON;
  /** Restarts each member in turn with another configuration, like an in-place rolling deploy. */
  const deploy = async (rest: string): Promise<void> => {
    if (rest === deployed) return;
    deployed = rest;
    for (const [n, member] of cluster.members.entries()) {
      await member.kill();
      // A quick restart can fall between two probe rounds. To simulate that, no round runs while the second member is
      // down, so only its new UUID reveals the restart.
      if (n !== 1) expect(actionsIn(await watcher.watch(1))).toEqual([]);
      await member.startAgain(configOf(member, rest));
      expect(actionsIn(await watcher.watch(12))).toEqual([]);
    }
  };

  /**
   * Sets the cluster state through a member that accepts such requests, and retries until the response shows the new
   * state.
   */
  const setState = async (state: string): Promise<void> => {
    const [first] = cluster.members;
    const url = `http://${first?.address}:${PORT}/hazelcast/rest/management/cluster/changeState`;
    await eventually(30_000, `the cluster state is ${state}`, async () => {
      const response = await fetch(url, { method: 'POST', body: `${CLUSTER}&&${state}` });
      return (await response.text()).includes(`"state":"${state.toLowerCase()}"`);
    });
  };

  it('is remediated when its members list each other by host names', async () => {
    await deploy(`<public-address>OWN_NAME:${PORT}</public-address>${REST_ON}`);
    expect((await watcher.watch(40)).at(-1)?.cluster.condition).toBe('Quorate');
    const [, , third] = cluster.members as [Member, Member, Member];
    third.hang();
    const steps = await watcher.watch(12);
    third.resume();
    expect(actionsIn(steps)).toContain('kill');
    expect(lastDiagnoses(steps).map(({ condition }) => condition)).toEqual(['Healthy', 'Healthy', 'Zombie']);
  });

  it('is left alone while operators have set a cluster state for maintenance', async () => {
    const rest = '<rest-api enabled="true"><endpoint-group name="CLUSTER_WRITE" enabled="true"/></rest-api>';
    await deploy(rest);
    const [, , third] = cluster.members as [Member, Member, Member];
    for (const state of ['FROZEN', 'NO_MIGRATION', 'PASSIVE']) {
      expect((await watcher.watch(40)).at(-1)?.cluster.condition).toBe('Quorate');
      await setState(state);
      await third.kill();
      const steps = await watcher.watch(60);
      expect(actionsIn(steps)).toEqual([]);
      expect(JSON.stringify(steps.at(-1)?.plan)).toMatch(`cluster state was set to ${state}`);
      await third.startAgain(configOf(third, rest));
      await setState('ACTIVE');
    }

    await watcher.watch(40);
    third.hang();
    expect(actionsIn(await watcher.watch(12))).toContain('kill');
    await third.startAgain(configOf(third, rest));
  });

  const settings = [
    ['the REST API is off, as by default', ''],
    [
      'CLUSTER_READ is off',
      '<rest-api enabled="true"><endpoint-group name="CLUSTER_READ" enabled="false"/></rest-api>',
    ],
  ] as const;
  it.each(settings)(
    'tolerates a pause and remediates a hang after a restart in place where %s',
    async (_name, rest) => {
      await deploy(REST_ON);
      expect((await watcher.watch(40)).at(-1)?.cluster.condition).toBe('Quorate');

      await deploy(rest);
      const steps = await watcher.watch(40);
      expect(actionsIn(steps)).toEqual([]);
      expect(steps.at(-1)?.cluster.condition).toBe('Quorate');
      const [, , third] = cluster.members as [Member, Member, Member];
      // The member pauses for less time than Quorate tolerates, as in a long garbage collection.
      third.hang();
      expect(actionsIn(await watcher.watch(5))).toEqual([]);
      third.resume();
      expect(actionsIn(await watcher.watch(10))).toEqual([]);

      third.hang();
      const actions = actionsIn(await watcher.watch(12));
      third.resume();
      expect(actions).toContain('kill');
    },
  );

  it('is left alone when it is unreadable: REST is off, and the fleets file has the wrong cluster name', async () => {
    await deploy('');
    // Close the old watcher first, because the new watcher starts its applications on the same ports.
    await watcher.close();
    watcher = await startWatcher(newest, cluster.members, { cluster: 'another' });
    const inPlace = await watcher.watch(MANY_ROUNDS);
    watcher.replaceInstances();
    const onNewInstances = await watcher.watch(MANY_ROUNDS);

    expect(actionsIn([...inPlace, ...onNewInstances])).toEqual([]);
    expect(onNewInstances.at(-1)?.cluster.condition).toBe('Unknown');
    for (const steps of [inPlace, onNewInstances]) {
      const diagnoses = lastDiagnoses(steps).map(({ condition, because }) => `${condition}: ${because}`);
      expect(diagnoses).toHaveLength(3);
      for (const each of diagnoses) expect(each).toMatch(/^Unknown: .*set member\.cluster/);
    }
  });
});

const OFF = '<property name="hazelcast.rest.enabled">false</property>';
const [oldest] = RELEASES as readonly [Release, ...Release[]];

const isOpen = async (address: string): Promise<boolean> => {
  const socket = connect(PORT, address);
  const opened = await once(socket, 'connect').catch(() => null);
  socket.destroy();
  return opened !== null;
};

describe.skipIf(isMissing || !isThorough)(`Hazelcast ${oldest.version}, whose lists have no names`, () => {
  it('is left alone when a member restarts in place with REST off, and no probe found its port closed', {
    timeout: 1_200_000,
  }, async () => {
    // Make the master wait 5 s before it admits a new member, so that two probe rounds see member lists without that
    // member.
    const config = (own: string, all: readonly string[]): string =>
      oldest.config(own, all).replace('before.join">0', 'before.join">5');
    const cluster = await startCluster({ ...oldest, config }, NET + 1);
    const watcher = await startWatcher(oldest, cluster.members);
    try {
      expect((await watcher.watch(40)).at(-1)?.cluster.condition).toBe('Quorate');
      const [, , third] = cluster.members as [Member, Member, Member];
      const addresses = cluster.members.map(({ address }) => address);
      const started = third.startAgain(
        config(third.address, addresses).replace('</properties>', `${OFF}</properties>`),
      );
      await eventually(30_000, 'it is gone', async () => !(await isOpen(third.address)));
      await eventually(30_000, 'it listens', async () => await isOpen(third.address));
      const steps = [];
      for (let second = 0; second < 30; second += 1) {
        steps.push(...(await watcher.watch(1)));
        await sleep(1_000);
      }
      await started;

      expect(actionsIn([...steps, ...(await watcher.watch(MANY_ROUNDS))])).toEqual([]);
      expect(lastDiagnoses(steps)[2]).toMatchObject({ condition: 'Unknown' });
    } finally {
      await watcher.close();
      await cluster.stop();
    }
  });
});
