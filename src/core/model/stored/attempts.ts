/** The stored records of what was tried and has not helped yet. The rules that read them are in safety/. */
import * as v from 'valibot';
import { InstanceId } from '../observed/identity.ts';
import type { DataOf } from './fields.ts';

/** The attempts at one action (safety/back-off.ts). `kind`, `subject` and `variant` identify the action. */
export const Attempt = v.looseObject({
  kind: v.string(),
  subject: v.string(),
  variant: v.string(),
  /** `null`: the action is about a whole group. */
  instanceId: v.nullable(InstanceId),
  count: v.number(),
  triedAtMs: v.number(),
  /** When the action was last planned, whether or not it was tried then. */
  plannedAtMs: v.number(),
  /** Why the last attempt failed; `null`: AWS accepted it. */
  refusal: v.nullable(v.string()),
});
export type Attempt = DataOf<typeof Attempt>;

/**
 * How many instances were evicted without ever having joined the cluster, and when the last one was. The count is reset
 * when a member joins (safety/limits.ts).
 */
export const FailedLaunches = v.looseObject({
  count: v.number(),
  lastAtMs: v.number(),
  /** How many of them may only have been slow, because their host did not report the service as down. */
  slowStarts: v.exactOptional(v.number()),
});
