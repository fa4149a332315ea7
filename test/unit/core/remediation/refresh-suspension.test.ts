/** When Quorate makes an instance refresh wait for a new member, and which members it reports as failed. */
import { expect, it } from 'vitest';
import { withFacts } from '../../../../src/core/derived/assess.ts';
import { isAwaitedByRefresh } from '../../../../src/core/diagnosis/host-reports.ts';
import type { ActiveRefresh, Instance, Inventory } from '../../../../src/core/model/observed/inventory.ts';
import type { RefreshHold } from '../../../../src/core/model/stored/departures.ts';
import { awaitsOperator, operationsOf } from '../../../../src/core/operations.ts';
import { tickOf } from '../../../../src/core/plan.ts';
import { withRefreshHold } from '../../../../src/core/remediation/operations/refresh-hold.ts';
import { all, type Change, core, evicting, memory, node, observed, state } from '../../../support/core/changes.ts';
import * as w from '../../../support/core/observations.ts';
import { decide } from '../../../support/core/timeline.ts';

const { T0 } = w;
const GROUP = { group: 'web', region: 'eu-west-1' };
const REFRESH: ActiveRefresh = { ...GROUP, id: 'r-1', isAdvancing: true, startedAtMs: T0 - 600_000, warmupMs: 0 };
const PROCESSES = ['InstanceRefresh'];
const HOLD: RefreshHold = {
  ...GROUP,
  refreshId: 'r-1',
  side: 'blue',
  status: 'held',
  processes: PROCESSES,
  untilMs: T0 + 600_000,
  failed: [],
};

/** A refresh has launched instance 4 beside three older ones. */
const refreshing = (
  refresh: Partial<ActiveRefresh> = {},
  changes: Record<number, Partial<Instance>> = {},
  more: Partial<Inventory> = {},
): Change => {
  const instances = [1, 2, 3, 4].map((n) => w.instance(n, { ...(n === 4 && { launchedAtMs: T0 }), ...changes[n] }));
  const otherActors = [{ kind: 'instanceRefresh', detail: 'r-1' }] as const;
  const value = w.inventoryOf(instances, { desired: 3, otherActors, refresh: { ...REFRESH, ...refresh }, ...more });
  return observed({ inventory: { ok: true, value } });
};
const suspended = (...[refresh, changes, more]: Parameters<typeof refreshing>): Change =>
  all(refreshing(refresh, changes, { suspended: PROCESSES, ...more }), state({ refreshHold: HOLD }));
const recorded = (change: Partial<RefreshHold>): Change => state({ refreshHold: { ...HOLD, ...change } });
/** A rollback began after instance 4 was launched. Member 3 runs on an instance that was launched at the given time. */
const rollingBack = (launchedAtMs = T0 - 300_000): Change =>
  refreshing({ rollbackAtMs: T0 + 1_000 }, { 3: { launchedAtMs } });

const BOOTING = refreshing()(decide({ nodes: { 4: { 0: 'down' } }, untilS: 2 }).situation);
const RESTARTING = decide({ nodes: { 3: { 1: 'down' }, 4: { 0: 'down' } }, untilS: 8 }).situation;
const JOINED = memory(4, { listedSinceMs: T0 });
const SERVING = decide({ size: 4, nodes: {}, untilS: 2 }).situation;
const DEAD = node(4, { condition: 'Dead' });
const holdAfter = (change: Change) => withRefreshHold(tickOf(withFacts(change(BOOTING)))).refreshHold;

it.each<[string, boolean, Change]>([
  ['the new member has not joined', true, all()],
  ['the new member is listed, but does not answer', true, JOINED],
  ['the new member serves', false, () => refreshing()(SERVING)],
  ['the new member gets no traffic yet', true, () => refreshing({}, { 4: { target: 'initial' } })(SERVING)],
  ['the missing member is older than the refresh', false, refreshing({}, { 4: { launchedAtMs: T0 - 900_000 } })],
  ['the warm-up has just begun', false, refreshing({ warmupMs: 300_000 })],
  ['the warm-up follows a root volume replacement', true, refreshing({ warmupMs: 300_000, replacesRootVolume: true })],
  ['the refresh is baking', false, refreshing({ isAdvancing: false })],
  ['no old instance is left', false, refreshing({ startedAtMs: T0 - 7_200_000 })],
  ['no member is healthy', false, core()],
  ['a rollback could take a member while another boots', true, rollingBack()],
  ['the rollback discards that failed member', false, all(rollingBack(), DEAD)],
  ['all members are older than the refresh that is rolled back', false, rollingBack(T0 - 900_000)],
  ['the other new member comes from the rollback', false, rollingBack(T0 + 1_000)],
])('when %s, the refresh is suspended: %s', (_, expected, change) => {
  expect(holdAfter(change)?.status).toBe(expected ? 'asked' : undefined);
});

it.each<[string, string, Change]>([
  ['the new member has not joined', 'held', all()],
  ['its warm-up has just begun', 'held', suspended({ warmupMs: 300_000 })],
  ['no member is healthy any more', 'held', core()],
  ['the new member is listed, but does not answer', 'held', JOINED],
  ['the new member serves', 'over', () => suspended()(SERVING)],
  ['its target health is unread', 'held', () => suspended({}, { 4: { target: 'unread' } })(SERVING)],
  ['the new instance is being replaced', 'held', suspended({}, { 4: { lifecycle: 'Terminating' } }, { desired: 4 })],
  ['an operator has resumed it', 'resumed', refreshing()],
  ['AWS does not show the suspension yet', 'asked', all(refreshing(), recorded({ status: 'asked' }))],
  ["the suspension is somebody else's", 'asked', recorded({ status: 'asked', processes: [] })],
  ['the scheduled end has passed', 'asked', recorded({ untilMs: T0 })],
])('when a refresh is suspended and %s, the suspension is %s', (_, expected, change) => {
  expect(holdAfter(all(suspended(), change))?.status).toBe(expected);
});

const REPORT = { askedAtMs: T0 + 2_000, service: 'failed', startedAtMs: null };
const FAILED = {
  instanceId: 'i-4',
  address: w.addressOf(4),
  askedAtMs: T0,
  commandId: null,
  isExhausted: false,
  report: REPORT,
};

it.each<[string, string[], Change]>([
  ['is booting', [], all()],
  ['has not joined within its grace period', ['i-4'], DEAD],
  ['has a failed service', ['i-4'], state({ asked: [FAILED] })],
  ['is on an instance that EC2 has stopped', [], all(DEAD, suspended({}, { 4: { ec2State: 'stopped' } }))],
  ['is booting while an old member is split off', [], node(3, { condition: 'Island' })],
  ['is restarting on a new root volume', [], () => suspended({ replacesRootVolume: true })(RESTARTING)],
])('when the awaited member %s, the failed members are %j', (_, expected, change) => {
  expect(holdAfter(all(suspended(), change))?.failed).toEqual(expected);
});

it('only a refresh with a failed member waits for an operator', () => {
  const waitingWith = (...failed: string[]) =>
    operationsOf(all(recorded({ failed }), evicting(3))(BOOTING).state).filter(awaitsOperator);

  expect(waitingWith('i-4')).toMatchObject([{ kind: 'refreshHold' }]);
  expect(waitingWith()).toEqual([]);
});

it('a suspended refresh waits only for members that were never healthy', () => {
  const holding = suspended()(BOOTING).state;

  expect(['i-3', 'i-4'].filter((id) => isAwaitedByRefresh(holding, id))).toEqual(['i-4']);
});
