import * as v from 'valibot';

/** A read-only list. */
export const list = <const T extends v.GenericSchema>(item: T) => v.pipe(v.array(item), v.readonly());
