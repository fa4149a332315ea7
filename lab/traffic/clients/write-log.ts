/** The writes to one session, to find those that a server acknowledged and a later read did not show. */

/** A session that has never been written reads as this write. */
export const NO_WRITE = 0;

export class WriteLog {
  /** For each acknowledged write, the writes that had been acknowledged before it was sent. Only those are certainly older. */
  readonly #older = new Map<number, ReadonlySet<number>>([[NO_WRITE, new Set()]]);
  readonly #lost = new Set<number>();
  #latest = NO_WRITE;

  /** How many acknowledged writes a later read did not show. */
  get lost(): number {
    return this.#lost.size;
  }

  /** Call this before the write is sent. @returns a function to call if it is acknowledged */
  beginWrite(write: number): () => void {
    const older = new Set(this.#older.keys());
    return () => {
      this.#older.set(write, older);
      this.#latest = Math.max(this.#latest, write);
    };
  }

  /** Call this before the read is sent. @returns a function to call with the write that it shows */
  beginRead(): (shown: number) => void {
    const expected = this.#latest;
    return (shown) => {
      if (this.#older.get(expected)?.has(shown) === true) this.#lost.add(expected);
    };
  }
}
