import { describe, expect, it } from 'vitest';
import { StoreUnavailable } from '../../../src/controller/errors.ts';
import { runLoop } from '../../../src/controller/loop.ts';
import { LEASE_MS } from '../../../src/controller/tick.ts';
import type { Action } from '../../../src/core/model/actions.ts';
import { inFlightOf } from '../../../src/core/model/evictions.ts';
import {
  HEALTHY_THREE,
  hung,
  instance,
  instanceOf,
  killed,
  POLICY,
  T0,
  withVictim,
  works,
} from '../../support/core/observations.ts';
import { FakeFleet } from '../../support/fakes/fleet.ts';
import { VirtualClock } from '../../support/fakes/virtual-clock.ts';

const VICTIM_GONE = withVictim(killed, [1, 2]);
const REPLACED = {
  sights: { 1: works(1, 2, 4), 2: works(1, 2, 4), 4: works(1, 2, 4) },
};

const setUp = () => {
  const clock = new VirtualClock(T0);
  const fleet = new FakeFleet(clock, HEALTHY_THREE);
  const start = (id: string, untilMs: number, deps = fleet.deps()) =>
    runLoop(deps, { fleet: 'api', policy: POLICY, id, untilMs });
  /** Calls `change` at `ms` after T0 on the virtual clock. */
  const at = async (ms: number, change: () => void): Promise<void> => {
    await clock.sleep(T0 + ms - clock.nowMs());
    change();
  };
  return { clock, fleet, start, at };
};

/**
 * Applies the controller's actions to the fake fleet: `kill` removes the member from the member lists, and `replace`
 * adds a new member.
 */
const applyActions = (fleet: FakeFleet) => (act: Action) => {
  if (act.kind === 'kill') fleet.scene = VICTIM_GONE;
  if (act.kind === 'replace') fleet.scene = REPLACED;
};

describe('watch', () => {
  it('watches a healthy fleet without acting until its time is up, and releases the lease', async () => {
    const { clock, fleet, start } = setUp();
    const watched = await clock.run(start('one', T0 + 60_000));
    expect(watched.ended).toBe('time');
    expect(watched.ticks).toBeGreaterThan(20);
    expect(fleet.acts).toEqual([]);
    expect(fleet.reports.at(-1)?.cluster.condition).toBe('Quorate');
    expect(fleet.store.row('api').lease).toBeNull();
  });

  it('reports a missing tag before any action is needed', async () => {
    const { clock, fleet, start } = setUp();
    fleet.scene = { ...HEALTHY_THREE, inventory: { groupTagged: false } };
    await clock.run(start('one', T0 + 30_000));
    expect(fleet.reports.at(-1)?.sentence).toMatch(
      /^Healthy: .* watching, but the group does not carry the tag quorate:fleet .* tag it/,
    );
    const instances = [instance(1), instance(2, { tagged: false }), instance(3)];
    fleet.scene = { ...HEALTHY_THREE, instances };
    await clock.run(start('two', T0 + 60_000));
    expect(fleet.reports.at(-1)?.sentence).toMatch(/watching, but i-2 does not carry the tag/);
  });

  it("receives a host's report while it waits for a silent member, and loses no tick", async () => {
    const answeredMs = 25_300;
    const { clock, fleet, start, at } = setUp();
    const deps = fleet.deps();
    const observers = deps.observers.map((observer) => ({
      ...observer,
      look: async (...asked: Parameters<typeof observer.look>) => {
        await clock.sleep(POLICY.probeDeadlineMs);
        return await observer.look(...asked);
      },
    }));
    const ask = async () => {
      const times = { startedAtMs: clock.nowMs(), finishedAtMs: clock.nowMs() };
      const answer = { kind: 'kill', outcome: 'done', detail: '', commandId: 'question' } as const;
      return await Promise.resolve({ ...answer, ...times });
    };
    const actuator = { ...deps.actuator, ask };
    await clock.run(
      Promise.all([
        start('one', T0 + 34_000, { ...deps, observers, actuator }),
        at(20_000, () => {
          fleet.scene = withVictim(hung);
        }),
        at(answeredMs, () => {
          fleet.command = { status: 'succeeded', detail: 'exhausted' };
        }),
      ]),
    );
    const kill = fleet.acts.find(({ act }) => act.kind === 'kill');
    // After the host responds, the kill waits only for the current probe round and the final check: two probe
    // deadlines.
    expect((kill?.atMs ?? 0) - T0 - answeredMs).toBeLessThan(2 * POLICY.probeDeadlineMs);
  });

  it('evicts and replaces a hung member, each step once', async () => {
    const { clock, fleet, start, at } = setUp();
    fleet.onAct = applyActions(fleet);
    await clock.run(
      Promise.all([
        start('one', T0 + 60_000),
        at(20_000, () => {
          fleet.scene = withVictim(hung);
        }),
      ]),
    );
    expect(fleet.kinds()).toEqual(['deregister', 'kill', 'replace']);
    expect(fleet.acts.every(({ act }) => instanceOf(act) === 'i-3')).toBe(true);
    const [first] = fleet.acts;
    expect(first?.atMs).toBeGreaterThanOrEqual(T0 + 30_000);
    expect(inFlightOf(fleet.store.row('api').state!)).toBeNull();
    expect(fleet.reports.at(-1)?.cluster.condition).toBe('Quorate');
  });

  it('hands over to a successor without a gap or a duplicate', async () => {
    const { clock, fleet, start, at } = setUp();
    fleet.onAct = applyActions(fleet);
    const [first, second] = await clock.run(
      Promise.all([
        start('one', T0 + 120_000),
        at(29_000, () => undefined).then(async () => await start('two', T0 + 120_000)),
        at(20_000, () => {
          fleet.scene = withVictim(hung);
        }),
      ]),
    );
    expect(first.ended).toBe('superseded');
    expect(second.ended).toBe('time');
    expect(fleet.kinds()).toEqual(['deregister', 'kill', 'replace']);
  });

  it.each(['a successor', 'an operator'])('repeats a tick at once if %s changed the row during it', async (writer) => {
    const { clock, fleet, start, at } = setUp();
    let lostAtMs = Infinity;
    const successors: Promise<unknown>[] = [];
    const changeRowOnce = () => {
      if (lostAtMs < Infinity) return;
      lostAtMs = clock.nowMs();
      fleet.store.put('api', {});
      if (writer === 'a successor') successors.push(start('two', T0 + 55_000));
    };
    await clock.run(
      Promise.all([
        start('one', T0 + 60_000),
        at(20_000, () => {
          fleet.store.beforeSave = changeRowOnce;
        }),
        at(60_000, () => undefined).then(async () => await Promise.all(successors)),
      ]),
    );
    const lost = fleet.reports.findIndex(({ outcome }) => outcome?.kind === 'prevented');
    expect(fleet.reports[lost]?.atMs).toBe(lostAtMs);
    const waitedMs = fleet.reports[lost + 1]!.atMs - lostAtMs;
    expect(waitedMs).toBeGreaterThanOrEqual(250);
    expect(waitedMs).toBeLessThan(POLICY.suspectTickEveryMs);
  });

  it('takes over from a dead holder when its lease has expired', async () => {
    const { clock, fleet, start } = setUp();
    fleet.store.put('api', { lease: { holder: 'dead', untilMs: T0 + LEASE_MS } });
    await clock.run(start('two', T0 + 30_000));
    expect(fleet.reports[0]?.atMs).toBeGreaterThan(T0 + LEASE_MS);
  });

  it('yields immediately when a newer invocation is registered', async () => {
    const { clock, fleet, start } = setUp();
    fleet.store.put('api', { watcher: { id: 'newer', sinceMs: T0 + 1 } });
    expect(await clock.run(start('late', T0 + 30_000))).toEqual({ ticks: 0, ended: 'superseded' });
  });

  it('takes no action after a pause, even within the same tick', async () => {
    const { clock, fleet, start, at } = setUp();
    const pause = { by: 'ops', reason: 'stop', atMs: T0, untilMs: null };
    fleet.store.beforeSave = (write) => {
      // An operator pauses the fleet just before the controller saves its eviction plan.
      if (inFlightOf(write.state) !== null) fleet.store.put('api', { pause });
    };
    await clock.run(
      Promise.all([
        start('one', T0 + 60_000),
        at(20_000, () => {
          fleet.scene = withVictim(hung);
        }),
      ]),
    );
    expect(fleet.acts).toEqual([]);
    expect(fleet.reports.at(-1)?.plan).toMatchObject({ kind: 'hold', holds: [{ rail: 'I5' }] });
  });

  it('records an action although a pause was written during it', async () => {
    const { clock, fleet, start, at } = setUp();
    fleet.onAct = (act) => {
      applyActions(fleet)(act);
      if (act.kind === 'kill') {
        fleet.store.put('api', { pause: { by: 'ops', reason: 'stop', atMs: T0, untilMs: null } });
      }
    };
    await clock.run(
      Promise.all([
        start('one', T0 + 60_000),
        at(20_000, () => {
          fleet.scene = withVictim(hung);
        }),
      ]),
    );
    expect(fleet.kinds()).toEqual(['deregister', 'kill']);
    expect(inFlightOf(fleet.store.row('api').state!)).toMatchObject({
      fence: 1,
      confirmedAtMs: expect.any(Number),
    });
  });

  it('keeps observing without acting while the store is unavailable, and reports that', async () => {
    const { clock, fleet, start, at } = setUp();
    await clock.run(
      Promise.all([
        start('one', T0 + 60_000),
        at(20_000, () => {
          fleet.store.down = true;
          fleet.scene = withVictim(hung);
        }),
      ]),
    );
    expect(fleet.acts).toEqual([]);
    expect(fleet.reports.at(-1)?.sentence).toContain('(I6): the store is down');
    expect(fleet.reports.at(-1)?.sentence).toMatch(
      /^Degraded: 2 of 3 members healthy \(quorum: 2\); i-3 .* is Zombie: .* for 3\d/,
    );
  });

  it("resumes a committed plan although the store's response was lost", async () => {
    const { clock, fleet, start, at } = setUp();
    fleet.onAct = applyActions(fleet);
    const { store } = fleet;
    let lost = 0;
    const forgetful = {
      load: store.load.bind(store),
      register: store.register.bind(store),
      setPause: store.setPause.bind(store),
      addOrder: store.addOrder.bind(store),
      save: async (...write: Parameters<typeof store.save>) => {
        const saved = await store.save(...write);
        if (inFlightOf(write[1].state) === null || lost > 0) return saved;
        lost += 1;
        throw new StoreUnavailable('the answer was lost');
      },
    };
    await clock.run(
      Promise.all([
        start('one', T0 + 60_000, { ...fleet.deps(), store: forgetful }),
        at(20_000, () => {
          fleet.scene = withVictim(hung);
        }),
      ]),
    );
    expect(lost).toBe(1);
    expect(fleet.kinds()).toEqual(['deregister', 'kill', 'replace']);
    expect(fleet.acts[1]?.act).toMatchObject({ fence: 1 });
    expect(fleet.reports.at(-1)?.cluster.condition).toBe('Quorate');
  });

  it('cancels the eviction when the victim is healthy at the final check', async () => {
    const { clock, fleet, start, at } = setUp();
    fleet.store.beforeSave = (write) => {
      if (inFlightOf(write.state) !== null) fleet.scene = HEALTHY_THREE;
    };
    await clock.run(
      Promise.all([
        start('one', T0 + 60_000),
        at(20_000, () => {
          fleet.scene = withVictim(hung);
        }),
      ]),
    );
    expect(fleet.acts).toEqual([]);
    expect(inFlightOf(fleet.store.row('api').state!)).toBeNull();
    expect(fleet.reports.some(({ sentence }) => sentence.includes('cancelled'))).toBe(true);
  });

  it('resumes an eviction whose invocation died between commit and action', async () => {
    const { clock, fleet, start, at } = setUp();
    const dying = new FakeFleet(clock, HEALTHY_THREE);
    const deps = { ...dying.deps(), store: fleet.store };
    let died = false;
    const untilDeath = runLoop(
      {
        ...deps,
        actuator: {
          ...deps.actuator,
          perform: async () => {
            died = true;
            return await new Promise<never>(() => undefined);
          },
        },
      },
      { fleet: 'api', policy: POLICY, id: 'one', untilMs: T0 + 120_000 },
    );
    void untilDeath;
    fleet.onAct = applyActions(fleet);
    await clock.run(
      Promise.all([
        at(20_000, () => {
          dying.scene = withVictim(hung);
          fleet.scene = withVictim(hung);
        }),
        at(40_000, () => undefined).then(async () => await start('two', T0 + 120_000)),
      ]),
    );
    expect(died).toBe(true);
    expect(dying.acts).toEqual([]);
    expect(fleet.kinds()).toEqual(['deregister', 'kill', 'replace']);
    expect(fleet.acts[1]?.act).toMatchObject({ fence: 1 });
  });

  it('never touches a victim whose address was reassigned before the action', async () => {
    const { clock, fleet, start, at } = setUp();
    fleet.store.beforeSave = (write) => {
      if (inFlightOf(write.state) === null) return;
      const moved = instance(3, { address: '10.0.0.99' });
      fleet.scene = { ...withVictim(hung), instances: [instance(1), instance(2), moved] };
    };
    await clock.run(
      Promise.all([
        start('one', T0 + 32_000),
        at(20_000, () => {
          fleet.scene = withVictim(hung);
        }),
      ]),
    );
    expect(fleet.acts).toEqual([]);
    expect(fleet.reports.some(({ sentence }) => sentence.includes('I12'))).toBe(true);
  });

  it('ends after one tick for a low-cost fleet', async () => {
    const { clock, fleet } = setUp();
    const policy = { ...POLICY, tickEveryMs: 60_000, blindGapMs: 90_000 };
    const watched = await clock.run(runLoop(fleet.deps(), { fleet: 'api', policy, id: 'one', untilMs: T0 + 120_000 }));
    expect(watched.ticks).toBe(1);
    expect(fleet.store.row('api').lease).toBeNull();
  });
});
