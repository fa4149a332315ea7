/** Failovers that operators request: the dry run, the command, and its abort. */
import { describe, expect, it } from 'vitest';
import { failoverLines } from '../../../src/cli/inspect/failover-lines.ts';
import type { Preview, Routing } from '../../../src/core/model/observed/failover.ts';
import type { Fallible } from '../../../src/core/model/observed/fallible.ts';
import type { ReplicationCheck } from '../../../src/core/model/replication-check.ts';
import type { Failover } from '../../../src/core/model/stored/failover.ts';
import type { FailoverReport } from '../../../src/views/failover.ts';
import { POLICY, T0 } from '../../support/core/observations.ts';
import { PLAIN } from '../../support/golden.ts';
import { recordOf, setUp } from './fixture.ts';

const TWO_SIDES = { ...POLICY, standby: true, sessions: true };
const SESSIONS = { maps: ['sessions', 'carts'], entriesPerS: 4_000 };

const VERIFIED: Preview = { observer: 'a', answer: 'ok', detail: 'HTTP 200' };

const setUpSides = (routing: Routing = { side: 'blue', preview: null }, policy = TWO_SIDES, preview = VERIFIED) => {
  const set = setUp(undefined, policy);
  const [fleet] = set.fleets;
  if (fleet === undefined) throw new Error('no fleet');
  Object.assign(fleet, {
    sessions: SESSIONS,
    deps: {
      ...fleet.deps,
      move: {
        routing: async () => await Promise.resolve({ ok: true, value: routing }),
        courier: async () => await Promise.resolve({ ok: true, value: null }),
        vault: async () => await Promise.resolve({ ok: true, value: null }),
      },
    },
  });
  for (const observer of fleet.deps.observers) observer.preview = async () => await Promise.resolve(preview);
  set.watched();
  return set;
};

const DRY_RUN = { kind: 'failover', fleet: 'api', order: 'move' } as const;
const ORDER = { fleet: 'api', reason: 'new version', by: 'ops@desk', requestId: 'request-1' };

const failover: Failover = {
  fence: 4,
  path: 'move',
  because: 'asked for by ops',
  expected: 'no sessions',
  begunBy: 'order',
  orderId: 'request-1',
  from: 'blue',
  to: 'green',
  size: 3,
  startedAtMs: T0 - 30_000,
  phase: 'copy',
  phaseSinceMs: T0 - 10_000,
  changed: [{ what: 'size', side: 'green', min: 0, desired: 0 }],
  courier: null,
  isolatedAtMs: 0,
  undoes: null,
  isPlanned: false,
};

const REACHED = { ok: true } as const;
const checkWith = (named: number, more: Partial<ReplicationCheck> = {}): ReplicationCheck => ({
  row: REACHED,
  member: REACHED,
  bucket: null,
  maps: {
    ok: true,
    value: [
      { name: 'sessions', size: named, isNamed: true },
      { name: 'spring:session:sessions', size: 30, isNamed: false },
    ],
  },
  ...more,
});

const dryRun = async (set: ReturnType<typeof setUp>, query: object = {}): Promise<FailoverReport> => {
  const reply = await set.ask({ ...DRY_RUN, ...query });
  return (reply as unknown as { report: FailoverReport }).report;
};

const dryRunWith = async (check: Fallible<ReplicationCheck>, query: object = {}) => {
  const set = setUpSides();
  Object.assign(set.fleets[0]!.deps, { checkReplication: async () => check });
  return await dryRun(set, query);
};

/** The text that `quorate failover --dry-run` prints for the report. */
const textOf = (report: FailoverReport): string => `${failoverLines(report, PLAIN, '--fleet api').join('\n')}\n`;

it('refuses a switchover of a group that is too large, and only warns before an emergency failover', async () => {
  const set = setUpSides();
  const { deps } = set.fleets[0]!;
  const { inventory } = deps;
  const read: typeof inventory.read = async (...request) => {
    const found = await inventory.read(...request);
    return found.ok ? { ok: true, value: { ...found.value, desired: 250, max: 300 } } : found;
  };
  Object.assign(deps, { inventory: { read } });
  const tooLarge = expect.stringContaining('250 instances, and at most 200');

  expect((await dryRun(set)).answer).toMatchObject({ status: 'refused', detail: tooLarge });
  expect(await dryRun(set, { order: 'failover' })).toMatchObject({
    answer: { status: 'accepted' },
    sizeWarning: tooLarge,
  });
});

describe('the sessions in a dry run', () => {
  it('lists every map with its size', async () => {
    expect(await dryRunWith({ ok: true, value: checkWith(12) })).toMatchObject({
      verdict: 'fine',
      expected: 'no sessions',
      maps: [
        { name: 'sessions', size: 12, isNamed: true },
        { name: 'spring:session:sessions', size: 30, isNamed: false },
      ],
    });
  });

  it('states how long the copy takes, and names the setting if users would not wait that long', async () => {
    const fitting = await dryRunWith({ ok: true, value: checkWith(500_000, { bytes: 1e9 }) });
    expect(textOf(fitting)).toContain('duration   copying 500,000 entries (1,000 MB) takes about 2 min');
    const late = await dryRunWith({ ok: true, value: checkWith(4_000_000) });
    expect(late.caveats).toContainEqual(expect.stringMatching(/about 17 min.*sessions.entriesPerS to 6700/));
  });

  it('refuses more entries than can be copied', async () => {
    expect(await dryRunWith({ ok: true, value: checkWith(12_000_000) })).toMatchObject({
      answer: { status: 'refused', detail: expect.stringContaining('at most 11,000,000') },
      expected: expect.stringMatching(/^unknown/),
      caveats: expect.arrayContaining([expect.stringContaining('sessions.maps')]),
    });
  });

  it('fails for empty maps until the operator allows them, and names the maps in use', async () => {
    const check = { ok: true, value: checkWith(0) } as const;
    const report = await dryRunWith(check);
    expect(report.answer.status).toBe('refused');
    await expect(textOf(report)).toMatchFileSnapshot('golden/failover/empty-maps.txt');
    expect((await dryRunWith(check, { allowEmptyMaps: true })).verdict).toBe('fine');
  });

  it('fails when session replication cannot reach DynamoDB', async () => {
    const value = checkWith(12, { row: { ok: false, error: 'timed out' } });
    const report = await dryRunWith({ ok: true, value });
    expect(report.verdict).toBe('unhealthy');
    await expect(textOf(report)).toMatchFileSnapshot('golden/failover/table-unreachable.txt');
  });

  it('promises nothing when the check could not run', async () => {
    expect(await dryRunWith({ ok: false, error: 'throttled' })).toMatchObject({
      expected: 'unknown: session replication was not checked: throttled',
      maps: null,
    });
  });
});

describe('a dry run', () => {
  it('shows the direction, each step, the expected loss, and what remains', async () => {
    const report = await dryRun(setUpSides());
    expect(report).toMatchObject({
      verdict: 'fine',
      path: 'move',
      expected: 'no sessions',
      against: [],
      answer: { status: 'accepted', detail: 'move begun' },
    });
    await expect(textOf(report)).toMatchFileSnapshot('golden/failover/accepted.txt');
  });

  it('reports that the members will be verified directly, and why', async () => {
    const obstacle = { cause: 'rule', reason: 'the listener authenticates users' } as const;
    const report = await dryRun(setUpSides({ side: 'blue', preview: null, obstacle }));
    expect(report.verdict).toBe('fine');
    await expect(textOf(report)).toMatchFileSnapshot('golden/failover/verified-directly.txt');
  });

  it('warns of a Cognito user pool that the fleets file does not name', async () => {
    const { caveats } = await dryRun(setUpSides({ side: 'blue', preview: null, unnamedPools: ['pool-a'] }));
    expect(caveats).toContainEqual(expect.stringMatching(/rolled back .* pool-a: add it to routing\.userPools/));
  });

  it('sends the verification request to the active group, and warns if it fails', async () => {
    const set = setUpSides(undefined, undefined, { ...VERIFIED, answer: 'wrong', detail: 'HTTP 404', status: 404 });
    await expect(textOf(await dryRun(set))).toMatchFileSnapshot('golden/failover/verification-fails.txt');
  });

  it('stores no command and takes no action', async () => {
    const set = setUpSides();
    const before = set.fleet.store.row('api');
    await set.ask(DRY_RUN);
    expect(set.fleet.store.row('api')).toEqual(before);
    expect(set.fleet.acts).toEqual([]);
  });

  it.each<[string, Routing, typeof TWO_SIDES, string]>([
    [
      'users are led from outside',
      { side: null, preview: null },
      TWO_SIDES,
      'operator control (I5): the load balancer does not route all traffic to the active group',
    ],
    [
      'the fleet is in shadow',
      { side: 'blue', preview: null },
      { ...TWO_SIDES, mode: 'shadow' },
      'operator control (I5): the fleet is in shadow mode',
    ],
  ])('reports that the command would be refused when %s', async (_, routing, policy, detail) => {
    const reply = await setUpSides(routing, policy).ask(DRY_RUN);
    expect(reply).toMatchObject({
      report: {
        verdict: 'unhealthy',
        answer: { status: 'refused', detail: expect.stringContaining(detail) },
      },
    });
  });

  it.each<[Routing['side'], string]>([
    ['blue', 'would be accepted'],
    [null, 'would be refused'],
  ])('in shadow mode also gives the answer of act mode: %#', async (side, expected) => {
    const reply = await setUpSides({ side, preview: null }, { ...TWO_SIDES, mode: 'shadow' }).ask(DRY_RUN);
    const { report } = reply as { report: FailoverReport };

    expect(failoverLines(report, PLAIN, '')).toContainEqual(expect.stringMatching(`^act mode +${expected}`));
  });

  it('of a fleet without a standby shows a rebuild', async () => {
    const set = setUp();
    set.watched();
    const reply = await set.ask({ ...DRY_RUN, order: 'failover' });
    expect(reply).toMatchObject({ ok: true, report: { path: 'rebuild', notCarried: [] } });
  });
});

describe('a fleet-wide command', () => {
  it.each(['failover', 'move', 'abort'] as const)('%s is stored once, however often it is repeated', async (kind) => {
    const set = setUpSides();
    const event = { ...ORDER, kind };
    const record = { ...recordOf('done', 'done'), kind, instanceId: null };
    const ask = async () => await set.order(event);
    const replies = await set.clock.run(Promise.all([ask(), set.decides(record, 2_000)]));
    expect(replies[0]).toMatchObject({ ok: true, answer: 'done', requestId: 'request-1' });
    expect(await set.command(event)).toMatchObject({ ok: true, answer: 'done' });
    expect(set.fleet.store.row('api').orders).toMatchObject([
      { id: 'request-1', kind, instanceId: null, reason: 'new version' },
    ]);
  });

  it('carries the confirmation that the named maps may be empty', async () => {
    const set = setUpSides();
    const record = { ...recordOf('done', 'done'), kind: 'move' as const, instanceId: null };
    const ordering = set.order({ ...ORDER, kind: 'move', allowEmptyMaps: true });
    await set.clock.run(Promise.all([ordering, set.decides(record, 2_000)]));
    expect(set.fleet.store.row('api').orders).toMatchObject([{ allowsEmptyMaps: true }]);
  });

  it('is refused when its id belongs to a different command', async () => {
    const set = setUpSides();
    const record = { ...recordOf('done', 'done'), kind: 'abort' as const, instanceId: null };
    set.watched({ orders: [record] });
    expect(await set.command({ ...ORDER, kind: 'failover' })).toMatchObject({
      ok: false,
      why: 'refused',
      message: expect.stringContaining('was used for another command'),
    });
  });

  it('needs a reason, and no instance', async () => {
    const set = setUpSides();
    expect(await set.command({ ...ORDER, kind: 'abort', reason: '' })).toMatchObject({ ok: false });
    expect(await set.command({ ...ORDER, kind: 'move', instanceId: 'i-1' })).toMatchObject({
      ok: false,
      why: 'wrong',
    });
  });
});

describe('a failover in progress', () => {
  it('is reported by the orders, status, plan and explain queries', async () => {
    const set = setUpSides();
    set.watched({ failover });
    expect(await set.ask({ kind: 'orders', fleet: 'api' })).toMatchObject({
      report: { failover: { fence: 4, orderId: 'request-1', phase: 'copy', path: 'move' } },
    });
    expect(await set.ask({ kind: 'status', fleet: 'api' })).toMatchObject({
      report: { verdict: 'unhealthy', active: 'blue', failover: { phase: 'copy' } },
    });
    expect(await set.ask({ kind: 'plan', fleet: 'api' })).toMatchObject({
      report: { verdict: 'unhealthy' },
    });
    const explained = await set.ask({ kind: 'explain', fleet: 'api' });
    expect(JSON.stringify(explained)).toContain('failover 4: failing over from blue to green');
  });
});
