/**
 * The layout of the member lists (`view` and `lastView`) in the state row. The row has each distinct list once, in
 * `memberLists`. A member has `null` in place of its lists, and their positions in `listsAt`.
 */
import * as v from 'valibot';
import { sameAddresses } from '../core/diagnosis/round.ts';
import { createListTable } from '../core/model/list-table.ts';
import { Address } from '../core/model/observed/identity.ts';
import { activeGroupState, type State } from '../core/model/state.ts';
import { Count, type DataOf, Ms } from '../core/model/stored/fields.ts';
import type { GroupState, MemberState } from '../core/model/stored/group.ts';

export const MemberLists = v.object({
  /** The active group's `lastTickMs` when the lists were stored. */
  atMs: Ms,
  lists: v.array(v.array(Address)),
});
type MemberLists = DataOf<typeof MemberLists>;

/** The positions of `view` and `lastView` in `MemberLists.lists`. */
const ListsAt = v.tuple([v.nullable(Count), v.nullable(Count)]);

/** `listsAt` is not in the schema of `MemberState`, which passes it on unchecked. */
type StoredMember = MemberState & { readonly listsAt?: unknown };
type List = MemberState['view'];

export const withListsOnce = (state: State): State & { readonly memberLists: MemberLists } => {
  const table = createListTable(sameAddresses);
  const stored = withMembers(state, (member) => {
    const listsAt = [member.view, member.lastView].map((list) => list && table.indexOf(list));
    return { ...member, view: null, lastView: null, listsAt };
  });
  return { ...stored, memberLists: { atMs: activeGroupState(state).lastTickMs, lists: table.lists } };
};

/** Undoes `withListsOnce`. A member may also have its lists in full. Members with equal lists get one array. */
export const withListsRestored = (state: State, stored: MemberLists | undefined): State => {
  const lists = stored?.lists ?? [];
  const table = createListTable(sameAddresses);
  const listOf = (inFull: List, index: number | null): List => {
    const list = inFull ?? (index === null ? null : (lists[index] ?? null));
    return list && table.shared(list);
  };
  return withMembers(state, ({ listsAt, ...member }) => {
    const [viewAt, lastViewAt] = v.is(ListsAt, listsAt) ? listsAt : [null, null];
    return { ...member, view: listOf(member.view, viewAt), lastView: listOf(member.lastView, lastViewAt) };
  });
};

const withMembers = (state: State, change: (member: StoredMember) => StoredMember): State => {
  const changed = (group: GroupState): GroupState => ({
    ...group,
    nodes: Object.fromEntries(Object.entries(group.nodes).map(([id, member]) => [id, change(member)])),
  });
  return { ...state, sides: { blue: changed(state.sides.blue), green: changed(state.sides.green) } };
};
