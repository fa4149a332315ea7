/** The grid: every ordered pair of twelve faults, in each set-up, placement and offset. */
import { hash } from 'node:crypto';
import type { Action } from '../../../src/core/model/actions.ts';
import { T0 } from '../../support/core/observations.ts';
import { SET_UPS as SEARCH_SET_UPS } from '../search/draw.ts';
import { ordinaryStory, type Settings } from '../search/stories.ts';
import { applicationBreaks, FAULTS, type FaultInjector, processFault, serviceFault } from '../stories/faults.ts';
import { drive, type Script } from '../world/drive.ts';
import { at, type Trouble } from '../world/faults.ts';
import { DEFAULT_CHECK } from '../world/fleet.ts';

const INIT = { ...SEARCH_SET_UPS.defaults, healthCheck: DEFAULT_CHECK };
const SET_UPS: Readonly<Record<string, Settings>> = {
  init: INIT,
  elb: { ...INIT, hasElbChecks: true },
  recommended: SEARCH_SET_UPS.recommended,
};

const OF_MEMBER: Readonly<Record<string, FaultInjector>> = {
  pause90: processFault({ kind: 'pause', lastsMs: 90_000 }),
  pause330: processFault({ kind: 'pause', lastsMs: 330_000 }),
  hang: FAULTS.hang,
  crash: FAULTS.crash,
  stuck: FAULTS.stall,
  vanish: FAULTS['host-gone'],
  cut90: (member, atS) => ({ ...FAULTS['zone-cut'](member, atS), lastsMs: 90_000 }),
  app: applicationBreaks,
  spot: (member, atS) => ({ at: at(atS), what: 'spot', nodes: [member - 1] }),
  reboot: serviceFault('reboot', 45_000),
};
const OF_FLEET: Readonly<Record<string, FaultInjector>> = {
  port: (_, atS) => ({ at: at(atS), what: 'applicationPortBlocked', lastsMs: 200_000 }),
  refresh: (_, atS) => ({ at: at(atS), what: 'refresh', everyMs: 180_000 }),
};
const INJECTORS = { ...OF_MEMBER, ...OF_FLEET };

/** The number of members, and the target of each fault. Member 1 is the master. Two of three lose quorum, and two of five keep it. */
const PLACEMENTS = [
  [3, 2, 2],
  [3, 2, 1],
  [5, 2, 3],
] as const;

const REMEDIES: readonly Action['kind'][] = ['start', 'replace', 'enterStandby'];
/** Offsets from an action. They are timed in a story with only the first fault, so that the twin gets the same times. */
const AFTER_ACTION: Readonly<Record<string, readonly [afterS: number, matches: (act: Action) => boolean]>> = {
  'act+1': [1, () => true],
  'remedy+18': [18, ({ kind }) => REMEDIES.includes(kind)],
};
const OFFSETS = ['2', '40', '150', ...Object.keys(AFTER_ACTION)];

/** A fault's name has its target, as in `hang@2`, unless it affects the fleet. */
export type Cell = readonly [setUp: string, members: string, first: string, second: string, offset: string];

export const nameOf = ([setUp, members, ...rest]: Cell): string => `${setUp}/${members} ${rest.join(' ')}`;

const faultsAt = (member: number): readonly string[] => [
  ...Object.keys(OF_MEMBER).map((fault) => `${fault}@${member}`),
  ...Object.keys(OF_FLEET),
];

function* everyCell(): Generator<Cell> {
  for (const setUp of Object.keys(SET_UPS))
    for (const [members, one, other] of PLACEMENTS)
      for (const first of faultsAt(one))
        for (const second of faultsAt(other).filter((each) => each !== first || !(each in OF_FLEET)))
          for (const offset of OFFSETS) yield [setUp, `${members}`, first, second, offset];
}

/** The cells by name. Two placements can give the same cell, because a fault of the fleet has no target. */
export const GRID: ReadonlyMap<string, Cell> = new Map([...everyCell()].map((cell) => [nameOf(cell), cell]));

/** The names in a fixed order of which every beginning is a uniform sample. */
export const shuffled = (names: Iterable<string>): readonly string[] =>
  [...names]
    .map((name) => ({ name, order: hash('sha256', name) }))
    .toSorted((a, b) => (a.order < b.order ? -1 : 1))
    .map(({ name }) => name);

const troubleOf = (fault: string, atS: number): Trouble => {
  const [kind = '', member] = fault.split('@');
  return INJECTORS[kind]!(Number(member), atS);
};

const scriptWith = ([setUp, members]: Cell, ...troubles: readonly Trouble[]): Script =>
  ordinaryStory('grid', { ...SET_UPS[setUp], nodes: Number(members), seed: 0 }, troubles).script;

const actsByFirstFault = new Map<string, Awaited<ReturnType<typeof drive>>['acts']>();

const offsetSOf = async (cell: Cell): Promise<number | undefined> => {
  const [setUp, members, first, , offset] = cell;
  const [afterS, matches] = AFTER_ACTION[offset] ?? [Number(offset)];
  if (matches === undefined) return afterS;
  const key = [setUp, members, first].join();
  const acts = actsByFirstFault.get(key) ?? (await drive(scriptWith(cell, troubleOf(first, 0)))).acts;
  actsByFirstFault.set(key, acts);
  const done = acts.find(({ act }) => matches(act));
  return done && Math.round((done.atMs - T0) / 100) / 10 + afterS;
};

/** `null`: the cell is empty, because the first fault alone leads to no action that its offset could follow. */
export const scriptOfCell = async (cell: Cell): Promise<Script | null> => {
  const offsetS = await offsetSOf(cell);
  return offsetS === undefined ? null : scriptWith(cell, troubleOf(cell[2], 0), troubleOf(cell[3], offsetS));
};
