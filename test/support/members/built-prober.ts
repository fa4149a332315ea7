/**
 * The bundled prober in a child process with a descriptor limit and Lambda's heap flags. The one process serves every
 * request in turn, as one warm Lambda environment does. Linux only.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cp, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { sliceRequest } from '../../../src/aws/lambda/lambda-prober.ts';
import type { ProbeRequest } from '../../../src/controller/ports.ts';
import type { ExtraProbes } from '../../../src/core/model/observed/probes.ts';
import { putFleets } from '../../../src/deploy/watched-fleets.ts';
import { bundle } from '../../../tools/bundle.ts';
import { NO_EXTRA_PROBES } from './extra-probes.ts';
import type { StubFleet } from './stub-fleets.ts';

const RUNNER = `
const { openSync, closeSync, readdirSync } = require('node:fs');
const { handler } = require('./probe/index.js');
const taken = [];
const commands = {
  invoke: async (event) => {
    const begun = process.cpuUsage();
    const text = JSON.stringify(await handler(event, { getRemainingTimeInMillis: () => 15000 }));
    const { user, system } = process.cpuUsage(begun);
    return { text, cpuMs: (user + system) / 1000 };
  },
  cpu: () => process.cpuUsage(),
  usage: () => {
    gc();
    const heapMb = process.memoryUsage().heapUsed / 2 ** 20;
    return { heapMb, peakMb: process.resourceUsage().maxRSS / 1024, descriptors: readdirSync('/proc/self/fd').length };
  },
  leave: (count) => {
    try { for (;;) taken.push(openSync(__filename)); } catch {}
    for (const descriptor of taken.splice(0, count)) closeSync(descriptor);
    return {};
  },
};
process.on('message', async ([name, value]) => process.send(await commands[name](value)));
process.on('disconnect', () => process.exit());
process.send({});`;

/** What Lambda sets for 512 MB. */
const HEAP_FLAGS = ['--max-semi-space-size=25', '--max-old-space-size=461'];

export interface ProberUsage {
  /** After a full collection. */
  readonly heapMb: number;
  readonly peakMb: number;
  readonly descriptors: number;
}

export interface BuiltProber {
  readonly invoke: (request: unknown) => Promise<{ readonly text: string; readonly cpuMs: number }>;
  /** The CPU time of the process so far, which includes the work between rounds. */
  readonly cpuMs: () => Promise<number>;
  readonly usage: () => Promise<ProberUsage>;
  /** Takes up all free descriptors of the process but `count`. */
  readonly leaveDescriptors: (count: number) => Promise<unknown>;
  readonly signal: (signal: 'SIGSTOP' | 'SIGCONT') => void;
  readonly stop: () => Promise<void>;
}

/** @param built a folder with the bundle `probe`, to run instead of this source */
export const startBuiltProber = async (
  stubs: readonly StubFleet[],
  { descriptors = 1_024, built }: { readonly descriptors?: number; readonly built?: string | undefined } = {},
): Promise<BuiltProber> => {
  const folder = await mkdtemp(join(tmpdir(), 'quorate-prober-'));
  await (built === undefined ? bundle(['probe'], folder) : cp(built, folder, { recursive: true }));
  await putFleets({ source: 'stubs', path: '', sha256: '', fleets: stubs.map(({ fleet }) => fleet) }, folder);
  await writeFile(join(folder, 'run.cjs'), RUNNER);
  const command = [process.execPath, '--expose-gc', ...HEAP_FLAGS, join(folder, 'run.cjs')];
  const child = spawn('bash', ['-c', `ulimit -n ${descriptors} && exec "$@"`, '-', ...command], {
    stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
  });
  const exit = new AbortController();
  child.once('exit', () => exit.abort());
  const answer = async <T>(): Promise<T> => (await once(child, 'message', exit))[0] as T;
  const call = async <T>(name: string, value: unknown = null): Promise<T> => {
    child.send([name, value]);
    return await answer<T>();
  };
  await answer();
  return {
    invoke: async (request) => await call('invoke', request),
    cpuMs: async () => {
      const { user, system } = await call<NodeJS.CpuUsage>('cpu');
      return (user + system) / 1_000;
    },
    usage: async () => await call('usage'),
    leaveDescriptors: async (count) => await call('leave', count),
    signal: (signal) => void child.kill(signal),
    stop: async () => {
      child.kill('SIGKILL');
      await rm(folder, { recursive: true, force: true });
    },
  };
};

/** The requests of one round, as the controller sends them: in slices, with `links` peer checks in rotation. */
export const requestsOf = (
  { fleet, nodes }: StubFleet,
  { deadlineMs, links = 0, ...questions }: { deadlineMs: number; links?: number } & Partial<ExtraProbes>,
): readonly ProbeRequest[] => {
  const memberAt = (at: number) => nodes[at % nodes.length]!;
  const first = (questions.turn ?? 0) * links;
  const crossings = Array.from({ length: links }, (_, n) => ({
    via: memberAt(first + n),
    to: memberAt(first + n + 1),
  }));
  const history = { answered: { health: false, view: false }, hasWorked: true, processMs: 90_000 };
  return sliceRequest({
    fleet: fleet.name,
    side: 'blue',
    nodes,
    balancerAddresses: [],
    probeDeadlineMs: deadlineMs,
    questions: { ...NO_EXTRA_PROBES, crossings, ...questions },
    known: Object.fromEntries(nodes.map(({ instanceId }) => [instanceId, history])),
  });
};
