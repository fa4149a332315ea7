/** Renders the comparison table, its verdict and its method. Pure. */

import { TUNING } from '../../../lab/hosts/tuning.ts';
import type { ScenarioResult } from '../../../lab/measure/result.ts';
import { PRODUCTION } from '../../../lab/run/conditions.ts';
import { seconds, table, thousands } from '../figures.ts';
import { type PlayedRun, type Report, runsOf, type Session } from '../report.ts';
import { type Impact, resultOf } from './cells.ts';
import { missesOf, TIE_PERCENT } from './goal.ts';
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
  const misses = missesOf(runs);
  return [
    `The goal is that Quorate never fails more requests than the same settings without it (within ${TIE_PERCENT} % is a tie), and loses no session that had a live copy.`,
    ...(misses.length === 0
      ? ['No measured cell misses it.']
      : ['**These cells miss it:**', '', ...misses.map((miss) => `- ${miss}.`)]),
  ];
};

const distinct = (texts: readonly string[]): string => [...new Set(texts)].join('; ');

const ranQuorate = ({ runs }: Session): boolean => runs.some(({ controller }) => controller === 'on');

/** The first commit represents the table. Each later commit is listed with its rows, if Quorate ran in them. */
const commitsOf = (sessions: readonly Session[]): string =>
  [
    ...Map.groupBy(
      sessions.filter((each, index) => index === 0 || ranQuorate(each)),
      ({ machine }) => machine.commit ?? 'unknown',
    ),
  ]
    .map(([commit, ofCommit], index) => {
      const scenarios = new Set(runsOf({ sessions: ofCommit }).map(({ scenario }) => scenario));
      const faults = ROWS.filter(({ scenario }) => scenarios.has(scenario)).map(({ fault }) => fault);
      return index === 0 ? `at commit ${commit}` : `cells of ${faults.join(', ')} at ${commit}`;
    })
    .join('; ');

const provenanceOf = (report: Report, runs: readonly PlayedRun[]): readonly string[] => {
  const sessions = report.sessions.filter((each) => each.runs.some((run) => runs.includes(run)));
  const machines = sessions.map(({ machine }) => machine);
  const where = machines.map(
    ({ cores, cpu, memoryGiB, os, node, java }) =>
      `${cores} cores (${cpu}), ${memoryGiB} GiB, ${os}, Node ${node}, ${java}`,
  );
  const loads = runs.flatMap(({ load }) => load?.mean ?? []);
  return [
    `Measured on ${machines[0]?.date.slice(0, 10)} ${commitsOf(sessions)}. Machine: ${distinct(where)}.`,
    ...(loads.length === 0
      ? []
      : [
          `Its load average during a run, including the lab, was between ${Math.min(...loads)} and ${Math.max(...loads)}. \`tools/bench/published.json\` has each cell's run and commit.`,
        ]),
  ];
};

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
  'Three members of Hazelcast 5.7 keep sessions with one backup. 60 users, who never log out by themselves, send 60 requests a second with a timeout of 2 s.',
  '',
  `- **Defaults**: Hazelcast's heartbeat every 5 s with a timeout of ${DEFAULT_HEARTBEAT_S} s. The JVM survives an OutOfMemoryError, and nothing restarts it.`,
  `- **Tuned**: a heartbeat every second with a timeout of ${TUNING.heartbeatS} s, \`-XX:+ExitOnOutOfMemoryError\`, and \`Restart=always\`.`,
  "- **In all columns**, the members' REST API is on, and Auto Scaling has health check type ELB on the application's `/health`: every 5 s, with a timeout of 2 s and thresholds of 2. The grace period is 60 s more than a boot, and the deregistration delay is 300 s unless stated.",
  `- **[Production conditions](../lab/README.md#production-conditions)** are assumed: an instance boots in ${PRODUCTION.instanceBootMs / 1_000} s, the application starts in ${PRODUCTION.appStartMs / 1_000} s, and the load balancer obeys after ${PRODUCTION.deregistrationLagMs / 1_000} s. SSM takes 1.5 s each way.`,
  '- **Quorate** is in act mode, with `policy.restart` as `init` writes it, and `failover: act` where there is a standby. Its profile is `balanced` with the defaults, and `fast` when tuned.',
  '',
  ...table(
    ['Fault', 'Lab scenario', 'What happens'],
    ROWS.map(({ fault, scenario, what }) => [fault, `\`${scenario}\``, what]),
  ),
  '',
  '- **Time to mitigation** runs from the first failed request until the first 3 s without one. Later outages, however slight, follow in parentheses; for the leak and Spot they are included. *Not mitigated* means that requests still failed at the end.',
  '- **Logged out** counts users who lost their session, for any reason. **Locked out** counts other users whose session was still unreadable at the end.',
];
