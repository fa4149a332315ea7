/** Sets Quorate up for members without a systemd unit, with no edited file, and replaces one of them. */
import type { ChildProcess } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ListCommandInvocationsCommand, SSMClient } from '@aws-sdk/client-ssm';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { run } from '../../../lab/namespaces/command.ts';
import { PATHS } from '../../../lab/setup/paths.ts';
import { missingTools } from '../../../lab/setup/tools.ts';
import { outputOf } from '../../../src/aws/ssm/run-document.ts';
import { readFleetsFile } from '../../../src/config/read-fleets.ts';
import { isThorough } from '../hazelcast/selection.ts';
import { startRegion, stopRegion, userEnvironment } from './region.ts';

const STEP_MS = 240_000;
const POLL = { timeout: 120_000, interval: 2_000 };

describe.skipIf(!isThorough || missingTools().length > 0)('members without a systemd unit', () => {
  const environment = userEnvironment();
  let folder = '';
  let region: ChildProcess | undefined;

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'quorate-owners-'));
  });

  afterEach(async () => {
    await stopRegion(region);
    rmSync(folder, { recursive: true });
  });

  const quorate = async (...args: readonly string[]): Promise<string> => {
    const options = { cwd: folder, environment, signal: AbortSignal.timeout(STEP_MS) };
    const { exitCode, stdout, stderr } = await run(process.execPath, [PATHS.cli, ...args], options);
    const printed = `$ quorate ${args.join(' ')}\n${stdout}${stderr}`;
    console.log(printed);
    if (exitCode !== 0) throw new Error(`exit code ${exitCode}: ${printed}`);
    return stdout.replaceAll(/\s+/g, ' ');
  };

  /** Returns the results of all kill and stop commands that were sent to the instance. */
  const commandsTo = async (InstanceId: string): Promise<readonly string[]> => {
    const credentials = { accessKeyId: 'person', secretAccessKey: 'lab' };
    const { AWS_ENDPOINT_URL: endpoint = '', AWS_REGION = '' } = environment;
    const ssm = new SSMClient({ endpoint, region: AWS_REGION, credentials });
    const { CommandInvocations = [] } = await ssm.send(
      new ListCommandInvocationsCommand({ InstanceId, Details: true }),
    );
    ssm.destroy();
    return CommandInvocations.filter(({ DocumentName = '' }) => /kill|stop/.test(DocumentName)).map(
      (each) => `${each.DocumentName}: ${outputOf(each)}`,
    );
  };

  it.each([
    ['container', 5703, 'a Docker container'],
    ['script', 5701, 'a process without a unit or container'],
  ])('pass init, deploy, doctor and replace on a %s host', { timeout: 600_000 }, async (host, port, owner) => {
    const started = await startRegion('--unprepared', '--host', host);
    ({ region } = started);
    Object.assign(environment, started.told);

    await quorate('init', '--staging', '--yes', '--email', 'ops@example.com');
    expect(readFleetsFile(join(folder, 'fleets.yml'))).toMatchObject([
      { member: { port, service: null, cluster: 'lab', version: '5.x' } },
    ]);
    await quorate('deploy');
    await expect.poll(async () => await quorate('status'), POLL).toMatch(/^api-staging Healthy/);
    expect(await quorate('doctor', '--verbose')).toContain(`the member runs as ${owner}`);

    const [instanceId = ''] = /\bi-[0-9a-f]{8,}/.exec(await quorate('status', '--json')) ?? [];
    await quorate('replace', instanceId, '--yes', '--reason', 'test');
    await expect
      .poll(async () => await commandsTo(instanceId), POLL)
      .toEqual([expect.stringMatching(/stop-member: stopped pid \d+ in [\d.]+ s, fence \d+\n--- evidence ---\n/)]);
  });
});
