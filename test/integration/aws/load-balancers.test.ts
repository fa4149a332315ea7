/**
 * Tests the verification request that precedes a failover, behind common load balancer setups. The adapters read and
 * change the lab's ELB over the AWS wire protocol. The prober sends its HTTP request through the lab's load balancer to
 * one small server for each group.
 */
import { createServer, get, type Server } from 'node:http';
import {
  CreateRuleCommand,
  DeleteRuleCommand,
  DescribeRulesCommand,
  ModifyListenerCommand,
} from '@aws-sdk/client-elastic-load-balancing-v2';
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import {
  MANAGEMENT_CHECK,
  makeSticky,
  requireLogin,
  routeByFirstRule,
} from '../../../lab/aws/world/balancer-set-ups.ts';
import { createWorld, GROUP, STANDBY, type World } from '../../../lab/aws/world/world.ts';
import { type Balancer, PLAN } from '../../../lab/run/interfaces.ts';
import { startBalancer } from '../../../lab/traffic/balancer/balancer.ts';
import { LOGIN_COOKIE } from '../../../lab/traffic/balancer/cookie.ts';
import { createRouter } from '../../../src/aws/routing/router.ts';
import { withToken } from '../../../src/aws/routing/with-token.ts';
import { type AwsClients, createClients } from '../../../src/aws/sdk/clients.ts';
import type { Fleet, FleetRouting } from '../../../src/config/fleet.ts';
import { judgeRequests } from '../../../src/core/failover/balancer-check.ts';
import { localProber } from '../../../src/prober/local-prober.ts';
import { awsEnvironment, listen } from '../../support/aws/listen.ts';
import { FLEET } from '../../support/aws/wire-fleet.ts';
import { type Bench, skipWithoutMoto, startBench, until } from '../../support/region/region-fixture.ts';

const ADDRESS = '127.0.0.1';
const DEADLINE_MS = 30_000;
const deadlineSignal = (): AbortSignal => AbortSignal.timeout(DEADLINE_MS);

describe.skipIf(skipWithoutMoto)('verifying the green group', () => {
  let bench: Bench;
  let world: World;
  let clients: AwsClients;
  let balancer: Balancer | undefined;
  let port = 0;
  const servers: Server[] = [];
  const ports = { blue: 0, green: 0 };
  /** The groups that a verification request has reached. */
  let reached: string[] = [];

  beforeAll(async () => {
    bench = await startBench();
    world = await createWorld(bench.clients, { standby: {}, size: 0 });
    for (const [name, value] of Object.entries(awsEnvironment(bench.endpoint))) vi.stubEnv(name, value);
    clients = createClients();
    for (const color of ['blue', 'green'] as const) {
      const server = createServer(({ url, headers }, response) => {
        if (headers['user-agent'] === 'Quorate') reached.push(color);
        response.writeHead(url === MANAGEMENT_CHECK.path ? 404 : 200).end();
      });
      servers.push(server);
      ports[color] = await listen(server);
    }
  });
  afterEach(async () => {
    const { listenerArn: ListenerArn, targetGroupArn: TargetGroupArn } = world;
    for (const { RuleArn, IsDefault } of await rules())
      if (!IsDefault) await bench.clients.elb.send(new DeleteRuleCommand({ RuleArn }));
    const DefaultActions = [{ Type: 'forward' as const, TargetGroupArn }];
    await bench.clients.elb.send(new ModifyListenerCommand({ ListenerArn, DefaultActions }));
    bench.setWebAcl(null);
    reached = [];
    await balancer?.stop();
  });
  afterAll(async () => {
    for (const server of servers) server.close().closeAllConnections();
    clients?.destroy();
    vi.unstubAllEnvs();
    await bench?.stop();
  });

  const rules = async () =>
    (await bench.clients.elb.send(new DescribeRulesCommand({ ListenerArn: world.listenerArn }))).Rules ?? [];

  /** Starts a load balancer with the region's configuration, and with the two servers as its targets. */
  const serve = async (): Promise<void> => {
    const free = createServer();
    port = await listen(free);
    await new Promise((resolve) => free.close(resolve));
    const started = await startBalancer({ namespace: null, listen: [{ address: ADDRESS, port }] });
    balancer = started;
    const { spec } = bench.balancer;
    const targetGroups = spec.targetGroups.map((group) => {
      const color = group.arn.includes(STANDBY) ? 'green' : 'blue';
      return { ...group, targets: [{ instanceId: color, address: ADDRESS, port: ports[color] }] };
    });
    started.configure({ ...spec, targetGroups });
    await until(async () => started.health().some(({ state }) => state === 'healthy'));
  };

  type Settings = Partial<Extract<FleetRouting, { kind: 'application' }>>;
  const fleetWith = (settings: Settings, more: Partial<Fleet> = {}): Fleet => ({
    ...FLEET,
    name: 'api',
    group: GROUP,
    networks: ['127.0.0.0/8'],
    application: { port: PLAN.applicationPort, path: '/health' },
    standby: { group: STANDBY, cluster: STANDBY },
    routing: { kind: 'application', arn: world.listenerArn, port, isSecure: false, ...settings },
    ...more,
  });
  const routerOf = (fleet: Fleet) => createRouter({ fleet, clients, clock: { nowMs: Date.now } })!;

  /** Runs the verification that precedes the traffic switch in a failover. */
  const verify = async (settings: Settings = {}, more: Partial<Fleet> = {}) => {
    const router = routerOf(fleetWith(settings, more));
    const { outcome } = await router.preview('green', deadlineSignal());
    await serve();
    const fleet = fleetWith(settings, more);
    const request = { fleet: 'api', balancerAddresses: [ADDRESS], deadlineMs: DEADLINE_MS };
    const reply = await withToken(localProber('a', fleet), { fleet, clients }).preview(request, deadlineSignal());
    const check = judgeRequests(await router.read(deadlineSignal()), [reply]);
    return { rule: outcome, ...check, reached };
  };

  const statusWith = async (headers: Record<string, string>): Promise<number | undefined> =>
    await new Promise((resolve, reject) => {
      get({ host: ADDRESS, port, headers, agent: false }, (response) => resolve(response.resume().statusCode)).on(
        'error',
        reject,
      );
    });

  const PASSED = { rule: 'done', result: 'passed', reached: ['green'] };
  const direct = (rule: string, reason: RegExp) => ({
    rule,
    result: 'direct',
    reason: expect.stringMatching(reason),
  });

  it("passes AWS WAF's core rules, which block a request without a User-Agent", async () => {
    bench.setWebAcl({});
    expect(await verify()).toEqual(PASSED);
    expect(await statusWith({})).toBe(403);
  });

  it('falls back to direct checks behind an allow list', async () => {
    bench.setWebAcl({ allowedSources: [PLAN.clients] });
    expect(await verify()).toMatchObject(direct('done', /HTTP 403.*AWS WAF/));
  });

  it("does not let a client that knows only the fleet's name use the verification rule", async () => {
    expect(await verify()).toEqual(PASSED);

    await statusWith({ 'x-quorate-preview': 'api', 'user-agent': 'Quorate' });

    expect(reached).toEqual(['green', 'blue']);
  });

  it('passes with a management port if routing.verify names a page', async () => {
    const settings = { verify: { path: '/health' } };
    expect(await verify(settings, { application: MANAGEMENT_CHECK })).toEqual(PASSED);
  });

  it('falls back to direct checks with a management port otherwise', async () => {
    expect(await verify({}, { application: MANAGEMENT_CHECK })).toMatchObject(
      direct('done', /port 9091, but the load balancer forwards to port 8080: set routing.verify/),
    );
  });

  it('fails on a 404 from the application port', async () => {
    const application = { ...MANAGEMENT_CHECK, port: PLAN.applicationPort };
    expect(await verify({}, { application })).toMatchObject({ result: 'failed' });
  });

  it('falls back to direct checks behind a listener that authenticates, and the switch keeps the login', async () => {
    await requireLogin(bench.clients, world);
    expect(await verify()).toMatchObject({ ...direct('failed', /authenticates/), reached: [] });
    expect(await statusWith({ 'x-quorate-preview': 'api' })).toBe(302);
    expect(await statusWith({ cookie: LOGIN_COOKIE })).toBe(200);

    await routerOf(fleetWith({})).switchTo('green', deadlineSignal());
    expect(bench.rules().filter((rule) => rule.port === undefined)).toMatchObject([
      {
        loginUrl: 'https://id.example/authorize',
        forward: [{ targetGroupArn: world.standby?.targetGroupArn }],
      },
    ]);
  });

  it('creates no rule that would expose paths that another rule protects', async () => {
    await requireLogin(bench.clients, world);
    const { Rules: [publicPages] = [] } = await bench.clients.elb.send(
      new CreateRuleCommand({
        ListenerArn: world.listenerArn,
        Priority: 10,
        Conditions: [{ Field: 'path-pattern', PathPatternConfig: { Values: ['/public/*'] } }],
        Actions: [{ Type: 'forward', TargetGroupArn: world.targetGroupArn }],
      }),
    );
    const verified = await verify({ arn: publicPages?.RuleArn ?? '' });
    expect(verified).toMatchObject(direct('failed', /authenticates/));
    expect(await rules()).toHaveLength(2);
  });

  it('falls back to direct checks behind a rule with priority 1, which keeps its priority', async () => {
    await routeByFirstRule(bench.clients, world);
    expect((await rules())[0]?.RuleArn).toBe(PLAN.firstRule);
    const settings = { arn: PLAN.firstRule };
    expect(await verify(settings)).toMatchObject(direct('failed', /no priority is free/));

    await routerOf(fleetWith(settings)).switchTo('green', deadlineSignal());
    expect((await rules()).map(({ Priority }) => Priority)).toEqual(['1', 'default']);
    expect(bench.usersGo()).toEqual([world.standby?.targetGroupArn]);
  });

  it("does not mistake the old group's response for the new group's", async () => {
    await bench.clients.elb.send(
      new CreateRuleCommand({
        ListenerArn: world.listenerArn,
        Priority: 1,
        Conditions: [{ Field: 'path-pattern', PathPatternConfig: { Values: ['/health*'] } }],
        Actions: [{ Type: 'forward', TargetGroupArn: world.targetGroupArn }],
      }),
    );
    expect(await verify()).toMatchObject({
      ...direct('done', /priority 1 may match/),
      reached: ['blue'],
    });
  });

  it('passes with sticky target groups, for which AWS requires group stickiness', async () => {
    await makeSticky(bench.clients, world);
    expect(await verify()).toEqual(PASSED);

    const forward = bench.rules()[0]?.forward ?? [];
    expect(forward.map(({ weight }) => weight)).toEqual([1, 0]);
    const TargetGroups = forward.map((each) => ({
      TargetGroupArn: each.targetGroupArn,
      Weight: 1,
    }));
    const unsticky = new ModifyListenerCommand({
      ListenerArn: world.listenerArn,
      DefaultActions: [{ Type: 'forward', ForwardConfig: { TargetGroups } }],
    });
    await expect(bench.clients.elb.send(unsticky)).rejects.toThrow(/group stickiness/);
  });
});
