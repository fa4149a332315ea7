/**
 * The state row in a local SQLite file, for `quorate watch` outside Lambda. The guarantees are those of the DynamoDB
 * store: every write is one atomic statement that increments `version`, and several processes may use the file at once.
 */
import { DatabaseSync } from 'node:sqlite';
import { withQueuedCommand } from '../controller/command-queue.ts';
import { StoreUnavailable } from '../controller/errors.ts';
import { actionEntryIn, incidentIn } from '../controller/incident-text.ts';
import type { Row, StateStore, StateWrite, Successor } from '../controller/ports.ts';
import { EMPTY_ROW, pauseRowOf, type RowColumns, rowOf, textOfCommands, textOfState } from '../controller/state-row.ts';

/** How long to wait for another process's write, which takes about a millisecond. The wait blocks this process. */
const BUSY_TIMEOUT_MS = 1_000;

const CREATE = `CREATE TABLE IF NOT EXISTS fleets (
  fleet TEXT PRIMARY KEY,
  version INTEGER NOT NULL,
  state TEXT,
  leaseHolder TEXT,
  leaseUntilMs INTEGER,
  watcherId TEXT,
  watcherSinceMs INTEGER,
  pause TEXT,
  orders TEXT
)`;

const LOAD = `SELECT version, state, leaseHolder, leaseUntilMs, watcherId, watcherSinceMs, pause, orders
  FROM fleets WHERE fleet = :fleet`;

const SAVE_FIRST = `INSERT INTO fleets (fleet, version, state, leaseHolder, leaseUntilMs)
  VALUES (:fleet, 1, :state, :leaseHolder, :leaseUntilMs)
  ON CONFLICT (fleet) DO NOTHING`;

const SAVE = `UPDATE fleets SET version = version + 1, state = :state,
  leaseHolder = :leaseHolder, leaseUntilMs = :leaseUntilMs
  WHERE fleet = :fleet AND version = :expectedVersion`;

const REGISTER = `INSERT INTO fleets (fleet, version, watcherId, watcherSinceMs)
  VALUES (:fleet, 1, :id, :sinceMs)
  ON CONFLICT (fleet) DO UPDATE
  SET version = version + 1, watcherId = excluded.watcherId, watcherSinceMs = excluded.watcherSinceMs
  WHERE watcherSinceMs IS NULL OR watcherSinceMs < excluded.watcherSinceMs
    OR (watcherSinceMs = excluded.watcherSinceMs AND watcherId <= excluded.watcherId)`;

const SET_PAUSE = `INSERT INTO fleets (fleet, version, pause) VALUES (:fleet, 1, :pause)
  ON CONFLICT (fleet) DO UPDATE SET version = version + 1, pause = excluded.pause
  WHERE :expectedVersion IS NULL OR version = :expectedVersion`;

const FLEETS = 'SELECT fleet FROM fleets ORDER BY fleet';

const SET_COMMANDS = `INSERT INTO fleets (fleet, version, orders) VALUES (:fleet, 1, :orders)
  ON CONFLICT (fleet) DO UPDATE SET version = version + 1, orders = excluded.orders
  WHERE version = :expectedVersion`;

/**
 * The incident history has its own table, which is created on first use, because most callers need only `fleets`.
 */
const CREATE_HISTORY = `CREATE TABLE IF NOT EXISTS history (
  fleet TEXT NOT NULL,
  sinceMs INTEGER NOT NULL,
  incident TEXT NOT NULL,
  PRIMARY KEY (fleet, sinceMs)
)`;

const WRITE_INCIDENT = `INSERT INTO history (fleet, sinceMs, incident) VALUES (:fleet, :sinceMs, :incident)
  ON CONFLICT (fleet, sinceMs) DO UPDATE SET incident = excluded.incident`;

const DELETE_OLD_INCIDENTS = 'DELETE FROM history WHERE sinceMs < :sinceMs';
const RETENTION_MS = 90 * 86_400_000;

const READ_INCIDENTS = `SELECT incident FROM history
  WHERE fleet = :fleet AND sinceMs BETWEEN :fromMs AND :toMs ORDER BY sinceMs`;

const CREATE_ACTIONS = `CREATE TABLE IF NOT EXISTS actions (
  fleet TEXT NOT NULL,
  atMs INTEGER NOT NULL,
  number INTEGER NOT NULL,
  entry TEXT NOT NULL,
  PRIMARY KEY (fleet, atMs, number)
)`;
const WRITE_ACTION = 'INSERT OR REPLACE INTO actions VALUES (:fleet, :atMs, :number, :entry)';
const DELETE_OLD_ACTIONS = 'DELETE FROM actions WHERE fleet = :fleet AND atMs < :atMs';
const READ_ACTIONS = 'SELECT entry FROM actions WHERE fleet = :fleet AND atMs BETWEEN :fromMs AND :toMs';

const CREATE_NOTES = `CREATE TABLE IF NOT EXISTS notes (
  fleet TEXT NOT NULL,
  topic TEXT NOT NULL,
  text TEXT NOT NULL,
  PRIMARY KEY (fleet, topic)
)`;

const WRITE_NOTE = `INSERT INTO notes (fleet, topic, text) VALUES (:fleet, :topic, :text)
  ON CONFLICT (fleet, topic) DO UPDATE SET text = excluded.text`;

const READ_NOTE = 'SELECT text FROM notes WHERE fleet = :fleet AND topic = :topic';

/**
 * How often adding a command is tried after write conflicts. A few attempts are enough, because other processes write
 * at most once a second.
 */
const ADD_COMMAND_ATTEMPTS = 5;

export interface FileStore extends StateStore {
  /** Names of all fleets that have a row, sorted. @throws StoreUnavailable */
  fleets(): Promise<readonly string[]>;
  close(): void;
}

/** @param path the file's path. A missing file is created, but a missing folder is not. */
export const createFileStore = (path: string): FileStore => {
  const opened = opener(path);
  const run = async (sql: string, values: Values): Promise<number> =>
    guarded(path, () => Number(opened.get().prepare(sql).run(values).changes));
  const withTable = <T>(create: string, work: (database: DatabaseSync) => T): T =>
    guarded(path, () => {
      const database = opened.get();
      database.exec(create);
      return work(database);
    });
  const loading =
    <Part>(parse: (fleet: string, columns: Record<keyof RowColumns, unknown>) => Part) =>
    async (fleet: string): Promise<Part | Row> => {
      const row = guarded(path, () => opened.get().prepare(LOAD).get({ fleet }));
      return row === undefined ? EMPTY_ROW : parse(fleet, columnsOf(row));
    };
  const load = loading(rowOf);
  return {
    load,
    loadPause: loading(pauseRowOf),
    history: {
      noteActions: async (fleet, entries) => {
        withTable(CREATE_ACTIONS, (database) => {
          for (const entry of entries) {
            const { atMs, number } = entry;
            database.prepare(WRITE_ACTION).run({ fleet, atMs, number, entry: JSON.stringify(entry) });
            database.prepare(DELETE_OLD_ACTIONS).run({ fleet, atMs: atMs - RETENTION_MS });
          }
        });
      },
      recallActions: async (fleet, fromMs, toMs) =>
        withTable(CREATE_ACTIONS, (database) => database.prepare(READ_ACTIONS).all({ fleet, fromMs, toMs })).flatMap(
          ({ entry }) => actionEntryIn(String(entry)),
        ),
      note: async (fleet, incident) => {
        const { sinceMs } = incident;
        withTable(CREATE_HISTORY, (database) => {
          database.prepare(WRITE_INCIDENT).run({ fleet, sinceMs, incident: JSON.stringify(incident) });
          database.prepare(DELETE_OLD_INCIDENTS).run({ sinceMs: sinceMs - RETENTION_MS });
        });
      },
      recall: async (fleet, fromMs, toMs) =>
        withTable(CREATE_HISTORY, (database) => database.prepare(READ_INCIDENTS).all({ fleet, fromMs, toMs })).flatMap(
          ({ incident }) => incidentIn(String(incident)),
        ),
    },
    notes: {
      read: async (fleet, topic) => {
        const row = withTable(CREATE_NOTES, (database) => database.prepare(READ_NOTE).get({ fleet, topic }));
        return row === undefined ? null : String(row['text']);
      },
      write: async (fleet, topic, text) => {
        withTable(CREATE_NOTES, (database) => database.prepare(WRITE_NOTE).run({ fleet, topic, text }));
      },
    },
    save: async (fleet, write) => {
      const values = { fleet, ...valuesOf(write) };
      const { expectedVersion } = write;
      const changes =
        expectedVersion === 0 ? await run(SAVE_FIRST, values) : await run(SAVE, { ...values, expectedVersion });
      return changes === 1 ? { version: expectedVersion + 1 } : 'conflict';
    },
    register: async (fleet, watcher: Successor) =>
      (await run(REGISTER, { fleet, id: watcher.id, sinceMs: watcher.sinceMs })) === 1,
    setPause: async (fleet, pause, _signal, expectedVersion) => {
      const text = pause === null ? null : JSON.stringify(pause);
      const values = { fleet, pause: text, expectedVersion: expectedVersion ?? null };
      const changes = await run(SET_PAUSE, values);
      return changes === 1 ? undefined : 'conflict';
    },
    fleets: async () => guarded(path, () => opened.get().prepare(FLEETS).all()).map(({ fleet }) => String(fleet)),
    addOrder: async (fleet, command) => {
      for (let tries = 0; tries < ADD_COMMAND_ATTEMPTS; tries += 1) {
        const { version: expectedVersion, orders: known } = await load(fleet);
        const orders = withQueuedCommand(known, command);
        if (orders === null) return;
        const values = { fleet, orders: textOfCommands(orders), expectedVersion };
        if ((await run(SET_COMMANDS, values)) === 1) return;
      }
      throw new StoreUnavailable('the row is written all the time: ask again');
    },
    close: () => opened.close(),
  };
};

type Values = Readonly<Record<string, string | number | null>>;

const valuesOf = (write: StateWrite): Values => ({
  state: textOfState(write.state),
  leaseHolder: write.lease?.holder ?? null,
  leaseUntilMs: write.lease?.untilMs ?? null,
});

/**
 * Opens the file on first use and again after a failure, so that a full disk or missing mount is only a temporary
 * outage.
 */
const opener = (path: string) => {
  let open: DatabaseSync | null = null;
  return {
    get: (): DatabaseSync => {
      if (open === null) {
        const database = new DatabaseSync(path, { timeout: BUSY_TIMEOUT_MS });
        database.exec(CREATE);
        open = database;
      }
      return open;
    },
    close: (): void => {
      open?.close();
      open = null;
    },
  };
};

const guarded = <T>(path: string, work: () => T): T => {
  try {
    return work();
  } catch (cause) {
    const why = cause instanceof Error ? cause.message : String(cause);
    throw new StoreUnavailable(`the state file ${path} cannot be used: ${why}`, { cause });
  }
};

const columnsOf = (row: Record<string, unknown>): Record<keyof RowColumns, unknown> => ({
  version: row['version'],
  state: row['state'],
  leaseHolder: row['leaseHolder'],
  leaseUntilMs: row['leaseUntilMs'],
  watcherId: row['watcherId'],
  watcherSinceMs: row['watcherSinceMs'],
  pause: row['pause'],
  orders: row['orders'],
});
