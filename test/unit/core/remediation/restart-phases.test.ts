/** What moves the restart of a member from one phase to another, and what makes it fail. */
import { describe, expect, it } from 'vitest';
import { withFacts } from '../../../../src/core/derived/assess.ts';
import type { Assessment } from '../../../../src/core/model/actions.ts';
import { activeGroupState } from '../../../../src/core/model/state.ts';
import type { HostReport } from '../../../../src/core/model/stored/host-record.ts';
import type { Restart } from '../../../../src/core/model/stored/restart.ts';
import { tickOf } from '../../../../src/core/plan.ts';
import { planRestarts } from '../../../../src/core/remediation/operations/restart.ts';
import {
  all,
  type Change,
  evicting,
  host,
  memory,
  observed,
  state,
  thirdInstance,
} from '../../../support/core/changes.ts';
import { failoverTo } from '../../../support/core/failover.ts';
import * as w from '../../../support/core/observations.ts';
import { decide } from '../../../support/core/timeline.ts';
import { judged } from '../../../support/members/evaluated.ts';

const { T0 } = w;
const NOW_MS = T0 + 3_000;
const THIRD = { instanceId: 'i-3', address: w.addressOf(3) };
const UP = decide({ nodes: {}, untilS: 3 }).situation;
const DOWN = decide({ nodes: { 3: { 1: 'down' } }, untilS: 3 }).situation;
const HUNG = decide({ nodes: { 3: { 1: 'hung' } }, untilS: 12, policy: { fleetKillsMax: 0 } }).situation;
const PEER_HUNG = decide({ nodes: { 2: { 1: 'hung' }, 3: { 1: 'down' } }, untilS: 3 }).situation;

const planOf = (record: Partial<Restart> & Pick<Restart, 'phase'>, situation: Assessment) => {
  const begun = { ...THIRD, fence: 1, cause: 'commanded', orderId: null, commandId: null };
  const restarts = [{ ...begun, startedAtMs: T0 - 1_000, phaseSinceMs: T0 - 1_000, ...record }];
  const tick = tickOf(withFacts(state({ restarts })(situation)));
  return planRestarts(tick, { state: tick.state });
};

const FAILOVER = state({ failover: failoverTo() });
const UNLISTED = memory(3, { listedSinceMs: null });
const NEWLY_LISTED = memory(3, { listedSinceMs: NOW_MS });
const SUCCEEDED = observed({ commands: [w.result(3, 'c-1', { status: 'succeeded', detail: '' })] });
const KEPT = thirdInstance({ kept: { reason: 'heap dump', untilMs: null } });
const FENCED = state({ fences: [{ ...THIRD, fence: 1, isMaster: false, untilMs: T0 + 600_000, hosts: [] }] });
const reports = (service: string, more: Partial<HostReport> = {}): Change =>
  host({ report: { askedAtMs: NOW_MS, service, startedAtMs: null, ...more } });

const SENT = { commandId: 'c-1' };

it.each<[string, string, Parameters<typeof planOf>]>([
  ['requests may be open', 'drain', [{ phase: 'drain' }, UP]],
  ['a failover begins during the drain', 'failed', [{ phase: 'drain' }, FAILOVER(UP)]],
  ['no stop was sent', 'stop stop', [{ phase: 'stop' }, UP]],
  ['a failover begins before the stop', 'failed', [{ phase: 'stop' }, FAILOVER(UP)]],
  ['a failover begins after the stop', 'stop', [{ phase: 'stop', ...SENT }, FAILOVER(UP)]],
  ['the stopping process is listed anew', 'stop', [{ phase: 'stop', ...SENT }, NEWLY_LISTED(UP)]],
  ['the stop has no result yet', 'stop', [{ phase: 'stop', ...SENT }, DOWN]],
  ['the stopped member is still listed', 'stop', [{ phase: 'stop', ...SENT }, SUCCEEDED(UP)]],
  ['the stopped member has left', 'start start', [{ phase: 'stop', ...SENT }, SUCCEEDED(DOWN)]],
  ['no start was sent', 'start start', [{ phase: 'start' }, DOWN]],
  ['a failover begins before the start', 'start start', [{ phase: 'start' }, FAILOVER(DOWN)]],
  ['the peers still fence the member', 'start', [{ phase: 'start' }, FENCED(DOWN)]],
  ['a peer hangs', 'start', [{ phase: 'start' }, PEER_HUNG]],
  ['the instance is protected', 'start', [{ phase: 'start' }, KEPT(DOWN)]],
  ['the old process is still listed', 'start', [{ phase: 'start', ...SENT }, UP]],
  ['the member joins before the start has a result', 'rejoined', [{ phase: 'start', ...SENT }, NEWLY_LISTED(UP)]],
  ['no controller ran for an hour', 'failed', [{ phase: 'start', phaseSinceMs: NOW_MS - 3_600_000 }, DOWN]],
  ['the started member is listed', 'rejoined', [{ phase: 'join' }, UP]],
  ['the started member responds, but is not listed', 'join', [{ phase: 'join' }, UNLISTED(UP)]],
  ['the started member is listed, but hangs', 'join', [{ phase: 'join' }, HUNG]],
  ['the service has failed again', 'failed', [{ phase: 'join' }, reports('failed')(DOWN)]],
  ['the host has rebooted', 'failed', [{ phase: 'join' }, reports('inactive', { isUnstarted: true })(DOWN)]],
  ['a report predates the start', 'join', [{ phase: 'join' }, reports('inactive', { askedAtMs: T0 - 2_000 })(DOWN)]],
])('when %s, the next phase and action of a restart are: %s', (_, expected, given) => {
  const { state: next, acts } = planOf(...given);

  expect([next.restarts?.[0]?.phase, ...acts.map(({ kind }) => kind)].join(' ')).toBe(expected);
});

describe('the restart of a member that has rejoined', () => {
  const initial = thirdInstance({ target: 'initial' });
  const record = { ...THIRD, failingSinceMs: T0, untilMs: NOW_MS, askedAtMs: 0, commandId: null, service: null };
  const deregistered = (wasOut: boolean): Change => state({ aside: [{ ...record, isOut: true, wasOut }] });
  const scene = w.withVictim({ ...w.works(1, 2, 3), application: w.REFUSED });
  const failing = observed({ rounds: judged(UP.state, w.observationAt(NOW_MS, scene)).rounds });
  const neverPassed: Change = (each) => {
    const { usersFail: _, ...blue } = activeGroupState(each.state);
    return state({ sides: { ...each.state.sides, blue } })(each);
  };

  it.each<[string, boolean, Change]>([
    ['its target is healthy', true, all()],
    ['its target is not healthy yet', false, initial],
    ['its application check fails', false, failing],
    ['the application check has never passed', true, all(failing, neverPassed)],
    ['Quorate has yet to register it', false, deregistered(false)],
    ['somebody else had deregistered it', true, deregistered(true)],
    [
      'Quorate has yet to register another member',
      true,
      state({ aside: [{ ...record, instanceId: 'i-2', isOut: true }] }),
    ],
    [
      'the inventory predates its registration',
      false,
      observed({
        inventory: {
          ok: true,
          value: w.inventoryOf(
            [1, 2, 3].map((n) => w.instance(n)),
            { readAtMs: T0 - 2_000 },
          ),
        },
      }),
    ],
    ['the inventory cannot be read', false, observed({ inventory: { ok: false, error: 'throttled' } })],
    ['it leaves the cluster before it serves', true, all(initial, UNLISTED)],
    ['it is evicted before it serves', true, all(initial, evicting(3))],
    ['a failover begins before it serves', true, all(initial, FAILOVER)],
    [
      'its instance is terminated before it serves',
      true,
      thirdInstance({ target: 'draining', lifecycle: 'Terminating' }),
    ],
  ])('when %s has ended: %s', (_, expected, change) => {
    const { restarts } = planOf({ phase: 'rejoined', servingDueAtMs: T0 + 300_000 }, change(UP)).state;

    expect(restarts?.map(({ servingDueAtMs }) => servingDueAtMs === undefined)).toEqual([expected]);
  });
});
