/**
 * The faults and operator commands from which stories are built. Members are numbered from 1 in launch order, so member 1 is the
 * Hazelcast master.
 */
import type { Action } from '../../../src/core/model/actions.ts';
import type { FailoverPhase } from '../../../src/core/model/stored/failover.ts';
import { T0 } from '../../support/core/observations.ts';
import { type Answer, at, type Fault, type Restart, STALL, type Strain, type Trouble } from '../world/faults.ts';
import type { Stage } from '../world/stage.ts';

/** @param atS seconds after the start of the story */
export type FaultInjector = (member: number, atS?: number) => Trouble;

export const processFault =
  (fault: Fault): FaultInjector =>
  (member, atS) => ({ at: at(atS), what: 'node', node: member - 1, fault });

export const threadFault =
  (strain: Partial<Strain>): FaultInjector =>
  (member, atS) => ({ ...STALL, at: at(atS), node: member - 1, ...strain });

/**
 * Builds a fault that restarts, stops or reboots a member. By default the application takes 15 s to start, as in the
 * lab with `--production`.
 */
export const serviceFault =
  (how: Restart['how'], downMs: number, bootMs = 15_000): FaultInjector =>
  (member, atS) => ({ at: at(atS), what: 'service', nodes: [member - 1], how, downMs, bootMs });

export const terminating =
  (state: Extract<Trouble, { what: 'terminating' }>['state']): FaultInjector =>
  (member, atS) => ({
    at: at(atS),
    what: 'terminating',
    node: member - 1,
    state,
    lastsMs: 300_000,
  });

/** The member's host loses `share` of its packets in each direction, until its instance ends or for `forS`. */
export const packetLoss = (member: number, share: number, atS = 0, forS = Infinity): Trouble => ({
  at: at(atS),
  what: 'packetLoss',
  node: member - 1,
  share,
  lastsMs: forS * 1_000,
});

/** Only the path between one prober and the member loses packets. */
export const proberPacketLoss = (member: number, share: number, atS = 0, forS = Infinity): Trouble => ({
  at: at(atS),
  what: 'lossy',
  observer: 'probe-b',
  node: member - 1,
  as: 'vanished',
  share,
  lastsMs: forS * 1_000,
});

/** The hosts of two members cannot reach each other, until one of the instances ends. */
export const cutLink = (member: number, peer: number, atS = 0): Trouble => ({
  at: at(atS),
  what: 'link',
  nodes: [member - 1, peer - 1],
  lastsMs: Infinity,
});

const APPLICATION = { what: 'application', seenBy: 'everyone', lastsMs: Infinity } as const;

/** The requests of one server time out until its process ends. Its member stays healthy. */
export const poolFills: FaultInjector = (member, atS) => ({
  ...APPLICATION,
  at: at(atS),
  nodes: [member - 1],
  endsWithProcess: true,
});

/** Every JVM that runs at that time answers with errors until it ends. New JVMs work. */
export const databaseFailover = (atS = 0): Trouble => ({
  ...APPLICATION,
  at: at(atS),
  endsWithProcess: true,
  answersErrors: true,
});

/** One server answers with errors until its process ends. */
export const applicationBreaks: FaultInjector = (member, atS) =>
  ({ ...databaseFailover(atS), nodes: [member - 1] }) as Trouble;

/** The same as a failover of the database, but the JVMs that start within this time fail too. */
export const dependencyAway = (forS: number): Trouble => ({ ...databaseFailover(), awayMs: forS * 1_000 }) as Trouble;

/** Every application answers with errors, and no process can start. */
export const databaseOutage = (fromS: number, forS: number): Trouble => ({
  ...APPLICATION,
  at: at(fromS),
  lastsMs: forS * 1_000,
  answersErrors: true,
  preventsStart: true,
});

export const command =
  (kind: Extract<Trouble, { what: 'command' }>['kind']) =>
  (atS: number, member?: number): Trouble => ({
    at: at(atS),
    what: 'command',
    kind,
    ...(member !== undefined && { node: member - 1 }),
  });

/** Every call of this kind of action gets this answer, from the start of the story. */
export const failingAction = (act: Action['kind'], as: Answer = 'failed', times = Infinity): Trouble => ({
  at: T0,
  what: 'answer',
  act,
  as,
  times,
});

export const paused = (fromS: number, forS: number): Trouble => ({
  at: at(fromS),
  what: 'pause',
  lastsMs: forS * 1_000,
});

/** Runs code of the story, for a change that no fault describes. */
export const event = (atS: number, happen: (stage: Stage) => void): Trouble => ({ at: at(atS), what: 'event', happen });

/** A local watchdog sends SIGKILL to the member, whatever its state, and systemd restarts it. */
export const outsideKill: FaultInjector = (member, atS = 0) =>
  event(atS, ({ truth }) => {
    const node = truth.nodes[member - 1]!;
    truth.groups[node.side].killFromOutside(node, truth.nowMs);
  });

/** An operator puts the member's instance in Standby, and Auto Scaling launches no replacement. */
export const putInStandby: FaultInjector = (member, atS = 0) =>
  event(atS, ({ truth }) => {
    const node = truth.nodes[member - 1]!;
    Object.assign(node, { lifecycle: 'Standby', deregisteredAtMs: truth.nowMs });
    truth.groups[node.side].desired -= 1;
  });

/** Injects the faults as soon as the condition holds. Their times count from that moment. */
export const once = (isDue: (stage: Stage) => boolean, ...troubles: readonly Trouble[]): Trouble => ({
  at: T0,
  what: 'event',
  isDue,
  happen: (stage) => stage.inject(...troubles),
});

export const inPhase = (phase: FailoverPhase, ...troubles: readonly Trouble[]): Trouble =>
  once(({ state }) => state?.failover?.phase === phase, ...troubles);

export const afterAction = (kind: Action['kind'], ...troubles: readonly Trouble[]): Trouble =>
  once(({ acts }) => acts.some(({ act }) => act.kind === kind), ...troubles);

const BY_NAME = {
  hang: processFault({ kind: 'hang' }),
  crash: processFault({ kind: 'kill' }),
  'host-gone': processFault({ kind: 'hostGone' }),
  flap: processFault({ kind: 'zombie', goodIn10: 4 }),
  gc: processFault({ kind: 'pause', lastsMs: 8_000 }),
  waves: processFault({ kind: 'waves', pauseMs: 6_000, everyMs: 15_000 }),
  stall: threadFault({}),
  'partial-stall': threadFault({ isPartial: true }),
  slow: threadFault({ delayMs: 3_000 }),
  poison: threadFault({ on: 'partition' }),
  'shared-stall': threadFault({ on: 'all', staggerMs: 2_000, lastsMs: 60_000 }),
  'all-starved': threadFault({ on: 'all', delayMs: 5_000, replyMs: 1_000, lastsMs: 60_000 }),
  reboot: serviceFault('reboot', 10_000),
  stop: serviceFault('stop', 40_000),
  'ec2-ends': (member, atS) => ({ at: at(atS), what: 'ended', nodes: [member - 1] }),
  'in-hook': terminating('Terminating:Wait'),
  'zone-cut': (member, atS) => ({
    at: at(atS),
    what: 'cut',
    zone: 'abc'[member % 3]!,
    lastsMs: 50_000,
  }),
  'link-cut': (member, atS) => ({
    at: at(atS),
    what: 'link',
    nodes: [member - 1, member],
    lastsMs: 60_000,
  }),
  'lossy-probe': (member, atS) => ({
    at: at(atS),
    what: 'lossy',
    observer: 'probe-b',
    node: member - 1,
    as: 'vanished',
    lastsMs: 40_000,
  }),
  'blind-prober': (_, atS) => ({
    at: at(atS),
    what: 'blind',
    observer: 'probe-a',
    lastsMs: 40_000,
  }),
} satisfies Record<string, FaultInjector>;

export const FAULTS: Readonly<Record<keyof typeof BY_NAME, FaultInjector>> = BY_NAME;

/** The same fault on every third member from `first` on, as in one of three zones. Zone c, which has no prober, begins with member 2. */
export const inZone = (inject: FaultInjector, first: number, count: number, atS?: number): readonly Trouble[] =>
  Array.from({ length: count }, (_, index) => inject(first + 3 * index, atS));

/** The member's health page passes after `pageMs`. Users are served. */
export const slowPage = (member: number, pageMs: number, forS: number, atS = 0): Trouble => ({
  at: at(atS),
  what: 'busy',
  nodes: [member - 1],
  pageMs,
  capacity: 1,
  lastsMs: forS * 1_000,
});

/** The application answers with errors on this host, whichever process runs. With `probers`, users are still served. */
export const applicationErrors = (
  member: number,
  forS: number,
  atS = 0,
  seenBy: 'everyone' | 'probers' = 'everyone',
): Trouble => ({
  at: at(atS),
  what: 'application',
  seenBy,
  answersErrors: true,
  nodes: [member - 1],
  lastsMs: forS * 1_000,
});

/** @param level the traffic, as a multiple of the fleet's capacity */
export const load = (level: number, forS: number, atS = 0, queueMs = 10_000): Trouble => ({
  at: at(atS),
  what: 'load',
  level,
  queueMs,
  lastsMs: forS * 1_000,
});

export const deployment = (
  by: 'deregistering' | 'closingPage',
  more: Partial<Extract<Trouble, { what: 'deployment' }>> = {},
): Trouble => ({ at: at(), what: 'deployment', by, drainMs: 65_000, downMs: 20_000, bootMs: 15_000, ...more });
