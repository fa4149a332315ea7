/**
 * Every member lists every other member, and the lists are nearly always equal. Handling each member's list separately
 * would make a tick's work grow with the square of the members. A table holds each distinct list once.
 */

export interface ListTable<List> {
  /** The distinct lists, in the order of their first use. */
  readonly lists: readonly List[];
  /** The position of an equal list in `lists`. A new list is added. */
  indexOf(list: List): number;
  /** The one object that stands for all equal lists. */
  shared(list: List): List;
}

/** @param isEqual compares contents. It is not called again for an object that the table has seen. */
export const createListTable = <List>(isEqual: (a: List, b: List) => boolean): ListTable<List> => {
  const lists: List[] = [];
  const indexes = new Map<List, number>();
  const indexOf = (list: List): number => {
    const known = indexes.get(list) ?? lists.findIndex((each) => isEqual(each, list));
    const index = known === -1 ? lists.push(list) - 1 : known;
    indexes.set(list, index);
    return index;
  };
  return { lists, indexOf, shared: (list) => lists[indexOf(list)] ?? list };
};
