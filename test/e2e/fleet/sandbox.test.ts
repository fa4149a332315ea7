/** `npm run sandbox` from start to removal, in a new account of the lab, with the template's own member. */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { PLAN } from '../../../lab/run/interfaces.ts';
import { missingTools } from '../../../lab/setup/tools.ts';
import type { Row } from '../../../tools/sandbox/measurements.ts';
import { useNewAccount } from './sandbox/account.ts';
import { untilStep } from './sandbox/interrupt.ts';

describe.skipIf(missingTools().length > 0)('npm run sandbox', () => {
  const { start, addGuardDuty, throttledCalls, expectNothingLeft } = useNewAccount('--deregistration-lag', '5');

  it('proves Quorate, measures each row, and leaves nothing', { timeout: 1_800_000 }, async () => {
    const driver = start(['--address', '127.0.0.1', '--json']);
    await untilStep(driver, 'boot');
    await addGuardDuty();

    const { exit, out, error } = await driver.ended;

    console.log(error, out);
    const result = JSON.parse(out);
    expect([exit, result]).toMatchObject([
      0,
      { ok: true, outcome: 'passed', isFromAws: false, left: [], problems: [] },
    ]);
    const measured = Object.fromEntries((result.rows as Row[]).map((row) => [row.id, row.measured]));
    expect(Object.values(measured)).not.toContain(null);
    expect(measured['deregistration']).not.toBe('0 s');
    expect(measured['sessions']).toMatch(/^(\d{3,}) of \1$/);
    // The audit finds nothing to change, so the template has the recommended settings.
    expect(result.notes.filter((note: string) => note.startsWith('audit'))).toEqual([]);
    const file = readFileSync(result.file, 'utf8');
    expect(file).toMatch(/NOT MEASURED ON AWS.*assumed +measured.*removal +complete/s);
    const evidence = readFileSync(result.evidenceFile, 'utf8');
    expect(`${file}${evidence}`.match(new RegExp(`${PLAN.account}|\\d+\\.\\d+\\.\\d+\\.\\d+`))?.[0]).toBeUndefined();
    expect(evidence.match(/.*"text":"not read: .*/g)).toBeNull();
    const report = ['bin/quorate.js', 'report', result.evidenceFile, '--format', 'markdown'];
    expect(execFileSync(process.execPath, report).toString()).toMatch(/restarted.*replaced/s);
    expect(throttledCalls()).toEqual([]);
    await expectNothingLeft();
  });
});
