/** Probes of a path that asks for a login, against a real HTTP server. */
import { once } from 'node:events';
import { createServer, type OutgoingHttpHeaders, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { probeWithLoginBackoff } from '../../../src/prober/login-backoff.ts';
import { applicationRequest, probeInstance } from '../../../src/prober/probe-instance.ts';
import { fleetAt } from '../../support/members/members.ts';

const SPRING = { location: 'http://shop/login', 'set-cookie': 'SESSION=abc; HttpOnly' };

let server: Server;
let port: number;
let answer: readonly [number, OutgoingHttpHeaders];
let requests: number;

beforeEach(async () => {
  vi.useFakeTimers({ toFake: ['Date'] });
  requests = 0;
  answer = [302, SPRING];
  server = createServer((_, response) => {
    requests += 1;
    response.writeHead(...answer).end();
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  ({ port } = server.address() as AddressInfo);
});

afterEach(() => {
  server.close();
  vi.useRealTimers();
});

const probe = async (isUrgent = false) => {
  const bounds = { deadlineMs: 20_000, signal: new AbortController().signal, isUrgent };
  // Each test uses its own path, because the backoff state is keyed by address, port and path, and persists between
  // tests that may reuse a port.
  const path = `/${encodeURIComponent(expect.getState().currentTestName ?? '')}`;
  return await probeWithLoginBackoff({ address: '127.0.0.1', port }, bounds, applicationRequest(path));
};

const probeFor = async (seconds: number): Promise<void> => {
  for (let s = 0; s < seconds; s += 10) {
    await probe();
    vi.advanceTimersByTime(10_000);
  }
};

it('backs off to one request in five minutes, and reports why', async () => {
  await probeFor(600);
  expect(requests).toBeLessThan(10);
  requests = 0;
  await probeFor(600);
  expect(requests).toBe(2);
  expect(await probe()).toMatchObject({
    answer: 'wrong',
    detail: 'HTTP 302: asks for a login, so it is probed less often',
  });
});

it('backs off on both the health path and the metrics path in probe rounds', async () => {
  // The member's port is closed, so only these two paths reach the server.
  const fleet = fleetAt(1, {
    application: { port, path: '/health' },
    memory: { format: 'prometheus', port, path: '/metrics' },
  });
  const bounds = { deadlineMs: 20_000, signal: new AbortController().signal };
  for (let round = 0; round < 8; round += 1) await probeInstance(fleet, '127.0.0.1', bounds);
  expect(requests).toBe(2);
});

it.each([
  [302, { location: '/maintenance' }],
  [401, {}],
  [503, SPRING],
])('does not back off from HTTP %i with %j', async (status, headers) => {
  answer = [status, headers];
  await probe();
  expect(await probe()).toMatchObject({ detail: `HTTP ${status}` });
  expect(requests).toBe(2);
});

it('notices soon that a brief redirect has ended', async () => {
  await probe();
  answer = [200, {}];
  vi.advanceTimersByTime(5_000);
  expect([(await probe()).answer, (await probe()).answer]).toEqual(['ok', 'ok']);
});

it('does not reuse a cached response in a final check, or for a closed port', async () => {
  await probe();
  await probe(true);
  expect(requests).toBe(2);
  server.close();
  expect(await probe()).toMatchObject({ answer: 'wrong', cause: 'refused' });
});
