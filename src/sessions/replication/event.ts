/**
 * The requests of the replication function. They are validated here, because callers other than the controller could
 * invoke it.
 */
import * as v from 'valibot';
import type { Fallible } from '../../core/model/observed/fallible.ts';
import { GroupColor } from '../../core/model/observed/identity.ts';
import type { DataOf } from '../../core/model/stored/fields.ts';

/** A larger cluster is read through the first 100 of its members. */
const NODES_MAX = 100;

const Node = v.strictObject({
  instanceId: v.pipe(v.string(), v.regex(/^i-[0-9A-Za-z]{1,40}$/)),
  address: v.pipe(v.string(), v.ipv4()),
});
const End = v.strictObject({
  side: GroupColor,
  /** The members to connect to. For the source, only the readable members are listed. */
  nodes: v.pipe(v.array(Node), v.minLength(1), v.maxLength(NODES_MAX)),
});
export type End = DataOf<typeof End>;

const Fleet = v.pipe(v.string(), v.regex(/^[a-z][a-z0-9-]{0,31}$/));
const Job = v.pipe(v.number(), v.integer(), v.minValue(1));

const CarryRequest = v.pipe(
  v.strictObject({
    fleet: Fleet,
    job: Job,
    from: End,
    to: End,
    /** The earlier job that this job rolls back, or `null`. */
    undoes: v.optional(v.nullable(Job), null),
  }),
  v.check(({ from, to }) => from.side !== to.side, 'both ends are the same side'),
);
export type CarryRequest = DataOf<typeof CarryRequest>;

/** Restores the latest snapshot, when no member of the source can be read. */
const RestoreRequest = v.strictObject({ fleet: Fleet, job: Job, restore: End });
export type RestoreRequest = DataOf<typeof RestoreRequest>;

/** Takes a session snapshot. */
const KeepRequest = v.strictObject({ fleet: Fleet, keep: End });
export type KeepRequest = DataOf<typeof KeepRequest>;

/** Checks, without writing anything, that the function can reach its row, these members and the snapshot bucket. */
const CheckRequest = v.strictObject({
  fleet: Fleet,
  check: v.strictObject({
    side: GroupColor,
    nodes: v.pipe(v.array(Node), v.maxLength(NODES_MAX)),
  }),
});
export type CheckRequest = DataOf<typeof CheckRequest>;

export type CourierRequest = CarryRequest | RestoreRequest | KeepRequest | CheckRequest;

export const readCourierRequest = (event: unknown): Fallible<CourierRequest> => {
  const parsed = v.safeParse(shapeOf(event), event);
  if (parsed.success) return { ok: true, value: parsed.output };
  const [issue] = parsed.issues;
  return { ok: false, error: `${v.getDotPath(issue) ?? 'the request'}: ${issue.message}` };
};

const shapeOf = (event: unknown): v.GenericSchema<unknown, CourierRequest> => {
  const has = (name: string): boolean => typeof event === 'object' && event !== null && name in event;
  if (has('check')) return CheckRequest;
  if (has('keep')) return KeepRequest;
  return has('restore') ? RestoreRequest : CarryRequest;
};
