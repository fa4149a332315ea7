/**
 * When and how often operators are notified, across successive invocations that share only the fleet's row in the state
 * table.
 */
import { describe, expect, it } from 'vitest';
import {
  HEALTHY_THREE,
  hung,
  instance,
  killed,
  type Scene,
  T0,
  ways,
  withVictim,
  works,
  zombie,
} from '../../support/core/observations.ts';
import type { FakeFleet } from '../../support/fakes/fleet.ts';
import {
  appliesActions,
  HUNG,
  heals,
  LOST,
  messagesFor,
  REPLACED,
  reportsOf,
  type SentMessage,
} from '../../support/messages.ts';

const moments = (messages: readonly SentMessage[]) => messages.map(({ moment }) => moment);
const MINUTE_MS = 60_000;
const replaced: typeof heals = (fleet) => {
  fleet.scene = REPLACED;
};

describe('operators are notified', () => {
  it('of an eviction twice: when it begins, and when the replacement has joined', async () => {
    const messages = await messagesFor({ scene: HUNG, onAct: appliesActions });

    expect(moments(messages)).toEqual(['begun', 'over']);
    expect(messages[0]?.afterMs).toBeLessThan(15_000);
    expect(messages[0]?.subject).toBe('api: evicting unhealthy member i-3');
    expect(messages[1]?.text).toContain('i-3 was replaced by a new instance.');
  });

  it('of the recovery when the history records it, even if an instance is still draining', async () => {
    const draining = instance(3, { lifecycle: 'Terminating', target: 'draining' });
    const onAct: typeof appliesActions = (fleet) => (act) => {
      if (act.kind === 'kill') fleet.scene = withVictim(killed, [1, 2]);
      if (act.kind === 'replace') {
        const sights = { ...REPLACED.sights, 3: killed };
        fleet.scene = { sights, instances: [...[1, 2, 4].map((n) => instance(n)), draining] };
      }
    };
    const reports = await reportsOf({ scene: HUNG, onAct });
    const over = reports.find(({ message }) => message?.moment === 'over');

    expect(over).toMatchObject({
      finishing: [{ instanceId: 'i-3' }],
      cluster: { condition: 'Degraded' },
    });
    expect(over?.incident).toMatchObject({ quietSinceMs: expect.any(Number), endedMs: null });
    // The status agrees with the notification.
    expect((await messagesFor({ scene: HUNG, onAct }))[1]?.text).toContain(
      'Still: i-3 (10.0.0.3) is leaving the group (Terminating, running).',
    );
  });

  it('of an eviction that an operator requested, also of a healthy member', async () => {
    const order = { id: 'order-1', kind: 'evict', instanceId: 'i-3', by: 'ana@desk' } as const;
    const requestEviction = ({ store }: FakeFleet): void =>
      store.put('api', { orders: [{ ...order, reason: 'odd', atMs: T0 + MINUTE_MS }] });
    const messages = await messagesFor({ scene: HEALTHY_THREE, onAct: appliesActions, later: { 1: requestEviction } });

    expect(moments(messages)).toEqual(['begun', 'over']);
    expect(messages[0]?.subject).toBe('api: evicting i-3');
    expect(messages[0]?.text).toContain('Why: ana@desk requested it.');
  });

  it('of a quorum loss that needs an operator with one page, and a reminder every 15 minutes', async () => {
    const policy = { failover: 'tell', tickEveryMs: 5_000, suspectTickEveryMs: 5_000 } as const;
    const messages = await messagesFor({ scene: LOST, policy, minutes: 40, later: { 36: heals } });

    expect(moments(messages)).toEqual(['begun', 'person', 'reminder', 'reminder', 'over']);
    const [, first = 0, second = 0, third = 0] = messages.map(({ afterMs }) => afterMs);
    expect(first).toBeLessThan(MINUTE_MS);
    expect(Math.round((second - first) / MINUTE_MS)).toBe(15);
    expect(Math.round((third - second) / MINUTE_MS)).toBe(15);
    expect(messages[1]?.text).toContain('You: npx --no-install quorate failover --fleet api --reason "..."');
  });

  it('in shadow mode of the member that would have been evicted, with one page if it stays unhealthy', async () => {
    const policy = { mode: 'shadow' } as const;
    const messages = await messagesFor({ scene: HUNG, policy, minutes: 30, later: { 25: heals } });

    expect(moments(messages)).toEqual(['begun', 'person', 'over']);
    expect(messages.map(({ subject }) => subject)).toEqual([
      'api: would evict unhealthy member i-3 (shadow mode)',
      'api needs you: i-3 is unhealthy and still affects requests (shadow mode)',
      'api: recovered (shadow mode)',
    ]);
    expect(messages[2]?.text).toContain('i-3 has recovered.');
  });

  it('in shadow mode without mention of a pause, which blocks nothing that the mode allows', async () => {
    const pause = { by: 'ana@desk', reason: 'looking', atMs: T0, untilMs: null };
    const policy = { mode: 'shadow' } as const;
    const pauses = (fleet: FakeFleet): void => fleet.store.put('api', { pause });
    const messages = await messagesFor({ scene: HUNG, policy, minutes: 4, later: { 1: pauses } });

    expect(moments(messages)).toEqual(['begun', 'person']);
  });

  it('in shadow mode of a quorum loss once', async () => {
    const policy = { mode: 'shadow', failover: 'tell' } as const;
    const messages = await messagesFor({ scene: LOST, policy, minutes: 30 });

    expect(moments(messages)).toEqual(['begun', 'person']);
  });

  it('of a safety rule that blocks an eviction, with what they can do', async () => {
    const scene = { ...HUNG, inventory: { groupTagged: false } };
    const messages = await messagesFor({ scene, minutes: 10 });
    const reports = await reportsOf({ scene, minutes: 10 });

    expect(moments(messages)).toEqual(['begun', 'person']);
    // The blocking safety rules are stored between the ten invocations, so only the first blocked tick sees them as
    // new.
    const isBlocked = reports.map(({ plan }) => plan.kind === 'hold' && plan.holds.length > 0);
    const unknown = reports.filter(({ heldBefore = [] }, n) => isBlocked[n] && heldBefore.length === 0);
    expect(unknown).toHaveLength(1);
    expect(messages[1]?.text).toMatch(/\(I11\): the group does not carry the tag .* tag it/);
  });

  it('of an unhealthy member beyond the rate limit, which only an operator may evict', async () => {
    const hangs: typeof heals = (fleet) => {
      fleet.scene = { sights: { ...REPLACED.sights, 1: hung } };
    };
    const policy = { fleetKillsMax: 1 };
    const messages = await messagesFor({ scene: HUNG, onAct: appliesActions, policy, later: { 3: hangs } });

    expect(moments(messages)).toEqual(['begun', 'over', 'begun', 'person']);
    expect(messages[3]?.text).toMatch(/rate limit \(I9\): 1 kill in the last 60 min: .* is reached, 5\d min more\./);
    expect(messages[3]?.text).toContain('You: npx --no-install quorate evict --fleet api i-1 --reason "..."');
  });

  it('of a recovery only after requests stop failing on all members', async () => {
    const application = zombie.application;
    const onAct: typeof appliesActions = (fleet) => (act) => {
      appliesActions(fleet)(act);
      const failing = { ...works(1, 2, 4), application };
      if (act.kind === 'replace') fleet.scene = { sights: { 1: failing, 2: failing, 4: failing } };
    };
    const messages = await messagesFor({ scene: HUNG, onAct, later: { 3: replaced } });

    expect(moments(messages)).toEqual(['begun', 'person', 'over']);
    expect(messages[1]?.subject).toBe('api needs you: requests are failing, but all members are healthy');
  });

  it('when Auto Scaling health checks resume although nothing was evicted', async () => {
    const scene: Scene = {
      sights: { 1: hung, 2: hung, 3: hung },
      instances: [1, 2, 3].map((n) => instance(n, { target: 'unhealthy' })),
      inventory: { isCheckedByBalancer: true },
    };
    const messages = await messagesFor({ scene, minutes: 7 });

    expect(messages.map(({ subject }) => subject).join()).toContain('resumed Auto Scaling health checks');
  });

  it('of the recovery from a network cut only when the members reach each other again', async () => {
    const cut: typeof heals = (fleet) => {
      fleet.scene = ways([2, 3], [3, 2]);
    };
    const messages = await messagesFor({
      scene: HEALTHY_THREE,
      minutes: 6,
      later: { 0.7: cut, 4: heals },
    });

    expect(messages.map(({ subject }) => subject)).toEqual([
      'api: the network between members is cut',
      'api needs you: the network between members is cut',
      'api: recovered',
    ]);
  });

  it('of a hung member that someone else put in Standby, and that its peers still wait for', async () => {
    const instances = [1, 2, 3].map((n) => instance(n, n === 3 ? { lifecycle: 'Standby' } : {}));
    const scene = { ...HUNG, instances, inventory: { desired: 2 } };
    const messages = await messagesFor({ scene, later: { 3: heals } });

    expect(moments(messages)).toEqual(['begun', 'person', 'over']);
    expect(messages[1]?.text).toContain('You: npx --no-install quorate evict --fleet api i-3 --reason "..."');
  });

  it('of a member that never comes back, after ten minutes', async () => {
    const gone = { sights: { 1: works(1, 2), 2: works(1, 2) }, inventory: { desired: 3 } };
    const onAct: typeof appliesActions = (fleet) => (act) => {
      if (act.kind === 'kill') fleet.scene = withVictim(killed, [1, 2]);
      if (act.kind === 'replace') fleet.scene = gone;
    };
    const messages = await messagesFor({ scene: HUNG, onAct, minutes: 40 });

    expect(moments(messages)).toEqual(['begun', 'person']);
    expect(messages[1]?.subject).toBe('api needs you: a member is missing');
  });

  it('when requests fail although all members are healthy, also by a dedicated event', async () => {
    const application = zombie.application;
    const failing = { ...works(1, 2, 3), application };
    const scene = { sights: { 1: failing, 2: failing, 3: failing } };
    const reports = await reportsOf({ scene, later: { 3: heals } });
    const messages = await messagesFor({ scene, later: { 3: heals } });

    expect(moments(messages)).toEqual(['begun', 'person', 'over']);
    expect(messages[1]?.text).toContain('the application fails on i-1, i-2, i-3, although every member is healthy.');
    expect(messages[1]?.afterMs).toBeLessThan(MINUTE_MS);
    expect(reports.filter(({ usersFail }) => usersFail?.isNew)).toHaveLength(1);
  });

  it('twice when the application fails on several members, and traffic is routed to the others', async () => {
    const unserved = { ...works(1, 2, 3), application: zombie.application };
    const sights = { 1: works(1, 2, 3), 2: unserved, 3: unserved };
    const instances = [1, 2, 3].map((n) => instance(n, { target: n === 1 ? 'healthy' : 'unhealthy' }));
    const messages = await messagesFor({ scene: { sights, instances }, minutes: 32, later: { 30: heals } });

    expect(moments(messages)).toEqual(['begun', 'person', 'over']);
    expect(messages[1]?.subject).toBe('api needs you: the application fails on i-2, i-3');
    expect(messages[1]?.afterMs).toBeLessThan(11 * MINUTE_MS);
  });

  it('when the load balancer finds no member healthy', async () => {
    const instances = [1, 2, 3].map((n) => instance(n, { target: 'unhealthy' }));
    const sights = { 1: works(1, 2, 3), 2: works(1, 2, 3), 3: works(1, 2, 3) };
    const messages = await messagesFor({ scene: { sights, instances }, minutes: 6 });

    expect(messages.map(({ text }) => text.split('\n')[1])).toEqual([
      'Why: the load balancer reports no healthy target, although every member is healthy.',
    ]);
  });
});

it('nothing is reported for a member that is silent for five seconds', async () => {
  expect(await messagesFor({ scene: HUNG, later: { 0.42: heals } })).toEqual([]);
  const hangs = (fleet: FakeFleet): void => {
    fleet.scene = HUNG;
  };
  const old = { scene: HEALTHY_THREE, later: { 12: hangs, 12.08: heals }, minutes: 14 };
  expect(await messagesFor(old)).toEqual([]);
});
