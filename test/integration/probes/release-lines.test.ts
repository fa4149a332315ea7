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

const mockMembers = new MockMembers();
afterEach(async () => {
  await mockMembers.stop();
});

const LONG_DEADLINE_MS = 10_000;
const SHORT_DEADLINE_MS = 300;
const NO_CANARY = { answer: 'none', why: 'off' } as const;

const probeMember = async (
  mockMember: MockMember,
  version: HazelcastLine,
  { deadlineMs = LONG_DEADLINE_MS, ...more }: { readonly deadlineMs?: number } & Partial<Fleet> = {},
  extras: Partial<MemberProbeOptions> = {},
): Promise<ProbeResponses> => {
  const plain = fleetAt(mockMember.port, { application: null, ...more });
  const fleet = { ...plain, member: { ...plain.member, version } };
  const bounds = { deadlineMs, signal: new AbortController().signal };
  return await probeInstance(fleet, mockMember.address, bounds, {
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
    const mockMember = await mockMembers.start(answers(OLD_LIST));
    const responses = await probeMember(mockMember, '2.x');

    expect(mockMember.requests).toEqual(['GET /hazelcast/rest/cluster']);
    expect(responses).toMatchObject({
      tcp: { answer: 'ok' },
      health: {
        answer: 'ok',
        value: { nodeState: 'ACTIVE', clusterState: 'ACTIVE', clusterSize: 2 },
      },
      view: OLD_VIEW,
    });
  });

  it('is parsed from a recorded response, although it leaves connections open', async () => {
    const mockMember = await mockMembers.start((socket) => socket.write(recorded('rest-cluster-2', '2.6')));
    expect(await probeMember(mockMember, '2.x')).toMatchObject({
      health: { answer: 'ok', value: { clusterSize: 3 } },
      view: { answer: 'ok', value: { members: { length: 3 } } },
    });
  });

  it('that does not list itself is unhealthy', async () => {
    const mockMember = await mockMembers.start(answers(OLD_LIST.replace(' this', '')));
    const responses = await probeMember(mockMember, '2.x');

    expect(responses.health).toMatchObject({ answer: 'wrong', cause: 'garbage' });
    expect(responses.view).toMatchObject(OLD_VIEW);
  });

  it('that hangs is silent after the handshake, in one connection', async () => {
    const mockMember = await mockMembers.start(() => undefined);
    const responses = await probeMember(mockMember, '2.x', { deadlineMs: SHORT_DEADLINE_MS });

    expect(responses).toMatchObject({
      tcp: { answer: 'ok' },
      health: { answer: 'silent', cause: 'answerTimeout' },
      view: { answer: 'silent', cause: 'answerTimeout' },
    });
    expect(mockMember.connections()).toBe(1);
  });

  it('that lists host names is healthy, but its member list is rejected', async () => {
    const named = OLD_LIST.replaceAll(/10\.0\.0\.(\d)/g, 'node$1.internal');
    const responses = await probeMember(await mockMembers.start(answers(named)), '2.x');
    expect(responses.health.answer).toBe('ok');
    expect(responses.view).toMatchObject({ answer: 'wrong', detail: HOST_NAMES });
  });

  it('that responds in JSON is rejected', async () => {
    const mockMember = await mockMembers.start(healthy);
    expect((await probeMember(mockMember, '2.x')).health).toMatchObject({ answer: 'wrong', cause: 'garbage' });
  });
});

describe('a member of 3.x', () => {
  it('has the health format of later versions and the member list format of earlier ones', async () => {
    const mockMember = await mockMembers.start(answers(OLD_LIST));
    const responses = await probeMember(mockMember, '3.x');

    expect([...mockMember.requests].sort()).toEqual(['GET /hazelcast/rest/cluster', 'HEAD /hazelcast/health']);
    expect(responses).toMatchObject({ health: { answer: 'ok' }, view: OLD_VIEW });
  });

  it('is parsed from recorded responses', async () => {
    const mockMember = await mockMembers.start((socket, head) =>
      socket.write(recorded(head.startsWith('HEAD') ? 'head-health-1' : 'rest-cluster-1', '3.12')),
    );
    const responses = await probeMember(mockMember, '3.x');
    expect(responses.health).toMatchObject({
      answer: 'ok',
      value: { nodeState: 'ACTIVE', clusterState: 'ACTIVE', clusterSize: 3 },
    });
    const uuids = responses.view.answer === 'ok' ? responses.view.value.members.map((m) => m.uuid) : [];
    expect(uuids.filter((uuid) => uuid.length === 36)).toHaveLength(3);
  });
});

describe('cluster-safe', () => {
  const respondsToSafetyProbe =
    (answer: string): ConnectionHandler =>
    (socket, head) =>
      head.startsWith('GET /hazelcast/health/cluster-safe ') ? socket.end(answer) : healthy(socket, head);

  it.each<[HazelcastLine, string, unknown]>([
    ['5.x', http(''), { answer: 'ok', value: true }],
    ['4.x', http('', '503 Service Unavailable'), { answer: 'ok', value: false }],
    ['5.x', http('', '404 Not Found'), { answer: 'wrong', cause: 'status' }],
    ['5.x', '', { answer: 'wrong', cause: 'closed' }],
  ])('of %s that answers %j', async (version, answer, expected) => {
    const mockMember = await mockMembers.start(respondsToSafetyProbe(answer));
    expect((await probeMember(mockMember, version, {}, { safety: true })).safe).toMatchObject(expected as object);
  });

  it('is read from 3.12 as from later versions, and is unavailable in earlier ones', async () => {
    const list =
      (answer: string): ConnectionHandler =>
      (socket, head) =>
        head.includes('cluster-safe') ? socket.end(answer) : answers(OLD_LIST)(socket, head);
    const safe = async (answer: string): Promise<unknown> =>
      (await probeMember(await mockMembers.start(list(answer)), '3.x', {}, { safety: true })).safe;

    expect(await safe(http(''))).toMatchObject({ answer: 'ok', value: true });
    expect(await safe(http('', '503 Service Unavailable'))).toMatchObject({ value: false });
    expect(await safe(http('TRUE'))).toBeNull();
    expect(await safe('')).toBeNull();
  });

  it('is probed only on request, and never on 2.x or on an unhealthy member', async () => {
    const mockMember = await mockMembers.start(healthy);
    expect((await probeMember(mockMember, '5.x')).safe).toBeNull();
    const old = await mockMembers.start(answers(OLD_LIST));
    expect((await probeMember(old, '2.x', {}, { safety: true })).safe).toBeNull();
    const unhealthyMember = await mockMembers.start((socket) => socket.end());
    expect((await probeMember(unhealthyMember, '5.x', {}, { safety: true })).safe).toBeNull();
    const asked = [mockMember, old, unhealthyMember].flatMap(({ requests }) => requests);
    expect(asked.filter((line) => line.includes('safe'))).toEqual([]);
  });

  it('that hangs times out without affecting the other probes', async () => {
    const mockMember = await mockMembers.start((socket, head) => {
      if (!head.includes('cluster-safe')) healthy(socket, head);
    });
    const responses = await probeMember(mockMember, '5.x', { deadlineMs: 2_000 }, { safety: true });
    expect(responses).toMatchObject({
      health: { answer: 'ok' },
      view: { answer: 'ok' },
      safe: { answer: 'silent' },
    });
  });

  it('that hangs is not sent again, and its late answer is reported with its age', async () => {
    const pendingResponses: (() => void)[] = [];
    const mockMember = await mockMembers.start((socket, head) => {
      if (head.includes('cluster-safe')) pendingResponses.push(() => socket.end(http('')));
      else healthy(socket, head);
    });
    const safe = async () => (await probeMember(mockMember, '5.x', { deadlineMs: 1_000 }, { safety: true })).safe;
    await safe();
    const waiting = await safe();
    expect(waiting?.answer).toBe('silent');
    expect(pendingResponses).toHaveLength(1);

    pendingResponses[0]?.();
    const late = await safe();
    expect(late).toMatchObject({ answer: 'ok', value: true });
    expect(late?.tookMs).toBeGreaterThanOrEqual(waiting?.tookMs ?? Infinity);
    await safe();
    expect(pendingResponses).toHaveLength(2);
  });
});

describe('a member whose queues are clogged by canary reads', () => {
  const everyThird = (): Parameters<typeof mockMembers.start>[0] => {
    let calls = 0;
    return (socket) => {
      calls += 1;
      if (calls % 3 === 0) socket.end(http(OLD_LIST));
    };
  };

  it('is healthy when one of several requests is answered', async () => {
    const mockMember = await mockMembers.start(everyThird());
    expect((await probeMember(mockMember, '2.x', {}, { isClogged: true })).health.answer).toBe('ok');
  });

  it('is silent when no request is answered', async () => {
    const mockMember = await mockMembers.start(() => undefined);
    // Long enough for all requests to arrive on a busy machine.
    const probed = await probeMember(mockMember, '2.x', { deadlineMs: 3_000 }, { isClogged: true });
    expect(probed.health.answer).toBe('silent');
    expect(mockMember.requests).toHaveLength(5);
  });

  it('receives only one request when no canary read is pending', async () => {
    const mockMember = await mockMembers.start(everyThird());
    const probed = await probeMember(mockMember, '2.x', { deadlineMs: SHORT_DEADLINE_MS });
    expect(probed.health.answer).toBe('silent');
  });
});

describe('the canary probe', () => {
  it('receives the time left after the health probe, and whether that probe was answered', async () => {
    const asked: CanaryBounds[] = [];
    const canary: MemberProbeOptions['canary'] = async (bounds) => {
      asked.push(bounds);
      return await Promise.resolve({ answer: 'ok', partition: 3, tookMs: 1 });
    };
    const healthyMember = await mockMembers.start(healthy);
    const hanging = await mockMembers.start(() => undefined);

    expect((await probeMember(healthyMember, '5.x', {}, { canary })).canary).toMatchObject({ partition: 3 });
    await probeMember(hanging, '5.x', { deadlineMs: SHORT_DEADLINE_MS }, { canary });
    expect(asked).toMatchObject([{ isAnswering: true }, { isAnswering: false, deadlineMs: expect.closeTo(1, -1) }]);
    expect(asked[0]?.deadlineMs).toBeGreaterThan(0);
    expect(asked[0]?.deadlineMs).toBeLessThan(LONG_DEADLINE_MS);
  });
});

describe('the memory probe', () => {
  const source = (port: number): Partial<Fleet> => ({
    memory: { port, path: '/metrics', format: 'prometheus' },
  });

  it('runs alongside the other probes when a source is configured', async () => {
    const member = await mockMembers.start(healthy);
    const metrics = await mockMembers.start((socket) => socket.end(http('jvm_memory_used_bytes{id="Metaspace"} 5')));
    const responses = await probeMember(member, '5.x', source(metrics.port));
    expect(responses.memory).toMatchObject({ answer: 'ok', value: { metaspace: { usedBytes: 5 } } });
    expect((await probeMember(member, '5.x')).memory).toBeNull();
  });

  it('does not affect the other probes when it fails', async () => {
    const member = await mockMembers.start(healthy);
    const closed = await mockMembers.closed();
    expect(await probeMember(member, '5.x', source(closed.port))).toMatchObject({
      health: { answer: 'ok' },
      memory: { answer: 'wrong', cause: 'refused' },
    });
  });
});
