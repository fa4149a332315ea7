import { DatabaseSync } from 'node:sqlite';
import { beforeEach, describe, expect, it } from 'vitest';
import type { Eviction } from '../../../src/core/model/stored/eviction.ts';
import { NOW_MS, newFile, save, TWO_FLEETS, watched } from '../../support/cli/cli.ts';
import { startFunctions } from '../../support/cli/functions.ts';
import { useTranscript } from '../../support/cli/transcript.ts';

const { quorate, heading, transcript } = useTranscript();

// A command without a local store asks AWS for the account before it finds a mistake in its options.
beforeEach(async () => {
  await startFunctions(() => ({ fails: 'no call is expected' }));
});

const VICTIM = 'i-0a1b2c3d4e5f60002';
const NO_FORECAST = expect.stringMatching(/^no forecast of memory for any member/);

const EVICTION: Eviction = {
  fence: 7,
  instanceId: VICTIM,
  address: '10.77.2.4',
  condition: 'Zombie',
  failingSinceMs: NOW_MS - 12_000,
  startedAtMs: NOW_MS - 4_000,
  confirmedAtMs: NOW_MS - 4_000,
  evictedAtMs: null,
  begunBy: 'tolerance',
  orderId: null,
  rungs: [
    {
      rung: 'deregister',
      startedAtMs: NOW_MS - 4_000,
      deadlineMs: NOW_MS,
      outcome: 'skipped',
      detail: 'the last target that serves',
      commandId: null,
    },
    {
      rung: 'kill',
      startedAtMs: NOW_MS - 3_000,
      deadlineMs: NOW_MS + 3_000,
      outcome: 'pending',
      detail: `sent\u001b[31m ${'x'.repeat(200)}`,
      commandId: 'c-1',
    },
  ],
};

/** The store's path is left out, because it is never broken and its length depends on the machine. */
const columnsOf = (out: string): number =>
  Math.max(
    ...out
      .replaceAll(/file:\S+/g, 'file:')
      .split('\n')
      .map((line) => line.length),
  );

describe('quorate status', () => {
  it('shows a healthy fleet', async () => {
    const { exit } = await quorate('status', '--store', await watched());

    expect(exit).toBe(0);
    await expect(transcript()).toMatchFileSnapshot('golden/status/healthy.txt');
  });

  it('shows what is in flight, in 80 columns and without control characters', async () => {
    const store = await watched({ evictions: [EVICTION] }, { cluster: 'Degraded' });

    const { exit, out } = await quorate('status', '--store', store);

    expect(exit).toBe(1);
    await expect(transcript()).toMatchFileSnapshot('golden/status/eviction.txt');
    expect(columnsOf(out)).toBeLessThanOrEqual(80);
    expect(out.split('').filter((char) => char < ' ' && char !== '\n')).toEqual([]);
  });

  it('shows operator commands, graceful replacements, and fences on other hosts', async () => {
    const store = await watched({
      orders: [
        {
          id: 'r-1',
          kind: 'replace',
          instanceId: VICTIM,
          by: 'ops@desk',
          status: 'accepted',
          detail: 'replace begun',
          atMs: NOW_MS - 65_000,
        },
      ],
      retirement: {
        fence: 8,
        instanceId: VICTIM,
        address: '10.77.2.4',
        because: 'asked for by ops@desk: old',
        orderId: 'r-1',
        startedAtMs: NOW_MS - 60_000,
        desired: 2,
        veterans: [],
        phase: 'spare',
        phaseSinceMs: NOW_MS - 60_000,
        isAsked: true,
        commandId: null,
      },
      fences: [
        {
          fence: 7,
          instanceId: 'i-0a1b2c3d4e5f60003',
          address: '10.77.3.4',
          isMaster: false,
          untilMs: NOW_MS + 60_000,
          hosts: [
            {
              instanceId: 'i-0a1b2c3d4e5f60001',
              wanted: 'lift',
              status: 'asked',
              askedAtMs: NOW_MS,
              commandId: 'c-1',
              detail: '',
            },
          ],
        },
      ],
    });

    const { exit } = await quorate('status', '--store', store);

    expect(exit).toBe(1);
    await expect(transcript()).toMatchFileSnapshot('golden/status/graceful-replacement.txt');
  });

  it('reports canaries that have no connection', async () => {
    const store = await watched({}, { muteSinceMs: NOW_MS - 92_000 });

    const { exit, out } = await quorate('status', '--store', store);

    expect(exit).toBe(0);
    await expect(transcript()).toMatchFileSnapshot('golden/status/canary-without-connection.txt');
    expect(columnsOf(out)).toBeLessThanOrEqual(80);
    const machine = await quorate('status', '--store', store, '--json');
    expect(JSON.parse(machine.out)).toMatchObject({
      caveats: [expect.stringMatching(/^stuck members cannot be detected: /), NO_FORECAST],
    });
  });

  it.each([
    [2_000, 'api  Degraded for 6 s, mode act', 'users      the load balancer has had no target for 4 s', undefined],
    [11_000, 'api  Degraded for 4 s, mode act, as of 11 s ago', 'users      as of 11 s ago, the load', 11_000],
  ])('states a tick of %i ms ago as the present only if it is current', async (ageMs, head, users, agoMs) => {
    const atMs = NOW_MS - ageMs;
    const sinceMs = atMs - 4_000;
    const signs = [{ kind: 'noTarget', instanceIds: [], count: 0, of: 3, sinceMs }];
    const outage = { sinceMs, seenAtMs: atMs, signs, affected: [] };
    const summary = { atMs, mode: 'act', failover: 'tell', because: 'no target', holds: [], suspects: [], outage };
    const store = await watched({ summary }, { cluster: 'Degraded', clusterSinceMs: sinceMs, lastTickMs: atMs });

    const lines = (await quorate('status', '--store', store)).out.split('\n');
    const { briefing } = JSON.parse((await quorate('status', '--store', store, '--json')).out);

    expect(lines[0]).toBe(head);
    expect(lines).toContainEqual(expect.stringContaining(users));
    expect([briefing.users.state, briefing.users.agoMs]).toEqual(['failing', agoMs]);
  });

  it('answers in JSON', async () => {
    const store = await watched({ evictions: [EVICTION] }, { cluster: 'Degraded' });

    const { exit, out } = await quorate('status', '--store', store, '--json');

    expect(exit).toBe(1);
    expect(JSON.parse(out)).toMatchObject({
      fleet: 'api',
      verdict: 'unhealthy',
      isStale: false,
      cluster: { condition: 'Degraded', sinceMs: NOW_MS - 7_200_000 },
      nodes: [
        { instanceId: 'i-0a1b2c3d4e5f60001', address: '10.77.1.4', condition: 'Healthy' },
        { instanceId: VICTIM },
      ],
      evictions: [{ fence: 7, instanceId: VICTIM }],
      pause: null,
      lease: { holder: 'invocation-1' },
      caveats: [NO_FORECAST],
    });
  });
});

describe('quorate status of several fleets', () => {
  it('prints a line per fleet, the worst first, and exits with the worst code', async () => {
    const summary = {
      atMs: NOW_MS - 2_000,
      mode: 'act',
      failover: 'tell',
      because: '1 of 3 members healthy (quorum: 2)',
      holds: [],
      suspects: [],
    };
    const store = await watched();
    await save(store, 'web', { summary }, { cluster: 'QuorumLost' });

    const { exit, out } = await quorate('status', '--store', store, '--fleets', TWO_FLEETS);
    const json = await quorate('status', '--store', store, '--fleets', TWO_FLEETS, '--json');

    expect([exit, out.split('\n')]).toEqual([
      1,
      ['web  QuorumLost for 2 h, mode act: quorum lost; monitoring', 'api  Healthy for 2 h: monitoring'],
    ]);
    expect([json.exit, JSON.parse(json.out)]).toMatchObject([
      1,
      { verdict: 'unhealthy', fleets: [{ fleet: 'web' }, { fleet: 'api', verdict: 'fine' }] },
    ]);
  });

  it('does not repeat the assessment of an earlier tick', async () => {
    const holds = [{ rail: 'I5', instanceId: null, reason: 'in shadow mode', untilMs: null }];
    const told = { mode: 'shadow', failover: 'tell', because: 'old', holds, suspects: [] };
    const store = await watched({ summary: { atMs: NOW_MS - 60_000, ...told } });

    expect((await quorate('status', '--store', store)).out).not.toMatch(/shadow|old/);
  });

  it('lists a fleet whose row cannot be read with the others', async () => {
    const store = await watched();
    await save(store, 'web', {});
    const file = new DatabaseSync(store.slice('file:'.length));
    file.exec(`UPDATE fleets SET state = '{' WHERE fleet = 'web'`);
    file.close();

    const { exit } = await quorate('status', '--store', store, '--fleets', TWO_FLEETS);

    expect(exit).toBe(3);
    await expect(transcript()).toMatchFileSnapshot('golden/status/unreadable-row.txt');
  });
});

describe('quorate status is inconclusive', () => {
  it('when the last tick is old', async () => {
    const { exit } = await quorate('status', '--store', await watched({}, { lastTickMs: NOW_MS - 300_000 }));

    expect(exit).toBe(3);
    await expect(transcript()).toMatchFileSnapshot('golden/status/out-of-date.txt');
  });

  it.each([
    ['the fleet is not watched', NOW_MS - 300_000],
    ['the cluster has not been evaluated', NOW_MS - 2_000],
  ])('with --wait, when %s', async (words, lastTickMs) => {
    const { exit, out } = await quorate('status', '--wait', '0s', '--store', await watched({}, { lastTickMs }));

    expect([exit, out.replaceAll('\n', ' ')]).toEqual([3, expect.stringMatching(`^api  Cannot tell.*: ${words}$`)]);
  });

  it.each(['Blind', 'Unknown'] as const)('when the cluster is %s', async (cluster) => {
    const { exit } = await quorate('status', '--store', await watched({}, { cluster }));

    expect(exit).toBe(3);
  });

  it('when the fleet has not been watched yet', async () => {
    const { exit, out } = await quorate('status', '--store', await watched(), '--fleets', TWO_FLEETS, '--fleet', 'web');

    expect([exit, out.split('\n')[0]]).toEqual([3, 'fleet web has not been watched yet']);
  });

  it('when the store is unreachable, also in JSON, and creates no file', async () => {
    const store = `file:${newFile()}`;
    const plain = await quorate('status', '--store', store);
    const json = await quorate('status', '--store', store, '--json');

    expect([plain.exit, json.exit]).toEqual([3, 3]);
    expect(plain.error).toBe(`cannot tell: there is no file ${store.slice(5)}`);
    expect(JSON.parse(json.out)).toMatchObject({ fleet: 'api', verdict: 'unknown' });
  });
});

describe('wrong usage', () => {
  const table: Readonly<Record<string, readonly string[]>> = {
    'an unknown command': ['stauts'],
    'an unknown option': ['status', '--colour'],
    'a store of an unknown kind': ['status', '--store', 'redis:x'],
    'a fleet that is not in the file': ['status', '--fleets', TWO_FLEETS, '--fleet', 'wbe'],
    'no fleet named where there are two': ['plan', '--fleets', TWO_FLEETS],
    'a wait for no duration': ['status', '--wait', 'ever'],
    'a wait for two fleets': ['status', '--wait', '--fleets', TWO_FLEETS],
    'a restart of nothing': ['restart', '--reason', 'why'],
    'a restart of one and all': ['restart', VICTIM, '--all', '--reason', 'why'],
    'a loop that nobody runs': ['restart', '--all', '--no-wait', '--reason', 'why'],
    'a pause for no duration': ['pause', '--for', 'ever'],
  };

  it('exits with 2, and explains the mistake on stderr', async () => {
    for (const [name, args] of Object.entries(table)) {
      heading(name);
      expect(await quorate(...args)).toMatchObject({ exit: 2, out: '' });
    }

    await expect(transcript()).toMatchFileSnapshot('golden/status/wrong-usage.txt');
  });

  it('help is not a usage error', async () => {
    const { exit, out } = await quorate('--help');

    expect(exit).toBe(0);
    expect(out).toContain('Exit codes: 0 fine, 1 unhealthy or refused, 2 wrong usage');
  });
});

describe('an invalid fleets file', () => {
  const commands = [
    ['status'],
    ['plan'],
    ['failover', '--dry-run'],
    ['watch'],
    ['evict', 'i-0a1b2c3d4e5f60002', '--reason', 'why', '--yes'],
  ];

  it.each(commands)('is reported in JSON by %s, with file, line and field', async (...args) => {
    const file = newFile('fleets:\n  api: { group: api, networks: [10.77.0.0/16], mode: acts }\n');

    const { exit, out, error } = await quorate(...args, '--fleets', file, '--json');

    expect([exit, error]).toEqual([2, '']);
    const answer = JSON.parse(out) as Readonly<Record<string, unknown>>;
    expect(answer).toMatchObject({ ok: false, why: 'wrong' });
    expect(answer['problems']).toContainEqual({
      file,
      line: 2,
      path: 'fleets.api.mode',
      message: 'found "acts"; allowed: shadow, act (did you mean act?)',
    });
  });

  it('is reported in JSON by pause, if the mistake hides the deployment', async () => {
    const file = newFile(
      'deploy: { stage: a b }\nfleets:\n  api: { group: api, networks: [10.77.0.0/16], member: {} }\n',
    );

    const { exit, out, error } = await quorate('pause', '--fleets', file, '--json');

    expect([exit, error]).toEqual([2, '']);
    expect(JSON.parse(out)).toMatchObject({
      ok: false,
      why: 'wrong',
      problems: [{ file, line: 1, path: 'deploy.stage' }, { path: null }],
    });
  });

  it('that is missing is reported as a problem of the whole file', async () => {
    const { exit, out } = await quorate('status', '--fleets', 'none.yml', '--json');

    expect([exit, JSON.parse(out)]).toMatchObject([2, { problems: [{ file: 'none.yml', line: null, path: null }] }]);
  });

  it.each([
    [['status', '--fleet', 'wbe'], 'has no fleet wbe, only: api'],
    [['status', '--store', 'redis:x'], '--store is file:PATH or dynamodb:TABLE, not redis:x'],
  ])('is reported like other usage errors: %s', async (args, words) => {
    const { exit, out, error } = await quorate(...args, '--json');

    expect([exit, error]).toEqual([2, '']);
    expect(JSON.parse(out)).toMatchObject({
      why: 'wrong',
      message: expect.stringContaining(words),
    });
  });
});
