/**
 * A client-protocol connection to one member. It never reconnects.
 *
 * A cluster-wide client would connect to every address that a member lists, fall back to other members when a
 * connection breaks, and take its partition table from one member, which may be the hung one. This connection reaches
 * only the given member, and uses that member's own member list and partition table.
 */

import type { Address } from '../../core/model/observed/identity.ts';
import type { Endpoint } from '../attempt.ts';
import type { ProbeFailure } from '../failure.ts';
import { oncePerObject } from '../recent.ts';
import type { PendingUse } from '../sockets.ts';
import { within } from '../within.ts';
import { type ConnectFailure, isOpenConnection, logIn } from './login.ts';
import {
  createMetricsReader,
  createStoredMetricsReader,
  type MigrationMetrics,
  type StoredMetrics,
} from './measured.ts';
import {
  type AuthSuccess,
  errorIn,
  GET_CLUSTER_STATE,
  LIST_OBJECTS,
  type ListedMember,
  mapsIn,
  membersIn,
  outOfMemoryDetail,
  ownersIn,
  readIn,
  type Service,
  SUBSCRIBE_TO_CLUSTER_VIEW,
  serviceIn,
  stateIn,
} from './messages.ts';
import { onceAtATime } from './once-at-a-time.ts';
import type { Peer } from './peer.ts';
import { createShutdownReader } from './shutdown.ts';
import { startStopwatch } from './stopwatch.ts';

/** The fleet's settings that a client connection needs. */
export interface ClientSettings {
  readonly cluster: string;
  readonly map: string;
}

/** The outcome of a canary read: a map read that is sent to one data partition. */
export type ReadOutcome =
  /** The partition's owner replied with a value, or with any error other than out of memory. */
  | { readonly outcome: 'replied'; readonly tookMs: number }
  | { readonly outcome: 'outOfMemory'; readonly detail: string }
  /**
   * No response came from the process that owned the partition when the read was sent: the connection closed, the
   * partition changed its owner, or the member gave up waiting for the owner.
   */
  | { readonly outcome: 'lost' };

/** A member's response to the cluster state request. */
export type StateReply =
  | { readonly says: 'state'; readonly clusterState: string }
  /** The member responded with an error: it refuses to tell the state, has not started yet, or is out of memory. */
  | { readonly says: 'error'; readonly error: string }
  | { readonly says: 'lost' };

/** The member list and the partition table that a member pushed last. Each is empty until it arrives. */
export interface ClusterLayout {
  readonly members: readonly ListedMember[];
  /** The owner's uuid by partition. */
  readonly owners: ReadonlyMap<number, string>;
  readonly partitionCount: number;
}

export interface MemberConnection {
  /** The member's UUID, as it appears in member lists. */
  readonly uuid: string;
  /** Why the connection ended; `null`: it is open. */
  readonly failure: () => ProbeFailure | null;
  /** Never rejects. At most one request is pending: later callers wait for the same response. */
  readonly state: () => Promise<StateReply>;
  /** Whether the member was shutting down when it was last asked, which is every few seconds while this is called. */
  readonly isShuttingDown: () => boolean;
  /** How long the pending state request has been unanswered. */
  readonly silentMs: () => number;
  /**
   * The latest member list, oldest member first. The member pushes the list, so it may be stale. Use it only if the
   * member has just answered a request on this connection.
   */
  readonly members: () => Promise<readonly ListedMember[]>;
  /** The member's latest metrics. Never rejects. */
  readonly measured: () => Promise<MigrationMetrics | null>;
  /** The member's newest measurement, not yet decoded. Never rejects. */
  readonly storedMetrics: () => Promise<StoredMetrics | null>;
  /** The partitions that the member at this address owns, in ascending order, as far as this member knows. */
  readonly partitionsOf: (owner: Address) => Promise<readonly number[]>;
  /**
   * Sends a canary read to the data partition. Never rejects, and stays pending until the member responds or the
   * connection closes.
   */
  readonly read: (partition: number) => Promise<ReadOutcome>;
  /** Sends the same request as `read` for the given map, and returns whether the cluster served it. */
  readonly serviceOf: (map: string, partition: number) => Promise<Service>;
  readonly layout: () => ClusterLayout;
  /** Whether every partition has an owner that the member lists. After a departure, that is so once all are promoted. */
  readonly isOwned: () => boolean;
  /** The maps that exist on the member. Never rejects. */
  readonly maps: () => Promise<readonly string[]>;
  /** What closing the connection would lose. */
  readonly awaits: () => PendingUse;
  readonly close: () => void;
}

/**
 * How long a read must stay unanswered before it is reported as timed out. The end of the probe round is not enough,
 * because connecting may use up most of a round and leave the read almost no time. A healthy member replies within 10
 * ms (measured).
 */
export const PATIENCE_MS = 300;
/**
 * How long to wait for the member to push its member list or partition table. Both arrive within 100 ms of connecting
 * (measured), but a cluster that has never been used has no partition table to push.
 */
const PUSH_WAIT_MS = 300;

/** Never rejects. */
export const openConnection = async (
  { cluster, map }: ClientSettings,
  endpoint: Endpoint,
): Promise<MemberConnection | ConnectFailure> => {
  const pushed = createPushedLayout();
  const client = await logIn(cluster, endpoint, pushed.hear);
  if (!isOpenConnection(client)) return client;
  void client.peer.ask(SUBSCRIBE_TO_CLUSTER_VIEW);
  return memberConnectionOf(client.peer, pushed, { ...client, map, address: endpoint.address });
};

type PushedLayout = ReturnType<typeof createPushedLayout>;

const createPushedLayout = () => {
  let members: readonly ListedMember[] = [];
  let owners: ReadonlyMap<number, string> = new Map();
  const listed = Promise.withResolvers<null>();
  const shared = Promise.withResolvers<null>();
  return {
    hear: (event: Parameters<typeof membersIn>[0]): void => {
      const list = membersIn(event);
      if (list !== null) {
        members = list;
        listed.resolve(null);
      }
      const table = ownersIn(event);
      if (table === null || table.size === 0) return;
      owners = table;
      shared.resolve(null);
    },
    latest: () => ({ members, owners }),
    members: async () => {
      if (members.length === 0) await within(listed.promise, PUSH_WAIT_MS);
      return members;
    },
    owners: async () => {
      if (owners.size === 0) await within(shared.promise, PUSH_WAIT_MS);
      return owners;
    },
  };
};

/** Each owner's partitions are in ascending order. */
const partitionsByOwner = oncePerObject((owners: ClusterLayout['owners']) =>
  Map.groupBy(
    [...owners.keys()].sort((a, b) => a - b),
    (partition) => owners.get(partition),
  ),
);

const uuidsOf = oncePerObject((members: ClusterLayout['members']) => new Set(members.map(({ uuid }) => uuid)));

type ConnectionIdentity = AuthSuccess & Pick<ClientSettings, 'map'> & { readonly address: Address };

const memberConnectionOf = (
  peer: Peer,
  pushed: PushedLayout,
  { uuid, partitions, map, address }: ConnectionIdentity,
): MemberConnection => {
  let hasTriggeredAssignment = false;
  const state = onceAtATime(async (): Promise<StateReply> => {
    const response = await peer.ask(GET_CLUSTER_STATE);
    if (response === null) return { says: 'lost' };
    const clusterState = stateIn(response);
    return clusterState === null ? { says: 'error', error: errorIn(response) ?? '' } : { says: 'state', clusterState };
  });
  /**
   * The UUID of the process that owns the partition. A member pushes the list without a dropped member at once, and the
   * partition table only later, so the table alone may still name a member that has left.
   */
  const ownerOf = (partition: number): string | undefined => {
    const { members, owners } = pushed.latest();
    const owner = owners.get(partition);
    return owner === uuid || members.some((each) => each.uuid === owner) ? owner : undefined;
  };
  const unanswered = { answer: 0, evidence: 0 };
  const sendRead = async (name: string, partition: number, use: keyof typeof unanswered): ReturnType<Peer['ask']> => {
    unanswered[use] += 1;
    const response = await peer.ask(readIn(name, partition));
    unanswered[use] -= 1;
    return response;
  };
  const read = async (partition: number): Promise<ReadOutcome> => {
    const owner = ownerOf(partition);
    const stop = startStopwatch();
    // A read of another member's partition is a peer check, which gives its result again within one round.
    const response = await sendRead(map, partition, owner === uuid ? 'evidence' : 'answer');
    const tookMs = stop();
    // Hazelcast retries a waiting read on the partition's next owner, whose reply says nothing about the first owner.
    if (response === null || ownerOf(partition) !== owner) return { outcome: 'lost' };
    const detail = outOfMemoryDetail(errorIn(response) ?? '');
    if (detail !== null) return { outcome: 'outOfMemory', detail };
    return serviceIn(response) === 'unreachable' ? { outcome: 'lost' } : { outcome: 'replied', tookMs };
  };
  const uuidOfOwner = async (owner: Address): Promise<string | undefined> =>
    owner === address ? uuid : (await pushed.members()).find((each) => each.address.startsWith(`[${owner}]`))?.uuid;
  return {
    uuid,
    failure: peer.failure,
    state: state.ask,
    isShuttingDown: createShutdownReader(peer),
    silentMs: state.openMs,
    members: pushed.members,
    measured: createMetricsReader(peer, uuid),
    storedMetrics: createStoredMetricsReader(peer, uuid),
    partitionsOf: async (owner) => {
      const owners = await pushed.owners();
      if (owners.size === 0) {
        // The first operation on an unused cluster makes its members assign the partitions.
        if (!hasTriggeredAssignment) void read(0);
        hasTriggeredAssignment = true;
        return [];
      }
      return partitionsByOwner(owners).get(await uuidOfOwner(owner)) ?? [];
    },
    read,
    serviceOf: async (name, partition) => {
      const response = await sendRead(name, partition, 'evidence');
      return response === null ? 'unknown' : serviceIn(response);
    },
    layout: () => ({ ...pushed.latest(), partitionCount: partitions }),
    isOwned: () => {
      const { members, owners } = pushed.latest();
      const listed = uuidsOf(members);
      return (
        owners.size === partitions && [...partitionsByOwner(owners).keys()].every((owner = '') => listed.has(owner))
      );
    },
    maps: async () => {
      const response = await peer.ask(LIST_OBJECTS);
      return response === null ? [] : mapsIn(response);
    },
    awaits: () => (['evidence', 'answer'] as const).find((use) => unanswered[use] > 0) ?? 'nothing',
    close: peer.close,
  };
};
