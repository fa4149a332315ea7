/** Sessions of real frameworks, copied between two applications while users change their carts and log out. */
import { mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { prepareProject } from '../../../../lab/setup/prepare.ts';
import type { Jar } from '../../../../lab/traffic/clients/http.ts';
import { describeWrongMapNames } from '../../../../src/core/model/map-sizes.ts';
import { checkClusterMaps, connectSnapshotSource } from '../../../../src/sessions/hazelcast/connect.ts';
import type { ClusterAddresses } from '../../../../src/sessions/hazelcast/members.ts';
import type { SessionEntry } from '../../../../src/sessions/replication/ports.ts';
import { eventually, loopbackAddress } from '../cluster.ts';
import { isMissing, isThorough } from '../selection.ts';
import { connectionTo, startReplicationWorker } from './clusters.ts';
import { type Framework, HAZELCAST_WM, type Shop, SPRING_SESSION, startShop } from './shops.ts';

const USERS_PER_KIND = 10;
const SOON_MS = 60_000;
const SESSION_TIMEOUT_MS = 1_800_000;
/** The margin for comparing expiry times, which Hazelcast stores in whole seconds. */
const ROUNDING_MS = 5_000;
/** The timeout is long, because the first run also downloads the framework. */
const TEST_MS = 900_000;

interface SetUp {
  readonly name: string;
  readonly framework: Framework;
  readonly environment: Readonly<Record<string, string>>;
  readonly hasStore?: boolean;
}

/** `test:release` runs only this setup, which combines the two settings that are hardest to replicate. */
const DEFAULT_SETUP: SetUp = {
  name: 'Spring Session in OBJECT format, with a shared write-behind MapStore',
  framework: SPRING_SESSION,
  environment: { SESSION_FORMAT: 'OBJECT', SESSION_WRITE_DELAY_S: '5' },
  hasStore: true,
};

const OTHER_SETUPS: readonly SetUp[] = [
  {
    name: 'Spring Session with a shared write-through MapStore that is loaded at startup',
    framework: SPRING_SESSION,
    environment: { SESSION_LOAD_ALL: 'on' },
    hasStore: true,
  },
  { name: 'hazelcast-wm', framework: HAZELCAST_WM, environment: {} },
  {
    name: 'hazelcast-wm in OBJECT format',
    framework: HAZELCAST_WM,
    environment: { SESSION_FORMAT: 'OBJECT' },
  },
];

const startShops = async ({ framework, environment, hasStore }: SetUp) => {
  await prepareProject(framework.project);
  const folder = await mkdtemp(join(tmpdir(), 'quorate-shops-'));
  const shared = {
    folder,
    environment: { ...environment, ...(hasStore && { SESSION_STORE: folder }) },
  };
  const old = await startShop(framework, {
    ...shared,
    address: loopbackAddress(92, 1),
    cluster: 'old',
  });
  const fresh = await startShop(framework, {
    ...shared,
    address: loopbackAddress(93, 1),
    cluster: 'fresh',
  });
  onTestFinished(async () => {
    await Promise.all([old.stop(), fresh.stop()]);
    await rm(folder, { recursive: true, force: true });
  });
  await Promise.all([old.started(), fresh.started()]);
  return { old, fresh, folder };
};

const logIn = async (shop: Shop, count: number): Promise<readonly Jar[]> =>
  await Promise.all(
    Array.from({ length: count }, async () => {
      const jar: Jar = new Map();
      expect((await shop.visit('login', jar)).result).toBe(200);
      return jar;
    }),
  );

/** Each user sends a copy of its cookies, so that a logout does not clear them. @returns each status and text */
const visitAll = async (
  shop: Shop,
  kind: 'read' | 'write' | 'logout',
  users: readonly Jar[],
  body?: string,
): Promise<readonly string[]> =>
  await Promise.all(
    users.map(async (jar) => {
      const { result, text } = await shop.visit(kind, new Map(jar), body);
      return `${result} ${text}`.trim();
    }),
  );

/** Reads the entries in a cluster's memory, without loading or changing any. */
const entriesOf = async (connection: ClusterAddresses, map: string): Promise<readonly SessionEntry[]> => {
  const opened = await connectSnapshotSource(connection, [map]);
  if (!opened.ok) throw new Error(opened.error);
  const source = opened.value;
  const read = async (_: unknown, partition: number): Promise<readonly SessionEntry[]> => {
    const page = await source.page(0, partition, null);
    const keys = page.ok ? page.value.keys : [];
    const found = await Promise.all(keys.map(async (key) => await source.entry({ map: 0, partition, key })));
    return found.flatMap((entry) => (entry.ok ? (entry.value ?? []) : []));
  };
  const all = await Promise.all(Array.from({ length: source.partitionCount() }, read));
  source.close();
  return all.flat();
};

const untilStored = async (folder: string, count: number): Promise<void> =>
  await eventually(SOON_MS, 'the store has every session', async () => {
    const files = await readdir(folder);
    return files.filter((name) => name.endsWith('.session')).length >= count;
  });

describe.skipIf(isMissing)('a failover keeps carts, logouts and expiry', () => {
  it.each([DEFAULT_SETUP, ...(isThorough ? OTHER_SETUPS : [])])(
    '$name',
    async (setUp) => {
      const { map } = setUp.framework;
      const shops = await startShops(setUp);
      const { old, fresh } = shops;
      const [oldCluster, freshCluster] = [connectionTo(old, 'old'), connectionTo(fresh, 'fresh')];
      const [early, leaving, busy, idle] = await Promise.all([
        logIn(old, 2),
        logIn(old, USERS_PER_KIND),
        logIn(old, USERS_PER_KIND),
        logIn(old, USERS_PER_KIND),
      ]);
      if (setUp.hasStore) await untilStored(shops.folder, 3 * USERS_PER_KIND + 2);

      const { maps } = await checkClusterMaps(oldCluster, ['sessions']);
      expect(maps.ok && describeWrongMapNames(maps.value)).toContain(`"${map}" (32 entries)`);

      // The first use of the map makes the new cluster load the whole store, if the setup is configured to.
      await entriesOf(freshCluster, map);
      await visitAll(old, 'logout', early);
      // Write just before replication begins, so that a write-behind MapStore still holds the earlier carts at that
      // point.
      await visitAll(old, 'write', [...leaving, ...busy, ...idle], 'first cart');
      const worker = startReplicationWorker(shops, 1, [map]);
      await worker.until('it has caught up', ({ phase }) => phase === 'level');
      await visitAll(old, 'write', busy, 'second cart');
      await visitAll(old, 'write', busy, 'third cart');
      await visitAll(old, 'logout', leaving);
      await eventually(
        SOON_MS,
        'the logouts are copied',
        async () => (await entriesOf(freshCluster, map)).length === 2 * USERS_PER_KIND,
      );
      expect(await worker.end()).toMatchObject({
        moved: 3 * USERS_PER_KIND,
        conflicts: 0,
        readBack: { equal: 3 * USERS_PER_KIND, different: 0, missing: 0 },
      });

      for (const connection of [oldCluster, freshCluster]) {
        const remainingTtls = (await entriesOf(connection, map)).map(({ endsInMs }) => endsInMs);
        expect(Math.max(...remainingTtls)).toBeLessThan(SESSION_TIMEOUT_MS + ROUNDING_MS);
      }
      expect(new Set(await visitAll(fresh, 'read', idle))).toEqual(new Set(['200 first cart']));
      expect(new Set(await visitAll(fresh, 'read', busy))).toEqual(new Set(['200 third cart']));
      expect(new Set(await visitAll(fresh, 'read', leaving))).toEqual(new Set(['401']));
    },
    TEST_MS,
  );
});
