/** When an eviction is diagnosed anew, resumed or given up. */
import { describe, expect, it } from 'vitest';
import { withFacts } from '../../../../src/core/derived/assess.ts';
import { type Assessment, blocksOf } from '../../../../src/core/model/actions.ts';
import type { Eviction, EvictionStep, FencedHost } from '../../../../src/core/model/stored/eviction.ts';
import { tickOf } from '../../../../src/core/plan.ts';
import type { Policy } from '../../../../src/core/policy.ts';
import { planEviction } from '../../../../src/core/remediation/operations/eviction.ts';
import {
  all,
  type Change,
  core,
  evicting,
  host,
  memory,
  node,
  observed,
  state,
  thirdInstance,
} from '../../../support/core/changes.ts';
import {
  actionKindsOf,
  addressOf,
  idOf,
  instance,
  inventoryOf,
  result,
  T0,
} from '../../../support/core/observations.ts';
import { decide, type Timeline } from '../../../support/core/timeline.ts';

const assessmentOf = (nodes: Timeline['nodes'], untilS = 12): Assessment =>
  decide({ nodes, untilS, policy: { fleetKillsMax: 0 } }).situation;

const step = (
  rung: EvictionStep['rung'],
  outcome: EvictionStep['outcome'],
  more: Partial<EvictionStep> = {},
): EvictionStep => ({ rung, outcome, startedAtMs: T0, deadlineMs: T0 + 6_000, detail: '', commandId: null, ...more });
const policy =
  (change: Partial<Policy>): Change =>
  (each) => ({ ...each, policy: { ...each.policy, ...change } });
const lists = (n: number, ...ns: number[]): Change =>
  memory(n, { view: ns.map(addressOf), lastView: ns.map(addressOf) });
const peer = (n: number, status: FencedHost['status']): FencedHost => ({
  instanceId: idOf(n),
  wanted: 'fence',
  status,
  askedAtMs: T0,
  commandId: 'c-2',
  detail: '',
});
const fencedOn = (...hosts: FencedHost[]): Change =>
  state({
    fences: [
      { fence: 1, instanceId: 'i-3', address: addressOf(3), isMaster: hosts.length > 1, untilMs: T0 + 600_000, hosts },
    ],
  });
const planOf = (situation: Assessment) => planEviction(tickOf(withFacts(situation)), situation.state.evictions[0]!);
const isDiagnosedAnew = (situation: Assessment): boolean =>
  planOf(situation).state.evictions[0]?.confirmedAtMs === null;

const HUNG = assessmentOf({ 3: { 1: 'hung' } });
const DOWN = assessmentOf({ 3: { 1: 'down' } });
const NOW_MS = T0 + 12_000;
const KILL = step('kill', 'pending', { commandId: 'c-1' });
const FAILED_KILL = step('kill', 'failed');
const paused = observed({ pause: { by: 'ana', reason: 'work', atMs: T0, untilMs: null } });
const kept = thirdInstance({ kept: { reason: 'heap dump', untilMs: null } });
const recovered = all(node(3, { suspicion: null, condition: 'Healthy' }), core(1, 2, 3));
const lastCopy = all(node(3, { isResponsive: true, condition: 'Stuck' }), memory(2, { worksSinceMs: NOW_MS - 1_000 }));
const inventory = (ns: number[], more: Parameters<typeof inventoryOf>[1]): Change =>
  observed({
    inventory: {
      ok: true,
      value: inventoryOf(
        ns.map((n) => instance(n)),
        more,
      ),
    },
  });
const deploying = inventory([1, 2, 3], { otherActors: [{ kind: 'deployment', detail: 'release' }] });

describe('a member whose host has refused the kill is diagnosed anew', () => {
  const refused = (exitCode: number): Change =>
    observed({ commands: [result(3, 'c-1', { status: 'failed', detail: '', exitCode })] });
  const noGrace = policy({ startupGraceMs: 1_000 });

  it.each<[string, boolean, Assessment, Change]>([
    ['a newer process runs', true, DOWN, all()],
    ['it has been deregistered', true, DOWN, evicting(3, { rungs: [step('deregister', 'done'), KILL] })],
    ['the refusal has another cause', false, DOWN, refused(1)],
    ['an operator commanded the eviction', false, DOWN, evicting(3, { rungs: [KILL], begunBy: 'order' })],
    ['its fence has begun', false, DOWN, evicting(3, { rungs: [KILL, step('fence', 'pending')] })],
    ['it is still down after its startup grace', false, DOWN, noGrace],
    ['it hangs in the cluster after its startup grace', true, HUNG, noGrace],
  ])('when %s: %s', (_, isAnew, base, change) => {
    expect(isDiagnosedAnew(all(evicting(3, { rungs: [KILL] }), refused(14), change)(base))).toBe(isAnew);
  });
});

describe('a fenced member whose instance cannot be replaced during a deployment is diagnosed anew', () => {
  const rungs = [FAILED_KILL, step('fence', 'done')];
  const listed = all(
    lists(1, 1, 2, 3),
    lists(2, 1, 2, 3),
    evicting(3, { rungs: [FAILED_KILL, step('fence', 'failed')] }),
  );

  it.each<[string, boolean, Change]>([
    ['its host has come back without the process', true, all()],
    ['the fleet is paused', false, paused],
    ['an operator commanded the eviction', false, evicting(3, { rungs, begunBy: 'order' })],
    ['its fence is gone', false, state({ fences: [] })],
    ['it is still listed', false, listed],
    ['its peers disagree on their master', false, lists(2, 2, 1)],
    ['its termination may have been requested', false, evicting(3, { rungs: [...rungs, step('replace', 'unknown')] })],
    ['Quorate has killed the process', false, evicting(3, { rungs: [step('kill', 'done'), step('fence', 'done')] })],
    ['its port has not been closed since the eviction began', false, memory(3, { refusedAtMs: T0 - 1_000 })],
  ])('when %s: %s', (_, isAnew, change) => {
    expect(isDiagnosedAnew(all(evicting(3, { rungs }), fencedOn(peer(1, 'done')), deploying, change)(DOWN))).toBe(
      isAnew,
    );
  });
});

it.each<[string, boolean, Change]>([
  ['the victim has recovered', true, recovered],
  ['the victim still fails', false, all()],
  ['the victim has recovered in a pause', false, all(recovered, paused)],
  [
    'the victim has recovered just after the final check',
    false,
    all(recovered, evicting(3, { rungs: [FAILED_KILL], confirmedAtMs: NOW_MS - 2_000 })),
  ],
])('a blocked eviction is diagnosed anew when %s: %s', (_, isAnew, change) => {
  expect(isDiagnosedAnew(all(evicting(3, { rungs: [FAILED_KILL] }), kept, change)(HUNG))).toBe(isAnew);
});

it('in a pause, the rules of the next eviction step are not reported as blocks', () => {
  const reasonsOf = (change: Change): string[] =>
    blocksOf(planOf(all(evicting(3, { rungs: [step('kill', 'done')] }), deploying, change)(DOWN)).plan).map(
      ({ reason }) => reason,
    );
  expect(reasonsOf(all())).toEqual([expect.stringContaining('release')]);
  expect(reasonsOf(paused)).toEqual([expect.stringContaining('paused')]);
});

describe('an unconfirmed eviction', () => {
  const DROPPED = assessmentOf({ 3: { 1: 'hung', 12: 'dropped' } }, 15);
  const unconfirmed = (change: Partial<Eviction> = {}): Change => evicting(3, { confirmedAtMs: null, ...change });
  const stopping = host({ report: { askedAtMs: NOW_MS, service: 'active', startedAtMs: null, isStopping: true } });
  const tolerated = node(3, { suspicion: { ...HUNG.nodes[2]!.suspicion!, ripeAtMs: NOW_MS + 1_000 } });
  const leaving = thirdInstance({ lifecycle: 'Terminating:Wait' });
  const ghost = all(node(3, { condition: 'Ghost' }), memory(3, { condition: 'Ghost' }));
  const outcomeOf = (situation: Assessment): string => {
    const { plan, state: next } = planOf(policy({ fleetKillsMax: 3 })(situation));
    return next.evictions.length === 0 ? 'given up' : (actionKindsOf(plan).at(-1) ?? plan.kind);
  };

  it.each<[string, string, Assessment, Change]>([
    ['still hangs', 'kill', HUNG, all()],
    ['is protected by a tag', 'given up', HUNG, kept],
    ['responds, and may hold the last copy', 'hold', HUNG, lastCopy],
    [
      'responds apart from the cluster, and may hold the last copy',
      'given up',
      HUNG,
      all(lastCopy, node(3, { condition: 'Island' })),
    ],
    ['has recovered', 'given up', HUNG, recovered],
    ['is within a new tolerance', 'watch', HUNG, tolerated],
    ['is within a new tolerance, and is leaving the group', 'given up', HUNG, all(tolerated, leaving)],
    ['still hangs, and is leaving the group', 'kill', HUNG, leaving],
    ['hangs outside the cluster', 'kill', DROPPED, all()],
    ['may be restarting', 'given up', DOWN, all()],
    ['is stopping outside the cluster', 'given up', DROPPED, stopping],
    [
      'is stopping, and an operator commanded the eviction',
      'kill',
      DROPPED,
      all(stopping, unconfirmed({ begunBy: 'order' })),
    ],
    ['is terminated, but still listed', 'fence', HUNG, all(ghost, inventory([1, 2], { departed: ['i-3'] }))],
    ['runs outside the group', 'watch', HUNG, all(ghost, inventory([1, 2], { outside: ['i-3'] }))],
  ])('whose victim %s results in: %s', (_, outcome, base, change) => {
    expect(outcomeOf(all(unconfirmed(), change)(base))).toBe(outcome);
  });

  it.each<[string, number | null, number[]]>([
    ['another peer still lists the victim, is confirmed at once', NOW_MS, [1]],
    ['all peers have just dropped the victim, waits for the next round', null, [1, 2]],
  ])('whose fence has taken effect on the master, while %s', (_, confirmedAtMs, peers) => {
    const dropped = all(...peers.map((n) => memory(n, { lastView: [addressOf(1), addressOf(2)] })));
    const sent = all(unconfirmed({ rungs: [step('fence', 'unknown')] }), fencedOn(peer(1, 'asked')), dropped);
    expect(planOf(sent(HUNG)).state.evictions[0]?.confirmedAtMs).toBe(confirmedAtMs);
  });
});
