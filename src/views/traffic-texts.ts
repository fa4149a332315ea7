/** The texts of the notifications about members that are healthy, but get no traffic or cannot be shown to get any. */

import { impactOf } from '../core/alerting/impact.ts';
import { idleMembers } from '../core/diagnosis/no-traffic.ts';
import { UNREAD_PAGE_MS, unreadForMs } from '../core/diagnosis/optional-reads.ts';
import type { InstanceId } from '../core/model/observed/identity.ts';
import { activeGroupState, type State } from '../core/model/state.ts';
import { namesOf } from '../core/model/stored/group.ts';
import { seconds } from '../core/seconds.ts';
import { listMembers } from '../text/affected-members.ts';
import { describeIdleMember, describeUnrouted, IMPACT_TEXTS, READ_NAMES, UNROUTED_TEXT } from '../text/impact.ts';
import { INVESTIGATE } from './advisory.ts';
import type { MessageText } from './message-parts.ts';

export const unroutedText = (state: State): MessageText => {
  const impact = impactOf(state.summary, 'unrouted');
  const { routedTo, cause } = impact ?? {};
  const about = {
    title: impact === undefined ? IMPACT_TEXTS.unrouted : describeUnrouted(impact),
    users: UNROUTED_TEXT,
  };
  if (cause !== undefined) {
    return {
      ...about,
      section: 'no-targets',
      why: [
        cause === 'detached'
          ? 'the Auto Scaling group no longer has a target group: Terraform or a deployment may have detached it'
          : 'every instance was deregistered: Terraform or a deployment may be detaching the target group',
      ],
      quorate: 'registers only the members that it has deregistered itself',
    };
  }
  return {
    ...about,
    section: 'no-listener',
    why: [
      routedTo === undefined
        ? 'the load balancer reports every target of the group as unused: a deployment or Terraform may have changed the listener'
        : `the listener forwards to the ${routedTo} group, but ${state.active} is active: Terraform may have reverted a failover`,
    ],
    ...(routedTo !== undefined && { besides: 'how many lost their session there is unknown' }),
    quorate: `does not change the listener, which should forward to the ${state.active} group`,
  };
};

/** @param healthy the healthy members, with or without traffic */
export const idleText = (
  state: State,
  victims: readonly InstanceId[],
  healthy: readonly InstanceId[],
): MessageText => ({
  title: `not recovered: no traffic reaches ${listMembers(victims)}`,
  section: 'member-gets-no-traffic',
  why: idleMembers(state)
    .filter(({ instanceId }) => victims.includes(instanceId))
    .map(describeIdleMember),
  users: healthy.every((id) => idleMembers(state).some(({ instanceId }) => instanceId === id))
    ? 'no healthy member gets their requests'
    : 'are served by the other members',
  quorate: 'keeps the incident open until every member gets traffic',
  you: INVESTIGATE,
});

export const unreadText = (state: State, nowMs: number): MessageText => {
  const reads = namesOf(READ_NAMES).flatMap((read) => {
    const forMs = unreadForMs(activeGroupState(state), read, nowMs) ?? 0;
    return forMs >= UNREAD_PAGE_MS ? [{ name: READ_NAMES[read], forMs }] : [];
  });
  return {
    title: `cannot read ${reads.map(({ name }) => name).join(' and ')}`,
    section: 'reads-fail',
    why: reads.map(({ name, forMs }) => `every read of ${name} has failed for ${seconds(forMs)}`),
    users: 'unknown',
    quorate: 'waits for a read until it has failed for 5 min, and then goes on without it',
  };
};
