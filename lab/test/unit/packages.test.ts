import { describe, expect, it } from 'vitest';
import { readFleets } from '../../../src/config/read-fleets.ts';
import { DEFAULT_POLICY } from '../../../src/core/policy.ts';
import { tolerancesOf } from '../../measure/tolerances.ts';
import { PLAN } from '../../run/interfaces.ts';
import { fleetsFor } from '../../setup/packages.ts';

const PROFILES = ['careful', 'balanced', 'eager'] as const;

describe("the lab's fleets file", () => {
  it.each([
    ['5.7', '5.x'],
    ['2.6', '2.x'],
  ] as const)('declares line %s as %s, and is a valid fleets file', async (line, version) => {
    for (const profile of PROFILES) {
      const [fleet, ...others] = readFleets(await fleetsFor({ profile, line, hasStandby: false }), 'fleets.yml');
      expect(others).toEqual([]);
      expect(fleet).toMatchObject({ name: 'api', member: { version }, policy: { mode: 'act' } });
    }
  });

  it.each(PROFILES)('has the tolerances of the %s profile that runs are measured by', async (profile) => {
    const [fleet] = readFleets(await fleetsFor({ profile, line: '5.7', hasStandby: false }), 'fleets.yml');
    expect(fleet?.policy).toMatchObject({
      silenceToleranceMs: tolerancesOf(profile, 'silence').goalMs,
      faultToleranceMs: tolerancesOf(profile, 'fault').goalMs,
      partialStallToleranceMs: tolerancesOf(profile, 'partialStall').goalMs,
    });
  });
});

describe("the lab's fleets file for a fleet with a standby group", () => {
  it('names the standby group, and a listener that does not exist yet', async () => {
    const text = await fleetsFor({ profile: 'balanced', line: '5.7', hasStandby: true });
    const [fleet] = readFleets(text, 'fleets.yml');
    expect(fleet).toMatchObject({
      group: 'api-servers',
      member: { cluster: 'lab' },
      standby: { group: 'api-green', cluster: 'api-green' },
      routing: { arn: PLAN.listener, port: 80 },
      sessions: { maps: ['sessions'], vault: null },
    });
  });

  it('sets `prefer` only when a scenario asks for it', async () => {
    const wanted = { profile: 'balanced', line: '5.7', hasStandby: true } as const;
    const preferred = async (more: { readonly prefer?: 'data' }) =>
      readFleets(await fleetsFor({ ...wanted, ...more }), 'fleets.yml')[0]?.policy.prefer;
    expect(await preferred({})).toBe(DEFAULT_POLICY.prefer);
    expect(await preferred({ prefer: 'data' })).toBe('data');
  });

  it('shortens the stall time where a scenario asks for that', async () => {
    const of = { profile: 'balanced', line: '5.7', hasStandby: true, hasPager: true } as const;
    const [fleet] = readFleets(await fleetsFor({ ...of, stallFailoverS: 30 }), 'fleets.yml');
    expect(fleet?.policy.stallFailoverMs).toBe(30_000);
  });

  it('names the snapshot bucket when a scenario has one', async () => {
    const of = { profile: 'balanced', line: '5.7', hasStandby: true, hasVault: true } as const;
    const [fleet] = readFleets(await fleetsFor(of), 'fleets.yml');
    expect(fleet?.sessions?.vault).toMatchObject(PLAN.vault);
  });
});

describe('how long a fault must be tolerated', () => {
  it('depends on how unreliable the evidence is, and is zero when AWS reports the fault', () => {
    expect(tolerancesOf('balanced', 'either')).toEqual({ goalMs: 10_000, patienceMs: 5_000 });
    expect(tolerancesOf('balanced', 'notice')).toEqual({ goalMs: 5_000, patienceMs: 0 });
  });
});
