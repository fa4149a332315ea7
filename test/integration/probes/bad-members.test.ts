/**
 * Tests the whole path from bytes on a socket to a decision. A member that sends invalid responses must be diagnosed by
 * Quorate's rules, never by what the member claims.
 */
import { afterEach, describe, expect, it } from 'vitest';
import { INITIAL_STATE } from '../../../src/core/model/state.ts';
import type { StepResult } from '../../../src/core/step.ts';
import { localProber } from '../../../src/prober/local-prober.ts';
import { instance, inventoryOf, POLICY, T0 } from '../../support/core/observations.ts';
import type { Observation } from '../../support/members/evaluated.ts';
import { step } from '../../support/members/evaluated.ts';
import { NO_EXTRA_PROBES } from '../../support/members/extra-probes.ts';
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

/** The addresses that appear in the recorded member lists. */
const addressOf = (n: number): string => `127.77.0.${n}`;
const NUMBERS = [1, 2, 3];
/** A healthy response takes a few milliseconds. The deadline allows a busy machine hundreds of times that. */
const PROBE_DEADLINE_MS = 2_000;

describe('a member that sends invalid responses', () => {
  const nodes = new MockMembers();
  afterEach(async () => await nodes.stop());

  /** Starts three members on loopback addresses. `turn` replaces the connection handler of the third. */
  const start = async (): Promise<{ third: MockMember; turn: (handler: ConnectionHandler) => void }> => {
    let handler = healthy;
    const first = await nodes.start(healthy, { address: addressOf(1) });
    await nodes.start(healthy, { address: addressOf(2), port: first.port });
    const third = await nodes.start((socket, head) => handler(socket, head), {
      address: addressOf(3),
      port: first.port,
    });
    return {
      third,
      turn: (next) => {
        handler = next;
      },
    };
  };

  const inventory = inventoryOf(NUMBERS.map((n) => instance(n, { address: addressOf(n) })));
  const observeAt = async (nowMs: number, port: number): Promise<Observation> => {
    const fleet = fleetAt(port);
    const request = {
      fleet: fleet.name,
      side: 'blue' as const,
      nodes: inventory.instances,
      balancerAddresses: [],
      probeDeadlineMs: PROBE_DEADLINE_MS,
      questions: NO_EXTRA_PROBES,
    };
    const rounds = ['probe-a', 'probe-b'].map(
      async (name) => await localProber(name, fleet).look(request, AbortSignal.timeout(20_000)),
    );
    return {
      dueAtMs: nowMs,
      startedAtMs: nowMs,
      nowMs,
      inventory: { ok: true, value: { ...inventory, readAtMs: nowMs } },
      rounds: await Promise.all(rounds),
      commands: [],
      orders: [],
      pause: null,
      move: null,
      vault: null,
    };
  };

  /** Runs one tick per second of simulated time, and stops at the first action. */
  const runTicks = async (port: number, [fromS, untilS]: readonly [number, number], before?: StepResult) => {
    const steps: (StepResult & { atS: number })[] = [];
    let state = before?.state ?? INITIAL_STATE;
    for (let atS = fromS; atS <= untilS; atS += 1) {
      const decision = step(POLICY, state, await observeAt(T0 + atS * 1_000, port));
      steps.push({ ...decision, atS });
      state = decision.state;
      if (decision.plan.kind === 'act') break;
    }
    return steps;
  };
  /**
   * Runs until the cluster is healthy: about ten simulated seconds, or more if the machine is too busy to answer every
   * probe in time.
   */
  const runUntilHealthy = async (port: number): Promise<StepResult & { atS: number }> => {
    let last = (await runTicks(port, [0, 12])).at(-1)!;
    while (last.cluster.condition !== 'Quorate' && last.atS < 60) {
      last = (await runTicks(port, [last.atS + 1, last.atS + 1], last)).at(-1)!;
    }
    expect(last.cluster.condition).toBe('Quorate');
    return last;
  };
  const third = ({ nodes: diagnoses }: StepResult) => diagnoses.find(({ instanceId }) => instanceId === 'i-3');

  const HEAD = 'HTTP/1.1 200 OK\r\n';
  it.each<[string, ConnectionHandler, { afterS: number; because: RegExp }]>([
    ['garbage', respondsWith(`${HEAD}Content-Length: 5\r\n\r\nhello`), { afterS: 5, because: /answers garbage/ }],
    ['another protocol', respondsWith('SSH-2.0-OpenSSH_9.6\r\n\r\n'), { afterS: 5, because: /answers garbage/ }],
    [
      'a redirect',
      respondsWith('HTTP/1.1 302 Found\r\nLocation: http://127.77.0.1/\r\nContent-Length: 0\r\n\r\n'),
      { afterS: 5, because: /wrong status/ },
    ],
    ['a head without end', floods(HEAD, `X-Padding: ${'x'.repeat(1_000)}\r\n`), { afterS: 5, because: /without end/ }],
    [
      'byte by byte, for ever',
      drips(`${HEAD}X-Slow: ${'z'.repeat(1_000)}`),
      { afterS: 10, because: /does not answer/ },
    ],
  ])('%s: becomes a Zombie after its tolerance, and is evicted', async (_name, handler, expected) => {
    const { third: node, turn } = await start();
    const before = await runUntilHealthy(node.port);
    turn(handler);
    const steps = await runTicks(node.port, [before.atS + 1, before.atS + 60], before);
    const last = steps.at(-1)!;
    expect(third(last)).toMatchObject({
      condition: 'Zombie',
      because: expect.stringMatching(expected.because),
    });
    expect(last.plan).toMatchObject({
      kind: 'act',
      acts: [{ target: { instanceId: 'i-3', address: addressOf(3) } }, {}],
    });
    // A member is never evicted before its tolerance period ends. The eviction may come a few rounds later on a busy
    // machine.
    expect(last.atS - before.atS - 1).toBeGreaterThanOrEqual(expected.afterS);
    // However much the member tries to send, the transfer stops once the socket buffers at both ends are full.
    expect(node.bytesSent() / node.connections()).toBeLessThan(16 * 1024 * 1024);
  });

  it('is Unknown and not evicted if it never responded correctly, because that may not be a fault', async () => {
    const { third: node, turn } = await start();
    turn(respondsWith('SSH-2.0-OpenSSH_9.6\r\n\r\n'));
    const steps = await runTicks(node.port, [0, 30]);
    expect(third(steps.at(-1)!)).toMatchObject({ condition: 'Unknown' });
    expect(steps.every(({ plan }) => plan.kind !== 'act')).toBe(true);
  });

  /** A member that responds correctly except for its member list. */
  const respondsWithMembers = (...members: readonly object[]): ConnectionHandler => {
    const body = JSON.stringify({ members });
    return (socket, head) => {
      if (!head.startsWith('GET /hazelcast/rest/cluster ')) healthy(socket, head);
      else socket.write(`${HEAD}Content-Length: ${body.length}\r\n\r\n${body}`);
    };
  };
  const OWN_UUID = '7586d489-250e-47a9-b77a-2796a16f53a2';
  const member = (address: string, uuid: string) => ({ address: `[${address}]:5701`, uuid });
  const FIRST = member(addressOf(1), '2c4e64a8-7a2d-453f-ad8d-22f082a29796');
  const SECOND = member(addressOf(2), 'e7365d2a-7b57-4b58-b1ab-dd6c2f62ccac');
  const OUTSIDER = member(addressOf(9), '00000000-250e-47a9-b77a-2796a16f53a2');
  const manyMembers = Array.from({ length: 10_000 }, (_, n) => member(`10.0.${n >> 8}.${n & 255}`, OWN_UUID));
  const huge = 'A'.repeat(10_000);
  it.each<[string, ConnectionHandler, { condition: string; because: RegExp; acts: boolean }]>([
    [
      'lists others than the core',
      respondsWithMembers(member(addressOf(3), OWN_UUID), OUTSIDER),
      {
        condition: 'Island',
        because: /^runs in a cluster of 2, separately from the cluster$/,
        acts: true,
      },
    ],
    [
      'claims the address of another one',
      respondsWithMembers(FIRST, member(addressOf(2), OWN_UUID)),
      {
        condition: 'Unknown',
        because: /it and the cluster do not list each other$/,
        acts: false,
      },
    ],
    [
      'gives itself a huge address',
      respondsWithMembers(FIRST, SECOND, member('9'.repeat(100_000), OWN_UUID)),
      {
        condition: 'Unknown',
        because: /^responds, but is not on its own list of members/,
        acts: false,
      },
    ],
    [
      'gives itself a huge name',
      respondsWithMembers(FIRST, SECOND, member(addressOf(3), OWN_UUID.repeat(1_000))),
      {
        condition: 'Unknown',
        because: /^responds, but is not on its own list of members/,
        acts: false,
      },
    ],
    [
      'lists 10,000 members',
      respondsWithMembers(...manyMembers),
      { condition: 'Unknown', because: /^responds, but .* answers without end/, acts: false },
    ],
    [
      'sends 1 GB of list',
      (socket, head) => {
        if (head.startsWith('HEAD')) socket.write(recorded('head-health-1'));
        else floods(`${HEAD}Content-Length: 1073741824\r\n\r\n`, '{"members":['.repeat(1_000))(socket, head);
      },
      { condition: 'Unknown', because: /^responds, but .* answers without end/, acts: false },
    ],
    [
      'has a state with a huge name',
      (socket, head) => {
        if (!head.startsWith('HEAD ')) healthy(socket, head);
        else socket.write(`${HEAD}Hazelcast-NodeState: ${huge}\r\nHazelcast-ClusterSize: 3\r\n\r\n`);
      },
      {
        condition: 'Zombie',
        because: /^answers garbage, but is still a cluster member$/,
        acts: true,
      },
    ],
  ])('and %s is diagnosed without affecting the other members', async (_name, handler, expected) => {
    const { third: node, turn } = await start();
    const before = await runUntilHealthy(node.port);
    turn(handler);
    const steps = await runTicks(node.port, [before.atS + 1, before.atS + 28], before);
    const { condition, because, acts } = expected;
    expect(third(steps.at(-1)!)).toMatchObject({
      condition,
      because: expect.stringMatching(because),
    });
    for (const { nodes: diagnoses } of steps) {
      const others = diagnoses.filter(({ instanceId }) => instanceId !== 'i-3');
      expect(others.map((each) => each.condition)).toEqual(['Healthy', 'Healthy']);
    }
    const targets = steps.flatMap(({ plan }) =>
      plan.kind === 'act' ? plan.acts.flatMap((act) => ('target' in act ? [act.target] : [])) : [],
    );
    expect(targets.length > 0).toBe(acts);
    for (const target of targets) {
      expect(target).toEqual({ instanceId: 'i-3', address: addressOf(3) });
    }
  });
});
