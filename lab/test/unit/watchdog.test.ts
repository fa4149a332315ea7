import { expect, it, vi } from 'vitest';
import { readLabOptions, runOptionsOf } from '../../cli/options.ts';
import { killTimesIn, watchdogCommandOf } from '../../hosts/watchdog.ts';
import { describeMissing, missingWatchdog } from '../../setup/tools.ts';

const HEALTH = { address: '10.77.1.5', port: 8080, path: '/readyz' };

it('runs only on request', () => {
  const watchdogOf = (...flags: string[]) =>
    runOptionsOf('hung-member', readLabOptions(['hung-member', ...flags]), 0).watchdog;
  expect([watchdogOf('--recommended'), watchdogOf('--watchdog', 'own-keys')]).toEqual([undefined, 'own-keys']);
});

it.each([
  ['both', 'liveness,10.77.1.5,8080,/readyz,5,60 own-keys,127.0.0.1,9092,/own-keys,5,60'],
  ['quick', 'liveness,10.77.1.5,8080,/readyz,2,2'],
] as const)('gives the host the checks of %s', (name, checks) => {
  expect(watchdogCommandOf(name, HEALTH)).toBe(`exec watchdog ${checks}`);
});

it("finds the watchdog's kills in a host's log, and no other exit", () => {
  const log = [
    'watchdog: killed pid 31 at 1799129906000400 us: own-keys',
    'init: api-server.service (pid 31) ended with code 137: signal',
    'init: api-server.service (pid 412) ended with code 137: signal',
  ];
  expect(killTimesIn(log.join('\n'))).toEqual([1_799_129_906_000]);
});

it('says how to install a missing monit', () => {
  vi.stubEnv('PATH', '');
  const missing = missingWatchdog();
  vi.unstubAllEnvs();
  expect(describeMissing(missing)).toMatch(/^missing: monit, for the watchdog .*\nto install: .* monit/s);
});
