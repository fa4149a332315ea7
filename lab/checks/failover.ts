/**
 * Checks a manual failover that uses only AWS API calls. The standby group is scaled up, verified through a listener
 * rule that matches a header, and given all traffic in one change. Then the old group is removed. No session is
 * replicated, so all users are logged out.
 * Arguments: the folder for logs, and the file for the result.
 */
import { writeFile } from 'node:fs/promises';
import { UpdateAutoScalingGroupCommand } from '@aws-sdk/client-auto-scaling';
import { CreateNetworkInterfaceCommand, RevokeSecurityGroupEgressCommand } from '@aws-sdk/client-ec2';
import { CreateRuleCommand, DeleteRuleCommand, ModifyListenerCommand } from '@aws-sdk/client-elastic-load-balancing-v2';
import { GROUP, STANDBY } from '../aws/world/world.ts';
import { toService } from '../aws/world/world-security.ts';
import { flipsOf } from '../measure/flips.ts';
import { run as runProgram } from '../namespaces/command.ts';
import { NAMESPACES, PLAN } from '../run/interfaces.ts';
import { copiesOn } from '../run/stage/copies.ts';
import { openStage, type Stage, untilFormed } from '../run/stage/stage.ts';
import { leftovers } from '../scenarios/standby.ts';
import type { Call, Census } from '../traffic/clients/call.ts';
import { until } from './ask.ts';

export interface FailoverResult {
  /** The member lists that the new group's members report, by address. */
  readonly newLists: Readonly<Record<string, readonly string[] | null>>;
  readonly oldAddresses: readonly string[];
  readonly newAddresses: readonly string[];
  /**
   * The servers that answered the same request before the traffic switch: without the preview header (`users`) and with
   * it (`preview`).
   */
  readonly servedBefore: { readonly users: string | null; readonly preview: string | null };
  /** The HTTP status of requests from a function's network interface in the VPC; `null`: no response. */
  readonly fromVpc: Readonly<Record<Reached, number | null>>;
  /** The sessions open before the failover, and how many of them the members reported holding. */
  readonly sessions: { readonly open: number; readonly held: number };
  readonly flips: number;
  readonly census: Pick<Census, 'sessions' | 'servedBy' | 'unreachable'>;
  /** What the failover has left behind. */
  readonly leftovers: readonly string[];
  readonly cluster: readonly string[];
}

/**
 * The destinations that the check tries from inside the VPC: DynamoDB, the endpoint of the other AWS services, a
 * member's application and admin ports, and DynamoDB again after its security group rule is revoked.
 */
type Reached = 'dynamodb' | 'others' | 'application' | 'admin' | 'dynamodbShut';

const SIZE = 3;
const HEADER = 'x-quorate-preview';
const DEADLINE_MS = 120_000;
/**
 * The number of users who must have logged in again after the traffic switch. Users retry with growing backoff, so the
 * check does not wait for all of them.
 */
const BACK = 50;

const [logs = '', result = ''] = process.argv.slice(2);
const calls: Call[] = [];

const open = async (): Promise<Stage> =>
  await openStage({
    size: SIZE,
    line: undefined,
    controller: 'off',
    heartbeatS: 300,
    ssmDelayMs: 1_500,
    seed: 1,
    logs,
    standby: {},
    backsOff: true,
    onCalls: (batch) => void calls.push(...batch),
  });

const scale = async ({ region }: Stage, group: string, size: number): Promise<void> => {
  const sizes = { MinSize: size, DesiredCapacity: size };
  await region.clients.autoScaling.send(new UpdateAutoScalingGroupCommand({ AutoScalingGroupName: group, ...sizes }));
};

const addressesOf = ({ region }: Stage, group: string): readonly string[] =>
  region.instances
    .all()
    .filter((each) => each.group === group)
    .map(({ address }) => address)
    .toSorted();

const servedBy = async (headers: Record<string, string>): Promise<string | null> => {
  const url = `http://${PLAN.balancer('a')}/health`;
  const answer = await fetch(url, { headers, signal: AbortSignal.timeout(2_000) }).catch(() => null);
  return answer?.headers.get('x-served-by') ?? null;
};

/** Sends a request as a function in the VPC would. */
const statusFromVpc = async (port: number, host: string = PLAN.endpoint): Promise<number | null> => {
  const url = `http://${host}:${port}/health`;
  const program = `fetch('${url}', { method: 'POST', signal: AbortSignal.timeout(2000) }).then((r) => console.log(r.status), () => console.log('none'))`;
  const inside = ['netns', 'exec', NAMESPACES.prober('a'), process.execPath, '-e', program];
  const { stdout } = await runProgram('ip', inside);
  return /^\d+$/.test(stdout.trim()) ? Number(stdout) : null;
};

const reachFromVpc = async ({ region, world }: Stage): Promise<FailoverResult['fromVpc']> => {
  const { observers } = world.securityGroups;
  const { ec2 } = region.clients;
  await ec2.send(
    new CreateNetworkInterfaceCommand({
      SubnetId: world.subnets.a,
      PrivateIpAddress: PLAN.prober('a'),
      Groups: [observers],
    }),
  );
  const [member] = region.instances.all();
  const reached = {
    dynamodb: await statusFromVpc(PLAN.dynamodbPort),
    others: await statusFromVpc(PLAN.endpointPort),
    application: await statusFromVpc(PLAN.applicationPort, member?.address),
    admin: await statusFromVpc(PLAN.adminPort, member?.address),
  };
  const IpPermissions = [await toService(region.clients, 'dynamodb')];
  await ec2.send(new RevokeSecurityGroupEgressCommand({ GroupId: observers, IpPermissions }));
  return { ...reached, dynamodbShut: await statusFromVpc(PLAN.dynamodbPort) };
};

/** Waits until all new members report the full member count. Before it has joined, a member lists only itself. */
const newLists = async (stage: Stage): Promise<FailoverResult['newLists']> => {
  const look = async (): Promise<FailoverResult['newLists']> => {
    const lists = stage.truth.lists();
    const seen = addressesOf(stage, STANDBY).map((each): [string, readonly string[] | null] => [
      each,
      lists.get(each)?.toSorted() ?? null,
    ]);
    return await Promise.resolve(Object.fromEntries(seen));
  };
  const haveFormed = (lists: FailoverResult['newLists']): boolean =>
    Object.values(lists).filter((list) => list?.length === SIZE).length === SIZE;
  return await until(look, haveFormed, DEADLINE_MS);
};

const preview = async ({ region }: Stage): Promise<string> => {
  const { Rules } = await region.clients.elb.send(
    new CreateRuleCommand({
      ListenerArn: PLAN.listener,
      Priority: 1,
      Conditions: [{ Field: 'http-header', HttpHeaderConfig: { HttpHeaderName: HEADER, Values: ['api'] } }],
      Actions: [{ Type: 'forward', TargetGroupArn: targetGroupOf(region, STANDBY) }],
    }),
  );
  return Rules?.[0]?.RuleArn ?? '';
};

const lead = async ({ region }: Stage, ListenerArn: string, TargetGroupArn: string): Promise<void> => {
  const DefaultActions = [{ Type: 'forward' as const, TargetGroupArn }];
  await region.clients.elb.send(new ModifyListenerCommand({ ListenerArn, DefaultActions }));
};

const targetGroupOf = ({ scaling }: Stage['region'], group: string): string =>
  [...(scaling.groups.get(group)?.targetGroupArns ?? [])][0] ?? '';

const healthy = ({ balancer, region }: Stage, group: string): number => {
  const arn = targetGroupOf(region, group);
  return balancer.health().filter(({ targetGroupArn, state }) => targetGroupArn === arn && state === 'healthy').length;
};

const loggedInSince = (atMs: number): number =>
  calls.filter(({ kind, failed, startMs }) => kind === 'login' && !failed && startMs >= atMs).length;

const check = async (stage: Stage): Promise<FailoverResult> => {
  const { region, clients, hypervisor } = stage;
  await untilFormed(stage, SIZE);
  const oldAddresses = addressesOf(stage, GROUP);
  await clients.logIn(30_000);
  const old = region.instances.all().map(({ id }) => id);
  const held = await copiesOn(hypervisor, old);
  clients.begin();
  const fromVpc = await reachFromVpc(stage);
  await scale(stage, STANDBY, SIZE);
  const lists = await newLists(stage);
  const RuleArn = await preview(stage);
  await until(
    async () => await Promise.resolve(healthy(stage, STANDBY)),
    (n) => n === SIZE,
    DEADLINE_MS,
  );
  const servedBefore = { users: await servedBy({}), preview: await servedBy({ [HEADER]: 'api' }) };
  const { adminListenerArn, standby } = stage.world;
  await lead(stage, adminListenerArn ?? '', standby?.adminGroupArn ?? '');
  await lead(stage, PLAN.listener, standby?.targetGroupArn ?? '');
  await region.clients.elb.send(new DeleteRuleCommand({ RuleArn }));
  const switchedAtMs = Date.now();
  await scale(stage, GROUP, 0);
  await until(
    async () => await Promise.resolve(loggedInSince(switchedAtMs)),
    (n) => n >= BACK,
    DEADLINE_MS,
  );
  await until(
    async () => await Promise.resolve(leftovers(stage)),
    (left) => left.length === 0,
    DEADLINE_MS,
  );
  const census = await clients.finish(10_000);
  const sideOf = (address: string): string | null =>
    region.instances.all().find((each) => each.address === address)?.group ?? null;
  const firsts = census.sessions.filter(
    (session, at, all) => all.findIndex(({ user }) => user === session.user) === at,
  );
  return {
    newLists: lists,
    oldAddresses,
    newAddresses: addressesOf(stage, STANDBY),
    servedBefore,
    fromVpc,
    sessions: { open: firsts.length, held: firsts.filter(({ id }) => held.has(id)).length },
    flips: flipsOf(calls, sideOf),
    census,
    leftovers: leftovers(stage),
    cluster: stage.truth.cluster(STANDBY),
  };
};

await writeFile(result, JSON.stringify(await check(await open())));
process.exit(0);
