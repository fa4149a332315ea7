/** The set-ups of `--watchdog`, and the interface of the script that runs monit on a host (bin/watchdog). Pure. */

export const WATCHDOG_NAMES = ['liveness', 'own-keys', 'both', 'quick'] as const;
export type WatchdogName = (typeof WATCHDOG_NAMES)[number];

interface Check {
  readonly page: 'liveness' | 'own-keys';
  /** The check kills after this many failures among the last `cycles`. */
  readonly failures: number;
  readonly cycles: number;
}

/** An unanswered cycle takes 2 s, a timeout and a sleep of 1 s each. So this is 10 s of silence within about a minute. */
const TEN_SECONDS = { failures: 5, cycles: 60 } as const;

const CHECKS: Readonly<Record<WatchdogName, readonly Check[]>> = {
  liveness: [{ page: 'liveness', ...TEN_SECONDS }],
  'own-keys': [{ page: 'own-keys', ...TEN_SECONDS }],
  both: [
    { page: 'liveness', ...TEN_SECONDS },
    { page: 'own-keys', ...TEN_SECONDS },
  ],
  // Two timeouts in a row take 3 s, like the tolerance of the profile `fast`.
  quick: [{ page: 'liveness', failures: 2, cycles: 2 }],
};

export interface Page {
  readonly address: string;
  readonly port: number;
  readonly path: string;
}

/** OwnKeysPage.java serves it. */
const OWN_KEYS: Page = { address: '127.0.0.1', port: 9092, path: '/own-keys' };

/**
 * @param health the application's health page on the host
 * @returns the command that guards the host's member until the host is off
 */
export const watchdogCommandOf = (name: WatchdogName, health: Page): string => {
  const checks = CHECKS[name].map(({ page, failures, cycles }) => {
    const { address, port, path } = page === 'liveness' ? health : OWN_KEYS;
    return [page, address, port, path, failures, cycles].join(',');
  });
  return `exec watchdog ${checks.join(' ')}`;
};

/** @returns when the watchdog killed a process, in ms since the epoch, according to a host's log */
export const killTimesIn = (log: string): readonly number[] =>
  [...log.matchAll(/watchdog: killed pid \d+ at (\d+) us/g)].map(([, us]) => Math.round(Number(us) / 1_000));
