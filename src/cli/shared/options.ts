/** Options of all commands, and the fleet and store that they select. */
import { existsSync } from 'node:fs';
import { createFileStore } from '../../adapters/system/file-store.ts';
import type { Fleet } from '../../config/fleet.ts';
import { readFleetsFile } from '../../config/read-fleets.ts';
import { StateUnreadable, StoreUnavailable } from '../../loop/errors.ts';
import type { StateStore } from '../../loop/ports.ts';

export interface GlobalOptions {
  readonly fleet?: string;
  readonly fleets: string;
  readonly store: string;
  /** Of the deployment that is meant: part of its names. */
  readonly stage: string;
}

/** The command line is wrong. The message is for people. */
export class WrongUsage extends Error {
  override readonly name = 'WrongUsage';
}

export interface OpenStore {
  readonly store: StateStore;
  /** All fleets that it has a row of, by name. @throws StoreUnavailable */
  readonly fleets: () => Promise<readonly string[]>;
  readonly close: () => void;
}

/**
 * @param text `file:PATH` or `dynamodb:TABLE`
 * @param mayCreate whether a file that is not there is made; a reader would only make itself believe an empty one.
 * @throws WrongUsage, StoreUnavailable
 */
export const openStore = async (text: string, mayCreate: boolean): Promise<OpenStore> => {
  const [, kind, where = ''] = /^(file|dynamodb):(.+)$/.exec(text) ?? [];
  if (kind === 'file') {
    if (!mayCreate && !existsSync(where)) throw new StoreUnavailable(`there is no file ${where}`);
    const store = createFileStore(where);
    return { store, fleets: async () => await store.fleets(), close: () => store.close() };
  }
  if (kind === 'dynamodb') {
    // Loading takes longer than the answer, and other commands do not need it.
    const { createTableClients } = await import('../../adapters/aws/sdk/connections.ts');
    const { createDynamoStore } = await import('../../adapters/aws/store/dynamo-store.ts');
    const { readFleetNames } = await import('../../adapters/aws/store/state-table.ts');
    const clients = createTableClients();
    return {
      store: createDynamoStore({ table: where, clients }),
      fleets: async () => await readFleetNames(where, clients.retried.dynamo),
      close: clients.destroy,
    };
  }
  throw new WrongUsage(`--store is file:PATH or dynamodb:TABLE, not ${text}`);
};

/** Why the row of a fleet cannot be read; `null`: it can be. */
export const troubleWith = async (
  { store }: Pick<OpenStore, 'store'>,
  fleet: string,
): Promise<Error | null> => {
  try {
    await store.load(fleet);
    return null;
  } catch (error) {
    if (error instanceof StoreUnavailable || error instanceof StateUnreadable) return error;
    throw error;
  }
};

/** What a command that is told to a person needs to mean this fleet. */
export const flagsOf = (fleet: string, { stage }: Pick<GlobalOptions, 'stage'>): string =>
  `--fleet ${fleet}${stage === 'prod' ? '' : ` --stage ${stage}`}`;

/**
 * The fleet meant by `--fleet`, or the only one in the fleets file.
 * @throws WrongUsage, ConfigInvalid
 */
export const chooseFleet = ({ fleet, fleets }: GlobalOptions): Fleet => {
  const known = readFleetsFile(fleets);
  const names = known.map(({ name }) => name).join(', ');
  const [first, ...others] = known.filter(({ name }) => fleet === undefined || name === fleet);
  if (first === undefined) throw new WrongUsage(`${fleets} has no fleet ${fleet}, only: ${names}`);
  if (others.length > 0) throw new WrongUsage(`no fleet was named: --fleet is one of ${names}`);
  return first;
};

/** The name alone is enough where only the store is asked: then no fleets file is needed. */
export const chooseFleetName = (options: GlobalOptions): string =>
  options.fleet !== undefined && !existsSync(options.fleets)
    ? options.fleet
    : chooseFleet(options).name;

/** All fleets of the file, unless one is meant. @throws as above */
export const fleetNames = (options: GlobalOptions): readonly string[] =>
  options.fleet === undefined
    ? readFleetsFile(options.fleets).map(({ name }) => name)
    : [chooseFleetName(options)];
