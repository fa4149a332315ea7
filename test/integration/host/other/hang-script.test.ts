/** The script of the hang document against real processes. */
import { execFileSync } from 'node:child_process';
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { createHost, createVictim, type Host, type Victim } from '../../../support/host/victim.ts';

const canRun =
  process.platform === 'linux' &&
  ['ss', 'flock', 'setsid'].every((tool) => {
    try {
      execFileSync('sh', ['-c', `command -v ${tool}`]);
      return true;
    } catch {
      return false;
    }
  });

describe.skipIf(!canRun)('the hang script (needs Linux, ss, flock and setsid)', () => {
  let member: Victim;
  let host: Host;

  beforeEach(async () => {
    member = await createVictim();
    host = await createHost(member.port, 'hang-member');
  });

  afterEach(async () => {
    member.process.kill('SIGKILL');
    await member.ended;
    await host.remove();
  });

  /** Returns the process state from /proc. `T` means stopped. */
  const stateOf = async (): Promise<string | undefined> => {
    const stat = await readFile(`/proc/${member.pid}/stat`, 'utf8');
    return stat.slice(stat.lastIndexOf(')') + 2).at(0);
  };

  it('freezes the member, and resumes it automatically', async () => {
    const ran = await host.run({ Seconds: '5' });

    expect(ran).toMatchObject({
      exitCode: 0,
      lastLine: `held still: pid ${member.pid}, for 5 s at most`,
      stderr: '',
    });
    // Poll, because the process stops only once it is scheduled, which takes a while on a busy machine.
    await expect.poll(stateOf, { timeout: 3_000 }).toBe('T');
    await expect.poll(stateOf, { timeout: 20_000 }).not.toBe('T');
    expect(await readdir(join(host.root, 'run/quorate'))).toEqual(['lock', 'rehearsal-lock']);
  });

  it.each([
    ['when it is late', { NotAfter: '1000000000000' }, 11, /^refused: late by \d+ s$/],
    ['what is for another instance', { InstanceId: 'i-0aaaaaaaa' }, 12, /, not i-0aaaaaaaa$/],
    ['more than ten minutes', { Seconds: '601' }, 10, /^refused: Seconds is not between 1 and 600$/],
    ['Seconds=1; touch owned', { Seconds: '1; touch owned' }, 10, /^refused: Seconds/],
    ['Service=--now', { Service: '--now' }, 10, /^refused: Service/],
  ])('refuses %s', async (_, overrides, exitCode, line) => {
    expect(await host.run({ Seconds: '2', ...overrides })).toMatchObject({
      exitCode,
      lastLine: expect.stringMatching(line),
      stderr: '',
    });
    expect(await stateOf()).not.toBe('T');
    expect(await readdir(host.root)).not.toContain('owned');
  });
});
