/**
 * Members that hang together are restarted on their hosts if a counted copy remains. That keeps every map, which a
 * failover does not. It applies where no eviction would begin for minutes: the others have no quorum, or have dropped the
 * hung members. safety/surviving-copy.ts has the conditions.
 *
 * One of them is only quarantined, and is restarted when the others have made backups. So the failure of a survivor
 * destroys nothing. Each host gets a timed command (witnessed-kill.ts), so it acts only on a member that it finds silent
 * too. Either all hosts are asked or none, because the survivors wait for as long as one member hangs.
 */

import { blockedBy, type Member, type PlanContext, type SafetyBlock } from '../../model/actions.ts';
import { quorumOf } from '../../model/diagnosis.ts';
import type { KillIntent } from '../../model/intent.ts';
import { isSame } from '../../model/observed/identity.ts';
import { quarantineOf, quarantinesOf } from '../../model/quarantines.ts';
import { isRestarting } from '../../model/restarts.ts';
import { activeGroupState } from '../../model/state.ts';
import { witnessedKillsOf } from '../../model/witnessed-kills.ts';
import { ruleOf } from '../../safety/names.ts';
import { waitsFor } from '../../safety/one-at-a-time.ts';
import { blocksFor } from '../../safety/permit.ts';
import { isHostFit } from '../operations/restart-begin.ts';
import { awaitsTimedKill, hasHadTimedKill, timedKillLeadMs } from '../operations/witnessed-kill.ts';

export const hungMajority = (tick: PlanContext): KillIntent | null => {
  const { policy, observation } = tick;
  const hung = hungTogether(tick);
  const atMs = Math.max(observation.nowMs, ...hung.map(toleranceEndOf));
  const members = hung.filter((node) => isUnasked(tick, node));
  const isComplete = hung.every((node) => members.includes(node) || awaitsTimedKill(tick, node));
  const isDue = members.length > 0 && isComplete && atMs - observation.nowMs <= timedKillLeadMs(policy);
  if (!isDue || blocksOfVictims(tick, hung).length > 0) return null;
  const kept = memberToKeep(tick, hung);
  return { members, atMs, isTimed: true, isOfMajority: true, ...(kept && { kept }) };
};

/** A command that is sent again keeps the same member. One that waits for a person has the data of an earlier hang. */
const memberToKeep = ({ state }: PlanContext, hung: readonly Member[]): Member | undefined => {
  const [asked] = [
    ...witnessedKillsOf(state).filter(({ isQuarantine }) => isQuarantine),
    ...quarantinesOf(state).filter(({ isOfMajority, needsDecision }) => isOfMajority && !needsDecision),
  ];
  return asked === undefined ? hung.at(-1) : hung.find(isSame(asked));
};

/** Why members that have hung together for their whole tolerance are not restarted. */
export const blocksMajorityRestart = (tick: PlanContext): readonly SafetyBlock[] => {
  const hung = hungTogether(tick);
  const isOverdue = hung.every((node) => tick.observation.nowMs >= toleranceEndOf(node));
  return isOverdue
    ? blocksOfVictims(tick, hung)
        .filter((block) => ruleOf(block).protectsData === 'lastCopy')
        .slice(0, 1)
    : [];
};

const toleranceEndOf = ({ suspicion }: Member): number => suspicion?.ripeAtMs ?? Infinity;

/** How long after the tolerance a kill that SSM did not accept is sent again. A failover is confirmed after that. */
const RETRY_MS = 5_000;

const isUnasked = (tick: PlanContext, node: Member): boolean => {
  const { nowMs } = tick.observation;
  const known = witnessedKillsOf(tick.state).find(isSame(node));
  if (known === undefined) return !hasHadTimedKill(tick, node);
  return known.isTimed === true
    ? known.commandId === null && nowMs < toleranceEndOf(node) + RETRY_MS
    : nowMs >= known.notAfterMs;
};

/**
 * The failing members whose processes may still run, if one of them is silent and several members have failed. Members
 * that have crashed, or were killed or quarantined, need no command, but count as failed.
 */
const hungTogether = ({ policy, state, nodes, facts: { cluster } }: PlanContext): readonly Member[] => {
  if (policy.restartMajority !== true || cluster.majority.length === 0) return [];
  const failed = nodes.filter(({ suspicion, facts }) => suspicion !== null && facts.slot !== null);
  const hung = failed.filter(
    ({ instanceId, facts }) =>
      facts.mayBeRunning && !isRestarting(state, instanceId) && quarantineOf(state, instanceId) === undefined,
  );
  const missing = activeGroupState(state).seats.length - cluster.majority.length;
  const hasQuorum = cluster.majority.length >= quorumOf(activeGroupState(state).seats.length);
  const isBeyondEviction = !hasQuorum || hung.every(({ facts }) => !facts.isListed);
  const isEvicted = hung.some((node) => waitsFor(state, 'majorityRestart', node.instanceId) !== undefined);
  return missing > 1 && isBeyondEviction && !isEvicted && hung.some(({ facts }) => facts.isSilent) ? hung : [];
};

const blocksOfVictims = (tick: PlanContext, hung: readonly Member[]): readonly SafetyBlock[] =>
  hung.flatMap(({ instanceId }) => [
    ...blocksFor(tick, { kind: 'kill', purpose: 'majority', instanceId }),
    ...(isHostFit(tick, instanceId)
      ? []
      : [
          blockedBy(
            'I13',
            `the unresponsive members are not restarted together: ${instanceId} is impaired, leaving or without an SSM agent`,
          ),
        ]),
  ]);
