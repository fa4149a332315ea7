/** Invokes the packaged functions in the lab's Lambda by name over the wire, as operators, alarms and rules do. */
import { PutEventsCommand } from '@aws-sdk/client-eventbridge';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Packaged, startPackaged } from '../../support/region/packaged-fixture.ts';
import { skipWithoutMoto, until } from '../../support/region/region-fixture.ts';
import { type AlarmParts, direct, throughBus } from '../../unit/controller/alarms/alarms.ts';

const FLEETS = `
fleets:
  api: { group: api-servers, networks: [10.77.0.0/16], member: { service: api.service } }
`;
const UNKNOWN_INSTANCE = 'i-0feedbeef00000001';

describe.skipIf(skipWithoutMoto)('the packaged functions', () => {
  let packaged: Packaged;

  beforeAll(async () => {
    packaged = await startPackaged({ fleets: FLEETS });
  });
  afterAll(async () => await packaged?.stop());

  const invoke = async (name: string, event: unknown): Promise<unknown> => await packaged.invoke(name, event);
  const alarm = (more: Partial<AlarmParts> = {}) => direct({ atMs: Date.now(), dimensions: { Fleet: 'api' }, ...more });
  const untilLeaseHeld = async (): Promise<void> => {
    await until(async () => {
      const status = await packaged.ask({ kind: 'status' });
      return (status as { report: { lease: unknown } }).report.lease;
    });
  };

  it('handle an alarm: the running controller continues, and foreign alarms are refused with a reason', async () => {
    await untilLeaseHeld();

    const woken = await invoke('alarm', alarm());
    const over = await invoke('alarm', alarm({ state: 'OK' }));
    const stale = await invoke('alarm', alarm({ atMs: Date.now() - 300_000 }));
    const forged = await invoke('alarm', alarm({ account: '999999999999' }));
    const unknown = await invoke('alarm', alarm({ dimensions: { Fleet: 'shop' } }));

    expect(woken).toMatchObject({
      answer: 'woken',
      fleets: { api: expect.stringMatching(/^already watching: /) },
    });
    expect([over, stale]).toMatchObject([{ answer: 'ignored' }, { answer: 'ignored' }]);
    expect([forged, unknown]).toMatchObject([{ answer: 'refused' }, { answer: 'refused' }]);
  });

  it('are invoked by the EventBridge rule when a Quorate alarm fires, and by no other alarm', async () => {
    const { invocations } = packaged.bench.lambda.find('quorate-test-alarm');
    const put = async (name: string, state = 'ALARM'): Promise<void> => {
      const {
        source,
        resources,
        detail,
        'detail-type': type,
      } = throughBus({
        name,
        state,
        atMs: Date.now(),
      });
      const entry = { Source: source, DetailType: type, Resources: resources };
      await packaged.aws.events.send(new PutEventsCommand({ Entries: [{ ...entry, Detail: JSON.stringify(detail) }] }));
    };
    await put('others-cpu');
    await put('quorate-test-api-calm', 'OK');
    // Unlike the handcrafted events above, this event comes from the lab's CloudWatch, which puts it on the bus when
    // the alarm fires.
    packaged.bench.alarms.set('quorate-test-api-silent', 'ALARM');

    const woken = await until(async () =>
      invocations.find(({ payload }) => payload.includes('quorate-test-api-silent')),
    );

    expect(JSON.parse(woken.payload)).toMatchObject({
      answer: 'woken',
      fleets: { api: expect.anything() },
    });
    expect(invocations.some(({ payload }) => /others-cpu|api-calm/.test(payload))).toBe(false);
  });

  it('answer queries, and refuse anything else', async () => {
    await untilLeaseHeld();

    const plan = await packaged.ask({ kind: 'plan' });
    const explain = await packaged.ask({ kind: 'explain' });
    const probe = await packaged.ask({ kind: 'probe' });
    const wrong = await invoke('query', { kind: 'evict', fleet: 'api' });

    expect([plan, explain, probe]).toMatchObject([{ ok: true }, { ok: true }, { ok: true }]);
    expect(explain).toMatchObject({ report: { nodes: [{}, {}, {}] } });
    expect(wrong).toMatchObject({ ok: false, why: 'wrong' });
  });

  it('refuse commands for unknown instances before anything is stored', async () => {
    const eviction = {
      kind: 'evict',
      fleet: 'api',
      instanceId: UNKNOWN_INSTANCE,
      reason: 'x',
      by: 'me',
      requestId: 'r-1',
    };

    const unknown = await invoke('command', eviction);
    const shell = await invoke('command', { ...eviction, instanceId: 'i-1;reboot' });
    const orders = await packaged.ask({ kind: 'orders' });

    expect(unknown).toMatchObject({ ok: false, why: 'refused' });
    expect(shell).toMatchObject({ ok: false, why: 'wrong' });
    expect(orders).toMatchObject({ ok: true, report: { orders: [] } });
  });

  it('are invoked by name from the CLI', async () => {
    await untilLeaseHeld();

    const explain = await packaged.quorate('explain');
    const evict = await packaged.quorate('evict', UNKNOWN_INSTANCE, '--reason', 'x', '--yes');
    const elsewhere = await packaged.quorate('plan', '--stage', 'other');

    expect(explain.stdout).toMatch(/^api {2}\w+: /);
    expect(explain.stdout.split('\n').every((line) => line.length <= 80)).toBe(true);
    expect([evict.status, evict.stderr]).toEqual([1, expect.stringContaining('is not in the group of fleet api')]);
    expect([elsewhere.status, elsewhere.stderr]).toEqual([
      3,
      expect.stringContaining('there is no function quorate-other-query in this region'),
    ]);
  });
});
