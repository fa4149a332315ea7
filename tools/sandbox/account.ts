/** Signs in as the CLI does, and reads what the template needs to know about the account and the caller. */
import { isIPv4 } from 'node:net';
import { CloudFormationClient } from '@aws-sdk/client-cloudformation';
import { DescribeAvailabilityZonesCommand, paginateDescribeInstanceTypeOfferings } from '@aws-sdk/client-ec2';
import { GetCallerIdentityCommand, STSClient } from '@aws-sdk/client-sts';
import { CallFailed, call, hasCode, pagesOf } from '../../src/aws/sdk/call.ts';
import { type AwsClients, createClients } from '../../src/aws/sdk/clients.ts';
import { RETRIED_ATTEMPTS } from '../../src/aws/sdk/connections.ts';
import { describesDenial, messageOf } from '../../src/aws/sdk/failure.ts';
import { AccountUnconfirmed } from '../../src/cli/shared/target.ts';
import { QuorateError } from '../../src/controller/errors.ts';

export interface Account extends Pick<AwsClients, 'retried' | 'options'> {
  readonly id: string;
  readonly region: string;
  /** No region is configured, so the sandbox has chosen one. */
  readonly isDefaultRegion: boolean;
  /** The calls go to another endpoint than AWS's own, such as the lab. */
  readonly hasOtherEndpoint: boolean;
  readonly cloudFormation: CloudFormationClient;
  readonly close: () => void;
}

/** The region of the plan's prices. */
const DEFAULT_REGION = 'us-east-1';

/** In a region that the account has not enabled, STS rejects valid credentials as invalid. */
const describeSignIn = (error: unknown, region: string): string =>
  hasCode(/^InvalidClientTokenId$/)(error)
    ? `AWS does not accept the credentials in region ${region} (InvalidClientTokenId): either they are invalid, or the account has not enabled that region. Choose another with --region`
    : messageOf(error);

/** @throws AccountUnconfirmed without valid credentials */
export const openAccount = async (): Promise<Account> => {
  const configured = await new STSClient().config.region().catch(() => undefined);
  const region = configured ?? DEFAULT_REGION;
  process.env['AWS_REGION'] = region;
  const { retried, options, destroy } = createClients();
  const sts = new STSClient(options(RETRIED_ATTEMPTS));
  const caller = await call('sts:GetCallerIdentity', sts.send(new GetCallerIdentityCommand({}))).catch(
    (error: unknown) => {
      destroy();
      throw new AccountUnconfirmed(describeSignIn(error, region));
    },
  );
  const cloudFormation = new CloudFormationClient(options(RETRIED_ATTEMPTS));
  const endpoint = await cloudFormation.config.serviceConfiguredEndpoint?.();
  const hasOtherEndpoint = endpoint !== undefined && !/\.(amazonaws\.com|api\.aws)$/.test(new URL(endpoint).hostname);
  const isDefaultRegion = configured === undefined;
  return {
    id: caller.Account ?? '',
    region,
    isDefaultRegion,
    hasOtherEndpoint,
    retried,
    options,
    cloudFormation,
    close: destroy,
  };
};

/** The type in examples/cloudformation/fleet.yml. */
export const INSTANCE_TYPE = 't3.small';

/**
 * Returns three zones that offer the instance type, which one zone of us-east-1 does not. Local Zones are left out.
 * @throws QuorateError
 */
export const chooseZones = async ({ retried: { ec2 }, region }: Account): Promise<readonly string[]> => {
  const listing = paginateDescribeInstanceTypeOfferings(
    { client: ec2 },
    { LocationType: 'availability-zone', Filters: [{ Name: 'instance-type', Values: [INSTANCE_TYPE] }] },
  );
  const pages = await pagesOf('ec2:DescribeInstanceTypeOfferings', listing);
  const offering = new Set(pages.flatMap((page) => page.InstanceTypeOfferings ?? []).map(({ Location }) => Location));
  const describing = ec2.send(new DescribeAvailabilityZonesCommand({}));
  const { AvailabilityZones = [] } = await call('ec2:DescribeAvailabilityZones', describing);
  const zones = AvailabilityZones.filter(
    ({ ZoneType, State }) => ZoneType === 'availability-zone' && State === 'available',
  )
    .flatMap(({ ZoneName }) => (ZoneName !== undefined && offering.has(ZoneName) ? [ZoneName] : []))
    .toSorted();
  if (zones.length >= 3) return zones.slice(0, 3);
  throw new QuorateError(
    `${region} has ${zones.length} zones with ${INSTANCE_TYPE}, and 3 are needed: choose another --region`,
  );
};

/**
 * Adds the region to a denial. An organization often allows only some regions, and AWS itself does so for the accounts
 * of its new sign-up, which have no administrator to ask.
 */
export const withRegion = (error: unknown, { region, isDefaultRegion }: Account): unknown => {
  if (!(error instanceof CallFailed && describesDenial(error.message))) return error;
  const where = `region ${region}${isDefaultRegion ? ', which is the default if none is set' : ''}`;
  const cause = /service control policy/.test(error.message) ? error.failure.message : error.message;
  return new QuorateError(
    `EC2 is denied in ${where}. If the account is limited to other regions, choose one with --region. ${cause}`,
  );
};

const ADDRESS_SERVICE = 'https://checkip.amazonaws.com/';
const LOOKUP_TIMEOUT_MS = 10_000;

/** Asks with `fetch`, which also sends the requests to the load balancer. @throws QuorateError */
export const lookUpAddress = async (service: string = ADDRESS_SERVICE): Promise<string> => {
  const answer = await fetch(service, { signal: AbortSignal.timeout(LOOKUP_TIMEOUT_MS) })
    .then(async (response) => (await response.text()).trim())
    .catch(messageOf);
  if (isIPv4(answer)) return answer;
  throw new QuorateError(`${service} did not tell your public IPv4 address (${answer.slice(0, 80)}): pass --address`);
};
