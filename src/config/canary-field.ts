/** Which map the canary reads. YAML reads some spellings of no as words, and a map of such a name is no canary's. */
import * as v from 'valibot';
import { text } from './schema-parts.ts';
import { allowed } from './wording.ts';

const STANDARD = 'quorate-canary';
const ALLOWED = 'the name of a map, or off';

const NO = /^(off|no|n|none|never|false|disabled?|0)$/i;
const YES = /^(on|yes|y|true|enabled?|1)$/i;

export const canaryField = v.pipe(
  v.optional(v.union([text(/^[A-Za-z0-9][\w.-]{0,127}$/, ALLOWED), v.boolean()], allowed(ALLOWED)), STANDARD),
  v.description(`Map that the canary probes, or off. On 2.x it must have no MapStore. Default ${STANDARD}.`),
);

/** `null`: it is off. */
export const canaryMap = (said: string | boolean): string | null => {
  const word = String(said);
  if (NO.test(word)) return null;
  return YES.test(word) ? STANDARD : word;
};
