/** Sends peer checks to members, each over a connection to that member alone. */
import type { Address } from '../../core/model/observed/identity.ts';
import type { CanaryAbsence } from '../evaluate/responses.ts';
import { type ClientSettings, isLine, type Outcome, openConnection } from './connection.ts';
import { type ConnectionPool, createPool } from './pool.ts';

/** A peer check: one read of a key that another member owns. */
export interface ClientQuestion {
  /** The member to connect to. */
  readonly address: Address;
  readonly port: number;
  /** The member that owns the key. */
  readonly owner: Address;
  /** The preferred partition, used if the owner still owns it. */
  readonly partition: number | null;
  /** Selects one of the owner's partitions when the preferred one is not used. */
  readonly turn: number;
}

/** Either a request that was sent and may complete later, or the reason why it could not be sent. */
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
      // When the cluster drops an unresponsive owner, its backup answers the waiting read. That is no evidence about
      // the owner.
      return (await line.partitionsOf(owner)).includes(partition) ? outcome : { outcome: 'lost' };
    };
    return { partition, ended: read() };
  },
});
