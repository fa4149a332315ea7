/** The rows and columns of the comparison table. */

/** Long enough for Hazelcast's first merge attempt, which comes 300 s after a member starts or splits off. */
export const WATCH_S = 360;
/** A run ends this long after recovery, unless a dropped member is left that could still merge (lab/run/settled.ts). */
export const SETTLE_S = 60;

export const ROWS = [
  {
    fault: 'Hang',
    scenario: 'hung-member',
    what: 'One JVM stops for good, with its connections open.',
  },
  {
    fault: 'Long pause',
    scenario: 'long-gc',
    what: 'One JVM runs a real full garbage collection, sized for 20 s. It can take a quarter longer, which costs only the columns without Quorate.',
  },
  {
    fault: 'Out of Metaspace',
    scenario: 'metaspace-zombie',
    what: 'One JVM fills its Metaspace within seconds, and keeps trying to load classes.',
  },
  {
    fault: 'Slow leak',
    scenario: 'leaking-member',
    what: 'The same over about 6 min. It is watched for 8 min longer. The deregistration delay is 10 s in all columns.',
  },
  {
    fault: 'Stuck threads',
    scenario: 'stuck-member',
    what: "All of one member's partition threads block. It still sends heartbeats.",
  },
  {
    fault: 'Host vanishes',
    scenario: 'host-vanishes',
    what: 'All packets to and from one host are dropped, including those of SSM.',
  },
  {
    fault: 'Two of three lost',
    scenario: 'quorum-loss',
    what: 'Two JVMs hang, including the master. Quorate may fail over to an empty standby group.',
  },
  {
    fault: 'Total loss',
    scenario: 'total-loss-restart',
    what: 'All three JVMs are killed. There is no standby group and no session snapshot. Except with the defaults, systemd restarts them, not Quorate.',
  },
  {
    fault: 'Two Spot notices',
    scenario: 'spot-two',
    what: 'EC2 terminates two instances after a notice of 2 min, which are watched in addition.',
  },
] as const;
export type Row = (typeof ROWS)[number];

export const SETTINGS = ['defaults', 'tuned', 'recommended'] as const;
export type Settings = (typeof SETTINGS)[number];

/** Hazelcast's default since 3.9. The lab's own default is the 300 s of the original incident. */
export const DEFAULT_HEARTBEAT_S = 60;

export interface Cell {
  readonly scenario: string;
  /** Without Quorate, `aws-only` has health check type ELB, and `off` has type EC2. */
  readonly controller: 'aws-only' | 'off' | 'on';
  readonly settings: Settings;
}

export interface Column extends Omit<Cell, 'scenario'> {
  readonly head: string;
}

export const COLUMNS: readonly Column[] = [
  { head: 'Defaults', controller: 'aws-only', settings: 'defaults' },
  { head: 'Recommended', controller: 'off', settings: 'recommended' },
  { head: 'Recommended with Quorate', controller: 'on', settings: 'recommended' },
  { head: 'Tuned', controller: 'aws-only', settings: 'tuned' },
  { head: 'Tuned with Quorate (fast)', controller: 'on', settings: 'tuned' },
];

export const cellOf = (scenario: string, { controller, settings }: Column): Cell => ({
  scenario,
  controller,
  settings,
});

export const cellsOf = ({ scenario }: Row): readonly Cell[] => COLUMNS.map((column) => cellOf(scenario, column));

export const CELLS: readonly Cell[] = ROWS.flatMap(cellsOf);

export const profileOf = ({ controller }: Cell): 'balanced' | 'fast' => (controller === 'on' ? 'fast' : 'balanced');
