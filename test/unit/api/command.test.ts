import { describe, expect, it } from 'vitest';
import { handleCommand } from '../../../src/api/command.ts';
import { QuorateError, StateUnreadable } from '../../../src/controller/errors.ts';
import type { Reporter } from '../../../src/controller/ports.ts';
import { T0 } from '../../support/core/observations.ts';
import { underHeadings } from '../../support/golden.ts';
import { EVICT, recordOf, setUp } from './fixture.ts';

const ordersIn = ({ fleet }: ReturnType<typeof setUp>): readonly unknown[] =>
  fleet.store.row('api').orders.map(({ id, kind, instanceId }) => [id, kind, instanceId]);

describe('a test message', () => {
  const NOTIFY = { kind: 'notify', fleet: 'api', by: 'ops@desk', requestId: 'n-1' } as const;
  const ask = async (notify?: Reporter['notify']) => {
    const { fleets } = setUp();
    const asked = fleets.map((each) => {
      const reporter = { ...each.deps.reporter, ...(notify && { notify }) };
      return { ...each, deps: { ...each.deps, reporter } };
    });
    return await handleCommand(NOTIFY, asked, { id: 'command-1', untilMs: 0 });
  };

  it('is sent in the name of the operator who requested it', async () => {
    const heard: string[] = [];
    const reply = await ask(async (by) => {
      heard.push(by);
      await Promise.resolve();
    });

    expect(reply).toMatchObject({ ok: true, answer: 'done', requestId: 'n-1' });
    expect(heard).toEqual(['ops@desk']);
  });

  it('fails when it is not accepted', async () => {
    const reply = await ask(async () => await Promise.reject(new QuorateError('access denied')));

    expect(reply).toEqual({
      ok: false,
      why: 'unknown',
      statesOutcome: true,
      message: 'nobody was told: access denied',
    });
    expect(await ask()).toMatchObject({ ok: false, why: 'refused' });
  });
});

describe('an operator command', () => {
  it('is passed to the watching invocation, and returns the decision', async () => {
    const set = setUp();
    set.watched();

    const [reply] = await set.clock.run(
      Promise.all([set.order(EVICT), set.decides(recordOf('accepted', 'eviction 8 has begun'), 2_000)]),
    );

    expect(reply).toEqual({
      ok: true,
      answer: 'accepted',
      requestId: 'request-1',
      message: 'eviction 8 has begun',
    });
    expect(ordersIn(set)).toEqual([['request-1', 'evict', 'i-3']]);
    expect(set.fleet.store.row('api').orders[0]).toMatchObject({
      by: 'ops@desk',
      reason: 'disk is full',
      atMs: T0 + 1_000,
    });
    // The request only waited for the decision. It ran no tick and did not take over from the running controller.
    expect([set.fleet.reports, set.fleet.store.row('api').watcher]).toEqual([[], null]);
  });

  it('is refused with the message of the safety rule', async () => {
    const set = setUp();
    set.watched();

    const [reply] = await set.clock.run(
      Promise.all([set.order(EVICT), set.decides(recordOf('refused', 'I3: no majority is left'), 500)]),
    );

    expect(reply).toEqual({ ok: false, why: 'refused', message: 'I3: no majority is left' });
  });

  it('is idempotent for the same request id', async () => {
    const set = setUp();
    set.watched();

    const [one, other] = await set.clock.run(
      Promise.all([
        set.order(EVICT, 'command-1'),
        set.order(EVICT, 'command-2'),
        set.decides(recordOf('accepted', 'eviction 8 has begun'), 3_000),
      ]),
    );
    // Repeating the request must return the same response, even though the evicted member is gone.
    set.fleet.scene = { sights: {} };
    const later = await set.command(EVICT);

    expect([other, later]).toEqual([one, one]);
    expect(one).toMatchObject({ ok: true, answer: 'accepted' });
    expect(ordersIn(set)).toHaveLength(1);
  });

  const others = {
    'another instance': { instanceId: 'i-2' },
    'another kind': { kind: 'replace' },
    'another reason': { reason: 'something else' },
  };
  it.each(Object.entries(others))('with a used request id and %s is refused', async (_, change) => {
    const set = setUp();
    set.watched();
    await set.fleet.store.addOrder('api', { ...EVICT, id: 'request-1', atMs: T0 });

    const reply = await set.command({ ...EVICT, ...change });

    expect(reply).toEqual({
      ok: false,
      why: 'refused',
      message: 'request id request-1 was used for another command: choose a new one',
    });
    expect(ordersIn(set)).toHaveLength(1);
  });

  it('that loses the race for its request id is refused, not mistaken for the other one', async () => {
    const set = setUp();
    set.watched();

    const [one, other] = await set.clock.run(
      Promise.all([
        set.order(EVICT),
        set.order({ ...EVICT, instanceId: 'i-2' }),
        set.decides(recordOf('accepted', 'begun'), 3_000),
      ]),
    );

    expect(ordersIn(set)).toHaveLength(1);
    expect(new Set([one, other].map(({ ok }) => ok))).toEqual(new Set([false, true]));
    expect([one, other]).toContainEqual(
      expect.objectContaining({ message: expect.stringContaining('was used for another command') }),
    );
  });

  it('that is not decided in time explains how to retry', async () => {
    const set = setUp();
    set.watched();

    const reply = await set.command(EVICT);

    expect(reply).toEqual({
      ok: false,
      why: 'unknown',
      message: 'not decided in time: retry with the same request id, request-1',
    });
    expect(set.clock.nowMs()).toBeGreaterThanOrEqual(T0 + 26_000);
    expect(ordersIn(set)).toHaveLength(1);
  });

  it('keeps waiting through a short store outage', async () => {
    const set = setUp();
    set.watched();
    const outage = async (): Promise<void> => {
      await set.clock.sleep(1_500);
      set.fleet.store.down = true;
      await set.clock.sleep(4_000);
      set.fleet.store.down = false;
      await set.decides(recordOf('accepted', 'begun'), 1_000);
    };

    const [reply] = await set.clock.run(Promise.all([set.order(EVICT), outage()]));

    expect(reply).toMatchObject({ ok: true, answer: 'accepted' });
  });
});

describe('a reason', () => {
  it.each(['Überlast', '過負荷', 'सर्वर धीमा है', 'הדיסק מלא', '🔥'.repeat(200)])('may be %s', async (reason) => {
    const set = setUp();
    set.watched();

    await set.command({ ...EVICT, reason, by: 'Jürgen@büro' });

    expect(set.fleet.store.row('api').orders).toMatchObject([{ reason, by: 'Jürgen@büro' }]);
  });
});

describe('requests that are refused before any write', () => {
  const cases = {
    'an unknown fleet': [{ fleet: 'shop' }, 'wrong'],
    'an instance of another group': [{ instanceId: 'i-0feedbeef00000001' }, 'refused'],
    'an id with shell characters': [{ instanceId: 'i-3; rm -rf /' }, 'wrong'],
    'an id of something else': [{ instanceId: 'arn:aws:ec2:x' }, 'wrong'],
    'no reason': [{ reason: undefined }, 'wrong'],
    'an empty reason': [{ reason: '   ' }, 'wrong'],
    'a reason that turns the direction of writing': [{ reason: 'disk \u202elluf si' }, 'wrong'],
    'a reason of 201 characters': [{ reason: 'ü'.repeat(201) }, 'wrong'],
    'a reason that moves the cursor': [{ reason: 'x\u001b[2J' }, 'wrong'],
    'a request id with spaces': [{ requestId: 'a b' }, 'wrong'],
    'an unknown field': [{ force: true }, 'wrong'],
    'an unknown kind': [{ kind: 'terminate' }, 'wrong'],
  } as const;

  it('each with its cause', async () => {
    const set = setUp();
    set.watched();
    const { version } = set.fleet.store.row('api');
    const messages: [string, string][] = [];

    for (const [name, [change, why]] of Object.entries(cases)) {
      const reply = await set.command({ ...EVICT, ...change });
      expect({ name, ...reply }).toEqual({ name, ok: false, why, message: expect.any(String) });
      if (!reply.ok) messages.push([name, reply.message]);
    }

    expect(set.fleet.store.row('api').version).toBe(version);
    await expect(underHeadings(messages)).toMatchFileSnapshot('golden/refused-commands.txt');
  });

  it('a missing field', async () => {
    const { reason: _, ...order } = EVICT;

    const reply = await setUp().command(order);

    expect(reply).toEqual({
      ok: false,
      why: 'wrong',
      message: "the request's reason is not there",
    });
  });

  it('any request while the inventory cannot be read', async () => {
    const set = setUp();
    set.watched();
    const deps = set.fleets[0]!.deps;
    Object.assign(deps.inventory, {
      read: async () => await Promise.resolve({ ok: false, error: 'DescribeInstances was throttled' }),
    });

    const reply = await set.command(EVICT);

    expect(reply).toEqual({
      ok: false,
      why: 'unknown',
      message: 'is it in the group? DescribeInstances was throttled',
    });
    expect(ordersIn(set)).toEqual([]);
  });

  it('any request while the store is down, or its row is corrupt', async () => {
    const set = setUp();
    set.watched();
    set.fleet.store.down = true;
    const down = await set.command(EVICT);
    set.fleet.store.down = false;
    Object.assign(set.fleet.store, {
      load: async () => await Promise.reject(new StateUnreadable('the state is not JSON')),
    });
    const corrupt = await set.command(EVICT);

    expect([down, corrupt]).toEqual([
      { ok: false, why: 'unknown', message: 'the store is down' },
      { ok: false, why: 'unknown', message: 'the state is not JSON' },
    ]);
  });
});
