/** Tracks the members that are healthy, but get no requests. Such a member holds data and counts towards quorum, but does not serve. */

import { isLeaving } from '../facts/instance.ts';
import { hasStoppedServing } from '../facts/serving.ts';
import { isDeregistered } from '../facts/targets.ts';
import { type InstanceId, isSame } from '../model/observed/identity.ts';
import { isInOwnStandby } from '../model/observed/inventory.ts';
import { activeGroupState, type State } from '../model/state.ts';
import type { GroupState, MemberState } from '../model/stored/group.ts';
import type { ProbedNode } from './member.ts';

/** A read that fails changes nothing. A failing application is a finding of its own (request-failures.ts). */
export const noTrafficAfter = (
  { instance, memory: { noTraffic }, facts }: ProbedNode,
  group: GroupState,
  nowMs: number,
): Pick<MemberState, 'noTraffic'> => {
  const isFit = facts.membership === 'member' && !hasStoppedServing(facts, group);
  const isExpected = isFit && !isLeaving(instance) && !isInOwnStandby(instance) && instance.kept === undefined;
  const traffic = isExpected ? facts.serving.traffic : 'yes';
  if (traffic === 'unread') return {};
  if (traffic === 'yes') return noTraffic === undefined ? {} : { noTraffic: null };
  // The time starts again with each new cause, so the two stages of one deregistration count as one.
  const target = isDeregistered(instance) ? 'unregistered' : instance.target;
  const cause = instance.lifecycle === 'InService' ? target : instance.lifecycle;
  return { noTraffic: { sinceMs: noTraffic?.cause === cause ? noTraffic.sinceMs : nowMs, cause } };
};

export interface IdleMember extends NonNullable<MemberState['noTraffic']> {
  readonly instanceId: InstanceId;
}

/** The healthy members that get no traffic, the one that has waited longest first. */
export const idleMembers = (state: State): readonly IdleMember[] =>
  Object.entries(activeGroupState(state).nodes)
    .flatMap(([instanceId, { noTraffic, missingSinceMs }]) =>
      noTraffic == null || missingSinceMs !== null ? [] : [{ ...noTraffic, instanceId }],
    )
    .toSorted((a, b) => a.sinceMs - b.sinceMs);

/** The idle members that keep the incident open. One that was idle before it began may be kept out on purpose. */
export const awaitedIdleMembers = (state: State): readonly IdleMember[] =>
  idleMembers(state).filter(({ sinceMs }) => sinceMs >= (state.incident?.sinceMs ?? Infinity));

/** The idle members that should get traffic: those that an incident waits for, and those that a launch hook holds. */
export const expectedIdleMembers = (state: State): readonly IdleMember[] => {
  const awaited = awaitedIdleMembers(state);
  return idleMembers(state).filter((each) => each.cause.startsWith('Pending') || awaited.some(isSame(each)));
};
