import { afterEach, describe, expect, it, vi } from 'vitest';
import { readLabOptions, runOptionsOf } from '../../cli/options.ts';
import { createStartDelays } from '../../hosts/start-delays.ts';
import { PRODUCTION, QUICK } from '../../run/conditions.ts';

const runOf = (...flags: readonly string[]): ReturnType<typeof runOptionsOf> =>
  runOptionsOf('hung-member', readLabOptions(['hung-member', ...flags]), 0);

afterEach(() => void vi.restoreAllMocks());

describe('the options for production conditions', () => {
  it('leave the lab quick when they are absent', () => {
    expect(runOf()).not.toHaveProperty('conditions');
  });

  it('are all set by --production', () => {
    expect(runOf('--production').conditions).toEqual({
      instanceBootMs: 90_000,
      appStartMs: 15_000,
      deregistrationLagMs: 5_000,
      registrationLagMs: 5_000,
    });
  });

  it('replace one figure, with or without --production', () => {
    expect(runOf('--instance-boot', '0', '--production', '--registration-lag', '30').conditions).toEqual({
      ...PRODUCTION,
      instanceBootMs: 0,
      registrationLagMs: 30_000,
    });
    expect(runOf('--deregistration-lag', '2.5', '--app-start', '1').conditions).toEqual({
      ...QUICK,
      deregistrationLagMs: 2_500,
      appStartMs: 1_000,
    });
  });

  it('lengthen a run without Quorate by a boot, unless --cap is given', () => {
    expect(runOf('--controller', 'off', '--production').offCapMs).toBe(165_000);
    expect(runOf('--controller', 'off', '--production', '--cap', '20').offCapMs).toBe(20_000);
  });

  it.each(['-1', '', 'soon', '5s', '1e2', '90000'])('refuse "%s" as a usage error', (value) => {
    const written = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
    vi.spyOn(process, 'exit').mockImplementation((code) => {
      throw new Error(`exit ${code}`);
    });
    expect(() => runOf('--app-start', value)).toThrow('exit 2');
    expect(written.mock.calls.join()).toMatch(/--app-start.*Expected seconds from 0 to 900/);
  });
});

it('starts the first hosts at once, and boots an instance only after its launch', () => {
  const delaysOf = createStartDelays(PRODUCTION, 2);
  const first = { unitMs: 0, firstStartMs: 0, restartMs: 15_000 };
  const rebooted = { unitMs: 0, firstStartMs: 15_000, restartMs: 15_000 };
  const launched = { ...rebooted, unitMs: 90_000 };
  expect(['a', 'b', 'a', 'c', 'c'].map(delaysOf)).toEqual([first, first, rebooted, launched, rebooted]);
});
