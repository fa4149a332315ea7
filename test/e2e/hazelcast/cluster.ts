/** Three real members of one release on loopback addresses. The members exit with the process that started them. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { mkdir, mkdtemp, open, rm, writeFile } from 'node:fs/promises';
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';
import { prepareRelease } from './prepare.ts';
import { PORT, type Release } from './releases.ts';

/**
 * Three 2.6 members take up to 14 s to form a cluster on an idle machine (measured). The margin is for a busy machine.
 */
const FORMATION_TIMEOUT_MS = 120_000;
const COMMAND_TIMEOUT_MS = 30_000;
const POLL_INTERVAL_MS = 200;

/**
 * Sends SIGSTOP and waits until the process has stopped. The wait is needed because one thread receives the signal and
 * stops the others, which on a busy machine keep running until that thread is scheduled.
 */
const hang = (child: ChildProcess): void => {
  const untilMs = Date.now() + COMMAND_TIMEOUT_MS;
  child.kill('SIGSTOP');
  const isStopped = (): boolean => / T /.test(readFileSync(`/proc/${child.pid}/stat`, 'utf8'));
  while (!isStopped()) if (Date.now() > untilMs) throw new Error(`${child.pid} does not stop`);
};

/** The JDK packages to open: those that Hazelcast documents for Java 17, and those that its old release lines need. */
const OPENS = ['java.lang', 'java.nio', 'java.util', 'sun.nio.ch', 'jdk.internal.ref'].map(
  (name) => `--add-opens=java.base/${name}=ALL-UNNAMED`,
);
/** A small heap, the serial collector and C1 only, so that three members and the tests fit on two cores. */
const FLAGS = ['-Xms64m', '-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1'];
const DEFAULT_CLUSTER = { size: 3, heapMb: 160 };

export interface Member {
  readonly instanceId: string;
  readonly address: string;
  /** Sends SIGSTOP: the process stops running and keeps its connections. */
  hang(): void;
  resume(): void;
  /** Resolves when the process has ended. */
  kill(): Promise<void>;
  /** Resolves when the member has joined a cluster, or formed one on its own. */
  joined(): Promise<void>;
  /** Restarts the member at the same address with another configuration. Resolves when it has joined. */
  startAgain(config: string): Promise<void>;
  /** What the process has printed on its standard output. */
  output(): string;
  /** What the member has logged. */
  log(): string;
  /** Runs a command of `Entries.java`, and waits until it is done. */
  entries(command: string): Promise<void>;
  /** Sends the member a command, and waits for its confirmation. */
  tell(
    command:
      | 'stick'
      | 'stick one'
      | 'crawl'
      | 'use'
      | 'load'
      | 'leave'
      | 'freeze'
      | 'open'
      | 'maps'
      | 'pause'
      | `embed ${string}`,
    confirmation:
      | 'stuck'
      | 'one thread blocked'
      | 'crawls'
      | 'used'
      | 'loaded'
      | 'left'
      | 'frozen'
      | 'embedded'
      | 'opened'
      | 'paused'
      | 'listed',
    withinMs?: number,
  ): Promise<void>;
}

export interface Cluster {
  readonly members: readonly Member[];
  stop(): Promise<void>;
}

/**
 * Returns a loopback address that includes this process's ID, so that concurrent test runs do not collide. Ephemeral
 * ports cannot do that, because members must know each other's port before they start.
 */
export const loopbackAddress = (net: number, host: number): string => `127.${net}.${process.pid % 256}.${host}`;

/** A host name that only the members of the same cluster can resolve. */
export const hostNameOf = (address: string): string => `${address.replaceAll('.', '-')}.internal`;

/**
 * Starts the members and waits until they form a cluster.
 * @param net second octet of the addresses, so that two clusters never meet
 * @param staggerMs the time between the starts of two members
 * @throws Error if the members do not find each other
 */
export const startCluster = async (
  release: Release,
  net: number,
  { size, heapMb } = DEFAULT_CLUSTER,
  staggerMs = 0,
): Promise<Cluster> => {
  const folder = await mkdtemp(join(tmpdir(), `quorate-${release.version}-`));
  const addresses = Array.from({ length: size }, (_, n) => loopbackAddress(net, n + 1));
  const { java, classPath } = await prepareRelease(release);
  const hosts = join(folder, 'hosts');
  const names = addresses.map((address) => `${address} ${hostNameOf(address)}`);
  await writeFile(hosts, ['127.0.0.1 localhost', `127.0.0.1 ${hostname()}`, ...names].join('\n'));
  const members: Member[] = [];
  const stop = async (): Promise<void> => {
    await Promise.all(members.map(async (member) => await member.kill()));
    await rm(folder, { recursive: true, force: true });
  };
  const start = async (address: string, text: string): Promise<ChildProcess> => {
    const config = join(folder, `${address}.xml`);
    await writeFile(config, text);
    const log = await open(join(folder, `${address}.log`), 'a');
    const own = [
      `-Dhazelcast.local.localAddress=${address}`,
      '-Djava.net.preferIPv4Stack=true',
      `-Djdk.net.hosts.file=${hosts}`,
    ];
    const program = ['-cp', classPath, 'quorate.versions.Member', config];
    const args = [...FLAGS, `-Xmx${heapMb}m`, ...OPENS, ...(release.javaOptions ?? []), ...own, ...program];
    const child = spawn('setpriv', ['--pdeathsig', 'KILL', java, ...args], {
      stdio: ['pipe', 'pipe', log.fd],
    });
    await log.close();
    return child;
  };
  try {
    await mkdir(folder, { recursive: true });
    for (const address of addresses) {
      const child = await start(address, release.config(address, addresses));
      members.push(memberOf(child, { address, instanceId: `i-${members.length + 1}`, folder }, start));
      await new Promise((resolve) => setTimeout(resolve, staggerMs));
    }
    await Promise.all(members.map(async (member) => await member.joined()));
    if (release.hasRest !== false) await untilFormed(addresses);
    return { members, stop };
  } catch (error) {
    await stop();
    throw error;
  }
};

const killAndWait = async (child: ChildProcess): Promise<void> => {
  if (child.exitCode !== null || child.signalCode !== null) return;
  const gone = once(child, 'exit');
  child.kill('SIGKILL');
  await gone;
};

type Start = (address: string, config: string) => Promise<ChildProcess>;

const memberOf = (
  first: ChildProcess,
  { address, instanceId, folder }: Record<'address' | 'instanceId' | 'folder', string>,
  start: Start,
): Member => {
  let child = first;
  let output = '';
  const captureOutput = (): void => {
    output = '';
    child.stdout?.setEncoding('utf8').on('data', (text: string) => {
      output += text;
    });
  };
  const untilPrinted = async (withinMs: number, confirmation: string): Promise<void> =>
    await eventually(withinMs, `${address} says ${confirmation}`, () => output.includes(confirmation));
  captureOutput();
  return {
    instanceId,
    address,
    output: () => output,
    log: () => readFileSync(join(folder, `${address}.log`), 'utf8'),
    hang: () => hang(child),
    resume: () => void child.kill('SIGCONT'),
    kill: async () => await killAndWait(child),
    joined: async () => await untilPrinted(FORMATION_TIMEOUT_MS, 'joined'),
    startAgain: async (config) => {
      await killAndWait(child);
      child = await start(address, config);
      captureOutput();
      await untilPrinted(FORMATION_TIMEOUT_MS, 'joined');
    },
    entries: async (command) => {
      child.stdin?.write(`entries ${command}\n`);
      await untilPrinted(FORMATION_TIMEOUT_MS, `entries ${command} done`);
    },
    tell: async (command, confirmation, withinMs = COMMAND_TIMEOUT_MS) => {
      child.stdin?.write(`${command}\n`);
      await untilPrinted(withinMs, confirmation);
    },
  };
};

/** Waits until every member lists all members, in any release's format. */
const untilFormed = async (addresses: readonly string[]): Promise<void> => {
  const lists = async (address: string): Promise<boolean> => {
    const url = `http://${address}:${PORT}/hazelcast/rest/cluster`;
    const answer = await fetch(url, { signal: AbortSignal.timeout(2_000) }).catch(() => null);
    const text = (await answer?.text().catch(() => '')) ?? '';
    return addresses.every((each) => text.includes(`[${each}]`));
  };
  await eventually(FORMATION_TIMEOUT_MS, 'every member lists all', async () =>
    (await Promise.all(addresses.map(lists))).every(Boolean),
  );
};

/** Polls until `isTrue` holds. @throws Error with `what` in its message after `withinMs` */
export const eventually = async (
  withinMs: number,
  what: string,
  isTrue: () => boolean | Promise<boolean>,
): Promise<void> => {
  const untilMs = performance.now() + withinMs;
  while (!(await isTrue())) {
    if (performance.now() > untilMs) throw new Error(`not within ${withinMs} ms: ${what}`);
    await new Promise((resolve) => setTimeout(resolve, POLL_INTERVAL_MS));
  }
};
