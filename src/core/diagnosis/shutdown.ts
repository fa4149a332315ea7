/**
 * Follows a member's graceful shutdown, whoever has begun it. The member serves reads until it has handed its data over,
 * and every write through it fails. That is normal for a moment, and for longer while the data moves (docs/adr/0040).
 */

import { findingsOf } from '../facts/findings.ts';
import type { Observation } from '../model/observation.ts';
import type { InstanceId } from '../model/observed/identity.ts';
import type { GroupState, MemberState } from '../model/stored/group.ts';
import type { Policy } from '../policy.ts';

type Shutdown = MemberState['shutdown'];

/** A pause can hide the state, and without REST a new connection needs a round or two to learn it. */
const UNREPORTED_MAX_MS = 15_000;

export const shutdownAfter = (
  known: Shutdown,
  instanceId: InstanceId,
  { nodes }: Pick<GroupState, 'nodes'>,
  { rounds, nowMs }: Observation,
): Pick<MemberState, 'shutdown'> => {
  const reports = findingsOf(instanceId, rounds).flatMap(({ shutdown }) => shutdown ?? []);
  if (reports.length === 0)
    return known !== undefined && nowMs - known.seenAtMs < UNREPORTED_MAX_MS ? { shutdown: known } : {};
  const isPeerUnfit = Object.entries(nodes).some(
    ([id, peer]) =>
      id !== instanceId && peer.listedSinceMs !== null && (peer.failingSinceMs !== null || peer.shutdown !== undefined),
  );
  const shutdown = {
    sinceMs: nowMs,
    progressAtMs: nowMs,
    ...known,
    seenAtMs: nowMs,
    ...(isPeerUnfit && { peerUnfitAtMs: nowMs }),
  };
  const partitions = Math.min(...reports.map((each) => each.partitions ?? Infinity));
  const hasProgressed = partitions < (shutdown.partitions ?? Infinity);
  return { shutdown: hasProgressed ? { ...shutdown, partitions, progressAtMs: nowMs } : shutdown };
};

/** Whether the member has not been seen to hand over a partition for as long as a whole stop may take. */
export const isShutdownStalled = (policy: Policy, shutdown: Shutdown, nowMs: number): boolean =>
  nowMs - (shutdown?.progressAtMs ?? nowMs) >= policy.stopDeadlineMs;

/** From when the member itself is at fault. That needs a count of its partitions, and healthy members to take them. */
export const shutdownHangsAtMs = (policy: Policy, shutdown: Shutdown): number =>
  shutdown?.partitions === undefined
    ? Infinity
    : Math.max(shutdown.progressAtMs, shutdown.peerUnfitAtMs ?? 0) + policy.stopDeadlineMs;
