/** Connections and timeouts that the SDK clients of a process share. */
import { Agent } from 'node:http';
import { Agent as TlsAgent } from 'node:https';
import { DynamoDBClient, type DynamoDBClientConfig } from '@aws-sdk/client-dynamodb';
import { DEFAULT_MAX_ATTEMPTS, StandardRetryStrategy } from '@smithy/core/retry';
import { missingProfile } from '../../config/settings.ts';
import { call, readingOf } from './call.ts';
import { errorNamed, NO_PROFILE } from './failure.ts';
import { allowingForProxy, isPatient, operatorContext } from './operator.ts';
import { POOLING } from './pooling.ts';

/**
 * Timeout for opening a connection. A regional AWS endpoint accepts one in a few ms, or tens of ms with TLS, so a full
 * second indicates a network fault.
 */
const CONNECT_TIMEOUT_MS = 1_000;
/**
 * Timeout for each attempt of a request. Describe calls take 50-300 ms. Callers set a tighter deadline for the whole
 * call.
 */
const REQUEST_TIMEOUT_MS = 3_000;
/** The same timeouts for an operator, who may be behind a VPN and a proxy, or list a large account. */
const PATIENT_TIMEOUTS = { connectionTimeout: 5_000, requestTimeout: 20_000 };
/**
 * Attempts per call for clients that retry. Only one retry is allowed, because the insufficient evidence rule (I2)
 * blocks actions in a tick that is 2 s late.
 */
export const RETRIED_ATTEMPTS = 2;
/** The longest backoff. The SDK's own is 1 s after throttling, so two throttled reads in a row could make a tick late. */
const BACKOFF_MAX_MS = 500;

type Signing = Pick<DynamoDBClientConfig, 'region' | 'credentials'>;

/** Region and credentials come from the SDK's environment. If that names a missing profile, every call fails at once. */
const signing = (): Signing => {
  const name = missingProfile();
  const operator = operatorContext.getStore();
  if (name === null) return operator === undefined ? {} : { credentials: operator.credentials };
  const fail = async (): Promise<never> => await Promise.reject(errorNamed(NO_PROFILE, name));
  return { region: fail, credentials: fail };
};

/** Repeats only a request that AWS has throttled, and has therefore not carried out. */
class RetryIfThrottled extends StandardRetryStrategy {
  override async refreshRetryTokenForRetry(
    ...[token, error]: Parameters<StandardRetryStrategy['refreshRetryTokenForRetry']>
  ) {
    if (error.errorType !== 'THROTTLING') throw new Error('the request may have had an effect');
    return await super.refreshRetryTokenForRetry(token, error);
  }
}

/** The SDK's backoff with full jitter, up to `BACKOFF_MAX_MS`. The SDK sets the base for each kind of error. */
const retryWithShortBackoff = (maxAttempts: number): StandardRetryStrategy => {
  let baseMs = 0;
  const backoff = {
    setDelayBase: (ms: number) => {
      baseMs = ms;
    },
    computeNextBackoffDelay: (retries: number) => Math.random() * Math.min(baseMs * 2 ** retries, BACKOFF_MAX_MS),
  };
  return new StandardRetryStrategy({ maxAttempts, backoff });
};

type Retries = Pick<DynamoDBClientConfig, 'maxAttempts' | 'retryMode' | 'retryStrategy'>;

const retriesOf = (maxAttempts: number): Retries => {
  // The adaptive mode delays calls after throttling, and a tick must not wait for that.
  if (!isPatient()) return { maxAttempts, retryMode: 'standard', retryStrategy: retryWithShortBackoff(maxAttempts) };
  // Left to itself, the SDK follows `AWS_MAX_ATTEMPTS` and `AWS_RETRY_MODE`.
  return maxAttempts > 1 ? {} : { retryStrategy: new RetryIfThrottled(DEFAULT_MAX_ATTEMPTS) };
};

export interface ClientOptions extends Signing, Retries {
  readonly requestHandler: {
    readonly httpAgent: Agent;
    readonly httpsAgent: Agent;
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
  // All clients share the HTTP agents, so that a mutating call reuses a connection that a recent read has shown to
  // work. A connection of its own might have died while Lambda had frozen the function, and the action's outcome would
  // then be unknown.
  const httpAgent = new Agent(POOLING);
  const httpsAgent = new TlsAgent(POOLING);
  const proxyAgent = operatorContext.getStore()?.proxyAgent;
  const signed = signing();
  const options = (maxAttempts: number, requestTimeout = REQUEST_TIMEOUT_MS): ClientOptions => ({
    ...signed,
    ...retriesOf(maxAttempts),
    requestHandler: {
      httpAgent,
      httpsAgent: proxyAgent ?? httpsAgent,
      ...(isPatient()
        ? PATIENT_TIMEOUTS
        : {
            connectionTimeout: allowingForProxy(CONNECT_TIMEOUT_MS),
            requestTimeout: allowingForProxy(requestTimeout),
          }),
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
 * Checks that a region and credentials are available. Commands call this first if they would otherwise fail repeatedly,
 * or only after minutes.
 * @returns an error message, or `null` if both are available
 */
export const findCredentialsProblem = async ({ once }: Pick<OwnedTableClients, 'once'>): Promise<string | null> => {
  const { region, credentials } = once.dynamo.config;
  const found = await readingOf(call('signing in to AWS', Promise.all([region(), credentials()])));
  return found.ok ? null : found.error;
};
