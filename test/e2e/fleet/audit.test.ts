/**
 * `quorate audit` on an untuned fleet: from before the first deployment to no findings, by applying the printed
 * remedies. Runs in `npm run test:versions`; test/integration/aws/audit.test.ts covers the same without members.
 */
import type { ChildProcess } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { AutoScalingClient, DescribeAutoScalingGroupsCommand } from '@aws-sdk/client-auto-scaling';
import { ElasticLoadBalancingV2Client } from '@aws-sdk/client-elastic-load-balancing-v2';
import { GetCommandInvocationCommand, SendCommandCommand, SSMClient } from '@aws-sdk/client-ssm';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { executeAwsCommand } from '../../../lab/aws/cli-commands.ts';
import { run } from '../../../lab/namespaces/command.ts';
import { missingTools } from '../../../lab/setup/tools.ts';
import type { AuditReport } from '../../../src/doctor/audit/audit.ts';
import type { AuditFinding } from '../../../src/doctor/audit/evaluate.ts';
import { isThorough } from '../hazelcast/selection.ts';
import { type RegionSettings, startRegion, stopRegion, userEnvironment } from './region.ts';

const QUORATE = resolve('bin/quorate.js');
const POLL = { timeout: 60_000, interval: 500 };
/** A wait that is long enough for Quorate to probe the fleet again. */
const NEXT_PROBE_MS = 5_000;

describe.skipIf(!isThorough || missingTools().length > 0)('quorate audit in a lab region with real members', () => {
  const folder = mkdtempSync(join(tmpdir(), 'quorate-audit-'));
  const fleets = join(folder, 'fleets.yml');
  const environment = userEnvironment();
  let region: ChildProcess | undefined;
  let told: RegionSettings = {};

  beforeAll(async () => {
    ({ region, told } = await startRegion('--untuned'));
    Object.assign(environment, told);
  }, 240_000);
  afterAll(async () => {
    await stopRegion(region);
    rmSync(folder, { recursive: true });
  }, 60_000);

  const quorate = async (...args: readonly string[]) =>
    await run(process.execPath, [QUORATE, ...args], { cwd: folder, environment, signal: AbortSignal.timeout(120_000) });
  const editFleetsFile = (from: RegExp, to: string): void =>
    writeFileSync(fleets, readFileSync(fleets, 'utf8').replace(from, to));

  const clients = () => {
    const credentials = { accessKeyId: 'person', secretAccessKey: 'lab' };
    const options = {
      region: told['AWS_REGION'] ?? '',
      endpoint: told['AWS_ENDPOINT_URL'] ?? '',
      credentials,
    };
    return {
      elb: new ElasticLoadBalancingV2Client(options),
      autoScaling: new AutoScalingClient(options),
      ssm: new SSMClient(options),
    };
  };

  /** Restarts the members one at a time, like a rolling deployment: each waits until the previous member is back. */
  const restartWith = async (flags: readonly string[], unitLines: readonly string[]): Promise<void> => {
    const { autoScaling, ssm } = clients();
    const { AutoScalingGroups = [] } = await autoScaling.send(new DescribeAutoScalingGroupsCommand({}));
    const statusExitCode = async () => (await quorate('status')).exitCode;
    for (const { InstanceId = '' } of AutoScalingGroups[0]?.Instances ?? []) {
      const commands = [
        `echo "JAVA_OPTS='${flags.join(' ')}'" >>/run/lab/environment`,
        'mkdir -p /run/systemd/system/api-server.service.d',
        `echo '${unitLines.join('\n')}' >/run/systemd/system/api-server.service.d/audit.conf`,
        'systemctl daemon-reload',
        'systemctl restart api-server.service',
      ];
      const runShellScript = { DocumentName: 'AWS-RunShellScript', Parameters: { commands } };
      const sent = await ssm.send(new SendCommandCommand({ ...runShellScript, InstanceIds: [InstanceId] }));
      const invocation = { CommandId: sent.Command?.CommandId, InstanceId };
      const commandStatus = async () => (await ssm.send(new GetCommandInvocationCommand(invocation))).Status;
      await expect.poll(commandStatus, POLL).toBe('Success');
      await sleep(NEXT_PROBE_MS);
      await expect.poll(statusExitCode, POLL).toBe(0);
    }
  };

  const applyRemedies = async (findings: readonly AuditFinding[]): Promise<void> => {
    for (const command of findings.flatMap(({ commands }) => commands)) {
      await executeAwsCommand(command, clients());
    }
    const flags = [...new Set(findings.flatMap((finding) => finding.flags))];
    const unitLines = findings.flatMap(({ snippet }) => snippet?.lines ?? []);
    if (flags.length > 0) await restartWith(flags, unitLines);
    if (findings.some(({ name }) => name === 'shadow mode')) editFleetsFile(/mode: shadow$/m, 'mode: act');
    if (findings.some(({ name }) => name === 'not deployed')) {
      expect(await quorate('deploy')).toMatchObject({ exitCode: 0 });
      await expect.poll(async () => (await quorate('status')).exitCode, POLL).toBe(0);
    }
  };

  it('has no findings once its remedies are applied', async () => {
    const ownGroup = ['--security-group', told['securityGroup'] ?? ''];
    expect(await quorate('init', '--cluster', 'lab', ...ownGroup)).toMatchObject({ exitCode: 0 });

    const rounds: (readonly string[])[] = [];
    do {
      const { stdout } = await quorate('audit', '--json');
      // oxlint-disable-next-line typescript/no-unsafe-type-assertion -- said by the same program
      const { findings } = JSON.parse(stdout) as AuditReport;
      rounds.push(findings.map(({ name }) => name).toSorted());
      await applyRemedies(findings);
    } while (rounds.at(-1)?.length !== 0 && rounds.length < 4);

    expect(rounds).toEqual([
      ['check that asks the cluster', 'deregistration delay', 'not deployed', 'shadow mode'],
      [
        'heart-beat time-out',
        'lives on without memory',
        'no limit of Metaspace',
        'no restart policy',
        'shutdown policy',
      ],
      [],
    ]);
  }, 300_000);
});
