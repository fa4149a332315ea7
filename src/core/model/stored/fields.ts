/**
 * The building blocks of schemas. Stored data is declared once, as the schema that parses it, and its type is inferred. A field that
 * older versions did not write is optional or has a default.
 */
import * as v from 'valibot';

/** A schema's output type: read-only, and without the unknown fields of other versions, which the row still preserves. */
export type DataOf<Schema extends v.GenericSchema> = KnownFields<v.InferOutput<Schema>>;
type KnownFields<T> = T extends readonly (infer Item)[]
  ? readonly KnownFields<Item>[]
  : T extends object
    ? { readonly [Key in keyof T as unknown extends T[Key] ? never : Key]: KnownFields<T[Key]> }
    : T;

export const Count = v.pipe(v.number(), v.integer(), v.minValue(0));
export const Integer = v.pipe(v.number(), v.integer());
export const OptionalTrue = v.exactOptional(v.literal(true));

/** Milliseconds since the epoch on the controller's clock. The probers' clocks are never used. */
export const Ms = v.number();
export const MsOrNull = v.nullable(Ms);
