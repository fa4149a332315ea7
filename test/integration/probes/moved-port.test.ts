/** Probe rounds against members that bound the next port because their configured port was still in use. */
import { afterEach, describe, expect, it } from 'vitest';
import type { ProbeRequest } from '../../../src/controller/ports.ts';
import type { MemberProbeHistory } from '../../../src/core/model/observed/probes.ts';
import type { ResponsesByMember } from '../../../src/prober/evaluate/responses.ts';
import { probeResultsOf } from '../../../src/prober/evaluate/results.ts';
import { probeRound } from '../../../src/prober/round.ts';
import { NO_EXTRA_PROBES } from '../../support/members/extra-probes.ts';
import { type ConnectionHandler, fleetAt, healthy, MockMembers } from '../../support/members/members.ts';

const nodes = new MockMembers();
afterEach(async () => {
  await nodes.stop();
});

const FIRST = '127.41.0.1';
const SECOND = '127.41.0.2';
const uuidOf = (n: number): string => `2c4e64a8-7a2d-453f-ad8d-${n.toString(16).padStart(12, '0')}`;

/** A healthy member that lists itself on port `own` and the second member on port `other`. */
const listing =
  (own: number, other: number, [first, second]: readonly [string, string] = [FIRST, SECOND]): ConnectionHandler =>
  (socket, head) => {
    if (!head.startsWith('GET /hazelcast/rest/cluster')) return healthy(socket, head);
    const members = [
      { address: `[${first}]:${own}`, uuid: uuidOf(1), localMember: true },
      { address: `[${second}]:${other}`, uuid: uuidOf(2), localMember: false },
    ];
    const body = JSON.stringify({ members });
    socket.end(`HTTP/1.1 200 OK\r\nContent-Length: ${body.length}\r\n\r\n${body}`);
  };

interface ProbeOptions extends Pick<ProbeRequest, 'known'> {
  readonly deadlineMs?: number;
  readonly application?: number;
}

const probeMembers = async (
  port: number,
  more: ProbeOptions = {},
  further: readonly string[] = [],
): Promise<ResponsesByMember> => {
  const { known, deadlineMs = 5_000, application = port } = more;
  const request = {
    fleet: 'shop',
    side: 'blue' as const,
    nodes: [FIRST, SECOND, ...further].map((address, at) => ({ instanceId: `i-${at + 1}`, address })),
    balancerAddresses: [],
    probeDeadlineMs: deadlineMs,
    questions: NO_EXTRA_PROBES,
    ...(known && { known }),
  };
  const fleet = fleetAt(port, { application: { port: application, path: '/check' } });
  const reply = await probeRound(fleet, request, new AbortController().signal);
  if ('failed' in reply) throw new Error(reply.failed);
  return reply.sights;
};

describe('a member that does not respond on its configured port', () => {
  it.each([
    ['on the next one by its peer', 5701, 5702, 1],
    ['on the next one by a peer whose clients have a port of their own', 6701, 6702, 1],
    ['on the usual one', 5701, 5701, null],
  ])('and is listed %s', async (_name, own, other, moved) => {
    const { port } = await nodes.start(listing(own, other), { address: FIRST });
    const responses = (await probeMembers(port))['i-2'];
    expect(responses?.health).toMatchObject({ cause: 'refused' });
    expect(responses?.shut).toEqual(moved === null ? undefined : { port: port + moved, by: 'peers' });
  });
});

describe.each([
  ['host names', ['node1.internal', 'node2.internal']],
  ['public addresses', ['54.0.0.1', '54.0.0.2']],
] as const)('a member on another port, in a cluster that lists %s', (_name, hosts) => {
  const known = (listedAs: string): MemberProbeHistory => ({
    answered: { health: false, view: false },
    hasWorked: true,
    processMs: 9,
    listedAs,
  });
  const [first, second] = hosts;

  it('is identified by the address under which its previous process listed itself', async () => {
    const { port } = await nodes.start(listing(5701, 5702, hosts), { address: FIRST });
    const sights = await probeMembers(port, { known: { 'i-1': known(first), 'i-2': known(second) } });
    const shut = { port: port + 1, by: 'peers', uuid: uuidOf(2) };
    expect(sights['i-2']?.shut).toEqual(shut);
    const { 'i-1': firstResult, 'i-2': moved } = probeResultsOf(sights, {});
    expect([firstResult?.listedAs, moved?.self]).toEqual([first, uuidOf(2)]);
  });

  it('is not identified by an address that two members claim', async () => {
    const { port } = await nodes.start(listing(5701, 5702, hosts), { address: FIRST });
    const sights = await probeMembers(port, { known: { 'i-1': known(second), 'i-2': known(second) } });
    expect(sights['i-2']).not.toHaveProperty('shut');
  });
});

it('reports a possible member that refuses probes when the application on its host responds', async () => {
  const { port } = await nodes.closed();
  const application = await nodes.start(healthy, { address: SECOND, port: port + 20 });
  const sights = await probeMembers(port, { application: application.port });
  expect(sights['i-2']?.shut).toEqual({ port, by: 'application' });
  expect(sights['i-1']).not.toHaveProperty('shut');
});

describe.each<[string, ConnectionHandler]>([
  ['closes connections', (socket) => void socket.destroy()],
  ['says nothing', () => undefined],
])('when the process on the configured port %s', (_name, handler) => {
  it.each([
    ['is followed to the port on which its peers list it', 1, 1, true],
    ['is not mistaken for a neighbour', 0, 1, false],
    ['is not followed to a port where none of the fleet can be', 20, 20, false],
  ])('a member %s', async (_what, listed, listening, isFollowed) => {
    const { port } = await nodes.start(listing(5701, 5701 + listed), { address: FIRST });
    await nodes.start(handler, { address: SECOND, port });
    const other = await nodes.start(healthy, { address: SECOND, port: port + listening });
    await probeMembers(port, { deadlineMs: 1_000 });
    const sights = await probeMembers(port, { deadlineMs: 1_000 });
    expect(sights['i-2']?.port).toBe(isFollowed ? other.port : undefined);
  });
});

describe('a member that was found on the next port', () => {
  const knownFrom = (sights: ResponsesByMember): Record<string, MemberProbeHistory> =>
    Object.fromEntries(
      Object.entries(probeResultsOf(sights, {})).map(([id, { answered }]) => [
        id,
        { answered, hasWorked: true, processMs: null },
      ]),
    );

  it('may respond slowly, is probed there from then on, and is reported as silent if it hangs', async () => {
    const { port } = await nodes.start(listing(5701, 5702), { address: FIRST });
    let isHanging = false;
    const second = await nodes.start(
      (socket, head) => void (isHanging || setTimeout(() => healthy(socket, head), 150)),
      { address: SECOND, port: port + 1 },
    );
    const found = await probeMembers(port);
    expect(found['i-2']).toMatchObject({ health: { answer: 'ok' }, port: second.port });
    isHanging = true;
    const sights = await probeMembers(port, { known: knownFrom(found), deadlineMs: 300 });
    expect(sights['i-2']).toMatchObject({ health: { answer: 'silent' }, port: second.port });
    expect(sights['i-2']).not.toHaveProperty('shut');
  });

  it('and has returned to its configured port is probed there again', async () => {
    const { port } = await nodes.start(listing(5701, 5701), { address: FIRST });
    await nodes.start(healthy, { address: SECOND, port });
    const known = {
      'i-2': { answered: { health: true, view: true, port: port + 1 }, hasWorked: true, processMs: 9 },
    };
    const sights = await probeMembers(port, { known });
    expect(sights['i-2']).toMatchObject({ health: { answer: 'ok' } });
    expect(probeResultsOf(sights, known)['i-2']?.answered.port).toBe(0);
  });

  it("is never probed outside the fleet's port range", async () => {
    const { port } = await nodes.start(listing(5701, 5701), { address: FIRST });
    const elsewhere = await nodes.start(healthy, { address: SECOND, port: port + 20 });
    const answered = { health: true, view: true, port: elsewhere.port };
    await probeMembers(port, { known: { 'i-2': { answered, hasWorked: true, processMs: 9 } } });
    expect(elsewhere.requests.filter((each) => each.includes('hazelcast'))).toEqual([]);
  });
});

describe("another cluster's member on the same host", () => {
  const THIRD = '127.41.0.3';
  const entry = (address: string, port: number, n: number) => ({ address: `[${address}]:${port}`, uuid: uuidOf(n) });
  const lists =
    (self: number, members: () => readonly ReturnType<typeof entry>[]): ConnectionHandler =>
    (socket, head) => {
      if (!head.startsWith('GET /hazelcast/rest/cluster')) return healthy(socket, head);
      const body = JSON.stringify({
        members: members().map((each) => ({ ...each, localMember: each.uuid === uuidOf(self) })),
      });
      socket.end(`HTTP/1.1 200 OK\r\nContent-Length: ${body.length}\r\n\r\n${body}`);
    };

  /** Ours is `own` ports above the configured one, or down. The other is `other` ports above it. */
  const probeBeside = async (own: number | null, other: number, lastFound = 0) => {
    const second = own === null ? [] : [entry(SECOND, 5701 + own, 2)];
    const ours = () => [entry(FIRST, 5701, 1), ...second, entry(THIRD, 5701, 3)];
    const { port } = await nodes.start(lists(1, ours), { address: FIRST });
    await nodes.start(lists(3, ours), { address: THIRD, port });
    if (own !== null) await nodes.start(lists(2, ours), { address: SECOND, port: port + own });
    const theirs = () => [entry(SECOND, 5701 + other, 9)];
    const neighbour = await nodes.start(lists(9, theirs), { address: SECOND, port: port + other });
    const answered = { health: true, view: true, port: port + lastFound };
    const sights = await probeMembers(port, { known: { 'i-2': { answered, hasWorked: true, processMs: 9 } } }, [THIRD]);
    const { 'i-2': result } = probeResultsOf(sights, {});
    return { offset: (sights['i-2']?.port ?? port) - port, size: result?.members?.length, asked: neighbour.requests };
  };

  it('is not even asked while ours is down', async () => {
    expect(await probeBeside(null, 1)).toEqual({ offset: 0, size: undefined, asked: [] });
  });

  it('is given up for the port on which the peers list ours', async () => {
    expect(await probeBeside(0, 1, 1)).toMatchObject({ offset: 0, size: 3 });
  });

  it('does not hide ours by holding the configured port', async () => {
    expect(await probeBeside(1, 0)).toMatchObject({ offset: 1, size: 3 });
  });
});
