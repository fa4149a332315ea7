/** Waits for the fleet's hosts to form a cluster, and finds out why one has not started. */
import { stripVTControlCharacters } from 'node:util';
import { DescribeInstancesCommand, GetConsoleOutputCommand, type Instance } from '@aws-sdk/client-ec2';
import { readScalingReasons } from '../../src/aws/inventory/activities.ts';
import { readTargetHealth } from '../../src/aws/inventory/target-health.ts';
import { call, NO_DEADLINE, readingOf } from '../../src/aws/sdk/call.ts';
import { QuorateError } from '../../src/controller/errors.ts';
import type { SandboxContext } from './context.ts';
import type { Fleet } from './create-fleet.ts';
import { request } from './request.ts';
import { MINUTE_MS, NotYet, waitFor } from './wait.ts';

export const SIZE = 3;
/** The boot script of the template prints this when it gives up. */
export const BOOT_FAILED = 'BOOT FAILED';
/** Enough for a Java stack trace and the lines before it. */
const LOG_LINES = 60;

export interface Host {
  readonly instanceId: string;
  readonly address: string;
  readonly launchedAtMs: number;
  readonly isHealthy: boolean;
}

/** The fleet's instances, by default in any state. @throws CallFailed */
export const readInstances = async (
  { account, sandbox }: SandboxContext,
  state?: string,
): Promise<readonly Instance[]> => {
  const Filters = [
    { Name: 'tag:aws:autoscaling:groupName', Values: [sandbox.fleetStack] },
    ...(state === undefined ? [] : [{ Name: 'instance-state-name', Values: [state] }]),
  ];
  const sent = account.retried.ec2.send(new DescribeInstancesCommand({ Filters }));
  const { Reservations = [] } = await call('ec2:DescribeInstances', sent);
  return Reservations.flatMap(({ Instances = [] }) => Instances);
};

/** The fleet's running instances. @throws CallFailed */
export const readHosts = async (context: SandboxContext, fleet: Fleet): Promise<readonly Host[]> => {
  const instances = await readInstances(context, 'running');
  const targets = await readTargetHealth(context.account.retried.balancing, fleet.targetGroupArn, NO_DEADLINE);
  return instances.map(({ InstanceId = '', PrivateIpAddress = '', LaunchTime }) => ({
    instanceId: InstanceId,
    address: PrivateIpAddress,
    launchedAtMs: LaunchTime?.getTime() ?? 0,
    isHealthy: targets.some(({ instanceId, state }) => instanceId === InstanceId && state === 'healthy'),
  }));
};

/** An instance's console, which has the output of the boot script and of the member. It needs no agent. */
export const readConsole = async ({ account }: SandboxContext, InstanceId: string): Promise<readonly string[]> => {
  const get = async (options: { Latest?: true }) => {
    const sent = account.retried.ec2.send(new GetConsoleOutputCommand({ InstanceId, ...options }));
    return await readingOf(call('ec2:GetConsoleOutput', sent));
  };
  const latest = await get({ Latest: true });
  // EC2 keeps only the buffered output of a terminated instance.
  const read = latest.ok && latest.value.Output ? latest : await get({});
  if (!read.ok) return [`not read: ${read.error}`];
  const text = stripVTControlCharacters(Buffer.from(read.value.Output ?? '', 'base64').toString());
  return text.split(/[\r\n]+/).filter((line) => line.trim() !== '');
};

const endOfBoot = (lines: readonly string[]): readonly string[] => {
  // cloud-init prints the host's keys after the script, which would push its failure out of the excerpt.
  const failure = lines.findLastIndex((line) => line.includes(BOOT_FAILED));
  return (failure < 0 ? lines : lines.slice(0, failure + 1)).slice(-LOG_LINES);
};

/**
 * Waits until each host is a healthy target, and reports a cluster of three through the load balancer.
 * @throws QuorateError
 */
export const awaitCluster = async (context: SandboxContext, fleet: Fleet): Promise<void> => {
  // Members that have started apart merge only after five minutes.
  const wait = { what: 'a cluster of three', timeoutMs: 15 * MINUTE_MS, intervalMs: 5_000 };
  await waitFor(context.terminal, wait, async () => {
    const hosts = await readHosts(context, fleet);
    const starting = hosts.filter(({ isHealthy }) => !isHealthy);
    for (const { instanceId } of starting) {
      const failure = (await readConsole(context, instanceId)).find((line) => line.includes(BOOT_FAILED));
      if (failure !== undefined) throw new QuorateError(`${instanceId} did not start: ${failure}`);
    }
    if (hosts.length - starting.length < SIZE)
      return new NotYet(`${hosts.length - starting.length} of ${SIZE} hosts are healthy`);
    const sizes = new Map<string | null, number | null>();
    // The load balancer takes its targets in turn, on each of its nodes.
    for (let sent = 0; sent < SIZE * 4; sent += 1) {
      const { status, body, member, members } = await request(`${fleet.url}/health`);
      if (status === null) {
        return new NotYet(
          `the load balancer does not answer (${body}); if you reach it from another address, pass --address`,
        );
      }
      sizes.set(member, members);
    }
    const isFormed = hosts.every(({ address }) => sizes.get(address) === SIZE);
    return isFormed ? null : new NotYet(`the members report clusters of ${[...sizes.values()].join(', ')}`);
  });
};

export interface Excerpt {
  readonly source: string;
  readonly lines: readonly string[];
}

/**
 * Reads the consoles of the hosts that are not healthy, and Auto Scaling's last failed launch.
 * @param hasFormed if the cluster has never formed, the consoles of healthy hosts may tell why
 * @throws CallFailed
 */
export const readBootLogs = async (
  context: SandboxContext,
  fleet: Fleet,
  hasFormed: boolean,
): Promise<readonly Excerpt[]> => {
  const hosts = await readHosts(context, fleet);
  const unhealthy = hosts.filter(({ isHealthy }) => !isHealthy);
  const logs = (hasFormed || unhealthy.length > 0 ? unhealthy : hosts).map(async ({ instanceId }) => ({
    source: `the console of ${instanceId}`,
    lines: endOfBoot(await readConsole(context, instanceId)),
  }));
  const { account, sandbox } = context;
  const scaling = await readingOf(readScalingReasons(account.retried.autoScaling, sandbox.fleetStack, NO_DEADLINE));
  const launchFailure = scaling.ok ? scaling.value.launchFailure : undefined;
  return [...(await Promise.all(logs)), ...(launchFailure ? [{ source: 'Auto Scaling', lines: [launchFailure] }] : [])];
};
