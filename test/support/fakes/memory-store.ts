/** An in-memory state store that satisfies the store contract suite. */

import { withQueuedCommand } from '../../../src/controller/command-queue.ts';
import { StoreUnavailable } from '../../../src/controller/errors.ts';
import type { Notes, Row, StateStore, StateWrite, Successor } from '../../../src/controller/ports.ts';
import { rowOf, textOfState } from '../../../src/controller/state-row.ts';
import type { OperatorCommand } from '../../../src/core/model/observed/commands.ts';

const EMPTY: Row = {
  version: 0,
  state: null,
  lease: null,
  watcher: null,
  pause: null,
  orders: [],
};

export const OTHER_COLUMNS = {
  version: 1,
  leaseHolder: null,
  leaseUntilMs: null,
  watcherId: null,
  watcherSinceMs: null,
  pause: null,
  orders: null,
};

export class MemoryStore implements StateStore {
  readonly #rows = new Map<string, Row>();
  readonly #notes = new Map<string, string>();
  readonly notes: Notes = {
    read: async (fleet, topic) => {
      this.#check();
      return await Promise.resolve(this.#notes.get(`${fleet} ${topic}`) ?? null);
    },
    write: async (fleet, topic, text) => {
      this.#check();
      this.#notes.set(`${fleet} ${topic}`, text);
      await Promise.resolve();
    },
  };
  /** While true, every call fails as if the store were unreachable. */
  down = false;
  /** Called before each write, so that a test can simulate a concurrent write. */
  beforeSave: ((write: StateWrite) => void) | null = null;

  row(fleet: string): Row {
    return this.#rows.get(fleet) ?? EMPTY;
  }

  put(fleet: string, change: Partial<Row>): void {
    const row = this.row(fleet);
    this.#rows.set(fleet, { ...row, ...change, version: row.version + 1 });
  }

  /** Passes the state through its stored form, which is all that a new invocation gets from a real store. */
  reopen(fleet: string): void {
    const row = this.row(fleet);
    if (row.state === null) return;
    const { state } = rowOf(fleet, { ...OTHER_COLUMNS, state: textOfState(row.state) });
    this.#rows.set(fleet, { ...row, state });
  }

  #check(): void {
    if (this.down) throw new StoreUnavailable('the store is down');
  }

  async load(fleet: string): Promise<Row> {
    this.#check();
    // The row is readonly, so it needs no copy.
    return await Promise.resolve(this.row(fleet));
  }

  async save(fleet: string, write: StateWrite): Promise<{ version: number } | 'conflict'> {
    this.#check();
    this.beforeSave?.(write);
    if (this.row(fleet).version !== write.expectedVersion) return await Promise.resolve('conflict');
    this.put(fleet, { state: write.state, lease: write.lease });
    return { version: this.row(fleet).version };
  }

  async register(fleet: string, watcher: Successor): Promise<boolean> {
    this.#check();
    const known = this.row(fleet).watcher;
    if (known !== null && known.id !== watcher.id && known.sinceMs > watcher.sinceMs) {
      return await Promise.resolve(false);
    }
    this.put(fleet, { watcher });
    return true;
  }

  async addOrder(fleet: string, order: OperatorCommand): Promise<void> {
    this.#check();
    const orders = withQueuedCommand(this.row(fleet).orders, order);
    if (orders !== null) this.put(fleet, { orders });
    await Promise.resolve();
  }

  async setPause(
    fleet: string,
    pause: Row['pause'],
    _signal?: AbortSignal,
    expectedVersion = this.row(fleet).version,
  ): Promise<'conflict' | undefined> {
    this.#check();
    if (this.row(fleet).version !== expectedVersion) return await Promise.resolve('conflict');
    this.put(fleet, { pause });
    return undefined;
  }
}
