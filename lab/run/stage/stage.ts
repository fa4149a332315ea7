/** The environment of a scenario: network, hosts, region, load balancer, users, and the lab's own monitoring. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import * as v from 'valibot';
import { type AppName, appOf, type SessionFormat } from '../../apps/apps.ts';
import { heapOptionsFor, passMsFor } from '../../apps/bulk.ts';
import type { Line } from '../../apps/release-lines.ts';
import type { Pace } from '../../aws/pace.ts';
import { type Region, startRegion } from '../../aws/region.ts';
import { createWorld, type World, type WorldOptions } from '../../aws/world/world.ts';
import { createFaults, type Faults } from '../../hosts/faults.ts';
import { createHypervisor, type LabHypervisor } from '../../hosts/hypervisor.ts';
import { type HostKind, memberPortOf } from '../../hosts/kinds.ts';
import { createStartDelays } from '../../hosts/start-delays.ts';
import { backupsOf, javaOptionsOf, RECOMMENDED, type Tuning, unitOf } from '../../hosts/tuning.ts';
import type { WatchdogName } from '../../hosts/watchdog.ts';
import { createNetwork } from '../../namespaces/network.ts';
import { createPacketFilter } from '../../namespaces/packet-filter.ts';
import { PATHS, TEMPLATE } from '../../setup/paths.ts';
import { findJdk } from '../../setup/tools.ts';
import { LAB_BALANCER, startBalancer } from '../../traffic/balancer/balancer.ts';
import type { Call } from '../../traffic/clients/call.ts';
import { type Clients, type ClientsOptions, LAB_CLIENTS, startClients } from '../../traffic/clients/clients.ts';
import { type Conditions, extraBootMsOf, QUICK } from '../conditions.ts';
import { type Controller, ELB_CHECKS, WATCHES } from '../controllers.ts';
import { fractionOf } from '../fraction.ts';
import { type Balancer, PLAN } from '../interfaces.ts';
import { type Routing, watchRouting } from './routing.ts';
import { type Truth, watchTruth } from './truth.ts';

export interface StageOptions extends Tuning {
  /** The number of members at the start. */
  readonly size: number;
  /** The Hazelcast release line; the newest when undefined. */
  readonly line: Line | undefined;
  /** The controller under test. It also determines the group's health check settings. */
  readonly controller: Controller;
  readonly heartbeatS: number;
  /** SSM's delay, applied once to dispatch a command and again to report its result. */
  readonly ssmDelayMs: number;
  /** How soon EC2 and Auto Scaling act; defaults to AWS's timings. */
  readonly pace?: Partial<Pace>;
  /** Simulated production delays. If absent, hosts start and target registration changes take effect immediately. */
  readonly conditions?: Conditions;
  /** The members' `JAVA_OPTS`. The default is the options of the original incident. */
  readonly javaOptions?: string;
  /** Members have their REST API off, which is Hazelcast's default. */
  readonly isRestOff?: boolean;
  /** Members have Hazelcast's ICMP failure detector. */
  readonly hasIcmp?: boolean;
  /** The hosts will get this watchdog, so the application serves its page. */
  readonly watchdog?: WatchdogName;
  /** The application that embeds the member. The default is the plain API server. */
  readonly app?: AppName;
  /** How the host runs the application. The default is a systemd unit. */
  readonly host?: HostKind;
  /** The in-memory format of the session map. The default is BINARY. */
  readonly sessionFormat?: SessionFormat;
  /** The number of sessions that will be loaded, for which the heaps are sized. */
  readonly sessions?: number;
  readonly seed: number;
  /** The folder for this run's logs. */
  readonly logs: string;
  /** The settings of the standby group. If absent, the fleet has no standby group. */
  readonly standby?: WorldOptions['standby'];
  /**
   * Whether Auto Scaling replaces the instances that the load balancer reports as unhealthy, regardless of the
   * controller.
   */
  readonly hasElbChecks?: boolean;
  /** The load balancer's health check. The default is the application's. */
  readonly healthCheck?: WorldOptions['healthCheck'];
  /** The timing of the load balancer's health check. The default is the quickest. */
  readonly checkTiming?: WorldOptions['checkTiming'];
  /** The target groups' deregistration delay, in seconds. The default is AWS's 300 s, or the recommended one. */
  readonly drainS?: number;
  /** Whether the fleet is not yet prepared for Quorate: it has no tags, and no security group admits the probers. */
  readonly isUnprepared?: boolean;
  /** Whether the account refuses roles without its permissions boundary. */
  readonly requiresBoundary?: boolean;
  /** Whether there is a bucket for session snapshots. */
  readonly hasVault?: boolean;
  /** The number of users and their request rate; the lab's defaults when absent. */
  readonly load?: Pick<ClientsOptions, 'users' | 'perSecond' | 'mix'>;
  /** Whether logged-out users back off before they retry (clients/back-off.ts). */
  readonly backsOff?: boolean;
  readonly onCalls: (calls: readonly Call[]) => void;
}

export interface Stage {
  readonly host: HostKind;
  /** The members' `backup-count` at the start. */
  readonly backups: number;
  /** The number of sessions that are loaded beside those of the users. */
  readonly sessions: number;
  readonly hypervisor: LabHypervisor;
  readonly region: Region;
  /** The initial AWS resources. */
  readonly world: World;
  readonly balancer: Balancer;
  readonly faults: Faults;
  readonly clients: Clients;
  readonly truth: Truth;
  readonly routing: Routing;
  /**
   * The time that the run's simulated delays add to the boot of a new instance. Every wait for a new or restarted
   * member must include it.
   */
  readonly extraBootMs: number;
  /** The time that `--sessions` adds to a wait for a copy or a snapshot. */
  readonly extraCopyMs: number;
  /**
   * Deploys a template. The template's schedule starts shortly afterwards.
   * @param build the folder with the template and the bundles that it names
   * @returns the log files of the functions that can run the control loop. A function that was never invoked has no log
   *   file yet.
   */
  deploy(build: string): Promise<readonly string[]>;
  close(): Promise<void>;
}

/** The first tick comes early, so that a scenario does not wait for the schedule's minute. */
const FIRST_TICK_IN_MS = 200;
/**
 * The `detach` baseline is measured including its wait for the once-a-minute schedule, so the seed places its first
 * tick anywhere in that minute.
 */
const firstTickInMs = ({ controller, seed }: StageOptions): number =>
  controller === 'detach' ? fractionOf(seed) * 60_000 : FIRST_TICK_IN_MS;
/** How long the cluster may take to form. Three Spring servers have needed 115 s on two busy cores. */
const CLUSTER_DEADLINE_MS = 240_000;

/** @throws when a part does not start or the cluster does not form in time. */
export const openStage = async (options: StageOptions): Promise<Stage> => {
  const jdk = findJdk();
  if (jdk === null) throw new Error('no suitable JDK: see the missing tools');
  const { conditions = QUICK } = options;
  const extraBootMs = extraBootMsOf(conditions);
  const network = await createNetwork();
  const hypervisor = createHypervisor({
    network,
    ...(options.line && { line: options.line }),
    ...(options.app && { app: options.app }),
    ...(options.host && { host: options.host }),
    javaHome: jdk.home,
    logs: options.logs,
    delays: createStartDelays(conditions, options.size),
    environment: () => environmentOf(options),
    unit: () => unitOf(options),
  });
  const balancer = await startBalancer({ ...LAB_BALANCER, lags: conditions });
  const { ssmDelayMs } = options;
  const region = await startRegion({
    hypervisor,
    balancer,
    enforce: await createPacketFilter(options.hasIcmp),
    python: join(PATHS.venv, 'bin/python'),
    logFolder: options.logs,
    ssmDelayMs: { dispatch: ssmDelayMs, report: ssmDelayMs },
    firstTickInMs: firstTickInMs(options),
    deliversLater: true,
    requiresBoundary: options.requiresBoundary === true,
    ...(options.pace && { pace: options.pace }),
  });
  const { size, standby, hasVault = false } = options;
  const drainS = options.drainS ?? (options.isRecommended ? RECOMMENDED.drainS : undefined);
  const app = appOf(options.app);
  const world = await createWorld(region.clients, {
    size,
    memberPort: memberPortOf(options.host),
    ...(app.health && { healthCheck: app.health }),
    ...healthChecksOf(options, extraBootMs),
    ...(standby && { standby }),
    ...(options.isUnprepared && { isUnprepared: true }),
    ...(drainS !== undefined && { deregistrationDelayS: drainS }),
    hasVault,
  });
  const routing = watchRouting(region);
  const truth = watchTruth(
    () => region.instances.all().filter(({ id }) => hypervisor.isOn(id)),
    options.isRestOff || app.isRestOff ? PLAN.adminPort : memberPortOf(options.host),
  );
  const clients = await startClients({
    ...LAB_CLIENTS,
    ...options.load,
    ...(options.app && { app: options.app }),
    ...(options.backsOff && { backsOff: true }),
    onCalls: options.onCalls,
    seed: options.seed,
  });
  return {
    ...setUpOf(options),
    hypervisor,
    region,
    world,
    balancer,
    faults: createFaults(network, hypervisor),
    clients,
    truth,
    routing,
    extraBootMs,
    extraCopyMs: passMsFor(options.sessions),
    deploy: async (build) => await deploy(region, world, { build, logs: options.logs }),
    close: async () => {
      routing.stop();
      await Promise.all([truth.stop(), clients.stop()]);
      await region.stop();
      await balancer.stop();
    },
  };
};

const setUpOf = (options: StageOptions): Pick<Stage, 'host' | 'backups' | 'sessions'> => ({
  host: options.host ?? 'unit',
  backups: backupsOf(options),
  sessions: options.sessions ?? 0,
});

const environmentOf = (options: StageOptions): Readonly<Record<string, string>> => ({
  MAX_NO_HEARTBEAT_SECONDS: String(options.heartbeatS),
  ...(options.javaOptions !== undefined && { JAVA_OPTS: options.javaOptions }),
  ...appOf(options.app).environment,
  ...(options.sessions !== undefined && { APP_OPTS: heapOptionsFor(options.sessions) }),
  ...(options.sessionFormat && { SESSION_FORMAT: options.sessionFormat }),
  ...(options.isRestOff && { REST_API: 'off' }),
  ...(options.hasIcmp && { ICMP: 'on' }),
  ...(options.watchdog && { OWN_KEYS_PAGE: 'on' }),
  TUNING_OPTS: javaOptionsOf(options),
  BACKUP_COUNT: String(backupsOf(options)),
});

/**
 * Returns the group's health check settings. The grace period grows with the extra boot time, because a team would fit
 * it to their boot time.
 */
const healthChecksOf = (options: StageOptions, extraBootMs: number): WorldOptions => {
  const checks: WorldOptions = {
    ...(options.isRecommended && { checkTiming: RECOMMENDED.checkTiming }),
    ...(options.healthCheck && { healthCheck: options.healthCheck }),
    ...(options.checkTiming && { checkTiming: options.checkTiming }),
    ...(options.hasElbChecks && ELB_CHECKS),
    ...WATCHES[options.controller].world,
  };
  return checks.gracePeriodS === undefined
    ? checks
    : { ...checks, gracePeriodS: checks.gracePeriodS + Math.ceil(extraBootMs / 1_000) };
};

/** The schema of the template that osls generates. The resources are left unparsed until they are deployed. */
const generated = v.pipe(v.string(), v.parseJson(), v.looseObject({ Resources: v.record(v.string(), v.unknown()) }));

/** The name suffixes of the functions that run the control loop. */
const WATCHERS = ['schedule', 'alarm', 'command'];

const deploy = async (
  region: Region,
  { subnets, securityGroups }: World,
  { build, logs }: { readonly build: string; readonly logs: string },
): Promise<readonly string[]> => {
  const packaged = await readFile(join(build, TEMPLATE), 'utf8');
  // Replaces the package's placeholders with the values that a deployment supplies.
  const told = packaged
    .replaceAll('subnet-0000000a', subnets.a)
    .replaceAll('subnet-0000000b', subnets.b)
    .replaceAll('sg-00000000', securityGroups.observers);
  const template = v.parse(generated, told);
  const { functions } = await region.deployTemplate(template, { codeDirectory: build });
  const watchers = functions.filter((name) => WATCHERS.some((end) => name.endsWith(end)));
  if (watchers.length === 0) throw new Error(`no watcher among ${functions.join(', ')}`);
  return watchers.map((name) => join(logs, `${name}.log`));
};

/** Waits until `size` members report the same member list and all of them are healthy targets. */
export const untilFormed = async (stage: Stage, size: number): Promise<void> => {
  const deadlineMs = Date.now() + CLUSTER_DEADLINE_MS;
  while (!isFullyHealthy(stage, size)) {
    if (Date.now() > deadlineMs) throw new Error(`the cluster of ${size} did not form in time`);
    await sleep(100);
  }
};

/** Ends the health check grace period of all instances, as if they had started long before the fault. */
export const letGracePass = ({ region }: Pick<Stage, 'region'>): void => {
  for (const { members, gracePeriodS } of region.scaling.groups.values()) {
    for (const member of members.values()) {
      if (member.inServiceAtMs !== null) member.inServiceAtMs -= gracePeriodS * 1_000;
    }
  }
};

/** Whether the active group has the desired number of members, all in one cluster, in service, and healthy targets. */
export const isFullyHealthy = (
  { truth, balancer, routing, region }: Pick<Stage, 'truth' | 'balancer' | 'routing' | 'region'>,
  size: number,
): boolean => {
  const arns = region.usersGo();
  const healthy = balancer
    .health()
    .filter(({ state, targetGroupArn }) => state === 'healthy' && arns.includes(targetGroupArn));
  const group = routing.now();
  const members = region.scaling.groups.get(group ?? '')?.members;
  // An instance that is in standby or detached may still be a cluster member.
  const serving = truth.cluster(group).filter((address) => {
    const id = region.instances.all().find((each) => each.address === address)?.id ?? '';
    return members?.get(id)?.lifecycle === 'InService';
  });
  return serving.length === size && healthy.length === size;
};
