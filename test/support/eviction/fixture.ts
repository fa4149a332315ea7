/**
 * End-to-end eviction without JVMs: the real controller and SDK, the lab's region, member processes, and the SSM
 * document run by bash.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { CreateTableCommand } from '@aws-sdk/client-dynamodb';
import { inject } from 'vitest';
import type { JournalEntry } from '../../../lab/aws/gateway/journal.ts';
import type { Invocation } from '../../../lab/aws/ssm/ssm.ts';
import { parseDocument } from '../../../lab/aws/ssm/ssm-document.ts';
import { createWorld, GROUP } from '../../../lab/aws/world/world.ts';
import { FLEET } from '../../../lab/aws/world/world-balancing.ts';
import type { Fleet, RuntimeSettings } from '../../../src/config/fleet.ts';
import { DEFAULT_POLICY } from '../../../src/core/policy.ts';
import { readDocument } from '../host/documents.ts';
import { bundled } from '../region/bundled.ts';
import { type Bench, clientsOf, startBench, until } from '../region/region-fixture.ts';
import { createHosts, type Hosts } from './hosts.ts';

export interface EvictionBench extends Omit<Bench, 'hypervisor'> {
  readonly hosts: Hosts;
  /** Resolves when three members are in service and list each other. */
  readonly whole: () => Promise<void>;
  /** Creates a new state table and starts a controller. Resolves when the controller has observed quorum. */
  readonly watch: (fleet?: Partial<Fleet>) => Promise<Watch>;
  readonly close: () => Promise<void>;
}

export interface Watch {
  /** The messages that all controllers have logged so far. */
  readonly sentences: readonly string[];
  /** The controllers' AWS API calls since `watch` was called, oldest first. Read-only host queries are excluded. */
  readonly calls: (action: string) => readonly JournalEntry[];
  /** The commands that SSM has accepted since `watch` was called. */
  readonly commands: () => readonly Invocation[];
  /** The number of instances launched since `watch` was called. */
  readonly newcomers: () => number;
  /** Starts an additional controller. */
  readonly start: () => ChildProcess;
  readonly controllers: readonly ChildProcess[];
  readonly untilSaid: (words: RegExp) => Promise<string>;
  /** The argument passed to each controller process. */
  readonly argument: ControllerArgument;
  readonly environment: NodeJS.ProcessEnv;
  readonly end: () => Promise<void>;
}

export interface ControllerArgument {
  readonly fleet: Fleet;
  readonly settings: RuntimeSettings;
}

/**
 * The balanced profile with much shorter durations, so that the tests finish quickly. The deadlines still leave enough
 * time for the real processes and AWS calls.
 */
export const POLICY: Fleet['policy'] = {
  ...DEFAULT_POLICY,
  mode: 'act',
  tickEveryMs: 300,
  suspectTickEveryMs: 150,
  probeDeadlineMs: 250,
  lastLookDeadlineMs: 200,
  silenceToleranceMs: 1_200,
  faultToleranceMs: 600,
  stableAfterMs: 500,
  killDeadlineMs: 2_000,
  captureMs: 0,
  replaceUnprovenDeadlineMs: 3_000,
};

const DOCUMENTS = 'quorate';
const DOCUMENT = `${DOCUMENTS}-kill-member`;

export const startEvictionBench = async (): Promise<EvictionBench> => {
  const hosts = await createHosts();
  const bench = await startBench({ hypervisor: hosts });
  bench.ssm.documents.set(DOCUMENT, parseDocument(DOCUMENT, readDocument('kill-member')));
  await createWorld(bench.clients, { deregistrationDelayS: 1 });
  const whole = async (): Promise<void> => {
    await until(async () => {
      const running = bench.instances.all().filter(({ state }) => state === 'running');
      const inService = bench.balancer.health().filter(({ state }) => state === 'healthy');
      return [running, inService, hosts.members()].every(({ length }) => length === 3);
    });
  };
  let watches = 0;
  return {
    ...bench,
    hosts,
    whole,
    watch: async (change = {}) => {
      watches += 1;
      const table = `state-${watches}`;
      await createTable(bench, table);
      await whole();
      return startWatch(bench, { ...fleetAt(hosts.port), ...change }, { ...SETTINGS, table });
    },
    close: async () => {
      await bench.stop();
      await hosts.stop();
    },
  };
};

const fleetAt = (port: number): Fleet => ({
  name: FLEET,
  kind: 'hazelcast',
  group: GROUP,
  member: { port, service: 'member.service', version: '5.x', cluster: 'dev', canary: null },
  application: { port, path: '/check' },
  memory: null,
  standby: null,
  routing: null,
  sessions: null,
  announce: null,
  networks: ['127.0.0.0/8'],
  policy: POLICY,
});

const SETTINGS: Omit<RuntimeSettings, 'table'> = {
  eventBus: 'default',
  probers: [],
  courier: '',
  resumer: '',
  documents: DOCUMENTS,
};

const createTable = async (bench: Bench, TableName: string): Promise<void> => {
  await clientsOf(bench).dynamodb.send(
    new CreateTableCommand({
      TableName,
      BillingMode: 'PAY_PER_REQUEST',
      KeySchema: [{ AttributeName: 'pk', KeyType: 'HASH' }],
      AttributeDefinitions: [{ AttributeName: 'pk', AttributeType: 'S' }],
    }),
  );
};

const startWatch = (bench: Bench, fleet: Fleet, settings: RuntimeSettings): Watch => {
  const callsBefore = bench.journal.find({ who: CALLER }).length;
  const commandsBefore = bench.ssm.all().length;
  const instancesBefore = bench.instances.all().length;
  const sentences: string[] = [];
  const controllers: ChildProcess[] = [];
  const argument = { fleet, settings };
  const environment = environmentOf(bench);
  const start = (): ChildProcess => {
    const child = startController(environment, argument, (said) => sentences.push(said));
    controllers.push(child);
    return child;
  };
  start();
  return {
    sentences,
    controllers,
    argument,
    environment,
    start,
    calls: (action) =>
      bench.journal
        .find({ who: CALLER })
        .slice(callsBefore)
        .filter(({ parameters }) => !parameters.includes('-ask-host'))
        .filter((call) => call.action === action),
    commands: () => bench.ssm.all().slice(commandsBefore),
    newcomers: () => bench.instances.all().length - instancesBefore,
    untilSaid: async (words) => await until(async () => sentences.find((sentence) => words.test(sentence))),
    end: async () => {
      bench.faults.clear();
      await Promise.all(controllers.map(endOf));
    },
  };
};

/** Distinguishes the controllers' calls from the tests' calls. */
const CALLER = 'controller';

const environmentOf = ({ endpoint }: Bench): NodeJS.ProcessEnv => ({
  PATH: process.env['PATH'],
  AWS_REGION: 'eu-central-1',
  AWS_ENDPOINT_URL: endpoint,
  AWS_ACCESS_KEY_ID: CALLER,
  AWS_SECRET_ACCESS_KEY: 'x',
  NODE_COMPILE_CACHE: join(inject('scratch'), 'compiled'),
});

const startController = (
  env: NodeJS.ProcessEnv,
  argument: ControllerArgument,
  onSentence: (sentence: string) => void,
): ChildProcess => {
  const child = spawn(process.execPath, [bundled('test/support/eviction/controller.ts'), JSON.stringify(argument)], {
    stdio: ['ignore', 'pipe', 'inherit'],
    env,
  });
  let rest = '';
  child.stdout.setEncoding('utf8').on('data', (chunk: string) => {
    const lines = (rest + chunk).split('\n');
    rest = lines.pop() ?? '';
    for (const line of lines) {
      const { message, cluster } = JSON.parse(line) as { message: string; cluster?: string };
      // Only the log lines of ticks have a `cluster` field, so this check skips warnings.
      if (cluster !== undefined) onSentence(message);
    }
  });
  return child;
};

const endOf = async (child: ChildProcess): Promise<void> => {
  if (child.exitCode !== null || child.signalCode !== null) return;
  const ended = once(child, 'exit');
  child.kill('SIGKILL');
  await ended;
};
