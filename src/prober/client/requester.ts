/** Sends peer checks to members, each over a connection to that member alone. */
import type { Address } from '../../core/model/observed/identity.ts';
import type { CanaryAbsence } from '../evaluate/responses.ts';
import { type ClientSettings, openConnection, type ReadOutcome } from './connection.ts';
import { isOpenConnection } from './login.ts';
import { type ConnectionPool, createPool, endpointOf } from './pool.ts';

/** A peer check: one read of a key that another member owns. */
export interface PeerCheckRequest {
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

/** A request that was sent, and may complete later. */
export interface SentRequest {
  readonly partition: number;
  readonly ended: Promise<ReadOutcome>;
  /** Resolves with true when the member answers, on the request's connection, a question that needs no other member. */
  readonly isHeard: () => Promise<boolean>;
}

export type SendResult = SentRequest | { readonly absent: CanaryAbsence };

export interface Requester {
  /** Never rejects. Takes a few seconds at most, because connecting has its own timeout. */
  readonly ask: (peerCheck: PeerCheckRequest) => Promise<SendResult>;
}

export const createConnectionPool = (settings: ClientSettings): ConnectionPool =>
  createPool(
    async (hostPort) => await openConnection(settings, endpointOf(hostPort)),
    () => performance.now(),
  );

export const createRequester = (pool: ConnectionPool): Requester => ({
  ask: async ({ address, port, owner, partition: wanted, turn }) => {
    const connection = await pool.kept(`${address}:${port}`);
    if (!isOpenConnection(connection)) return { absent: 'notConnected' };
    const owned = await connection.partitionsOf(owner);
    const partition = owned.find((each) => each === wanted) ?? owned[turn % owned.length];
    if (partition === undefined) return { absent: 'noPartition' };
    const isHeard = async (): Promise<boolean> => (await connection.state()).says !== 'lost';
    return { partition, ended: connection.read(partition), isHeard };
  },
});
