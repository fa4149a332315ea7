/** The probes against the response formats of each Hazelcast release line, and the extra probes that run alongside. */
import { afterEach, describe, expect, it } from 'vitest';
import type { Fleet, HazelcastLine } from '../../../src/config/fleet.ts';
import type { CanaryBounds } from '../../../src/prober/canary.ts';
import { HOST_NAMES } from '../../../src/prober/evaluate/probe-kinds.ts';
import type { ProbeResponses } from '../../../src/prober/evaluate/responses.ts';
import { probeInstance } from '../../../src/prober/probe-instance.ts';
import type { MemberProbeOptions } from '../../../src/prober/probe-member.ts';
import {
  type ConnectionHandler,
  fleetAt,
  healthy,
  type MockMember,
  MockMembers,
  recorded,
} from '../../support/members/members.ts';

const nodes = new MockMembers();
afterEach(async () => {
  await nodes.stop();
});

const PATIENT_MS = 10_000;
const SHORT_MS = 300;
const NO_CANARY = { answer: 'none', why: 'off' } as const;

const see = async (
  node: MockMember,
  version: HazelcastLine,
  { deadlineMs = PATIENT_MS, ...more }: { readonly deadlineMs?: number } & Partial<Fleet> = {},
  extras: Partial<MemberProbeOptions> = {},
): Promise<ProbeResponses> => {
  const plain = fleetAt(node.port, { application: null, ...more });
  const fleet = { ...plain, member: { ...plain.member, version } };
  const bounds = { deadlineMs, signal: new AbortController().signal };
  return await probeInstance(fleet, node.address, bounds, {
    canary: async () => await Promise.resolve(NO_CANARY),
    client: null,
    safety: false,
    isClogged: false,
    ...extras,
  });
};

const http = (body: string, status = '200 OK'): string =>
  `HTTP/1.1 ${status}\r\nContent-Length: ${body.length}\r\n\r\n${body}`;
const OLD_LIST = 'Cluster [2] {\n\tMember [10.0.0.1]:5701 this\n\tMember [10.0.0.2]:5701\n}\n';
const OLD_VIEW = {
  answer: 'ok',
  value: {
    members: [
      { address: '10.0.0.1', uuid: '' },
      { address: '10.0.0.2', uuid: '' },
    ],
  },
};
const answers =
  (list: string): ConnectionHandler =>
  (socket, head) => {
    if (head.startsWith('HEAD /hazelcast/health')) socket.end(recorded('head-health-1'));
    else if (head.startsWith('GET /hazelcast/rest/cluster')) socket.end(http(list));
    else socket.end(http('', '400 Bad Request'));
  };

describe('a member of 2.x', () => {
  it('receives one request: its member list also serves as its health check', async () => {
    const node = await nodes.start(answers(OLD_LIST));
    const seen = await see(node, '2.x');

    expect(node.requests).toEqual(['GET /hazelcast/rest/cluster']);
    expect(seen).toMatchObject({
      tcp: { answer: 'ok' },
      health: {
        answer: 'ok',
        value: { nodeState: 'ACTIVE', clusterState: 'ACTIVE', clusterSize: 2 },
      },
      view: OLD_VIEW,
    });
  });

  it('is parsed from a recorded response, although it leaves connections open', async () => {
    const node = await nodes.start((socket) => socket.write(recorded('rest-cluster-2', '2.6')));
    expect(await see(node, '2.x')).toMatchObject({
      health: { answer: 'ok', value: { clusterSize: 3 } },
      view: { answer: 'ok', value: { members: { length: 3 } } },
    });
  });

  it('that does not list itself is unhealthy', async () => {
    const node = await nodes.start(answers(OLD_LIST.replace(' this', '')));
    const seen = await see(node, '2.x');

    expect(seen.health).toMatchObject({ answer: 'wrong', cause: 'garbage' });
    expect(seen.view).toMatchObject(OLD_VIEW);
  });

  it('that hangs is silent after the handshake, in one connection', async () => {
    const node = await nodes.start(() => undefined);
    const seen = await see(node, '2.x', { deadlineMs: SHORT_MS });

    expect(seen).toMatchObject({
      tcp: { answer: 'ok' },
      health: { answer: 'silent', cause: 'answerTimeout' },
      view: { answer: 'silent', cause: 'answerTimeout' },
    });
    expect(node.connections()).toBe(1);
  });

  it('that lists host names is healthy, but its member list is rejected', async () => {
    const named = OLD_LIST.replaceAll(/10\.0\.0\.(\d)/g, 'node$1.internal');
    const seen = await see(await nodes.start(answers(named)), '2.x');
    expect(seen.health.answer).toBe('ok');
    expect(seen.view).toMatchObject({ answer: 'wrong', detail: HOST_NAMES });
  });

  it('that responds in JSON is rejected', async () => {
    const node = await nodes.start(healthy);
    expect((await see(node, '2.x')).health).toMatchObject({ answer: 'wrong', cause: 'garbage' });
  });
});

describe('a member of 3.x', () => {
  it('has the health format of later versions and the member list format of earlier ones', async () => {
    const node = await nodes.start(answers(OLD_LIST));
    const seen = await see(node, '3.x');

    expect([...node.requests].sort()).toEqual(['GET /hazelcast/rest/cluster', 'HEAD /hazelcast/health']);
    expect(seen).toMatchObject({ health: { answer: 'ok' }, view: OLD_VIEW });
  });

  it('is parsed from recorded responses', async () => {
    const node = await nodes.start((socket, head) =>
      socket.write(recorded(head.startsWith('HEAD') ? 'head-health-1' : 'rest-cluster-1', '3.12')),
    );
    const seen = await see(node, '3.x');
    expect(seen.health).toMatchObject({
      answer: 'ok',
      value: { nodeState: 'ACTIVE', clusterState: 'ACTIVE', clusterSize: 3 },
    });
    const uuids = seen.view.answer === 'ok' ? seen.view.value.members.map((m) => m.uuid) : [];
    expect(uuids.filter((uuid) => uuid.length === 36)).toHaveLength(3);
  });
});

describe('cluster-safe', () => {
  const says =
    (answer: string): ConnectionHandler =>
    (socket, head) =>
      head.startsWith('GET /hazelcast/health/cluster-safe ') ? socket.end(answer) : healthy(socket, head);

  it.each<[HazelcastLine, string, unknown]>([
    ['5.x', http(''), { answer: 'ok', value: true }],
    ['4.x', http('', '503 Service Unavailable'), { answer: 'ok', value: false }],
    ['5.x', http('', '404 Not Found'), { answer: 'wrong', cause: 'status' }],
    ['5.x', '', { answer: 'wrong', cause: 'closed' }],
  ])('of %s that answers %j', async (version, answer, expected) => {
    const node = await nodes.start(says(answer));
    expect((await see(node, version, {}, { safety: true })).safe).toMatchObject(expected as object);
  });

  it('is read from 3.12 as from later versions, and is unavailable in earlier ones', async () => {
    const list =
      (answer: string): ConnectionHandler =>
      (socket, head) =>
        head.includes('cluster-safe') ? socket.end(answer) : answers(OLD_LIST)(socket, head);
    const safe = async (answer: string): Promise<unknown> =>
      (await see(await nodes.start(list(answer)), '3.x', {}, { safety: true })).safe;

    expect(await safe(http(''))).toMatchObject({ answer: 'ok', value: true });
    expect(await safe(http('', '503 Service Unavailable'))).toMatchObject({ value: false });
    expect(await safe(http('TRUE'))).toBeNull();
    expect(await safe('')).toBeNull();
  });

  it('is probed only on request, and never on 2.x or on an unhealthy member', async () => {
    const node = await nodes.start(healthy);
    expect((await see(node, '5.x')).safe).toBeNull();
    const old = await nodes.start(answers(OLD_LIST));
    expect((await see(old, '2.x', {}, { safety: true })).safe).toBeNull();
    const sick = await nodes.start((socket) => socket.end());
    expect((await see(sick, '5.x', {}, { safety: true })).safe).toBeNull();
    const asked = [node, old, sick].flatMap(({ requests }) => requests);
    expect(asked.filter((line) => line.includes('safe'))).toEqual([]);
  });

  it('that hangs times out without affecting the other probes', async () => {
    const node = await nodes.start((socket, head) => {
      if (!head.includes('cluster-safe')) healthy(socket, head);
    });
    const seen = await see(node, '5.x', { deadlineMs: 2_000 }, { safety: true });
    expect(seen).toMatchObject({
      health: { answer: 'ok' },
      view: { answer: 'ok' },
      safe: { answer: 'silent' },
    });
  });

  it('that hangs is not sent again, and its late answer is reported with its age', async () => {
    const held: (() => void)[] = [];
    const node = await nodes.start((socket, head) => {
      if (head.includes('cluster-safe')) held.push(() => socket.end(http('')));
      else healthy(socket, head);
    });
    const safe = async () => (await see(node, '5.x', { deadlineMs: 1_000 }, { safety: true })).safe;
    await safe();
    const waiting = await safe();
    expect(waiting?.answer).toBe('silent');
    expect(held).toHaveLength(1);

    held[0]?.();
    const late = await safe();
    expect(late).toMatchObject({ answer: 'ok', value: true });
    expect(late?.tookMs).toBeGreaterThanOrEqual(waiting?.tookMs ?? Infinity);
    await safe();
    expect(held).toHaveLength(2);
  });
});

describe('a member whose queues are clogged by canary reads', () => {
  const everyThird = (): Parameters<typeof nodes.start>[0] => {
    let calls = 0;
    return (socket) => {
      calls += 1;
      if (calls % 3 === 0) socket.end(http(OLD_LIST));
    };
  };

  it('is healthy when one of several requests is answered', async () => {
    const node = await nodes.start(everyThird());
    expect((await see(node, '2.x', {}, { isClogged: true })).health.answer).toBe('ok');
  });

  it('is silent when no request is answered', async () => {
    const node = await nodes.start(() => undefined);
    // Long enough for all requests to arrive on a busy machine.
    const sight = await see(node, '2.x', { deadlineMs: 3_000 }, { isClogged: true });
    expect(sight.health.answer).toBe('silent');
    expect(node.requests).toHaveLength(5);
  });

  it('receives only one request when no canary read is pending', async () => {
    const node = await nodes.start(everyThird());
    const sight = await see(node, '2.x', { deadlineMs: SHORT_MS });
    expect(sight.health.answer).toBe('silent');
  });
});

describe('the canary probe', () => {
  it('receives the time left after the health probe, and whether that probe was answered', async () => {
    const asked: CanaryBounds[] = [];
    const canary: MemberProbeOptions['canary'] = async (bounds) => {
      asked.push(bounds);
      return await Promise.resolve({ answer: 'ok', partition: 3, tookMs: 1 });
    };
    const well = await nodes.start(healthy);
    const hanging = await nodes.start(() => undefined);

    expect((await see(well, '5.x', {}, { canary })).canary).toMatchObject({ partition: 3 });
    await see(hanging, '5.x', { deadlineMs: SHORT_MS }, { canary });
    expect(asked).toMatchObject([{ isAnswering: true }, { isAnswering: false, deadlineMs: expect.closeTo(1, -1) }]);
    expect(asked[0]?.deadlineMs).toBeGreaterThan(0);
    expect(asked[0]?.deadlineMs).toBeLessThan(PATIENT_MS);
  });
});

describe('the memory probe', () => {
  const source = (port: number): Partial<Fleet> => ({
    memory: { port, path: '/metrics', format: 'prometheus' },
  });

  it('runs alongside the other probes when a source is configured', async () => {
    const member = await nodes.start(healthy);
    const metrics = await nodes.start((socket) => socket.end(http('jvm_memory_used_bytes{id="Metaspace"} 5')));
    const seen = await see(member, '5.x', source(metrics.port));
    expect(seen.memory).toMatchObject({ answer: 'ok', value: { metaspace: { usedBytes: 5 } } });
    expect((await see(member, '5.x')).memory).toBeNull();
  });

  it('does not affect the other probes when it fails', async () => {
    const member = await nodes.start(healthy);
    const closed = await nodes.closed();
    expect(await see(member, '5.x', source(closed.port))).toMatchObject({
      health: { answer: 'ok' },
      memory: { answer: 'wrong', cause: 'refused' },
    });
  });
});
