/** Connections and time-outs that the SDK clients of a process share. */
import { Agent } from 'node:http';
import { Agent as TlsAgent } from 'node:https';
import { DynamoDBClient, type DynamoDBClientConfig } from '@aws-sdk/client-dynamodb';
import { missingProfile } from '../../config/settings.ts';
import { call, readingOf } from './call.ts';
import { NO_PROFILE } from './failure.ts';

/** A regional endpoint accepts in a few ms, TLS included in some tens; a second is a fault of the way to it. */
const CONNECT_TIMEOUT_MS = 1_000;
/** One attempt. Describe calls answer in 50-300 ms; callers set a tighter deadline for the whole call. */
const REQUEST_TIMEOUT_MS = 3_000;
/** The first wait is at most 0.5 s after throttling; a second one could be 1 s, and a tick must not be 2 s late (I2). */
export const RETRIED_ATTEMPTS = 2;

type Signing = Pick<DynamoDBClientConfig, 'region' | 'credentials'>;

/** Region and credentials come from the SDK's own environment. Where that names a profile which is not there, every call fails at once. */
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
  /** Closes them. */
  readonly destroy: () => void;
}

export const createConnections = (): Connections => {
  // Shared, so that a mutating call goes over the connection that a read has just used: one that
  // died while a function was frozen would make the act's outcome unknown for nothing.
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

/** For commands that need the state table alone: the other clients take longer to load than the answer. */
export const createTableClients = () => {
  const { options, destroy } = createConnections();
  const dynamo = (maxAttempts: number) => new DynamoDBClient(options(maxAttempts));
  return { once: { dynamo: dynamo(1) }, retried: { dynamo: dynamo(RETRIED_ATTEMPTS) }, destroy };
};

type TableClients = ReturnType<typeof createTableClients>;

/** For commands that would repeat the same failure, or find it out after minutes. @returns `null` when region and credentials are there */
export const whyNoAws = async ({ once }: Pick<TableClients, 'once'>): Promise<string | null> => {
  const { region, credentials } = once.dynamo.config;
  const found = await readingOf(call('signing in to AWS', Promise.all([region(), credentials()])));
  return found.ok ? null : found.error;
};
