/** Puts questions to members, each through a connection to it alone. */
import type { Address } from '../../core/model/observed/identity.ts';
import type { CanaryAbsence } from '../evaluate/responses.ts';
import { type ClientSettings, isLine, type Outcome, openConnection } from './connection.ts';
import { type ConnectionPool, createPool } from './pool.ts';

/** A peer check: one read of a key that another member owns. */
export interface ClientQuestion {
  /** The member that is connected to. */
  readonly address: Address;
  readonly port: number;
  /** The member that owns the key. */
  readonly owner: Address;
  /** Asked for if the owner still owns it. */
  readonly partition: number | null;
  /** Chooses among the owner's partitions otherwise. */
  readonly turn: number;
}

/** The question was sent and may end some time, or could not be sent. */
export type Asking =
  | { readonly partition: number; readonly ended: Promise<Outcome> }
  | { readonly absent: CanaryAbsence };

export interface Asker {
  /** Never rejects. Takes some seconds at most: connecting has a deadline of its own. */
  readonly ask: (question: ClientQuestion) => Promise<Asking>;
}

export const openLines = (settings: ClientSettings): ConnectionPool =>
  createPool(
    async (place) => {
      const [address = '', port] = place.split(':');
      return await openConnection(settings, { address, port: Number(port) });
    },
    () => performance.now(),
  );

export const createAsker = (lines: ConnectionPool): Asker => ({
  ask: async ({ address, port, owner, partition: wanted, turn }) => {
    const line = await lines.kept(`${address}:${port}`);
    if (!isLine(line)) return { absent: 'notConnected' };
    const owned = await line.partitionsOf(owner);
    const partition = owned.find((each) => each === wanted) ?? owned[turn % owned.length];
    if (partition === undefined) return { absent: 'noPartition' };
    const read = async (): Promise<Outcome> => {
      const outcome = await line.read(partition);
      // When the cluster drops a silent owner, its backup answers the waiting read. That says nothing about the owner.
      return (await line.partitionsOf(owner)).includes(partition) ? outcome : { outcome: 'lost' };
    };
    return { partition, ended: read() };
  },
});
