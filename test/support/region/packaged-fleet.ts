/**
 * Deploys the package to the lab's region with a fleet to monitor: member processes on the loopback, and one unrelated
 * instance.
 */
import { CreateAutoScalingGroupCommand } from '@aws-sdk/client-auto-scaling';
import type { Template } from '../../../lab/aws/cloudformation/intrinsics.ts';
import type { JournalEntry } from '../../../lab/aws/gateway/journal.ts';
import { asRecord, type Parameters, record } from '../../../lab/aws/gateway/parameters.ts';
import { GROUP, STANDBY } from '../../../lab/aws/world/world.ts';
import { type Hypervisor, PLAN } from '../../../lab/run/interfaces.ts';
import { createHosts, type Hosts } from '../eviction/hosts.ts';
import { type Packaged, PREFIX, startPackaged } from './packaged-fixture.ts';
import { until } from './region-fixture.ts';

export interface PackagedFleet extends Packaged {
  readonly hosts: Hosts;
  /** An instance of another group in the region. */
  readonly outsider: string;
  /** The IDs of the instances that run a member, oldest first. */
  readonly members: () => readonly string[];
  /** Resolves when three members are in service and list each other, and the controller reports quorum. */
  readonly whole: () => Promise<void>;
  /** The stored status, as the query function reports it. */
  readonly status: () => Promise<Status>;
  /** The functions' calls that may change resources, oldest first, skipping the first `after` journal entries. */
  readonly changes: (after: number) => readonly JournalEntry[];
}

export interface Status {
  readonly cluster: { readonly condition: string } | null;
  readonly backupSync: string | null;
  readonly nodes: readonly { readonly instanceId: string; readonly condition: string }[];
  readonly seats: readonly { readonly instanceId: string | null }[];
  readonly evictions: readonly { readonly instanceId: string }[];
  readonly orders: readonly { readonly id: string; readonly status: string }[];
  readonly following?: { readonly group: string; readonly doubt: string | null };
  readonly lease: { readonly holder: string } | null;
}

/**
 * The eager profile without rate limits. Timings that are not under test are relaxed for a busy machine. The tests
 * follow an eviction up to the termination, so a member is not restarted although its host could.
 */
const fleetsOf = (port: number): string => `
fleets:
  api:
    mode: act
    group: ${GROUP}
    networks: [${PLAN.vpc}]
    member: { port: ${port}, service: member.service, canary: 'off' }
    application: { port: ${port}, path: /check }
    standby: { group: ${STANDBY}, cluster: ${STANDBY} }
    routing: { listener: '${PLAN.listener}' }
    profile: eager
    policy:
      restart: false
      tickEvery: 500ms
      suspectTickEvery: 250ms
      lateAfter: 10s
      blindGap: 30s
      stableAfter: 500ms
      killDeadline: 60s
      fenceAfter: 60s
      replaceUnprovenDeadline: 10m
      safetyDeadline: 1s
      fleetKillsMax: 100
`;

const OTHERS = 'others';
/** The name of a group that an application deployment may create. Its hosts also run members. */
export const NEXT_GROUP = 'api-next';

/**
 * @param change returns a modified fleets file, given the default file and the members' port
 * @param checkout the checkout whose functions are deployed
 */
export const startPackagedFleet = async (
  change: (fleets: string, port: number) => string = (fleets) => fleets,
  checkout = '.',
): Promise<PackagedFleet> => {
  const hosts = await createHosts();
  const hypervisor = withOtherGroups(hosts);
  const packaged = await startPackaged({
    fleets: change(fleetsOf(hosts.port), hosts.port),
    checkout,
    world: { deregistrationDelayS: 1, standby: {}, memberPort: hosts.port },
    region: { hypervisor },
    adapt: overLoopback,
  });
  const { bench, ask } = packaged;
  const outsider = await launchOutsider(packaged);
  const status = async (): Promise<Status> => {
    const { report } = (await ask({ kind: 'status' })) as { readonly report: Status };
    return report;
  };
  return {
    ...packaged,
    hosts,
    outsider,
    status,
    members: () =>
      hosts.members().map((address) => bench.instances.all().findLast((each) => each.address === address)?.id ?? '?'),
    whole: async () => {
      await until(async () => {
        const { cluster, seats, evictions } = await status();
        const running = bench.instances.all().filter(({ group, state }) => group === GROUP && state === 'running');
        const isQuorate = cluster?.condition === 'Quorate' && evictions.length === 0;
        return isQuorate && [running, hosts.members(), seats].every(({ length }) => length === 3);
      });
    },
    changes: (after) => bench.journal.find().slice(after).filter(isChange),
    stop: async () => {
      await packaged.stop();
      await hosts.stop();
    },
  };
};

/** API actions that do not change the fleet: reads, writes of Quorate's own state, and telemetry. */
const HARMLESS =
  /^(Describe\w+|List\w+|Get\w+|Simulate\w+|UpdateItem|PutObject|PutEvents|PutMetricData|Invoke|CreateLogStream|PutLogEvents)$/;

const isChange = ({ who, action, parameters }: JournalEntry): boolean =>
  who.startsWith(PREFIX) && !HARMLESS.test(action) && !/"DocumentName":"[^"]*ask-host"/.test(parameters);

/** Wraps the hypervisor so that instances of unrelated groups start without a member process. */
const withOtherGroups = (hosts: Hosts): Hypervisor => {
  const others = new Set<string>();
  return {
    ...hosts,
    // Looked up at each call, so that a test can replace it.
    run: async (...call) => await hosts.run(...call),
    powerOn: async (spec) => {
      if (spec.group === GROUP || spec.group === NEXT_GROUP) await hosts.powerOn(spec);
      else others.add(spec.instanceId);
    },
    isOn: (instanceId) => others.has(instanceId) || hosts.isOn(instanceId),
  };
};

const launchOutsider = async ({ bench, world }: Packaged): Promise<string> => {
  await bench.clients.autoScaling.send(
    new CreateAutoScalingGroupCommand({
      AutoScalingGroupName: OTHERS,
      MinSize: 1,
      MaxSize: 1,
      LaunchTemplate: { LaunchTemplateId: world.launchTemplateId },
      VPCZoneIdentifier: world.subnets.a,
      Tags: [{ Key: 'quorate:fleet', Value: 'shop', PropagateAtLaunch: true }],
    }),
  );
  const { id } = await until(async () =>
    bench.instances.all().find(({ group, state }) => group === OTHERS && state === 'running'),
  );
  return id;
};

const BEND = new URL('./loopback-hosts.ts', import.meta.url).href;

/** Redirects the probers' connections to loopback addresses. The other functions do not connect to hosts. */
const overLoopback = ({ Resources = {}, ...template }: Template): Template => ({
  ...template,
  Resources: Object.fromEntries(
    Object.entries(Resources).map(([id, resource]) => [
      id,
      /^ProbeDash[ab]LambdaFunction$/.test(id) ? bent(asRecord(resource)) : resource,
    ]),
  ),
});

const bent = (resource: Parameters): Parameters => {
  const properties = record(resource, 'Properties');
  const variables = record(record(properties, 'Environment'), 'Variables');
  const Environment = { Variables: { ...variables, NODE_OPTIONS: `--import=${BEND}` } };
  return { ...resource, Properties: { ...properties, Environment } };
};
