/**
 * Gives equal member lists one array in the controller, whichever member, slice, prober or round they came from. Lists
 * can then be compared by identity first, and take their memory once. A list is held only while something else uses it.
 */
import type { ViewMember } from '../core/model/observed/probes.ts';

type MemberList = readonly ViewMember[];

const lists = new Map<string, WeakRef<MemberList>>();
const collected = new FinalizationRegistry<string>((key) => {
  if (lists.get(key)?.deref() === undefined) lists.delete(key);
});

const keyOf = (list: MemberList): string =>
  list.map(({ address, uuid, hasNeighbour = false }) => `${address} ${uuid} ${hasNeighbour}`).join();

export const sharedList = (list: MemberList): MemberList => {
  const key = keyOf(list);
  const known = lists.get(key)?.deref();
  if (known !== undefined) return known;
  lists.set(key, new WeakRef(list));
  collected.register(list, key);
  return list;
};
