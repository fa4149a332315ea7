/** Runs the read-only commands from the source and from an installed package, against the same AWS responses. */
import { writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect, it } from 'vitest';
import { run } from '../../../lab/namespaces/command.ts';
import type { AuditReport } from '../../../src/doctor/audit/audit.ts';
import { createFileStore } from '../../../src/system/file-store.ts';
import { goodAudit, groupWith } from '../../support/audit/answers.ts';
import { awsEnvironment } from '../../support/aws/listen.ts';
import { useWire } from '../../support/aws/use-wire.ts';
import { A } from '../../support/aws/wire-fleet.ts';
import { xml } from '../../support/aws/wire-server.ts';
import { quorate, T0, withActiveGroup } from '../../support/core/observations.ts';

/** The instances are outside of `networks`, so the probers connect to nothing and their reports have no timings. */
const FLEETS = `fleets:
  shop: { mode: act, group: shop-asg, networks: [10.99.0.0/16], member: { service: shop.service } }
`;

const HOOK = `<LifecycleHooks><member><LifecycleHookName>drain</LifecycleHookName>
<LifecycleTransition>autoscaling:EC2_INSTANCE_TERMINATING</LifecycleTransition>
<HeartbeatTimeout>3600</HeartbeatTimeout></member></LifecycleHooks>`;

const RECORDING = 'assets/demo/quorum-loss.jsonl.gz';

const READ_ONLY = [
  ['check'],
  ['status'],
  ['history'],
  ['audit'],
  ['probe', '--local'],
  ['plan', '--local'],
  ['explain', '--local'],
  ['evict', A, '--dry-run', '--local'],
  ['failover', '--dry-run', '--local'],
  ['report', RECORDING],
  ['replay', RECORDING],
];

const STOP_CLOCK = `--import=data:text/javascript,Date.now=()=>${T0 + 1_000}`;

/** @param installedIn the folder in which Quorate is installed by the time the tests run */
export const sameAsSourceCases = (installedIn: string): void => {
  // The group has ELB health checks, a grace period of 300 s and a termination hook of an hour.
  const { wire } = useWire(() => ({
    ...goodAudit(),
    DescribeAutoScalingGroups: groupWith('EC2,ELB'),
    DescribeLifecycleHooks: xml('DescribeLifecycleHooks', HOOK),
  }));
  const SOURCE = resolve('bin/quorate.js');
  const INSTALLED = join(installedIn, 'node_modules/quorate/bin/quorate.js');
  let stores = 0;

  /** @param bootMs the observed boot time of the members */
  const optionsFor = async (bootMs: number): Promise<readonly string[]> => {
    stores += 1;
    const [fleets, file] = [join(installedIn, '../shop.yml'), join(installedIn, `../${stores}.db`)];
    writeFileSync(fleets, FLEETS);
    const store = createFileStore(file);
    const state = withActiveGroup(quorate(), { boots: [bootMs], lastTickMs: T0 });
    await store.save('shop', {
      expectedVersion: 0,
      state,
      lease: { holder: 'a', untilMs: T0 + 9_000 },
    });
    store.close();
    return ['--fleets', fleets, '--store', `file:${file}`, '--json'];
  };

  const runJsonCommand = async (program: string, args: readonly string[]) => {
    const environment = awsEnvironment(wire().endpoint);
    const { exitCode, stdout } = await run(process.execPath, [STOP_CLOCK, program, ...args], {
      environment,
    });
    return { exitCode, answer: JSON.parse(stdout) as unknown };
  };

  it.each(READ_ONLY)('%s prints the same as when run from the source', async (...command) => {
    const args = [...command, ...(await optionsFor(60_000))];

    const [source, installed] = await Promise.all([runJsonCommand(SOURCE, args), runJsonCommand(INSTALLED, args)]);

    expect(source.answer).not.toHaveProperty('why');
    expect(installed).toEqual(source);
  });

  it('audit reads the grace period and the lifecycle hook', async () => {
    const auditWith = async (bootMs: number): Promise<AuditReport> => {
      const { answer } = await runJsonCommand(INSTALLED, ['audit', ...(await optionsFor(bootMs))]);
      return answer as AuditReport;
    };
    const gracePeriodIn = ({ findings }: AuditReport) => findings.find(({ name }) => name === 'short grace period');

    const [quickBoot, slowBoot] = await Promise.all([auditWith(60_000), auditWith(400_000)]);

    expect(gracePeriodIn(quickBoot)).toBeUndefined();
    expect(gracePeriodIn(slowBoot)?.read).toContain('HealthCheckGracePeriod is 300 s');
    // The one-hour termination hook is not reported as a finding, but it lengthens the audit's estimate of how long
    // Auto Scaling needs to replace an instance without Quorate.
    const seconds = quickBoot.cases.flatMap(({ aloneS, wholeS }) => [aloneS ?? 0, wholeS ?? 0]);
    expect(Math.max(...seconds)).toBeGreaterThan(3_600);
  });
};
