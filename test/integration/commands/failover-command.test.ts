/** `quorate failover` and `quorate abort`: the requests to the deployment, and the output for the operator. */
import { describe, expect, it } from 'vitest';
import type { Failover } from '../../../src/core/model/stored/failover.ts';
import { FLEETS, NOW_MS, quorate, quorateAsked, watched } from '../../support/cli/cli.ts';
import { type Answer, startFunctions, TARGET } from '../../support/cli/functions.ts';

const COMMAND_FLAGS = ['--reason', 'new version', '--request-id', 'r-1'] as const;

const accepts: Answer = {
  returns: { ok: true, answer: 'accepted', requestId: 'r-1', message: 'move begun' },
};

const PROGRESS = {
  fence: 4,
  orderId: 'r-1',
  path: 'move',
  phase: 'copy',
  words: 'copying the sessions',
  expected: 'nothing',
  undoneFor: null,
  startedAtMs: NOW_MS,
};

const commandsReply = (status: string, failover: object | null, detail = 'done'): Answer => ({
  returns: {
    ok: true,
    kind: 'orders',
    report: {
      fleet: 'api',
      orders: [{ id: 'r-1', kind: 'move', instanceId: null, by: 'ops', status, detail, atMs: NOW_MS }],
      evictions: [],
      restarts: [],
      retirement: null,
      failover,
      lastTickMs: NOW_MS,
    },
  },
});

const startWith = async (...answers: readonly Answer[]) => {
  const left = [...answers];
  return await startFunctions(({ functionName }) =>
    functionName.endsWith('-command') ? accepts : (left.shift() ?? commandsReply('done', null)),
  );
};

const REPORT = {
  fleet: 'api',
  atMs: NOW_MS,
  mode: 'act',
  verdict: 'fine',
  cluster: { condition: 'Quorate', label: 'Healthy', meaning: 'all is well', because: 'all member slots are filled' },
  kind: 'failover',
  path: 'move',
  because: 'asked for',
  expected: 'no sessions',
  vault: null,
  steps: ['launch: 3 instances on the green side', 'switch: all traffic is routed to the green group'],
  notCarried: ['every map but sessions'],
  against: [],
  answer: { status: 'accepted', detail: 'move begun' },
  caveats: [],
};

describe('quorate failover --dry-run', () => {
  const dryRunReply = (report: object): Answer => ({
    returns: { ok: true, kind: 'failover', report: { ...REPORT, ...report } },
  });

  const startChecked = async (status: 'ok' | 'failed') => {
    const checks = [{ id: 'launch', status, detail: 'launch template' }];
    const report = {
      ...REPORT,
      tookMs: 1,
      incident: null,
      verdict: status === 'ok' ? 'fine' : 'unhealthy',
      capabilities: [{ name: 'failover', status, checks }],
    };
    return await startFunctions(({ functionName }) =>
      functionName.endsWith('-doctor') ? { returns: { ok: true, report } } : dryRunReply({}),
    );
  };

  it('only queries, and prints the path, its steps and the expected loss', async () => {
    const invocations = await startChecked('ok');
    const { exit, out } = await quorate('failover', '--dry-run');
    expect(invocations).toEqual([
      {
        functionName: 'quorate-prod-query',
        event: { kind: 'failover', fleet: 'api', order: 'failover' },
      },
      { functionName: 'quorate-prod-doctor', event: { fleet: 'api', trigger: 'dry-run' } },
    ]);
    expect(exit).toBe(0);
    expect(out.split('\n')).toEqual([
      'api  Healthy: all member slots are filled',
      'command    would be accepted:',
      '           npx --no-install quorate failover --fleet api \\',
      `           --fleets ${FLEETS} --reason "..."`,
      '',
      'way        failover to the standby group',
      'would do   launch: 3 instances on the green side',
      '           switch: all traffic is routed to the green group',
      'lost       no sessions',
      'not copied every map but sessions',
      '',
      'fail over      OK              routing and the standby group',
    ]);
  });

  it('fails when a doctor check fails, although the command would be accepted', async () => {
    await startChecked('failed');
    const { exit, out } = await quorate('failover', '--dry-run');
    expect(exit).toBe(1);
    expect(out).toMatch(/fail over +FAILED +launch template\n.*the failover may not work/);
  });

  it('does not wait for doctor in an emergency', async () => {
    const cluster = { ...REPORT.cluster, condition: 'QuorumLost' };
    const invocations = await startFunctions(() => dryRunReply({ cluster }));
    await quorate('failover', '--dry-run');
    expect(invocations).toHaveLength(1);
  });

  it('shows the size of each map, and whether it is copied', async () => {
    const maps = [
      { name: 'sessions', size: 0, isNamed: true },
      { name: '_web_My Shop', size: 30, isNamed: false },
    ];
    await startFunctions(() => dryRunReply({ maps }));
    const { out } = await quorate('failover', '--dry-run');
    expect(out).toContain(
      'maps       "sessions" (0 entries): copied\n           "_web_My Shop" (30 entries): not copied',
    );
  });

  it('previews a switchover with --planned, and fails if the command would be refused', async () => {
    const refused = { status: 'refused', detail: 'I5: the fleet is in shadow mode' };
    const invocations = await startFunctions(() => dryRunReply({ verdict: 'unhealthy', answer: refused }));
    const { exit, out } = await quorate('failover', '--dry-run', '--planned', '--json');
    expect(invocations[0]?.event).toMatchObject({ order: 'move' });
    expect([exit, JSON.parse(out)]).toMatchObject([1, { answer: refused }]);
  });
});

describe('quorate failover', () => {
  it('forwards --allow-empty-maps', async () => {
    const invocations = await startWith();
    await quorate('failover', '--planned', '--allow-empty-maps', ...COMMAND_FLAGS, '--yes');
    expect(invocations[0]?.event).toMatchObject({ kind: 'move', allowEmptyMaps: true });
  });

  it('sends the command, and follows the failover until it ends', async () => {
    const invocations = await startWith(
      commandsReply('accepted', PROGRESS),
      commandsReply('accepted', { ...PROGRESS, words: 'draining the old group' }),
      commandsReply('done', null),
    );
    const { exit, out, error } = await quorate('failover', '--planned', ...COMMAND_FLAGS, '--yes');
    expect(invocations[0]).toMatchObject({
      functionName: 'quorate-prod-command',
      event: { kind: 'move', fleet: 'api', reason: 'new version', requestId: 'r-1' },
    });
    expect(invocations[0]?.event).not.toHaveProperty('instanceId');
    expect([exit, out]).toEqual([0, 'done: done']);
    expect(error.split('\n')).toEqual([
      `asking fleet api (${TARGET}) to switch over to the standby group, request id r-1`,
      'accepted: move begun',
      'failover: copying the sessions',
      'failover: draining the old group',
    ]);
  });

  it('reports a rolled-back failover as refused, with the reason', async () => {
    await startWith(
      commandsReply('accepted', { ...PROGRESS, undoneFor: 'it does not form' }),
      commandsReply('refused', null, 'undone: it does not form'),
    );
    const { exit, error } = await quorate('failover', ...COMMAND_FLAGS, '--yes');
    expect(exit).toBe(1);
    expect(error).toContain('because it does not form');
    expect(error).toContain('refused: undone: it does not form');
  });

  it("asks the operator to type the fleet's name, and requires a reason", async () => {
    const invocations = await startWith();
    expect((await quorateAsked('web', 'failover', ...COMMAND_FLAGS)).exit).toBe(1);
    expect((await quorate('failover', ...COMMAND_FLAGS)).exit).toBe(2);
    expect((await quorate('failover', '--yes')).exit).toBe(2);
    expect(invocations.map(({ event }) => event)).toEqual([
      { kind: 'status', fleet: 'api' },
      { kind: 'failover', fleet: 'api', order: 'failover' },
    ]);
    expect((await quorateAsked('api', 'failover', ...COMMAND_FLAGS)).exit).toBe(0);
  });
});

describe('quorate retire', () => {
  it('warns what will be lost, and sends the command', async () => {
    const invocations = await startWith();
    const { exit, error } = await quorateAsked('api', 'retire', ...COMMAND_FLAGS, '--no-wait');
    expect(error).toContain('All data that only its members hold is destroyed');
    // The prompt reads the status to name the expected loss.
    expect(invocations).toMatchObject([{ event: { kind: 'status' } }, { event: { kind: 'retire', fleet: 'api' } }]);
    expect(exit).toBe(0);
  });
});

describe('quorate abort', () => {
  it('sends the abort command through the same function', async () => {
    const invocations = await startWith();
    const { exit } = await quorate('abort', ...COMMAND_FLAGS, '--yes', '--no-wait');
    expect(invocations).toMatchObject([{ event: { kind: 'abort', fleet: 'api' } }]);
    expect(exit).toBe(0);
    expect((await quorate('abort', '--yes')).exit).toBe(2);
  });
});

it('npx --no-install quorate status shows a failover in progress', async () => {
  const failover: Failover = {
    fence: 4,
    path: 'move',
    because: 'two of three hang',
    expected: 'about 33 % of the sessions',
    begunBy: 'loss',
    orderId: null,
    from: 'blue',
    to: 'green',
    size: 3,
    startedAtMs: NOW_MS - 95_000,
    phase: 'form',
    phaseSinceMs: NOW_MS - 40_000,
    changed: [],
    courier: null,
    isolatedAtMs: 0,
    undoes: null,
    isPlanned: false,
  };
  const { exit, out } = await quorate('status', '--store', await watched({ failover }));
  expect(exit).toBe(1);
  expect(out).toContain(
    [
      'failover   from blue to green, 95 s',
      '           form for 40 s: waiting for the new members to form a cluster',
      '           two of three hang',
      '           expected session loss: about 33 % of the sessions',
    ].join('\n'),
  );
  const copyProblem = 'no session was copied';
  const store = await watched({ failover: { ...failover, copyProblem } });
  expect((await quorate('status', '--store', store)).out).toContain(
    'expected session loss: unknown: no session was copied',
  );
});
