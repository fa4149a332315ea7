import { beforeAll, describe, expect, it, vi } from 'vitest';
import type { Affected, Incident } from '../../../src/core/model/stored/history.ts';
import { createFileStore } from '../../../src/system/file-store.ts';
import { NOW_MS, quorate, save, TWO_FLEETS, watched } from '../../support/cli/cli.ts';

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

    const { exit, out } = await quorate('history', '--store', store);

    expect(exit).toBe(0);
    expect(out.split('\n')).toEqual([
      'api  2 incidents since 2026-11-22 12:00:00 UTC, requests affected for 14s',
      '',
      '2026-11-22 22:00:00  lasted 1m 40s, requests affected for 14s',
      '                     i-0a1b2c3d4e5f60002 Zombie, does not answer, but is still a',
      '                     cluster member: evicted by Quorate after 11s',
      '',
      '2026-11-23 10:00:00  lasted 1h 00m, no request impact',
      '                     i-0a1b2c3d4e5f60001 Healthy, responds and is a cluster',
      '                     member: evicted after 11s, asked for by ana@desk: new',
      '                     kernel',
    ]);
  });

  it('shows since when there has been no incident, or that this is unknown', async () => {
    const store = await watched();
    const left = await watched({}, { lastTickMs: NOW_MS - HOUR_MS });

    const quiet = await quorate('history', '--since', '7d', '--store', store);
    const unwatched = await quorate('history', '--store', left);

    expect([quiet.exit, quiet.out]).toEqual([0, 'api  nothing happened since 2026-11-16 12:00:00 UTC']);
    expect(unwatched.out).toContain('not watched for 1h 00m: incidents in that time are unknown');
  });

  it('includes the ongoing incident as of the last tick', async () => {
    const open = { endedMs: null, quietSinceMs: null, sinceMs: NOW_MS - 60_000 };
    const unhealthy = member({ sinceMs: NOW_MS - 60_000, fate: 'sick', fateAtMs: NOW_MS - 60_000 });
    const now = incident({ ...open, feltMs: 60_000, members: [unhealthy] });
    const store = await watched({ incident: now });
    await noted(store, 'api', incident({ ...open, feltMs: 11_000, members: [] }));

    const { out } = await quorate('history', '--store', store);

    expect(out).toContain('ongoing, 1m 00s so far, requests affected for 1m 00s');
    expect(out).toContain('still unhealthy');
    expect(out).toContain('1 incident since');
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
      incidents: [incident()],
      unwatchedSinceMs: null,
    };
    expect(JSON.parse(one.out)).toEqual(api);
    expect(JSON.parse(all.out)).toEqual({
      fleets: [api, { ...api, fleet: 'web', incidents: [] }],
    });
  });

  it.each([
    ['soon', 2, '--since is 12h, 7d or a time'],
    ['2027-01-01', 2, '--since is 12h, 7d or a time'],
    ['91d', 2, '--since goes back 90 days at most'],
  ])('refuses --since %s in one sentence', async (since, code, words) => {
    const { exit, error } = await quorate('history', '--since', since, '--store', await watched());

    expect([exit, error.split('\n').length]).toEqual([code, 1]);
    expect(error).toContain(words);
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

    const { out } = await quorate('status', '--store', store);
    const json = await quorate('status', '--store', store, '--json');

    expect(out).toContain(
      [
        'shadow     in 30 days it would have evicted 5 members: 1 recovered unaided',
        '           within 10 min, 2 stayed unhealthy, 1 replaced by others, 1 unhealthy',
        '           now',
      ].join('\n'),
    );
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
