/** Who left the others' lists, and when. Pure but for its memory and the clock. */

export interface Departures {
  /** @param groups of the hosts that are on, by address: who is not in here is off */
  note(lists: Lists, groups: ReadonlyMap<string, string | null>): void;
  /** When the address was first in no other member's list any more; `null`: not yet, or never listed. */
  of(address: string): number | null;
  /** The same for its first departure, even if it has come back since. */
  firstOf(address: string): number | null;
}

export const createDepartures = (nowMs: () => number = Date.now): Departures => {
  /** By address once listed: its group, as far as it is known. */
  const known = new Map<string, string | null>();
  const goneAtMs = new Map<string, number>();
  const firstAtMs = new Map<string, number>();

  const note: Departures['note'] = (lists, groups) => {
    const answers = [...lists].flatMap(([asked, list]) =>
      list === null || isOutdated(asked, list, lists) ? [] : [{ asked, list }],
    );
    // Without any answer nothing is known.
    if (answers.length === 0) return;
    const listed = new Set(answers.flatMap(({ asked, list }) => list.filter((address) => address !== asked)));
    for (const [address, group] of groups) if (known.has(address)) known.set(address, group);
    for (const address of listed) {
      known.set(address, groups.get(address) ?? known.get(address) ?? null);
      const atMs = goneAtMs.get(address);
      if (atMs !== undefined && !firstAtMs.has(address)) firstAtMs.set(address, atMs);
      goneAtMs.delete(address);
    }
    for (const [address, group] of known) {
      if (listed.has(address) || goneAtMs.has(address)) continue;
      // A member that is left alone is in no other list, and has not left: that takes one of its own side that does not list it.
      const isMissed = answers.some(({ asked }) => asked !== address && (groups.get(asked) ?? null) === group);
      if (isMissed || !groups.has(address)) goneAtMs.set(address, nowMs());
    }
  };
  const of: Departures['of'] = (address) => goneAtMs.get(address) ?? null;
  return { note, of, firstOf: (address) => firstAtMs.get(address) ?? of(address) };
};

/** A member that is cut off goes on with its old list, though most members in it have dropped it. */
const isOutdated = (asked: string, list: readonly string[], lists: Lists): boolean =>
  list.filter((address) => lists.get(address)?.includes(asked) === false).length > list.length / 2;

/** Addresses that a member lists, oldest first; `null` when it did not answer. */
export type Lists = ReadonlyMap<string, readonly string[] | null>;
