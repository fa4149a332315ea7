/** Renders the comparison table, its verdict and its method. Pure. */
import { TUNING } from '../../../lab/tuning.ts';
import { seconds, table } from '../figures.ts';
import { type PlayedRun, type Report, runsOf } from '../report.ts';
import { CLOSE, type Figures, figuresOf } from './cells.ts';
import { missesOf, NOISE_MS, solvedByTuning } from './goal.ts';
import { CELLS, COLUMNS, cellsOf, DEFAULT_HEARTBEAT_S, ROWS, WATCH_S } from './layout.ts';

const BASIS = { single: '', median: ' (median of 3)', pending: ' (close; repeats pending)' };

const wordsOf = (figures: Figures | undefined): string => {
  if (figures === undefined) return 'not measured';
  const { outageMs, failed, loggedOut, lockedOut, basis } = figures;
  const time = outageMs === null ? 'not mitigated' : seconds(outageMs);
  const locked = lockedOut === 0 ? '' : `, ${lockedOut} locked out`;
  return `**${time}**, ${failed.toLocaleString('en-US')} failed, ${loggedOut} logged out${locked}${BASIS[basis]}`;
};

const verdictOf = (runs: readonly PlayedRun[]): readonly string[] => {
  const misses = missesOf(runs);
  const solved = solvedByTuning(runs).join(', ');
  return [
    `The goal is that Quorate mitigates every fault, is never slower by more than the noise (${NOISE_MS / 1_000} s), and never loses more sessions than the same settings without it.`,
    ...(misses.length === 0
      ? ['No measured cell misses it.']
      : ['**These cells miss it:**', '', ...misses.map((miss) => `- ${miss}.`)]),
    ...(solved === '' ? [] : ['', `Tuning alone is as good as tuning with Quorate: ${solved}.`]),
  ];
};

const distinct = (words: readonly string[]): string => [...new Set(words)].join('; ');

const provenanceOf = (report: Report, runs: readonly PlayedRun[]): readonly string[] => {
  const machines = report.sessions
    .filter((session) => session.runs.some((run) => runs.includes(run)))
    .map(({ machine }) => machine);
  const when = [...Map.groupBy(machines, ({ date }) => date.slice(0, 10))].map(([day, ofDay]) => {
    const commits = [...new Set(ofDay.map(({ commit }) => commit ?? 'unknown'))];
    return `${day}, ${commits.length === 1 ? 'commit' : 'commits'} ${commits.join(', ')}`;
  });
  const where = machines.map(
    ({ cores, cpu, memoryGiB, os, node, java }) =>
      `${cores} cores (${cpu}), ${memoryGiB} GiB, ${os}, Node ${node}, ${java}`,
  );
  const loads = runs.flatMap(({ load }) => load?.mean ?? []);
  return [
    `Measured on ${when.join('; ')}. Machine: ${distinct(where)}.`,
    ...(loads.length === 0
      ? []
      : [
          `Its load average during a run, including the lab, was between ${Math.min(...loads)} and ${Math.max(...loads)}. \`tools/bench/published.json\` has every run.`,
        ]),
  ];
};

export const tableSection = (report: Report): readonly string[] => {
  const runs = runsOf(report).filter(({ settings }) => settings !== undefined);
  const measured = CELLS.filter((cell) => figuresOf(runs, cell)).length;
  const heading = ['## With and without Quorate', ''];
  const rest = '`npm run bench -- --section table --publish --missing` measures';
  if (measured === 0) {
    return [
      ...heading,
      `**The comparison described under [Method](#method) has not been measured yet.** ${rest} it.`,
    ];
  }
  const watchS = Math.min(...runs.map(({ offCapMs }) => offCapMs)) / 1_000;
  return [
    ...heading,
    ...(measured < CELLS.length
      ? [`**Only ${measured} of ${CELLS.length} cells have been measured.** ${rest} the rest.`, '']
      : []),
    `Each cell has the time to mitigation, the failed requests, and how many of the 60 users were logged out. It was watched for ${watchS} s, and is one run unless it says otherwise.`,
    '',
    ...table(
      ['Fault', ...COLUMNS.map(({ head }) => head)],
      ROWS.map((row) => [row.fault, ...cellsOf(row).map((cell) => wordsOf(figuresOf(runs, cell)))]),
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
  `The comparison plays ${ROWS.length} faults with two sets of Hazelcast settings, each without and with Quorate, and watches every run for ${WATCH_S} s.`,
  'Three members of Hazelcast 5.7 keep sessions with one backup. 60 users, who never log out by themselves, send 60 requests a second with a timeout of 2 s.',
  '',
  `- **Defaults**: Hazelcast's heartbeat every 5 s with a timeout of ${DEFAULT_HEARTBEAT_S} s. The JVM survives an OutOfMemoryError, and nothing restarts it.`,
  `- **Tuned**: a heartbeat every second with a timeout of ${TUNING.heartbeatS} s, \`-XX:+ExitOnOutOfMemoryError\`, and \`Restart=always\`.`,
  "- **Auto Scaling**, in all columns: health check type ELB on the application's `/health`, every 5 s with a timeout of 2 s and thresholds of 2. The grace period is 60 s, and the deregistration delay 300 s. Instances boot in seconds, much faster than on EC2, which [affects some cells](tuning.md#what-the-benchmark-shows).",
  "- **Quorate**: the balanced profile, with the members' REST API on. SSM takes 1.5 s to deliver a command and 1.5 s to report.",
  '',
  ...table(
    ['Fault', 'Lab scenario', 'What happens'],
    ROWS.map(({ fault, scenario, what }) => [fault, `\`${scenario}\``, what]),
  ),
  '',
  '- **Time to mitigation** runs from the first failed request until the first 3 s without one. If requests fail again later, that outage is added. *Not mitigated* means that they still failed at the end.',
  '- **Logged out** counts users who lost their session, for any reason. **Locked out** counts other users whose session was still unreadable at the end. Both count against the goal.',
  `- **Medians of three** are taken where the first runs with and without Quorate are close: their times are within ${CLOSE.ms / 1_000} s or ${CLOSE.share * 100} %, or they differ by 1 to ${CLOSE.users} lost sessions.`,
];
