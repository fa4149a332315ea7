/**
 * The requests of the replication function. They are validated here, because callers other than the controller could
 * invoke it.
 */
import * as v from 'valibot';
import type { Fallible } from '../../core/model/observed/fallible.ts';
import { GroupColor } from '../../core/model/observed/identity.ts';
import { REPLICATED_MEMBERS_MAX } from '../../core/model/size-limits.ts';
import type { DataOf } from '../../core/model/stored/fields.ts';

const RequestMember = v.strictObject({
  instanceId: v.pipe(v.string(), v.regex(/^i-[0-9A-Za-z]{1,40}$/)),
  address: v.pipe(v.string(), v.ipv4()),
});
const GroupMembers = v.strictObject({
  side: GroupColor,
  /** The members to connect to. For the source, only the readable members are listed. */
  nodes: v.pipe(v.array(RequestMember), v.minLength(1), v.maxLength(REPLICATED_MEMBERS_MAX)),
});
export type GroupMembers = DataOf<typeof GroupMembers>;

const RequestFleetName = v.pipe(v.string(), v.regex(/^[a-z][a-z0-9-]{0,31}$/));
const JobNumber = v.pipe(v.number(), v.integer(), v.minValue(1));

const ReplicateRequest = v.pipe(
  v.strictObject({
    fleet: RequestFleetName,
    job: JobNumber,
    from: GroupMembers,
    to: GroupMembers,
    /** The earlier job that this job rolls back, or `null`. */
    undoes: v.optional(v.nullable(JobNumber), null),
  }),
  v.check(({ from, to }) => from.side !== to.side, 'both ends are the same side'),
);
export type ReplicateRequest = DataOf<typeof ReplicateRequest>;

/** Restores the latest snapshot, when no member of the source can be read. */
const RestoreRequest = v.strictObject({ fleet: RequestFleetName, job: JobNumber, restore: GroupMembers });
export type RestoreRequest = DataOf<typeof RestoreRequest>;

/** Takes a session snapshot. */
const TakeSnapshotRequest = v.strictObject({ fleet: RequestFleetName, keep: GroupMembers });
export type TakeSnapshotRequest = DataOf<typeof TakeSnapshotRequest>;

/**
 * Checks, without writing anything, that the replication function can reach its row in the state table, the listed
 * members and the snapshot bucket.
 */
const ReplicationCheckRequest = v.strictObject({
  fleet: RequestFleetName,
  check: v.strictObject({
    side: GroupColor,
    nodes: v.pipe(v.array(RequestMember), v.maxLength(REPLICATED_MEMBERS_MAX)),
  }),
});
export type ReplicationCheckRequest = DataOf<typeof ReplicationCheckRequest>;

export type SessionsRequest = ReplicateRequest | RestoreRequest | TakeSnapshotRequest | ReplicationCheckRequest;

export const readSessionsRequest = (event: unknown): Fallible<SessionsRequest> => {
  const parsed = v.safeParse(schemaFor(event), event);
  if (parsed.success) return { ok: true, value: parsed.output };
  const [issue] = parsed.issues;
  return { ok: false, error: `${v.getDotPath(issue) ?? 'the request'}: ${issue.message}` };
};

const schemaFor = (event: unknown): v.GenericSchema<unknown, SessionsRequest> => {
  const has = (name: string): boolean => typeof event === 'object' && event !== null && name in event;
  if (has('check')) return ReplicationCheckRequest;
  if (has('keep')) return TakeSnapshotRequest;
  return has('restore') ? RestoreRequest : ReplicateRequest;
};
