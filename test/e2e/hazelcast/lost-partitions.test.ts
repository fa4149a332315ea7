/** Tests that the loss which Quorate states equals the partitions that a survivor finds empty. */
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { isMeasured } from '../../../src/core/data/measurement.ts';
import { areBackupsInSync } from '../../../src/core/diagnosis/backups.ts';
import { activeGroupState, INITIAL_STATE, type State } from '../../../src/core/model/state.ts';
import { type Cluster, eventually, type Member, startCluster } from './cluster.ts';
import { type LiveWatcher, startLiveWatcher } from './controller.ts';
import { memberResponsesOf, viewOf } from './prober.ts';
import { RELEASES, type Release, withElements, withProperty } from './releases.ts';
import { isMissing, isThorough, selectedClientReleases } from './selection.ts';

/** The second octet of the members' loopback addresses (127.x.0.0/16). */
const NET = 142;
const WITHIN_MS = 60_000;
const PARTITIONS = 271;
/** Enough for an entry in every partition. */
const ENTRIES = 5_000;
const HEARTBEAT_TIMEOUT_S = 8;
const NEVER_S = 3_600;
/** Otherwise a dropped member that still hangs sometimes stalls a survivor's connections (docs/adr/0019). */
const KEEP_SERVING = '-Dhazelcast.io.selectionKeyWakeupEnabled=false';

const tuned = (release: Release, mergeEveryS = NEVER_S): Release =>
  Object.entries({
    'hazelcast.heartbeat.interval.seconds': 1,
    'hazelcast.max.no.heartbeat.seconds': HEARTBEAT_TIMEOUT_S,
    'hazelcast.merge.first.run.delay.seconds': mergeEveryS,
    'hazelcast.merge.next.run.delay.seconds': mergeEveryS,
  }).reduce<Release>((each, [name, value]) => withProperty(each, name, value), {
    ...release,
    javaOptions: [KEEP_SERVING],
  });

/** The attribute is the one that a discovery plugin sets. */
const inZones = (release: Release, zones: readonly string[]): Release => ({
  ...release,
  config: (own, all) =>
    withElements(
      release,
      `<partition-group enabled="true" group-type="ZONE_AWARE"/>
      <member-attributes>
        <attribute name="hazelcast.partition.group.zone">${zones[all.indexOf(own)]}</attribute>
      </member-attributes>`,
    ).config(own, all),
});

const killAll = async (members: readonly Member[]): Promise<void> => {
  await Promise.all(members.map(async (each) => await each.kill()));
};

/** Makes each command unique, because its confirmation is searched for in all that the member has printed. */
let commands = 0;

const emptyPartitionsOn = async (member: Member): Promise<number> => {
  commands += 1;
  await member.entries(`empty ${commands} sessions`);
  return Number(new RegExp(`empty ${commands}=(\\d+)`).exec(member.output())?.[1]);
};

/** Registers the hooks of one cluster. Its cases share it, because starting it takes long, but each has a new watcher. */
const useCluster = (release: Release, zones: readonly string[]) => {
  let cluster: Cluster;
  let watcher: LiveWatcher | undefined;
  beforeAll(async () => {
    cluster = await startCluster(release, NET, { size: zones.length, heapMb: 160 });
  });
  afterEach(async () => await watcher?.close());
  afterAll(async () => await cluster?.stop());

  const ticks = (): LiveWatcher['ticks'] => watcher?.ticks ?? [];
  const state = (): State => ticks().at(-1)?.state ?? INITIAL_STATE;
  /** Waits for a tick that begins after this call. */
  const until = async (what: string, isTrue: (tick: LiveWatcher['ticks'][number]) => boolean): Promise<void> => {
    const from = ticks().length + 1;
    await eventually(WITHIN_MS, what, () => ticks().slice(from).some(isTrue));
  };
  const untilWhole = async (members: readonly Member[]): Promise<void> =>
    await until(
      `${members.length} members are heard, and their backups are in sync`,
      (tick) =>
        activeGroupState(tick.state).core.length === members.length &&
        areBackupsInSync(activeGroupState(tick.state)) &&
        members.every(
          (each) =>
            viewOf(tick.reply, each).length === members.length &&
            memberResponsesOf(tick.reply, each).promotions?.completeAgoMs !== undefined,
        ),
    );
  const untilMeasured = async (): Promise<void> =>
    await until(
      'the departures are measured',
      ({ state: { summary } }) => summary?.measurement !== undefined && isMeasured(summary.measurement),
    );
  const untilAlone = async (survivors: readonly Member[]): Promise<void> =>
    await until('the survivors list only each other', ({ reply }) =>
      survivors.every(
        (each) => viewOf(reply, each).toSorted().join() === survivors.map(({ address }) => address).join(),
      ),
    );
  const losses = () => ticks().flatMap((tick) => tick.state.incident?.loss ?? []);
  return {
    member: (index: number): Member => cluster.members[index] as Member,
    state,
    until,
    untilWhole,
    /** Fills the map, and watches the first members. */
    watch: async (size: number): Promise<readonly [Member, Member, Member, ...Member[]]> => {
      const members = cluster.members.slice(0, size) as [Member, Member, Member, ...Member[]];
      commands += 1;
      await members[0].entries(`fill ${ENTRIES + commands} sessions`);
      expect(await emptyPartitionsOn(members[0])).toBe(0);
      const placed = members.map((each, at) => ({ ...each, zone: zones[at] ?? '' }));
      watcher = startLiveWatcher(release, placed, { ...INITIAL_STATE, backupCount: { count: 1, atMs: Date.now() } });
      await untilWhole(members);
      return members;
    },
    startAgain: async (member: Member, as = release): Promise<void> => {
      const addresses = cluster.members.map(({ address }) => address);
      await member.startAgain(as.config(member.address, addresses));
    },
    /** No tick may have stated another figure, not even as an estimate. */
    expectExactLoss: async (survivors: readonly [Member, ...Member[]]): Promise<void> => {
      await untilAlone(survivors);
      await untilMeasured();
      const lost = await emptyPartitionsOn(survivors[0]);
      expect(lost).toBeGreaterThan(0);
      const percent = Math.round((100 * lost) / PARTITIONS);
      expect(state().incident?.loss).toMatchObject({ partitions: { lost, of: PARTITIONS }, percent, isMeasured: true });
      expect([...new Set(losses().map((each) => each.percent))]).toEqual([percent]);
    },
    expectNoLoss: async (survivors: readonly [Member, ...Member[]]): Promise<void> => {
      await untilAlone(survivors);
      await untilMeasured();
      expect(await emptyPartitionsOn(survivors[0])).toBe(0);
      expect(losses()).toEqual([]);
      expect(state().summary?.measurement?.partitions).toBeUndefined();
    },
  };
};

describe.skipIf(isMissing).each(selectedClientReleases(['4.2.8', '5.7.0']))('$version with one backup', (plain) => {
  const release = tuned(plain);
  // All cases take about five minutes, so older releases run only one, and `test:release` runs two of the newest.
  const isOlder = plain !== RELEASES.at(-1);
  const isSample = isOlder || !isThorough;

  describe.skipIf(isSample)('of five members', () => {
    const { watch, expectExactLoss } = useCluster(release, ['a', 'b', 'c', 'a', 'b']);

    it('states the loss when two hang and are dropped', async () => {
      const [first, second, third, ...hung] = await watch(5);
      for (const each of hung) each.hang();
      await expectExactLoss([first, second, third]);
    });
  });

  describe('of three members', () => {
    const { member, watch, startAgain, state, until, untilWhole, expectExactLoss, expectNoLoss } = useCluster(release, [
      'a',
      'b',
      'c',
    ]);

    it('states the loss when two crash close together', async () => {
      const [survivor, ...crashed] = await watch(3);
      await killAll(crashed);
      await expectExactLoss([survivor]);
      if (!isOlder) await Promise.all(crashed.map(async (each) => await startAgain(each)));
    });

    it.skipIf(isSample)('measures no loss when one crashes', async () => {
      const [crashed, second, third] = await watch(3);
      await crashed.kill();
      await expectNoLoss([second, third]);
      await startAgain(crashed);
    });

    it.skipIf(isSample)('does not count what a member loses that wakes and runs alone', async () => {
      const [first, second, island] = await watch(3);
      island.hang();
      await expectNoLoss([first, second]);
      island.resume();
      await until('the island reports lost partitions', ({ reply }) =>
        (memberResponsesOf(reply, island).promotions?.batches ?? []).some(({ lostBackups }) => lostBackups > 0),
      );
      expect(await emptyPartitionsOn(island)).toBeGreaterThan(0);
      await expectNoLoss([first, second]);
      await startAgain(island);
    });

    it.skipIf(isSample)('measures no loss in a graceful rolling restart', async () => {
      const members = await watch(3);
      for (const each of members.toReversed()) {
        await each.tell('leave', 'left');
        await startAgain(each);
        await untilWhole(members);
      }
      await expectNoLoss(members);
    });

    it.skipIf(isOlder)('states the loss when two hang and are dropped, and that one has merged back', async () => {
      await startAgain(member(1), tuned(plain, 5));
      const [survivor, sleeper, third] = await watch(3);
      for (const each of [sleeper, third]) each.hang();
      await expectExactLoss([survivor]);
      const { partitions } = state().incident?.loss ?? {};
      await third.kill();
      // Of two clusters of one size, the one with the higher address merges into the other.
      sleeper.resume();
      await untilWhole([survivor, sleeper]);
      await expect.poll(async () => await emptyPartitionsOn(survivor), { timeout: WITHIN_MS }).toBe(0);
      expect(state().incident?.loss).toMatchObject({ partitions, hasMerged: true });
    });
  });

  describe.skipIf(isSample)('in two zones', () => {
    const zones = ['a', 'a', 'b', 'b'];
    const { watch, expectNoLoss } = useCluster(inZones(release, zones), zones);

    it('measures no loss when one zone fails', async () => {
      const [first, second, ...zone] = await watch(4);
      await killAll(zone);
      await expectNoLoss([first, second]);
    });
  });
});
