/** Which operation deals with a member when several could. */
import { describe, expect, it } from 'vitest';
import { withFacts } from '../../../src/core/derived/assess.ts';
import { type Assessment, blocksOf } from '../../../src/core/model/actions.ts';
import type { GracefulReplacement } from '../../../src/core/model/stored/eviction.ts';
import { planNext, tickOf } from '../../../src/core/plan.ts';
import { all, type Change, counted, memory, node, state } from '../../support/core/changes.ts';
import * as w from '../../support/core/observations.ts';
import { decide, type Timeline } from '../../support/core/timeline.ts';

const { T0 } = w;
const NOW_MS = T0 + 12_000;
const THIRD = {
  fence: 1,
  instanceId: 'i-3',
  address: w.addressOf(3),
  orderId: null,
  startedAtMs: T0,
  phaseSinceMs: T0,
};

/** The assessment after 12 s in which the rate limit prevented every kill. With three copies, none is the last. */
const assessed = (nodes: Timeline['nodes']): Assessment =>
  counted(3)({
    ...decide({ size: 5, nodes, untilS: 12, policy: { fleetKillsMax: 0 } }).situation,
    policy: w.EVICTIONS_ONLY,
  });
const planOf = (situation: Assessment) => planNext(withFacts(situation));
const retiring = (phase: GracefulReplacement['phase']): Change =>
  state({
    fence: 1,
    retirement: { ...THIRD, because: '', desired: 5, veterans: [], phase, isAsked: true, commandId: 'stop' },
  });

describe('a member that fails during its graceful stop', () => {
  const down = assessed({ 3: { 1: 'down' } });
  const dropped = assessed({ 3: { 1: 'hung', 4: 'dropped' } });
  const listed = all(memory(3, { listedSinceMs: T0 }), node(3, { condition: 'Zombie' }));

  it.each<[string, string, Assessment]>([
    ['has ended and left the cluster', 'retirement', down],
    ['is still listed', 'tolerance', listed(down)],
    ['hangs outside the cluster', 'tolerance', dropped],
  ])('and %s is evicted for its %s', (_, begunBy, situation) => {
    expect(planOf(retiring('stop')(situation)).state.evictions).toMatchObject([{ begunBy }]);
  });
});

describe('a vanished master', () => {
  const vanished = all(
    memory(1, { condition: 'Ghost' }),
    memory(2, { condition: 'Ghost' }),
  )(assessed({ 1: { 1: 'hung' }, 2: { 1: 'hung' } }));
  const dueAt = (ripeAtMs: number) =>
    ({ suspicion: { evidence: 'silence', sinceMs: T0, ripeAtMs, cause: '' } }) as const;

  it.each<[number, string[], string[]]>([
    [0, ['i-1', 'i-2'], []],
    [1_000, [], []],
    [5_000, [], ['I3']],
  ])(
    'with another member whose tolerance ends in %i ms leads to the evictions %j and blocks %j',
    (ms, evicted, blocks) => {
      const planned = planOf(all(node(1, dueAt(NOW_MS)), node(2, dueAt(NOW_MS + ms)))(vanished));

      expect(blocksOf(planned.plan).map(({ rail }) => rail)).toEqual(blocks);
      expect(planned.state.evictions.map(({ instanceId }) => instanceId).toSorted()).toEqual(evicted);
    },
  );
});

describe('a graceful replacement', () => {
  const healthy = assessed({});

  it('is rolled back during the restart of another member, but does not advance', () => {
    const restart = {
      ...THIRD,
      instanceId: 'i-2',
      address: w.addressOf(2),
      cause: 'commanded',
      phase: 'drain',
      commandId: null,
    };
    const phaseAfter = (phase: GracefulReplacement['phase']) =>
      planOf(all(retiring(phase), state({ restarts: [restart] }))(healthy)).state.retirement?.phase;

    expect(phaseAfter('undo')).toBeUndefined();
    expect(phaseAfter('drain')).toBe('drain');
  });

  it('begins although another member is left to operators', () => {
    const left = node(2, { isLeftToPeople: true })(healthy);

    expect(planOf(left).plan.kind).toBe('hold');
    expect(w.actionKindsOf(planOf(node(3, { condition: 'Impaired' })(left)).plan)).toContain('enterStandby');
  });
});

it('of two failed members, the one that failed first is evicted first', () => {
  const { state: next } = planOf(assessed({ 2: { 2: 'hung' }, 3: { 1: 'hung' } }));
  expect(next.evictions[0]?.instanceId).toBe('i-3');
});

describe('the next tick of a healthy cluster comes early', () => {
  const healthy = assessed({});
  const owed = { 'probe-a': { failedMs: 500, faultMs: null, sinceMs: NOW_MS, owedMs: 500, atMs: NOW_MS } };

  it.each<[string, boolean, Change]>([
    ['nothing has happened', false, all()],
    ['a member has just recovered', true, memory(3, { owed })],
    ['a fence is in place', true, state({ fences: [{ ...THIRD, isMaster: false, untilMs: NOW_MS, hosts: [] }] })],
  ])('when %s: %s', (_, isEarly, change) => {
    const policy = { ...healthy.policy, tickEveryMs: 10_000 };
    expect(tickOf(change({ ...healthy, policy })).nextCheckAtMs < NOW_MS + 10_000).toBe(isEarly);
  });
});
