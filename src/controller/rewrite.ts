/** Rewrites parts of parsed JSON before it is validated. A part that does not have the expected form stays as it is. */
import * as v from 'valibot';

export type Rewrite = (value: unknown) => unknown;

/** Applies the rewrites in order. */
export const inTurn =
  (...rewrites: readonly Rewrite[]): Rewrite =>
  (value) =>
    rewrites.reduce((each, rewrite) => rewrite(each), value);

/** Converts an object that has these fields. `convert` gets the object's other fields too. */
export const matching = <Entries extends v.ObjectEntries>(
  entries: Entries,
  convert: (found: v.InferInput<v.LooseObjectSchema<Entries, undefined>>) => unknown,
): Rewrite => {
  const form = v.looseObject(entries);
  return (value) => (!Array.isArray(value) && v.is(form, value) ? convert(value) : value);
};

/** @param path field names with dots between them. `*` stands for every entry of a record or an array. */
export const at = (path: string, rewrite: Rewrite): Rewrite =>
  path.split('.').reduceRight((inner, name) => (name === '*' ? inEach(inner) : inField(name, inner)), rewrite);

const isRecord = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

const inField =
  (name: string, rewrite: Rewrite): Rewrite =>
  (value) =>
    isRecord(value) && name in value ? { ...value, [name]: rewrite(value[name]) } : value;

const inEach =
  (rewrite: Rewrite): Rewrite =>
  (value) => {
    if (Array.isArray(value)) return value.map((item) => rewrite(item));
    return isRecord(value)
      ? Object.fromEntries(Object.entries(value).map(([key, each]) => [key, rewrite(each)]))
      : value;
  };

/** Removes fields from an object. */
export const without =
  (...names: readonly string[]): Rewrite =>
  (value) =>
    isRecord(value) ? Object.fromEntries(Object.entries(value).filter(([name]) => !names.includes(name))) : value;
