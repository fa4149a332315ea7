/** The script of the start document, run after the scripts that kill or stop a member. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { hasTool } from '../../../support/host/has-tool.ts';
import { createHost, createVictim, type Host, type Ran, type Victim } from '../../../support/host/victim.ts';

const canRun = process.platform === 'linux' && ['ss', 'flock'].every(hasTool);

describe.skipIf(!canRun)('the start script (needs Linux, ss and flock)', () => {
  let member: Victim;
  let host: Host;

  const setUnitState = async (state: string): Promise<void> =>
    await writeFile(join(host.root, 'properties'), `ActiveState=${state}\n`);

  const end = async (state: string): Promise<void> => {
    member.process.kill('SIGKILL');
    await member.ended;
    await setUnitState(state);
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
    await setUnitState('active');
  });

  afterEach(async () => {
    await end('inactive');
    await host.remove();
  });

  it('starts a service that has failed, despite a mask and the start limit, and only once', async () => {
    await end('failed');
    expect(await start()).toMatchObject({
      exitCode: 0,
      lastLine: 'started member.service, fence 7',
      stderr: '',
    });
    expect((await host.systemctlCalls()).slice(1)).toEqual([
      'unmask --runtime member.service',
      'reset-failed member.service',
      'restart --no-block member.service',
    ]);
    await setUnitState('active');
    expect(await start()).toMatchObject({
      exitCode: 0,
      lastLine: expect.stringMatching(/^already running/),
    });
    expect(await startCount()).toBe(1);
  });

  it('starts a service that the same eviction killed, but not after an operator has stopped it again', async () => {
    expect((await host.run()).exitCode).toBe(0);
    await end('inactive');
    expect((await start()).exitCode).toBe(0);
    expect((await start()).exitCode).toBe(26);
    expect(await startCount()).toBe(1);
  });

  it('starts a service that the same command stopped', async () => {
    await writeFile(join(host.root, 'on-stop'), `kill -INT ${member.pid}`);
    await host.load('stop-member');
    expect((await host.run()).exitCode).toBe(0);
    await end('inactive');
    expect((await start()).exitCode).toBe(0);
    expect(await startCount()).toBe(1);
  });

  it('does not start a service that another eviction killed', async () => {
    await host.run();
    await end('inactive');
    expect((await start('6')).exitCode).toBe(13);
    expect((await start('8')).exitCode).toBe(26);
    expect(await startCount()).toBe(0);
  });

  it.each([
    ['had stopped', async () => await end('inactive')],
    ['was stopping', async () => await setUnitState('deactivating')],
  ])('does not start a service that an operator %s before the kill', async (_, stop) => {
    await stop();
    expect((await host.run()).exitCode).toBe(0);
    await end('inactive');
    expect((await start()).exitCode).toBe(26);
    expect(await startCount()).toBe(0);
  });
});
