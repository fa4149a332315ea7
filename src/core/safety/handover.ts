/**
 * The rules for stopping a member that AWS is about to take away. Such a member will be lost anyway, so the usual
 * quorum check (I3) and the rate limit (I9) do not apply. The last-copy rule (I13) still does.
 */

import { departureOf } from '../facts/instance.ts';
import { type Assessment, blockedBy, type SafetyBlock } from '../model/actions.ts';
import type { MemberFacts } from '../model/derived-facts.ts';
import { waitsFor } from './one-at-a-time.ts';

export const blocksHandover = (
  { state, facts, observation: { inventory, nowMs } }: Assessment,
  { instanceId }: MemberFacts,
): readonly SafetyBlock[] => {
  const announced = inventory.ok
    ? inventory.value.instances
        .filter((each) => departureOf(each, inventory.value, nowMs) !== null)
        .map((each) => each.instanceId)
    : [];
  const stays = facts.cluster.majority.some(
    (id) => !announced.includes(id) && facts.members.get(id)?.isHealthy === true,
  );
  const problems: readonly [boolean, SafetyBlock['rail'], string][] = [
    [!announced.includes(instanceId), 'I2', 'AWS has not announced its departure'],
    [!stays, 'I3', 'no healthy member would stay'],
    [waitsFor(state, 'handoverStop') !== undefined, 'I1', 'another member is being removed'],
  ];
  return problems.flatMap(([applies, rail, reason]) => (applies ? [blockedBy(rail, reason, instanceId)] : []));
};
