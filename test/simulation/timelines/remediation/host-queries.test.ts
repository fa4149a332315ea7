/**
 * Tests how a host's report about a failing member is used. Only an out-of-memory report shortens the tolerance,
 * because such a JVM does not recover.
 */
import { describe, expect, it } from 'vitest';
import type { CommandStatus } from '../../../../src/core/model/observed/commands.ts';
import { withQueryCommandIds } from '../../../../src/core/remediation/host-queries.ts';
import * as w from '../../../support/core/observations.ts';

const { T0, POLICY } = w;

const EXHAUSTED = { status: 'succeeded', detail: 'exhausted' } as const;
const RUNNING = { status: 'succeeded', detail: 'running' } as const;

const HUNG = w.withVictim(w.hung);
const UNSERVED = w.withVictim({ ...w.works(1, 2, 3), application: w.CLOSED });

const secondOf = ({ nowMs }: w.Decision): number => (nowMs - T0) / 1_000;
const isAsking = ({ questions }: w.Decision): boolean => questions.length > 0;
const during = (scene: w.Scene, seconds: number, policy = POLICY) =>
  w.play([{ fromMs: T0 + 1_000, scene }], T0 + seconds * 1_000, { state: w.quorate(), policy });

/**
 * The scene `before` leads to a query, and lasts until the answer arrives 4 s later: SSM needs 3 s to dispatch and
 * report, and the script measures for 1 s. The scene `after` follows.
 * @returns the seconds of the first two queries, and of the kill
 */
const answered = (said: CommandStatus, before = HUNG, after = before) => {
  const asking = during(before, 2).find(isAsking)!;
  const scenes = [
    { fromMs: asking.nowMs + 1_000, scene: before },
    { fromMs: asking.nowMs + 4_000, scene: { ...after, more: { commands: [w.result(3, 'ask', said)] } } },
  ];
  const steps = w.play(scenes, T0 + 16_000, { state: withQueryCommandIds(asking.state, { 'i-3': 'ask' }) });
  const killing = steps.find(({ plan }) => w.actionKindsOf(plan).includes('kill'));
  return {
    askedS: [asking, ...steps].filter(isAsking).slice(0, 2).map(secondOf),
    killedS: killing && secondOf(killing),
  };
};

const STOPPING = { instanceId: 'i-3', address: w.instance(3).address };
const BEGUN = {
  ...STOPPING,
  fence: 1,
  orderId: null,
  startedAtMs: T0,
  phase: 'stop',
  phaseSinceMs: T0,
  commandId: 'stop',
} as const;
const TURN = { ...STOPPING, outSinceMs: T0, stop: { fence: 1, atMs: T0, commandId: 'stop' } };

describe.each([
  ['a replacement', { retirement: { ...BEGUN, because: 'a leak', desired: 3, veterans: [], isAsked: true } }, {}],
  ['a restart', { restarts: [{ ...BEGUN, cause: 'commanded' }] }, {}],
  ['a handover', { handover: { sinceMs: T0, leavers: ['i-3'], members: 3, turn: TURN } }, { lifecycle: 'Terminating' }],
] as const)('a member that stays in the cluster while %s stops it', (_name, operation, third) => {
  it.each([
    ['is killed as soon as its host reports that its JVM is out of memory', EXHAUSTED, 13, []],
    ['gets its whole stop deadline otherwise, and its host is queried again', RUNNING, undefined, [17, 25]],
  ])('%s', (_, said, killedS, askedS) => {
    const scene = { ...w.withVictim(w.killed), instances: [w.instance(1), w.instance(2), w.instance(3, third)] };
    const state = { ...w.quorate(), fence: 1, ...operation };
    const asking = w.play([{ fromMs: T0 + 1_000, scene }], T0 + 12_000, { state }).find(isAsking)!;
    const scenes = [
      { fromMs: asking.nowMs + 1_000, scene },
      { fromMs: asking.nowMs + 4_000, scene: { ...scene, more: { commands: [w.result(3, 'ask', said)] } } },
    ];

    const steps = w.play(scenes, T0 + 30_000, { state: withQueryCommandIds(asking.state, { 'i-3': 'ask' }) });

    const killing = steps.find(({ plan }) => w.actionKindsOf(plan).includes('kill'));
    expect([secondOf(asking), killing && secondOf(killing)]).toEqual([9, killedS]);
    expect(steps.filter((step) => isAsking(step) && killing === undefined).map(secondOf)).toEqual(askedS);
  });
});

describe('a member that does not answer', () => {
  it('is evicted as soon as its host reports that its JVM is out of memory', () => {
    expect(answered(EXHAUSTED)).toEqual({ askedS: [1], killedS: 5 });
  });

  it('has its host queried earlier, when its application fails, and is evicted once it is silent', () => {
    expect(answered(EXHAUSTED, UNSERVED, HUNG)).toEqual({ askedS: [1], killedS: 5 });
    expect(answered(EXHAUSTED, UNSERVED)).toEqual({ askedS: [1], killedS: undefined });
    expect(answered(RUNNING, UNSERVED, HUNG)).toEqual({ askedS: [1, 5], killedS: 15 });
  });

  it.each([
    ['that it runs', RUNNING],
    ['nothing yet', { status: 'pending' }],
    ['nothing that can be read', { status: 'failed', detail: 'exhausted' }],
    ['what an older document says', { status: 'succeeded', detail: '' }],
  ] as const)('gets its whole tolerance when its host reports %s', (_, said) => {
    expect(answered(said).killedS).toBe(1 + POLICY.silenceToleranceMs / 1_000);
  });

  it('is queried again, because its memory may fill', () => {
    expect(answered(RUNNING).askedS).toEqual([1, 5]);
  });

  it('is left alone when it works again', () => {
    expect(answered(EXHAUSTED, HUNG, w.HEALTHY_THREE)).toEqual({ askedS: [1], killedS: undefined });
  });

  it('has its whole tolerance when its process is gone: the next one may be about to start', () => {
    const gone = w.withVictim({ ...w.killed, view: w.hung.view });
    expect(answered(EXHAUSTED, HUNG, gone).killedS).toBe(answered(RUNNING, HUNG, gone).killedS);
  });

  it('is not queried in a fleet that has not opted in', () => {
    expect(during({ ...HUNG, inventory: { groupTagged: false } }, 9).filter(isAsking)).toEqual([]);
  });

  it('is not queried in shadow mode', () => {
    expect(during(HUNG, 9, { ...POLICY, mode: 'shadow' }).filter(isAsking)).toEqual([]);
  });
});

it.each([
  ['is queried when metrics lack its heap', POLICY, null, true],
  ['is not queried when metrics report its heap', POLICY, { usedBytes: 5, maxBytes: 10 }, false],
  ['is not queried in shadow mode', { ...POLICY, mode: 'shadow' } as const, null, false],
])('the host of a healthy member %s', (_, policy, heapAfterGc, isAsked) => {
  const value = { metaspace: { usedBytes: 5, maxBytes: null }, heapAfterGc };
  const sight = { ...w.works(1, 2, 3), memory: { answer: 'ok', value, tookMs: 1 } } as const;
  const scenes = [{ fromMs: T0 + 5_000, scene: { sights: { 1: sight, 2: sight, 3: sight } } }];
  const steps = w.play(scenes, T0 + 300_000, { state: w.quorate(), policy, everyMs: 5_000 });
  const topics = steps.flatMap(({ questions }) => questions.map(({ about }) => about ?? 'memory'));
  expect([topics.includes('memory'), topics.includes('backups')]).toEqual([isAsked, policy.mode === 'act']);
});
