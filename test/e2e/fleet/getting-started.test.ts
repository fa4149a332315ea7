/** Runs the commands of docs/getting-started.md from the installed tarball, against a fleet without tags and with closed security groups. */
import { type ChildProcess, spawn } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { CelEngine, TemplateFile } from '@aws/cloudformation-validate';
import { CreateLaunchTemplateCommand, DescribeLaunchTemplateVersionsCommand, EC2Client } from '@aws-sdk/client-ec2';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { printedCommand } from '../../../lab/aws/cli-commands.ts';
import { GROUP } from '../../../lab/aws/world/world.ts';
import { writeUserData } from '../../../lab/hosts/user-data.ts';
import { mustRun, run } from '../../../lab/namespaces/command.ts';
import { missingTools } from '../../../lab/setup/tools.ts';
import { readFleetsFile } from '../../../src/config/read-fleets.ts';
import { createStack } from '../../support/region/stacks.ts';
import { isThorough } from '../hazelcast/selection.ts';
import { startRegion, stopRegion, userEnvironment } from './region.ts';

const STEP_MS = 240_000;
const POLL = { timeout: 120_000, interval: 2_000 };

const commandsWith = (keyword: string, page = 'docs/getting-started.md'): readonly string[] =>
  printedCommand(page, keyword).trim().split('\n');

describe.skipIf(!isThorough || missingTools().length > 0)('Getting started', () => {
  const environment = userEnvironment();
  let base = '';
  let folder = '';
  let region: ChildProcess | undefined;

  /** There is no terminal, so `--yes` answers the questions. */
  const runCommand = async (command: string, cwd = folder): Promise<string> => {
    const line = /quorate (init|rehearse|failover)/.test(command) ? `${command} --yes` : command;
    const signal = AbortSignal.timeout(STEP_MS);
    // Each command runs in a fresh shell, after the line that the reader adds to a profile.
    const script = [...commandsWith('quorate()'), line].join('\n');
    const { exitCode, stdout, stderr } = await run('bash', ['-c', script], {
      cwd,
      environment,
      signal,
    });
    console.log(`$ ${line}\n${stdout}${stderr}`);
    if (exitCode !== 0) throw new Error(`${line} exited with ${exitCode}:\n${stdout}${stderr}`);
    return stdout;
  };
  const untilHealthy = async (status = 'quorate status'): Promise<void> => {
    await expect.poll(async () => await runCommand(status), POLL).toMatch(/^api-staging +Healthy/m);
  };

  beforeAll(async () => {
    base = mkdtempSync(join(tmpdir(), 'quorate-started-'));
    folder = join(base, 'our-quorate');
    const signal = AbortSignal.timeout(STEP_MS);
    await mustRun('npm', ['pack', '--pack-destination', base], { signal });
    await runCommand(commandsWith('npm install').join(' && '), base);
    const started = await startRegion('--unprepared');
    ({ region } = started);
    environment['AWS_ENDPOINT_URL'] = started.told['AWS_ENDPOINT_URL'] ?? '';
    environment['AWS_REGION'] = started.told['AWS_REGION'] ?? '';
  }, 2 * STEP_MS);

  afterAll(async () => {
    await stopRegion(region);
    // Delete the folder in the background, because npm has installed thousands of files in it.
    spawn('rm', ['-rf', base], { detached: true, stdio: 'ignore' }).unref();
  }, STEP_MS);

  it('runs the pinned Quorate in its folder, and nothing elsewhere', { timeout: STEP_MS }, async () => {
    expect(await runCommand('quorate --version')).toMatch(/^\d+\.\d+\.\d+/);
    await expect(runCommand('quorate --version', base)).rejects.toThrow('No such file or directory');
  });

  it('leads to an evicted member', { timeout: 2 * STEP_MS }, async () => {
    const [init = '', deploy = '', status = '', doctor = '', rehearse = ''] = commandsWith('init --staging');

    await runCommand(init);
    expect(readFleetsFile(join(folder, 'fleets.yml'))).toMatchObject([
      {
        member: { port: 5701, service: 'api-server.service', cluster: 'lab', version: '5.x' },
        memory: { format: 'prometheus', port: 8080, path: '/metrics' },
      },
    ]);
    await runCommand(deploy);
    await untilHealthy(status);
    await runCommand(doctor);

    expect(await runCommand(rehearse)).toMatch(/^passed: .*was\sevicted\safter/ms);
    await expect.poll(async () => await runCommand('quorate report'), POLL).toMatch(/^report .*\.html$/m);
  });

  it('generates a standby group that accepts a planned switchover', { timeout: 2 * STEP_MS }, async () => {
    const endpoint = environment['AWS_ENDPOINT_URL'] ?? '';
    const [init = ''] = commandsWith('init --standby', 'docs/failover.md');
    const [create = '', deploy = '', doctor = '', switchover = ''] = commandsWith(
      'failover --planned',
      'docs/failover.md',
    );
    const [, stack = '', file = ''] = /--stack-name (\S+) --template-file (\S+)/.exec(create) ?? [];

    await runCommand(`${init} --launch-template ${await createStandbyLaunchTemplate(endpoint)}`);
    expect(readFleetsFile(join(folder, 'fleets.yml'))).toMatchObject([{ sessions: { maps: ['sessions'] } }]);
    const engine = new CelEngine();
    const { diagnostics } = engine.validateStandard(new TemplateFile(join(folder, file)));
    engine.free();
    expect(diagnostics.filter(({ severity }) => /ERROR|FATAL/.test(severity))).toEqual([]);
    const template = readFileSync(join(folder, file), 'utf8');
    expect(await createStack(endpoint, stack, template)).toBe('CREATE_COMPLETE');
    await runCommand(deploy);
    await untilHealthy();
    // No user has logged in, so doctor reports the empty session map as "not checked" and exits with code 3.
    expect(await runCommand(`${doctor} || [ $? = 3 ]`)).toMatch(/fail over +OK/);
    await runCommand(switchover);

    const status = async () => JSON.parse(await runCommand('quorate status --json')) as unknown;
    await expect.poll(status, POLL).toMatchObject({ active: 'green' });
  });

  it('deploys from a fresh clone', { timeout: 2 * STEP_MS }, async () => {
    const clone = join(base, 'ci/clone');
    const commit = 'git -c user.name=ci -c user.email=ci@example.com commit -qm first';
    await runCommand(`git init -q && git add -A && ${commit} && git clone -q . ${clone}`);
    rmSync(join(base, /quorate-\S+\.tgz/.exec(commandsWith('npm install').join())?.[0] ?? ''));

    let last = '';
    for (const command of commandsWith('npm ci', 'docs/deploy.md')) last = await runCommand(command, clone);

    expect(last).toContain('deployed');
  });
});

/**
 * Performs the one step that the guide leaves to the reader: creating a launch template for the standby group, whose
 * members have a different cluster name and discover only each other.
 */
const createStandbyLaunchTemplate = async (endpoint: string): Promise<string> => {
  const credentials = { accessKeyId: 'person', secretAccessKey: 'lab' };
  const ec2 = new EC2Client({ endpoint, region: 'eu-central-1', credentials });
  const { LaunchTemplateVersions: [live] = [] } = await ec2.send(
    new DescribeLaunchTemplateVersionsCommand({ LaunchTemplateName: GROUP }),
  );
  const { ImageId, InstanceType, SecurityGroupIds } = live?.LaunchTemplateData ?? {};
  const variables = { CLUSTER_NAME: 'lab-standby', DISCOVER_GROUP: `${GROUP}-standby` };
  const UserData = Buffer.from(writeUserData(variables)).toString('base64');
  const { LaunchTemplate } = await ec2.send(
    new CreateLaunchTemplateCommand({
      LaunchTemplateName: 'standby',
      LaunchTemplateData: { ImageId, InstanceType, SecurityGroupIds, UserData },
    }),
  );
  ec2.destroy();
  return LaunchTemplate?.LaunchTemplateId ?? '';
};
