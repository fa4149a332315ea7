/** How often a member's metrics page is fetched, counted at a real HTTP server behind two probers. */
import { afterEach, expect, it } from 'vitest';
import type { Fleet } from '../../../src/config/fleet.ts';
import { InventoryCache, type ObserveContext } from '../../../src/controller/inventory-cache.ts';
import { activeGroupState } from '../../../src/core/model/state.ts';
import type { MemberState } from '../../../src/core/model/stored/group.ts';
import { localProber } from '../../../src/prober/local-prober.ts';
import * as w from '../../support/core/observations.ts';
import { NO_EXTRA_PROBES } from '../../support/members/extra-probes.ts';
import { fleetAt, healthy, MockMembers } from '../../support/members/members.ts';

const nodes = new MockMembers();
afterEach(async () => await nodes.stop());

const TICK_MS = 5_000;
const START_MS = Math.ceil(w.T0 / 420_000) * 420_000;

/** Simulates two minutes of probe rounds, and returns the name of the prober that made each metrics fetch. */
const fetchesFor = async (change: Partial<MemberState>, isSingleLook = false) => {
  const { port, requests } = await nodes.start(healthy);
  const fleet: Fleet = {
    ...fleetAt(port),
    memory: { format: 'prometheus', port, path: '/metrics' },
  };
  let nowMs = START_MS;
  const observers = ['a', 'b'].map((name) => localProber(name, fleet));
  const deps = { observers, clock: { nowMs: () => nowMs } };
  const context = { fleet: fleet.name, deps, isSingleLook } as unknown as ObserveContext;
  const member = { ...activeGroupState(w.quorate()).nodes['i-1']!, ...change };
  const before = { nodes: { 'i-1': member }, lastTickMs: START_MS - TICK_MS };
  const cache = new InventoryCache();
  const probers: string[] = [];
  for (; nowMs < START_MS + 120_000; nowMs += TICK_MS) {
    const rounds = await cache.look(context, 'blue', [{ instanceId: 'i-1', address: '127.0.0.1' }], {
      probeDeadlineMs: 5_000,
      questions: NO_EXTRA_PROBES,
      before,
    });
    for (const round of rounds) {
      if ('findings' in round && round.findings['i-1']?.memory) probers.push(round.observer);
    }
  }
  expect(requests.filter((request) => request.includes('/metrics'))).toHaveLength(probers.length);
  return probers;
};

it('fetches once a minute while memory is steady, alternating between probers', async () => {
  expect((await fetchesFor({})).toSorted()).toEqual(['a', 'b']);
});

it('fetches every 35 s while memory grows', async () => {
  const atS = START_MS / 1_000;
  const classes = [
    { atS, full: 6_000 },
    { atS: atS - 60, full: 5_900 },
  ];
  expect(await fetchesFor({ filling: { classes, heap: [] } })).toHaveLength(4);
});

it('fetches every 5 s during the first minute of a failure only', async () => {
  expect(await fetchesFor({ failingSinceMs: START_MS })).toHaveLength(12 + 1);
});

it("fetches in every round of an operator's own probe", async () => {
  expect(await fetchesFor({}, true)).toHaveLength(2 * 24);
});
