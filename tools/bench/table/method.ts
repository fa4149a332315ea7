/** States how the comparison tables are measured. Pure. */
import { RECOMMENDED, TUNING } from '../../../lab/hosts/tuning.ts';
import { PRODUCTION } from '../../../lab/run/conditions.ts';
import { table } from '../figures.ts';
import {
  ALL_ROWS,
  DEFAULT_HEARTBEAT_S,
  DEFAULTS,
  PAUSE_DEVIATION_MAX,
  ROWS,
  type Row,
  rowOf,
  SET_UP,
  SETTLE_S,
  TUNED,
  WATCH_S,
  WATCHDOG,
} from './layout.ts';

const similarFaultsOf = ({ resembles = [] }: Row): string =>
  resembles.map((scenario) => rowOf(scenario)?.fault).join(', ');

const lastingFaults = (endWithProcess: boolean): string =>
  ROWS.filter(({ isLasting, endsWithProcess = false }) => isLasting && endsWithProcess === endWithProcess)
    .map(({ fault }) => `"${fault}"`)
    .join(' and ');

export const METHOD: readonly string[] = [
  '## Method',
  '',
  `\`npm run bench -- --section table\` ends a run ${SETTLE_S} s after recovery. While requests fail, or a dropped member responds and could merge, it continues for up to ${WATCH_S} s.`,
  `A fault that fails requests intermittently counts as ended if no request fails in the last ${SETTLE_S} s. Every run of ${lastingFaults(false)} lasts ${WATCH_S} s. ${lastingFaults(true)} end with their processes, so their runs can end sooner.`,
  'Three members of Hazelcast 5.7, with their REST API on, keep the sessions. 60 users send 60 requests a second with a timeout of 2 s. The runs of a cell inject the fault at different times, spread between two health checks.',
  'Failed requests count from the fault. For Out of Metaspace they count from the start of the run, because the lab records only when Metaspace is full, and requests fail before that.',
  "Hazelcast's metrics are on, as by default, except in some runs without Quorate.",
  `A run is repeated if its single garbage collection misses the intended length by over ${100 * PAUSE_DEVIATION_MAX} %. The length is unknown if the member is killed meanwhile.`,
  '',
  `- **${DEFAULTS.head}**: Hazelcast's heartbeat every 5 s with a timeout of ${DEFAULT_HEARTBEAT_S} s, and one backup. The JVM survives an OutOfMemoryError, and nothing restarts it. The deregistration delay is 300 s.`,
  `- **${SET_UP.head}**: the [recommended settings](tuning.md#recommended-settings), with ${RECOMMENDED.backups} backups and a deregistration delay of ${RECOMMENDED.drainS} s. Quorate is in act mode, with the profile \`fast\`. It also has [memory metrics](tuning.md#memory-forecasts).`,
  `- **${TUNED.head}**: the same settings without Quorate, but with a heartbeat every second, a timeout of ${TUNING.heartbeatS} s and [the option that prevents its split](tuning.md#the-risk-of-a-short-heartbeat-timeout).`,
  `- **${WATCHDOG.head}**: the tuned settings, and Debian's monit 5.33 on each host. Every second it reads the application's health page, and a page that reads only keys of this member. It kills the JVM when either has not answered for 10 s within about a minute, and systemd starts it again. An HTTP error kills nothing, and a new process has 120 s to start. It has both checks, because each misses a fault: the health page answers while partition threads are stuck, and the keys can be read while the request pool is full. In one trial with stuck threads, the two together killed only the stuck member, so the health page needs no longer limit.`,
  "- **The health check** reads the application's `/health` every 5 s, with a timeout of 2 s and thresholds of 2. The recommended set-up and the watchdog have health check type EC2, because ELB would terminate a member that is restarting. The other columns have ELB, with a grace period of 60 s more than a boot.",
  `- **[Production conditions](../lab/README.md#production-conditions)** are assumed: an instance boots in ${PRODUCTION.instanceBootMs / 1_000} s, the application starts in ${PRODUCTION.appStartMs / 1_000} s, and the load balancer obeys after ${PRODUCTION.deregistrationLagMs / 1_000} s. SSM takes 1.5 s each way.`,
  '',
  ...table(
    ['Fault', 'Lab scenario', 'What happens', 'Similar, but ends by itself'],
    ALL_ROWS.map((row) => [row.fault, `\`${row.scenario}\``, row.what, similarFaultsOf(row)]),
  ),
];
