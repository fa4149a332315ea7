/** Tests what doctor says about snapshots that cannot be restored, and about data that would keep the old group. */
import { expect, it } from 'vitest';
import { checkSessions } from '../../../src/doctor/capabilities/sessions.ts';
import type { CheckContext } from '../../../src/doctor/context.ts';
import { T0 } from '../../support/core/observations.ts';

const OK = { ok: true };

it.each([
  ['a fresh snapshot', 'act', OK, {}, 'ok'],
  ['a key that does not decrypt', 'act', { ok: false, error: 'kms:Decrypt' }, {}, 'failed'],
  ['a write that fails', 'act', OK, { error: 'KMS.DisabledException' }, 'failed'],
  ['an expired snapshot', 'act', OK, { takenAtMs: T0 - 61_000 }, 'failed'],
  ['no snapshot', 'act', undefined, { takenAtMs: null }, 'not-checked'],
  ['no snapshot in shadow mode', 'shadow', undefined, { takenAtMs: null }, 'shadow'],
])('%s', async (...[, mode, restore, report, expected]) => {
  const value = { row: OK, bucket: OK, restore, maps: { ok: false } };
  const checks = await checkSessions({
    fleet: { policy: { mode, vault: { maxAgeMs: 60_000 } } },
    row: { state: { vault: { word: { takenAtMs: T0, error: null, ...report } } } },
    deps: { clock: { nowMs: () => T0 }, checkReplication: async () => ({ ok: true, value }) },
    members: [],
  } as unknown as CheckContext);
  const check = checks.find(({ id }) => id === 'restore' || id === 'snapshot');

  expect(check?.kind === 'shadow' ? 'shadow' : check?.status).toBe(expected);
});

it.each([
  ['a queue with entries', { kind: 'queue', size: 4 }, [expect.stringContaining('queue "orders" (4 entries)')]],
  ['a map of unknown size', { size: null }, [expect.stringContaining('"orders" (size unknown)')]],
  ['no empty map', { size: 0 }, []],
  ['no discarded map', { size: 4, isDiscarded: true }, []],
])('a warning names %s', async (_, orders, expected) => {
  const maps = { ok: true, value: [{ name: 'orders', isNamed: false, ...orders }] };
  const checks = await checkSessions({
    fleet: { policy: { mode: 'act' } },
    row: {},
    deps: { checkReplication: async () => ({ ok: true, value: { row: OK, maps } }) },
    members: [],
  } as unknown as CheckContext);

  expect(
    checks.filter(({ id }) => id === 'unnamed-maps').map((each) => JSON.stringify(each).replaceAll('\\', '')),
  ).toEqual(expected);
});
