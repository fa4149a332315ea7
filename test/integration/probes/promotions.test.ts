/** Probe rounds against a mock member that reports lost partitions. */
import { createServer, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, describe, expect, it, vi } from 'vitest';
import type { Promotions } from '../../../src/core/model/observed/probes.ts';
import { encode } from '../../../src/prober/client/frames.ts';
import { PING, SUBSCRIBE_TO_CLUSTER_VIEW, SUBSCRIBE_TO_PROMOTIONS } from '../../../src/prober/client/messages.ts';
import { connectionsOf } from '../../../src/prober/connections.ts';
import type { ProbeResponses } from '../../../src/prober/evaluate/responses.ts';
import { probeRound } from '../../../src/prober/round.ts';
import { listen } from '../../support/aws/listen.ts';
import {
  createMember,
  type MemberBehavior,
  memberListEvent,
  promotionEvent,
} from '../../support/members/client-member.ts';
import { NO_EXTRA_PROBES } from '../../support/members/extra-probes.ts';
import { fleetAt } from '../../support/members/members.ts';
import { acceptedRound } from '../../support/members/wire.ts';

const cleanups: (() => void)[] = [];
afterEach(() => {
  for (const end of cleanups.splice(0)) end();
  vi.restoreAllMocks();
});

const POLLING = { timeout: 10_000, interval: 20 };
const uuidOf = (n: number): string => `2c4e64a8-7a2d-453f-ad8d-${n.toString(16).padStart(12, '0')}`;
const SELF = { host: '127.0.0.1', uuid: uuidOf(1) };
/** The mock has one partition for each member. */
const MEMBERS = [SELF, ...[2, 3].map((n) => ({ host: `10.0.0.${n}`, uuid: uuidOf(n) }))];

/** Starts a member whose REST API is disabled. */
const start = async (behavior: Partial<MemberBehavior> = {}) => {
  const sockets = new Set<Socket>();
  const requests: { readonly type: number; readonly socket: Socket }[] = [];
  const speak = createMember({
    uuid: SELF.uuid,
    members: MEMBERS,
    onRequest: (type, socket) => void requests.push({ type, socket }),
    ...behavior,
  });
  const server = createServer({ noDelay: true }, (socket) => {
    sockets.add(socket);
    socket.on('error', () => undefined);
    socket.once('data', (first: Buffer) =>
      first.toString('latin1', 0, 3) === 'CP2' ? speak(socket, first) : socket.destroy(),
    );
  });
  const plain = fleetAt(await listen(server), { application: null });
  const fleet = { ...plain, member: { ...plain.member, canary: 'm' } };
  cleanups.push(() => {
    connectionsOf(fleet).close();
    for (const socket of sockets) socket.destroy();
    server.close();
  });
  const probe = async (probeDeadlineMs = 5_000): Promise<ProbeResponses | undefined> => {
    const request = {
      fleet: fleet.name,
      side: 'blue' as const,
      nodes: [{ instanceId: 'i-1', address: SELF.host }],
      balancerAddresses: [],
      probeDeadlineMs,
      questions: NO_EXTRA_PROBES,
    };
    return acceptedRound(await probeRound(fleet, request, new AbortController().signal), request).sights['i-1'];
  };
  const report = async (): Promise<Promotions | undefined> => (await probe())?.promotions;
  /** The connection of each such request so far. */
  const socketsOf = ({ type }: { readonly type: number }): readonly Socket[] =>
    requests.filter((each) => each.type === type).map(({ socket }) => socket);
  return {
    probe,
    report,
    socketsOf,
    untilListening: async () =>
      await expect.poll(async () => (await report())?.completeAgoMs, POLLING).toBeTypeOf('number'),
    /** Each partition that is reported as promoted, with its number of lost backups. */
    heard: async () =>
      (await report())?.batches.flatMap(({ partitions, lostBackups }) => partitions.map((each) => [each, lostBackups])),
    push: (...events: readonly Buffer[]) => socketsOf(SUBSCRIBE_TO_PROMOTIONS).at(-1)?.write(Buffer.concat(events)),
    list: (members: MemberBehavior['members']) =>
      socketsOf(SUBSCRIBE_TO_CLUSTER_VIEW).at(-1)?.write(memberListEvent(members)),
    /** Holds back all that the member sends on its present connections. @returns a function that ends this */
    silence: () => {
      const held = [...sockets];
      for (const socket of held) socket.cork();
      return (): void => {
        for (const socket of held) socket.uncork();
      };
    },
  };
};

type Member = Awaited<ReturnType<typeof start>>;

const startListening = async (): Promise<Member> => {
  const member = await start();
  await member.untilListening();
  return member;
};

/** @returns a function that moves the prober's clock forward */
const mockClock = (): ((ms: number) => void) => {
  const now = performance.now.bind(performance);
  let skippedMs = 0;
  vi.spyOn(performance, 'now').mockImplementation(() => now() + skippedMs);
  return (ms) => {
    skippedMs += ms;
  };
};

describe('the listener for lost partitions', () => {
  it('reports the same events in every round, for two minutes', async () => {
    const skip = mockClock();
    const { push, heard, report } = await startListening();
    push(promotionEvent(1, 0), promotionEvent(2, 1));
    const both = [
      [1, 0],
      [2, 1],
    ];
    await expect.poll(heard, POLLING).toEqual(both);
    expect(await heard()).toEqual(both);
    skip(100_000);
    expect(await heard()).toEqual(both);
    expect((await report())?.batches[0]?.ageMs).toBeGreaterThanOrEqual(100_000);
    skip(21_000);
    expect(await heard()).toEqual([]);
  });

  it('keeps its connection while the member is silent, and gets the events that waited on it', async () => {
    const { probe, report, push, heard, socketsOf, silence } = await startListening();
    const silentAtMs = performance.now();
    const wake = silence();
    push(promotionEvent(2, 1));
    const [ofProbes] = socketsOf(SUBSCRIBE_TO_CLUSTER_VIEW);
    const isReplaced = async (): Promise<boolean> => {
      await probe(600);
      return socketsOf(SUBSCRIBE_TO_CLUSTER_VIEW).length > 1 && ofProbes?.readableEnded === true;
    };
    await expect.poll(isReplaced, POLLING).toBe(true);
    expect(await heard()).toEqual([]);
    const silentMs = Math.floor(performance.now() - silentAtMs);
    expect(silentMs).toBeGreaterThan(1_000);
    expect((await report())?.completeAgoMs).toBeGreaterThanOrEqual(silentMs);
    wake();
    await expect.poll(heard, POLLING).toEqual([[2, 1]]);
    expect((await report())?.listenedMs).toBeGreaterThanOrEqual(silentMs);
    expect(socketsOf(SUBSCRIBE_TO_PROMOTIONS)).toHaveLength(1);
  });

  it('reports nothing if the member refuses it, and does not ask again in every round', async () => {
    const { probe, socketsOf } = await start({ refusesListener: true });
    await probe();
    await expect.poll(() => socketsOf(SUBSCRIBE_TO_PROMOTIONS)[0]?.destroyed, POLLING).toBe(true);
    vi.spyOn(performance, 'now').mockReturnValue(performance.now());
    for (let round = 0; round < 5; round += 1) {
      const responses = await probe();
      expect(responses).toMatchObject({ client: { health: { answer: 'ok' } }, canary: { answer: 'ok' } });
      expect(responses?.promotions).toBeUndefined();
    }
    expect(socketsOf(SUBSCRIBE_TO_PROMOTIONS)).toHaveLength(1);
  });

  it('ignores events that are cut short, out of range or of another type', async () => {
    const { push, heard } = await startListening();
    push(
      promotionEvent(0),
      promotionEvent(-1, 1),
      promotionEvent(MEMBERS.length, 1),
      promotionEvent(0, -1),
      promotionEvent(0, 7),
      encode({ type: 0x00_06_03, fields: Buffer.alloc(8) }, 0),
      promotionEvent(1, 6),
    );
    await expect.poll(heard, POLLING).toEqual([[1, 6]]);
  });

  it('starts again after bytes that are no message, and does not count the earlier time', async () => {
    const skip = mockClock();
    const { push, report, socketsOf, untilListening } = await startListening();
    skip(60_000);
    push(Buffer.alloc(32, 0xff));
    await expect.poll(() => socketsOf(SUBSCRIBE_TO_PROMOTIONS)[0]?.destroyed, POLLING).toBe(true);
    await untilListening();
    expect((await report())?.listenedMs).toBeLessThan(60_000);
  });

  it('is not complete while a partition belongs to a member that has left', async () => {
    const skip = mockClock();
    const { list, report, probe } = await startListening();
    list(MEMBERS.slice(0, 2));
    await expect
      .poll(async () => (await probe())?.client?.view, POLLING)
      .toMatchObject({ value: { members: { length: 2 } } });
    skip(30_000);
    await report();
    expect((await report())?.completeAgoMs).toBeGreaterThanOrEqual(30_000);
  });
});

describe('the pings of the listener', () => {
  /** @returns a member at which nothing has changed lately, and a function that counts the pings of some rounds */
  const startCalm = async () => {
    const skip = mockClock();
    const member = await startListening();
    const pingsIn = async (rounds: number, everyMs = 1_000): Promise<number> => {
      const before = member.socketsOf(PING).length;
      for (let round = 0; round < rounds; round += 1) {
        await sleep(20);
        skip(everyMs);
        await member.probe();
      }
      await sleep(20);
      return member.socketsOf(PING).length - before;
    };
    expect(await pingsIn(5)).toBe(5);
    await pingsIn(1, 15_000);
    return { member, pingsIn };
  };

  it('are 10 s apart while the member pushes the same list', async () => {
    const { member, pingsIn } = await startCalm();
    member.list(MEMBERS);
    expect(await pingsIn(3)).toBe(0);
    expect(await pingsIn(2, 7_000)).toBe(1);
  });

  it.each<readonly [string, (member: Member) => unknown]>([
    ['a new member list', ({ list }) => list([...MEMBERS, { host: '10.0.0.4', uuid: uuidOf(4) }])],
    ['an event', ({ push }) => push(promotionEvent(1, 0))],
    [
      'a round without a response',
      async ({ silence, probe }) => {
        const wake = silence();
        await probe(600);
        wake();
      },
    ],
  ])('come in every round after %s', async (_, happen) => {
    const { member, pingsIn } = await startCalm();
    await happen(member);
    expect(await pingsIn(5)).toBe(5);
  });
});
