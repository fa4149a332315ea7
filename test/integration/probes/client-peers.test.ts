/**
 * The client protocol against peers that are not Hazelcast members: how each is classified, and which probes it
 * affects.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer, type Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { afterEach, describe, expect, it } from 'vitest';
import { createConnectionPool } from '../../../src/prober/client/requester.ts';
import { probeAsClient } from '../../../src/prober/client-probe.ts';
import { probeRound } from '../../../src/prober/round.ts';
import { NO_EXTRA_PROBES } from '../../support/members/extra-probes.ts';
import { fleetAt, healthy, recorded } from '../../support/members/members.ts';

type Peer = (socket: Socket) => void;

const cleanups: (() => Promise<unknown>)[] = [];
afterEach(async () => {
  await Promise.all(cleanups.splice(0).map(async (end) => await end()));
});

/**
 * Starts a server that answers HTTP like a healthy member and passes client protocol connections to `peer`.
 * @returns the server's port
 */
const start = async (peer: Peer): Promise<number> => {
  const sockets = new Set<Socket>();
  const server = createServer((socket) => {
    sockets.add(socket);
    socket.on('error', () => undefined);
    socket.once('data', (chunk: Buffer) => {
      const head = chunk.toString('latin1');
      if (head.startsWith('CP2')) peer(socket);
      else healthy(socket, head);
    });
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  cleanups.push(async () => {
    for (const socket of sockets) socket.destroy();
    await new Promise((resolve) => server.close(resolve));
  });
  const address = server.address();
  if (address === null || typeof address === 'string') throw new Error('not a TCP server');
  return address.port;
};

/**
 * Probes twice with the Hazelcast client, and expects equal results: the second probe returns the first one's cached
 * failure.
 */
const probeTwice = async (port: number) => {
  const pool = createConnectionPool({ cluster: 'dev', map: 'm' });
  cleanups.push(async () => await Promise.resolve(pool.close()));
  const probeOnce = async () => await probeAsClient(pool, { address: '127.0.0.1', port }, LONG_DEADLINE_MS);
  const [first, second] = [await probeOnce(), await probeOnce()];
  expect({ ...second.client.health, tookMs: 0 }).toEqual({ ...first.client.health, tookMs: 0 });
  return first.client;
};

/** A probe deadline that is longer than the client's connection timeout. */
const LONG_DEADLINE_MS = 10_000;

const floods: Peer = (socket) => {
  const chunk = Buffer.alloc(1024 * 1024, 0x50);
  const more = (): void => {
    while (!socket.destroyed && socket.write(chunk));
  };
  socket.on('drain', more);
  more();
};

describe('a process that runs one probe round', () => {
  it('exits by itself with nothing on stderr, although the client is still connecting', async () => {
    const port = await start(() => undefined);
    const script = fileURLToPath(new URL('../../support/members/one-round.ts', import.meta.url));
    const child = spawn(process.execPath, [script, String(port)], {
      stdio: ['ignore', 'pipe', 'pipe'],
      timeout: 15_000,
    });
    const [out, errorOutput, [exit]] = await Promise.all([
      text(child.stdout),
      text(child.stderr),
      once(child, 'close'),
    ]);

    expect([exit, errorOutput]).toEqual([0, '']);
    expect(JSON.parse(out)).toMatchObject({
      sights: { 'i-1': { canary: { answer: 'none', why: 'notConnected' } } },
    });
  });
});

describe('a peer that is not a member', () => {
  it.each<[string, Peer, object]>([
    ['hangs up', (socket) => socket.destroy(), { answer: 'wrong', cause: 'closed' }],
    [
      'answers HTTP',
      (socket) => socket.end(recorded('head-ready')),
      {
        answer: 'wrong',
        cause: 'garbage',
        detail: expect.stringMatching(/^speaks HTTP .*member\.port/),
      },
    ],
    ['says nothing', () => undefined, { answer: 'silent', cause: 'answerTimeout' }],
    ['sends zeros', (socket) => socket.write(Buffer.alloc(64)), { answer: 'wrong', cause: 'garbage' }],
    [
      'sends a short frame',
      (socket) => socket.write(Buffer.from([8, 0, 0, 0, 0, 0xe0, 1, 2])),
      { answer: 'wrong', cause: 'garbage' },
    ],
    ['floods', floods, { answer: 'wrong', cause: 'garbage' }],
    [
      'sends frames without end',
      (socket) => socket.write(Buffer.from('060000000000'.repeat(800_000), 'hex')),
      { answer: 'wrong', cause: 'tooLarge' },
    ],
  ])('and %s is classified', async (_, peer, expected) => {
    expect((await probeTwice(await start(peer))).health).toMatchObject(expected);
  });

  it('fails only the canary of a probe round', async () => {
    const port = await start((socket) => socket.write(Buffer.alloc(64)));
    const fleet = fleetAt(port, { member: { ...fleetAt(port).member, canary: 'm' } });
    const request = {
      fleet: fleet.name,
      side: 'blue' as const,
      nodes: [{ instanceId: 'i-1', address: '127.0.0.1' }],
      balancerAddresses: [],
      probeDeadlineMs: 2_000,
      questions: NO_EXTRA_PROBES,
    };
    const reply = await probeRound(fleet, request, new AbortController().signal);
    expect(reply).toMatchObject({
      sighted: true,
      sights: {
        'i-1': {
          health: { answer: 'ok' },
          view: { answer: 'ok' },
          canary: { answer: 'none', why: 'notConnected' },
        },
      },
    });
  });
});
