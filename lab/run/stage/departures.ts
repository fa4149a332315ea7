/** Tracks which members left the other members' lists, and when. Pure except for its own state and the clock. */

export interface Departures {
  /** @param groups the group of each running host, by address; a host that is missing is off */
  note(lists: Lists, groups: ReadonlyMap<string, string | null>): void;
  /**
   * Returns when the address disappeared from all other members' lists, or `null` if it is still listed or never was.
   */
  of(address: string): number | null;
  /** Returns when the address first disappeared from all other members' lists, even if it has rejoined since. */
  firstOf(address: string): number | null;
}

export const createDepartures = (nowMs: () => number = Date.now): Departures => {
  /** The group, if known, of each address that was ever listed. */
  const known = new Map<string, string | null>();
  const goneAtMs = new Map<string, number>();
  const firstAtMs = new Map<string, number>();

  const note: Departures['note'] = (lists, groups) => {
    const answers = [...lists].flatMap(([asked, list]) =>
      list === null || isOutdated(asked, list, lists) ? [] : [{ asked, list }],
    );
    // If no member returned a current list, this poll says nothing about departures.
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
      // The last remaining member is in no other list, but has not left. A member has left only if another member of
      // its group does not list it.
      const isMissed = answers.some(({ asked }) => asked !== address && (groups.get(asked) ?? null) === group);
      if (isMissed || !groups.has(address)) goneAtMs.set(address, nowMs());
    }
  };
  const of: Departures['of'] = (address) => goneAtMs.get(address) ?? null;
  return { note, of, firstOf: (address) => firstAtMs.get(address) ?? of(address) };
};

/**
 * Whether a member's list is stale, because most members in that list have dropped the member. An isolated member keeps
 * such a list.
 */
const isOutdated = (asked: string, list: readonly string[], lists: Lists): boolean =>
  list.filter((address) => lists.get(address)?.includes(asked) === false).length > list.length / 2;

/**
 * Each member's member list, oldest first, keyed by the member's address. The value is `null` if the member did not
 * respond.
 */
export type Lists = ReadonlyMap<string, readonly string[] | null>;
