import { createServer } from 'node:https';
import { afterEach, describe, expect, it } from 'vitest';
import type { Probe } from '../../../src/core/model/observed/probes.ts';
import type { ProbeResponses } from '../../../src/prober/evaluate/responses.ts';
import { failureOf } from '../../../src/prober/failure.ts';
import { probeInstance } from '../../../src/prober/probe-instance.ts';
import { listen } from '../../support/aws/listen.ts';
import { makeCertificate } from '../../support/members/certificate.ts';
import {
  type ConnectionHandler,
  drips,
  fleetAt,
  floods,
  healthy,
  type MockMember,
  MockMembers,
  recorded,
  respondsWith,
} from '../../support/members/members.ts';

const mockMembers = new MockMembers();
afterEach(async () => {
  await mockMembers.stop();
});

/** Long enough that only a silent member reaches this deadline, however busy the machine is. */
const LONG_DEADLINE_MS = 10_000;
/** The deadline for members that are meant to be silent. */
const SHORT_DEADLINE_MS = 300;

const probeMember = async (mockMember: MockMember, deadlineMs = LONG_DEADLINE_MS): Promise<ProbeResponses> =>
  await probeInstance(fleetAt(mockMember.port), mockMember.address, {
    deadlineMs,
    signal: new AbortController().signal,
  });

const summaryOf = (probe: Probe<unknown>): string => (probe.answer === 'ok' ? 'ok' : `${probe.answer}/${probe.cause}`);

/** Summarises the four probes that every member gets. */
const summariesOf = (responses: ProbeResponses) => ({
  tcp: summaryOf(responses.tcp),
  health: summaryOf(responses.health),
  view: summaryOf(responses.view),
  application: summaryOf(responses.application),
});

const all = (text: string, tcp = 'ok') => ({
  tcp,
  health: text,
  view: text,
  application: text,
});

const HEAD = 'HTTP/1.1 200 OK\r\n';
const MEGABYTE = 'x'.repeat(1024 * 1024);

describe('the probes of a healthy 5.7 member', () => {
  it('parse its recorded responses, although it leaves connections open', async () => {
    const mockMember = await mockMembers.start(healthy);
    const responses = await probeMember(mockMember);
    expect(responses.tcp).toMatchObject({ answer: 'ok', value: null });
    expect(responses.health).toMatchObject({
      answer: 'ok',
      value: { nodeState: 'ACTIVE', clusterState: 'ACTIVE', clusterSize: 3 },
    });
    expect(responses.view).toMatchObject({
      answer: 'ok',
      value: {
        members: [
          { address: '127.77.0.1', uuid: '2c4e64a8-7a2d-453f-ad8d-22f082a29796' },
          { address: '127.77.0.2', uuid: 'e7365d2a-7b57-4b58-b1ab-dd6c2f62ccac' },
          { address: '127.77.0.3', uuid: '7586d489-250e-47a9-b77a-2796a16f53a2' },
        ],
      },
    });
    expect(responses.application).toMatchObject({ answer: 'ok', value: null });
  });

  it('send one request per connection, and none that hangs while another member is unhealthy', async () => {
    const mockMember = await mockMembers.start(healthy);
    await probeMember(mockMember);
    expect([...mockMember.requests].sort()).toEqual([
      'GET /check',
      'GET /hazelcast/rest/cluster',
      'HEAD /hazelcast/health',
    ]);
  });

  it('accept any 2xx from the application, and skip that probe if the fleet has no application', async () => {
    const mockMember = await mockMembers.start((socket, head) =>
      head.startsWith('GET /check') ? socket.end('HTTP/1.1 204 No\r\n\r\n') : healthy(socket, head),
    );
    expect((await probeMember(mockMember)).application.answer).toBe('ok');
    const before = mockMember.requests.length;
    const responses = await probeInstance(fleetAt(mockMember.port, { application: null }), mockMember.address, {
      deadlineMs: LONG_DEADLINE_MS,
      signal: new AbortController().signal,
    });
    expect(responses.application).toEqual({ answer: 'ok', value: null, tookMs: 0 });
    expect(mockMember.requests.length - before).toBe(2);
  });
});

describe('an unhealthy member', () => {
  const misbehaviors: Record<string, { manners: ConnectionHandler; expected: Partial<ReturnType<typeof all>> }> = {
    'closes without an answer, as with REST off': {
      manners: (socket) => socket.end(),
      expected: all('wrong/closed'),
    },
    'resets the connection': {
      manners: (socket) => socket.resetAndDestroy(),
      expected: all('wrong/closed'),
    },
    'closes within the headers': {
      manners: (socket) => socket.end(`${HEAD}Hazelcast-Node`),
      expected: all('wrong/closed'),
    },
    'closes within the body': {
      manners: (socket) => socket.end(`${HEAD}Content-Length: 100\r\n\r\n{"members":[`),
      expected: { view: 'wrong/closed', application: 'wrong/closed' },
    },
    'resets within the body': {
      manners: (socket) => {
        socket.write(`${HEAD}Content-Length: 100\r\n\r\n{`, () => socket.resetAndDestroy());
      },
      expected: { view: 'wrong/closed', application: 'wrong/closed' },
    },
    'speaks another protocol': {
      manners: respondsWith('SSH-2.0-OpenSSH_9.2\r\n'),
      expected: all('wrong/garbage'),
    },
    'sends random bytes': {
      manners: respondsWith(Buffer.from(Array.from({ length: 4096 }, (_, i) => (i * 197 + 13) % 256))),
      expected: all('wrong/garbage'),
    },
    'floods with bytes': { manners: floods('', MEGABYTE), expected: all('wrong/garbage') },
    'answers 500': {
      manners: respondsWith('HTTP/1.1 500 Internal Server Error\r\nContent-Length: 0\r\n\r\n'),
      expected: all('wrong/status'),
    },
    'answers as a real member does to an unknown method': {
      manners: respondsWith(recorded('head-ready')),
      expected: all('wrong/status'),
    },
    'answers 100 Continue for ever': {
      manners: floods('', 'HTTP/1.1 100 Continue\r\n\r\n'.repeat(1_000)),
      expected: all('wrong/status'),
    },
    'switches protocols': {
      manners: respondsWith('HTTP/1.1 101 Switching\r\nUpgrade: tea\r\nConnection: Upgrade\r\n\r\n'),
      expected: all('wrong/status'),
    },
    'sends endless headers': {
      manners: floods(HEAD, `X-${'a'.repeat(500)}: b\r\n`),
      expected: all('wrong/tooLarge'),
    },
    'sends one header of 1 GB': {
      manners: floods(`${HEAD}Hazelcast-NodeState: `, MEGABYTE),
      expected: all('wrong/tooLarge'),
    },
    'announces and sends 1 GB': {
      manners: floods(`${HEAD}Content-Length: 1073741824\r\n\r\n`, MEGABYTE),
      expected: { view: 'wrong/tooLarge', application: 'wrong/tooLarge' },
    },
    'sends a body without end': {
      manners: floods(`${HEAD}Transfer-Encoding: chunked\r\n\r\n`, `100000\r\n${MEGABYTE}\r\n`),
      expected: { view: 'wrong/tooLarge', application: 'wrong/tooLarge' },
    },
    'sends a chunk extension without end': {
      manners: floods(`${HEAD}Transfer-Encoding: chunked\r\n\r\n1;`, 'x'.repeat(1000)),
      expected: { view: 'wrong/tooLarge', application: 'wrong/tooLarge' },
    },
    'packs its body': {
      manners: respondsWith(`${HEAD}Content-Encoding: gzip\r\nContent-Length: 4\r\n\r\n\x1f\x8b\x08\x00`),
      expected: { view: 'wrong/garbage' },
    },
    'answers 200 to everything, but is no member': {
      manners: (socket) => socket.end(`${HEAD}Content-Length: 2\r\n\r\nok`),
      expected: { health: 'wrong/garbage', view: 'wrong/garbage', application: 'ok' },
    },
    'claims to be two things at once': {
      manners: respondsWith(
        recorded('head-health-1').toString().replace('\r\n\r\n', '\r\nHazelcast-NodeState: STARTING\r\n\r\n'),
      ),
      expected: { health: 'wrong/garbage' },
    },
  };

  it.each(Object.entries(misbehaviors))('that %s is reported with a cause', async (_, { manners, expected }) => {
    const mockMember = await mockMembers.start(manners);
    const responses = await probeMember(mockMember);
    expect(summariesOf(responses)).toMatchObject({ tcp: 'ok', ...expected });
    const probes: Probe<unknown>[] = [responses.tcp, responses.health, responses.view, responses.application];
    const details = probes.flatMap((probe) => (probe.answer === 'wrong' ? [probe.detail] : []));
    for (const detail of details) expect(detail).toMatch(/^[\x20-\x7e]{1,120}$/);
    expect(probes.every(({ tookMs }) => Number.isInteger(tookMs))).toBe(true);
    // The member sends only enough to fill the socket buffers at both ends, never the whole gigabyte.
    expect(mockMember.bytesSent()).toBeLessThan(64 * 1024 * 1024);
  });

  it('that redirects is not retried, and the redirect is not followed', async () => {
    const elsewhere = await mockMembers.start(healthy);
    const mockMember = await mockMembers.start(
      respondsWith(`HTTP/1.1 302 Found\r\nLocation: http://127.0.0.1:${elsewhere.port}/\r\nContent-Length: 0\r\n\r\n`),
    );
    expect(summariesOf(await probeMember(mockMember))).toEqual(all('wrong/status'));
    expect(elsewhere.requests).toEqual([]);
    expect(mockMember.requests.length).toBe(3);
  });

  it('that ends its body by closing the connection is read completely', async () => {
    const [, body = ''] = recorded('rest-cluster-1').toString().split('\r\n\r\n');
    const mockMember = await mockMembers.start((socket, head) => {
      if (head.startsWith('HEAD')) socket.write(recorded('head-health-1'));
      else socket.end(`HTTP/1.0 200 OK\r\n\r\n${body}`);
    });
    expect(summariesOf(await probeMember(mockMember))).toEqual(all('ok'));
  });

  it('whose application accepts only HTTPS is probed with it if the fleets file sets https', async (context) => {
    const certificate = makeCertificate();
    if (certificate === null) return context.skip('openssl makes no certificate here');
    const server = createServer(certificate, (_request, response) => response.end('well'));
    const port = await listen(server);
    const probeApplication = async (more: object): Promise<string> => {
      const fleet = fleetAt(port, { application: { port, path: '/check', ...more } });
      const bounds = { deadlineMs: LONG_DEADLINE_MS, signal: new AbortController().signal };
      return summaryOf((await probeInstance(fleet, '127.0.0.1', bounds)).application);
    };
    expect(await probeApplication({ https: true })).toBe('ok');
    expect(await probeApplication({})).toMatch(/^wrong/);
    server.closeAllConnections();
    server.close();
  });

  it('with no listening process is reported as refused', async () => {
    const mockMember = await mockMembers.closed();
    expect(summariesOf(await probeMember(mockMember))).toEqual(all('wrong/refused', 'wrong/refused'));
  });

  it('that accepts but never responds is silent after the handshake, and is not retried', async () => {
    const mockMember = await mockMembers.start(() => undefined);
    expect(summariesOf(await probeMember(mockMember, 3_000))).toEqual(all('silent/answerTimeout'));
    expect([...mockMember.requests].sort()).toEqual(['GET /check', 'HEAD /hazelcast/health']);
    expect(mockMember.connections()).toBe(2);
  });

  it('that sends byte by byte is reported as silent, like one that hangs', async () => {
    const dripping = await mockMembers.start(drips(`${HEAD}X: ${'y'.repeat(4000)}`));
    expect(summariesOf(await probeMember(dripping, SHORT_DEADLINE_MS))).toEqual(all('silent/answerTimeout'));
  });

  it('that sends its member list too slowly still passes the health probe', async () => {
    const mockMember = await mockMembers.start((socket, head) =>
      head.startsWith('GET /hazelcast')
        ? drips(`${HEAD}Content-Length: 4000\r\n\r\n${' '.repeat(4000)}`)(socket, head)
        : healthy(socket, head),
    );
    expect(summariesOf(await probeMember(mockMember, 2_000))).toMatchObject({
      health: 'ok',
      view: 'silent/answerTimeout',
    });
  });

  it('whose kernel drops connection attempts is silent before the handshake', async () => {
    const mockMember = await mockMembers.swallowing();
    expect(summariesOf(await probeMember(mockMember, SHORT_DEADLINE_MS))).toEqual(
      all('silent/connectTimeout', 'silent/connectTimeout'),
    );
  });

  it('is abandoned immediately when the round is aborted', async () => {
    const mockMember = await mockMembers.start(() => undefined);
    const round = new AbortController();
    const responses = probeInstance(fleetAt(mockMember.port), mockMember.address, {
      deadlineMs: 2 ** 30,
      signal: round.signal,
    });
    round.abort();
    expect((await responses).health.answer).toBe('silent');
  });
});

describe('the cause of a failure', () => {
  const error = (code: string): Error => Object.assign(new Error('x'), { code });

  it.each([
    ['ECONNREFUSED', false, 'wrong/refused'],
    ['ECONNRESET', true, 'wrong/closed'],
    ['EPIPE', true, 'wrong/closed'],
    ['HPE_INVALID_EOF_STATE', true, 'wrong/closed'],
    ['HPE_INVALID_CONSTANT', true, 'wrong/garbage'],
    ['HPE_HEADER_OVERFLOW', true, 'wrong/tooLarge'],
    ['HPE_CHUNK_EXTENSIONS_OVERFLOW', true, 'wrong/tooLarge'],
    // These errors come from the network or the prober's own machine, so they count as silence, not as a wrong response
    // from the member.
    ['ETIMEDOUT', false, 'silent/connectTimeout'],
    ['EHOSTUNREACH', false, 'silent/connectTimeout'],
    ['ENETUNREACH', false, 'silent/connectTimeout'],
    ['EACCES', false, 'silent/connectTimeout'],
    ['EMFILE', false, 'silent/connectTimeout'],
    ['EHOSTUNREACH', true, 'silent/answerTimeout'],
    ['', true, 'silent/answerTimeout'],
  ])('%s, handshake done: %s, is %s', (code, connected, expected) => {
    expect(summaryOf({ ...failureOf(error(code), connected), tookMs: 0 })).toBe(expected);
  });
});
