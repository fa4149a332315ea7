/**
 * The SDK clients, created once per process. Region, endpoint and credentials come from the SDK's own environment.
 *
 * Most services have two clients. The `retried` client is for calls that are safe to send twice: reads and idempotent
 * writes. The `once` client never retries, and is for all other mutating calls. A retry of such a call could arrive
 * after another controller invocation has taken the lease. A retried conditional write could also fail because its
 * first attempt succeeded, which would look like a conflict with another writer.
 */
import { AutoScalingClient } from '@aws-sdk/client-auto-scaling';
import { CloudWatchClient } from '@aws-sdk/client-cloudwatch';
import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { EC2Client } from '@aws-sdk/client-ec2';
import { ElasticLoadBalancingV2Client } from '@aws-sdk/client-elastic-load-balancing-v2';
import { EventBridgeClient } from '@aws-sdk/client-eventbridge';
import { LambdaClient } from '@aws-sdk/client-lambda';
import { SchedulerClient } from '@aws-sdk/client-scheduler';
import { SSMClient } from '@aws-sdk/client-ssm';
import type { Fleet, RuntimeSettings } from '../../config/fleet.ts';
import { type ClientOptions, createConnections, RETRIED_ATTEMPTS } from './connections.ts';
import { createThrottleCounter, EACH_ATTEMPT, type ThrottleCount } from './throttling.ts';

/**
 * The SDK's timeout for a Lambda invocation. It is only an upper bound: a prober runs as long as its probes take, and
 * the code that invokes it sets the real deadline.
 */
const INVOKE_TIMEOUT_MS = 15_000;

interface ServiceClients {
  readonly autoScaling: AutoScalingClient;
  readonly ec2: EC2Client;
  readonly balancing: ElasticLoadBalancingV2Client;
  readonly ssm: SSMClient;
  readonly dynamo: DynamoDBClient;
}

export interface AwsClients {
  readonly once: ServiceClients & { readonly lambda: LambdaClient; readonly scheduler: SchedulerClient };
  readonly retried: ServiceClients & {
    readonly events: EventBridgeClient;
    readonly cloudWatch: CloudWatchClient;
  };
  /** Options for rarely needed clients, which are created on demand and share the connections. */
  readonly options: (maxAttempts: number) => ClientOptions;
  /** Covers both clients of Auto Scaling, EC2, load balancing and SSM. */
  readonly throttled: ThrottleCount;
  /** Closes the connections. */
  readonly destroy: () => void;
}

/** Dependencies of everything that acts on a fleet. */
export interface FleetParts {
  readonly fleet: Fleet;
  readonly settings: RuntimeSettings;
  readonly clients: Pick<AwsClients, 'once' | 'retried' | 'options'>;
}

export const createClients = (): AwsClients => {
  const { options, destroy } = createConnections();
  const { middlewareFor, count } = createThrottleCounter();
  const serviceClients = (maxAttempts: number): ServiceClients => {
    const clients = {
      autoScaling: new AutoScalingClient(options(maxAttempts)),
      ec2: new EC2Client(options(maxAttempts)),
      balancing: new ElasticLoadBalancingV2Client(options(maxAttempts)),
      ssm: new SSMClient(options(maxAttempts)),
      dynamo: new DynamoDBClient(options(maxAttempts)),
    };
    clients.autoScaling.middlewareStack.add(middlewareFor('autoscaling'), EACH_ATTEMPT);
    clients.ec2.middlewareStack.add(middlewareFor('ec2'), EACH_ATTEMPT);
    clients.balancing.middlewareStack.add(middlewareFor('elasticloadbalancing'), EACH_ATTEMPT);
    clients.ssm.middlewareStack.add(middlewareFor('ssm'), EACH_ATTEMPT);
    return clients;
  };
  return {
    once: {
      ...serviceClients(1),
      lambda: new LambdaClient(options(1, INVOKE_TIMEOUT_MS)),
      scheduler: new SchedulerClient(options(1)),
    },
    retried: {
      ...serviceClients(RETRIED_ATTEMPTS),
      events: new EventBridgeClient(options(RETRIED_ATTEMPTS)),
      cloudWatch: new CloudWatchClient(options(RETRIED_ATTEMPTS)),
    },
    options: (maxAttempts) => options(maxAttempts),
    throttled: count,
    destroy,
  };
};
