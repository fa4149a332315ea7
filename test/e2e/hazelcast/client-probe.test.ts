/**
 * Tests what a Hazelcast client can read from members with REST disabled (the default), while one member hangs and
 * after one is killed.
 */
import { describe, expect, it } from 'vitest';
import type { ProbeResponses } from '../../../src/prober/evaluate/responses.ts';
import { expectPartialStall } from './cases/stuck.ts';
import { eventually, type Member } from './cluster.ts';
import { canaryOf, crossingOf, memberResponsesOf } from './prober.ts';
import { RELEASES, withElements, withoutRest, withPartitionThreads } from './releases.ts';
import { isMissing, selectedClientReleases } from './selection.ts';
import { SOON_MS, useClusterFixture } from './stage.ts';

/** The second octet of the first cluster's loopback addresses (127.x.0.0/16). */
const FIRST_NET = 100;

/** Configures a MapStore for every map except the two that the test members use themselves. */
const STORE_ON_DEFAULT = `
  <map name="default">
    <map-store enabled="true"><class-name>quorate.versions.Store</class-name></map-store>
  </map>
  <map name="used"/>
  <map name="stick"/>`;

const releases = selectedClientReleases(['5.7.0']);

/** The state and member count that the client reads, such as `ACTIVE 3`, or the failure. */
const clientSummaryOf = ({ health, client }: ProbeResponses): string => {
  if (client === undefined) return health.answer === 'ok' ? 'by REST' : health.answer;
  const { health: state, view } = client;
  if (state.answer !== 'ok' || view.answer !== 'ok') return `client ${state.answer}`;
  return `${state.value.clusterState} ${view.value.members.length}`;
};

describe.skipIf(isMissing).each(releases)('Hazelcast $version without REST', (release) => {
  const { observer, all, addresses, first, second, third } = useClusterFixture(
    withPartitionThreads(withElements(withoutRest(release), STORE_ON_DEFAULT), 2),
    FIRST_NET + RELEASES.indexOf(release),
  );

  const probeMembers = async (members: readonly Member[], safety = false) => {
    const seen = await observer().see(all(), { safety });
    return members.map((member) => memberResponsesOf(seen, member));
  };
  const until = async (members: readonly Member[], expected: string): Promise<void> => {
    let summaries: readonly string[] = [];
    await eventually(SOON_MS, expected, async () => {
      summaries = (await probeMembers(members)).map(clientSummaryOf);
      return summaries.every((each) => each === expected);
    }).catch((error: unknown) => {
      throw new Error(`${String(error)}, but ${summaries.join()}`);
    });
  };

  it('reports state, member list, backups and canary', async () => {
    await first().tell('use', 'used');
    await until(all(), 'ACTIVE 3');
    const { client } = (await probeMembers([first()]))[0] as ProbeResponses;
    const members = client?.view.answer === 'ok' ? client.view.value.members : [];
    expect(members.map(({ address }) => address).toSorted()).toEqual(addresses());
    expect(new Set(members.map(({ uuid }) => uuid)).size).toBe(3);
    await eventually(SOON_MS, 'all copies are made', async () =>
      (await probeMembers(all(), true)).every(({ safe }) => safe?.answer === 'ok' && safe.value),
    );
    await eventually(SOON_MS, 'every canary is answered', async () => {
      const seen = await observer().see(all());
      return all().every((member) => canaryOf(seen, member) === 'ok');
    });
  });

  it('reports the same while one member hangs, and that member is silent', async () => {
    second().hang();
    const crossings = [crossingOf({ via: first(), to: second() })];
    const seen = await observer().see(all(), { crossings, safety: true });
    second().resume();

    expect(all().map((member) => clientSummaryOf(memberResponsesOf(seen, member)))).toEqual([
      'ACTIVE 3',
      'silent',
      'ACTIVE 3',
    ]);
    expect([first(), third()].map((member) => memberResponsesOf(seen, member).safe?.answer)).toEqual(['ok', 'ok']);
    expect(seen.crossings[0]?.answer).toBe('silent');
    await until(all(), 'ACTIVE 3');
  });

  it('gets no MapStore call from any canary or peer check', async () => {
    const storeCalls = () => all().flatMap((member) => member.output().match(/store: .*/g) ?? []);
    expect(storeCalls()).toEqual([]);
    // As a control, show that the MapStore is called for a map without a configuration of its own, such as the canary's
    // map.
    await first().tell('load', 'loaded');
    await eventually(SOON_MS, 'the store is called', () => storeCalls().length > 0);
  });

  it('reports a partial stall while one of two partition threads is stuck', async () => {
    await expectPartialStall(release, third());
  });

  it('has a stuck member that only the canary identifies', async () => {
    await third().tell('stick', 'stuck');
    const seen = await observer().see(all());
    expect(all().map((member) => clientSummaryOf(memberResponsesOf(seen, member)))).toEqual(
      all().map(() => 'ACTIVE 3'),
    );
    expect(all().map((member) => canaryOf(seen, member))).toEqual(['ok', 'ok', 'silent']);
    expect(memberResponsesOf(seen, third()).canary).not.toHaveProperty('fastestMs');
  });

  it("drops a killed member from its member lists, and that member's host refuses connections", async () => {
    await third().kill();
    await until([first(), second()], 'ACTIVE 2');
    expect((await probeMembers([third()])).map(({ health }) => health)).toMatchObject([{ cause: 'refused' }]);
  });
});
