/** The limits on the size of a group. docs/deploy.md, "Size limits", states them for users. */

/**
 * The largest supported group. A prober invocation handles 50 members, and concurrency is reserved for four of them for
 * each group (infra/stack/fleets.cjs). A larger group is still watched.
 */
export const MEMBERS_MAX = 200;

/**
 * The most members of each group that session replication connects to. It needs a client for every member of both
 * groups, and each client keeps the member list. With mock members, that takes 311 MB for two groups of 200, 555 MB for
 * 300 and 913 MB for 400, which leaves too little for the largest ledger (copy-limits.ts). The limit exceeds
 * `MEMBERS_MAX`, so that a group which has outgrown that still keeps its sessions in an emergency.
 */
export const REPLICATED_MEMBERS_MAX = 300;

/** Says that a group is larger than supported; `null` if it is not. */
export const describeOversize = (members: number): string | null =>
  members > MEMBERS_MAX ? `the group has ${members} instances, and at most ${MEMBERS_MAX} are supported` : null;

/** Says that a group is too large for session replication; `null` if it is not. */
export const describeUnreplicated = (members: number): string | null =>
  members > REPLICATED_MEMBERS_MAX
    ? `session replication cannot connect to more than ${REPLICATED_MEMBERS_MAX} members`
    : null;

export const OVERSIZE_REMEDY = `scale in to ${MEMBERS_MAX} instances or fewer, a few at a time`;
