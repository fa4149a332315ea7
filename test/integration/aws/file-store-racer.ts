/**
 * One of several processes that increment the same row. Arguments: file, rounds. Prints the number of successful saves.
 */

import { StoreUnavailable } from '../../../src/controller/errors.ts';
import { createFileStore } from '../../../src/system/file-store.ts';
import { stateWith } from '../../support/region/states.ts';

const [path = '', rounds = '0'] = process.argv.slice(2);
const store = createFileStore(path);
let successfulSaves = 0;
for (let round = 0; round < Number(rounds); round += 1) {
  try {
    const { version } = await store.load('f');
    const write = { expectedVersion: version, state: stateWith(round), lease: null };
    if ((await store.save('f', write)) !== 'conflict') successfulSaves += 1;
  } catch (error) {
    // On a busy disk the other processes can hold the lock beyond the timeout. Nothing was written in that case.
    if (!(error instanceof StoreUnavailable)) throw error;
  }
}
store.close();
process.stdout.write(`${successfulSaves}\n`);
