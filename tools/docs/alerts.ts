/** When each alert is sent. The rows are the core's alerts, and the times come from its table. */

import { NOTIFY_SHARE, PAGE_SHARE } from '../../src/core/alerting/balancer-counts.ts';
import type { Section } from '../../src/core/alerting/problem.ts';
import { CRASHES_MIN } from '../../src/core/alerting/repeated-exits.ts';
import { SILENCES_MIN } from '../../src/core/alerting/repeated-silences.ts';
import { ALERT_TIMES } from '../../src/core/alerting/times.ts';
import { page, table } from './markdown.ts';

const MINUTE_MS = 60_000;

const time = (ms: number): string => (ms >= 2 * MINUTE_MS ? `${ms / MINUTE_MS} min` : `${ms / 1_000} s`);
const after = (ms: number): string => `After ${time(ms)}`;
const share = (part: number): string => `Over ${100 * part} % of requests`;
const reminder = (topic: keyof typeof ALERT_TIMES.firstReminderMs): string => time(ALERT_TIMES.firstReminderMs[topic]);

type Times = readonly [notification: string, page: string, isRepeated?: true];

const atOnce: Times = ['', 'At once'];
const quorum: Times = ['', `${after(ALERT_TIMES.quorumPageMs)}, or when a failover starts`, true];
const outage: Times = [after(ALERT_TIMES.outageNotifyMs), after(ALERT_TIMES.outagePageMs), true];
const unrouted: Times = ['', after(ALERT_TIMES.unroutedPageMs), true];

const TIMES: Readonly<Record<Section, Times>> = {
  'split-brain': quorum,
  'quorum-lost': quorum,
  'stalled-cluster': quorum,
  'dropped-members': quorum,
  'majority-is-restarted': quorum,
  'unhealthy-member': outage,
  'degraded-member': [
    after(ALERT_TIMES.outageNotifyMs),
    `${after(ALERT_TIMES.outagePageMs)}, and up to ${time(ALERT_TIMES.remedyWaitMs)} later during its remedy. ${after(ALERT_TIMES.blockedPageMs)}, if that is blocked`,
    true,
  ],
  'application-check-fails': ['When its budget is spent', ''],
  'capacity-is-short': ['At once', ''],
  'planned-stops': ['At once', ''],
  'requests-are-failing': outage,
  'targets-unreachable': outage,
  'network-cut': outage,
  'load-balancer-errors': [
    `${share(NOTIFY_SHARE)}, [for some minutes](notifications.md#failures-that-only-the-load-balancer-sees)`,
    share(PAGE_SHARE),
    true,
  ],
  'health-checks-resumed': atOnce,
  'no-listener': unrouted,
  'no-targets': unrouted,
  'member-gets-no-traffic': [
    `${after(ALERT_TIMES.noTrafficNotifyMs)}, in an incident`,
    `${after(ALERT_TIMES.missingPageMs)}, if it began in an incident or a launch hook holds the instance`,
  ],
  'reads-fail': ['', after(ALERT_TIMES.unreadPageMs)],
  'backups-not-in-sync': ['', after(ALERT_TIMES.backupsPageMs), true],
  'missing-members': [
    'When a startup grace ends',
    `${after(ALERT_TIMES.missingPageMs)}, or a longer startup grace. Without quorum, as for quorum lost`,
  ],
  'member-is-down': ['', 'When its startup grace ends'],
  'crash-loop': ['If unconfirmed', `At once; if unconfirmed, after ${time(ALERT_TIMES.unconfirmedCrashLoopPageMs)}`],
  'slow-starts': atOnce,
  'member-runs-alone': ['At once', 'If it has served users'],
  'running-out-of-memory': ['For one member', 'For most members'],
  'repeated-silences': [`${SILENCES_MIN} within ${time(ALERT_TIMES.silencesWindowMs)}, outside an incident`, ''],
  'repeated-exits': [`${CRASHES_MIN} within a day, outside an incident`, ''],
  'slow-members': ['At once', ''],
  'members-are-leaving-together': atOnce,
  'members-leave-without-a-backup': atOnce,
  'terminations-outrun-new-members': atOnce,
  'instance-refresh-halted': ['', 'At once', true],
  'large-refresh-batches': ['At once', ''],
  'failover-failed': atOnce,
  quarantine: ['A daily reminder', 'When it needs a decision, or something has broken it'],
  'sessions-lost': [
    '',
    `Once it is [measured](notifications.md#session-loss), which takes at most ${time(ALERT_TIMES.lossMeasuredMs)}`,
  ],
  'unverified-copy': atOnce,
  'blocked-actions': [
    after(ALERT_TIMES.blockedNotifyMs),
    `${after(ALERT_TIMES.blockedPageMs)}, if users or data are affected. ${after(ALERT_TIMES.lastCopyPageMs)} for a silent last copy`,
    true,
  ],
  'progress-messages': ['At once', ''],
  'rate-limit-is-spent': [`Once, after ${reminder('limit')}`, ''],
  reminders: [
    `Pause without an expiry, in act mode: ${reminder('paused')}; old group: ${reminder('retained')}; suspension: ${reminder('suspended')}; deployment: ${reminder('deployment')}`,
    '',
  ],
  blind: [after(ALERT_TIMES.impactNotifyMs), 'From the alarm'],
};

export const alertsReference = (): string =>
  page('Alert times', 'src/core/alerting', [
    'Each time counts from when Quorate sees the problem. Outages count on the [outage clock](notifications.md#the-outage-clock). During an outage, [only worse news pages again](notifications.md#what-notifies-and-what-pages). Shadow mode and a pause [suppress some alerts](notifications.md).',
    table(
      ['Alert', 'Notification', 'Page', `Repeats every ${time(ALERT_TIMES.repeatPageMs)}`],
      Object.entries(TIMES).map(([section, [notification, paged, isRepeated]]) => [
        `[${section.replaceAll('-', ' ')}](runbook.md#${section})`,
        notification,
        paged,
        isRepeated ? 'Yes' : '',
      ]),
    ),
    table(
      ['Case', 'Time'],
      [
        ['Only one prober sees an outage or a loss of quorum', `Pages after ${time(ALERT_TIMES.unconfirmedPageMs)}`],
        [
          'The application fails on several members, without an outage',
          `Notifies after ${time(ALERT_TIMES.impactNotifyMs)}`,
        ],
        ['An eviction has just begun', `An outage pages up to ${time(ALERT_TIMES.killWaitMs)} later`],
        [
          `A block expires within ${time(ALERT_TIMES.blockedNotifyMs)}, or is the restart grace`,
          'No alert of its own, except for a silent last copy',
        ],
        ['A Network or Classic Load Balancer', '[Some alerts are missing](deploy.md#compatibility)'],
        ['A group fails to start from size 0', 'Pages repeatedly'],
        [
          'A reminder',
          `Repeats every ${ALERT_TIMES.repeatReminderMs / MINUTE_MS / 60} hours; for repeated exits, once a day`,
        ],
      ],
    ),
  ]);
