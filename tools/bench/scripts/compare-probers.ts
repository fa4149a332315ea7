/**
 * Compares what builds of the prober cost: `node tools/bench/scripts/compare-probers.ts [--members N] [--copies N]
 * [--rounds N] [--every-ms N] [--rest-off] FOLDER...`. Each folder holds the bundle `probe` (tools/bundle.ts). All processes probe the
 * same stub members in turn, so a busy machine affects them alike.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { DEFAULT_POLICY } from '../../../src/core/policy.ts';
import { type BuiltProber, requestsOf, startBuiltProber } from '../../../test/support/members/built-prober.ts';
import { startStubFleets } from '../../../test/support/members/stub-fleets.ts';

const DEADLINE_MS = 1_000;

const { values, positionals: folders } = parseArgs({
  allowPositionals: true,
  options: {
    members: { type: 'string', default: '3' },
    copies: { type: 'string', default: '3' },
    rounds: { type: 'string', default: '60' },
    'every-ms': { type: 'string', default: String(DEFAULT_POLICY.tickEveryMs) },
    'rest-off': { type: 'boolean', default: false },
  },
});
const rounds = Number(values.rounds);
/** As many rounds again come first, because compiling the code costs more than running it. */
const warmUp = rounds;
const stubs = await startStubFleets({
  net: 97,
  fleets: 1,
  members: Number(values.members),
  isRestOff: values['rest-off'],
});

const runs: { readonly built: string; readonly prober: BuiltProber; cpuMs: number; bytes: number }[] = [];
for (const built of Array.from({ length: Number(values.copies) }, () => folders).flat())
  runs.push({ built, prober: await startBuiltProber(stubs.fleets, { built }), cpuMs: 0, bytes: 0 });

for (let turn = 0; turn < warmUp + rounds; turn += 1) {
  const next = sleep(Number(values['every-ms']));
  const requests = stubs.fleets.flatMap((fleet) => requestsOf(fleet, { deadlineMs: DEADLINE_MS, turn }));
  // The order rotates, because the first process after the pause finds the caches cold.
  for (const run of [...runs.slice(turn % runs.length), ...runs.slice(0, turn % runs.length)]) {
    if (turn === warmUp) run.cpuMs = await run.prober.cpuMs();
    run.bytes = 0;
    for (const request of requests) run.bytes += (await run.prober.invoke(request)).text.length;
  }
  await next;
}

const results = await Promise.all(
  runs.map(async ({ built, prober, cpuMs, bytes }) => ({
    built,
    bytes,
    cpuMs: ((await prober.cpuMs()) - cpuMs) / rounds,
    ...(await prober.usage()),
  })),
);
for (const [built, copies] of Map.groupBy(results, (each) => each.built)) {
  const spreadOf = (figure: 'cpuMs' | 'heapMb' | 'peakMb'): string => {
    const all = copies.map((each) => each[figure]);
    const mean = all.reduce((sum, each) => sum + each) / all.length;
    return `${mean.toFixed(2)} (${Math.min(...all).toFixed(2)} to ${Math.max(...all).toFixed(2)})`;
  };
  const figures = [
    `${spreadOf('cpuMs')} ms of CPU a round`,
    `${spreadOf('heapMb')} MB of heap`,
    `${spreadOf('peakMb')} MB at the peak`,
    `${copies[0]?.descriptors} descriptors`,
    `${copies[0]?.bytes} bytes of reply`,
  ];
  console.log(`${built}: ${figures.join('; ')}`);
}
await Promise.all(runs.map(async ({ prober }) => await prober.stop()));
stubs.stop();
