/** Members whose Metaspace fills are replaced gracefully before it is full, and operators are notified in time. */
import { describe, expect, it } from 'vitest';
import { tellPeople } from '../../../src/core/alerting/notifications.ts';
import { activeGroupState } from '../../../src/core/model/state.ts';
import type { Policy } from '../../../src/core/policy.ts';
import type { ProbeResponses } from '../../../src/prober/evaluate/responses.ts';
import * as w from '../../support/core/observations.ts';

const { T0, POLICY } = w;
const MINUTE_MS = 60_000;
const LIMIT = 256 * 1024 ** 2;

/** The responses of a healthy member in a cluster of three, with this share of its Metaspace used. */
const filled = (share: number, maxBytes: number | null = LIMIT): ProbeResponses => {
  const metaspace = { usedBytes: Math.round(share * LIMIT), maxBytes };
  return {
    ...w.works(1, 2, 3),
    memory: { answer: 'ok', value: { metaspace, heapAfterGc: null }, tookMs: 2 },
  };
};

/** Metaspace usage grows from 30 % to 80 %, at which a JVM has no room for another class. */
const leaking = (ms: number, fullAfterMs: number): ProbeResponses => filled(0.3 + (0.5 * ms) / fullAfterMs);

type ResponsesOverTime = (ms: number) => w.Scene['sights'];

/** Runs until the first action, or until `untilMs`. */
const watch = (sights: ResponsesOverTime, untilMs: number, policy: Policy = POLICY) => {
  let state = w.quorate();
  const told: { ms: number; because: string; instanceId: string }[] = [];
  const messages: string[] = [];
  for (let ms = 5_000; ms <= untilMs; ms += 5_000) {
    const decision = w.play([{ fromMs: T0 + ms, scene: { sights: sights(ms) } }], T0 + ms, {
      state,
      policy,
    })[0]!;

    const { state: notifiedState, message } = tellPeople(decision.state, null);
    state = notifiedState;
    if (message !== null) messages.push(`${message.moment} ${message.topic}`);
    for (const { instanceId, to, because } of decision.changes) {
      if (to === 'Impaired' && instanceId !== null) told.push({ ms, because, instanceId });
    }
    if (decision.plan.kind === 'act') return { atMs: ms, plan: decision.plan, told, messages };
  }
  return { atMs: null, plan: null, told, messages, state };
};

describe('a member whose Metaspace fills', () => {
  it('is replaced gracefully before it is full', () => {
    const fullMs = 8 * MINUTE_MS;
    const { atMs, plan } = watch((ms) => ({ 1: filled(0.4), 2: filled(0.4), 3: leaking(ms, fullMs) }), fullMs);
    expect(plan?.acts).toEqual([{ kind: 'enterStandby', target: { instanceId: 'i-3', address: w.addressOf(3) } }]);
    expect(plan?.reason).toMatch(/^replace i-3 gracefully \(runs out of Metaspace in /);
    // The replacement must start at least 2 min before Metaspace is full, because it takes 90 s in the lab.
    expect(fullMs - (atMs ?? fullMs)).toBeGreaterThan(2 * MINUTE_MS);
  });

  it('is reported once, long before it is replaced', () => {
    const fullMs = 240 * MINUTE_MS;
    const { atMs, told, messages } = watch(
      (ms) => ({ 1: filled(0.4), 2: filled(0.4), 3: leaking(ms, fullMs) }),
      fullMs,
    );
    expect(told).toEqual([
      {
        ms: expect.any(Number),
        instanceId: 'i-3',
        because: expect.stringMatching(/^responds, but runs out of Metaspace in \d+ min$/),
      },
    ]);
    expect(messages).toEqual(['begun memory', 'begun replacement']);
    const [reportedMs = 0] = told.map(({ ms }) => ms);
    expect(fullMs - reportedMs).toBeGreaterThan(60 * MINUTE_MS);
    expect(fullMs - (atMs ?? 0)).toBeLessThan(40 * MINUTE_MS);
    expect(fullMs - (atMs ?? fullMs)).toBeGreaterThan(20 * MINUTE_MS);
  });

  it('is replaced earlier, and the release is blamed, when most members fill at a similar rate', () => {
    const fullMs = 240 * MINUTE_MS;
    const { atMs, plan, told, messages } = watch(
      (ms) => ({
        1: leaking(ms, fullMs),
        2: leaking(0.9 * ms, fullMs),
        3: leaking(0.8 * ms, fullMs),
      }),
      fullMs,
    );
    expect(plan?.acts).toMatchObject([{ kind: 'enterStandby', target: { instanceId: 'i-1' } }]);
    expect(told.at(-1)?.because).toMatch(/as most members do: look at the last release$/);
    expect(messages[0]).toBe('person release');
    expect(fullMs - (atMs ?? fullMs)).toBeGreaterThan(50 * MINUTE_MS);
  });

  it('is not blamed on the release alone when the heap fills, because the cluster may hold more data', () => {
    const heapAfterGc = (ms: number) => ({
      usedBytes: Math.round((0.3 + (0.6 * ms) / (60 * MINUTE_MS)) * LIMIT),
      maxBytes: LIMIT,
    });
    const withHeap = (ms: number): ProbeResponses => ({
      ...w.works(1, 2, 3),
      memory: { answer: 'ok', value: { metaspace: null, heapAfterGc: heapAfterGc(ms) }, tookMs: 2 },
    });
    const { told } = watch((ms) => ({ 1: withHeap(ms), 2: withHeap(0.9 * ms), 3: withHeap(0.8 * ms) }), 60 * MINUTE_MS);
    expect(told.at(-1)?.because).toMatch(/look at the last release, and at what the cluster holds$/);
  });

  it('is left alone when part of the usage is unloaded classes', () => {
    const withUnloadedClasses = (ms: number): ProbeResponses => {
      const metaspace = {
        usedBytes: (0.3 + (0.5 * ms) / (8 * MINUTE_MS)) * LIMIT,
        maxBytes: LIMIT,
      };
      const value = { metaspace: { ...metaspace, hasGarbage: true as const }, heapAfterGc: null };
      return { ...w.works(1, 2, 3), memory: { answer: 'ok', value, tookMs: 2 } };
    };
    const { plan, told } = watch(
      (ms) => ({ 1: filled(0.4), 2: filled(0.4), 3: withUnloadedClasses(ms) }),
      8 * MINUTE_MS,
    );
    expect([plan, told]).toEqual([null, []]);
  });

  it('is left alone when Metaspace has no limit', () => {
    const fullMs = 8 * MINUTE_MS;
    const free = watch((ms) => ({ 1: filled(0.4), 2: filled(0.4), 3: filled(ms / fullMs, null) }), fullMs);
    expect([free.plan, free.told]).toEqual([null, []]);
    expect(free.state && activeGroupState(free.state).nodes['i-3']?.filling).toMatchObject({
      classes: [],
      heap: [],
      isFree: true,
    });
  });

  it('is reported and left alone in shadow mode', () => {
    const fullMs = 8 * MINUTE_MS;
    const { plan, told } = watch((ms) => ({ 1: filled(0.4), 2: filled(0.4), 3: leaking(ms, fullMs) }), fullMs, {
      ...POLICY,
      mode: 'shadow',
    });
    expect([plan, told.length]).toEqual([null, 1]);
  });
});

describe('a heap that fills', () => {
  const HOUR_MS = 60 * MINUTE_MS;
  const pool = (share: number) => ({ usedBytes: Math.round(share * LIMIT), maxBytes: LIMIT });
  const withHeap = (heap: number, classes = 0.4): ProbeResponses => ({
    ...w.works(1, 2, 3),
    memory: {
      answer: 'ok',
      value: { metaspace: pool(classes), heapAfterGc: pool(heap) },
      tookMs: 2,
    },
  });
  const all = (responses: ProbeResponses) => ({ 1: responses, 2: responses, 3: responses });
  const leak = (ms: number): number => 0.3 + (0.6 * ms) / HOUR_MS;

  it('while users log in, and levels off, causes no replacement or notification', () => {
    const morning = (ms: number): number => 0.475 - 0.225 * Math.cos((Math.PI * ms) / HOUR_MS);
    const { plan, messages } = watch((ms) => all(withHeap(morning(ms))), HOUR_MS);
    expect([plan, messages]).toEqual([null, []]);
  });

  it('on all members is reported at 75 %, and one member is replaced when nearly full', () => {
    const { atMs, told, messages } = watch((ms) => all(withHeap(leak(ms))), HOUR_MS);
    expect(messages[0]).toBe('person release');
    expect(leak(told[0]?.ms ?? 0)).toBeCloseTo(0.75);
    expect(leak(atMs ?? 0)).toBeCloseTo(0.85);
  });

  it.each<[string, ResponsesOverTime]>([
    ['on one member', (ms) => ({ ...all(withHeap(0.3)), 3: withHeap(leak(ms)) })],
    ['beside Metaspace', (ms) => all(withHeap(leak(ms), 0.3 + (0.42 * ms) / HOUR_MS))],
  ])('%s leads to an earlier replacement', (_, sights) => {
    expect(leak(watch(sights, HOUR_MS).atMs ?? HOUR_MS)).toBeLessThan(0.8);
  });
});
