/** The local watchdogs that infra/host/watchdogs.sh reports, in the words that both doctor and the audit use. */

type HostSettings = Readonly<Record<string, string>>;

export interface Watchdog {
  /** The id in the JSON of doctor and of the audit. */
  readonly id: string;
  /** The name of the line that the host prints. */
  readonly setting: string;
  readonly found: string;
  readonly risk: string;
  readonly remedy: string;
}

const RISK = 'can kill all members at once when they pause or stall together, and Quorate cannot prevent that';

/** Each remedy waits for act mode, because until then the watchdog may be all that ends a hang. */
export const WATCHDOGS: readonly Watchdog[] = [
  {
    id: 'watchdog-monit',
    setting: 'monit',
    found: 'monit is running',
    risk: `If it restarts an unresponsive member, it ${RISK}`,
    remedy: "with Quorate in act mode, let monit's checks of the member only alert",
  },
  {
    id: 'watchdog-unit',
    setting: 'WatchdogSec',
    found: "the member's unit has WatchdogSec",
    risk: `This watchdog ${RISK}`,
    remedy: 'with Quorate in act mode, remove WatchdogSec from the unit, and restart the members one at a time',
  },
];

export const watchdogsOn = (settings: HostSettings): readonly Watchdog[] =>
  WATCHDOGS.filter(({ setting }) => settings[setting] === 'yes');

/** Whether the host has answered for every watchdog. */
export const areWatchdogsRead = (settings: HostSettings): boolean =>
  WATCHDOGS.every(({ setting }) => settings[setting] === 'yes' || settings[setting] === 'no');

export const WATCHDOGS_UNREAD_REASON = 'systemd did not report WatchdogSec';
