/**
 * Sessions of one real cluster are copied to another while users stay active, saved in a snapshot, and restored when no
 * member is left. The cases build on each other.
 */
import type { GenericRecord, IMap } from 'hazelcast-client';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { connectKept, connectRestored } from '../../../../src/sessions/hazelcast/connect.ts';
import { findGeneration } from '../../../../src/sessions/snapshots/find.ts';
import { generationSource } from '../../../../src/sessions/snapshots/source.ts';
import { keep } from '../../../../src/sessions/snapshots/take-snapshot.ts';
import { systemClock } from '../../../../src/system/clock.ts';
import { createMemoryBucket } from '../../../support/fakes/memory-vault.ts';
import { eventually, loopbackAddress } from '../cluster.ts';
import { isMissing } from '../selection.ts';
import { type ClusterPair, type Running, sideOf, startClusterPair, startReplicationWorker } from './clusters.ts';
import { applicationOf, Device, Session } from './records.ts';
import { startRelay } from './relay.ts';

const NET = 96;
const SOON_MS = 30_000;
const EACH = 500;
const HOUR_MS = 3_600_000;
const KEPT_MAPS = ['kept', 'kept-records'];

type Sessions = IMap<string, string>;

const keysOf = (kind: string): readonly string[] => Array.from({ length: EACH }, (_, n) => `${kind}-${n}`);

describe.skipIf(isMissing)('between two real clusters', () => {
  let sides: ClusterPair;
  let running: Running;
  let old: Sessions;
  let fresh: Sessions;

  beforeAll(async () => {
    sides = await startClusterPair(NET);
    old = await sides.oldUsers.getMap('sessions');
    fresh = await sides.freshUsers.getMap('sessions');
    await Promise.all([
      ...keysOf('plain').map(async (key) => await old.set(key, `of ${key}`, 0, 0)),
      ...keysOf('ttl').map(async (key) => await old.set(key, `of ${key}`, HOUR_MS, 0)),
      ...keysOf('idle').map(async (key) => await old.set(key, `of ${key}`, 0, HOUR_MS / 2)),
      ...keysOf('short').map(async (key) => await old.set(key, `of ${key}`, 15_000, 0)),
    ]);
    await writeRecord('records', 'carried');
    running = startReplicationWorker(sides, 1, ['sessions', 'records']);
  });
  afterAll(async () => await sides.stop());

  /** @param release the application's release, whose types the new cluster has not seen */
  const writeRecord = async (map: string, release: string): Promise<void> => {
    const application = await applicationOf(sideOf(sides.old, 'old'), release);
    const records = await application.getMap<string, Session>(map);
    await records.set('record', new Session('somebody', new Device('telephone')));
    await application.shutdown();
  };

  it('replication copies all entries with their bytes and expiry, except those about to expire', async () => {
    const word = await running.until('level', ({ phase }) => phase === 'level');

    expect(word).toMatchObject({
      moved: 3 * EACH + 1,
      expired: EACH,
      unreachable: 0,
      conflicts: 0,
    });
    expect(word.detail).toMatch(/read back: (\d+) of \1 equal$/);
    expect(await fresh.size()).toBe(3 * EACH);
    const kept = await fresh.getAll([...keysOf('plain'), ...keysOf('ttl'), ...keysOf('idle')]);
    expect(kept.every(([key, value]) => value === `of ${key}`)).toBe(true);
    const lifeOf = async (key: string): Promise<readonly [number, number]> => {
      const view = await fresh.getEntryView(key);
      return [Number(view.ttl.toString()), Number(view.maxIdle.toString())];
    };
    const [ttl] = await lifeOf('ttl-7');
    expect(ttl).toBeLessThanOrEqual(HOUR_MS);
    expect(ttl).toBeGreaterThan(HOUR_MS - 300_000);
    expect((await lifeOf('idle-7'))[1]).toBe(HOUR_MS / 2);
    expect((await lifeOf('plain-7')).every((ms) => ms > 2 ** 62)).toBe(true);
  });

  it('replication copies the schemas of records, including nested ones', async () => {
    // The reader has never seen the record's classes, so the cluster must know the schemas.
    const records = await sides.freshUsers.getMap<string, GenericRecord>('records');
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

  it('replication replaces a stalled connection to a member that responds on other connections', async () => {
    const source: Sessions = await sides.oldUsers.getMap('stalled');
    const copy: Sessions = await sides.freshUsers.getMap('stalled');
    const keys = keysOf('stalled');
    await Promise.all(keys.map(async (key) => await source.set(key, 'before', 0, 0)));
    const [first, ...others] = sides.old.members;
    const relay = await startRelay(loopbackAddress(NET, 99), first!.address);
    onTestFinished(relay.stop);
    const relayed = { members: [relay, ...others] };
    const carrying = startReplicationWorker({ old: relayed, fresh: sides.fresh }, 3, ['stalled']);
    await carrying.until('all are moved', ({ moved }) => moved === EACH);

    relay.stall();
    const [ended, changed] = [keys.slice(0, EACH / 2), keys.slice(EACH / 2)];
    await Promise.all(changed.map(async (key) => await source.set(key, 'after', 0, 0)));
    await eventually(SOON_MS, 'all changes are copied', async () =>
      (await copy.getAll(changed)).every(([, value]) => value === 'after'),
    );
    await Promise.all(ended.map(async (key) => await source.delete(key)));
    await eventually(SOON_MS, 'all logouts are copied', async () => (await copy.size()) === EACH / 2);

    expect(relay.connections()).toBe(2);
    expect(await carrying.end()).toMatchObject({ unreachable: 0, conflicts: 0 });
  });

  it("replication continues while a member hangs, and copies that member's entries once it is gone", async () => {
    const late: Sessions = await sides.oldUsers.getMap('late');
    const keys = keysOf('late');
    await Promise.all(keys.map(async (key) => await late.set(key, `of ${key}`, 0, 0)));
    const victim = sides.old.members[2]!;
    victim.hang();
    const carrying = startReplicationWorker(sides, 2, ['late']);
    const first = await carrying.until('level', ({ phase }) => phase === 'level');
    expect(first.unreachable).toBeGreaterThan(EACH / 6);
    expect(first.moved).toBeGreaterThan(EACH / 3);
    expect(first.moved).toBeLessThan(EACH);
    expect(first.detail).toMatch(/\d+ cannot be read/);

    await victim.kill();
    const second = await carrying.until('all are moved', ({ moved }) => moved === EACH);
    expect(second).toMatchObject({ conflicts: 0 });
    await carrying.until('nothing is out of reach', ({ unreachable }) => unreachable === 0);
    expect((await carrying.end()).phase).toBe('ended');
  });

  const { vault, row } = createMemoryBucket(() => Date.now());

  it('a snapshot saves all entries, and its reads extend no expiry', async () => {
    const kept: Sessions = await sides.oldUsers.getMap('kept');
    await Promise.all(keysOf('kept').map(async (key) => await kept.set(key, key, HOUR_MS, 0)));
    await kept.set('idle', 'of idle', 0, HOUR_MS / 2);
    await writeRecord('kept-records', 'kept');
    const before = await kept.getEntryView('idle');
    const word = await keep(
      {
        clock: systemClock,
        row,
        vault,
        connect: async () => await connectKept(sideOf(sides.old, 'old'), KEPT_MAPS),
      },
      {
        holder: 'keeper',
        maps: KEPT_MAPS,
        entriesPerS: Infinity,
        leastTtlMs: 20_000,
        untilMs: Date.now() + 120_000,
      },
    );
    expect(word).toMatchObject({ entries: EACH + 2, error: null });
    const after = await kept.getEntryView('idle');
    expect(String(after.lastAccessTime)).toBe(String(before.lastAccessTime));
  });

  it('a snapshot is restored into the other cluster when all members are gone, schemas first', async () => {
    await Promise.all(sides.old.members.map(async (member) => await member.kill()));
    const restoring = startReplicationWorker(sides, 3, KEPT_MAPS, async () => {
      const found = await findGeneration(vault, { nowMs: Date.now(), maxAgeMs: HOUR_MS });
      if (!found.ok || found.value.generation === null) throw new Error(JSON.stringify(found));
      const { generation, told: origin } = found.value;
      const { schemas } = generation.manifest;
      const target = await connectRestored(sideOf(sides.fresh, 'fresh'), KEPT_MAPS, schemas);
      if (!target.ok) return target;
      const source = generationSource(vault, generation, { maps: KEPT_MAPS, clock: systemClock });
      return { ok: true, value: { source, target: target.value, origin } };
    });
    const word = await restoring.until('level', ({ phase }) => phase === 'level');
    expect(word).toMatchObject({ moved: EACH + 2, unreachable: 0, conflicts: 0 });
    expect(word.detail).toMatch(/s old; .*read back: (\d+) of \1 equal$/);

    const restored: Sessions = await sides.freshUsers.getMap('kept');
    expect(await restored.size()).toBe(EACH + 1);
    expect(await restored.get('kept-7')).toBe('kept-7');
    const ttlMs = Number((await restored.getEntryView('kept-7')).ttl.toString());
    expect(ttlMs).toBeLessThan(HOUR_MS);
    expect(ttlMs).toBeGreaterThan(HOUR_MS - 300_000);
    const records = await sides.freshUsers.getMap<string, GenericRecord>('kept-records');
    const record = await records.get('record');
    expect(record.getGenericRecord('device')?.getString('name')).toBe('telephone');
    await restoring.end();
  });
});
