/** When alerts are sent. The alerts, their messages and the generated reference all read this table. */

import { MEASURED_WITHIN_MS } from '../data/measurement.ts';
import { EXITS_WINDOW_MS } from '../diagnosis/exits.ts';
import { TRAFFIC_DUE_MS } from '../facts/serving.ts';
import { SOON_MS } from '../safety/names.ts';

const MINUTE_MS = 60_000;

/**
 * How long an impact must last before it is reported. The goal is to report every impact that a prober sees within 30
 * s, which leaves 10 s for the ticks before and after this delay.
 */
const CONFIRM_MS = 20_000;

export const ALERT_TIMES = {
  /** 5 % of the outage clock's window (9 s), less an allowance for the delay of the probes. */
  outageNotifyMs: 7_500,
  /** Half a minute, less the same allowance and a tick. An eviction ends an outage sooner than that. */
  outagePageMs: 26_000,
  /** An unconfirmed outage pages at this age. The rest of the minute allows for a kill that is under way. */
  unconfirmedPageMs: 50_000,
  impactNotifyMs: CONFIRM_MS,
  /** Slightly over the 20 s after which Quorate confirms the loss by default, so that the page says what follows. */
  quorumPageMs: CONFIRM_MS + 2_000,
  /** The inventory that shows a group without traffic may be 15 s old already. */
  unroutedPageMs: 8_000,
  /** Re-replication normally takes seconds. */
  backupsPageMs: 270_000,
  /** How long a member may be missing. One that is starting gets its startup grace, if that is longer. */
  missingPageMs: 600_000,
  /** A replacement that is only waiting for backups or for a peer has begun by then. */
  unreplacedMs: 60_000,
  /** How long an optional read may fail. Throttling normally ends within seconds. */
  unreadPageMs: 180_000,
  /** Blocks of a tick or two are normal, when an AWS call was throttled or a member missed a probe. */
  blockedPageMs: 10_000,
  /** The wait for a silent last copy pages sooner, because users are logged out when it ends. A peer's missed probe is over by then. */
  lastCopyPageMs: 3_000,
  /** A page waits this long for a new eviction, whose kill should end the outage, so that nobody is woken needlessly. */
  killWaitMs: 6_000,
  /** It waits this long for a degraded member's remedy: the drain, the deadline of the stop, and the kill after that. */
  remedyWaitMs: 25_000,
  /** An eviction that is due at the end of the grace has begun by then, even if it had to wait for another. */
  leftDownMs: 10_000,
  /** The period in which a member's silences count as repeated. */
  silencesWindowMs: 60_000,
  /** The period in which the exits of a fleet's processes count as repeated. */
  exitsWindowMs: 24 * 60 * MINUTE_MS,
  /** The interval between the pages of a problem that lasts. */
  repeatPageMs: 900_000,
  /** How long the fleet must have been healthy before the closing message. */
  closingMs: 10_000,
  /**
   * An incident ends once the fleet has been healthy for this long; a failure before then belongs to the same incident.
   * This also limits incidents to 288 a day.
   */
  incidentQuietMs: 300_000,
  repeatReminderMs: 240 * MINUTE_MS,
  quarantineReminderMs: 24 * 60 * MINUTE_MS,
  firstReminderMs: {
    paused: 30 * MINUTE_MS,
    retained: 15 * MINUTE_MS,
    suspended: 60 * MINUTE_MS,
    deployment: 15 * MINUTE_MS,
    limit: MINUTE_MS / 2,
  },
  // Earlier parts of the core use the remaining times too, so they declare them.
  blockedNotifyMs: SOON_MS,
  lossMeasuredMs: MEASURED_WITHIN_MS,
  noTrafficNotifyMs: TRAFFIC_DUE_MS,
  unconfirmedCrashLoopPageMs: EXITS_WINDOW_MS,
} as const;
