/** When an eviction lets the next one begin. */
import { describe, expect, it } from 'vitest';
import { withFacts } from '../../../../src/core/derived/assess.ts';
import type { Assessment } from '../../../../src/core/model/actions.ts';
import type { Eviction, EvictionStep, FencedHost } from '../../../../src/core/model/stored/eviction.ts';
import { tickOf } from '../../../../src/core/plan.ts';
import type { Policy } from '../../../../src/core/policy.ts';
import { releaseInFlightSlot } from '../../../../src/core/remediation/operations/finishing.ts';
import {
  all,
  type Change,
  evicting,
  memory,
  node,
  observed,
  state,
  thirdInstance,
} from '../../../support/core/changes.ts';
import { addressOf, idOf, T0 } from '../../../support/core/observations.ts';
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

const HUNG = assessmentOf({ 3: { 1: 'hung' } });
const DOWN = assessmentOf({ 3: { 1: 'down' } });
const NOW_MS = T0 + 12_000;
const KILL = step('kill', 'pending', { commandId: 'c-1' });
const FAILED_KILL = step('kill', 'failed');
const kept = thirdInstance({ kept: { reason: 'heap dump', untilMs: null } });
const lastCopy = all(node(3, { isResponsive: true, condition: 'Stuck' }), memory(2, { worksSinceMs: NOW_MS - 1_000 }));

describe('an eviction lets the next one begin', () => {
  const isReleased = (situation: Assessment): boolean =>
    releaseInFlightSlot(tickOf(withFacts(situation))).state.evictions[0]?.isFinishing === true;
  const recent = (change: Partial<Eviction> = {}): Change =>
    evicting(3, {
      startedAtMs: T0 + 11_000,
      confirmedAtMs: T0 + 11_000,
      rungs: [{ ...KILL, deadlineMs: T0 + 17_000 }],
      ...change,
    });
  const killFailed = recent({ rungs: [FAILED_KILL] });
  const unconfirmed = all(recent({ confirmedAtMs: null }), policy({ fleetKillsMax: 3 }));
  const dropped = (kill: EvictionStep, ...more: EvictionStep[]): Change =>
    all(
      recent({ evictedAtMs: NOW_MS, rungs: [{ ...kill, deadlineMs: T0 + 17_000 }, ...more] }),
      lists(1, 1, 2),
      lists(2, 1, 2),
    );
  const killed = dropped(step('kill', 'done'));
  const fencing = dropped(KILL, step('fence', 'pending'));
  const member = { fence: 0, instanceId: 'i-3', address: addressOf(3), because: '', orderId: null, commandId: null };
  const replacing = state({
    retirement: {
      ...member,
      startedAtMs: T0,
      desired: 3,
      veterans: [],
      phase: 'stop',
      phaseSinceMs: T0,
      isAsked: true,
    },
  });
  const check = { kind: 'final check', subject: 'i-3', variant: '', instanceId: 'i-3', refusal: 'no prober answered' };
  const backingOff = state({ attempts: [{ ...check, count: 10, triedAtMs: NOW_MS, plannedAtMs: NOW_MS }] });

  it.each<[string, boolean, Assessment, Change]>([
    ['its kill is on the way', false, HUNG, all()],
    ['its victim is protected by a tag', true, HUNG, kept],
    ['its victim may hold the last copy', true, HUNG, all(killFailed, lastCopy)],
    ['its victim may be restarting', true, DOWN, killFailed],
    ['its victim was detached', true, DOWN, all(killFailed, thirdInstance({ lifecycle: 'Detached' }))],
    ['it waits for the rate limit before its final check', false, HUNG, recent({ confirmedAtMs: null })],
    ['its victim was dropped, but may come back', false, HUNG, dropped(KILL)],
    ['its victim was killed and dropped', true, HUNG, killed],
    ['that victim was being replaced gracefully', true, HUNG, all(killed, replacing)],
    ['its victim was fenced and dropped', true, HUNG, all(fencing, fencedOn(peer(1, 'done')))],
    ['its victim was dropped, but the fence is unconfirmed', false, HUNG, all(fencing, fencedOn(peer(1, 'asked')))],
    ['its final check is in back-off', true, HUNG, all(unconfirmed, backingOff)],
  ])('when %s: %s', (_, isNext, base, change) => {
    expect(isReleased(all(recent(), change)(base))).toBe(isNext);
  });

  const HUNG_AND_DOWN = decide({
    size: 5,
    nodes: { 2: { 1: 'down' }, 3: { 1: 'hung' } },
    untilS: 12,
    policy: { fleetKillsMax: 0 },
    instance: (s, n) => (n === 2 && s > 5 ? { target: 'unhealthy' } : {}),
  }).situation;
  const TWO_HUNG = decide({
    size: 5,
    nodes: { 2: { 1: 'hung' }, 3: { 1: 'hung' } },
    untilS: 12,
    policy: { fleetKillsMax: 0 },
  }).situation;
  const secondFinishing: Change = (each) =>
    state({
      evictions: [...each.state.evictions, ...evicting(2, { fence: 2, isFinishing: true })(each).state.evictions],
    })(each);
  const second = (sinceS: number, ripeAtS: number): Change =>
    node(2, {
      suspicion: { evidence: 'silence', sinceMs: T0 + 1_000 * sinceS, ripeAtMs: T0 + 1_000 * ripeAtS, cause: '' },
    });

  it.each<[string, boolean, Change]>([
    ['nothing else differs', true, all()],
    [
      'SSM has not accepted the first kill',
      false,
      recent({ rungs: [step('kill', 'unknown', { deadlineMs: T0 + 17_000 })] }),
    ],
    ['the first victim responds again', false, node(3, { suspicion: null })],
    ['the second is already being evicted', false, secondFinishing],
    ['the second may be restarting', false, () => recent()(HUNG_AND_DOWN)],
    ['the second is within its tolerance', false, second(3, 13)],
    ['the second failed only after the eviction began', false, all(second(2, 12), recent({ startedAtMs: T0 + 1_500 }))],
    [
      'only the probers see the second fail',
      false,
      observed({ rounds: TWO_HUNG.observation.rounds.map((round) => ({ ...round, crossings: [] })) }),
    ],
  ])('for a second hung member when %s: %s', (_, isNext, change) => {
    expect(isReleased(all(recent(), change)(TWO_HUNG))).toBe(isNext);
  });
});
