/**
 * Sessions of one real cluster are copied to another while users stay active, saved in a snapshot, and restored when no
 * member is left. The cases build on each other.
 */
import type { GenericRecord, IMap } from 'hazelcast-client';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { describeMapSize } from '../../../../src/core/model/map-sizes.ts';
import {
  checkClusterMaps,
  connectClusters,
  connectRestoreTarget,
  connectSnapshotSource,
} from '../../../../src/sessions/hazelcast/connect.ts';
import type { SessionSource } from '../../../../src/sessions/replication/ports.ts';
import type { ReplicationDependencies } from '../../../../src/sessions/replication/replicate.ts';
import { findSnapshot } from '../../../../src/sessions/snapshots/find.ts';
import { sourceFromSnapshot } from '../../../../src/sessions/snapshots/source.ts';
import { takeSnapshot } from '../../../../src/sessions/snapshots/take-snapshot.ts';
import { systemClock } from '../../../../src/system/clock.ts';
import { createMemoryBucket } from '../../../support/fakes/memory-snapshots.ts';
import { eventually, loopbackAddress } from '../cluster.ts';
import { isMissing } from '../selection.ts';
import {
  type ClusterPair,
  connectionTo,
  type RunningWorker,
  startClusterPair,
  startReplicationWorker,
} from './clusters.ts';
import { applicationOf, Device, Session } from './records.ts';
import { startRelay } from './relay.ts';

const NET = 96;
const SOON_MS = 30_000;
const ENTRIES_PER_KIND = 500;
const HOUR_MS = 3_600_000;
const SNAPSHOT_MAPS = ['kept', 'kept-records'];

type Sessions = IMap<string, string>;

const keysOf = (kind: string): readonly string[] => Array.from({ length: ENTRIES_PER_KIND }, (_, n) => `${kind}-${n}`);

describe.skipIf(isMissing)('between two real clusters', () => {
  let clusters: ClusterPair;
  let running: RunningWorker;
  let old: Sessions;
  let fresh: Sessions;

  beforeAll(async () => {
    clusters = await startClusterPair(NET);
    old = await clusters.oldUsers.getMap('sessions');
    fresh = await clusters.freshUsers.getMap('sessions');
    await Promise.all([
      ...keysOf('plain').map(async (key) => await old.set(key, `of ${key}`, 0, 0)),
      ...keysOf('ttl').map(async (key) => await old.set(key, `of ${key}`, HOUR_MS, 0)),
      ...keysOf('idle').map(async (key) => await old.set(key, `of ${key}`, 0, HOUR_MS / 2)),
      ...keysOf('short').map(async (key) => await old.set(key, `of ${key}`, 15_000, 0)),
    ]);
    await writeRecord('records', 'carried');
    running = startReplicationWorker(clusters, 1, ['sessions', 'records']);
  });
  afterAll(async () => await clusters.stop());

  /** @param release the application's release, whose types the new cluster has not seen */
  const writeRecord = async (map: string, release: string): Promise<void> => {
    const application = await applicationOf(connectionTo(clusters.old, 'old'), release);
    const records = await application.getMap<string, Session>(map);
    await records.set('record', new Session('somebody', new Device('telephone')));
    await application.shutdown();
  };

  it('replication copies all entries with their bytes and expiry, except those about to expire', async () => {
    const report = await running.until('level', ({ phase }) => phase === 'level');

    expect(report).toMatchObject({
      moved: 3 * ENTRIES_PER_KIND + 1,
      expired: ENTRIES_PER_KIND,
      unreachable: 0,
      conflicts: 0,
    });
    expect(report.detail).toMatch(/read back: (\d+) of \1 equal$/);
    expect(await fresh.size()).toBe(3 * ENTRIES_PER_KIND);
    const kept = await fresh.getAll([...keysOf('plain'), ...keysOf('ttl'), ...keysOf('idle')]);
    expect(kept.every(([key, value]) => value === `of ${key}`)).toBe(true);
    const expiryOf = async (key: string): Promise<readonly [number, number]> => {
      const view = await fresh.getEntryView(key);
      return [Number(view.ttl.toString()), Number(view.maxIdle.toString())];
    };
    const [ttl] = await expiryOf('ttl-7');
    expect(ttl).toBeLessThanOrEqual(HOUR_MS);
    expect(ttl).toBeGreaterThan(HOUR_MS - 300_000);
    expect((await expiryOf('idle-7'))[1]).toBe(HOUR_MS / 2);
    expect((await expiryOf('plain-7')).every((ms) => ms > 2 ** 62)).toBe(true);
  });

  it('the check estimates the bytes in the maps', async () => {
    const large: Sessions = await clusters.oldUsers.getMap('large');
    await large.setAll(keysOf('large').map((key) => [key, 'x'.repeat(10_000)]));
    const { bytes = 0 } = await checkClusterMaps(connectionTo(clusters.old, 'old'), ['large']);
    expect(bytes / (ENTRIES_PER_KIND * 10_000)).toBeCloseTo(1, 1);
  });

  it('the check counts the entries of every kind of collection', async () => {
    const { oldUsers: client } = clusters;
    // An application in Java places this queue by `eu`. The Node client would place it by its whole name.
    const placed = { partitionId: client.getPartitionService().getPartitionId('eu') };
    await Object.assign(await client.getQueue<string>('c-queue@eu'), placed).addAll(['a', 'b']);
    await (await client.getList<string>('c-list')).addAll(['a', 'b', 'c']);
    await (await client.getSet<string>('c-set')).add('a');
    await (await client.getMultiMap<string, string>('c-multi')).putAll([['a', ['a', 'b', 'c', 'd']]]);
    await (await client.getReplicatedMap<string, string>('c-replicated')).put('a', 'a');
    // A queue is not copied, even if a copied map has its name.
    await (await client.getQueue<string>('sessions')).add('a');
    await eventually(SOON_MS, 'the replicated map has reached every member', async () => {
      const { maps } = await checkClusterMaps(connectionTo(clusters.old, 'old'), ['sessions']);
      return maps.ok && maps.value.some(({ name, size }) => name === 'c-replicated' && size === 1);
    });

    const { maps } = await checkClusterMaps(connectionTo(clusters.old, 'old'), ['sessions']);
    expect(maps.ok && maps.value.filter(({ kind }) => kind !== undefined).map(describeMapSize)).toEqual([
      'list "c-list" (3 entries)',
      'multimap "c-multi" (4 entries)',
      'queue "c-queue@eu" (2 entries)',
      'replicated map "c-replicated" (1 entry)',
      'set "c-set" (1 entry)',
      'queue "sessions" (1 entry)',
    ]);
  });

  it('replication copies the schemas of records, including nested ones', async () => {
    // This client does not have the record's classes, so it can read the record only if the new cluster has the
    // schemas.
    const records = await clusters.freshUsers.getMap<string, GenericRecord>('records');
    const record = await records.get('record');
    expect(record.getString('user')).toBe('somebody');
    expect(record.getGenericRecord('device')?.getString('name')).toBe('telephone');
  });

  it('replication follows a login, a change and a logout', async () => {
    await old.set('new', 'logged in', HOUR_MS, 0);
    await old.set('ttl-1', 'changed', HOUR_MS * 2, 0);
    await old.delete('ttl-2');
    await eventually(SOON_MS, 'all three are followed', async () => {
      const [added, changed, removed] = await Promise.all(
        ['new', 'ttl-1', 'ttl-2'].map(async (key) => await fresh.get(key)),
      );
      return added === 'logged in' && changed === 'changed' && removed === null;
    });
    const view = await fresh.getEntryView('ttl-1');
    expect(Number(view.ttl.toString())).toBeGreaterThan(HOUR_MS);
    await running.until('no lag', ({ lagMs }) => lagMs !== null && lagMs < 1_000);
  });

  it('replication leaves sessions alone that were ended or changed on the new cluster', async () => {
    const before = running.word().conflicts;
    await fresh.delete('ttl-3');
    await fresh.set('ttl-4', 'went on', HOUR_MS, 0);
    await old.set('ttl-3', 'stale', HOUR_MS, 0);
    await old.set('ttl-4', 'stale', HOUR_MS, 0);
    await running.until('both are conflicts', ({ conflicts }) => conflicts === before + 2);

    expect(await fresh.get('ttl-3')).toBeNull();
    expect(await fresh.get('ttl-4')).toBe('went on');
    expect((await running.end()).phase).toBe('ended');
  });

  it('replication ends the sessions of a map that is cleared, and no others', async () => {
    const names = ['cleared', 'beside'];
    const mapsOf = async (users: ClusterPair['oldUsers']): Promise<readonly Sessions[]> =>
      await Promise.all(names.map(async (name) => await users.getMap<string, string>(name)));
    const [[source, beside], [copy, besideCopy]] = [await mapsOf(clusters.oldUsers), await mapsOf(clusters.freshUsers)];
    const entries = keysOf('user').map((key): [string, string] => [key, 'before']);
    await Promise.all([source!.setAll(entries), beside!.setAll(entries)]);
    const worker = startReplicationWorker(clusters, 9, names);
    await worker.until('level', ({ phase }) => phase === 'level');
    await copy!.set('user-1', 'went on in the new cluster');
    await copy!.set('newcomer', 'logged in there');

    await source!.clear();
    await source!.set('user-2', 'logged in again');

    await eventually(
      SOON_MS,
      'the clear is followed',
      async () => (await copy!.size()) === 3 && (await copy!.get('user-2')) === 'logged in again',
    );
    await worker.until('no lag', ({ lagMs }) => lagMs !== null && lagMs < 1_000);
    await worker.end();
    expect(Object.fromEntries(await copy!.entrySet())).toEqual({
      'user-1': 'went on in the new cluster',
      'user-2': 'logged in again',
      newcomer: 'logged in there',
    });
    expect(await besideCopy!.size()).toBe(ENTRIES_PER_KIND);
  });

  it('replication replaces a stalled connection to a member that responds on other connections', async () => {
    const source: Sessions = await clusters.oldUsers.getMap('stalled');
    const copy: Sessions = await clusters.freshUsers.getMap('stalled');
    const keys = keysOf('stalled');
    await Promise.all(keys.map(async (key) => await source.set(key, 'before', 0, 0)));
    const [first, ...others] = clusters.old.members;
    const relay = await startRelay(loopbackAddress(NET, 99), first!.address);
    onTestFinished(relay.stop);
    const relayed = { members: [relay, ...others] };
    const worker = startReplicationWorker({ old: relayed, fresh: clusters.fresh }, 3, ['stalled']);
    await worker.until('all are moved', ({ moved }) => moved === ENTRIES_PER_KIND);

    relay.stall();
    const [ended, changed] = [keys.slice(0, ENTRIES_PER_KIND / 2), keys.slice(ENTRIES_PER_KIND / 2)];
    await Promise.all(changed.map(async (key) => await source.set(key, 'after', 0, 0)));
    await eventually(SOON_MS, 'all changes are copied', async () =>
      (await copy.getAll(changed)).every(([, value]) => value === 'after'),
    );
    await Promise.all(ended.map(async (key) => await source.delete(key)));
    await eventually(SOON_MS, 'all logouts are copied', async () => (await copy.size()) === ENTRIES_PER_KIND / 2);

    expect(relay.connections()).toBe(2);
    expect(await worker.end()).toMatchObject({ unreachable: 0, conflicts: 0 });
  });

  it('a copy that the rate limit stretches over two invocations resumes, and misses no change', async () => {
    const source: Sessions = await clusters.oldUsers.getMap('slow');
    const copy: Sessions = await clusters.freshUsers.getMap('slow');
    const keys = ['a', 'b', 'c', 'd'].flatMap(keysOf);
    await source.setAll(keys.map((key) => [key, 'before']));
    let [changes, successorReads] = [0, 0];
    const users = setInterval(() => {
      changes += 1;
      void (changes % 2 === 0 ? source.delete(keys[changes]!) : source.set(keys[changes]!, 'after'));
    }, 100);
    onTestFinished(() => clearInterval(users));
    const slow = { entriesPerS: 100 };
    const first = startReplicationWorker(clusters, 4, ['slow'], { ...slow, untilMs: Date.now() + 14_000 });
    await eventually(SOON_MS, 'its time is up', () => first.memory.standing?.isResting === true);
    expect(first.word().passes).toBe(0);

    const ends = { from: connectionTo(clusters.old, 'old'), to: connectionTo(clusters.fresh, 'fresh'), maps: ['slow'] };
    const connect: ReplicationDependencies['connect'] = async (hear) => {
      const connected = await connectClusters(ends, hear);
      if (!connected.ok) return connected;
      const entry: SessionSource['entry'] = async (place) => {
        successorReads += 1;
        return await connected.value.source.entry(place);
      };
      return { ok: true, value: { ...connected.value, source: { ...connected.value.source, entry } } };
    };
    const options = { ...slow, connect, memory: first.memory, holder: 'successor' };
    const second = startReplicationWorker(clusters, 4, ['slow'], options);
    await second.until('level', ({ phase }) => phase === 'level');
    clearInterval(users);

    expect(successorReads).toBeLessThan(0.7 * keys.length);
    const contentOf = async (map: Sessions) => new Map(await map.getAll(keys));
    await expect.poll(async () => await contentOf(copy), { timeout: SOON_MS }).toEqual(await contentOf(source));
    expect(await second.end()).toMatchObject({ passes: 1, unreachable: 0, conflicts: 0 });
  });

  it("replication continues while a member hangs, and copies that member's entries once it is gone", async () => {
    const late: Sessions = await clusters.oldUsers.getMap('late');
    const keys = keysOf('late');
    await Promise.all(keys.map(async (key) => await late.set(key, `of ${key}`, 0, 0)));
    const victim = clusters.old.members[2]!;
    victim.hang();
    const worker = startReplicationWorker(clusters, 2, ['late']);
    const first = await worker.until('level', ({ phase }) => phase === 'level');
    expect(first.unreachable).toBeGreaterThan(ENTRIES_PER_KIND / 6);
    expect(first.moved).toBeGreaterThan(ENTRIES_PER_KIND / 3);
    expect(first.moved).toBeLessThan(ENTRIES_PER_KIND);
    expect(first.detail).toMatch(/\d+ cannot be read/);

    await victim.kill();
    const second = await worker.until('all are moved', ({ moved }) => moved === ENTRIES_PER_KIND);
    expect(second).toMatchObject({ conflicts: 0 });
    await worker.until('nothing is out of reach', ({ unreachable }) => unreachable === 0);
    expect((await worker.end()).phase).toBe('ended');
  });

  const { vault, row } = createMemoryBucket(() => Date.now());

  it('a snapshot saves all entries, and its reads extend no expiry', async () => {
    const kept: Sessions = await clusters.oldUsers.getMap('kept');
    await Promise.all(keysOf('kept').map(async (key) => await kept.set(key, key, HOUR_MS, 0)));
    await kept.set('idle', 'of idle', 0, HOUR_MS / 2);
    await writeRecord('kept-records', 'kept');
    const before = await kept.getEntryView('idle');
    const report = await takeSnapshot(
      {
        clock: systemClock,
        row,
        vault,
        connect: async () => await connectSnapshotSource(connectionTo(clusters.old, 'old'), SNAPSHOT_MAPS),
      },
      {
        holder: 'keeper',
        maps: SNAPSHOT_MAPS,
        entriesPerS: Infinity,
        leastTtlMs: 20_000,
        untilMs: Date.now() + 120_000,
      },
    );
    expect(report).toMatchObject({ entries: ENTRIES_PER_KIND + 2, error: null });
    const after = await kept.getEntryView('idle');
    expect(String(after.lastAccessTime)).toBe(String(before.lastAccessTime));
  });

  it('a snapshot is restored into the other cluster when all members are gone, schemas first', async () => {
    await Promise.all(clusters.old.members.map(async (member) => await member.kill()));
    const connect: ReplicationDependencies['connect'] = async () => {
      const found = await findSnapshot(vault, { nowMs: Date.now(), maxAgeMs: HOUR_MS });
      if (!found.ok || found.value.generation === null) throw new Error(JSON.stringify(found));
      const { generation, told: origin } = found.value;
      const { schemas } = generation.manifest;
      const target = await connectRestoreTarget(connectionTo(clusters.fresh, 'fresh'), SNAPSHOT_MAPS, schemas);
      if (!target.ok) return target;
      const source = sourceFromSnapshot(vault, generation, { maps: SNAPSHOT_MAPS, clock: systemClock });
      return { ok: true, value: { source, target: target.value, origin } };
    };
    const restoring = startReplicationWorker(clusters, 3, SNAPSHOT_MAPS, { connect });
    const report = await restoring.until('level', ({ phase }) => phase === 'level');
    expect(report).toMatchObject({ moved: ENTRIES_PER_KIND + 2, unreachable: 0, conflicts: 0 });
    expect(report.detail).toMatch(/s old; .*read back: (\d+) of \1 equal$/);

    const restored: Sessions = await clusters.freshUsers.getMap('kept');
    expect(await restored.size()).toBe(ENTRIES_PER_KIND + 1);
    expect(await restored.get('kept-7')).toBe('kept-7');
    const ttlMs = Number((await restored.getEntryView('kept-7')).ttl.toString());
    expect(ttlMs).toBeLessThan(HOUR_MS);
    expect(ttlMs).toBeGreaterThan(HOUR_MS - 300_000);
    const records = await clusters.freshUsers.getMap<string, GenericRecord>('kept-records');
    const record = await records.get('record');
    expect(record.getGenericRecord('device')?.getString('name')).toBe('telephone');
    await restoring.end();
  });
});
