/**
 * The layout of the member lists in a recorded tick. The line has each distinct list once, in `lists`, and its
 * position wherever the list belongs.
 */
import { isDeepStrictEqual } from 'node:util';
import { createListTable } from '../../core/model/list-table.ts';

/** A tree of field names that leads to the lists. `*` stands for every entry of a record or an array. */
type Places = 'list' | { readonly [field: string]: Places };

const ROUNDS: Places = { '*': { findings: { '*': { members: 'list' } } } };
const PLACES: Places = {
  state: { sides: { '*': { nodes: { '*': { view: 'list', lastView: 'list' } } } } },
  observation: { rounds: ROUNDS, rechecks: ROUNDS, move: { other: { rounds: ROUNDS } } },
};

export const withListsOnce = (tick: object): unknown => {
  const table = createListTable<unknown>(isDeepStrictEqual);
  const indexOf = (list: unknown): unknown => (Array.isArray(list) ? table.indexOf(list) : list);
  const line = changed({ ...tick, lists: table.lists }, PLACES, indexOf);
  return table.lists.length === 0 ? tick : line;
};

/** Undoes `withListsOnce` for a parsed line. A position without a list stays a number, which a replay rejects. */
export const withListsRestored = (line: object): unknown => {
  if (!('lists' in line) || !Array.isArray(line.lists)) return line;
  const lists: readonly unknown[] = line.lists;
  return changed(line, PLACES, (index) => (typeof index === 'number' ? (lists[index] ?? index) : index));
};

/** Copies `value` with `change` applied at each of the places that it has. */
const changed = (value: unknown, places: Places | undefined, change: (list: unknown) => unknown): unknown => {
  if (places === 'list') return change(value);
  if (places === undefined || typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map((item) => changed(item, places['*'], change));
  const copy: Record<string, unknown> = { ...value };
  for (const field of Object.keys('*' in places ? copy : places)) {
    if (field in copy) copy[field] = changed(copy[field], places['*'] ?? places[field], change);
  }
  return copy;
};
