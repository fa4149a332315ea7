/**
 * The `member.canary` field of a fleets file: the name of the Hazelcast map that the canary probe reads, or off. YAML
 * parses words such as "no" and "off" as strings, so they are recognised here and not taken for map names.
 */
import * as v from 'valibot';
import { text } from './schema-parts.ts';
import { allowed } from './wording.ts';

export const DEFAULT_CANARY_MAP = 'quorate-canary';
const ALLOWED = 'the name of a map, or off';

const NO = /^(off|no|n|none|never|false|disabled?|0)$/i;
const YES = /^(on|yes|y|true|enabled?|1)$/i;

export const canaryField = v.pipe(
  v.optional(v.union([text(/^[A-Za-z0-9][\w.-]{0,127}$/, ALLOWED), v.boolean()], allowed(ALLOWED)), DEFAULT_CANARY_MAP),
  v.description(
    `The map that the canary reads to check that a member's partition threads run. With off, or on Hazelcast 3.x, stuck threads, cut links and unserved data are not detected. On 2.x, this map must have no MapStore. Default ${DEFAULT_CANARY_MAP}.`,
  ),
);

/** `null`: the canary is off. */
export const canaryMap = (setting: string | boolean): string | null => {
  const spelling = String(setting);
  if (NO.test(spelling)) return null;
  return YES.test(spelling) ? DEFAULT_CANARY_MAP : spelling;
};
