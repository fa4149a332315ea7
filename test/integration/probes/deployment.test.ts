/** One bundled prober process serves a whole deployment, within a real limit of file descriptors. */
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { ProbeResult } from '../../../src/core/model/observed/probes.ts';
import { readFailure } from '../../../src/prober/protocol.ts';
import { readEvaluatedReply } from '../../../src/prober/protocol-results.ts';
import { requestsOf, startBuiltProber } from '../../support/members/built-prober.ts';
import { type StubOptions, startStubFleets } from '../../support/members/stub-fleets.ts';

type Questions = Partial<Parameters<typeof requestsOf>[1]>;

const start = async (options: Omit<StubOptions, 'net'>, descriptors = 1_024) => {
  const stubs = await startStubFleets({ net: 134, ...options });
  onTestFinished(stubs.stop);
  const prober = await startBuiltProber(stubs.fleets, { descriptors });
  onTestFinished(prober.stop);
  let turn = 0;
  /** Probes each fleet once. The usual deadline is long, so that a busy machine does not time out. */
  const round = async (questions: Questions = {}) => {
    turn += 1;
    const findings: Record<string, ProbeResult> = {};
    const links: string[] = [];
    const failures: string[] = [];
    for (const request of stubs.fleets.flatMap((each) => requestsOf(each, { deadlineMs: 6_000, turn, ...questions }))) {
      const json: unknown = JSON.parse((await prober.invoke(request)).text);
      const [reply, failure] = [readEvaluatedReply(json), readFailure(json)];
      if (failure !== null) failures.push(failure.failed);
      if (!reply.ok) continue;
      Object.assign(findings, reply.value.findings);
      links.push(...reply.value.crossings.map(({ answer }) => answer));
    }
    const unhealthy = Object.entries(findings).flatMap(([id, finding]) => (isHealthy(finding) ? [] : [id]));
    return { findings, probed: Object.keys(findings).length, unhealthy, links, failures };
  };
  const connections = (): number => [...stubs.clientConnections.values()].reduce((sum, count) => sum + count, 0);
  return { stubs, prober, round, connections };
};

const isHealthy = ({ judgement, application, work, members }: ProbeResult): boolean =>
  judgement.says === 'works' && application.answer === 'ok' && work === 'done' && members !== null;

describe.runIf(process.platform === 'linux')('a prober process', () => {
  it.each([
    { fleets: 20, members: 50, isRestOff: false },
    { fleets: 5, members: 200, isRestOff: true },
  ])('probes $fleets fleets of $members with level resources, and keeps most connections', async (options) => {
    const { prober, round, connections } = await start(options);
    const links = Array.from({ length: 24 * options.fleets }, () => 'ok');
    const rounds = async (count: number) => {
      for (let done = 0; done < count; done += 1) {
        expect(await round({ links: 24 })).toMatchObject({ probed: 1_000, unhealthy: [], failures: [], links });
      }
      return { ...(await prober.usage()), connections: connections() };
    };
    const before = await rounds(3);
    const after = await rounds(4);
    expect(after.descriptors).toBeLessThan(1_000);
    expect(after.heapMb).toBeLessThan(before.heapMb + 2);
    // Closing the least recently used connection would reopen all 1,000 in each of the four rounds.
    expect(after.connections - before.connections).toBeLessThan(4 * 300);
  });

  it.each([
    { fleets: 6, listening: 300, does: 'keeps a listener on each' },
    { fleets: 12, listening: expect.toSatisfy((count: number) => count > 0 && count < 350), does: 'listens to some' },
  ])('$does of the members of $fleets fleets of 50, and reopens no connection', async ({ fleets, listening }) => {
    const { stubs, round } = await start({ fleets, members: 50 });
    for (const _ of [1, 2]) await round();
    const { findings } = await round();
    expect(Object.values(findings).filter(({ promotions }) => promotions !== undefined).length).toEqual(listening);
    const ofProbes = [...stubs.clientConnections].map(([id, count]) => count - (stubs.listeners.get(id) ?? 0));
    expect(new Set([...ofProbes, ...stubs.listeners.values()])).toEqual(new Set([1]));
  });

  it('keeps the connection of a stalled member while it closes others', async () => {
    // Without protection, the connections of the fleets that are probed last would be closed first.
    const faultOf = (fleet: number, member: number) => (fleet >= 18 && member === 49 ? 'stuck' : undefined);
    const { stubs, round } = await start({ fleets: 22, members: 50, faultOf });
    const stuck = ['i-18x49', 'i-19x49', 'i-20x49', 'i-21x49'];
    for (const _ of [1, 2, 3]) {
      const { findings, ...rest } = await round({ deadlineMs: 3_000 });
      expect(rest).toMatchObject({ probed: 1_100, unhealthy: stuck });
      for (const id of stuck) expect(findings[id]?.judgement).toMatchObject({ evidence: 'stuck' });
    }
    expect(stuck.map((id) => stubs.clientConnections.get(id))).toEqual([1, 1, 1, 1]);
    expect(stubs.clientConnections.get('i-20x0')).toBeGreaterThan(1);
  });

  it('probes all members while 1,000 questions about backups are unanswered', async () => {
    const { round } = await start({ fleets: 20, members: 50, faultOf: () => 'slowOnBackups' });
    await round();
    const { findings, ...rest } = await round({ deadlineMs: 2_000, safety: true });
    expect(rest).toMatchObject({ probed: 1_000, unhealthy: [] });
    expect(Object.values(findings).filter(({ copies }) => copies?.isUntold !== true)).toEqual([]);
  });

  it('makes room and probes again when its limit is lower than the budget', async () => {
    const { round } = await start({ fleets: 30, members: 10 }, 200);
    for (const _ of [1, 2]) expect(await round()).toMatchObject({ probed: 300, unhealthy: [], failures: [] });
  });

  it.each([0, 10])('reports its own failure with %d descriptors left, and recovers at once', async (count) => {
    const { prober, round } = await start({ fleets: 1, members: 20 }, 200);
    await prober.leaveDescriptors(count);
    expect(await round({ links: 5 })).toMatchObject({
      probed: 0,
      links: [],
      failures: [expect.stringContaining('could not open a connection itself (EMFILE)')],
    });
    await prober.leaveDescriptors(200);
    expect(await round()).toMatchObject({ probed: 20, unhealthy: [] });
  });

  it('blames no member when it gets the CPU only in short bursts', async () => {
    const { prober, round } = await start({ fleets: 3, members: 50 });
    const throttling = new AbortController();
    const throttled = (async () => {
      while (!throttling.signal.aborted) {
        prober.signal('SIGSTOP');
        await sleep(90);
        prober.signal('SIGCONT');
        await sleep(5);
      }
    })();
    const { unhealthy, links, failures } = await round({ deadlineMs: 500, links: 24 });
    throttling.abort();
    await throttled;
    expect(unhealthy).toEqual([]);
    expect(links).not.toContain('silent');
    expect(failures).toContainEqual(expect.stringContaining('short of CPU'));
  });
});
