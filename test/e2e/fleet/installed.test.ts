/**
 * Installs Quorate into an empty folder, as a team would, and deploys it from there into a region with real members.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { AutoScalingClient, DescribeAutoScalingGroupsCommand } from '@aws-sdk/client-auto-scaling';
import {
  DescribeTargetGroupsCommand,
  ElasticLoadBalancingV2Client,
  ModifyTargetGroupAttributesCommand,
} from '@aws-sdk/client-elastic-load-balancing-v2';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { mustRun, run } from '../../../lab/namespaces/command.ts';
import { missingTools } from '../../../lab/setup/tools.ts';
import { isThorough } from '../hazelcast/selection.ts';
import { type RegionSettings, startRegion, stopRegion, userEnvironment } from './region.ts';
import { sameAsSourceCases } from './same-as-source.ts';

const STEP_MS = 240_000;
/**
 * The timeout allows for detection, remediation and the boot of another instance on a busy machine. The interval is
 * long because each poll starts npm and a second Node process.
 */
const REMEDIATION_POLL = { timeout: 120_000, interval: 3_000 };
/**
 * A pause that Quorate must ignore, because it is shorter than the time for which an unresponsive member is tolerated.
 */
const SHORT_PAUSE_MS = 6_000;

const packTarball = async (folder: string): Promise<string> => {
  const signal = AbortSignal.timeout(STEP_MS);
  const output = await mustRun('npm', ['pack', '--json', '--pack-destination', folder], { signal });
  return join(folder, /"filename": "([^"]+)"/.exec(output)?.[1] ?? '');
};

/**
 * The package to install: either a tarball of the working tree, or the committed tree from git. To build from git, npm
 * installs all development tools, so only `npm run test:versions` tries that.
 */
const [source, packageIn] =
  process.env['INSTALL_FROM'] === 'git'
    ? ['a git URL', async () => await Promise.resolve(`git+file://${resolve('.')}`)]
    : ['a tarball', packTarball];

const parentOf = (pid: number): number => {
  try {
    return Number(/^PPid:\s*(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1] ?? 0);
  } catch {
    return 0;
  }
};

const isWithin = (pid: number, ancestor: number): boolean =>
  pid === ancestor || (pid > 1 && isWithin(parentOf(pid), ancestor));

/** Returns the PID of the first member process, as seen from outside the lab. */
const firstMemberPid = ({ pid: ancestor = 0 }: ChildProcess): number => {
  const member = readdirSync('/proc')
    .map(Number)
    .filter((pid) => pid > 1 && isWithin(pid, ancestor))
    .find((pid) => {
      try {
        return /^[^\0]*java\0/.test(readFileSync(`/proc/${pid}/cmdline`, 'utf8'));
      } catch {
        return false;
      }
    });
  if (member === undefined) throw new Error('there is no member');
  return member;
};

const base = mkdtempSync(join(tmpdir(), 'quorate-installed-'));
const folder = join(base, 'our-quorate');
const environment = userEnvironment();

const runCommand = async (program: string, ...args: readonly string[]) => {
  const signal = AbortSignal.timeout(STEP_MS);
  const ended = await run(program, args, { cwd: folder, environment, signal });
  return { exitCode: ended.exitCode, output: `${ended.stdout}${ended.stderr}` };
};
const quorate = async (...args: readonly string[]) => await runCommand('npx', 'quorate', ...args);
/** Matches a successful command. The matcher includes the output, so that a failed assertion shows it. */
const SUCCESS = { exitCode: 0, output: expect.any(String) as string };

const install = async (): Promise<void> => {
  mkdirSync(folder);
  expect(await runCommand('npm', 'install', '--save-dev', await packageIn(base))).toEqual(SUCCESS);
};

beforeAll(install, 2 * STEP_MS);

afterAll(() => {
  // Delete the folder in the background, because npm has installed thousands of files in it.
  spawn('rm', ['-rf', base], { detached: true, stdio: 'ignore' }).unref();
});

describe(`The package from ${source}`, () => {
  sameAsSourceCases(folder);
});

describe.skipIf(missingTools().length > 0)('Quorate installed in a separate repository', () => {
  let region: ChildProcess;
  let told: RegionSettings;

  beforeAll(async () => {
    ({ region, told } = await startRegion());
    environment['AWS_ENDPOINT_URL'] = told['AWS_ENDPOINT_URL'] ?? '';
    environment['AWS_REGION'] = told['AWS_REGION'] ?? '';
    await shortenDrain();
  }, STEP_MS);

  afterAll(async () => {
    await stopRegion(region);
  }, STEP_MS);

  const clientOptions = () => ({
    region: told['AWS_REGION'] ?? '',
    endpoint: told['AWS_ENDPOINT_URL'] ?? '',
    credentials: { accessKeyId: 'person', secretAccessKey: 'lab' },
  });

  /**
   * Shortens the target group's deregistration delay as docs/tuning.md advises. With AWS's default, a replacement takes
   * 300 s.
   */
  const shortenDrain = async (): Promise<void> => {
    const client = new ElasticLoadBalancingV2Client(clientOptions());
    const { TargetGroups = [] } = await client.send(new DescribeTargetGroupsCommand({}));
    for (const { TargetGroupArn } of TargetGroups) {
      const Attributes = [{ Key: 'deregistration_delay.timeout_seconds', Value: '5' }];
      await client.send(new ModifyTargetGroupAttributesCommand({ TargetGroupArn, Attributes }));
    }
    client.destroy();
  };

  const instancesInService = async (): Promise<readonly string[]> => {
    const client = new AutoScalingClient(clientOptions());
    const { AutoScalingGroups = [] } = await client.send(new DescribeAutoScalingGroupsCommand({}));
    client.destroy();
    return (AutoScalingGroups[0]?.Instances ?? [])
      .filter(({ LifecycleState }) => LifecycleState === 'InService')
      .map(({ InstanceId = '' }) => InstanceId)
      .toSorted();
  };

  /**
   * Expects Quorate to ignore a short pause, and to kill and restart a member that stays hung. hung-member.test.ts
   * covers the remediation in `npm test`, without an installation.
   */
  const expectRemediation = async (statusExitCode: () => Promise<number | null>): Promise<void> => {
    const before = await instancesInService();
    const victim = firstMemberPid(region);
    process.kill(victim, 'SIGSTOP');
    await sleep(SHORT_PAUSE_MS);
    process.kill(victim, 'SIGCONT');
    await sleep(SHORT_PAUSE_MS);
    await expect.poll(statusExitCode, REMEDIATION_POLL).toBe(0);
    expect(await instancesInService()).toEqual(before);

    process.kill(victim, 'SIGSTOP');
    await expect.poll(() => existsSync(`/proc/${victim}`), REMEDIATION_POLL).toBe(false);
    // `quorate init` enables in-place restarts, so the same instances return to service.
    await expect.poll(statusExitCode, REMEDIATION_POLL).toBe(0);
    expect(await instancesInService()).toEqual(before);
    expect((await quorate('report')).output).toContain('The process was suspended');
    expect(await quorate('replay', 'latest')).toEqual(SUCCESS);
  };

  it(
    `is installed from ${source}, deployed, ${isThorough ? 'cures a member that hangs' : 'watches'}, and is removed`,
    async () => {
      expect(readdirSync(join(folder, 'node_modules/.bin'))).not.toContain('node');

      expect((await quorate('demo')).output).toContain('without Quorate');
      expect(await quorate('init', '--yes')).toEqual(SUCCESS);
      const fleets = join(folder, 'fleets.yml');
      const first = readFileSync(fleets, 'utf8');
      // The generated fleets file contains the values that AWS and the host reported.
      expect(first).toContain('group: api-servers');
      expect(first).toContain(told['subnetA']);
      expect(first).toContain('cluster: lab');
      writeFileSync(fleets, first.replace('mode: shadow', 'mode: act'));
      expect(await quorate('check')).toEqual(SUCCESS);
      expect(await quorate('package')).toEqual(SUCCESS);
      expect(await quorate('deploy')).toEqual(SUCCESS);
      const statusExitCode = async () => (await quorate('status')).exitCode;
      await expect.poll(statusExitCode, REMEDIATION_POLL).toBe(0);

      if (isThorough) await expectRemediation(statusExitCode);

      // `remove` is refused until the restart has finished.
      const removed = async () => (await quorate('remove', '--state', '--yes')).exitCode;
      await expect.poll(removed, REMEDIATION_POLL).toBe(0);
      expect((await quorate('status')).exitCode).toBe(3);
    },
    2 * STEP_MS,
  );
});
