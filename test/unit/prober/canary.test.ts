/** Which partitions the canary samples, and what a round reports about stalls and latency. */
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { type CanaryProbe, createCanary } from '../../../src/prober/canary.ts';
import { createPool } from '../../../src/prober/client/pool.ts';
import type { Canary } from '../../../src/prober/evaluate/responses.ts';
import { ThreadedMember } from '../../support/members/threaded-member.ts';

const DEADLINE_MS = 500;
const ROUND_MS = 1_000;
const NODE = { instanceId: 'i-1', address: '10.0.0.1' };
const NOT_CONNECTED: Canary = { answer: 'none', why: 'notConnected' };

let member: ThreadedMember;
let ask: CanaryProbe;
let turn: number;
let confirm: Record<string, number>;

const startProber = (): void => {
  ask = createCanary(
    createPool(
      async () => await member.open(),
      () => performance.now(),
    ),
  );
};

beforeEach(() => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'setImmediate', 'performance'] });
  member = new ThreadedMember();
  turn = 0;
  confirm = {};
  startProber();
});
afterEach(() => {
  vi.useRealTimers();
});

/**
 * Runs one canary round, which must finish by its deadline. If a partition stalls, the next round probes it again, as
 * src/core would request.
 */
const round = async (isAnswering = true, target = NODE): Promise<Canary> => {
  const bounds = { deadlineMs: DEADLINE_MS, port: 5701, isAnswering, isSilent: !isAnswering };
  const reported = ask(target, { turn, confirm }, bounds);
  await vi.advanceTimersByTimeAsync(DEADLINE_MS + 5);
  const canary = await reported;
  await vi.advanceTimersByTimeAsync(ROUND_MS - DEADLINE_MS - 5);
  turn += 1;
  confirm = canary.answer === 'silent' ? { [target.instanceId]: canary.partition } : {};
  return canary;
};

const rounds = async (count: number): Promise<readonly Canary[]> => {
  const reported: Canary[] = [];
  while (reported.length < count) reported.push(await round());
  return reported;
};

const kindOf = (canary: Canary): string => {
  if (canary.answer !== 'silent') return canary.answer;
  return canary.fastestMs === undefined ? 'full stall' : 'partial stall';
};
const kindsOf = (reported: readonly Canary[]): readonly string[] => [...new Set(reported.map(kindOf))];

describe('a healthy member', () => {
  it('is read four times a round, starting at the partition of the turn', async () => {
    expect(await round()).toEqual({ answer: 'ok', partition: 0, tookMs: 2, fastestMs: 2 });
    await round();
    expect(member.reads).toEqual([0, 3, 6, 9, 3, 6, 9, 12]);
  });

  it('that owns no partition is reported as such', async () => {
    member.owned = [];
    expect(await round()).toEqual({ answer: 'none', why: 'noPartition' });
  });

  it('is not read while it fails its health probe', async () => {
    expect(await round(false)).toEqual(NOT_CONNECTED);
    expect(member.connections).toEqual([]);
  });

  it('is not blamed for the stall of an earlier instance at its address', async () => {
    member.stick(() => true);
    await round();
    member.stick(() => false);
    expect(kindOf(await round(true, { ...NODE, instanceId: 'i-2' }))).toBe('ok');
  });
});

it('reports a member that is out of memory', async () => {
  member.isOutOfMemory = true;
  expect(await round()).toEqual({ answer: 'outOfMemory', partition: 0, detail: 'Metaspace' });
});

describe.each([2, 4, 64])('a member with %i partition threads', (threads) => {
  beforeEach(() => {
    member.threads = threads;
  });

  it('of which one is stuck replies in every round, and the same partition is named', async () => {
    member.stick((thread) => thread === 0);
    const reported = await rounds(120);
    expect(kindsOf(reported)).toEqual(['partial stall']);
    expect(reported.at(-1)).toMatchObject({ partition: 0, forMs: expect.closeTo(119_500, -2) });
    expect(member.queued.length).toBeLessThanOrEqual(Math.ceil(90 / threads));
    expect(member.connections).toHaveLength(1);
  });

  it('of which one is stuck replies to each new prober, even if its first sample is all on that thread', async () => {
    const onStuckThread = [0, 1, 2, 3, 4].map((n) => n * threads);
    member.owned = [...onStuckThread, 4 * threads + 1];
    member.stick((thread) => thread === 0);
    for (let prober = 0; prober < 6; prober += 1) {
      startProber();
      expect(kindOf(await round())).toBe('partial stall');
    }
  });

  it('of which only one runs is found to reply within three rounds, and from then on always', async () => {
    member.stick((thread) => thread !== 189 % threads);
    expect(kindsOf((await rounds(40)).slice(2))).toEqual(['partial stall']);
  });

  it('which are all stuck replies in no round, and holds one read per partition', async () => {
    member.stick(() => true);
    expect(kindsOf(await rounds(120))).toEqual(['full stall']);
    expect(member.reads.toSorted((a, b) => a - b)).toEqual(member.owned);
    expect(member.connections).toHaveLength(1);
  });
});

describe('a stall', () => {
  beforeEach(async () => {
    member.stick((thread) => thread === 0);
    await round();
  });

  it('ends with a late reply, which is reported once with its true duration', async () => {
    await rounds(11);
    member.release();
    expect(await round()).toMatchObject({
      answer: 'ok',
      partition: 0,
      fastestMs: 2,
      tookMs: expect.closeTo(12_000, -2),
    });
    expect(await round()).toMatchObject({ answer: 'ok', tookMs: 2 });
  });

  it('is not hidden by late replies of another thread', async () => {
    member.delayOf = (thread) => [Infinity, 700][thread] ?? 2;
    expect(kindsOf(await rounds(40))).toEqual(['partial stall']);
  });

  it('is still reported while the member fails its health probe', async () => {
    expect(await round(false)).toMatchObject({ answer: 'silent', partition: 0 });
  });

  it('ends when the partition has moved to another member', async () => {
    member.owned = member.owned.filter((partition) => partition % 4 !== 0);
    expect(kindOf(await round())).toBe('ok');
  });

  it('is confirmed at once by a new prober, whatever its turn', async () => {
    member.threads = 64;
    turn = 30;
    startProber();
    expect(await round()).toMatchObject({ answer: 'silent', partition: 0, fastestMs: 2 });
  });
});

describe('a slow member', () => {
  it.each([340, 700, 2_600])(
    'with one thread at %i ms reports that latency in every round, and its other threads as fast',
    async (tookMs) => {
      member.threads = 64;
      member.delayOf = (thread) => (thread === 0 ? tookMs : 2);
      const reported = await rounds(60);
      const late = reported.filter((canary) => canary.answer === 'ok' && canary.tookMs === tookMs);
      expect(late.length).toBeGreaterThanOrEqual(Math.floor(59 / Math.ceil(tookMs / ROUND_MS)));
      for (const canary of reported) expect(canary).toMatchObject({ fastestMs: 2 });
      expect(member.connections).toHaveLength(1);
    },
  );

  it('whose threads all take 2.6 s is late, not stalled, once its first reply has arrived', async () => {
    member.delayOf = () => 2_600;
    for (const canary of (await rounds(70)).slice(3)) {
      expect(canary).toMatchObject({ answer: 'ok', tookMs: 2_600, fastestMs: 2_600 });
    }
    expect(member.connections).toHaveLength(1);
  });

  it('is sampled as usual 10 s after its last slow reply', async () => {
    member.delayOf = (thread) => (thread === 0 ? 340 : 2);
    await round();
    member.release();
    await rounds(11);
    member.reads.length = 0;
    await round();
    expect(member.reads).toEqual([36, 39, 42, 45]);
  });
});

describe('a connection', () => {
  const breakConnection = (): void => {
    member.connections.at(-1)!.isBroken = true;
  };

  it('that breaks unnoticed is replaced in the next round, each time', async () => {
    await round();
    for (let times = 0; times < 2; times += 1) {
      breakConnection();
      expect((await rounds(3)).map(kindOf)).toEqual(['full stall', 'ok', 'ok']);
    }
    expect(member.connections).toHaveLength(3);
  });

  it('that breaks during a partial stall makes it look full for one round only', async () => {
    member.stick((thread) => thread === 0);
    await round();
    breakConnection();
    expect(kindsOf((await rounds(5)).slice(1))).toEqual(['partial stall']);
  });

  it('that cannot be replaced leaves the member stalled', async () => {
    await round();
    breakConnection();
    member.connectMs = Infinity;
    expect(kindsOf(await rounds(5))).toEqual(['full stall']);
  });

  it('is replaced only every 30 s when the member answers nothing on any of them', async () => {
    member.stick(() => true);
    member.answersState = false;
    expect(kindsOf(await rounds(60))).toEqual(['full stall']);
    expect(member.connections).toHaveLength(3);
  });

  it('that takes long is opened once, and holds no round past its deadline', async () => {
    member.connectMs = 2_700;
    expect((await rounds(4)).map(kindOf)).toEqual(['none', 'none', 'none', 'ok']);
    expect(member.connections).toHaveLength(1);
  });

  it('that leaves the member too little time to reply is no stall', async () => {
    member.connectMs = DEADLINE_MS - 100;
    member.stick(() => true);
    expect(await round()).toEqual(NOT_CONNECTED);
    expect(kindOf(await round())).toBe('full stall');
  });
});
