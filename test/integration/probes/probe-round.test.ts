import { afterEach, describe, expect, it } from 'vitest';
import type { Fleet } from '../../../src/config/fleet.ts';
import type { ProbeRequest } from '../../../src/controller/ports.ts';
import { localProber } from '../../../src/prober/local-prober.ts';
import type { ProbeReply } from '../../../src/prober/protocol.ts';
import { clampDeadline, probeRound } from '../../../src/prober/round.ts';
import { NO_EXTRA_PROBES } from '../../support/members/extra-probes.ts';
import { fleetAt, healthy, MockMembers } from '../../support/members/members.ts';

const nodes = new MockMembers();
afterEach(async () => {
  await nodes.stop();
});

/**
 * The deadline for members that are meant to be silent. It is long enough that a busy machine does not stall for half
 * of it.
 */
const SHORT_DEADLINE_MS = 1_000;

type CompletedReply = Extract<ProbeReply, { sighted: boolean }>;

const requestOf = (addresses: readonly string[], more: Partial<ProbeRequest> = {}): ProbeRequest => ({
  fleet: 'shop',
  side: 'blue',
  nodes: addresses.map((address, index) => ({ instanceId: `i-${index}`, address })),
  balancerAddresses: [],
  probeDeadlineMs: 5_000,
  questions: NO_EXTRA_PROBES,
  ...more,
});

const round = async (fleet: Fleet, request: ProbeRequest): Promise<ProbeReply> =>
  await probeRound(fleet, request, new AbortController().signal);

const completedRound = async (fleet: Fleet, request: ProbeRequest): Promise<CompletedReply> => {
  const reply = await round(fleet, request);
  if ('failed' in reply) throw new Error(reply.failed);
  return reply;
};

describe('a probe round', () => {
  it('covers all of 200 members when every tenth hangs', async () => {
    const address = (n: number): string => `127.20.0.${n + 1}`;
    const all = Array.from({ length: 200 }, (_, n) => n);
    const isHanging = (n: number): boolean => n % 10 === 0;
    const first = await nodes.start(() => undefined, { address: address(0) });
    for (const n of all.slice(1)) {
      await nodes.start(isHanging(n) ? () => undefined : healthy, {
        address: address(n),
        port: first.port,
      });
    }
    // The deadline is generous, because one busy machine has to serve all 180 mock members.
    const request = requestOf(all.map(address), { probeDeadlineMs: 5_000 });
    const { sights, sighted } = await completedRound(fleetAt(first.port), request);
    expect(sighted).toBe(true);
    const verdicts = all.map((n) => sights[`i-${n}`]?.health.answer);
    expect(verdicts).toEqual(all.map((n) => (isHanging(n) ? 'silent' : 'ok')));
  });

  it("does not probe members outside the fleet's networks, and returns no responses for them", async () => {
    const inside = await nodes.start(healthy, { address: '127.20.0.1' });
    const outside = await nodes.start(healthy, { address: '127.21.0.1', port: inside.port });
    const fleet = fleetAt(inside.port, { networks: ['127.20.0.0/16'] });
    const reply = await completedRound(
      fleet,
      requestOf([inside.address, outside.address, '', 'localhost', '::1', '127.20.0.1/8']),
    );
    expect(Object.keys(reply.sights)).toEqual(['i-0']);
    expect(reply.refused).toEqual(['i-1', 'i-2', 'i-3', 'i-4', 'i-5']);
    expect(outside.requests).toEqual([]);
  });

  it('fails with a reason if every member is outside the networks, instead of showing a dead cluster', async () => {
    const fleet = fleetAt(5701, { networks: ['10.0.0.0/8'] });
    expect(await round(fleet, requestOf(['127.0.0.1', '']))).toEqual({
      failed: 'every node is outside the networks of fleet shop (10.0.0.0/8), for example 127.0.0.1',
    });
  });

  it.each([
    [0, 100],
    [-1, 100],
    [1_000, 1_000],
    [1e12, 12_000],
  ])('clamps a deadline of %d ms to %d ms', (wantedMs, expectedMs) => {
    expect(clampDeadline(wantedMs)).toBe(expectedMs);
  });

  const stalledRound = async (mockMember: { port: number; address: string }, stallMs: number): Promise<ProbeReply> => {
    const reply = round(fleetAt(mockMember.port), requestOf([mockMember.address], { probeDeadlineMs: 400 }));
    const untilMs = performance.now() + stallMs;
    while (performance.now() < untilMs);
    return await reply;
  };

  it('blames no member when the prober itself stalled', async () => {
    const reply = await stalledRound(await nodes.start(() => undefined), 1_100);
    expect(reply).toMatchObject({ failed: expect.stringContaining('stood still') });
  });

  it('probes again after a short stall, and then finds a hung member', async () => {
    const hung = await nodes.start(() => undefined);
    expect(await stalledRound(hung, 250)).toMatchObject({ sights: { 'i-0': { health: { answer: 'silent' } } } });
    expect(hung.requests.filter((each) => each.includes('HEAD'))).toHaveLength(2);
  });
});

describe('the self-test', () => {
  it('passes when any member responds, even by refusing the connection', async () => {
    const mockMember = await nodes.closed();
    const reply = await completedRound(fleetAt(mockMember.port), requestOf([mockMember.address]));
    expect(reply).toMatchObject({
      sighted: true,
      sights: { 'i-0': { tcp: { cause: 'refused' } } },
    });
  });

  it('does not pass on silence alone, nor on an application that the fleet does not have', async () => {
    const mockMember = await nodes.swallowing();
    const request = requestOf([mockMember.address], { probeDeadlineMs: SHORT_DEADLINE_MS });
    expect(await completedRound(fleetAt(mockMember.port), request)).toMatchObject({ sighted: false });
    expect(await completedRound(fleetAt(mockMember.port, { application: null }), request)).toMatchObject({
      sighted: false,
      sights: { 'i-0': { tcp: { answer: 'silent', cause: 'connectTimeout' } } },
    });
  });

  it('passes when the load balancer responds although no member does', async () => {
    const mockMember = await nodes.swallowing();
    const reply = await completedRound(
      fleetAt(mockMember.port),
      // Nothing listens on ports 80 and 443 at this address. The kernel's refusal proves that the network path works.
      requestOf([mockMember.address], { probeDeadlineMs: SHORT_DEADLINE_MS, balancerAddresses: ['127.30.0.1'] }),
    );
    expect(reply).toMatchObject({
      sighted: true,
      sights: { 'i-0': { tcp: { answer: 'silent' } } },
    });
  });

  it('skips load balancers outside the networks, and fails when there is nothing to probe', async () => {
    const fleet = fleetAt(5701, { networks: ['127.20.0.0/16'] });
    const reply = await completedRound(fleet, requestOf([], { balancerAddresses: ['127.30.0.1'] }));
    expect(reply).toEqual({ sighted: false, sights: {}, crossings: [], refused: [] });
  });
});

describe('an in-process prober', () => {
  it('returns the round under its own name', async () => {
    const mockMember = await nodes.start(healthy);
    const observer = localProber('here', fleetAt(mockMember.port));
    const { signal } = new AbortController();
    expect(await observer.look(requestOf([mockMember.address]), signal)).toMatchObject({
      observer: 'here',
      sighted: true,
      sights: { 'i-0': { health: { answer: 'ok' } } },
    });
  });

  it('reports that it was aborted, and stops probing', async () => {
    const mockMember = await nodes.start(() => undefined);
    const observer = localProber('here', fleetAt(mockMember.port));
    const tick = new AbortController();
    const reply = observer.look(requestOf([mockMember.address]), tick.signal);
    tick.abort();
    expect(await reply).toEqual({ observer: 'here', failed: 'the round was broken off' });
  });

  it('passes on the reason for a failed round', async () => {
    const observer = localProber('here', fleetAt(1, { networks: ['10.0.0.0/8'] }));
    const reply = await observer.look(requestOf(['127.0.0.1']), new AbortController().signal);
    expect(reply).toMatchObject({ observer: 'here', failed: expect.stringMatching(/outside/) });
  });
});
