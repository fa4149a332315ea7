/**
 * Checks four hosts with real members from inside the lab: hosts.ts LOGS RESULT SCRIPT, where SCRIPT is the fence
 * document's script. Writes what happened as JSON; test/e2e/fleet/hosts.test.ts has the expectations.
 */
import { once } from 'node:events';
import { readFile, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { createHypervisor, type LabHypervisor } from '../hosts/hypervisor.ts';
import { run } from '../namespaces/command.ts';
import { createNetwork } from '../namespaces/network.ts';
import { type HostSpec, NAMESPACES, PLAN } from '../run/interfaces.ts';
import { findJdk } from '../setup/tools.ts';
import { listed, listedByAge, until } from './ask.ts';
import { type FenceResult, fenceOne } from './fence.ts';

const FORM_DEADLINE_MS = 90_000;
/**
 * How long peers may take to drop a killed member. They need about 0.4 s, compared with 300 s for an unresponsive
 * member.
 */
const DROP_DEADLINE_MS = 3_000;

const ALL: readonly HostSpec[] = [
  { instanceId: 'i-00000000000000001', address: '10.77.1.4', zone: 'a' },
  { instanceId: 'i-00000000000000002', address: '10.77.2.4', zone: 'b' },
  { instanceId: 'i-00000000000000003', address: '10.77.3.4', zone: 'c' },
  { instanceId: 'i-00000000000000004', address: '10.77.1.5', zone: 'a' },
];

type Lists = Readonly<Record<string, readonly string[] | null>>;

/**
 * The CPU share of each member, as the nice value of its scheduler autogroup, or `none` if the kernel has no
 * autogroups.
 */
interface Shares {
  readonly booting: readonly string[];
  readonly serving: readonly string[];
}

/** The role of each host in the check. No fault is injected on the master. */
interface Roles {
  readonly master: HostSpec;
  readonly killed: HostSpec;
  readonly cut: HostSpec;
  readonly hung: HostSpec;
}

export interface HostsResult extends Roles {
  readonly shares: Shares;
  /** Member lists by address. */
  readonly formed: Lists;
  readonly fence: FenceResult;
  readonly afterKill: Lists;
  readonly afterCut: Lists;
  readonly isOn: { readonly afterKill: boolean; readonly afterCut: boolean };
  /** The identity that the host reports. */
  readonly identity: string;
  /** Names of the processes that the host sees. */
  readonly processes: readonly string[];
  /** What another host finds at the path where the first host wrote a file. */
  readonly foreignState: string;
  /** The result of connecting to the AWS endpoint, by namespace. */
  readonly endpoint: Readonly<Record<string, string>>;
  readonly runWithoutAgent: string;
  readonly runWhenOff: string;
  readonly abortedRun: string;
}

const lists = async (specs: readonly HostSpec[]): Promise<Lists> =>
  Object.fromEntries(await Promise.all(specs.map(async ({ address }) => [address, await listed(address)] as const)));

const haveSize =
  (size: number) =>
  (all: Lists): boolean =>
    Object.values(all).every((list) => list?.length === size);

const inside = async (hypervisor: LabHypervisor, { instanceId }: HostSpec, script: string): Promise<string> => {
  const signal = AbortSignal.timeout(20_000);
  const { stdout, stderr } = await hypervisor.run(instanceId, script, { GREETING: 'hello' }, signal);
  return `${stdout}${stderr}`.trim();
};

/** How long a connection may take on a busy machine. */
const CONNECT_DEADLINE_S = 5;
const ENDPOINT = `/dev/tcp/${PLAN.endpoint}/${PLAN.endpointPort}`;
/**
 * A script that connects to the AWS endpoint and prints `connected`, `silence` (a timeout), or the kernel's error
 * message.
 */
const CONNECT = `
  said=$(timeout ${CONNECT_DEADLINE_S} bash -c 'echo >${ENDPOINT}' 2>&1)
  case $? in 0) echo connected ;; 124) echo silence ;; *) echo "$said" | sed -n 's/.*connect: //p' ;; esac`;

/**
 * Tries to connect to the AWS endpoint from each kind of network namespace. The host also tries with a default route
 * added, because a host can change its own routes.
 */
const endpointByNamespace = async (hypervisor: LabHypervisor, host: HostSpec): Promise<Record<string, string>> => {
  const server = createServer((socket) => socket.end()).listen(PLAN.endpointPort, '0.0.0.0');
  await once(server, 'listening');
  const from = async (namespace: string): Promise<string> =>
    (await run('ip', ['netns', 'exec', namespace, 'bash', '-c', CONNECT])).stdout.trim();
  const withRoute = `ip route add default via ${PLAN.router(host.zone)}\n${CONNECT}\nip route del default`;
  const result = {
    controller: await from(NAMESPACES.controller),
    prober: await from(NAMESPACES.prober('a')),
    host: await inside(hypervisor, host, CONNECT),
    hostWithRoute: await inside(hypervisor, host, withRoute),
  };
  server.close();
  return result;
};

const SHARE = `
  pid=$(systemctl show -p MainPID --value api-server.service)
  [ -e /proc/self/autogroup ] && sed 's/.* nice //' /proc/$pid/autogroup || echo none`;

const sharesAs = async (hypervisor: LabHypervisor, wanted: string): Promise<readonly string[]> =>
  await until(
    () => Promise.all(ALL.map((spec) => inside(hypervisor, spec, SHARE))),
    (shares) => shares.every((share) => share === wanted || share === 'none'),
    FORM_DEADLINE_MS,
  );

const words = (act: Promise<unknown>): Promise<string> =>
  act.then(
    () => 'resolved',
    (error: unknown) => (error instanceof Error ? error.message : String(error)),
  );

const rolesOf = async (): Promise<Roles> => {
  const byAge = (await listedByAge(ALL[0]?.address ?? '')) ?? [];
  const [master, killed, cut, hung] = byAge.map((each) => ALL.find((spec) => spec.address === each));
  if (!(master && killed && cut && hung)) throw new Error(`no cluster formed: ${byAge.join()}`);
  return { master, killed, cut, hung };
};

const check = async (logs: string, script: string): Promise<HostsResult> => {
  const jdk = findJdk();
  if (jdk === null) throw new Error('no JDK');
  const network = await createNetwork();
  const hypervisor = createHypervisor({
    network,
    javaHome: jdk.home,
    logs,
  });
  await Promise.all(ALL.map((spec) => hypervisor.powerOn(spec)));
  const booting = await sharesAs(hypervisor, '5');
  const formed = await until(() => lists(ALL), haveSize(ALL.length), FORM_DEADLINE_MS);
  const roles = await rolesOf();
  const { master, killed, cut, hung } = roles;
  const serving = await sharesAs(hypervisor, '0');

  const identity = await inside(
    hypervisor,
    master,
    'cat /var/lib/cloud/data/instance-id; echo "$AWS_SSM_INSTANCE_ID $AWS_SSM_REGION_NAME $GREETING"; touch /var/lib/quorate/mine',
  );
  const processes = await inside(hypervisor, master, 'ps -e -o comm=');
  const foreignState = await inside(hypervisor, killed, 'ls /var/lib/quorate');
  const endpoint = await endpointByNamespace(hypervisor, master);
  const signal = AbortSignal.timeout(300);
  const abortedRun = await words(hypervisor.run(master.instanceId, 'sleep 60', {}, signal));
  // The kernel kills the aborted script's processes asynchronously, so the check polls until they are gone.
  const left = await until(
    () => inside(hypervisor, master, 'pgrep -c sleep'),
    (count) => count === '0',
    DROP_DEADLINE_MS,
  );

  const parts = { network, hypervisor, script };
  const fence = await fenceOne(parts, [master, killed, cut], hung);
  const kill = 'kill -9 "$(systemctl show -p MainPID --value api-server.service)"';
  await inside(hypervisor, killed, kill);
  const afterKill = await until(() => lists([master, cut]), haveSize(2), DROP_DEADLINE_MS);
  const wasOn = hypervisor.isOn(killed.instanceId);
  hypervisor.removeAgent(cut.instanceId);
  const runWithoutAgent = await words(inside(hypervisor, cut, 'true'));

  await hypervisor.powerOff(cut.instanceId, 'cut');
  await sleep(DROP_DEADLINE_MS);
  return {
    ...roles,
    shares: { booting, serving },
    formed,
    fence,
    afterKill,
    afterCut: await lists([master]),
    isOn: { afterKill: wasOn, afterCut: hypervisor.isOn(cut.instanceId) },
    identity,
    processes: processes.split('\n'),
    foreignState,
    endpoint,
    runWithoutAgent,
    runWhenOff: await words(hypervisor.exec(cut.instanceId, 'true', AbortSignal.timeout(1_000))),
    abortedRun: `${abortedRun}, ${left} left`,
  };
};

const [logs = '', result = '', scriptFile = ''] = process.argv.slice(2);
await writeFile(result, JSON.stringify(await check(logs, await readFile(scriptFile, 'utf8'))));
// The hosts are still running. They stop when this process exits.
process.exit(0);
