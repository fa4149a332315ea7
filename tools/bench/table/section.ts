/** Renders the comparison table, its verdict and its method. Pure. */

import { RECOMMENDED, TUNING } from '../../../lab/hosts/tuning.ts';
import type { ScenarioResult } from '../../../lab/measure/result.ts';
import { PRODUCTION } from '../../../lab/run/conditions.ts';
import { seconds, table, thousands } from '../figures.ts';
import { type PlayedRun, type Report, runsOf, type Session } from '../report.ts';
import { type Impact, resultOf } from './cells.ts';
import { lossesOf, TIE_PERCENT } from './goal.ts';
import { CELLS, COLUMNS, cellsOf, DEFAULT_HEARTBEAT_S, ROWS, SETTLE_S, WATCH_S } from './layout.ts';

/** Later outages are shown separately, so that a trickle of failures is not mistaken for a slow mitigation. */
const timeOf = ({ faultAtMs, mitigatedAtMs }: ScenarioResult, { outageMs }: Impact): string => {
  if (outageMs === null) return 'not mitigated';
  // The result is 0 for a fault whose impact comes later, such as a leak.
  const firstMs = (mitigatedAtMs ?? 0) - (faultAtMs ?? 0);
  return firstMs > 0 && outageMs > firstMs
    ? `${seconds(firstMs)} (+${seconds(outageMs - firstMs)})`
    : seconds(outageMs);
};

const wordsOf = (result: ScenarioResult | undefined): string => {
  if (result?.impact === undefined) return 'not measured';
  const { failed, loggedOut, lockedOut } = result.impact;
  const time = timeOf(result, result.impact);
  const locked = lockedOut === 0 ? '' : ` (${lockedOut} locked out)`;
  return `${time} / **${thousands(failed)}** / ${loggedOut}${locked}`;
};

const verdictOf = (runs: readonly PlayedRun[]): readonly string[] => {
  const losses = lossesOf(runs);
  const tie = `Failed requests are compared with the same settings alone, and a difference of up to ${TIE_PERCENT} % is a tie.`;
  return losses.length === 0
    ? [`${tie} Quorate loses in no measured cell.`]
    : [`${tie} **Quorate loses in these cells:**`, '', ...losses.map((loss) => `- ${loss}.`)];
};

const distinct = (texts: readonly string[]): string => [...new Set(texts)].join('; ');

const ranQuorate = ({ runs }: Session): boolean => runs.some(({ controller }) => controller === 'on');

const datesOf = (sessions: readonly Session[]): string => {
  const days = sessions.map(({ machine }) => machine.date.slice(0, 10)).toSorted();
  return days[0] === days.at(-1) ? `on ${days[0]}` : `from ${days[0]} to ${days.at(-1)}`;
};

/** Only the cells with Quorate depend on its version. */
const commitsOf = (sessions: readonly Session[]): string => {
  const commits = new Set(sessions.filter(ranQuorate).map(({ machine }) => machine.commit ?? 'unknown'));
  return commits.size === 0 ? '' : `, with Quorate at commit ${[...commits].join(' and ')}`;
};

const provenanceOf = (report: Report, runs: readonly PlayedRun[]): readonly string[] => {
  const sessions = report.sessions.filter((each) => each.runs.some((run) => runs.includes(run)));
  const machines = sessions.map(({ machine }) => machine);
  const where = machines.map(
    ({ cores, cpu, memoryGiB, os, node, java }) =>
      `${cores} cores (${cpu}), ${memoryGiB} GiB, ${os}, Node ${node}, ${java}`,
  );
  const loads = runs.flatMap(({ load }) => load?.mean ?? []);
  return [
    `Measured ${datesOf(sessions)}${commitsOf(sessions)}. Machine: ${distinct(where)}.`,
    ...(loads.length === 0
      ? []
      : [
          `Its load average during a run, including the lab, was between ${Math.min(...loads)} and ${Math.max(...loads)}. \`tools/bench/published.json\` has each cell's run and commit.`,
        ]),
  ];
};

const EARLIER_SETTINGS =
  '**These cells were measured with the settings that version 0.4 recommended**, not with those under [Method](#method). Sessions had one backup, or two in the row with a standby group. "Recommended" had a health check every 10 s and the profile `balanced`. [Tuning](tuning.md#the-set-up-against-tuning-alone) has figures for the present set-up.';

export const tableSection = (report: Report): readonly string[] => {
  const runs = runsOf(report).filter(({ settings }) => settings !== undefined);
  const measured = CELLS.filter((cell) => resultOf(runs, cell)).length;
  const heading = ['## With and without Quorate', ''];
  const rest = '`npm run bench -- --section table --publish --missing` measures';
  if (measured === 0) {
    return [...heading, `**The comparison described under [Method](#method) has not been measured yet.** ${rest} it.`];
  }
  const watchS = Math.min(...runs.map(({ offCapMs }) => offCapMs)) / 1_000;
  return [
    ...heading,
    ...(measured < CELLS.length
      ? [`**Only ${measured} of ${CELLS.length} cells have been measured.** ${rest} the rest.`, '']
      : []),
    ...(runs.some(({ result }) => result !== null && result.backups === undefined) ? [EARLIER_SETTINGS, ''] : []),
    `Each cell is one run, watched for up to ${watchS} s: time to mitigation / **failed requests** / users logged out.`,
    '',
    ...table(
      ['Fault', ...COLUMNS.map(({ head }) => head)],
      ROWS.map((row) => [row.fault, ...cellsOf(row).map((cell) => wordsOf(resultOf(runs, cell)))]),
    ),
    '',
    ...verdictOf(runs),
    '',
    '[Tuning](tuning.md#what-the-benchmark-shows) explains the results.',
    '',
    ...provenanceOf(report, runs),
  ];
};

export const METHOD: readonly string[] = [
  '## Method',
  '',
  `\`npm run bench -- --section table\` ends a run ${SETTLE_S} s after recovery. While requests fail, or a dropped member responds and could merge, it continues for up to ${WATCH_S} s.`,
  'Three members of Hazelcast 5.7, with their REST API on, keep the sessions. 60 users, who never log out by themselves, send 60 requests a second with a timeout of 2 s.',
  '',
  `- **Defaults**: Hazelcast's heartbeat every 5 s with a timeout of ${DEFAULT_HEARTBEAT_S} s, and one backup. The JVM survives an OutOfMemoryError, and nothing restarts it. The deregistration delay is 300 s.`,
  `- **Recommended**: the [recommended settings](tuning.md#recommended-settings), with ${RECOMMENDED.backups} backups and a deregistration delay of ${RECOMMENDED.drainS} s.`,
  `- **Tuned**: the recommended settings, with quicker failure detection. That is a heartbeat every second with a timeout of ${TUNING.heartbeatS} s, [the option that prevents its split](tuning.md#the-risk-of-a-short-heartbeat-timeout), the ICMP failure detector, and the health check below.`,
  "- **Defaults and Tuned** have health check type ELB on the application's `/health`: every 5 s, with a timeout of 2 s and thresholds of 2. The grace period is 60 s more than a boot.",
  `- **[Production conditions](../lab/README.md#production-conditions)** are assumed: an instance boots in ${PRODUCTION.instanceBootMs / 1_000} s, the application starts in ${PRODUCTION.appStartMs / 1_000} s, and the load balancer obeys after ${PRODUCTION.deregistrationLagMs / 1_000} s. SSM takes 1.5 s each way.`,
  '- **Quorate** is in act mode, with the profile `fast` and `policy.restartMajority`, and `failover: act` where there is a standby.',
  '',
  ...table(
    ['Fault', 'Lab scenario', 'What happens'],
    ROWS.map(({ fault, scenario, what }) => [fault, `\`${scenario}\``, what]),
  ),
  '',
  '- **Time to mitigation** runs from the first failed request until the first 3 s without one. Later outages, however slight, follow in parentheses; for the leak and Spot they are included. *Not mitigated* means that requests still failed at the end.',
  '- **Logged out** counts users who lost their session, for any reason. **Locked out** counts other users whose session was still unreadable at the end.',
];
