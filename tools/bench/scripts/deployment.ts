/**
 * Measures one prober process that serves a whole deployment of stub members, with Lambda's 1,024 file descriptors:
 * `node tools/bench/scripts/deployment.ts [--fleets N] [--members N] [--rounds N] [--rest-off] [--built FOLDER]`.
 * It exits with 1 unless every member is found healthy in every round, and the heap and the descriptors stay level.
 */
import { parseArgs } from 'node:util';
import { readEvaluatedReply } from '../../../src/prober/protocol-results.ts';
import { type ProberUsage, requestsOf, startBuiltProber } from '../../../test/support/members/built-prober.ts';
import { startStubFleets } from '../../../test/support/members/stub-fleets.ts';

/** Long, so that a busy machine does not time out. The CPU time shows whether a round fits the usual deadline. */
const DEADLINE_MS = 6_000;
const PEER_CHECKS = 24;
/** Lambda's CPU share grows in line with the memory, and is one core at this size. */
const FULL_CORE_MB = 1_769;
/** How far the last sample may lie above the highest of the first half. */
const LEVEL = { heapMb: 2, descriptors: 50 };

const { values } = parseArgs({
  options: {
    fleets: { type: 'string', default: '20' },
    members: { type: 'string', default: '50' },
    rounds: { type: 'string', default: '100' },
    'rest-off': { type: 'boolean', default: false },
    built: { type: 'string' },
  },
});
const rounds = Number(values.rounds);
const size = { fleets: Number(values.fleets), members: Number(values.members) };
const stubs = await startStubFleets({ net: 99, ...size, isRestOff: values['rest-off'] });
const prober = await startBuiltProber(stubs.fleets, { built: values.built });

const healthyIn = (text: string): number => {
  const reply = readEvaluatedReply(JSON.parse(text));
  return Object.values(reply.ok ? reply.value.findings : {}).filter(
    ({ judgement, application, work }) => judgement.says === 'works' && application.answer === 'ok' && work === 'done',
  ).length;
};

const cpuMs: number[] = [];
const samples: ProberUsage[] = [];
let [healthy, bytes] = [0, 0];
for (let turn = 0; turn < rounds; turn += 1) {
  const round = { deadlineMs: DEADLINE_MS, links: PEER_CHECKS, turn };
  for (const request of stubs.fleets.flatMap((fleet) => requestsOf(fleet, round))) {
    const reply = await prober.invoke(request);
    cpuMs.push(reply.cpuMs);
    bytes = Math.max(bytes, reply.text.length);
    healthy += healthyIn(reply.text);
  }
  if ((turn + 1) % Math.ceil(rounds / 4) === 0) samples.push(await prober.usage());
}
await prober.stop();
stubs.stop();

const warm = cpuMs.slice(cpuMs.length / 2).toSorted((a, b) => a - b);
const [median = 0, slow = 0] = [0.5, 0.95].map((share) => warm[Math.floor(warm.length * share)]);
const probes = size.fleets * size.members * rounds;
const connections = [...stubs.clientConnections.values()].reduce((sum, count) => sum + count, 0);
const series = (name: keyof ProberUsage): string => samples.map((each) => Math.round(each[name])).join(', ');
console.log(`${size.fleets} x ${size.members} members, REST ${values['rest-off'] ? 'off' : 'on'}, ${rounds} rounds
  found healthy: ${healthy} of ${probes}; ${Math.round((100 * connections) / probes)} % needed a new client connection
  CPU a request: median ${median.toFixed(0)} ms, 95th percentile ${slow.toFixed(0)} ms, first ${cpuMs[0]?.toFixed(0)} ms
  memory at which the 95th percentile takes 250 ms: ${Math.round((FULL_CORE_MB * slow) / 250)} MB
  largest reply: ${Math.round(bytes / 1_000)} kB
  by quarter: heap ${series('heapMb')} MB; peak memory ${series('peakMb')} MB; descriptors ${series('descriptors')}`);

const isLevel = (name: keyof typeof LEVEL): boolean =>
  (samples.at(-1)?.[name] ?? 0) <= Math.max(...samples.slice(0, 2).map((each) => each[name])) + LEVEL[name];
process.exitCode = healthy === probes && isLevel('heapMb') && isLevel('descriptors') ? 0 : 1;
