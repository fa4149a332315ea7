/** Reads load balancer metrics over the AWS wire protocol, after real requests through the lab's load balancer. */
import { createServer } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { createWorld, GROUP, STANDBY } from '../../../lab/aws/world/world.ts';
import type { MinuteCounts } from '../../../lab/run/interfaces.ts';
import { startBalancer } from '../../../lab/traffic/balancer/balancer.ts';
import { type AwsClients, createClients } from '../../../src/aws/sdk/clients.ts';
import { createBalancerMetrics } from '../../../src/aws/telemetry/balancer-metrics.ts';
import type { GroupColor } from '../../../src/core/model/observed/identity.ts';
import { awsEnvironment, listen } from '../../support/aws/listen.ts';
import { FLEET } from '../../support/aws/wire-fleet.ts';
import { type Bench, skipWithoutMoto, startBench, until } from '../../support/region/region-fixture.ts';

const MINUTE_MS = 60_000;
const SLOW_MS = 300;
const PATHS = ['/200', '/200', '/404', '/500', '/503', '/reset', '/slow'];

describe.skipIf(skipWithoutMoto)("the load balancer's metrics", () => {
  const nowMs = Date.now();
  const minuteMs = (ago: number): number => nowMs - (nowMs % MINUTE_MS) - ago * MINUTE_MS;
  let bench: Bench;
  let clients: AwsClients;
  let served: readonly MinuteCounts[];

  const serve = async (): Promise<readonly MinuteCounts[]> => {
    const server = createServer(({ url = '', socket }, response) => {
      if (url === '/reset') socket.resetAndDestroy();
      else if (url === '/slow') void sleep(SLOW_MS).then(() => response.end());
      else response.writeHead(Number(url.slice(1)) || 200).end();
    });
    const target = { instanceId: 'i-1', address: '127.0.0.1', port: await listen(server) };
    const free = createServer();
    const port = await listen(free);
    await new Promise((resolve) => free.close(resolve));
    const balancer = await startBalancer({ namespace: null, listen: [{ ...target, port }] });
    const { spec } = bench.balancer;
    const targetGroups = spec.targetGroups.map((group) => {
      const healthCheck = { ...group.healthCheck, intervalMs: 100 };
      return { ...group, healthCheck, targets: [target] };
    });
    balancer.configure({ ...spec, targetGroups });
    await until(async () => balancer.health().some(({ state }) => state === 'healthy'));
    for (const path of PATHS) await (await fetch(`http://127.0.0.1:${port}${path}`)).text();
    const counted = (): number => balancer.counts().reduce((sum, each) => sum + each.requests, 0);
    await until(async () => counted() === PATHS.length);
    await balancer.stop();
    server.close().closeAllConnections();
    return balancer.counts().map((each) => ({ ...each, port: 80 }));
  };

  beforeAll(async () => {
    bench = await startBench();
    await createWorld(bench.clients, { standby: {}, size: 0 });
    for (const [name, value] of Object.entries(awsEnvironment(bench.endpoint))) vi.stubEnv(name, value);
    clients = createClients();
    served = await serve();
  });
  afterAll(async () => {
    clients?.destroy();
    vi.unstubAllEnvs();
    await bench?.stop();
  });

  /** The requests are backdated, so that the test need not wait for CloudWatch. */
  const servedAgo = (...minutes: readonly number[]): readonly MinuteCounts[] =>
    minutes.flatMap((ago) => served.map((each) => ({ ...each, fromMs: minuteMs(ago) })));
  const read = async (counts: readonly MinuteCounts[], color: GroupColor = 'blue') => {
    bench.balancer.counts = () => counts;
    const fleet = { ...FLEET, group: GROUP, standby: { group: STANDBY, cluster: STANDBY } };
    const clock = { nowMs: () => nowMs, sleep: async () => {} };
    const metrics = createBalancerMetrics({ fleet, clock, clients });
    return await metrics.read(color, AbortSignal.timeout(30_000));
  };

  it('count requests, target and load balancer 5xx responses, and the response time', async () => {
    const responseMs = expect.toSatisfy((ms: number) => ms >= SLOW_MS / 6 - 1);
    expect(await read(servedAgo(3))).toEqual({
      ok: true,
      value: [{ fromMs: minuteMs(3), requests: 7, errors: 3, responseMs }],
    });
  });

  it('cover the last three complete minutes, and omit a missing minute instead of reporting 0', async () => {
    expect(await read(servedAgo(0, 1, 2, 3, 5, 6))).toMatchObject({
      value: [{ fromMs: minuteMs(5) }, { fromMs: minuteMs(3) }],
    });
    expect(await read([])).toEqual({ ok: true, value: [] });
  });

  it('exclude the errors of another service on the same load balancer', async () => {
    const [first] = servedAgo(3);
    const own = { ...first!, requests: 9, responses: 9, targetErrors: 0, balancerErrors: 0 };
    const other = { ...own, targetGroupArn: 'other', responses: 0, balancerErrors: 9 };
    expect(await read([own, other])).toMatchObject({ value: [{ requests: 9, errors: 0 }] });
  });

  it('are unknown for a group without a listener', async () => {
    expect(await read(servedAgo(3), 'green')).toMatchObject({ ok: false });
  });

  it('are unknown while CloudWatch fails', async () => {
    bench.faults.add({ kind: 'throttle', action: 'GetMetricData' });
    const error = expect.stringContaining('cloudwatch:GetMetricData');
    expect(await read(servedAgo(3))).toEqual({ ok: false, error });
  });
});
