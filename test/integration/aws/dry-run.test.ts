/** `quorate deploy --dry-run` against the lab's CloudFormation. */
import { mkdtempSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { afterAll, beforeAll, describe, expect, inject, it } from 'vitest';
import { createWorld, type World } from '../../../lab/aws/world/world.ts';
import { run } from '../../../lab/namespaces/command.ts';
import { PATHS } from '../../../lab/setup/paths.ts';
import { FLEETS } from '../../support/package/fleets.ts';
import { builtFunctions } from '../../support/package/template.ts';
import { type Bench, skipWithoutMoto, startBench } from '../../support/region/region-fixture.ts';

const OSLS = resolve('node_modules/serverless/bin/serverless.js');
const DEADLINE_MS = 200_000;

describe.skipIf(skipWithoutMoto)('deploy --dry-run', { timeout: 400_000 }, () => {
  const cwd = mkdtempSync(join(inject('scratch'), 'dry-run-'));
  let bench: Bench;
  let world: World;

  beforeAll(async () => {
    bench = await startBench();
    bench.schedules.setPaused(true);
    world = await createWorld(bench.clients, {});
  });
  afterAll(async () => await bench?.stop());

  const node = async (folder: string, ...args: readonly string[]): Promise<string> => {
    const environment = {
      PATH: process.env['PATH'] ?? '',
      HOME: cwd,
      AWS_REGION: 'eu-central-1',
      AWS_ENDPOINT_URL: bench.endpoint,
      AWS_ACCESS_KEY_ID: 'deployer',
      AWS_SECRET_ACCESS_KEY: 'x',
      AWS_EC2_METADATA_DISABLED: 'true',
      SLS_AWS_MONITORING_FREQUENCY: '100',
      NODE_COMPILE_CACHE: join(inject('scratch'), 'compiled'),
      BUILT_FUNCTIONS: builtFunctions(),
    };
    const signal = AbortSignal.timeout(DEADLINE_MS);
    const { exitCode, stdout, stderr } = await run(process.execPath, args, {
      cwd: folder,
      environment,
      signal,
    });
    expect([exitCode, stderr]).toEqual([0, expect.anything()]);
    return stdout;
  };
  const dryRun = async (mode: string, more: string, ...flags: readonly string[]): Promise<string> => {
    const { subnets, securityGroups } = world;
    const deploy = `deploy: { subnets: [${subnets.a}, ${subnets.b}], securityGroup: ${securityGroups.observers}${more} }`;
    writeFileSync(join(cwd, 'fleets.yml'), deploy + FLEETS.one.text.replace('mode: act', `mode: ${mode}`));
    const from = bench.journal.find().length;
    const out = await node(cwd, PATHS.cli, 'deploy', '--dry-run', ...flags);
    const calls = bench.journal
      .find()
      .slice(from)
      .filter(({ who }) => who === 'deployer');
    expect(calls.filter(({ action }) => !/^(Get|Describe)/.test(action))).toEqual([]);
    return out;
  };

  it('shows a new stack, then no change, then a change of mode with its permissions', async () => {
    expect(await dryRun('shadow', '')).toMatch(/would create.*api.mode: \(none\) -> shadow/s);
    await node(join(cwd, '.quorate'), OSLS, 'deploy');

    const same = JSON.parse(await dryRun('shadow', '', '--json')) as unknown;
    expect(same).toMatchObject({
      isNew: false,
      modes: [],
      settings: [],
      permissions: [],
      resources: [],
      tags: [],
    });

    const out = await dryRun('act', ', watcherMemory: 320, tags: { team: shop }');
    expect(out).toContain('Modes:\n  api.mode: shadow -> act\nPermissions:');
    expect(out).toMatch(/\+ ScheduleRole: Allow ec2:TerminateInstances on .* \[api\]/);
    expect(out).toContain('~ ScheduleLambdaFunction (AWS::Lambda::Function) MemorySize');
    expect(out).toContain('team: (none) -> shop');
    expect(out).toContain('Settings: no change');
    expect(out).not.toContain('Fn::Join');
  });
});
