/**
 * Tests shadow mode with real members: the commands that `quorate plan` prints are run in Bash, with the real AWS CLI.
 * This file runs in `npm run test:versions`; test/unit/views/manual.test.ts covers the decisions.
 */
import { type ChildProcess, spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { GROUP } from '../../../lab/aws/world/world.ts';
import { run } from '../../../lab/namespaces/command.ts';
import { PLAN } from '../../../lab/run/interfaces.ts';
import { missingTools } from '../../../lab/setup/tools.ts';
import type { PlanReport } from '../../../src/views/plan.ts';
import type { statusReport } from '../../../src/views/status-report.ts';
import { rebuildCommands } from '../../support/runbook.ts';
import { isThorough } from '../hazelcast/selection.ts';
import { startRegion, stopRegion, userEnvironment } from './region.ts';

const QUORATE = resolve('bin/quorate.js');
const POLL = { timeout: 240_000, interval: 2_000 };
const SERVICE = 'api-server.service';
const REQUESTS = 20;

const canRun = (): boolean => isThorough && missingTools().length === 0 && spawnSync('aws', ['--version']).status === 0;

describe.skipIf(!canRun())('manual remediation in shadow mode', { timeout: 600_000 }, () => {
  const folder = mkdtempSync(join(tmpdir(), 'quorate-by-hand-'));
  // The AWS CLI gets only the lab's endpoint and keys, and reads none of this machine's profiles.
  const environment = {
    ...userEnvironment(),
    AWS_CONFIG_FILE: join(folder, 'none'),
    AWS_SHARED_CREDENTIALS_FILE: join(folder, 'none'),
  };
  let region: ChildProcess | undefined;

  const quorate = async (...args: readonly string[]) =>
    await run(process.execPath, [QUORATE, ...args], { cwd: folder, environment, signal: AbortSignal.timeout(120_000) });
  const paste = async (text: string) => await run('bash', ['-c', text], { cwd: folder, environment });
  const status = async () => JSON.parse((await quorate('status', '--json')).stdout) as ReturnType<typeof statusReport>;
  const healthy = async (): Promise<readonly string[]> =>
    (await status()).nodes.flatMap((node) => (node.condition === 'Healthy' ? node.instanceId : []));
  const untilAllHealthy = async (without: readonly string[] = []): Promise<readonly string[]> => {
    const others = async () => (await healthy()).filter((id) => !without.includes(id));
    await vi.waitFor(async () => expect(await others()).toHaveLength(3), POLL);
    return await others();
  };
  const onHosts = async (ids: readonly string[], command: string): Promise<void> => {
    const parameters = JSON.stringify({ commands: [command] });
    const send = `aws ssm send-command --document-name AWS-RunShellScript --instance-ids ${ids.join(' ')} --parameters '${parameters}' --query Command.CommandId --output text`;
    const wait = `aws ssm wait command-executed --instance-id ${ids[0]} --command-id "$(${send})"`;
    expect(await paste(wait)).toMatchObject({ exitCode: 0 });
  };
  const hang = async (ids: readonly string[]): Promise<void> =>
    await onHosts(ids, `kill -STOP $(systemctl show -p MainPID ${SERVICE} | cut -d= -f2)`);
  const crash = async (ids: readonly string[]): Promise<void> =>
    await onHosts(ids, `systemctl kill -s SIGKILL ${SERVICE}`);
  const manual = async (): Promise<PlanReport['manual']> =>
    (JSON.parse((await quorate('plan', '--json')).stdout) as PlanReport).manual;
  const summaryOfPlan = async (): Promise<string> => (await manual())?.summary ?? '';
  /** Waits until the human-readable plan contains commands. */
  const waitForManualPlan = async (summary: RegExp): Promise<{ script: string; afterwards: string }> => {
    await expect.poll(summaryOfPlan, POLL).toMatch(summary);
    const { stdout } = await quorate('plan');
    console.log(stdout);
    const [, script = '', rest = ''] = /^(AWS_PAGER=.*\nEOF\n)(.*)/ms.exec(stdout) ?? [];
    return { script, afterwards: /^aws .*/ms.exec(rest)?.[0] ?? '' };
  };
  const group = async (query: string): Promise<string> =>
    (await paste(`aws autoscaling describe-auto-scaling-groups --query "AutoScalingGroups[0].${query}" --output text`))
      .stdout;
  const inService = async () => await group("Instances[?LifecycleState=='InService'].InstanceId");

  const deployAndSendRequests = async (): Promise<void> => {
    const started = await startRegion();
    region = started.region;
    Object.assign(environment, started.told);
    const ownGroup = ['--security-group', started.told['securityGroup'] ?? ''];
    expect(await quorate('init', '--cluster', 'lab', ...ownGroup)).toMatchObject({ exitCode: 0 });
    expect(await quorate('deploy')).toMatchObject({ exitCode: 0 });
    const [first = ''] = await untilAllHealthy();
    const idOf = (name: string): string =>
      `$(aws ec2 describe-security-groups --filters Name=group-name,Values=${name} --query 'SecurityGroups[0].GroupId' --output text)`;
    const admit = `aws ec2 authorize-security-group-ingress --group-id ${idOf('balancer')} --ip-permissions "IpProtocol=tcp,FromPort=80,ToPort=80,UserIdGroupPairs=[{GroupId=${idOf('nodes')}}]"`;
    expect(await paste(admit)).toMatchObject({ exitCode: 0 });
    const url = `http://${PLAN.balancer('a')}/health`;
    await onHosts([first], `for n in $(seq ${REQUESTS}); do curl -s --noproxy "*" -m 2 ${url} || exit; done`);
  };

  beforeAll(deployAndSendRequests, 400_000);
  afterAll(async () => {
    await stopRegion(region);
    rmSync(folder, { recursive: true });
  }, 60_000);

  it('evicts a hung member', async () => {
    const [victim = ''] = await untilAllHealthy();
    await hang([victim]);
    const { script } = await waitForManualPlan(new RegExp(`^evict ${victim}`));

    expect(await paste(script)).toMatchObject({ exitCode: 0 });
    expect(await inService()).not.toContain(victim);
    await untilAllHealthy([victim]);
  });

  it('prints no commands for hung members that hold a last copy, and rebuilds once they have crashed', async () => {
    const victims = (await untilAllHealthy()).slice(0, 2);
    await hang(victims);
    await expect.poll(summaryOfPlan, POLL).toMatch(/^Quorate would quarantine/);
    expect((await manual())?.steps).toEqual([]);

    await crash(victims);
    const { script, afterwards } = await waitForManualPlan(/^rebuild/);

    expect(await paste(script)).toMatchObject({ exitCode: 0 });
    expect(await group('SuspendedProcesses[].ProcessName')).toContain('ReplaceUnhealthy');
    await untilAllHealthy(victims);
    expect(await paste(afterwards)).toMatchObject({ exitCode: 0 });
    expect((await group('SuspendedProcesses[].ProcessName')).trim()).toBe('');
  });

  it('terminates nothing if the member has restarted since the plan', async () => {
    const [victim = ''] = await untilAllHealthy();
    await hang([victim]);
    const { script } = await waitForManualPlan(new RegExp(`^evict ${victim}`));
    await onHosts([victim], `systemctl kill -s SIGKILL ${SERVICE}; systemctl restart ${SERVICE}`);

    const { exitCode, stdout } = await paste(script);
    expect([exitCode, stdout]).toEqual([1, expect.stringContaining('it is another process')]);
    expect(await inService()).toContain(victim);
  });

  it("evicts a hung member with the runbook's commands", async () => {
    const [victim = ''] = await untilAllHealthy();
    await hang([victim]);
    const names = `set -e; instance=${victim} service=${SERVICE} group=${GROUP}`;

    expect(await paste([names, ...rebuildCommands()].join('\n'))).toMatchObject({ exitCode: 0 });
    expect(await inService()).not.toContain(victim);
    await untilAllHealthy([victim]);
  });

  it("has recorded the load balancer's requests, minutes later", async () => {
    const from = new Date(Date.now() - 1_800_000).toISOString();
    const requests = async (): Promise<number> => {
      const { stdout } = await quorate('report', '--json', '--from', from);
      const { counts } = JSON.parse(stdout) as { counts: { requests: number }[] };
      return counts.reduce((sum, minute) => sum + minute.requests, 0);
    };
    await expect.poll(requests, POLL).toBe(REQUESTS);
  });
});
