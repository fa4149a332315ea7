/** The script of the start document, run after the scripts that kill or stop a member. */
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { hasTool } from '../../../support/host/has-tool.ts';
import {
  CRASHED_UNIT,
  createHost,
  createVictim,
  type Host,
  type Ran,
  STOPPED_UNIT,
  type Victim,
} from '../../../support/host/victim.ts';

const canRun = process.platform === 'linux' && ['ss', 'flock'].every(hasTool);

describe.skipIf(!canRun)('the start script (needs Linux, ss and flock)', () => {
  let member: Victim;
  let host: Host;

  const ACTIVE = 'ActiveState=active\nInactiveExitTimestampMonotonic=10\n';
  const INACTIVE = 'ActiveState=inactive\nInactiveExitTimestampMonotonic=10\n';

  const setUnit = async (properties: string): Promise<void> =>
    await writeFile(join(host.root, 'properties'), properties);

  const end = async (properties: string): Promise<void> => {
    member.process.kill('SIGKILL');
    await member.ended;
    await setUnit(properties);
  };

  const ask = async (): Promise<string> => {
    await host.load('ask-host');
    return (await host.run()).lastLine;
  };

  const start = async (Fence = '7'): Promise<Ran> => {
    await host.load('start-member');
    return await host.run({ Fence });
  };

  const startCount = async (): Promise<number> =>
    (await host.systemctlCalls()).filter((call) => call.startsWith('restart')).length;

  beforeEach(async () => {
    member = await createVictim();
    host = await createHost(member.port);
    await host.setMainPid(member.pid);
    await setUnit(ACTIVE);
  });

  afterEach(async () => {
    await end(INACTIVE);
    await host.remove();
  });

  it('starts a service that has failed, despite a mask and the start limit, and only once', async () => {
    await end(CRASHED_UNIT);
    expect(await start()).toMatchObject({
      exitCode: 0,
      lastLine: 'started member.service, fence 7',
      stderr: '',
    });
    expect((await host.systemctlCalls()).filter((call) => !/^(show|is-)/.test(call))).toEqual([
      'unmask --runtime member.service',
      'reset-failed member.service',
      'restart --no-block member.service',
    ]);
    await setUnit(ACTIVE);
    expect(await start()).toMatchObject({
      exitCode: 0,
      lastLine: expect.stringMatching(/^already running/),
    });
    expect(await startCount()).toBe(1);
  });

  it('starts a service that the same eviction killed, but not after an operator has stopped it again', async () => {
    expect((await host.run()).exitCode).toBe(0);
    await end(INACTIVE);
    expect((await start()).exitCode).toBe(0);
    expect((await start()).exitCode).toBe(26);
    expect(await startCount()).toBe(1);
  });

  it('starts a service that the same command stopped', async () => {
    await writeFile(join(host.root, 'on-stop'), `kill -INT ${member.pid}`);
    await host.load('stop-member');
    expect((await host.run()).exitCode).toBe(0);
    await end(INACTIVE);
    expect((await start()).exitCode).toBe(0);
    expect(await startCount()).toBe(1);
  });

  it('starts a service that an earlier eviction killed, but not one that a later eviction killed', async () => {
    await host.run();
    await end(STOPPED_UNIT);
    expect(await ask()).toBe('inactive own');
    expect((await start('6')).exitCode).toBe(13);
    expect(await startCount()).toBe(0);
    expect((await start('8')).exitCode).toBe(0);
  });

  it('does not start a killed service that an operator has started and stopped since', async () => {
    await host.run();
    await end('ActiveState=inactive\nInactiveExitTimestampMonotonic=30\n');
    expect(await ask()).toBe('inactive');
    expect((await start()).exitCode).toBe(26);
  });

  it('does not start a service that an operator stopped after systemd had refused the stop', async () => {
    await writeFile(join(host.root, 'on-stop'), 'exit 1');
    await host.load('stop-member');
    expect((await host.run()).exitCode).toBe(21);
    await end(INACTIVE);
    expect((await start()).exitCode).toBe(26);
  });

  it('does not start a service that may have been stopped', async () => {
    await end('ActiveState=failed\n');
    expect(await ask()).toBe('inactive unsure');
    expect((await start()).exitCode).toBe(26);
  });

  it('leaves the record of a kill in the form that the previous release reads', async () => {
    await host.run();
    expect(await readFile(join(host.root, 'run/quorate/down'), 'utf8')).toBe('7\n');
  });

  it.each([
    ['had stopped', async () => await end(INACTIVE)],
    ['had stopped by force', async () => await end(STOPPED_UNIT)],
    ['may have stopped', async () => await end('ActiveState=failed\n')],
    ['was stopping', async () => await setUnit('ActiveState=deactivating\n')],
  ])('does not start a service that an operator %s before the kill', async (_, stop) => {
    await stop();
    expect((await host.run()).exitCode).toBe(0);
    await end(INACTIVE);
    expect((await start()).exitCode).toBe(26);
    expect(await startCount()).toBe(0);
  });
});
