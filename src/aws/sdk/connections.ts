/** Connections and timeouts that the SDK clients of a process share. */
import { Agent } from 'node:http';
import { Agent as TlsAgent } from 'node:https';
import { DynamoDBClient, type DynamoDBClientConfig } from '@aws-sdk/client-dynamodb';
import { missingProfile } from '../../config/settings.ts';
import { call, readingOf } from './call.ts';
import { NO_PROFILE } from './failure.ts';

/** A regional endpoint accepts in a few ms, or tens of ms with TLS. A full second indicates a network fault. */
const CONNECT_TIMEOUT_MS = 1_000;
/** Per attempt. Describe calls take 50-300 ms; callers set a tighter deadline for the whole call. */
const REQUEST_TIMEOUT_MS = 3_000;
/** The first wait is at most 0.5 s after throttling; a second one could be 1 s, and a tick must not be 2 s late (I2). */
export const RETRIED_ATTEMPTS = 2;

type Signing = Pick<DynamoDBClientConfig, 'region' | 'credentials'>;

/**
 * Region and credentials come from the SDK's environment. If that names a missing profile, every call fails
 * immediately.
 */
export const signing = (): Signing => {
  const name = missingProfile();
  if (name === null) return {};
  const fail = async (): Promise<never> => await Promise.reject(Object.assign(new Error(name), { name: NO_PROFILE }));
  return { region: fail, credentials: fail };
};

export interface ClientOptions extends Signing {
  readonly maxAttempts: number;
  readonly retryMode: 'standard';
  readonly requestHandler: {
    readonly httpAgent: Agent;
    readonly httpsAgent: TlsAgent;
    readonly connectionTimeout: number;
    readonly requestTimeout: number;
    readonly throwOnRequestTimeout: boolean;
  };
}

interface Connections {
  readonly options: (maxAttempts: number, requestTimeout?: number) => ClientOptions;
  /** Closes the connections. */
  readonly destroy: () => void;
}

export const createConnections = (): Connections => {
  // The agents are shared so that a mutating call reuses the connection of a recent read. A connection that died while
  // the function was frozen would needlessly make the action's outcome unknown.
  const httpAgent = new Agent({ keepAlive: true, maxSockets: 50 });
  const httpsAgent = new TlsAgent({ keepAlive: true, maxSockets: 50 });
  const signed = signing();
  const options = (maxAttempts: number, requestTimeout = REQUEST_TIMEOUT_MS): ClientOptions => ({
    ...signed,
    maxAttempts,
    // The adaptive mode delays calls after throttling, and a tick must not wait for that.
    retryMode: 'standard',
    requestHandler: {
      httpAgent,
      httpsAgent,
      connectionTimeout: CONNECT_TIMEOUT_MS,
      requestTimeout,
      throwOnRequestTimeout: true,
    },
  });
  return {
    options,
    destroy: () => {
      httpAgent.destroy();
      httpsAgent.destroy();
    },
  };
};

/** For commands that need only the state table. Loading the other clients takes longer than the request itself. */
export const createTableClients = () => {
  const { options, destroy } = createConnections();
  const dynamo = (maxAttempts: number) => new DynamoDBClient(options(maxAttempts));
  return { once: { dynamo: dynamo(1) }, retried: { dynamo: dynamo(RETRIED_ATTEMPTS) }, destroy };
};

type OwnedTableClients = ReturnType<typeof createTableClients>;

/**
 * Early check for commands that would otherwise fail repeatedly, or only after minutes. @returns `null` if region and
 * credentials are available
 */
export const findCredentialsProblem = async ({ once }: Pick<OwnedTableClients, 'once'>): Promise<string | null> => {
  const { region, credentials } = once.dynamo.config;
  const found = await readingOf(call('signing in to AWS', Promise.all([region(), credentials()])));
  return found.ok ? null : found.error;
};
