/**
 * The SDK clients, made once per process. Region, endpoint and credentials come from the SDK's own environment.
 *
 * Two of each where it matters. `retried` is for calls that may be sent twice: reads and idempotent writes. `once` is for other
 * mutating calls: a retry may arrive after another invocation has taken the lease, and a repeated conditional write would take its own
 * first try for a lost race.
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

/** A probe round lasts as long as its probes. The prober's caller sets the real deadline. */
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
  const serviceClients = (maxAttempts: number): ServiceClients => ({
    autoScaling: new AutoScalingClient(options(maxAttempts)),
    ec2: new EC2Client(options(maxAttempts)),
    balancing: new ElasticLoadBalancingV2Client(options(maxAttempts)),
    ssm: new SSMClient(options(maxAttempts)),
    dynamo: new DynamoDBClient(options(maxAttempts)),
  });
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
    destroy,
  };
};
