/**
 * Creates a Hazelcast client that connects to a single member and never reconnects. For why no cluster-wide client is
 * used, see `../../prober/client/connection.ts`.
 */
import { Client, type ClientConfig, LifecycleState, ReconnectMode } from 'hazelcast-client';
import type { Address } from '../../core/model/observed/identity.ts';
import { connectionsOf, type SingleMemberClient } from './wire.ts';

/**
 * How long to wait for the connection. A healthy member responds within 100 ms (measured). A hung member accepts the
 * connection and never responds.
 */
const CONNECT_TIMEOUT_MS = 3_000;
const NEVER_MS = 86_400_000;

interface ClusterEndpoint {
  readonly cluster: string;
  readonly port: number;
}

const configOf = ({ cluster, port }: ClusterEndpoint, address: Address): ClientConfig => ({
  clusterName: cluster,
  network: {
    clusterMembers: [`${address}:${port}`],
    connectionTimeout: CONNECT_TIMEOUT_MS,
    smartRouting: false,
  },
  connectionStrategy: {
    // Returns the client before it has connected, so that it can be shut down at any time.
    asyncStart: true,
    reconnectMode: ReconnectMode.OFF,
    connectionRetry: { clusterConnectTimeoutMillis: 0 },
  },
  backupAckToClientEnabled: false,
  metrics: { enabled: false },
  properties: {
    'hazelcast.logging.level': 'OFF',
    // Heartbeats are effectively disabled. Otherwise, after Lambda has frozen the process for a minute, the client
    // would close healthy connections before reading the data that has arrived.
    'hazelcast.client.heartbeat.interval': NEVER_MS,
    'hazelcast.client.heartbeat.timeout': NEVER_MS,
    // This option must stay off, or the client would try to connect to other addresses that the member advertises.
    'hazelcast.discovery.public.ip.enabled': false,
    // The interval at which the client checks for broken connections and fails their pending requests. The default of
    // 100 ms is raised because the check runs separately for every connection.
    'hazelcast.client.internal.clean.resources.millis': 500,
    // Batches concurrent small requests into one write, at the cost of a 64 KiB buffer.
    'hazelcast.client.autopipelining.enabled': true,
  },
});

/** Never rejects. Returns `null` if the connection fails for any reason. */
export const connectToSingleMember = async (
  cluster: ClusterEndpoint,
  address: Address,
): Promise<SingleMemberClient | null> => {
  const connected = Promise.withResolvers<boolean>();
  const timer = setTimeout(() => connected.resolve(false), CONNECT_TIMEOUT_MS);
  const onLifecycleChange = (state: LifecycleState): void => {
    if (state === LifecycleState.CONNECTED) connected.resolve(true);
    if (state === LifecycleState.SHUTTING_DOWN) connected.resolve(false);
  };
  try {
    const config = { ...configOf(cluster, address), lifecycleListeners: [onLifecycleChange] };
    const client = await Client.newHazelcastClient(config);
    const [connection] = (await connected.promise) ? connectionsOf(client) : [];
    if (connection !== undefined) return { client, connection };
    await client.shutdown();
  } catch {
    // The client rejected the configuration or failed internally. Either way there is no connection.
  } finally {
    clearTimeout(timer);
  }
  return null;
};
