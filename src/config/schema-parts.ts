/** The building blocks of the fleets file's schema, each with its error message. */
import * as v from 'valibot';
import { allowed, allowedFields, allowedOptions } from './wording.ts';

/** A block in which unknown fields are errors. */
export const block = <const E extends v.ObjectEntries>(entries: E) => v.strictObject(entries, allowedFields(entries));

export const oneOf = <const W extends readonly string[]>(options: W) => v.picklist(options, allowedOptions(options));

export const text = (pattern: RegExp, description: string) =>
  v.pipe(v.string(allowed(description)), v.regex(pattern, allowed(description)));

export const wholeNumber = (min: number, max: number, description: string) => {
  const message = allowed(description);
  return v.pipe(v.number(message), v.integer(message), v.minValue(min, message), v.maxValue(max, message));
};

export const secretName = text(/^[A-Za-z0-9/_+=.@-]{1,512}$/, 'the name of a secret of Secrets Manager');

export const securityGroupId = text(/^sg-[0-9a-z]{8,17}$/, 'a security group such as sg-0a1b2c3d4e5f60718');

export const port = wholeNumber(1, 65_535, 'a port from 1 to 65535');
