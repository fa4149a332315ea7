import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import type { HostsResult } from '../../../lab/checks/hosts.ts';
import type { QuarantineResult } from '../../../lab/checks/quarantine.ts';
import type { UnitResult } from '../../../lab/checks/unit.ts';
import { enter } from '../../../lab/namespaces/enter.ts';
import { PATHS } from '../../../lab/setup/paths.ts';
import { prepare } from '../../../lab/setup/prepare.ts';
import { describeMissing, missingTools } from '../../../lab/setup/tools.ts';
import { DOCUMENTS, scriptOf } from '../../support/host/documents.ts';
import { isThorough } from '../hazelcast/selection.ts';

const missing = missingTools();
const reason = describeMissing(missing);
if (missing.length > 0) console.warn(`lab tests are skipped:\n${reason}`);

/** Runs a script of lab/checks inside the lab. @returns the script's result */
const check = async <T>(name: string): Promise<T> => {
  await mkdir(PATHS.logs, { recursive: true });
  const logs = await mkdtemp(join(PATHS.logs, `check-${name}-`));
  const [result, script] = [join(logs, 'result.json'), join(logs, 'fence-peer.sh')];
  for (const document of DOCUMENTS) await writeFile(join(logs, `${document}.sh`), scriptOf(document));
  expect(await enter(join(PATHS.lab, 'checks', `${name}.ts`), [logs, result, script])).toBe(0);
  return JSON.parse(await readFile(result, 'utf8')) as T;
};

/** Counts the processes on the whole machine whose command line contains `marker`. */
const countProcessesWith = async (marker: string): Promise<number> => {
  const pids = (await readdir('/proc')).filter((name) => /^\d+$/.test(name));
  const lines = await Promise.all(pids.map((pid) => readFile(`/proc/${pid}/cmdline`, 'utf8').catch(() => '')));
  return lines.filter((line) => line.includes(marker)).length;
};

it.runIf(process.env['CI'] === 'true')('has every tool that the lab needs', () => {
  expect(reason).toBe('');
});

describe.skipIf(missing.length > 0)('lab', () => {
  beforeAll(async () => await prepare(), 600_000);

  it('exits when its parent process does, even after SIGKILL', async () => {
    const marker = randomUUID();
    const inner = JSON.stringify(`console.log('inside'); setInterval(() => {}, 1000);`);
    const outer = `import { enter } from ${JSON.stringify(join(PATHS.lab, 'namespaces/enter.ts'))};
      await enter('-e', [${inner}, '${marker}']);`;
    const child = spawn(process.execPath, ['--input-type=module', '-e', outer], {
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    await new Promise((resolve) => child.stdout.once('data', resolve));
    expect(await countProcessesWith(marker)).toBeGreaterThan(1);
    child.kill('SIGKILL');
    await expect.poll(() => countProcessesWith(marker), { timeout: 10_000 }).toBe(0);
  });

  describe.runIf(isThorough)('four hosts with members', () => {
    let found: HostsResult;
    beforeAll(async () => {
      found = await check<HostsResult>('hosts');
    }, 300_000);

    it('form one cluster', () => {
      const all = ['10.77.1.4', '10.77.1.5', '10.77.2.4', '10.77.3.4'];
      expect(found.formed).toEqual(Object.fromEntries(all.map((address) => [address, all])));
    });

    it.runIf(existsSync('/proc/self/autogroup'))('run at low priority while they boot, and not afterwards', () => {
      const [bootPriority, normalPriority] = ['5', '0'].map((share) => [share, share, share, share]);
      expect(found.shares).toEqual({ booting: bootPriority, serving: normalPriority });
    });

    it('drop a hung member once the master fences it, and not before', () => {
      const { fence, master, killed, cut, hung } = found;
      const others = [master, killed, cut].map(({ address }) => address).toSorted();
      expect(fence.whileHung).toEqual(others.map(() => expect.arrayContaining([hung.address])));
      expect(fence.order).toMatchObject({ exitCode: 0, stderr: '' });
      expect(fence.order.stdout).toMatch(new RegExp(`^fenced ${hung.address} .* by route\n$`));
      // Only the master fences the hung member, but the other members drop it too.
      expect(fence.droppedAfterMs).not.toBeNull();
      expect(fence.afterwards).toEqual([others, others, others]);
    });

    it('drop a member whose process is killed', () => {
      const both = [found.master.address, found.cut.address].toSorted();
      expect(found.afterKill).toEqual(Object.fromEntries(both.map((address) => [address, both])));
      expect(found.isOn.afterKill).toBe(true);
    });

    it('keep listing a member whose host loses power, because nothing signals the loss', () => {
      const { master, cut } = found;
      expect(found.afterCut).toEqual({
        [master.address]: [master.address, cut.address].toSorted(),
      });
      expect(found.isOn.afterCut).toBe(false);
    });

    it('are isolated from each other like separate machines', () => {
      const id = found.master.instanceId;
      expect(found.identity).toBe(`${id}\n${id} eu-central-1 hello`);
      expect([...new Set(found.processes)].sort()).toEqual(['bash', 'java', 'ps']);
      expect(found.foreignState).toBe('');
    });

    it('reach no AWS endpoint, whatever route they set; only the controller does', () => {
      expect(found.endpoint).toEqual({
        controller: 'connected',
        // The prober's connection gets no answer: its route to the endpoint carries only DynamoDB traffic.
        prober: 'silence',
        host: 'Network is unreachable',
        hostWithRoute: 'silence',
      });
    });

    it('run scripts only while powered on and with an SSM agent, and abort them at the timeout', () => {
      expect(found.runWithoutAgent).toBe(`no SSM agent runs on ${found.cut.instanceId}`);
      expect(found.runWhenOff).toBe(`host ${found.cut.instanceId} is off`);
      expect(found.abortedRun).toBe('nsenter: given up, 0 left');
    });
  });

  it.runIf(isThorough)(
    'has a pause that a quarantine outlasts, on each kind of host',
    { timeout: 400_000 },
    async () => {
      const steps = [
        'silent',
        'quarantined',
        'refuses',
        'still quarantined',
        'released',
        'answers',
        'quarantined',
        'killed',
      ];
      expect(await check<QuarantineResult>('quarantine')).toEqual({ unit: steps, container: steps, script: steps });
    },
  );

  it("emulates systemd for the member's unit", async () => {
    const found = await check<UnitResult>('unit');
    const always = (masked: string, refusal: readonly string[], restarts: number) => [
      'boot: active 0',
      'killed: active 1',
      masked,
      ...refusal,
      `stopped-killed: failed ${restarts}`,
      'hung-stopped: timeout',
      'failed',
      'exit code 3',
      'Failed to stop other.service: Unit other.service not loaded.',
      'exit code 5',
    ];
    expect(found).toEqual({
      'restart no': [
        'boot: active 0',
        'killed: failed 0',
        'killed-masked: failed 0',
        'stopped-killed: failed 0',
        ...always('', [], 0).slice(4),
      ],
      // Masking has no effect on a unit that is defined in /etc, so systemd restarts the member.
      'restart always, unit in /etc': always('killed-masked: active 2', [], 2),
      'restart always, unit in /usr/lib': always(
        'killed-masked: inactive 2',
        ['Failed to start api-server.service: Unit api-server.service is masked.'],
        0,
      ),
      documents: [
        'starting restarts=0',
        'running signal=9 restarts=1',
        'running restarts=0',
        'boot=disabled',
        'inactive unstarted',
        'started api-server.service, fence 1',
        'inactive',
      ],
    });
  });
});
