/**
 * One item per fleet. Every write to it is conditional or raises `version`, so an invocation notices when the row has changed since it
 * was loaded:
 *
 *   holder   load v7 ........ plan ........ save if v7 -> conflict: load again, plan again, nothing was done
 *   operator        setPause -> v8
 *
 *   holder   load v7 ........ save if v7 -> v8, the reply is lost: StoreUnavailable, hold
 *   holder                    load v8: the lease is its own, the plan is recorded and not yet carried out: settle it
 *
 *   holder   load v7, dies before it acts ...... its lease runs out ......
 *   successor     register -> v8 ............................... load v8, save if v8 -> v9 with its own lease
 *
 * `save` is one attempt: a second would take its own first one for a conflict. The other calls can be repeated.
 * The row has no `ttl`: expiring it would forget evictions in flight and the fence number.
 */
import type { AttributeValue } from '@aws-sdk/client-dynamodb';
import { withQueuedCommand } from '../../controller/command-queue.ts';
import { StoreUnavailable } from '../../controller/errors.ts';
import type { Row, StateStore, StateWrite } from '../../controller/ports.ts';
import {
  EMPTY_ROW,
  pauseRowOf,
  type RowColumns,
  rowOf,
  textOfCommands,
  textOfState,
} from '../../controller/state-row.ts';
import type { OperatorCommand, Pause } from '../../core/model/observed/commands.ts';
import { within } from '../sdk/call.ts';
import { createHistory } from './history-items.ts';
import { changeItem, type Item, readItem, type TableClients } from './items.ts';
import { createNotes } from './notes-items.ts';
import { packed, unpacked } from './packed-text.ts';
import { ofTable } from './table-call.ts';

/**
 * Deadline for one read or write of the fleet's state row. A write normally takes 5-10 ms, and a tick that has waited
 * longer than this deadline should take no action.
 */
const STORE_DEADLINE_MS = 2_000;

/**
 * How often to try adding an operator's command when the row changes between the read and the conditional write. The
 * controller writes the row at most once a second, so a second attempt almost always succeeds.
 */
const ADD_COMMAND_ATTEMPTS = 5;

interface StoreParts {
  readonly table: string;
  readonly clients: TableClients;
}

export const createDynamoStore = ({ table, clients: { once, retried } }: StoreParts): StateStore => {
  const itemKeyOf = (fleet: string) => ({ table, pk: `fleet#${fleet}` });
  const loading =
    <Part>(parse: (fleet: string, columns: Record<keyof RowColumns, unknown>) => Part) =>
    async (fleet: string, signal?: AbortSignal): Promise<Part | Row> => {
      const read = readItem(retried.dynamo, itemKeyOf(fleet), within(STORE_DEADLINE_MS, signal));
      const item = await ofTable(table, read);
      return item === null ? EMPTY_ROW : parse(fleet, columnsOf(item));
    };
  const load = loading(rowOf);
  /**
   * Makes a conditional write.
   * @returns whether the condition held, and so whether the row was changed
   * @throws StoreUnavailable when the outcome is unknown
   */
  const update = async (
    { dynamo }: TableClients['once'],
    fleet: string,
    change: StateRowUpdate,
    signal: AbortSignal | undefined,
  ): Promise<boolean> => {
    const changed = changeItem(dynamo, itemKeyOf(fleet), change, within(STORE_DEADLINE_MS, signal));
    return (await ofTable(table, changed)) !== 'refused';
  };
  return {
    history: createHistory(table, retried.dynamo),
    notes: createNotes(table, retried.dynamo),
    load,
    loadPause: loading(pauseRowOf),
    save: async (fleet, write, signal) =>
      (await update(once, fleet, saveOf(write), signal)) ? { version: write.expectedVersion + 1 } : 'conflict',
    register: async (fleet, { id, sinceMs }, signal) =>
      await update(retried, fleet, { ...REGISTER, values: { id, sinceMs, one: 1 } }, signal),
    setPause: async (fleet, pause, signal, expectedVersion) =>
      (await update(retried, fleet, pauseOf(pause, expectedVersion), signal)) ? undefined : 'conflict',
    addOrder: async (fleet, order, signal) => {
      for (let tries = 0; tries < ADD_COMMAND_ATTEMPTS; tries += 1) {
        const row = await load(fleet, signal);
        const orders = withQueuedCommand(row.orders, order);
        if (orders === null) return;
        if (await update(once, fleet, commandsUpdateOf(row.version, orders), signal)) return;
      }
      throw new StoreUnavailable('the row is written all the time: ask again');
    },
  };
};

type StateRowUpdate = Parameters<typeof changeItem>[2];

/** Condition that the row is unchanged since it was loaded. Version 0 means that there was no row. */
const isUnchanged = (version: number): string => (version === 0 ? 'attribute_not_exists(#pk)' : '#version = :expected');

const saveOf = ({ expectedVersion, state, lease }: StateWrite): StateRowUpdate => ({
  onlyIf: isUnchanged(expectedVersion),
  update: [
    'SET #state = :state, #version = :version',
    lease === null
      ? ' REMOVE #leaseHolder, #leaseUntilMs'
      : ', #leaseHolder = :leaseHolder, #leaseUntilMs = :leaseUntilMs',
  ].join(''),
  values: {
    state: packed(textOfState(state)),
    version: expectedVersion + 1,
    expected: expectedVersion,
    leaseHolder: lease?.holder,
    leaseUntilMs: lease?.untilMs,
  },
});

const REGISTER = {
  onlyIf: [
    'attribute_not_exists(#watcherSinceMs)',
    '#watcherSinceMs < :sinceMs',
    // Of two invocations in the same millisecond the one with the greater id counts as newer.
    '(#watcherSinceMs = :sinceMs AND #watcherId <= :id)',
  ].join(' OR '),
  update: 'SET #watcherId = :id, #watcherSinceMs = :sinceMs ADD #version :one',
};

/**
 * Builds the update for `quorate pause` and `quorate resume`. It must write only `pause` and `version`, because the IAM
 * permission to pause covers no other attributes (docs/security.md).
 */
const pauseOf = (pause: Pause | null, expectedVersion: number | undefined): StateRowUpdate => ({
  ...(expectedVersion !== undefined && { onlyIf: '#version = :expected' }),
  update: `${pause === null ? 'REMOVE #pause' : 'SET #pause = :pause'} ADD #version :one`,
  values: { one: 1, expected: expectedVersion, pause: JSON.stringify(pause) },
});

const commandsUpdateOf = (version: number, orders: readonly OperatorCommand[]): StateRowUpdate => ({
  onlyIf: isUnchanged(version),
  update: 'SET #orders = :orders ADD #version :one',
  values: { orders: textOfCommands(orders), one: 1, expected: version },
});

const columnsOf = (item: Item): Record<keyof RowColumns, unknown> => ({
  version: numberIn(item['version']),
  state: textIn(item['state']),
  leaseHolder: textIn(item['leaseHolder']),
  leaseUntilMs: numberIn(item['leaseUntilMs']),
  watcherId: textIn(item['watcherId']),
  watcherSinceMs: numberIn(item['watcherSinceMs']),
  pause: textIn(item['pause']),
  orders: textIn(item['orders']),
});

/**
 * An attribute of the wrong type is passed on unchanged, so that `rowOf` rejects it instead of treating it as absent.
 */
const textIn = (value: AttributeValue | undefined): unknown => (value === undefined ? null : unpacked(value));

const numberIn = (value: AttributeValue | undefined): unknown => {
  if (value === undefined) return null;
  return value.N === undefined ? value : Number(value.N);
};
