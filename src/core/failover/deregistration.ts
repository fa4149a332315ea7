/**
 * Deregisters the members that a failover kills. The load balancer would otherwise send them requests until their health
 * checks have failed, and again whenever it fails open.
 *
 * Each member gets a record in `State.aside`, so it is registered again if it recovers (evict/restarts.ts). At the
 * traffic switch the records move into the failover, where a failback finds them.
 */
import type { Act, ActionOutcome, Member, Tick } from '../acts.ts';
import { isRegisterSettled, restartRecordOf } from '../evict/restarts.ts';
import { inventoryOf } from '../observation.ts';
import { isSame, targetOf } from '../observed/identity.ts';
import { isLeaving } from '../observed/inventory.ts';
import { ownershipProblems } from '../safety/ownership.ts';
import type { State } from '../state.ts';
import type { Failover } from '../stored/failover.ts';
import type { DeregisteredMember } from '../stored/reversible-changes.ts';

/** @returns the actions, and the tick whose state records them */
export const deregisterVictims = (
  tick: Tick,
  victims: readonly Member[],
): { readonly tick: Tick; readonly acts: readonly Act[] } => {
  const { state } = tick;
  const records = victims.map((node): DeregisteredMember => {
    const record = state.aside.find(isSame(node)) ?? restartRecordOf(tick, node);
    const deregistrations = (record.deregistrations ?? 0) + 1;
    return { ...record, isKilled: true, ...(!record.isOut && { deregistrations }) };
  });
  const aside = [...state.aside.filter((each) => !victims.some(isSame(each))), ...records];
  return {
    tick: { ...tick, state: { ...state, aside } },
    acts: records
      .filter(({ isOut }) => !isOut)
      .map((record) => ({ kind: 'deregister', target: targetOf(record) })),
  };
};

/** At the traffic switch, hands the old group's members that Quorate has deregistered over to the failover. */
export const withDeregisteredMembers = (
  { deregistered: _earlier, ...failover }: Failover,
  { aside }: State,
): Failover => {
  const ours = aside.filter((each) => each.deregistrations !== undefined && each.wasOut !== true);
  return ours.length === 0 ? failover : { ...failover, deregistered: ours.map(targetOf) };
};

/**
 * In a failback, registers those members again. They may have restarted since, and the load balancer's health checks
 * keep requests away from any that have not.
 */
export const registerForFailback = (
  tick: Tick,
  { to, deregistered = [] }: Failover,
): readonly Act[] => {
  const group = inventoryOf(tick, to);
  if (!group.ok) return [];
  return group.value.instances
    .filter((each) => deregistered.some(isSame(each)) && each.ec2State === 'running')
    .filter((each) => !isLeaving(each))
    .filter(({ instanceId }) => ownershipProblems(group.value, instanceId).length === 0)
    .map((each) => ({ kind: 'register', target: targetOf(each), side: to }));
};

/** Forgets a member that has been registered again. */
export const withRegistrationOutcome = (failover: Failover, outcome: ActionOutcome): Failover =>
  failover.deregistered !== undefined && isRegisterSettled(outcome)
    ? {
        ...failover,
        deregistered: failover.deregistered.filter((each) => !isSame(each)(outcome)),
      }
    : failover;
