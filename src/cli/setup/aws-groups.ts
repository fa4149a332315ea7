/** What AWS knows of the groups in an account, so that `quorate init` can offer it instead of asking for it. */
import {
  type AutoScalingGroup,
  paginateDescribeAutoScalingGroups,
} from '@aws-sdk/client-auto-scaling';
import { DescribeInstancesCommand, DescribeSubnetsCommand } from '@aws-sdk/client-ec2';
import { DescribeListenersCommand } from '@aws-sdk/client-elastic-load-balancing-v2';
import { readTargetGroups } from '../../adapters/aws/inventory/target-groups.ts';
import { forwardedTo } from '../../adapters/aws/routing/routing.ts';
import { call, pagesOf } from '../../adapters/aws/sdk/call.ts';
import { type AwsClients, createClients } from '../../adapters/aws/sdk/clients.ts';
import { byHand } from '../../adapters/aws/sdk/failure.ts';
import type { Reading } from '../../core/observation.ts';
import { QuorateError } from '../../loop/errors.ts';

export interface KnownGroup {
  readonly name: string;
  readonly instances: number;
}

/** What is around a group; empty where AWS has none. */
export interface Surroundings {
  /** IPv4 blocks of its subnets. */
  readonly networks: readonly string[];
  /** One in each of two zones. */
  readonly subnets: readonly string[];
  readonly securityGroup: string;
  /** Of the load balancer's health check. */
  readonly application: { readonly port: number; readonly path: string } | null;
  readonly listener: string;
}

export interface KnownAws {
  readonly region: string;
  /** Empty where there is no group whose name in full has it. */
  readonly account: string;
  readonly groups: readonly KnownGroup[];
  readonly around: (group: string) => Promise<Surroundings>;
  readonly close: () => void;
}

const DEADLINE_MS = 10_000;

/** Reads only. Without credentials, a region or the rights the error says what is missing. */
export const knownAws = async (): Promise<Reading<KnownAws>> => {
  const clients = createClients();
  const { autoScaling } = clients.retried;
  const abortSignal = AbortSignal.timeout(DEADLINE_MS);
  try {
    const pages = await pagesOf(
      'autoscaling:DescribeAutoScalingGroups',
      paginateDescribeAutoScalingGroups({ client: autoScaling }, {}, { abortSignal }),
    );
    const groups = pages.flatMap((page) => page.AutoScalingGroups ?? []);
    const value = {
      region: await autoScaling.config.region(),
      account: groups[0]?.AutoScalingGroupARN?.split(':')[4] ?? '',
      groups: groups.map((group) => ({
        name: group.AutoScalingGroupName ?? '',
        instances: group.Instances?.length ?? 0,
      })),
      around: async (name: string) => {
        const group = groups.find(({ AutoScalingGroupName }) => AutoScalingGroupName === name);
        return group === undefined ? NOTHING : await around(group, clients);
      },
      close: clients.destroy,
    };
    return { ok: true, value };
  } catch (error) {
    clients.destroy();
    if (!(error instanceof QuorateError)) throw error;
    return { ok: false, error: byHand(error.message) };
  }
};

const NO_NETWORK = { networks: [], subnets: [] };
const NO_USERS = { application: null, listener: '' };
const NOTHING: Surroundings = { ...NO_NETWORK, securityGroup: '', ...NO_USERS };

const around = async (group: AutoScalingGroup, clients: AwsClients): Promise<Surroundings> => {
  const [network, securityGroup, users] = await Promise.all([
    offered(subnetsOf(group, clients), NO_NETWORK),
    offered(securityGroupOf(group, clients), ''),
    offered(usersOf(group, clients), NO_USERS),
  ]);
  return { ...network, securityGroup, ...users };
};

/** A right that is missing costs what that call would have offered: the person is asked without it. */
const offered = async <T>(part: Promise<T>, otherwise: T): Promise<T> => {
  try {
    return await part;
  } catch (error) {
    if (error instanceof QuorateError) return otherwise;
    throw error;
  }
};

const subnetsOf = async (
  { VPCZoneIdentifier = '' }: AutoScalingGroup,
  { retried }: AwsClients,
): Promise<Pick<Surroundings, 'networks' | 'subnets'>> => {
  const SubnetIds = VPCZoneIdentifier.split(',').filter((id) => id !== '');
  if (SubnetIds.length === 0) return NO_NETWORK;
  const { Subnets = [] } = await call(
    'ec2:DescribeSubnets',
    retried.ec2.send(new DescribeSubnetsCommand({ SubnetIds })),
  );
  const zones = Map.groupBy(Subnets, ({ AvailabilityZone }) => AvailabilityZone);
  return {
    networks: Subnets.flatMap(({ CidrBlock }) => CidrBlock ?? []),
    subnets: [...zones.values()].flatMap(([first]) => first?.SubnetId ?? []).slice(0, 2),
  };
};

/** The members let each other in, so their own group is let in as well. */
const securityGroupOf = async (
  { Instances = [] }: AutoScalingGroup,
  { retried }: AwsClients,
): Promise<string> => {
  const id = Instances[0]?.InstanceId;
  if (id === undefined) return '';
  const { Reservations = [] } = await call(
    'ec2:DescribeInstances',
    retried.ec2.send(new DescribeInstancesCommand({ InstanceIds: [id] })),
  );
  return Reservations[0]?.Instances?.[0]?.SecurityGroups?.[0]?.GroupId ?? '';
};

const usersOf = async (
  { TargetGroupARNs = [] }: AutoScalingGroup,
  { retried }: AwsClients,
): Promise<Pick<Surroundings, 'application' | 'listener'>> => {
  if (TargetGroupARNs.length === 0) return NO_USERS;
  const signal = AbortSignal.timeout(DEADLINE_MS);
  const found = await readTargetGroups(retried.balancing, TargetGroupARNs, signal);
  const used = found.find(({ LoadBalancerArns = [] }) => LoadBalancerArns.length > 0) ?? found[0];
  const { Port: port, HealthCheckPath: path } = used ?? {};
  const [balancer] = used?.LoadBalancerArns ?? [];
  const application = port === undefined || path === undefined ? null : { port, path };
  if (balancer === undefined) return { application, listener: '' };
  const { Listeners = [] } = await call(
    'elasticloadbalancing:DescribeListeners',
    retried.balancing.send(new DescribeListenersCommand({ LoadBalancerArn: balancer })),
  );
  const leads = Listeners.find(({ DefaultActions = [] }) =>
    forwardedTo({ Actions: DefaultActions }).some((arn) => TargetGroupARNs.includes(arn)),
  );
  return { application, listener: leads?.ListenerArn ?? '' };
};
