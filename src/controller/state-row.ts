/**
 * Reads and writes a stored row. It may be years old (migrate.ts), written by a newer version, or edited by hand, so
 * every part of it is checked.
 */

import * as v from 'valibot';
import { asInFlight, evictionsFrom, finishingOf, inFlightOf } from '../core/model/evictions.ts';
import { OperatorCommand, Pause } from '../core/model/observed/commands.ts';
import { oppositeGroup } from '../core/model/observed/identity.ts';
import { type State, StoredFleetState } from '../core/model/state.ts';
import { Eviction } from '../core/model/stored/eviction.ts';
import { Failover } from '../core/model/stored/failover.ts';
import type { DataOf } from '../core/model/stored/fields.ts';
import { EMPTY_GROUP_STATE, GroupState } from '../core/model/stored/group.ts';
import { printable } from '../text/printable.ts';
import { StateUnreadable } from './errors.ts';
import { migrateCommand, migratePause, migrateStoredState } from './migrate.ts';
import type { PauseRow, Row } from './ports.ts';
import { commandForPrevious, stateForPrevious } from './previous-release.ts';
import { at } from './rewrite.ts';
import { MemberLists, withListsOnce, withListsRestored } from './stored-lists.ts';

const Columns = v.object({
  version: v.pipe(v.number(), v.integer(), v.minValue(1)),
  state: v.nullable(v.string()),
  leaseHolder: v.nullable(v.string()),
  leaseUntilMs: v.nullable(v.number()),
  watcherId: v.nullable(v.string()),
  watcherSinceMs: v.nullable(v.number()),
  pause: v.nullable(v.string()),
  orders: v.nullable(v.string()),
});

/** One fleet's row as both stores keep it: `state`, `pause` and `orders` are JSON. */
export type RowColumns = v.InferOutput<typeof Columns>;

/**
 * The stored layout of the state (schema 1), which differs from `State`. It is flat: the active group's fields are
 * stored next to the fleet's fields, and the other group is in `failover.side`. The list of evictions is stored as
 * `inFlight` and `finishing`. Unknown fields are preserved and ignored, because newer versions only add fields.
 */
const [Forward, Rollback] = Failover.options;
const side = v.nullable(GroupState);
const StoredState = v.looseObject({
  schema: v.literal(1),
  ...GroupState.entries,
  ...StoredFleetState.entries,
  memberLists: v.exactOptional(MemberLists),
  inFlight: v.nullable(Eviction),
  finishing: v.optional(v.array(Eviction), []),
  failover: v.optional(
    v.nullable(
      v.variant('phase', [v.looseObject({ ...Forward.entries, side }), v.looseObject({ ...Rollback.entries, side })]),
    ),
    null,
  ),
});
type StoredState = DataOf<typeof StoredState>;

export const EMPTY_ROW: Row = {
  version: 0,
  state: null,
  lease: null,
  watcher: null,
  pause: null,
  orders: [],
};

/** @throws StateUnreadable if any part of the row is not in a format that this version writes. */
export const rowOf = (fleet: string, columns: Record<keyof RowColumns, unknown>): Row => {
  const parsed = v.safeParse(Columns, columns);
  if (!parsed.success) throw unreadable(fleet, 'row', parsed.issues);
  const { version, state, pause, orders, ...names } = parsed.output;
  return {
    version,
    state: state === null ? null : stateOf(fleet, state),
    lease:
      names.leaseHolder === null || names.leaseUntilMs === null
        ? null
        : { holder: names.leaseHolder, untilMs: names.leaseUntilMs },
    watcher:
      names.watcherId === null || names.watcherSinceMs === null
        ? null
        : { id: names.watcherId, sinceMs: names.watcherSinceMs },
    pause: pause === null ? null : pauseOf(fleet, pause),
    orders: orders === null ? [] : parseCommands(fleet, orders),
  };
};

/**
 * Reads what a pause needs. The emergency stop must work beside a state of any schema, so an unreadable one is left out.
 * @throws StateUnreadable if the version or the pause cannot be read.
 */
export const pauseRowOf = (fleet: string, { version, pause, state }: Record<keyof RowColumns, unknown>): PauseRow => {
  const columns = { ...NO_COLUMNS, version, pause };
  try {
    return rowOf(fleet, { ...columns, state });
  } catch (error) {
    if (!(error instanceof StateUnreadable)) throw error;
    return rowOf(fleet, columns);
  }
};

const NO_COLUMNS = {
  state: null,
  leaseHolder: null,
  leaseUntilMs: null,
  watcherId: null,
  watcherSinceMs: null,
  orders: null,
} as const;

const stateOf = (fleet: string, text: string): State => {
  const value = jsonOf(fleet, 'state', text);
  const { schema } = v.parse(v.fallback(v.looseObject({ schema: v.number() }), { schema: 1 }), value);
  if (schema > 1) {
    throw new StateUnreadable(
      `the state of fleet "${fleet}" has schema ${schema} and this version knows 1: deploy the newer version again; nothing was touched`,
    );
  }
  const parsed = v.safeParse(StoredState, migrateStoredState(value));
  if (!parsed.success) throw unreadable(fleet, 'state', parsed.issues);
  const { memberLists, ...row } = parsed.output;
  return withListsRestored(unflattened(row), memberLists);
};

/** Converts the state to its stored layout. The previous release reads it too, so fields are only ever added. */
const flattened = ({ active, sides, failover, evictions, ...fleetFields }: State): StoredState => {
  const other = sides[oppositeGroup(active)];
  const stored = failover && { ...failover, side: other.lastTickMs === 0 ? null : other };
  const inFlight = inFlightOf({ evictions });
  // A stored eviction is finishing only by being in the `finishing` list, so its own marker is removed.
  const finishing = finishingOf({ evictions }).map(asInFlight);
  return { ...sides[active], ...fleetFields, inFlight, finishing, schema: 1, active, failover: stored };
};

const failoverOf = (stored: NonNullable<StoredState['failover']>): Failover => {
  const { side: _, ...failover } = stored;
  return failover;
};

/**
 * Converts the stored layout to `State`. Unknown fields are kept among the fleet's fields, so that they are written
 * back.
 */
const unflattened = ({ active, failover: stored, ...row }: StoredState): State => {
  const { schema: _, inFlight, finishing, ...flat } = row;
  const [activeGroup, fleetFields] = splitOffGroup(flat);
  const otherGroup = stored?.side ?? EMPTY_GROUP_STATE;
  return {
    ...fleetFields,
    evictions: evictionsFrom({ inFlight, finishing }),
    active,
    sides: active === 'blue' ? { blue: activeGroup, green: otherGroup } : { blue: otherGroup, green: activeGroup },
    failover: stored === null ? null : failoverOf(stored),
  };
};

type GroupField = keyof typeof GroupState.entries;

/** Separates the active group's fields from the fleet's. The schema decides, so a new field needs no change here. */
const splitOffGroup = <T extends Pick<GroupState, GroupField>>(flat: T): readonly [GroupState, Omit<T, GroupField>] => {
  const fields = (isOfGroup: boolean): object =>
    Object.fromEntries(Object.entries(flat).filter(([name]) => Object.hasOwn(GroupState.entries, name) === isOfGroup));
  // oxlint-disable-next-line typescript/no-unsafe-type-assertion -- the type checker cannot follow a filter on keys
  return [fields(true) as GroupState, fields(false) as Omit<T, GroupField>];
};

/**
 * The longest string that is stored in the state; longer ones are truncated. DynamoDB limits an item to 400 KB, and the
 * state holds text from operators and AWS: reasons, refusals, tags and names. No message of Quorate's own comes near
 * this length.
 */
const TEXT_MAX = 2_000;

/** Serializes the state in the format that both stores write. */
export const textOfState = (state: State): string =>
  JSON.stringify(flattened(withListsOnce(stateForPrevious(withFewHostDetails(state)))), (name, value: unknown) =>
    typeof value === 'string' ? truncated(value, TEXT_MAX) : name === MEMORY_TREND_FIELD ? undefined : value,
  );

/** Serializes the queue of commands. */
export const textOfCommands = (commands: readonly OperatorCommand[]): string =>
  JSON.stringify(commands.map(commandForPrevious));

/**
 * The most hosts of all fences whose last output is stored. The loss of a zone among 200 members has 67 fences on 133
 * hosts each, and their output would not fit into the row.
 */
const HOST_DETAILS_MAX = 60;

/** The output is only shown, and only for a failed host. Each fence's first failed host therefore comes first. */
const withFewHostDetails = (state: State): State => {
  const failed = state.fences.flatMap(({ hosts }) => hosts.find(({ status }) => status === 'failed') ?? []);
  const all = new Set([...failed, ...state.fences.flatMap(({ hosts }) => hosts)]);
  const kept = new Set([...all].slice(0, HOST_DETAILS_MAX));
  const fences = state.fences.map((fence) => ({
    ...fence,
    hosts: fence.hosts.map((host) => (kept.has(host) ? host : { ...host, detail: '' })),
  }));
  return { ...state, fences };
};

/** Memory trends are stored outside the row (controller/memory-trends.ts). */
const MEMORY_TREND_FIELD = 'filling';

const truncated = (text: string, lengthMax: number): string =>
  text.length <= lengthMax ? text : printable(text, lengthMax);

/**
 * Truncates `by` and `reason`, because a row that was edited by hand may have text of any length. The limits are twice those of a
 * request (api/text-fields.ts), because one character may take two UTF-16 code units.
 */
const withBoundedText = <T extends Pick<Pause, 'by' | 'reason'>>(written: T): T => ({
  ...written,
  by: truncated(written.by, 200),
  reason: truncated(written.reason, 400),
});

const pauseOf = (fleet: string, text: string): Pause => {
  const parsed = v.safeParse(Pause, migratePause(jsonOf(fleet, 'pause', text)));
  if (!parsed.success) throw unreadable(fleet, 'pause', parsed.issues);
  const { others, ...first } = parsed.output;
  return { ...withBoundedText(first), ...(others && { others: others.map(withBoundedText) }) };
};

const parseCommands = (fleet: string, text: string): readonly OperatorCommand[] => {
  const stored = jsonOf(fleet, 'list of orders', text);
  const parsed = v.safeParse(v.array(OperatorCommand), at('*', migrateCommand)(stored));
  if (!parsed.success) throw unreadable(fleet, 'list of orders', parsed.issues);
  return parsed.output.map(withBoundedText);
};

const jsonOf = (fleet: string, what: string, text: string): unknown => {
  try {
    return JSON.parse(text);
  } catch (cause) {
    throw new StateUnreadable(
      `the ${what} of fleet "${fleet}" is not JSON: restore the row from a backup; nothing was touched`,
      { cause },
    );
  }
};

const unreadable = (fleet: string, what: string, issues: readonly v.BaseIssue<unknown>[]): StateUnreadable => {
  const [first] = issues;
  const where = first === undefined ? '' : ` at ${v.getDotPath(first) ?? 'its root'}: ${first.message}`;
  return new StateUnreadable(
    `the ${what} of fleet "${fleet}" cannot be understood${where}; restore the row from a backup; nothing was touched`,
  );
};
