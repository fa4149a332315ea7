/** Types for the misconfigurations that the lab injects to test `quorate doctor`. */
import { CloudWatchClient } from '@aws-sdk/client-cloudwatch';
import { IAMClient } from '@aws-sdk/client-iam';
import { LambdaClient } from '@aws-sdk/client-lambda';
import { SchedulerClient } from '@aws-sdk/client-scheduler';
import { SNSClient } from '@aws-sdk/client-sns';
import { SQSClient } from '@aws-sdk/client-sqs';
import { PERSON_KEY } from '../aws/gateway/clients.ts';
import type { Region } from '../aws/region.ts';
import { GROUP, type World } from '../aws/world/world.ts';
import { PLAN } from '../run/interfaces.ts';

/** A deployment in the lab's region. */
export interface Site {
  readonly region: Region;
  readonly world: World;
  /** The prefix of the deployment's resource names. */
  readonly prefix: string;
  /** A folder for modified copies of the functions' code. */
  readonly folder: string;
}

type Undo = () => Promise<unknown>;

export interface Mistake {
  readonly name: string;
  /** The doctor checks, as `capability/id`, that must either fail or be reported as undecided with a fix. */
  readonly fails: readonly string[];
  /**
   * Injects the misconfiguration.
   * @returns a function that applies the manual fix that doctor describes. Any other value is ignored, and means that
   *   the commands that doctor prints are the fix.
   */
  readonly plant: (site: Site) => Promise<Undo | object | undefined>;
}

export const clientsOf = ({ region }: Site) => {
  const credentials = { accessKeyId: PERSON_KEY, secretAccessKey: 'lab' };
  const options = { region: PLAN.region, endpoint: region.endpoint, credentials };
  return {
    ...region.clients,
    cloudWatch: new CloudWatchClient(options),
    lambda: new LambdaClient(options),
    scheduler: new SchedulerClient(options),
    iam: new IAMClient(options),
    sns: new SNSClient(options),
    sqs: new SQSClient({ ...options, useQueueUrlAsEndpoint: false }),
  };
};

export const instanceOf = ({ region }: Site, index: number): string =>
  region.instances.all().filter(({ group, state }) => group === GROUP && state === 'running')[index]?.id ?? '';
