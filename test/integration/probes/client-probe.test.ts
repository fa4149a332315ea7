/** Probe rounds against members that respond to a Hazelcast client but not to the REST API. */
import { createServer, type Socket } from 'node:net';
import { createServer as createSecure, type SecureContextOptions } from 'node:tls';
import { afterEach, describe, expect, it } from 'vitest';
import type { Fleet } from '../../../src/config/fleet.ts';
import type { ProbeRequest } from '../../../src/controller/ports.ts';
import type { ExtraProbes } from '../../../src/core/model/observed/probes.ts';
import { connectionsOf } from '../../../src/prober/connections.ts';
import type { ProbeResponses } from '../../../src/prober/evaluate/responses.ts';
import { probeResultsOf } from '../../../src/prober/evaluate/results.ts';
import { localProber } from '../../../src/prober/local-prober.ts';
import { probeRound } from '../../../src/prober/round.ts';
import { listen } from '../../support/aws/listen.ts';
import { makeCertificate } from '../../support/members/certificate.ts';
import { createMember, type MemberBehavior } from '../../support/members/client-member.ts';
import { NO_EXTRA_PROBES } from '../../support/members/extra-probes.ts';
import { fleetAt } from '../../support/members/members.ts';
import { acceptedRound } from '../../support/members/wire.ts';

const cleanups: (() => void)[] = [];
afterEach(() => {
  for (const end of cleanups.splice(0)) end();
});

const uuidOf = (n: number): string => `2c4e64a8-7a2d-453f-ad8d-${n.toString(16).padStart(12, '0')}`;
const SELF = { host: '127.0.0.1', uuid: uuidOf(1) };
const OTHERS = [2, 3].map((n) => ({ host: `10.0.0.${n}`, uuid: uuidOf(n) }));
const HEALTHY: MemberBehavior = { uuid: SELF.uuid, members: [SELF, ...OTHERS] };

/**
 * Starts a member whose REST API is disabled.
 * @param certificate makes the member accept only TLS
 * @returns the member's fleet, and the REST requests that it received
 */
const start = async (
  behavior: MemberBehavior,
  certificate?: SecureContextOptions,
): Promise<{ fleet: Fleet; asked: string[] }> => {
  const sockets = new Set<Socket>();
  const asked: string[] = [];
  const serveClientProtocol = createMember(behavior);
  const serve = (socket: Socket): void => {
    sockets.add(socket);
    socket.on('error', () => undefined);
    socket.once('data', (chunk: Buffer) => {
      if (chunk.toString('latin1', 0, 3) === 'CP2') return serveClientProtocol(socket, chunk);
      asked.push(chunk.toString('latin1').split(' HTTP/')[0] ?? '');
      socket.destroy();
    });
  };
  const server = certificate === undefined ? createServer(serve) : createSecure(certificate, serve);
  const port = await listen(server);
  const plain = fleetAt(port, { application: null });
  const fleet = { ...plain, member: { ...plain.member, canary: 'm' } };
  cleanups.push(() => {
    connectionsOf(fleet).close();
    for (const socket of sockets) socket.destroy();
    server.close();
  });
  return { fleet, asked };
};

/** Probes the member and parses the reply as the controller does. */
const probeMember = async (
  fleet: Fleet,
  questions: Partial<ExtraProbes> = {},
  known?: ProbeRequest['known'],
): Promise<ProbeResponses> => {
  const request = {
    fleet: fleet.name,
    side: 'blue' as const,
    nodes: [{ instanceId: 'i-1', address: '127.0.0.1' }],
    balancerAddresses: [],
    probeDeadlineMs: 5_000,
    questions: { ...NO_EXTRA_PROBES, ...questions },
    ...(known && { known }),
  };
  const reply = acceptedRound(await probeRound(fleet, request, new AbortController().signal), request);
  const responses = reply.sights['i-1'];
  if (responses === undefined) throw new Error(JSON.stringify(reply));
  return responses;
};

describe('a member whose REST API is disabled', () => {
  it('reports its state and member list to a client, and receives a canary read', async () => {
    const { fleet } = await start(HEALTHY);
    expect(await probeMember(fleet)).toMatchObject({
      tcp: { answer: 'ok' },
      health: { answer: 'wrong', cause: 'closed' },
      client: {
        health: {
          answer: 'ok',
          value: { nodeState: 'ACTIVE', clusterState: 'ACTIVE', clusterSize: 3 },
        },
        view: {
          answer: 'ok',
          value: { members: [{ address: '127.0.0.1', uuid: SELF.uuid }, {}, {}] },
        },
      },
      canary: { answer: 'ok', partition: 0 },
    });
  });

  it('and that accepts only TLS reports the same', async ({ skip }) => {
    const certificate = makeCertificate();
    if (certificate === null) return skip('openssl makes no certificate here');
    const { fleet, asked } = await start(HEALTHY, certificate);
    expect(await probeMember(fleet)).toMatchObject({
      health: { answer: 'wrong', cause: 'closed' },
      client: { health: { answer: 'ok' }, view: { answer: 'ok' } },
      canary: { answer: 'ok' },
    });
    expect(asked).toEqual([]);
  });

  it('receives only two REST probes, plus one in a final check', async () => {
    const { fleet, asked } = await start(HEALTHY);
    for (let turn = 0; turn < 5; turn += 1) {
      expect(await probeMember(fleet)).toMatchObject({
        health: { cause: 'closed' },
        client: { health: { answer: 'ok' } },
      });
    }
    expect(asked).toEqual(['HEAD /hazelcast/health', 'HEAD /hazelcast/health']);
    await probeMember(fleet, { isLast: true });
    expect(asked).toHaveLength(3);
  });

  it('and that its host has found on the next port is probed there, including the canary', async () => {
    const { fleet, asked } = await start(HEALTHY);
    const port = fleet.member.port - 1;
    const moved = { ...fleet, member: { ...fleet.member, port } };
    cleanups.push(() => connectionsOf(moved).close());
    let known: ProbeRequest['known'] = {
      'i-1': { answered: { health: false, view: false }, hasWorked: true, processMs: null, portOnHost: port + 1 },
    };
    for (let turn = 0; turn < 5; turn += 1) {
      const responses = await probeMember(moved, { turn }, known);
      expect(responses).toMatchObject({ port: port + 1, canary: { answer: 'ok' } });
      const { answered } = probeResultsOf({ 'i-1': responses }, {})['i-1']!;
      known = { 'i-1': { answered: { ...answered, port: port + 1 }, hasWorked: true, processMs: null } };
    }
    expect(asked).toHaveLength(2);
  });

  it.each([
    [0, true],
    [3, false],
  ])('reports %i pending migrations, and the maximum age of that result', async (migrations, value) => {
    const { fleet } = await start({ ...HEALTHY, migrations });
    const { safe } = await probeMember(fleet, { safety: true });
    expect(safe).toMatchObject({ answer: 'ok', value });
    expect(safe?.tookMs).toBeGreaterThanOrEqual(5_000);
  });

  it('reports the cluster state that an operator has set', async () => {
    const { fleet } = await start({ ...HEALTHY, state: 2 });
    expect(await probeMember(fleet)).toMatchObject({
      client: { health: { value: { clusterState: 'FROZEN' } } },
    });
  });

  it.each([
    [1, /set member\.cluster in the fleets file/],
    [3, /keep clients out/],
  ])('and that rejects clients (status %i) is reported with a remedy', async (status, remedy) => {
    const { fleet } = await start({ ...HEALTHY, status });
    expect(await probeMember(fleet)).toMatchObject({
      client: {
        isUnwelcome: true,
        health: { answer: 'wrong', detail: expect.stringMatching(remedy) },
      },
      canary: { answer: 'none', why: 'notConnected' },
    });
  });

  it.each([2_000, 10_000])('and that lists %i members is reported as too large', async (count) => {
    const many = Array.from({ length: count }, (_, n) => ({
      host: `10.1.${n >> 8}.${n & 255}`,
      uuid: uuidOf(n + 10),
    }));
    const { fleet } = await start({ uuid: SELF.uuid, members: [SELF, ...many] });
    expect(await probeMember(fleet)).toMatchObject({
      client: { view: { answer: 'wrong', cause: 'tooLarge' } },
    });
  });

  it('and that does not list itself reports no names', async () => {
    const { fleet } = await start({ uuid: SELF.uuid, members: OTHERS });
    const { client } = await probeMember(fleet);
    expect(client).toMatchObject({ view: { value: { members: [{}, {}] } } });
    expect(client).not.toHaveProperty('names');
  });

  it('and that lists host names reports its own host name', async () => {
    const members = [1, 2, 3].map((n) => ({ host: `node${n}.internal`, uuid: uuidOf(n) }));
    const { fleet } = await start({ uuid: SELF.uuid, members });
    expect((await probeMember(fleet)).client?.names).toEqual({
      self: uuidOf(1),
      members: [uuidOf(1), uuidOf(2), uuidOf(3)],
      host: 'node1.internal',
    });
  });
});

describe('a round that counts entries', () => {
  it.each<[string, MemberBehavior]>([
    ['whose metrics name no map', { ...HEALTHY, migrations: 0 }],
    ['that never sends its metrics', HEALTHY],
  ])('has no counts of a member %s, and finds it healthy', async (_what, behavior) => {
    const { fleet } = await start(behavior);
    const request: ProbeRequest = {
      fleet: fleet.name,
      side: 'blue',
      nodes: [{ instanceId: 'i-1', address: SELF.host }],
      balancerAddresses: [],
      probeDeadlineMs: 2_000,
      questions: { ...NO_EXTRA_PROBES, entries: true },
    };
    const round = await localProber('local', fleet).look(request, new AbortController().signal);
    expect(round).not.toHaveProperty('entries');
    expect(round).toMatchObject({
      sights: { 'i-1': { client: { health: { answer: 'ok' } }, canary: { answer: 'ok' } } },
    });
  });
});
