/** Which of doctor's results end a run. The clock is the test's own. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { unread } from '../../../src/doctor/context.ts';
import { failed, passed } from '../../../src/doctor/report.ts';
import type { SandboxContext } from '../../../tools/sandbox/context.ts';
import { doctor, requireSafeHang } from '../../../tools/sandbox/doctor.ts';
import { sandboxOf } from '../../../tools/sandbox/names.ts';
import { doctorReportOf, type Printed, startStandIn } from '../../support/sandbox/stand-in.ts';

/** Doctor gives these answers in turn, and then repeats the last. Each wait outlasts the time for repetitions. */
const diagnose = async (...answers: readonly Printed[]) => {
  const out = mkdtempSync(join(tmpdir(), 'doctor-'));
  onTestFinished(() => rmSync(out, { recursive: true }));
  const sandbox = sandboxOf(out);
  let [runs, nowMs] = [0, 0];
  (await startStandIn(() => answers[runs++] ?? answers.at(-1))).install(sandbox.folder);
  const sleep = async (): Promise<void> => {
    nowMs += 180_000;
  };
  const terminal = { signal: new AbortController().signal, error: () => {}, nowMs: () => nowMs, sleep };
  const context = { sandbox, terminal, options: {}, account: { id: '1', region: 'r' } } as unknown as SandboxContext;
  return { ...(await doctor(context)), runs };
};

const NO_AGENT = { out: doctorReportOf('evict', failed('agent', 'no SSM agent is online', 'start it')), exit: 1 };

it.each([
  ['a denied read', 'evict', unread('permissions', 'AWS denied iam:SimulatePrincipalPolicy (AccessDenied): no'), 1],
  ['a throttled read', 'evict', unread('permissions', 'iam:SimulatePrincipalPolicy was throttled (Throttling)'), 2],
  ['a dead letter', 'notify', failed('undelivered', 'the dead-letter queue holds 1 message', 'purge it'), 2],
  ['a slow SSM', 'evict', failed('ssm-delay', 'SSM took 7 s', 'raise the deadline'), 2],
  ['a changed resource', 'detect', failed('stack:TickSchedule', 'Input changed', 'set it back'), 2],
] as const)('notes %s, and allows the hang', async (_, capability, check, runs) => {
  const diagnosis = await diagnose({ out: doctorReportOf(capability, check), exit: 3 });

  expect(diagnosis).toMatchObject({ blockers: [], notes: [expect.stringContaining(check.detail)], runs });
});

it('notes that doctor gave no report, and allows the hang', async () => {
  const diagnosis = await diagnose({ error: 'the function timed out', exit: 3 });

  expect(diagnosis).toMatchObject({ report: null, blockers: [], notes: [expect.stringContaining('timed out')] });
});

it('ends the run if Quorate could not evict, but keeps the report', async () => {
  const diagnosis = await diagnose(NO_AGENT);

  expect(diagnosis).toMatchObject({ report: NO_AGENT.out, runs: 2 });
  expect(() => requireSafeHang(diagnosis)).toThrow('agent failed: no SSM agent is online (start it)');
});

it('keeps a failed check if the last try gives no report', async () => {
  const diagnosis = await diagnose(NO_AGENT, { error: 'the function timed out', exit: 3 });

  expect(diagnosis).toMatchObject({ report: NO_AGENT.out, blockers: [expect.stringContaining('no SSM agent')] });
});

it('waits for a failed check to pass', async () => {
  const diagnosis = await diagnose(NO_AGENT, { out: doctorReportOf('evict', passed('hosts', 'fine')) });

  expect(diagnosis).toMatchObject({ blockers: [], notes: [] });
});
