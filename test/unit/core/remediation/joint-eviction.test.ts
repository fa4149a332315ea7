/** Which members are evicted in one plan when they vanish together, and when one of them waits for another. */
import { expect, it } from 'vitest';
import { withFacts } from '../../../../src/core/derived/assess.ts';
import type { Assessment } from '../../../../src/core/model/actions.ts';
import { planNext } from '../../../../src/core/plan.ts';
import type { ProbeResponses } from '../../../../src/prober/evaluate/responses.ts';
import { all, type Change, evicting, memory, node, observed, state } from '../../../support/core/changes.ts';
import * as w from '../../../support/core/observations.ts';
import { judged } from '../../../support/members/evaluated.ts';

const { T0 } = w;
const FIVE = [1, 2, 3, 4, 5];
const POLICY = w.EVICTIONS_ONLY;

/** Five members that all stay listed. Member 1 is the master. */
const sceneOf = (faults: Readonly<Record<number, ProbeResponses>>): w.Scene => {
  const sights = Object.fromEntries(FIVE.map((n) => [n, faults[n] ?? w.inSync(...FIVE)]));
  const healthy = FIVE.filter((n) => !(n in faults));
  const crossings = FIVE.filter((n) => n in faults).flatMap((to) =>
    healthy.map((via) => w.crossing(via, to, 'silent')),
  );
  return { sights, more: { rounds: ['probe-a', 'probe-b'].map((name) => ({ ...w.round(name, sights), crossings })) } };
};
/** Three copies were counted, so two members hold no last copy. */
const HEALTHY = w.withCopies(
  w.play([{ fromMs: T0 - 20_000, scene: sceneOf({}) }], T0, { policy: POLICY }).at(-1)!.state,
  3,
);

/** The assessment when the tolerance of the faults has just ended, and nothing has been evicted yet. */
const assessmentOf = (faults: Readonly<Record<number, ProbeResponses>>): Assessment => {
  const scene = sceneOf(faults);
  const last = w
    .play([{ fromMs: T0 + 1_000, scene }], T0 + 12_000, { policy: { ...POLICY, fleetKillsMax: 0 }, state: HEALTHY })
    .at(-1)!;
  const observation = judged(last.learnt, w.observationAt(last.nowMs, scene));
  return withFacts({ ...last, policy: POLICY, state: last.learnt, observation });
};
const MEMBERS = assessmentOf({ 2: w.vanished, 3: w.vanished });
const WITH_MASTER = assessmentOf({ 1: w.vanished, 2: w.vanished });

const terminated = (...ns: number[]): Change =>
  all(
    ...ns.flatMap((n) => [node(n, { condition: 'Ghost' }), memory(n, { condition: 'Ghost' })]),
    observed({
      inventory: {
        ok: true,
        value: w.inventoryOf(
          FIVE.filter((n) => !ns.includes(n)).map((n) => w.instance(n)),
          { departed: ns.map(w.idOf) },
        ),
      },
    }),
  );
const toleratedUntil = (n: number, s: number): Change =>
  node(n, { suspicion: { evidence: 'silence', sinceMs: T0 + 1_000 * (s - 10), ripeAtMs: T0 + 1_000 * s, cause: '' } });
const replacing = state({
  retirement: {
    fence: 0,
    instanceId: 'i-3',
    address: w.addressOf(3),
    because: '',
    orderId: 'o-1',
    startedAtMs: T0,
    desired: 5,
    veterans: [],
    phase: 'spare',
    phaseSinceMs: T0,
    isAsked: true,
    commandId: null,
  },
});

it.each<[string, string[], Assessment, Change]>([
  ['two members have vanished', ['i-2', 'i-3'], MEMBERS, all()],
  ['the host of the second can be reached', ['i-2'], assessmentOf({ 2: w.vanished, 3: w.hung }), all()],
  ['the second is being replaced gracefully', ['i-2'], MEMBERS, replacing],
  ['both are terminated', ['i-2', 'i-3'], MEMBERS, terminated(2, 3)],
  ['only the second needs a final check', ['i-2'], MEMBERS, terminated(2)],
  ['the tolerance of the second ends in a moment', ['i-2'], MEMBERS, toleratedUntil(3, 13)],
  ['the master has vanished with another member', ['i-1', 'i-2'], WITH_MASTER, all()],
  ['the tolerance of that member ends in a moment', [], WITH_MASTER, toleratedUntil(2, 13)],
  ['the tolerance of that member ends much later', ['i-1'], WITH_MASTER, toleratedUntil(2, 20)],
])('when %s, the evictions of %j begin', (_, victims, base, change) => {
  expect(planNext(withFacts(change(base))).state.evictions.map(({ instanceId }) => instanceId)).toEqual(victims);
});

it('a member that has vanished with the master is fenced on all peers too', () => {
  const { fences } = planNext(WITH_MASTER).state;
  expect(fences.map(({ instanceId, hosts }) => [instanceId, hosts.length])).toEqual([
    ['i-1', 3],
    ['i-2', 3],
  ]);
});

it('the eviction of a vanished master goes on to its fence after the rate limit has been reached', () => {
  const rungs = [
    { rung: 'kill', outcome: 'failed', startedAtMs: T0, deadlineMs: T0, detail: '', commandId: null },
  ] as const;
  const evictionOf = (n: number) =>
    evicting(n, { fence: n, rungs: [...rungs], confirmedAtMs: T0 + 11_000 })(WITH_MASTER).state.evictions[0]!;
  const both = state({ fence: 2, evictions: [{ ...evictionOf(2), isFinishing: true }, evictionOf(1)] })(WITH_MASTER);
  const { fences } = planNext(withFacts({ ...both, policy: { ...POLICY, fleetKillsMax: 0 } })).state;
  expect(fences.map(({ instanceId }) => instanceId)).toEqual(['i-1', 'i-2']);
});
