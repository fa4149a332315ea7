/** The texts of the notifications about members that keep failing, or stay down, without a remedy in progress. */

import type { Message } from '../core/alerting/message.ts';
import { type InstanceId, isSame } from '../core/model/observed/identity.ts';
import type { State } from '../core/model/state.ts';
import type { CrashLoopObstacle } from '../core/remediation/crash-loop.ts';
import { listMembers } from '../text/affected-members.ts';
import { INVESTIGATE } from './advisory.ts';
import type { MessageText } from './message-parts.ts';

const CRASH_LOOP_OBSTACLES: Readonly<Record<string, string>> = {
  unconfirmed: 'its host has not confirmed that nobody requested the restarts',
  peer: 'another member has failed too, so the cause may be the release or the data',
  deployment: 'a deployment may be running',
  successor: 'replacing another instance for a crash loop has not helped',
} satisfies Record<CrashLoopObstacle, string>;

export const crashLoopText = ({ summary }: State, victims: readonly InstanceId[]): MessageText => {
  const loops = (summary?.crashLoops ?? []).filter(({ instanceId }) => victims.includes(instanceId));
  const obstacle = CRASH_LOOP_OBSTACLES[loops[0]?.obstacle ?? ''] ?? 'a graceful replacement is blocked or has failed';
  return {
    title: `crash loop on ${listMembers(victims)}`,
    section: 'crash-loop',
    why: loops.map(({ instanceId }) => `the process of ${instanceId} has ended at least 3 times in 10 min`),
    users: 'some requests may fail at each crash',
    quorate: `does not replace the instance: ${obstacle}`,
    you: INVESTIGATE,
  };
};

/** @param describeMember gives a member's status in words */
export const leftDownText = (
  { victims, holds }: Message,
  describeMember: (id: InstanceId) => string,
): Omit<MessageText, 'users'> => ({
  title: `${listMembers(victims)} ${victims.length === 1 ? 'is' : 'are'} still down`,
  section: 'member-is-down',
  why: victims.map((id) => {
    const block = holds.find(isSame({ instanceId: id }));
    return block === undefined ? describeMember(id) : `${id}: ${block.override?.cause ?? block.reason}`;
  }),
  quorate: 'neither starts nor replaces it',
});

export const slowStartText = ({ failedLaunches }: State, isServed: boolean): MessageText => ({
  title: 'new instances are terminated before they have started',
  section: 'slow-starts',
  why: [
    `${failedLaunches?.slowStarts} instances had not joined when their startup grace ended: policy.startupGrace may be too short`,
  ],
  users: isServed ? 'are served by the other members' : 'no member serves them',
  quorate: 'keeps replacing such instances, at growing intervals',
  you: INVESTIGATE,
});
