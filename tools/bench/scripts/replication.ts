/**
 * Measures the throughput, CPU time and memory of session replication without its rate limit, and then a plain Java
 * client that copies the same map with its expiry:
 * `node tools/bench/scripts/replication.ts [--entries N] [--members N] [--bytes N] [--backups N] [--no-baseline]`.
 * Real members of the newest release line run on loopback, and share the machine's cores with that process.
 *
 * The CPU time in src/views/copy-forecast.ts is fitted to these runs, on Node 24 and 2 cores of an Intel Xeon at 2.0 GHz.
 * Both clusters had two members of Hazelcast 5.7 with one backup. The CPU time of the AWS SDK is not included.
 *
 *   entries           time     Java client    CPU per entry   peak memory
 *    50,000 of 2 KB    8.5 s   10.1 s           112 µs        341 MiB
 *   500,000 of 2 KB   66.2 s   58.6 s            77 µs        415 MiB
 *   2,000 of 200 KB    7.6 s   not measured   2,513 µs        189 MiB
 */
import { execFile, fork } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs, promisify } from 'node:util';
import type { Client } from 'hazelcast-client';
import { connectClusters, type ReplicationEndpoints } from '../../../src/sessions/hazelcast/connect.ts';
import { replicateSessions } from '../../../src/sessions/replication/replicate.ts';
import { systemClock } from '../../../src/system/clock.ts';
import { startCluster } from '../../../test/e2e/hazelcast/cluster.ts';
import { prepareRelease } from '../../../test/e2e/hazelcast/prepare.ts';
import { PORT, type Release } from '../../../test/e2e/hazelcast/releases.ts';
import { clientOf, connectionTo, releaseNamed } from '../../../test/e2e/hazelcast/replication/clusters.ts';
import { createMemoryRow } from '../../../test/support/fakes/memory-row.ts';

const MAP = 'sessions';
const NET = 94;
/** The memory overhead per session, including its backup, a 40-byte key and the member's own bookkeeping. */
const OVERHEAD_BYTES = 600;
const BATCH_BYTES = 4_000_000;
/** The latency of a write to DynamoDB. The CPU time of the AWS SDK is not modelled. */
const JOURNAL_WRITE_MS = 10;
const MIB = 1024 * 1024;

interface Measurement {
  readonly entries: number;
  /** From before the connections are opened until the last entry is written. */
  readonly seconds: number;
  /** User and system CPU time of the copying process in that time. */
  readonly cpuSeconds: number;
  readonly peakMib: number;
}

const withMap = (release: Release, backups: number): Release => ({
  ...release,
  config: (own, all) =>
    release
      .config(own, all)
      .replace(
        '</hazelcast>',
        `<map name="default"><backup-count>${backups}</backup-count><time-to-live-seconds>7200</time-to-live-seconds></map></hazelcast>`,
      ),
});

const fill = async (client: Client, entries: number, bytes: number): Promise<void> => {
  const sessions = await client.getMap<string, string>(MAP);
  const text = 'x'.repeat(bytes);
  const batch = Math.ceil(BATCH_BYTES / (bytes + OVERHEAD_BYTES));
  for (let begin = 0; begin < entries; begin += batch) {
    const count = Math.min(batch, entries - begin);
    await sessions.setAll(
      Array.from({ length: count }, (_, n) => [`session-${begin + n}-0123456789abcdef`, `${text}${n}`]),
    );
  }
};

const cpuSeconds = (): number => {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1_000_000;
};

/** Runs in the measured process, in which nothing else has run. */
const measure = async (replicationEndpoints: ReplicationEndpoints): Promise<Measurement> => {
  const memory = createMemoryRow();
  // Journal entries are discarded here, because in production they are stored outside the process.
  const append = async () => await sleep(JOURNAL_WRITE_MS, { ok: true, value: null } as const);
  const journal = { ...memory.journal, append };
  const [begunMs, begunCpuS] = [performance.now(), cpuSeconds()];
  let doneMs: number | null = null;
  const watch = setInterval(() => {
    if (memory.standing?.word.phase !== 'level') return;
    doneMs ??= performance.now();
    memory.instruction = { endJob: 1 };
  }, 10);
  const replicationResult = await replicateSessions(
    {
      clock: systemClock,
      row: memory.row,
      journalOf: () => journal,
      connect: async (hear) => await connectClusters(replicationEndpoints, hear),
      random: Math.random,
    },
    {
      job: 1,
      undoes: null,
      from: replicationEndpoints.from.addresses,
      to: replicationEndpoints.to.addresses,
      holder: 'bench',
      maps: replicationEndpoints.maps,
      entriesPerS: Infinity,
      leastTtlMs: 5_000,
      untilMs: Date.now() + 3_600_000,
    },
  );
  clearInterval(watch);
  if ('stoodBack' in replicationResult) throw new Error(replicationResult.stoodBack);
  return {
    entries: replicationResult.moved,
    seconds: ((doneMs ?? performance.now()) - begunMs) / 1_000,
    cpuSeconds: cpuSeconds() - begunCpuS,
    peakMib: process.resourceUsage().maxRSS / 1024,
  };
};

const measureInChild = async (endpoints: ReplicationEndpoints): Promise<Measurement> => {
  const child = fork(import.meta.filename, [], { env: { ...process.env, COURIER_WAY: JSON.stringify(endpoints) } });
  let measured: Measurement | undefined;
  child.once('message', (message: Measurement) => {
    measured = message;
  });
  await once(child, 'close');
  if (measured === undefined) throw new Error('session replication failed');
  return measured;
};

/** Empties the target first. Its members are warm by then, which favours the baseline. */
const measureBaseline = async ({ from, to }: ReplicationEndpoints): Promise<Measurement> => {
  const client = await clientOf(to);
  await (await client.getMap(MAP)).destroy();
  await client.shutdown();
  const { java, classPath } = await prepareRelease(releaseNamed(to.cluster));
  const clusters = [from, to].flatMap(({ cluster, addresses }) => [cluster, `${addresses[0]}:${PORT}`]);
  const program = join(import.meta.dirname, 'PlainCopy.java');
  const { stdout } = await promisify(execFile)(java, ['-cp', classPath, program, MAP, ...clusters]);
  const [entries = 0, seconds = 0, cpu = 0, peakMib = 0] = stdout.trim().split(' ').map(Number);
  return { entries, seconds, cpuSeconds: cpu, peakMib };
};

const describe = ({ entries, seconds, cpuSeconds: cpu, peakMib }: Measurement): string =>
  [
    `${entries} entries in ${seconds.toFixed(1)} s`,
    `${Math.round(entries / seconds)} entries/s`,
    `${Math.round((cpu / entries) * 1_000_000)} µs of CPU an entry`,
    `at most ${Math.round(peakMib)} MiB`,
  ].join(', ');

const main = async (): Promise<void> => {
  const number = (text: string): number => Number(text.replaceAll('_', ''));
  const { values } = parseArgs({
    options: {
      entries: { type: 'string', default: '500000' },
      members: { type: 'string', default: '2' },
      bytes: { type: 'string', default: '2000' },
      backups: { type: 'string', default: '1' },
      baseline: { type: 'boolean', default: true },
    },
    allowNegative: true,
  });
  const [entries, size] = [number(values.entries), number(values.members)];
  const [bytes, backups] = [number(values.bytes), number(values.backups)];
  const perMember = (entries * (bytes + OVERHEAD_BYTES) * (backups + 1)) / size;
  const shape = { size, heapMb: Math.round(160 + (perMember * 1.5) / MIB) };
  const old = await startCluster(withMap(releaseNamed('old'), backups), NET, shape);
  const fresh = await startCluster(withMap(releaseNamed('fresh'), backups), NET + 1, shape);
  try {
    const client = await clientOf(connectionTo(old, 'old'));
    await fill(client, entries, bytes);
    await client.shutdown();
    const replicationEndpoints: ReplicationEndpoints = {
      from: connectionTo(old, 'old'),
      to: connectionTo(fresh, 'fresh'),
      maps: [MAP],
    };
    console.log(`${size} members a side, ${shape.heapMb} MB of heap each; ${backups} backups; ${bytes} bytes a value`);
    const own = await measureInChild(replicationEndpoints);
    console.log(`Quorate:    ${describe(own)}`);
    if (!values.baseline) return;
    const baseline = await measureBaseline(replicationEndpoints);
    console.log(`plain Java: ${describe(baseline)}`);
    console.log(`Quorate takes ${(own.seconds / baseline.seconds).toFixed(2)} times the baseline's time`);
  } finally {
    await Promise.all([old.stop(), fresh.stop()]);
  }
};

const endpointsJson = process.env['COURIER_WAY'];
if (endpointsJson === undefined) {
  await main();
} else {
  // oxlint-disable-next-line typescript/no-unsafe-type-assertion -- from this same program
  const endpoints = JSON.parse(endpointsJson) as ReplicationEndpoints;
  process.send?.(await measure(endpoints));
}
