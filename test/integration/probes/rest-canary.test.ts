/** Simulates three 2.x members, their keys and a stuck member, as measured with 2.6.10 (ADR 0004). */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { InstanceRef } from '../../../src/core/model/observed/identity.ts';
import type { Canary } from '../../../src/prober/evaluate/responses.ts';
import { createRestCanary, type RestCanary, type RestCanaryProbe } from '../../../src/prober/rest-canary.ts';
import { type MockMember, MockMembers } from '../../support/members/members.ts';

const mockMembers = new MockMembers();
const COUNT = 3;
/**
 * The deadline for rounds in which requests hang. It is longer than a busy machine needs to respond, but short enough
 * for the test to wait out.
 */
const DEADLINE_MS = 150;
/**
 * The deadline for rounds in which nothing hangs. A long deadline then costs no time, and keeps a busy machine from
 * failing the test.
 */
const LONG_DEADLINE_MS = 4_000;

let servers: MockMember[];
let ownerOf: (key: number) => number;
/** Members whose only worker thread is stuck. Neither requests through them nor reads of their keys are answered. */
let stuck: Set<number>;
/** Members that close the connection. */
let closing: Set<number>;
/** Responses that have not been sent yet. */
let pendingResponses: (() => void)[];
let canary: RestCanaryProbe;
let isClogged: RestCanary['isClogged'];

beforeEach(async () => {
  ownerOf = (key) => key % COUNT;
  stuck = new Set();
  closing = new Set();
  pendingResponses = [];
  servers = [];
  for (let own = 0; own < COUNT; own += 1) {
    const first = servers[0];
    const bindTo = { address: `127.40.0.${own + 1}`, ...(first && { port: first.port }) };
    const server = await mockMembers.start((socket, head) => {
      const key = Number(/quorate-canary-(\d+) /.exec(head)?.[1]);
      const answer = (): void => void socket.end('HTTP/1.1 204 No Content\r\n\r\n');
      if (closing.has(own)) socket.end();
      else if (stuck.has(own) || stuck.has(ownerOf(key))) pendingResponses.push(answer);
      else answer();
    }, bindTo);
    servers.push(server);
  }
  const created = createRestCanary('m', () => performance.now());
  canary = created.ask;
  isClogged = created.isClogged;
});
afterEach(async () => {
  await mockMembers.stop();
});

const target = (n: number): InstanceRef => ({ instanceId: `i-${n}`, address: `127.40.0.${n + 1}` });

const round = async (
  turn: number,
  { isLast = false, silent = [] as readonly number[], dead = [] as readonly number[] } = {},
): Promise<readonly Canary[]> =>
  await Promise.all(
    servers.map(
      async (_, n) =>
        await canary(
          target(n),
          { turn, isLast },
          {
            deadlineMs: stuck.size + pendingResponses.length === 0 ? LONG_DEADLINE_MS : DEADLINE_MS,
            port: servers[n]?.port ?? 0,
            isAnswering: !silent.includes(n) && !dead.includes(n),
            isSilent: silent.includes(n),
          },
        ),
    ),
  );
const summariesOf = (canaries: readonly Canary[]): readonly string[] =>
  canaries.map((each) => (each.answer === 'none' ? each.why : each.answer));
const rounds = async (from: number, count: number): Promise<readonly (readonly string[])[]> => {
  const results: (readonly string[])[] = [];
  for (let turn = from; turn < from + count; turn += 1) results.push(summariesOf(await round(turn)));
  return results;
};
const requestsTo = (n: number): readonly string[] => servers[n]?.requests ?? [];

describe('the canary of 2.x', () => {
  it('is answered by healthy members, each of which is asked for a different key', async () => {
    expect(await round(19)).toEqual(
      [3, 8, 13].map((partition) => ({
        answer: 'ok',
        partition,
        tookMs: expect.any(Number) as number,
        fastestMs: expect.any(Number) as number,
      })),
    );
    expect(requestsTo(1)).toEqual(['GET /hazelcast/rest/maps/m/quorate-canary-8']);
  });

  it('identifies only the member through which all reads hang', async () => {
    stuck.add(2);
    const results = await rounds(0, 10);

    expect(results.at(-1)?.[2]).toBe('silent');
    expect(results.filter((each) => each[2] === 'ok')).toEqual([]);
    expect(results.filter((each) => each.slice(0, 2).includes('silent'))).toEqual([]);
    expect(results.at(-1)?.slice(0, 2)).toEqual(['ok', 'ok']);
  });

  it('identifies the stuck member even if it owns every key read through another member', async () => {
    ownerOf = (key) => (key < 4 ? 2 : key % 2);
    stuck.add(2);
    const results = await rounds(0, 10);

    expect(results.at(-1)).toEqual(['ok', 'ok', 'silent']);
    expect(results.filter((each) => each.slice(0, 2).includes('silent'))).toEqual([]);
  });

  it('leaves few reads pending, because 16 would do more harm than their results are worth', async () => {
    stuck.add(2);
    await rounds(0, 16);

    expect(requestsTo(2).length).toBeLessThanOrEqual(5);
    // At most three reads may be pending in each of the two healthy members.
    expect(pendingResponses.length - requestsTo(2).length).toBeLessThanOrEqual(6);
  });

  it('stops reading through the stuck member, except in a final check', async () => {
    stuck.add(2);
    await rounds(0, 9);
    const before = requestsTo(2).length;
    await rounds(9, 3);
    expect(requestsTo(2)).toHaveLength(before);
    expect(summariesOf(await round(12, { isLast: true }))[2]).toBe('silent');
    expect(requestsTo(2).length - before).toBeLessThanOrEqual(1);
  });

  it('reports the age of the oldest pending read', async () => {
    stuck.add(2);
    await rounds(0, 8);
    const last = (await round(8))[2];
    expect(last).toMatchObject({ answer: 'silent', partition: 10 });
    expect(last?.answer === 'silent' ? last.forMs : 0).toBeGreaterThan(8 * DEADLINE_MS * 0.9);
  });

  it('blames no member when the owner of the keys hangs completely', async () => {
    stuck.add(2);
    const results: (readonly string[])[] = [];
    for (let turn = 0; turn < 12; turn += 1) results.push(summariesOf(await round(turn, { silent: [2] })));

    expect(results.flat()).not.toContain('silent');
    expect(results.at(-1)).toEqual(['resting', 'resting', 'resting']);
    expect(requestsTo(2)).toEqual([]);
  });

  it('sends no canary while a member does not answer at all: hanging reads delay other calls to healthy members', async () => {
    await round(0);
    stuck.add(2);
    // In the round in which the member first stops responding, the other members still get canary reads, so counting
    // starts after this round.
    await round(1, { silent: [2] });
    const before = [requestsTo(0).length, requestsTo(1).length];
    for (let turn = 2; turn < 8; turn += 1) {
      expect(summariesOf(await round(turn, { silent: [2] })).slice(0, 2)).not.toContain('silent');
    }
    expect([requestsTo(0).length, requestsTo(1).length]).toEqual(before);
    stuck.clear();
    for (const answer of pendingResponses) answer();
    expect(summariesOf(await round(8))).toContain('ok');
  });

  it('continues while a member is dead: no member waits for one that refuses connections', async () => {
    await round(0, { dead: [2] });
    expect(summariesOf(await round(1, { dead: [2] })).slice(0, 2)).toEqual(['ok', 'ok']);
  });

  it('reports where its reads hang, because other requests may queue behind them', async () => {
    await round(0);
    expect(servers.map((_, n) => isClogged(target(n)))).toEqual([false, false, false]);
    stuck.add(2);
    // This round reads the keys 2, 7 and 12. The stuck member owns key 2.
    await round(2);
    expect(servers.map((_, n) => isClogged(target(n)))).toEqual([true, false, true]);
  });

  it('blames no member when none responds', async () => {
    for (const n of [0, 1, 2]) stuck.add(n);
    expect((await rounds(0, 6)).flat().every((answer) => answer === 'resting')).toBe(true);
    expect(pendingResponses).toHaveLength(9);
  });

  it('accepts a late response from a member that recovers', async () => {
    stuck.add(2);
    await rounds(0, 8);
    stuck.clear();
    for (const answer of pendingResponses) answer();
    await new Promise((resolve) => setTimeout(resolve, 100));
    expect(summariesOf(await round(8))).toEqual(['ok', 'ok', 'ok']);
  });

  it("does not report a slow owner's reply as the fastest of a healthy member", async () => {
    await round(0);
    stuck.add(2);
    await round(2);
    stuck.clear();
    for (const answer of pendingResponses) answer();
    await new Promise((resolve) => setTimeout(resolve, 100));
    const [late] = await round(3);
    if (late?.answer !== 'ok') throw new Error('the late reply was lost');
    expect(late.partition).toBe(2);
    expect(late.fastestMs).toBeLessThan(late.tookMs);
  });

  it('gives no verdict on a member that closes the connection', async () => {
    closing.add(1);
    expect(summariesOf(await round(0))).toEqual(['ok', 'notConnected', 'ok']);
  });

  it('gives no verdict on a member that no longer exists', async () => {
    const gone = { instanceId: 'i-9', address: '127.40.0.9' };
    const bounds = { deadlineMs: LONG_DEADLINE_MS, port: 5701, isAnswering: true, isSilent: false };
    expect(await canary(gone, { turn: 0, isLast: false }, bounds)).toEqual({
      answer: 'none',
      why: 'notConnected',
    });
  });
});
