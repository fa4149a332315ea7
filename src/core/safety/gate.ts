/**
 * The gate for destructive actions. It assumes that the diagnosis is wrong, and asks what the action would then destroy.
 *
 *   the member is            it may be killed, fenced or terminated when
 *   responsive               another member has a copy of its data (last-copy.ts), and the last kill helped (remedy.ts)
 *   without a process        its host reports that the service has failed, or its startup grace is over (restart-grace.ts)
 *   silent, out of memory    it cannot hand its data over, so always, unless it may return with a last copy (silent-member.ts)
 *
 * So a wrong diagnosis costs at most one responsive member, and no data that has a synchronous backup. An operator's command overrides
 * the gate. permit.ts says which actions must pass it.
 */

import { type Assessment, blockedUnlessEvicted, type SafetyBlock } from '../model/actions.ts';
import type { MemberFacts } from '../model/derived-facts.ts';
import type { InstanceId } from '../model/observed/identity.ts';
import type { State } from '../model/state.ts';
import { causeOf } from '../model/stored/eviction.ts';
import { isSyncing, lastCopyRisk } from './last-copy.ts';
import { failedRemedy } from './remedy.ts';
import { blocksDuringRestart } from './restart-grace.ts';
import { blocksSilentLastCopy } from './silent-member.ts';

/**
 * The blocks with which the gate protects this member now; empty if there are none, or if an operator's command
 * overrides them. Some actions that destroy nothing, such as suspending Auto Scaling's health checks, also depend on
 * this result.
 */
export const blocksDestruction = (situation: Assessment, instanceId: InstanceId): readonly SafetyBlock[] => {
  const member = situation.facts.members.get(instanceId);
  return member === undefined || isOverridden(situation.state, instanceId) ? [] : blocksByGate(situation, member);
};

export const blocksByGate = (situation: Assessment, member: MemberFacts): readonly SafetyBlock[] => {
  const { instanceId } = member;
  // A member that responds can be in quarantine while its host has not received the command.
  const silent = blocksSilentLastCopy(situation, member);
  if (!member.isResponsive) return [...blocksDuringRestart(situation, member), ...silent];
  if (silent.length > 0) return silent;
  const futile = failedRemedy(situation, member);
  const risk = lastCopyRisk(situation, member);
  return [
    ...(futile === null ? [] : [blockedUnlessEvicted('I14', futile, instanceId)]),
    ...(risk === null ? [] : [lastCopyBlock(situation, member, risk)]),
  ];
};

/** `evict` also overrides the wait for backups, but the reason does not suggest that. */
const lastCopyBlock = (situation: Assessment, member: MemberFacts, risk: string): SafetyBlock => {
  const { instanceId } = member;
  const lastCopy = `${instanceId} responds and may hold the only copy of some data (${risk})`;
  if (!isSyncing(situation, member)) return blockedUnlessEvicted('I13', lastCopy, instanceId);
  const reason = `${lastCopy}, until backups are in sync`;
  return { ...blockedUnlessEvicted('I13', reason, instanceId), reason, code: 'syncing' };
};

/** An operator's command overrides the gate for this member. */
export const isOverridden = (state: State, instanceId: InstanceId): boolean =>
  isForcedFailover(state) ||
  state.evictions.some((each) => each.instanceId === instanceId && causeOf(each) === 'command');

/**
 * Whether a failover that an operator commanded overrides the gate. It does so only in the group that traffic is
 * leaving, and only until the failover has switched the traffic, has ended or is rolled back.
 */
const isForcedFailover = ({ failover, active }: State): boolean =>
  failover?.isForced === true && failover.from === active && failover.phase !== 'undo' && failover.phase !== 'settle';
