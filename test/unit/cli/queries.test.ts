import { DatabaseSync } from 'node:sqlite';
import { describe, expect, it } from 'vitest';
import { explain } from '../../../src/views/explain.ts';
import { planOf } from '../../../src/views/plan.ts';
import { probeReport } from '../../../src/views/probe.ts';
import { newFile, quorate, watched } from '../../support/cli/cli.ts';
import { startFunctions } from '../../support/cli/functions.ts';
import {
  HEALTHY_THREE,
  quorate as healthy,
  hung,
  instance,
  inventoryOf,
  play,
  T0,
  withVictim,
} from '../../support/core/observations.ts';
import { evaluateScene } from '../../support/evaluation.ts';

const hanging = withVictim(hung);
const SICK = evaluateScene(hanging, {
  state: play([{ fromMs: T0 + 1_000, scene: hanging }], T0 + 4_000, { state: healthy() }).at(-1)!.state,
  nowMs: T0 + 5_000,
});
const replyOf = (kind: string, report: unknown) => ({ returns: { ok: true, kind, report } });
const columnsOf = (out: string): number => Math.max(...out.split('\n').map((line) => line.length));

describe('quorate plan', () => {
  it('invokes the deployed function, and shows the planned actions', async () => {
    const asked = await startFunctions(() => replyOf('plan', planOf(SICK)));

    const { exit, out } = await quorate('plan');

    expect(asked).toEqual([{ functionName: 'quorate-prod-query', event: { kind: 'plan', fleet: 'api' } }]);
    expect(exit).toBe(0);
    expect(out).toBe(
      [
        'api  Quorate: 2 of 3 members healthy (quorum: 2)',
        'would do   nothing: no step is due',
        'next probe in 1s',
        '',
        'i-3  10.0.0.3  Healthy, suspected: silent for 4 s of 10 s',
        'because    does not answer, but is still a cluster member',
      ].join('\n'),
    );
  });

  it('of a healthy fleet succeeds, also in JSON', async () => {
    const report = planOf(evaluateScene(HEALTHY_THREE));
    await startFunctions(() => replyOf('plan', report));

    const { exit, out } = await quorate('plan', '--json');

    expect([exit, JSON.parse(out)]).toEqual([0, report]);
  });

  it('shows the planned actions, their blocks, and what a single round cannot determine', async () => {
    const evaluation = evaluateScene(hanging, {
      state: play([{ fromMs: T0 + 1_000, scene: hanging }], T0 + 10_000, { state: healthy() }).at(-1)!.state,
      nowMs: T0 + 11_000,
      lease: null,
    });
    const shadow = evaluateScene(hanging, {
      state: evaluation.before,
      nowMs: T0 + 11_000,
      policy: { ...evaluation.policy, mode: 'shadow' },
    });
    const reports = [planOf(evaluation), planOf(shadow)];
    await startFunctions(() => replyOf('plan', reports.shift()));

    const act = await quorate('plan');
    const held = await quorate('plan');

    expect(act.out).toContain(
      [
        'would do   deregister i-3 (10.0.0.3)',
        '           kill i-3 (10.0.0.3)',
        'because    evict: it does not answer, but is still a cluster member',
        'before     a final check: if the member is healthy again, no action is taken',
      ].join('\n'),
    );
    expect(act.out).toContain('note       the controller is not running now: due actions wait for the next');
    expect(held.out).toContain(
      [
        'would do   nothing',
        'blocked by operator control (I5): the fleet is in shadow mode',
        'act mode   deregister i-3 (10.0.0.3)',
        '           kill i-3 (10.0.0.3)',
      ].join('\n'),
    );
    expect([act.exit, held.exit]).toEqual([1, 1]);
  });
});

describe('quorate explain', () => {
  it("explains a member's condition, in 80 columns", async () => {
    const asked = await startFunctions(() => replyOf('explain', explain(SICK, 'i-3')));

    const { exit, out } = await quorate('explain', 'i-3', '--stage', 'test');

    expect(asked).toEqual([
      {
        functionName: 'quorate-test-query',
        event: { kind: 'explain', fleet: 'api', instanceId: 'i-3' },
      },
    ]);
    expect(exit).toBe(0);
    expect(columnsOf(out)).toBeLessThanOrEqual(80);
    expect(out.split('\n').slice(1)).toEqual([
      'i-3  10.0.0.3  Healthy, suspected: silent for 4 s of 10 s',
      'next       in 6 s its tolerance is over; if it still fails then and a second',
      '           source confirms it, it is evicted',
      'because    does not answer, but is still a cluster member',
      'means      responds and is a cluster member',
      'seen by    probe-a: fails; tcp connects in 1 ms; health no answer in 1000 ms;',
      '           view no answer in 1000 ms; canary off; application no answer in',
      '           1000 ms',
      expect.stringMatching(/^seen by {4}probe-b: fails/),
      expect.any(String),
      expect.any(String),
      'tolerance  probe-a: silence for 4s, 6s left',
      'tolerance  probe-b: silence for 4s, 6s left',
      'lists      10.0.0.1, 10.0.0.2, 10.0.0.3',
      'listed by  i-1, i-2',
      'AWS        EC2 running, Auto Scaling InService, load balancer healthy, agent',
      '           online',
      'blocked by no safety rule',
    ]);
  });
});

describe('quorate evict --dry-run', () => {
  it.each([
    ['i-3', 0, 'would be accepted\nto run it  npx --no-install quorate evict i-3 --fleet api'],
    ['i-1', 1, 'would be refused\nblocked by quorum protection (I3): eviction would break quorum'],
  ])('shows the response that a command to evict %s would get', async (id, code, words) => {
    const asked = await startFunctions(() => replyOf('explain', explain(SICK, id)));

    const { exit, out } = await quorate('evict', id, '--dry-run');

    expect(asked.map(({ event }) => event['kind'])).toEqual(['explain']);
    expect(exit).toBe(code);
    expect(out).toContain(`\ncommand    ${words}`);
  });
});

it("quorate evict --dry-run bypasses the fleet's rate limit, as the real command does", async () => {
  const kills = [1, 2, 9].map((seat) => ({ atMs: T0 - 1_000_000, seat, instanceId: 'i-old' }));
  const state = { ...healthy(), kills };
  const beyond = evaluateScene(hanging, { state, nowMs: T0 + 1_000 });
  await startFunctions(() => replyOf('explain', explain(beyond, 'i-3')));

  const { exit, out } = await quorate('evict', 'i-3', '--dry-run');

  expect([exit, out]).toEqual([0, expect.stringContaining('would be accepted')]);
});

describe('quorate probe', () => {
  it('shows the results of every prober', async () => {
    const inventory = inventoryOf([1, 2, 3].map((n) => instance(n)));
    const report = probeReport('api', SICK.observation, inventory, null);
    await startFunctions(() => replyOf('probe', report));

    const { exit, out } = await quorate('probe');

    expect(exit).toBe(1);
    expect(out).toContain('api  one round, 3 nodes\n\ni-1  10.0.0.1  works\n');
    expect(out).toContain('\ni-3  10.0.0.3  fails\n');
    expect(columnsOf(out)).toBeLessThanOrEqual(80);
  });
});

describe('a failed query', () => {
  const cases = {
    'the function is not there': [
      { status: 404, code: 'ResourceNotFoundException' },
      3,
      /^cannot tell: there is no function quorate-prod-query in this region; /,
    ],
    'the person may not': [
      { status: 403, code: 'AccessDeniedException' },
      3,
      /AWS denied lambda:InvokeFunction \(AccessDeniedException\)/,
    ],
    'the function broke': [{ fails: 'out of ideas' }, 3, /quorate-prod-query failed \(Unhandled\)/],
    'the function is of another version': [
      { returns: { ok: true, kind: 'plan', report: { hello: 1 } } },
      3,
      /unexpected response: does the deployed version differ/,
    ],
    'the store is down': [
      { returns: { ok: false, why: 'unknown', message: 'the state store cannot be used' } },
      3,
      'cannot tell: the state store cannot be used',
    ],
    'the fleet is not deployed': [
      { returns: { ok: false, why: 'wrong', message: 'there is no fleet api, only: web' } },
      2,
      'wrong: there is no fleet api, only: web',
    ],
    'the node is of another fleet': [
      { returns: { ok: false, why: 'refused', message: 'it is not in fleet api' } },
      1,
      'refused: it is not in fleet api',
    ],
  } as const;

  it.each(Object.entries(cases))('%s', async (_, [answer, exit, words]) => {
    await startFunctions(() => answer);

    const ran = await quorate('plan');
    const machine = await quorate('plan', '--json');

    expect([ran.exit, ran.out]).toEqual([exit, '']);
    expect(ran.error).toMatch(words);
    expect([machine.exit, JSON.parse(machine.out)]).toEqual([exit, expect.objectContaining({ ok: false })]);
  });

  it('run locally: a missing store is reported as unreachable', async () => {
    const { exit, error } = await quorate('plan', '--local', '--store', `file:${newFile()}`);

    expect([exit, error]).toEqual([3, expect.stringContaining('cannot tell: there is no file')]);
  });

  it('run locally: a corrupt row is reported and left unchanged', async () => {
    const store = await watched();
    const file = new DatabaseSync(store.slice('file:'.length));
    file.exec(`UPDATE fleets SET state = '{"schema":1,"nodes":'`);

    const ran = [
      await quorate('plan', '--local', '--store', store),
      await quorate('explain', '--local', '--store', store),
    ];

    const row = file.prepare('SELECT state FROM fleets').get();
    file.close();
    expect(ran).toEqual(
      ran.map(() => ({
        exit: 3,
        out: '',
        error: expect.stringMatching(/^cannot tell: the state of fleet "api" is not JSON: restore/),
      })),
    );
    expect(row).toEqual({ state: '{"schema":1,"nodes":' });
  });

  it('run locally: unresponsive AWS is reported, and nothing is written', async () => {
    await startFunctions(() => ({ status: 500, code: 'InternalFailure' }));
    const store = await watched();

    const { exit, out } = await quorate('plan', '--local', '--store', store);

    expect(exit).toBe(3);
    expect(out).toMatch(/^api {2}Unknown: /);
    expect(out).toContain('the inventory cannot be read');
  });
});

it.each([
  [0, 'quorate-prod-query has a reserved concurrency of 0'],
  [2, 'quorate-prod-query is throttled: try again'],
])('explains why Lambda throttles a function that reserves %i executions', async (reserved, words) => {
  await startFunctions(({ functionName }) =>
    functionName === ''
      ? { returns: { ReservedConcurrentExecutions: reserved } }
      : { status: 429, code: 'TooManyRequestsException' },
  );

  const { exit, error } = await quorate('explain');

  expect([exit, error]).toEqual([3, expect.stringContaining(words)]);
});
