/** Finds the members that stay down while neither Quorate nor Auto Scaling will do anything about it. */

import { operationOn } from '../facts/operation.ts';
import type { Assessment, SafetyBlock } from '../model/actions.ts';
import { isPaused } from '../model/observation.ts';
import { type InstanceId, isSame } from '../model/observed/identity.ts';
import { keptSuspended } from '../remediation/reversible/protection.ts';
import { blocksKept } from '../safety/operator-intent.ts';
import { ALERT_TIMES } from './times.ts';

/** The hosts of a zone, or those of a deployment's batch, go down within this time. */
const TOGETHER_MS = 30_000;

/**
 * The members that are down beyond their grace, because somebody has stopped or deregistered them, or because Quorate holds Auto
 * Scaling back and does nothing itself. `quorate keep` and `quorate pause` say that this is intended.
 */
export const membersLeftDown = (
  { state, nodes, facts: { chosenState }, observation }: Assessment,
  blocks: readonly SafetyBlock[],
): readonly InstanceId[] => {
  if (isPaused(observation) || chosenState !== null) return [];
  const isHoldingBack = keptSuspended(state).length > 0;
  const down = nodes.filter(({ instanceId, condition, facts }) => {
    const isUnattended = operationOn(state, instanceId) === 'none' || blocks.some(isSame({ instanceId }));
    return (
      condition === 'Dead' &&
      (facts.absence === 'stopped' || facts.absence === 'deregistered' || isHoldingBack) &&
      isUnattended &&
      blocksKept(observation.inventory, instanceId).length === 0
    );
  });
  const firstEndMs = Math.min(...down.map(({ facts }) => facts.graceEndMs));
  if (observation.nowMs < firstEndMs + ALERT_TIMES.leftDownMs) return [];
  // Members that went down together share one page, although their graces end some seconds apart.
  const endedByMs = Math.max(firstEndMs + TOGETHER_MS, observation.nowMs - ALERT_TIMES.leftDownMs);
  return down.filter(({ facts }) => facts.graceEndMs <= endedByMs).map(({ instanceId }) => instanceId);
};
