/**
 * Tests the probe that checks whether backups are in sync, at startup and after a member joins. This file runs in `npm
 * run test:versions`.
 */
import { describe, expect, it } from 'vitest';
import { eventually, type Member } from './cluster.ts';
import { healthOf, memberResponsesOf } from './prober.ts';
import { RELEASES, type Release, withElements, withoutRest } from './releases.ts';
import { isMissing, isThorough } from './selection.ts';
import { type ClusterFixture, SOON_MS, useClusterFixture } from './stage.ts';

const newest = RELEASES.at(-1) as Release;
/** The second octet of the members' loopback addresses (127.x.0.0/16). */
const NET = 120;

const probeBackups = async ({ observer, all }: ClusterFixture) => {
  const seen = await observer().see(all(), { safety: true });
  return all().map((member) => memberResponsesOf(seen, member).safe);
};

const severeLogLines = (member: Member): readonly string[] => member.log().match(/^SEVERE.*/gm) ?? [];

describe.skipIf(isMissing || !isThorough).each([
  ['by REST', newest, NET],
  ['by client', withoutRest(newest), NET + 1],
])('members whose backups are probed %s', (_protocol, release, net) => {
  const stage = useClusterFixture(release, net);
  const untilInSync = async (sinceMs: number): Promise<void> => {
    await eventually(SOON_MS, 'a measurement since then says that backups are in sync', async () =>
      (await probeBackups(stage)).every(
        (safe) => safe?.answer === 'ok' && safe.value && safe.tookMs <= performance.now() - sinceMs,
      ),
    );
  };

  it('report them in sync at startup, and log no error', async () => {
    await untilInSync(performance.now());
    expect(stage.all().flatMap(severeLogLines)).toEqual([]);
  });

  it('report them in sync after a join', async () => {
    await stage.first().tell('use', 'used');
    await stage.third().startAgain(release.config(stage.third().address, stage.addresses()));
    await untilInSync(performance.now());
    expect(severeLogLines(stage.third())).toEqual([]);
  });

  it('stay responsive while a peer hangs, however often they are probed', async () => {
    const healthy = [stage.first(), stage.second()];
    stage.third().hang();
    // A member has 16 HTTP threads, so 20 probes would exhaust them if each probe blocked a thread while the peer
    // hangs.
    await Promise.all(Array.from({ length: 20 }, async () => await stage.observer().see(healthy, { safety: true })));
    const seen = await stage.observer().see(healthy);
    stage.third().resume();
    expect(healthy.map((member) => healthOf(seen, member))).not.toContain('silent/answerTimeout');
  });
});

describe.skipIf(isMissing || !isThorough)('members with REST and metrics off', () => {
  const stage = useClusterFixture(withElements(withoutRest(newest), '<metrics enabled="false"/>'), NET + 2);

  it('do not report whether backups are in sync, and log the request once', async () => {
    await stage.untilCanaries(stage.all(), 'ok');
    for (let round = 0; round < 5; round += 1) {
      expect((await probeBackups(stage)).map((safe) => safe?.answer)).toEqual(['wrong', 'wrong', 'wrong']);
    }
    expect(stage.all().map((member) => severeLogLines(member).length)).toEqual([1, 1, 1]);
  });
});
