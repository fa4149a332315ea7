import { beforeAll, describe, expect, it, vi } from 'vitest';
import type { Affected, Incident } from '../../../src/core/model/stored/history.ts';
import { createFileStore } from '../../../src/system/file-store.ts';
import { NOW_MS, save, TWO_FLEETS, watched } from '../../support/cli/cli.ts';
import { useTranscript } from '../../support/cli/transcript.ts';

const { quorate, heading, transcript } = useTranscript();

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;

beforeAll(() => {
  vi.stubEnv('TZ', 'UTC');
});

const member = (more: Partial<Affected> = {}): Affected => ({
  instanceId: 'i-0a1b2c3d4e5f60002',
  condition: 'Zombie',
  because: 'does not answer, but is still a cluster member',
  sinceMs: NOW_MS - 14 * HOUR_MS,
  fate: 'evicted',
  fateAtMs: NOW_MS - 14 * HOUR_MS + 11_000,
  ...more,
});

const incident = (more: Partial<Incident> = {}): Incident => ({
  sinceMs: NOW_MS - 14 * HOUR_MS,
  endedMs: NOW_MS - 14 * HOUR_MS + 100_000,
  quietSinceMs: NOW_MS - 14 * HOUR_MS + 100_000,
  mode: 'act',
  cluster: 'Degraded',
  because: '2 of 3 members healthy (quorum: 2)',
  feltMs: 14_000,
  members: [member()],
  ...more,
});

const noted = async (where: string, fleet: string, ...incidents: readonly Incident[]) => {
  const store = createFileStore(where.slice('file:'.length));
  for (const each of incidents) await store.history?.note(fleet, each);
  store.close();
};

const summary = (mode: string) => ({
  atMs: NOW_MS - 2_000,
  mode,
  failover: 'tell',
  because: 'all member slots are filled',
  holds: [],
  suspects: [],
});

describe('quorate history', () => {
  it('lists each incident: time, duration, user impact, and who acted', async () => {
    const store = await watched();
    const ordered = member({
      instanceId: 'i-0a1b2c3d4e5f60001',
      condition: 'Healthy',
      because: 'responds and is a cluster member',
      askedBy: 'ana@desk: new kernel',
    });
    const later = { sinceMs: NOW_MS - 2 * HOUR_MS, endedMs: NOW_MS - HOUR_MS };
    await noted(
      store,
      'api',
      incident(),
      incident({ ...later, feltMs: 0, members: [ordered] }),
      incident({ sinceMs: NOW_MS - 3 * DAY_MS, endedMs: NOW_MS - 3 * DAY_MS + 1 }),
    );

    const { exit } = await quorate('history', '--store', store);

    expect(exit).toBe(0);
    await expect(transcript()).toMatchFileSnapshot('golden/history/incidents.txt');
  });

  it('begins with the causes, the recovery times and the session losses of the period', async () => {
    const store = await watched();
    const lasting = (hours: number, forS: number | null, more: Partial<Incident>): Incident => {
      const sinceMs = NOW_MS - hours * HOUR_MS;
      const endedMs = forS === null ? null : sinceMs + forS * 1_000;
      return incident({ sinceMs, endedMs, quietSinceMs: endedMs, data: 'kept', ...more });
    };
    const loss = { extent: 'some', percent: 33, detail: 'two members left', atMs: NOW_MS };
    await noted(
      store,
      'api',
      lasting(5, 200, { cluster: 'QuorumLost', loss }),
      lasting(4, 30, {}),
      lasting(3, 50, { data: 'unchecked' }),
      lasting(2, 70, { members: [], impacts: ['requests'] }),
      lasting(1, null, {}),
    );

    const text = (await quorate('history', '--store', store)).out;
    const json = (await quorate('history', '--json', '--store', store)).out;

    expect(text.split('\n\n')[0]).toMatchInlineSnapshot(`
      "api  5 incidents since 2026-11-22 12:00:00 UTC, requests affected for 70 s
      causes     member Zombie (3), cluster QuorumLost (1), requests are failing (1)
      recovery   median 60 s, longest 200 s, until all members were healthy
      sessions   lost in 1 incident (largest known loss: about 33 %); loss unknown in
                 1 incident"
    `);
    expect(JSON.parse(json)).toHaveProperty('summary', {
      causes: [
        { cause: 'member Zombie', incidents: 3 },
        { cause: 'cluster QuorumLost', incidents: 1 },
        { cause: 'requests are failing', incidents: 1 },
      ],
      medianRecoveryMs: 60_000,
      longestRecoveryMs: 200_000,
      sessionsLostIn: 1,
      sessionsUnknownIn: 1,
      largestLossPercent: 33,
    });
  });

  it('shows what version 0.6 stored, and dates no action that it did not date', async () => {
    const store = await watched();
    const { sinceMs } = member();
    const restarted = { fate: 'recovered', restart: 'rejoined' };
    const failing = { ...restarted, condition: 'Impaired', because: 'keeps failing its application check' };
    const healthy = { ...restarted, condition: 'Healthy', because: 'is a healthy cluster member' };
    const members = [
      member({ ...failing, instanceId: 'i-3', fateAtMs: sinceMs + 156_000 }),
      member({ ...failing, instanceId: 'i-2', fateAtMs: sinceMs + 217_000, askedBy: 'bob: later' }),
      member({ ...healthy, instanceId: 'i-1', fateAtMs: sinceMs + 37_000, askedBy: 'ana: flag' }),
    ];
    const failover = { path: 'move', to: 'green', because: 'QuorumLost: 1 of 3 members healthy', end: 'done' };
    const later = (hours: number, more: Partial<Incident>): Incident => {
      const endedMs = sinceMs + hours * HOUR_MS + 60_000;
      return incident({ sinceMs: sinceMs + hours * HOUR_MS, endedMs, members: [], ...more });
    };
    await noted(
      store,
      'api',
      later(0, { members, endedMs: sinceMs + 280_000 }),
      later(0.5, { failover, members: [member()] }),
      later(1, { failover: { ...failover, end: 'the standby did not start' } }),
      later(1.5, { failover: { ...failover, to: 'blue', because: 'aborted by bob: wrong AMI' } }),
    );

    await quorate('history', '--store', store);

    await expect(transcript()).toMatchFileSnapshot('golden/history/older.txt');
  });

  it('lists the actions of the history and of the row, and counts those that neither has', async () => {
    const target = 'i-0a1b2c3d4e5f60002';
    const kill = {
      number: 1,
      atMs: NOW_MS - HOUR_MS,
      action: 'kill',
      target,
      fence: 1,
      because: 'does not answer, but is still a cluster member',
      request: null,
      result: 'sent',
    };
    const request = { id: 'r', by: 'anastasia@build-runner-17', reason: 'new kernel' };
    const entries = [
      { ...kill, result: 'failed', detail: 'refused: late' },
      { ...kill, number: 5, fence: 2, action: 'terminate', request, result: 'done' },
    ];
    const where = await watched({ actionLog: { entries, count: 5, notified: 5, closed: 5 } });
    const store = createFileStore(where.slice('file:'.length));
    await store.history?.noteActions?.('api', [kill, { ...kill, number: 2, action: 'fence', result: 'done' }]);
    store.close();

    await quorate('history', '--store', where);

    await expect(transcript()).toMatchFileSnapshot('golden/history/actions.txt');
  });

  it('shows since when there has been no incident, or that this is unknown', async () => {
    const store = await watched();
    const left = await watched({}, { lastTickMs: NOW_MS - HOUR_MS });

    heading('a watched fleet');
    const { exit } = await quorate('history', '--since', '7d', '--store', store);
    heading('a fleet whose last tick was an hour ago');
    await quorate('history', '--store', left);

    expect(exit).toBe(0);
    await expect(transcript()).toMatchFileSnapshot('golden/history/no-incident.txt');
  });

  it('includes the ongoing incident as of the last tick', async () => {
    const open = { endedMs: null, quietSinceMs: null, sinceMs: NOW_MS - 60_000 };
    const unhealthy = member({ sinceMs: NOW_MS - 60_000, fate: 'sick', fateAtMs: NOW_MS - 60_000 });
    const now = incident({ ...open, feltMs: 60_000, members: [unhealthy], isLogged: true });
    const store = await watched({ incident: now });
    await noted(store, 'api', incident({ ...open, feltMs: 11_000, members: [] }));

    await quorate('history', '--store', store);

    await expect(transcript()).toMatchFileSnapshot('golden/history/ongoing.txt');
  });

  it('answers in JSON, of all fleets where none is named', async () => {
    const store = await watched();
    await save(store, 'web', {});
    await noted(store, 'api', incident());

    const one = await quorate('history', '--json', '--store', store);
    const all = await quorate('history', '--json', '--store', store, '--fleets', TWO_FLEETS);

    const api = {
      fleet: 'api',
      sinceMs: NOW_MS - DAY_MS,
      summary: {
        causes: [{ cause: 'member Zombie', incidents: 1 }],
        medianRecoveryMs: 100_000,
        longestRecoveryMs: 100_000,
        sessionsLostIn: 0,
        sessionsUnknownIn: 1,
        largestLossPercent: null,
      },
      incidents: [incident()],
      actions: [],
      omittedActions: 0,
      unwatchedSinceMs: null,
    };
    const none = { causes: [], medianRecoveryMs: null, longestRecoveryMs: null, sessionsUnknownIn: 0 };
    expect(JSON.parse(one.out)).toEqual(api);
    expect(JSON.parse(all.out)).toEqual({
      fleets: [api, { ...api, fleet: 'web', incidents: [], summary: { ...api.summary, ...none } }],
    });
  });

  it('refuses a --since that is no time, in the future, or too far back', async () => {
    for (const since of ['soon', '2027-01-01', '91d']) {
      expect((await quorate('history', '--since', since, '--store', await watched())).exit).toBe(2);
    }

    await expect(transcript()).toMatchFileSnapshot('golden/history/wrong-usage.txt');
  });

  it('does not take a fleet that was never watched for a quiet one', async () => {
    const store = await watched();

    const { exit, error } = await quorate('history', '--fleet', 'web', '--fleets', TWO_FLEETS, '--store', store);

    expect([exit, error]).toEqual([3, 'cannot tell: nothing is known: fleet web was never watched']);
  });
});

describe('the score of shadow mode', () => {
  const due = { dueAtMs: NOW_MS - 10 * DAY_MS };
  const incidents = [
    { fate: 'recovered', fateAtMs: due.dueAtMs + 60_000 },
    { fate: 'recovered', fateAtMs: due.dueAtMs + HOUR_MS },
    { fate: 'taken', fateAtMs: due.dueAtMs + 60_000 },
    { fate: 'sick', fateAtMs: due.dueAtMs },
    { fate: 'sick', fateAtMs: NOW_MS - 60_000, dueAtMs: NOW_MS - 60_000 },
  ].map((fate, n) =>
    incident({
      sinceMs: NOW_MS - (10 + n) * DAY_MS,
      endedMs: NOW_MS - (10 + n) * DAY_MS + HOUR_MS,
      mode: 'shadow',
      // A second member, whose eviction a safety rule would have blocked.
      members: [member({ ...due, ...fate }), member({ fate: 'recovered' })],
    }),
  );

  it('appears in status, with 30-day totals', async () => {
    const store = await watched({ summary: summary('shadow') });
    await noted(store, 'api', ...incidents);

    await quorate('status', '--store', store);
    await expect(transcript()).toMatchFileSnapshot('golden/status/shadow-score.txt');

    const json = await quorate('status', '--store', store, '--json');
    expect(JSON.parse(json.out)).toMatchObject({
      shadow: { recovered: 1, stayedSick: 2, replaced: 1, sickNow: 1 },
    });
  });

  it('is omitted in act mode', async () => {
    const store = await watched({ summary: summary('act') });
    await noted(store, 'api', ...incidents);

    const { out } = await quorate('status', '--store', store);

    expect(out).not.toContain('shadow');
  });
});
