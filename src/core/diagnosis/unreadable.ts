/**
 * Members may close the probers' connections and go on serving, as after a change to TLS or a client filter. Their wrong
 * answers then say nothing about them. That doubt lasts until a prober reads a member again, whatever else happens.
 */

import { passesForAnyProber } from '../facts/probes.ts';
import type { BasicFacts, GroupFacts } from '../model/facts.ts';
import type { GroupState } from '../model/stored/group.ts';

type Doubt = Pick<GroupState, 'isUnreadable'>;

/** A closed port and a host that reports exhausted memory are evidence about the member itself. */
const isUnread = ({ probes, process }: BasicFacts): boolean =>
  process === 'running' && (probes.answer === 'wrong' || probes.isUnreadable);

/** The doubt begins when at least half of the members are unread while their applications pass the check. */
export const unreadableAfter = (before: Doubt, { members }: GroupFacts): Doubt => {
  const running = [...members.values()].filter(({ instance }) => instance === 'running');
  const unread = running.filter(isUnread);
  if (unread.length === 0 || running.some(({ probes }) => passesForAnyProber(probes))) return {};
  const serving = unread.filter(({ serving: { application } }) => application === 'passes');
  return before.isUnreadable === true || 2 * serving.length >= running.length ? { isUnreadable: true } : {};
};

export const mayOnlyBeUnreadable = (group: Doubt, member: BasicFacts): boolean =>
  group.isUnreadable === true && isUnread(member);
