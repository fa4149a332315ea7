/** The fields of the policy that each tick copies into its summary, because alerts and messages read only the state. */

import * as v from 'valibot';
import { OptionalTrue } from './stored/fields.ts';

export const StoredPolicy = v.object({
  mode: v.string(),
  failover: v.string(),
  restartMajority: OptionalTrue,
  restart: OptionalTrue,
  hasShortWaits: OptionalTrue,
  /** The remedies that three counted copies would add: `shortWaits` and `majority`. */
  withCopies: v.exactOptional(v.array(v.string())),
});
export type StoredPolicy = v.InferOutput<typeof StoredPolicy>;
