/** A pattern is a cell's name in which each field can be a list, or `*`: `init,elb/3 stuck@2 * 2,40`. */
import { type Cell, GRID, nameOf } from './cells.ts';

const FIELDS = ['set-up', 'number of members', 'first fault', 'second fault', 'offset'] as const;

const VALUES: readonly ReadonlySet<string>[] = FIELDS.map(
  (_, field) => new Set([...GRID.values()].map((cell) => cell[field]!)),
);

/** @throws Error that says what is allowed, unless the pattern matches a cell */
export const namesMatching = (pattern: string): readonly string[] => {
  const fields = pattern.trim().split(/\/|\s+/);
  if (fields.length !== FIELDS.length)
    throw new Error(`"${pattern}" is not SET-UP/MEMBERS FIRST SECOND OFFSET, such as "init/3 hang@2 crash@1 40".`);
  const wanted = fields.map((text, field) => {
    const known = VALUES[field]!;
    const values = text === '*' ? [...known] : text.split(',');
    const unknown = values.find((value) => !known.has(value));
    if (unknown === undefined) return values;
    throw new Error(`"${unknown}" is no ${FIELDS[field]}. Give *, or some of: ${[...known].join(', ')}.`);
  });
  const cells = [...GRID.values()].filter((cell) => cell.every((value, field) => wanted[field]!.includes(value)));
  if (cells.length === 0) throw new Error(`The grid has no story "${pattern}".`);
  return cells.map(nameOf);
};

/** Joins the patterns that differ only in this field. */
const mergedIn = (patterns: readonly Cell[], field: number): readonly Cell[] =>
  [...Map.groupBy(patterns, (each) => each.with(field, '').join(' ')).values()].map((same) => {
    const given = new Set(same.flatMap((each) => each[field]!.split(',')));
    const values = [...VALUES[field]!].filter((value) => given.has(value));
    const text = values.length === VALUES[field]!.size ? '*' : values.join();
    const [setUp = '', members = '', first = '', second = '', offset = ''] = same[0]!.with(field, text);
    return [setUp, members, first, second, offset];
  });

/** Offsets and set-ups most often share a finding. */
const MERGE_ORDER = [4, 0, 3, 2, 1];

/** Few patterns that match exactly these names, in the order of the grid. */
export const patternsOf = (names: readonly string[]): readonly string[] => {
  const given = new Set(names);
  const cells = [...GRID].flatMap(([name, cell]): readonly Cell[] => (given.has(name) ? [cell] : []));
  return MERGE_ORDER.reduce<readonly Cell[]>(mergedIn, cells).map(nameOf);
};
