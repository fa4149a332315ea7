/**
 * Measures the noise of the entry counts on real members, where no entry lacks a copy, and then shuts two members down:
 * `node tools/bench/scripts/entry-counts.ts [--members N] [--sessions N] [--expiry-s N] [--rates N,N] [--counts N]`.
 * `--expiry-s` is the lifetime of the initial sessions. The published figures are in bench/entry-counts.ts.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import type { MapCounts } from '../../../src/core/model/observed/probes.ts';
import { entryCountsOf } from '../../../src/prober/entries/sums.ts';
import { type Member, startCluster } from '../../../test/e2e/hazelcast/cluster.ts';
import { createClusterProber } from '../../../test/e2e/hazelcast/prober.ts';
import { withElements } from '../../../test/e2e/hazelcast/releases.ts';
import { releaseNamed } from '../../../test/e2e/hazelcast/replication/clusters.ts';

const NET = 133;
const CLUSTER = 'counted';
const COUNT_EVERY_MS = 10_000;
const MEASURED_EVERY_MS = 5_000;
const SHUTDOWN_MS = 180_000;
const SHORT_ABOVE = 0.001;

const { values } = parseArgs({
  options: {
    members: { type: 'string', default: '3' },
    sessions: { type: 'string', default: '500000' },
    counts: { type: 'string', default: '10' },
    rates: { type: 'string', default: '300,1500' },
    'expiry-s': { type: 'string', default: '1800' },
  },
});
const size = Number(values.members);
const sessions = Number(values.sessions);

const MAPS = {
  default: '',
  ttl: `<time-to-live-seconds>${values['expiry-s']}</time-to-live-seconds>`,
  'max-idle': `<max-idle-seconds>${values['expiry-s']}</max-idle-seconds>`,
  eviction: `<eviction eviction-policy="LRU" max-size-policy="PER_NODE" size="${Math.round(sessions / size)}"/>`,
};
const release = withElements(
  releaseNamed(CLUSTER),
  Object.entries(MAPS)
    .map(([name, xml]) => `<map name="${name}"><backup-count>2</backup-count>${xml}</map>`)
    .join(''),
);
const prober = createClusterProber(release, CLUSTER);

/** Returns no maps unless every member was counted. */
const count = async (members: readonly Member[]): Promise<readonly MapCounts[]> => {
  const entries = entryCountsOf([await prober.see(members, { entries: true }).catch(() => ({}))]);
  return entries?.members.length === members.length ? entries.maps : [];
};

const missingOf = ({ owned, backups, backupCount }: MapCounts): number => backupCount * owned - backups;
const rangeOf = (numbers: readonly number[], digits = 0): string =>
  `${Math.min(...numbers).toFixed(digits)} to ${Math.max(...numbers).toFixed(digits)}`;

const describeNoise = (series: readonly MapCounts[]): string => {
  const shares = series.map((map) => missingOf(map) / map.owned);
  const percents = shares.map((share) => 100 * share);
  const marks = shares.map((share) => (share > SHORT_ABOVE ? 'x' : ' ')).join('');
  return [
    `${series.length} complete counts`,
    `owned ${rangeOf(series.map(({ owned }) => owned))}`,
    `missing ${series.map(missingOf).join(' ')} (${rangeOf(percents, 3)} %)`,
    `over ${100 * SHORT_ABOVE} % in ${Math.max(...marks.split(' ').map(({ length }) => length))} in a row`,
  ].join('; ');
};

const loginsOf = (member: Member): number => Number([...member.output().matchAll(/logins=(\d+)\n/g)].at(-1)?.[1] ?? 0);

const measureNoise = async (members: readonly Member[], writer: Member, rate: string): Promise<void> => {
  await writer.entries(`rate ${rate}`);
  await sleep(COUNT_EVERY_MS);
  const [begunMs, before] = [performance.now(), loginsOf(writer)];
  const counts: MapCounts[] = [];
  for (let left = Number(values.counts); left > 0; left -= 1) {
    await sleep(COUNT_EVERY_MS);
    counts.push(...(await count(members)));
  }
  const reached = Math.round((1_000 * (loginsOf(writer) - before)) / (performance.now() - begunMs));
  console.log(`${size} members, ${reached} of ${rate} logins a second`);
  for (const [name, series] of Map.groupBy(counts, (map) => map.name))
    console.log(`  ${name}: ${describeNoise(series)}`);
};

const printOwned = async (when: string, members: readonly Member[]): Promise<void> => {
  const maps = await count(members);
  console.log(
    `owned ${when}, at ${Math.round(process.uptime())} s: ${maps.map(({ name, owned }) => `${name} ${owned}`).join(', ') || 'incomplete'}`,
  );
};

const measureShutdowns = async (members: readonly Member[]): Promise<void> => {
  await printOwned('before two shutdowns', members);
  for (const member of members.slice(-2)) {
    await sleep(MEASURED_EVERY_MS);
    await member.tell('leave', 'left', SHUTDOWN_MS);
  }
  for (const afterS of [0, 5, 10, 15]) {
    await printOwned(`${afterS} s after them`, members.slice(0, -2));
    await sleep(MEASURED_EVERY_MS);
  }
};

// The starts are staggered, so that the members measure at different times, as those of a fleet do.
const cluster = await startCluster(release, NET, { size, heapMb: 1_500 }, MEASURED_EVERY_MS / size);
try {
  const [writer] = cluster.members;
  if (writer === undefined || size < 3) throw new Error('--members must be at least 3');
  for (const map of ['eviction', 'ttl', 'max-idle']) await writer.entries(`fill ${sessions} ${map}`);
  await writer.entries('fill 30 small-30');
  await writer.entries('fill 3000 small-3000 idle');
  await writer.entries(`logins ${sessions}`);
  for (const rate of values.rates.split(',')) await measureNoise(cluster.members, writer, rate);
  await writer.entries('rate 300');
  await measureShutdowns(cluster.members);
} finally {
  prober.close();
  await cluster.stop();
}
