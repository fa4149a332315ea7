import { expect, it } from 'vitest';
import type { Fleet } from '../../../src/config/fleet.ts';
import { DEFAULT_POLICY, type Policy } from '../../../src/core/policy.ts';
import { checkSessionSize } from '../../../src/doctor/fleet/session-size.ts';

const vault = { everyMs: 300_000, maxAgeMs: 3_600_000 };

interface Settings extends Partial<Policy> {
  readonly entriesPerS?: number;
  readonly entryBytes?: number;
}

const checksOf = (size: number | null, { entriesPerS = 15_000, entryBytes = 500, ...policy }: Settings = {}) => {
  const fleet = { policy: { ...DEFAULT_POLICY, ...policy }, sessions: { entriesPerS } } as Fleet;
  const maps = [
    { name: 'sessions', size, isNamed: true },
    { name: 'cache', size: 50_000_000, isNamed: false },
  ];
  const reached = { row: { ok: true }, member: { ok: true }, bucket: null } as const;
  return checkSessionSize(fleet, { ...reached, maps: { ok: true, value: maps }, bytes: (size ?? 0) * entryBytes });
};

it('states the durations of a fleet that fits, and the longest wait', () => {
  expect(checksOf(500_000, { entriesPerS: 4_000, vault })).toEqual([
    {
      id: 'size',
      status: 'ok',
      detail:
        'copying 500,000 entries (250 MB) takes about 2 min, a snapshot restore about 2 min; after a loss of quorum, users wait for the copy for at most 15 min',
    },
  ]);
});

it.each([
  {
    name: 'a rate limit that is too low for the copy',
    checks: checksOf(500_000, { entriesPerS: 500 }),
    detail: /^the copy takes about 17 min, but .* after 15 min/,
    fix: /^raise sessions.entriesPerS to 900, or raise policy.copyDeadline to 25m,/,
  },
  {
    name: 'more bytes than any rate copies in time',
    checks: checksOf(1_000_000, { entryBytes: 500_000 }),
    detail: /^the copy/,
    fix: /^raise policy.copyDeadline/,
  },
  {
    name: 'a rate limit that is too low for a snapshot',
    checks: checksOf(500_000, { entriesPerS: 800, vault }),
    detail: /^a snapshot takes about 10 min, but is abandoned after 9 min$/,
    fix: /^raise sessions.entriesPerS to 1400,/,
  },
  {
    name: 'a restore that its check makes late',
    checks: checksOf(500_000, { entriesPerS: 5_000, entryBytes: 4_000, copyDeadlineMs: 120_000, vault }),
    detail: /^a restore takes about 2 min/,
    fix: /policy.copyDeadline to 4m/,
  },
  {
    name: 'more entries than the function holds',
    checks: checksOf(12_000_000),
    detail: /at most 11,000,000 can be copied/,
    fix: /sessions.maps/,
  },
])('fails for $name, and names the setting', ({ checks, detail, fix }) => {
  expect(checks).toMatchObject([
    { status: 'failed', detail: expect.stringMatching(detail), fix: expect.stringMatching(fix) },
  ]);
});

it('does not pass a map of unknown size', () => {
  expect(checksOf(null)).toMatchObject([{ status: 'not-checked' }]);
});
