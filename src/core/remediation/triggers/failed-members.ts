/** The members whose condition is evictable, and whose tolerance has ended. The one that has failed longest goes first. */

import { isBeingStopped } from '../../facts/operation.ts';
import type { Member, PlanContext } from '../../model/actions.ts';
import { isEvictable } from '../../model/diagnosis.ts';
import type { EvictionIntent } from '../../model/intent.ts';
import { blocksSilentLastCopy } from '../../safety/silent-member.ts';
import { isInStartupGrace } from '../deregistered.ts';
import { isFinishing } from '../operations/finishing.ts';
import { awaitsJointEviction } from '../operations/joint-eviction.ts';
import { awaitsTimedKill } from '../operations/witnessed-kill.ts';

export const failedMembers = (tick: PlanContext): EvictionIntent | null => {
  const sinceMs = ({ suspicion }: Member): number => suspicion?.sinceMs ?? 0;
  const candidates = tick.nodes
    .filter((node) => isEvictable(node, tick.observation.nowMs) && !REASONS_TO_WAIT.some((waits) => waits(tick, node)))
    .sort((a, b) => sinceMs(a) - sinceMs(b) || (a.instanceId < b.instanceId ? -1 : 1));
  return candidates.length > 0 ? { candidates } : null;
};

/** Quorate's own stop has ended the member. The operation that requested the stop decides what follows. */
const hasStoppedOnRequest = ({ policy, state, observation }: PlanContext, node: Member): boolean =>
  node.suspicion?.evidence === 'fault' &&
  !node.facts.isListed &&
  isBeingStopped(policy, state, node.instanceId, observation.nowMs);

const isHeldInQuarantine = (tick: PlanContext, { facts }: Member): boolean =>
  blocksSilentLastCopy(tick, facts).some(({ code }) => code === 'quarantined');

/** Each of these keeps a member from being evicted now, although its tolerance has ended. */
const REASONS_TO_WAIT = [
  isFinishing,
  isHeldInQuarantine,
  isInStartupGrace,
  hasStoppedOnRequest,
  awaitsTimedKill,
  awaitsJointEviction,
];
