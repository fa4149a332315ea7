import { describe, expect, it } from 'vitest';
import type { MemberConnection } from '../../../src/prober/client/connection.ts';
import { type ConnectFailure, isOpenConnection } from '../../../src/prober/client/login.ts';
import { createPool, type HostPort } from '../../../src/prober/client/pool.ts';
import { NOT_PROBED, type ProbeFailure } from '../../../src/prober/failure.ts';

const ADDRESS = '10.0.0.1:5701';
const LOGIN_REJECTED: ConnectFailure = { answer: 'unwelcome', why: 'credentials' };
const CLOSED_BY_PEER: ProbeFailure = { answer: 'wrong', cause: 'closed', detail: '' };

/** Creates a pool of fake connections that the test can break, and records the state of each. */
const setUpPool = () => {
  const opened: { readonly address: string; isOpen: boolean; isClosed: boolean }[] = [];
  const state = { refusal: null as ConnectFailure | null, nowMs: 0 };
  const open = async (address: HostPort): Promise<MemberConnection | ConnectFailure> => {
    await Promise.resolve();
    if (state.refusal !== null) return state.refusal;
    const record = { address, isOpen: true, isClosed: false };
    opened.push(record);
    return {
      uuid: '',
      isShuttingDown: () => false,
      serviceOf: async () => await Promise.resolve('unknown'),
      layout: () => ({ members: [], owners: new Map(), partitionCount: 0 }),
      isOwned: () => true,
      maps: async () => await Promise.resolve([]),
      state: async () => await Promise.resolve({ says: 'lost' }),
      silentMs: () => 0,
      members: async () => await Promise.resolve([]),
      measured: async () => await Promise.resolve(null),
      storedMetrics: async () => await Promise.resolve(null),
      failure: () => (record.isOpen ? null : CLOSED_BY_PEER),
      partitionsOf: async () => await Promise.resolve([0]),
      read: async () => await Promise.resolve({ outcome: 'replied', tookMs: 1 }),
      awaits: () => 'nothing',
      close: () => {
        record.isClosed = true;
        record.isOpen = false;
      },
    };
  };
  const attempts = { count: 0 };
  const counting = async (address: HostPort): Promise<MemberConnection | ConnectFailure> => {
    attempts.count += 1;
    return await open(address);
  };
  const lines = createPool(counting, () => state.nowMs);
  return { lines, opened, state, attempts };
};

describe('the pooled connection', () => {
  it('is opened once, even for two concurrent callers', async () => {
    const { lines, opened } = setUpPool();
    const [first, second] = await Promise.all([lines.kept(ADDRESS), lines.kept(ADDRESS)]);
    expect(isOpenConnection(first)).toBe(true);
    expect(second).toBe(first);
    expect(await lines.kept(ADDRESS)).toBe(first);
    expect(opened).toHaveLength(1);
  });

  it('is reopened after it breaks', async () => {
    const { lines, opened } = setUpPool();
    const first = await lines.kept(ADDRESS);
    opened[0]!.isOpen = false;
    expect(await lines.kept(ADDRESS)).not.toBe(first);
  });

  it('is closed two minutes after its last use', async () => {
    const { lines, opened, state } = setUpPool();
    await lines.kept(ADDRESS);
    state.nowMs = 110_000;
    await lines.kept(ADDRESS);
    state.nowMs = 220_000;
    await lines.kept('10.0.0.2:5701');
    expect(opened[0]?.isClosed).toBe(false);
    state.nowMs = 240_000;
    await lines.kept('10.0.0.2:5701');
    expect(opened.map(({ isClosed }) => isClosed)).toEqual([true, false]);
  });

  it("is tried again at once after the prober's own shortage", async () => {
    const { lines, state } = setUpPool();
    state.refusal = NOT_PROBED;
    await lines.kept(ADDRESS);
    state.refusal = null;
    expect(isOpenConnection(await lines.kept(ADDRESS))).toBe(true);
  });

  it.each([
    ['lets no client in', LOGIN_REJECTED, [0, 1, 3, 7, 15, 31, 61, 91]],
    ['hangs up: it may be starting', CLOSED_BY_PEER, [0, 1, 3, 5, 7, 9]],
  ])('to a member that %s is retried with increasing backoff', async (_, refusal, expectedSeconds) => {
    const { lines, state, attempts } = setUpPool();
    state.refusal = refusal;
    const attemptSeconds: number[] = [];
    for (let second = 0; second <= 120; second += 1) {
      state.nowMs = second * 1_000;
      const before = attempts.count;
      expect(await lines.kept(ADDRESS)).toBe(refusal);
      if (attempts.count > before) attemptSeconds.push(second);
    }
    expect(attemptSeconds.slice(0, expectedSeconds.length)).toEqual(expectedSeconds);
    state.refusal = null;
    state.nowMs = 123_000;
    expect(isOpenConnection(await lines.kept(ADDRESS))).toBe(true);
  });
});

describe('an attempt to connect that Lambda froze for a minute', () => {
  it.each([
    ['before', true],
    ['after', false],
  ])('is not held against the member if it fails %s the next round asks', async (_, failsFirst) => {
    const { lines: working } = setUpPool();
    const frozen = Promise.withResolvers<ConnectFailure>();
    const attempts = [frozen.promise, working.kept(ADDRESS)];
    let nowMs = 0;
    const pool = createPool(
      async () => await attempts.shift()!,
      () => nowMs,
    );
    const abandoned = pool.kept(ADDRESS);
    nowMs = 60_000;
    frozen.resolve({ answer: 'silent', cause: 'answerTimeout' });
    if (failsFirst) await abandoned;

    const connection = await pool.kept(ADDRESS);

    expect(isOpenConnection(connection)).toBe(true);
    expect(await pool.kept(ADDRESS)).toBe(connection);
  });
});

describe('a fresh connection', () => {
  it('is new each time, and closes the previous fresh connection', async () => {
    const { lines, opened } = setUpPool();
    const kept = await lines.kept(ADDRESS);
    const first = await lines.fresh(ADDRESS);
    const second = await lines.fresh(ADDRESS);
    expect(new Set([kept, first, second]).size).toBe(3);
    expect(opened.map(({ isClosed }) => isClosed)).toEqual([false, true, false]);
  });

  it('that fails to open leaves the previous one open', async () => {
    const { lines, opened, state } = setUpPool();
    await lines.fresh(ADDRESS);
    state.refusal = CLOSED_BY_PEER;
    expect(await lines.fresh(ADDRESS)).toBe(CLOSED_BY_PEER);
    expect(opened[0]?.isClosed).toBe(false);
  });

  it('replaces the pooled connection when it is promoted', async () => {
    const { lines, opened } = setUpPool();
    await lines.kept(ADDRESS);
    const fresh = await lines.fresh(ADDRESS);
    lines.promote(ADDRESS, fresh as MemberConnection);
    expect(await lines.kept(ADDRESS)).toBe(fresh);
    expect(opened.map(({ isClosed }) => isClosed)).toEqual([true, false]);
  });

  it('is not promoted once a newer one exists', async () => {
    const { lines } = setUpPool();
    const kept = await lines.kept(ADDRESS);
    const first = await lines.fresh(ADDRESS);
    await lines.fresh(ADDRESS);
    lines.promote(ADDRESS, first as MemberConnection);
    expect(await lines.kept(ADDRESS)).toBe(kept);
  });
});
