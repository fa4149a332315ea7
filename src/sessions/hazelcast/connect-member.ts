/**
 * A client for a single member, with one connection that is never replaced. `../../prober/client/connection.ts`
 * explains why.
 */
import { Client, type ClientConfig, LifecycleState, ReconnectMode } from 'hazelcast-client';
import type { Address } from '../../core/model/observed/identity.ts';
import { connectionsOf, type SingleMemberClient } from './wire.ts';

/** A healthy member responds within 100 ms (measured). A hung member accepts the connection and never responds. */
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
    // After the process has been frozen for a minute, the client would close healthy connections before reading the
    // data that has arrived.
    'hazelcast.client.heartbeat.interval': NEVER_MS,
    'hazelcast.client.heartbeat.timeout': NEVER_MS,
    // With this option enabled, the client tries to connect to addresses that the member advertises.
    'hazelcast.discovery.public.ip.enabled': false,
    // How soon a request fails after its connection breaks. The default is 100 ms, for every connection.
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
