/** The questions of a first `quorate init`. Each proposes what AWS or the host reported. */
import { FLEET_TAG } from '../../../aws/inventory/group.ts';
import { BY_TAG, type Fleet } from '../../../config/fleet.ts';
import { WrongUsage } from '../../shared/options.ts';
import { type Account, type GroupResources, groupAdmitting } from './aws-groups.ts';
import { askBoundary, type Boundary } from './boundary.ts';
import { askFor, type Dialogue, NONE, splitIds } from './dialogue.ts';
import {
  type Application,
  HEALTH,
  healthCheckOf,
  METRICS,
  type Metrics,
  mainTargetGroup,
  proposeHealth,
} from './endpoints.ts';
import { type DiscoveredMemberSettings, readHost, UNREAD_HOST } from './host.ts';
import { askBalancerGroup, askStandby, type StandbyAnswers } from './standby-questions.ts';
import { withSummary } from './summary.ts';
import { orElse, requireAnswers } from './unread.ts';

export interface Answers extends DeployAnswers {
  readonly fleet: string;
  readonly group: string;
  /** The group's desired capacity; 0 if it was not read. */
  readonly size: number;
  readonly mode: 'shadow' | 'act';
  readonly networks: readonly string[];
  readonly member: MemberAnswers;
  readonly application: Application | null;
  readonly memory: Metrics | null;
  readonly side: StandbyAnswers | null;
  readonly failover: 'tell' | 'act';
  readonly prefer: 'mitigation' | 'data' | null;
}

interface MemberAnswers {
  /**
   * Hazelcast's port. An answer that is not a number is kept as text, so that validation of the fleets file reports it.
   */
  readonly port: number | string;
  /** The member's systemd unit. Absent if a container engine or a script runs the member. */
  readonly service?: string;
  /** Absent if it was neither read nor given. */
  readonly cluster?: string;
  readonly version: string;
}

/** Where Quorate itself is deployed. An empty value leaves the example's placeholder, which `deploy` rejects. */
interface DeployAnswers {
  readonly region: string;
  readonly account: string;
  readonly stage: string;
  readonly subnets: readonly string[];
  /** The team's own security group for the probers, or `NEW`. */
  readonly securityGroup: string;
  /**
   * The security groups that must allow traffic from the probers; `null` if they are unknown or the team manages the
   * rules.
   */
  readonly ingress: { readonly nodes: string; readonly balancer?: string } | null;
  readonly vpc: string;
  readonly permissionsBoundary: string;
  readonly reserveConcurrency: boolean;
  readonly email: readonly string[];
}

export const NEW = 'new';

/** @throws WrongUsage if a guess could make Quorate touch the wrong group */
export const askGroup = async (
  dialogue: Dialogue,
  account: Account | null,
  others: readonly Fleet[],
): Promise<string> => {
  const { ask, options, terminal, isInteractive } = dialogue;
  const ownerOf = (name: string): Fleet | undefined =>
    others.find(({ group, standby }) => name === group || name === standby?.group);
  const groups = (account?.groups ?? [])
    .filter(({ name }) => ownerOf(name) === undefined)
    .map(({ name, instances }) => ({ name, size: instances.length }))
    .toSorted((a, b) => b.size - a.size);
  const listed = groups.map(({ name, size }) => `${name} (${size})`).join(', ') || 'none';
  const touches = [options.yes, options.tag, options.readHost].includes(true);
  const isAmbiguous = options.group === undefined && groups.filter(({ size }) => size > 0).length > 1;
  if (isAmbiguous && touches && !isInteractive) {
    throw new WrongUsage(`--group is required, because there are several: ${listed}`);
  }
  if (account !== null && options.group === undefined) {
    terminal.error(`Auto Scaling groups in ${account.region}, with their instances: ${listed}`);
  }
  // With `--staging` and several groups to choose from, none is proposed. The usual proposal is the largest group,
  // which is more likely production than staging.
  const proposal = isAmbiguous && options.staging === true ? '' : (groups[0]?.name ?? 'api-servers');
  const group = await ask(options.group, 'The Auto Scaling group of the cluster', proposal);
  const owner = ownerOf(group);
  if (owner !== undefined) throw new WrongUsage(`${group} belongs to fleet ${owner.name} already: name another group`);
  return group;
};

export interface Discovered {
  readonly account: Account | null;
  readonly group: string;
  readonly around: GroupResources | null;
  /** The fleets that the file has already. */
  readonly others: readonly Fleet[];
  readonly boundaries: readonly Boundary[];
}

/** Gives a question its label in the summary, if its proposal was found. */
const labelIf = (found: unknown, label: string): string | undefined => (found ? label : undefined);

export const askRest = async (dialogue: Dialogue, found: Discovered): Promise<Answers> => {
  const { options } = dialogue;
  // A name that cannot work is refused before anything runs on a host.
  if (options.fleet !== undefined || !dialogue.isInteractive) await askName(dialogue, found);
  const host = found.around === null ? UNREAD_HOST : await readHost(found.around, dialogue);
  return await withSummary(dialogue, async (draft) => await askAnswers(draft, found, host));
};

const askAnswers = async (dialogue: Dialogue, found: Discovered, host: DiscoveredMemberSettings): Promise<Answers> => {
  const { ask, options, notes } = dialogue;
  const { group, around } = found;
  const fleet = await askName(dialogue, found);
  const blocks = around?.networks.join(', ');
  const networks = await ask(
    options.networks,
    'The IPv4 blocks of its instances',
    blocks || '10.77.0.0/16',
    labelIf(blocks, 'networks'),
  );
  if (around?.group.subnets.length === 0 && networks === blocks) {
    notes.push(`${group} names no subnets, so networks has those of its instances: add those of its other zones`);
  }
  const member = await askMember(dialogue, host);
  const health =
    around === null || options.health !== undefined
      ? HEALTH.example
      : proposeHealth(healthCheckOf(mainTargetGroup(around)), host.health, notes);
  const healthLabel = labelIf(around !== null && health !== NONE, 'health endpoint');
  const application = await askFor(dialogue, HEALTH, options.health, 'The health endpoint', health, healthLabel);
  const metricsLabel = labelIf(host.port, 'JVM metrics');
  const memory = await askFor(dialogue, METRICS, options.metrics, 'JVM metrics', host.metrics ?? NONE, metricsLabel);
  const follows = await askFollow(dialogue, around);
  const question = 'An existing standby group to fail over to, or Enter for none (init --standby adds one later)';
  const named = follows ? '' : await ask(options.standbyGroup, question, '', labelIf(around, 'standby group'));
  const standby = named === NONE ? '' : named;
  const known = { around, host, group: standby, cluster: member.cluster, line: member.version };
  const side = standby === '' ? null : await askStandby(dialogue, known);
  return {
    fleet,
    group: follows ? BY_TAG : group,
    size: around?.group.desired ?? 0,
    mode: options.staging === true ? 'act' : 'shadow',
    networks: splitIds(networks),
    member,
    application,
    memory,
    side,
    failover: options.failover ?? (await askFailover(dialogue, side)),
    ...(await askDeploySettings(dialogue, found, { member, side })),
    prefer: options.prefer ?? null,
  };
};

/**
 * Asks for the fleet's name, and rejects a name that another fleet already has. The name is the value of the tag
 * `quorate:fleet`, which determines the instances that Quorate may terminate.
 * @throws WrongUsage
 */
const askName = async ({ ask, options }: Dialogue, { account, group, others }: Discovered): Promise<string> => {
  const names = new Map((account?.groups ?? []).map(({ name, tag }) => [name, tag ?? undefined]));
  const own = names.get(group);
  const isInFile = (name: string): boolean => others.some((each) => each.name === name);
  const first = options.staging === true ? 'api-staging' : 'api';
  const fallback = isInFile(first) ? `api-${others.length + 1}` : first;
  const isFree = account !== null && (own !== undefined || ![...names.values()].includes(fallback));
  const name = await ask(options.fleet, 'A short name for it', own ?? fallback, labelIf(isFree, 'fleet name'));
  if (isInFile(name))
    throw new WrongUsage(`the fleets file has fleet ${name} already: choose another name with --fleet`);
  if (own !== undefined && own !== name) {
    throw new WrongUsage(`${group} has the tag ${FLEET_TAG}=${own}: use that name, or remove it`);
  }
  const [other] = [...names].find(([each, tag]) => tag === name && each !== options.standbyGroup) ?? [];
  if (own === undefined && other !== undefined) {
    throw new WrongUsage(`${other} is fleet ${name} already: choose another name with --fleet`);
  }
  return name;
};

/**
 * Guesses whether each application deployment replaces this Auto Scaling group with a new one. The signs are a tag of
 * CodeDeploy or Elastic Beanstalk, or a name that ends in the 26 characters that Terraform appends to a `name_prefix`.
 */
const isReplacedByDeployments = ({ group }: GroupResources): boolean =>
  /\d{18}[0-9a-f]{8}$/.test(group.name) ||
  (group.description.Tags ?? []).some(({ Key = '' }) => /^(CodeDeploy|elasticbeanstalk:)/.test(Key));

const askFollow = async ({ ask, options, notes }: Dialogue, around: GroupResources | null): Promise<boolean> => {
  const isLikely = around !== null && isReplacedByDeployments(around) && options.standbyGroup === undefined;
  const question = 'Deployments seem to replace this group. Follow the one that receives traffic?';
  const follows = options.follow === true || (isLikely && /^y/i.test(await ask(undefined, question, 'no')));
  if (follows) {
    notes.push(
      `each deployment must put the tag ${FLEET_TAG} on its new group (propagated at launch) and target groups`,
    );
  } else if (isLikely) {
    notes.push(`if deployments replace this group, write group: ${BY_TAG} in the fleets file`);
  }
  return follows;
};

const askMember = async (dialogue: Dialogue, host: DiscoveredMemberSettings): Promise<MemberAnswers> => {
  const { options, notes } = dialogue;
  const guessed: string[] = [];
  const ask = async (
    given: string | undefined,
    [question, label]: readonly [question: string, label: string],
    found: string | undefined,
    fallback: string,
  ): Promise<string> => {
    const answer = await dialogue.ask(given, question, found ?? fallback, labelIf(found, label));
    if ((given ?? found) === undefined && answer === fallback) guessed.push(fallback);
    return answer;
  };
  const unit = `The systemd unit that runs the member, or ${NONE} for a container or a script`;
  const service = await ask(options.service, [unit, 'systemd unit'], host.service, 'api-server.service');
  const port = await ask(options.memberPort, ["Hazelcast's port", 'Hazelcast port'], host.port, '5701');
  const line = "Hazelcast's version: 2.x, 3.x, 4.x or 5.x";
  const version = await ask(options.hazelcast, [line, 'Hazelcast version'], host.line, '5.x');
  const cluster = await askCluster(dialogue, host);
  if (guessed.length > 0) {
    notes.push(`not read from a host, so check them under member: ${guessed.join(', ')}`);
  }
  if (options.memberPort === undefined && /^570[2-8]$/.test(port)) {
    notes.push(
      `Quorate looks for members on port ${port} and the next seven: if they can take a lower one, set member.port to 5701`,
    );
  }
  return {
    port: Number(port) || port,
    ...(service !== NONE && { service }),
    ...(cluster !== '' && { cluster }),
    version,
  };
};

/** Nothing is guessed: with a wrong name, the fleet looks healthy but stuck members go unnoticed. */
const askCluster = async (
  { ask, options, notes }: Dialogue,
  { cluster }: DiscoveredMemberSettings,
): Promise<string> => {
  const hint = cluster === undefined ? ' (cluster-name in its configuration), or Enter to set it later' : '';
  const name = await ask(
    options.cluster,
    `Hazelcast's cluster name${hint}`,
    cluster ?? '',
    labelIf(cluster, 'cluster name'),
  );
  if (name === '')
    notes.push(
      "the cluster name is not known: set member.cluster in the fleets file. Until then, stuck members are detected only if the cluster has Hazelcast's default name",
    );
  return name;
};

const askFailover = async ({ ask }: Dialogue, standby: StandbyAnswers | null): Promise<'tell' | 'act'> => {
  const copiesSessions = standby !== null && standby.maps.length > 0;
  const withoutCopy =
    standby === null ? 'rebuild the cluster in place' : 'rebuild the cluster, or fail over without its sessions,';
  const recovery = copiesSessions ? 'fail over' : withoutCopy;
  const begins = await ask(
    undefined,
    `When quorum is lost, may Quorate ${recovery} automatically? Otherwise it pages and waits for an operator`,
    copiesSessions ? 'yes, recommended' : 'no',
  );
  return /^y/i.test(begins) ? 'act' : 'tell';
};

const askDeploySettings = async (
  dialogue: Dialogue,
  { account, around, boundaries }: Discovered,
  fleet: Pick<Answers, 'member' | 'side'>,
): Promise<DeployAnswers> => {
  const { ask, options } = dialogue;
  const vpc = around?.vpc ?? '';
  const region = account?.region ?? (await ask(options.region, 'The AWS region', 'eu-central-1'));
  const subnets = await ask(
    options.subnets,
    'Two subnets in different zones that reach the instances, for the probers',
    around?.subnets.join(', ') ?? '',
    labelIf(around?.subnets.length === 2, "probers' subnets"),
  );
  // The members' own security group is never proposed for the probers. It rarely has a rule that allows traffic from
  // itself on the application's port, and it would give the probers all the network access that the members have.
  const securityGroup = await ask(
    options.securityGroup,
    `A security group for the probers: your own, or ${NEW}`,
    vpc === '' ? '' : NEW,
    labelIf(vpc, "probers' security group"),
  );
  if (securityGroup === NEW && vpc === '') {
    throw new WrongUsage("a new security group needs the group's VPC, which could not be read");
  }
  return {
    region,
    account: account?.id ?? '',
    stage: options.stage ?? (options.staging === true ? 'staging' : 'prod'),
    subnets: splitIds(subnets),
    securityGroup,
    vpc,
    ingress: securityGroup === NEW ? await askIngress(dialogue, around, fleet) : null,
    permissionsBoundary: await askBoundary(dialogue, boundaries),
    reserveConcurrency: options.reserveConcurrency !== false,
    email: splitIds(await ask(options.email, 'Email addresses for notifications', '')),
  };
};

const askIngress = async (
  dialogue: Dialogue,
  around: GroupResources | null,
  { member, side }: Pick<Answers, 'member' | 'side'>,
): Promise<DeployAnswers['ingress']> => {
  const { ask, options, notes } = dialogue;
  const [first, ...others] = around?.hosts ?? [];
  const shared = (first?.securityGroups ?? []).filter((id) =>
    others.every(({ securityGroups }) => securityGroups.includes(id)),
  );
  const reading = around === null ? Promise.resolve('') : groupAdmitting(around.clients, shared, Number(member.port));
  const admitting = await orElse(reading, '', requireAnswers(dialogue), ['nodesSecurityGroup']);
  const nodes = await ask(
    options.nodesSecurityGroup,
    "The instances' security group, which gets rules for the probers",
    admitting,
    labelIf(admitting, "instances' security group"),
  );
  if (nodes === '') {
    notes.push("the instances' security group is not known: set ingress.nodes in the fleets file");
    return null;
  }
  // The probers need access to the load balancer even if the fleet has no standby group, because they connect to it to
  // test their own network.
  const route = side?.route ?? around?.routes[0]?.arn;
  const balancer =
    route === undefined ? (options.balancerSecurityGroup ?? '') : await askBalancerGroup(dialogue, around, route);
  return { nodes, ...(balancer !== '' && { balancer }) };
};
