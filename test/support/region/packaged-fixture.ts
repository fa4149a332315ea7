/** Deploys the package to the lab's region. Tests invoke its functions by name or through the CLI. */
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { InvokeCommand } from '@aws-sdk/client-lambda';
import { inject } from 'vitest';
import type { Template } from '../../../lab/aws/cloudformation/intrinsics.ts';
import { PERSON_KEY, ROLE_KEY_PREFIX } from '../../../lab/aws/gateway/clients.ts';
import { asRecord } from '../../../lab/aws/gateway/parameters.ts';
import type { RegionOptions } from '../../../lab/aws/region.ts';
import { createWorld, type World, type WorldOptions } from '../../../lab/aws/world/world.ts';
import { packageInto, runOffline } from '../package/template.ts';
import { type Bench, clientsOf, startBench, until } from './region-fixture.ts';

export interface Packaged {
  /** The emulated region. Its hypervisor is omitted because the caller may supply a hypervisor of any type. */
  readonly bench: Omit<Bench, 'hypervisor'>;
  readonly aws: ReturnType<typeof clientsOf>;
  readonly world: World;
  /**
   * @param name the function name without the deployment prefix
   * @throws AwsError, or the function's error
   */
  readonly invoke: (name: string, event: unknown) => Promise<unknown>;
  /**
   * Invokes the query function. Retries if the emulated AWS responds too slowly, which can happen on a busy machine.
   */
  readonly ask: (question: object) => Promise<unknown>;
  /** Runs the CLI as an operator would. */
  readonly quorate: (...args: readonly string[]) => Promise<CliOutput>;
  readonly stop: () => Promise<void>;
}

export interface CliOutput {
  readonly stdout: string;
  readonly stderr: string;
  readonly status: number | null;
}

export interface PackagedOptions {
  /** The fleets file, with one fleet named `api`. */
  readonly fleets: string;
  /** The checkout whose functions are deployed. Default: this one. */
  readonly checkout?: string;
  readonly world?: WorldOptions;
  readonly region?: Partial<RegionOptions>;
  /** Adapts the template to the differences between the lab and AWS. */
  readonly adapt?: (template: Template) => Template;
}

const STAGE = 'test';
/** The prefix of the deployment's resource names. */
export const PREFIX = `quorate-${STAGE}`;

export const startPackaged = async (options: PackagedOptions): Promise<Packaged> => {
  const folder = mkdtempSync(join(tmpdir(), 'quorate-packaged-'));
  const out = join(folder, 'out');
  const template = packaged(folder, out, options);
  const bench = await startBench({
    firstTickInMs: 10,
    scheduleJitterMs: 0,
    ...options.region,
  });
  // These clients retry, because the server may close a keep-alive connection just as it is reused. The calls are safe
  // to repeat.
  const aws = clientsOf(bench, 'tester', 3);
  const world = await createWorld(bench.clients, options.world);
  const adapted = JSON.stringify(options.adapt?.(template) ?? template);
  const placed = adapted.replaceAll('sg-00000000', world.securityGroups.observers);
  await bench.deployTemplate(JSON.parse(placed) as Template, {
    codeDirectory: out,
    usesNamespaces: false,
  });
  const invoke = async (name: string, event: unknown): Promise<unknown> => {
    const FunctionName = `${PREFIX}-${name}`;
    const Payload = JSON.stringify(event);
    const answer = await aws.lambda.send(new InvokeCommand({ FunctionName, Payload }));
    const said = answer.Payload?.transformToString() ?? '';
    if (answer.FunctionError !== undefined) throw new Error(`${FunctionName}: ${said}`);
    return JSON.parse(said) as unknown;
  };
  return {
    bench,
    aws,
    world,
    invoke,
    ask: async (question) =>
      await until(async () => {
        const reply = await invoke('query', { ...question, fleet: 'api' });
        return asRecord(reply)['why'] !== 'unknown' && asRecord(reply);
      }),
    quorate: async (...args) => await runQuorate(bench.endpoint, args),
    stop: async () => {
      await bench.stop();
      rmSync(folder, { recursive: true });
    },
  };
};

const packaged = (folder: string, out: string, { fleets, checkout = '.' }: PackagedOptions): Template => {
  const file = join(folder, 'fleets.yml');
  writeFileSync(file, fleets);
  const { exit, output } =
    checkout === '.'
      ? packageInto(out, file, '--stage', STAGE)
      : runOffline(checkout, 'tools/package.ts', '--fleets', file, '--out', out, '--stage', STAGE);
  if (exit !== 0) throw new Error(`packaging failed:\n${output}`);
  const generated = join(out, 'cloudformation-template-update-stack.json');
  return JSON.parse(readFileSync(generated, 'utf8')) as Template;
};

/** Who runs the CLI, and from where. */
export interface Caller {
  /** The checkout whose CLI runs. Default: this one. */
  readonly checkout?: string;
  /** The name of the caller's machine, which is part of the name of a pause's owner. */
  readonly host?: string;
  readonly isCi?: boolean;
  /** The IAM role whose policies the region enforces. Default: an administrator. */
  readonly role?: string;
  /** The command takes no `--fleet`. */
  readonly isWithoutFleet?: boolean;
}

const namingHost = (host: string): string =>
  `--import=data:text/javascript,import os from 'node:os'; import { syncBuiltinESMExports } from 'node:module'; os.hostname = () => '${host}'; syncBuiltinESMExports();`;

export const runQuorate = async (
  endpoint: string,
  args: readonly string[],
  { checkout = '.', host, isCi = false, role, isWithoutFleet = false }: Caller = {},
): Promise<CliOutput> => {
  const all = [
    ...(host === undefined ? [] : [namingHost(host)]),
    join(checkout, 'src/cli/main.ts'),
    '--stage',
    STAGE,
    ...(isWithoutFleet ? [] : ['--fleet', 'api']),
    ...args,
  ];
  const env = {
    PATH: process.env['PATH'],
    CI: `${isCi}`,
    AWS_REGION: 'eu-central-1',
    AWS_ENDPOINT_URL: endpoint,
    AWS_ACCESS_KEY_ID: role === undefined ? PERSON_KEY : `${ROLE_KEY_PREFIX}${role}`,
    AWS_SECRET_ACCESS_KEY: 'x',
    NODE_COMPILE_CACHE: join(inject('scratch'), 'compiled'),
  };
  const child = execFile(process.execPath, all, { env });
  const [stdout, stderr, [status]] = await Promise.all([
    text(child.stdout!),
    text(child.stderr!),
    once(child, 'exit') as Promise<[number | null]>,
  ]);
  return { stdout, stderr, status };
};
