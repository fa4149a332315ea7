/** The faults of the grid, by name. Members are numbered from 1 in the order of their launch, so 1 is the master. */
import { T0 } from '../../support/core/world.ts';
import { type Fault, type Restart, STALL, type Strain, type Trouble } from '../world/faults.ts';

/** @param atS seconds after the start of the story */
export type Strike = (member: number, atS?: number) => Trouble;

/** A timestamp slightly after the whole second, so that no fault coincides with a tick. */
export const at = (seconds = 0): number => T0 + seconds * 1_000 + 137;

export const ofProcess =
  (fault: Fault): Strike =>
  (member, atS) => ({ at: at(atS), what: 'node', node: member - 1, fault });

export const ofThreads =
  (strain: Partial<Strain>): Strike =>
  (member, atS) => ({ ...STALL, at: at(atS), node: member - 1, ...strain });

/** The application needs 15 s at every start, as in the lab with `--production`. */
export const ofService =
  (how: Restart['how'], downMs: number, bootMs = 15_000): Strike =>
  (member, atS) => ({ at: at(atS), what: 'service', nodes: [member - 1], how, downMs, bootMs });

export const terminating =
  (state: Extract<Trouble, { what: 'terminating' }>['state']): Strike =>
  (member, atS) => ({
    at: at(atS),
    what: 'terminating',
    node: member - 1,
    state,
    lastsMs: 300_000,
  });

export const command =
  (kind: Extract<Trouble, { what: 'command' }>['kind']) =>
  (atS: number, member?: number): Trouble => ({
    at: at(atS),
    what: 'command',
    kind,
    ...(member !== undefined && { node: member - 1 }),
  });

const BY_NAME = {
  hang: ofProcess({ kind: 'hang' }),
  crash: ofProcess({ kind: 'kill' }),
  'host-gone': ofProcess({ kind: 'hostGone' }),
  flap: ofProcess({ kind: 'zombie', goodIn10: 4 }),
  gc: ofProcess({ kind: 'pause', lastsMs: 8_000 }),
  waves: ofProcess({ kind: 'waves', pauseMs: 6_000, everyMs: 15_000 }),
  stall: ofThreads({}),
  'partial-stall': ofThreads({ isPartial: true }),
  slow: ofThreads({ delayMs: 3_000 }),
  poison: ofThreads({ on: 'partition' }),
  'shared-stall': ofThreads({ on: 'all', staggerMs: 2_000, lastsMs: 60_000 }),
  'all-starved': ofThreads({ on: 'all', delayMs: 5_000, replyMs: 1_000, lastsMs: 60_000 }),
  reboot: ofService('reboot', 10_000),
  stop: ofService('stop', 40_000),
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
} satisfies Record<string, Strike>;

export const FAULTS: Readonly<Record<keyof typeof BY_NAME, Strike>> = BY_NAME;
