/** The rows and columns of the comparison tables. */

/** Long enough for Hazelcast's first merge attempt, which comes 300 s after a member starts or splits off. */
export const WATCH_S = 360;
/** A run ends this long after recovery, unless a dropped member is left that could still merge (lab/run/settled.ts). */
export const SETTLE_S = 60;

export interface Row {
  readonly fault: string;
  readonly scenario: string;
  /** Explains the fault's name in the chart, which has room for about 32 characters. */
  readonly gist: string;
  readonly what: string;
  /** The result depends much on the timing of the health check, so each cell has `REPEATED_RUNS` runs. */
  readonly isRepeated?: true;
  /** How many runs the recommended set-up gets, if it needs more than the other columns. At most one for each of `PHASES`. */
  readonly setUpRuns?: number;
  /** The fault ends by itself, so killing its member is needless. */
  readonly isTransient?: true;
  /** The fault lasts, and has calm periods. So only `SETTLE_S` without a failure show its end, and no run ends early. */
  readonly isLasting?: true;
  /** A lasting fault that ends with its process, and has no calm period of `SETTLE_S` before. Its runs can end early. */
  readonly endsWithProcess?: true;
  /** The lab records the time at which the fault is complete, although requests fail while it builds up. */
  readonly isTimedLate?: true;
  /** The scenarios of transient faults that begin with the same symptom. Acting sooner here risks a needless kill there. */
  readonly resembles?: readonly string[];
  /** Hazelcast settings that help against this fault alone. Every column but the defaults gets them. */
  readonly javaOptions?: readonly string[];
  /** How many members the fault hits, if more than one. */
  readonly victims?: number;
  /** The intended length of a real garbage collection, which the lab can only approximate. */
  readonly pauseMs?: number;
}

/** Phases of the health check interval, by seed. One run has the middle one, three are evenly spaced, and two more lie between. */
export const PHASES: readonly number[] = [3 / 6, 1 / 6, 5 / 6, 2 / 6, 4 / 6];
const REPEATED_RUNS = 3;

/** The master then expels one end of a cut link, after three rounds of heartbeats without a new complaint. */
const RESOLVES_CUTS = 'hazelcast.partial.member.disconnection.resolution.heartbeat.count=3';

const PAUSES: readonly string[] = ['long-gc', 'medium-gc'];

export const ROWS: readonly Row[] = [
  {
    fault: 'Hang',
    scenario: 'hung-member',
    gist: 'One JVM freezes for good',
    resembles: PAUSES,
    isRepeated: true,
    what: 'One JVM stops for good, with its connections open.',
  },
  {
    fault: 'Long pause',
    scenario: 'long-gc',
    gist: 'A garbage collection of 20 s',
    isRepeated: true,
    isTransient: true,
    pauseMs: 20_000,
    what: 'One JVM runs a real full garbage collection of about 20 s.',
  },
  {
    fault: 'Out of Metaspace',
    scenario: 'metaspace-zombie',
    gist: 'One JVM runs out of memory',
    isTimedLate: true,
    isRepeated: true,
    what: 'One JVM fills its Metaspace within seconds, and keeps trying to load classes.',
  },
  {
    fault: 'Slow leak',
    scenario: 'leaking-member',
    gist: 'Memory fills over 8 minutes',
    what: 'The same over 8 min. It is watched for 8 min longer. The deregistration delay is 10 s in all columns.',
  },
  {
    fault: 'Stuck threads',
    scenario: 'stuck-member',
    setUpRuns: 3,
    gist: 'A deadlock in one member',
    what: "All of one member's partition threads block. It still sends heartbeats.",
  },
  {
    fault: 'Host vanishes',
    scenario: 'host-vanishes',
    gist: 'One host goes offline for good',
    resembles: ['network-blip'],
    isRepeated: true,
    what: 'All packets to and from one host are dropped, including those of SSM.',
  },
  {
    fault: 'Two of three lost',
    scenario: 'quorum-loss',
    gist: 'Two JVMs freeze for good',
    victims: 2,
    isRepeated: true,
    what: 'Two JVMs hang, including the master. Quorate has an empty standby group.',
  },
  {
    fault: 'Total loss',
    scenario: 'total-loss-restart',
    gist: 'All three JVMs crash',
    victims: 3,
    what: 'All three JVMs are killed. There is no standby group and no session snapshot. Except with the defaults, systemd restarts them, not Quorate.',
  },
  {
    fault: 'Two Spot notices',
    scenario: 'spot-two',
    gist: 'EC2 reclaims two instances',
    victims: 2,
    what: 'EC2 terminates two instances after a notice of 2 min, which are watched in addition.',
  },
  {
    fault: 'Busy hang',
    scenario: 'busy-hang',
    gist: 'One JVM freezes with a busy core',
    resembles: PAUSES,
    what: 'One JVM waits for good for a thread that keeps a core busy.',
  },
  {
    fault: 'Pause of 12 s',
    scenario: 'medium-gc',
    gist: 'A shorter garbage collection',
    isTransient: true,
    pauseMs: 12_000,
    what: 'One JVM runs a real full garbage collection of about 12 s. Users also log in and out.',
  },
  {
    fault: 'Host offline for 6 s',
    scenario: 'network-blip',
    gist: 'The host returns by itself',
    isTransient: true,
    what: 'All packets to and from one host are dropped for 6 s. Users also log in and out.',
  },
  {
    fault: 'Links down for 6 s',
    scenario: 'all-links-blip',
    gist: 'No member reaches another',
    victims: 3,
    isTransient: true,
    what: 'All packets between the members are dropped for 6 s. Users also log in and out.',
  },
  {
    fault: 'Repeated pauses',
    scenario: 'repeated-pauses',
    setUpRuns: 3,
    gist: 'One JVM stops for 6 s of every 15',
    resembles: PAUSES,
    isLasting: true,
    endsWithProcess: true,
    what: 'One JVM runs a real full garbage collection of about 6 s every 15 s.',
  },
  {
    fault: 'Packet loss',
    scenario: 'packet-loss',
    setUpRuns: 5,
    gist: 'One host loses 30 % of packets',
    isLasting: true,
    isRepeated: true,
    what: 'One host loses 30 % of its packets in each direction.',
  },
  {
    fault: 'Cut link',
    scenario: 'link-cut',
    setUpRuns: 3,
    gist: 'Two members lose contact',
    resembles: ['all-links-blip'],
    isLasting: true,
    javaOptions: [`-D${RESOLVES_CUTS}`],
    what: `Two members cannot reach each other, but the master reaches both. Except with the defaults, Hazelcast has \`${RESOLVES_CUTS}\`, which is not among the recommended settings.`,
  },
  {
    fault: 'Request pools fill',
    scenario: 'pools-fill',
    setUpRuns: 3,
    gist: 'Threads block, server by server',
    isLasting: true,
    endsWithProcess: true,
    victims: 3,
    what: "Tomcat's 200 request threads block on one server after another, a minute apart. The application uses Spring Session, and its health check needs one of those threads.",
  },
];

/** Faults in which every member looks sick. Only the comparison with a watchdog has them. */
const SHARED_ROWS: readonly Row[] = [
  {
    fault: 'All pause for 45 s',
    scenario: 'all-pause',
    gist: 'All three JVMs freeze, and return',
    victims: 3,
    isTransient: true,
    isRepeated: true,
    what: 'All three JVMs are suspended for 45 s. In this row, 30 users send 10 requests a second, and the members have one backup.',
  },
  {
    fault: 'Database stalls for 60 s',
    scenario: 'database-stalls-restart',
    gist: 'A database blocks all members',
    victims: 3,
    isTransient: true,
    isRepeated: true,
    what: 'A database blocks all requests, the health page and, through a MapLoader, the partition threads of all members for 60 s. In the lab a new process escapes the stall, which favours a kill.',
  },
];

/** The fault in which members return with stale entries. */
export const MERGE_ROW: Row = {
  fault: 'Two of three pause for 150 s',
  scenario: 'majority-pause',
  gist: 'Two JVMs freeze, and return',
  victims: 2,
  isTransient: true,
  isRepeated: true,
  what: 'Two JVMs are suspended for 150 s, which is longer than the heartbeat timeout in every column. Users also log in and out.',
};

export const ALL_ROWS: readonly Row[] = [...ROWS, ...SHARED_ROWS, MERGE_ROW];

export const rowOf = (scenario: string): Row | undefined => ALL_ROWS.find((row) => row.scenario === scenario);

/** The columns of a row are comparable only if their pauses are within this fraction of the intended one. */
export const PAUSE_DEVIATION_MAX = 0.25;

/** Whether the run had the row's fault. A member that is killed during its pause reports no length. */
export const hasIntendedPause = (scenario: string, measuredMs: number | undefined): boolean => {
  const { pauseMs } = rowOf(scenario) ?? {};
  return pauseMs === undefined || Math.abs((measuredMs ?? pauseMs) - pauseMs) <= PAUSE_DEVIATION_MAX * pauseMs;
};

/** `lagging` is `recommended` behind a load balancer that needs `SLOW_LAG_S` to deregister a target. `watchdog` is `tuned` with monit. */
export const SETTINGS = ['defaults', 'tuned', 'recommended', 'lagging', 'watchdog'] as const;
export type Settings = (typeof SETTINGS)[number];

/** Three times the assumed lag, which has not been measured on AWS. */
export const SLOW_LAG_S = 15;

/** Hazelcast's default since 3.9. The lab's own default is the 300 s of the original incident. */
export const DEFAULT_HEARTBEAT_S = 60;

export interface Column {
  readonly head: string;
  /** With `aws-only`, Auto Scaling has health check type ELB. */
  readonly controller: 'aws-only' | 'off' | 'on';
  readonly settings: Settings;
  readonly profile: 'balanced' | 'fast';
}

export const DEFAULTS: Column = { head: 'Defaults', controller: 'aws-only', settings: 'defaults', profile: 'balanced' };
export const TUNED: Column = { head: 'Tuned alone', controller: 'aws-only', settings: 'tuned', profile: 'balanced' };
export const SET_UP: Column = {
  head: 'Recommended with Quorate',
  controller: 'on',
  settings: 'recommended',
  profile: 'fast',
};
export const COLUMNS: readonly Column[] = [DEFAULTS, TUNED, SET_UP];

/** The recommended set-up with the default profile. */
export const BALANCED: Column = { ...SET_UP, head: 'Default profile', profile: 'balanced' };
export const BALANCED_ROWS: readonly Row[] = ALL_ROWS.filter(({ scenario }) =>
  [
    'hung-member',
    'stuck-member',
    'host-vanishes',
    'quorum-loss',
    'all-links-blip',
    'repeated-pauses',
    'database-stalls-restart',
    MERGE_ROW.scenario,
  ].includes(scenario),
);

/** Where a team starts: it has deployed Quorate, and has not changed any other setting yet. */
export const STARTER: Column = { ...DEFAULTS, head: 'Defaults with Quorate', controller: 'on' };
export const STARTER_ROWS: readonly Row[] = ROWS.filter(({ scenario }) =>
  ['hung-member', 'stuck-member', 'quorum-loss'].includes(scenario),
);

export const LAGGING: Column = { ...SET_UP, settings: 'lagging' };
export const LAGGING_ROWS: readonly Row[] = ROWS.filter(({ scenario }) => scenario === 'hung-member');

/** Health check type ELB would terminate the instance of a member that the watchdog is restarting. */
export const WATCHDOG: Column = { head: 'Watchdog', controller: 'off', settings: 'watchdog', profile: 'balanced' };
export const WATCHDOG_ROWS: readonly Row[] = [
  ...ROWS.filter(({ scenario }) => ['hung-member', 'stuck-member', 'repeated-pauses', 'pools-fill'].includes(scenario)),
  ...SHARED_ROWS,
];

/** One run of a table. */
export interface TableRun extends Omit<Column, 'head'> {
  readonly scenario: string;
  /** Counts from 1, and selects the phase. */
  readonly seed: number;
}

const runsOf = (rows: readonly Row[], columns: readonly Column[], seed: number): readonly TableRun[] =>
  rows.flatMap(({ scenario }) =>
    columns.map(({ controller, settings, profile }) => ({ scenario, controller, settings, profile, seed })),
  );

const runCountOf = (row: Row, column: Column): number => {
  if (column === BALANCED) return BALANCED_ROWS.includes(row) ? REPEATED_RUNS : 0;
  if (column === STARTER) return row.scenario === 'hung-member' ? REPEATED_RUNS : 0;
  if (column === WATCHDOG) return WATCHDOG_ROWS.includes(row) ? REPEATED_RUNS : 0;
  if (row === MERGE_ROW) return column === SET_UP ? 0 : REPEATED_RUNS;
  if (column !== SET_UP && SHARED_ROWS.includes(row)) return 0;
  return (column === SET_UP ? row.setUpRuns : undefined) ?? (row.isRepeated ? REPEATED_RUNS : 1);
};

const LATER_SEEDS: readonly number[] = PHASES.map((_, at) => at + 1).slice(1);

const repetitionsOf = (columns: readonly Column[]): readonly TableRun[] =>
  LATER_SEEDS.flatMap((seed) =>
    ALL_ROWS.flatMap((row) =>
      runsOf(
        [row],
        columns.filter((column) => seed <= runCountOf(row, column)),
        seed,
      ),
    ),
  );

/**
 * The order makes the most of an interrupted benchmark: first every cell, and then the repetitions that decide whether
 * Quorate beats tuning and the watchdog.
 */
export const TABLE_RUNS: readonly TableRun[] = [
  ...runsOf(ROWS, COLUMNS, 1),
  ...runsOf(BALANCED_ROWS, [BALANCED], 1),
  ...runsOf([MERGE_ROW], [DEFAULTS, TUNED], 1),
  ...runsOf(STARTER_ROWS, [STARTER], 1),
  ...runsOf(LAGGING_ROWS, [LAGGING], 1),
  ...runsOf(SHARED_ROWS, [SET_UP], 1),
  ...runsOf(WATCHDOG_ROWS, [WATCHDOG], 1),
  ...repetitionsOf([TUNED, SET_UP, BALANCED, STARTER, WATCHDOG]),
  ...repetitionsOf([DEFAULTS]),
];
