/** The real balancer process against real servers that are killed, stopped and reset. */
import { request } from 'node:http';
import { connect } from 'node:net';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { freePort } from '../../../test/support/aws/listen.ts';
import type { Balancer, BalancerSpec, TargetGroupSpec } from '../../run/interfaces.ts';
import { startBalancer } from '../../traffic/balancer/balancer.ts';
import { eventually, startTarget, type TargetServer } from '../support/target.ts';

const PORT = await freePort();
const LISTEN = ['127.0.40.250', '127.0.40.251'];
const IDLE_MS = 1_500;

interface Answer {
  readonly status: number;
  readonly headers: Record<string, string | string[] | undefined>;
  readonly body: string;
  readonly servedBy: string | undefined;
}

interface Ask {
  readonly method?: string;
  readonly headers?: Record<string, string>;
  readonly body?: string;
  readonly on?: string;
}

const ask = (path: string, how: Ask = {}): Promise<Answer> =>
  new Promise((resolve, reject) => {
    const { method = 'GET', headers = {}, body, on = LISTEN[0]! } = how;
    const outgoing = request({ host: on, port: PORT, path, method, headers, agent: false });
    outgoing.on('error', reject);
    outgoing.on('response', (response) => {
      let text = '';
      response.on('data', (chunk: Buffer) => (text += chunk.toString()));
      response.on('error', reject);
      response.on('end', () =>
        resolve({
          status: response.statusCode!,
          headers: response.headers,
          body: text,
          servedBy: [response.headers['x-served-by']].flat()[0],
        }),
      );
    });
    outgoing.end(body);
  });

let balancer: Balancer;
const targets: TargetServer[] = [];
const start = async (last: number): Promise<TargetServer> => {
  const target = await startTarget(`127.0.40.${last}`, PORT);
  targets.push(target);
  return target;
};

const group = (arn: string, of: TargetServer[], more: Partial<TargetGroupSpec> = {}) => ({
  arn,
  targets: of.map(({ instanceId, address, port }) => ({ instanceId, address, port })),
  draining: [],
  healthCheck: {
    port: null,
    path: '/health',
    intervalMs: 100,
    timeoutMs: 500,
    healthyThreshold: 2,
    unhealthyThreshold: 2,
  },
  stickinessMs: null,
  ...more,
});
const only = (one: TargetGroupSpec): BalancerSpec => ({
  targetGroups: [one],
  rules: [{ priority: null, header: null, forward: [{ targetGroupArn: one.arn, weight: 1 }] }],
});
const state = (of: TargetServer): string => {
  const found = balancer.health().find((each) => each.instanceId === of.instanceId);
  return found === undefined ? 'gone' : [found.state, found.reason].filter(Boolean).join(' ');
};
const becomes = (of: TargetServer, wanted: string): Promise<string> =>
  eventually(
    () => state(of),
    (is) => is === wanted,
  );
const servers = async (count: number): Promise<Set<string | undefined>> => {
  const answers = await Promise.all(Array.from({ length: count }, () => ask('/')));
  return new Set(answers.map((answer) => answer.servedBy ?? String(answer.status)));
};

beforeAll(async () => {
  balancer = await startBalancer({
    namespace: null,
    listen: LISTEN.map((address) => ({ address, port: PORT })),
    timeouts: { idleMs: IDLE_MS },
  });
});
afterAll(async () => {
  await balancer.stop();
  await Promise.all(targets.map((target) => target.kill()));
});

describe('health checks and round robin', () => {
  it('answers 503 when it has no targets', async () => {
    balancer.configure({ targetGroups: [], rules: [] });
    expect((await ask('/')).status).toBe(503);
  });

  it('serves healthy targets in turn, leaves out a killed one, and takes it back', async () => {
    const [a, b] = [await start(1), await start(2)];
    balancer.configure(only(group('g1', [a, b])));
    expect(state(a)).toMatch(/^initial /);
    await becomes(a, 'healthy');
    await becomes(b, 'healthy');
    expect(await servers(6)).toEqual(new Set([a.address, b.address]));

    await a.kill();
    await becomes(a, 'unhealthy Target.FailedHealthChecks');
    expect(await servers(6)).toEqual(new Set([b.address]));

    await start(1);
    await becomes(a, 'healthy');
    expect(await servers(6)).toEqual(new Set([a.address, b.address]));
  });

  it('checks the health check port, and keeps serving on the traffic port', async () => {
    const a = await start(8);
    const one = group('g8', [a]);
    balancer.configure(only(one));
    await becomes(a, 'healthy');
    const closedPort = await freePort();
    balancer.configure(only({ ...one, healthCheck: { ...one.healthCheck, port: closedPort } }));
    await becomes(a, 'unhealthy Target.FailedHealthChecks');
    expect(await servers(2)).toEqual(new Set([a.address]));
  });

  it('distinguishes a hung target from an error response, and fails open when all are unhealthy', async () => {
    const [a, b] = [await start(3), await start(4)];
    balancer.configure(only(group('g2', [a, b])));
    await becomes(a, 'healthy');
    await becomes(b, 'healthy');

    a.hang();
    await becomes(a, 'unhealthy Target.Timeout');
    await ask('/checks?status=500');
    await becomes(b, 'unhealthy Target.ResponseCodeMismatch');
    expect(await servers(4)).toEqual(new Set([b.address, '504']));

    a.wake();
    await becomes(a, 'healthy');
    expect(await servers(4)).toEqual(new Set([a.address]));
  });

  it('lets a draining target finish its open request and gives it no new ones', async () => {
    const [a, b] = [await start(5), await start(6)];
    balancer.configure(only(group('g3', [a])));
    await becomes(a, 'healthy');
    const slow = ask('/slow?ms=800');
    await ask('/');
    balancer.configure(only(group('g3', [a, b], { draining: [a.instanceId] })));
    await becomes(b, 'healthy');
    expect(state(a)).toBe('draining Target.DeregistrationInProgress');
    expect(await servers(4)).toEqual(new Set([b.address]));
    expect(await slow).toMatchObject({ status: 200, body: 'late', servedBy: a.address });

    balancer.configure(only(group('g3', [a, b])));
    expect(state(a)).toMatch(/^initial /);
    await becomes(a, 'healthy');
  });

  it('breaks the requests of a target that is taken out without draining', async () => {
    const a = await start(7);
    balancer.configure(only(group('g4', [a])));
    await becomes(a, 'healthy');
    const slow = ask('/slow?ms=1200');
    await ask('/');
    balancer.configure(only(group('g4', [])));
    expect((await slow).status).toBe(502);
    expect(balancer.health()).toEqual([]);
  });
});

describe('forwarding', () => {
  let a: TargetServer;
  let b: TargetServer;
  beforeAll(async () => {
    [a, b] = [await start(10), await start(11)];
    balancer.configure(only(group('g5', [a])));
    await becomes(a, 'healthy');
  });

  it('passes method, path, body and headers on, and drops what is meant for one hop', async () => {
    const answer = await ask('/p?q=1', {
      method: 'PUT',
      body: 'hello',
      headers: { 'x-mine': 'kept', connection: 'close, x-hop', 'x-hop': '1', te: 'trailers' },
    });
    const seen: unknown = JSON.parse(answer.body);
    expect(seen).toMatchObject({
      method: 'PUT',
      url: '/p?q=1',
      body: 'hello',
      headers: {
        'x-mine': 'kept',
        'x-forwarded-for': expect.stringMatching(/^127\./),
        'x-forwarded-port': String(PORT),
        'x-amzn-trace-id': expect.stringMatching(/^Root=1-/),
      },
    });
    expect(seen).not.toHaveProperty('headers.x-hop');
    expect(seen).not.toHaveProperty('headers.te');
    expect(answer.headers).not.toHaveProperty('x-private');
    expect(answer.headers['set-cookie']).toEqual(['app=1']);
  });

  it('reuses a connection to the target', async () => {
    const peer = async () => /"peer":(\d+)/.exec((await ask('/')).body)?.[1];
    const first = await peer();
    expect(first).toBeDefined();
    expect(await peer()).toBe(first);
  });

  it('answers on every address', async () => {
    expect((await ask('/', { on: LISTEN[1]! })).servedBy).toBe(a.address);
  });

  it.each([
    ['a reset connection', '/reset', 502],
    ['an answer that is no HTTP', '/garbage', 502],
    ['a status that does not exist', '/weird', 502],
    ['a switch of protocols', '/switch', 502],
    ['silence longer than the idle time-out', `/slow?ms=${IDLE_MS * 10}`, 504],
  ])('turns %s into its own error', async (_what, path, status) => {
    const answer = await ask(path);
    expect(answer.status).toBe(status);
    expect(answer.headers['server']).toBe('awselb/2.0');
  });

  it('survives a request target that it cannot pass on', async () => {
    const raw = connect(PORT, LISTEN[0]);
    raw.end('GET /\u00e9 HTTP/1.1\r\nhost: x\r\nconnection: close\r\n\r\n');
    let text = '';
    for await (const chunk of raw) text += String(chunk);
    expect(text).toMatch(/^HTTP\/1\.1 400 /);
    expect((await ask('/')).status).toBe(200);
  });

  it('aborts a response that the target aborted', async () => {
    await expect(ask('/torn')).rejects.toThrow('aborted');
  });

  it('turns a refused connection into 502', async () => {
    const dead = { ...b, instanceId: 'i-dead', address: '127.0.40.99' };
    balancer.configure(only(group('g6', [dead])));
    expect((await ask('/')).status).toBe(502);
  });

  it('keeps a client on its target by cookie until the target fails', async () => {
    balancer.configure(only(group('g7', [a, b], { stickinessMs: 60_000 })));
    await becomes(a, 'healthy');
    await becomes(b, 'healthy');
    const first = await ask('/');
    const cookie = [first.headers['set-cookie']].flat().at(-1)!.split(';')[0]!;
    expect(cookie).toMatch(/^AWSALB=/);
    const again = () => ask('/', { headers: { cookie } });
    expect((await again()).servedBy).toBe(first.servedBy);
    expect((await again()).servedBy).toBe(first.servedBy);

    const [own, other] = first.servedBy === a.address ? [a, b] : [b, a];
    await own.kill();
    await becomes(own, 'unhealthy Target.FailedHealthChecks');
    expect((await again()).servedBy).toBe(other.address);
  });
});

describe('the process', () => {
  it('reports why it exited, and can still be stopped', async () => {
    const other = await startBalancer({
      namespace: null,
      listen: [{ address: '127.0.40.252', port: PORT }],
    });
    expect(other.health()).toEqual([]);
    await other.stop();
    await other.stop();
    expect(() => other.health()).toThrow('ended');
    expect(() => other.configure({ targetGroups: [], rules: [] })).toThrow('ended');
  });

  it('does not start on an address that is taken', async () => {
    await expect(startBalancer({ namespace: null, listen: [{ address: LISTEN[0]!, port: PORT }] })).rejects.toThrow(
      'ended',
    );
  });
});

describe('with the lags of production', () => {
  const ON = '127.0.40.253';
  const LAG_MS = 2_000;
  let lagging: Balancer;
  const serving = async (): Promise<Set<string | undefined>> => {
    const answers = await Promise.all(Array.from({ length: 6 }, () => ask('/', { on: ON })));
    return new Set(answers.map((answer) => answer.servedBy ?? String(answer.status)));
  };
  const untilServing = async (...wanted: readonly string[]): Promise<void> => {
    await eventually(
      async () => [...(await serving())].map(String).toSorted().join(),
      (is) => is === wanted.join(),
    );
  };
  const states = (): string =>
    lagging
      .health()
      .map((each) => each.state)
      .join();
  const untilStates = (wanted: string): Promise<string> => eventually(states, (is) => is === wanted);

  beforeAll(async () => {
    lagging = await startBalancer({
      namespace: null,
      listen: [{ address: ON, port: PORT }],
      lags: { deregistrationLagMs: LAG_MS, registrationLagMs: LAG_MS },
    });
  });
  afterAll(async () => await lagging.stop());

  it('reports a deregistered target as draining at once, and sends it requests until the lag is over', async () => {
    const [a, b] = [await start(61), await start(62)];
    lagging.configure(only(group('l1', [a, b])));
    await untilStates('healthy,healthy');
    const sinceMs = Date.now();
    lagging.configure(only(group('l1', [a, b], { draining: [a.instanceId] })));
    expect(states()).toBe('healthy,draining');
    await untilServing(b.address);
    expect(Date.now() - sinceMs).toBeGreaterThanOrEqual(LAG_MS);
  });

  it('sends a target that is registered again no request before a passed check, even if it is the only one', async () => {
    const a = await start(63);
    lagging.configure(only(group('l2', [a])));
    await untilStates('healthy');
    lagging.configure(only(group('l2', [a], { draining: [a.instanceId] })));
    await untilServing('503');
    const sinceMs = Date.now();
    lagging.configure(only(group('l2', [a])));
    await untilServing(a.address);
    expect(Date.now() - sinceMs).toBeGreaterThanOrEqual(LAG_MS);
    await untilStates('healthy');
  });
});
