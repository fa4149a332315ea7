/** Runs the drill's command line against a stage of stubs, over its real socket. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import type { AppName } from '../../apps/apps.ts';
import type { Mail } from '../../aws/eventbridge/state-machines.ts';
import type { Posted } from '../../aws/eventbridge/webhooks.ts';
import { readLabOptions, runOptionsOf } from '../../cli/options.ts';
import { drillProgram } from '../../drill/commands.ts';
import { startDrill } from '../../drill/drill.ts';
import { connectDrill, serveDrill } from '../../drill/socket.ts';
import { countUsers } from '../../drill/users.ts';
import type { Stage } from '../../run/stage/stage.ts';
import type { Call } from '../../traffic/clients/call.ts';

const INSTANCES = ['a', 'b', 'c'].map((zone, n) => ({
  id: `i-${n}f`,
  zone,
  address: `10.77.${n}.4`,
  state: 'running',
}));
const ADDRESSES = INSTANCES.map(({ address }) => address);

const open = async (app?: AppName) => {
  const done: string[] = [];
  const [mails, posted]: [Mail[], Posted[]] = [[], []];
  const record = (name: string) => async (id?: unknown) => void done.push(`${name} ${String(id)}`);
  const lists = new Map<string, readonly string[] | null>(ADDRESSES.map((address) => [address, ADDRESSES]));
  const stage = {
    host: 'unit',
    world: { securityGroups: { nodes: 'sg-1' } },
    region: { mails, posted, clients: {}, instances: { all: () => INSTANCES } },
    truth: { lists: () => lists, cluster: () => ADDRESSES },
    clients: { logIn: async () => {}, begin: () => done.push('traffic') },
    faults: {
      ...Object.fromEntries(['hang', 'pause', 'unpause', 'resume'].map((name) => [name, record(name)])),
      killProcess: async () => await Promise.reject(new Error('exit code 1')),
    },
  } as unknown as Stage;
  const folder = mkdtempSync(join(tmpdir(), 'drill-'));
  const socket = join(folder, 'drill');
  const server = await serveDrill(socket, startDrill(stage, countUsers(), app));
  onTestFinished(() => {
    server.close();
    rmSync(folder, { recursive: true, force: true });
  });
  const drill = async (line: string): Promise<string> => {
    const printed: string[] = [];
    const program = drillProgram(connectDrill(socket, 'no lab'), (text) => printed.push(text));
    await program.parseAsync(line.split(' '), { from: 'user' });
    return printed.join('\n').replaceAll(/\d\d:\d\d:\d\d +/g, '');
  };
  return { drill, done, mails, posted, lists, server };
};

describe('a drill', () => {
  it('injects a fault into each named member once, and logs it', async () => {
    const { drill, done } = await open();

    await drill('hang a i-1 10.77.0.4');

    expect(done).toEqual(['hang i-0f', 'hang i-1f']);
    expect(await drill('log')).toMatch(/^drill +hang: i-0f \(zone a\)\n +hang: i-1f \(zone b\)$/);
    expect(await drill('inbox')).toBe('Nothing has arrived.');
  });

  it('ends a pause after the given time', async () => {
    const { drill, done } = await open();

    await drill('pause c --for 0.05');

    await expect.poll(() => done, { timeout: 10_000 }).toEqual(['pause i-2f', 'unpause i-2f', 'resume i-2f']);
  });

  it.each<[string, RegExp, AppName?]>([
    ['hang a d', /"d" names no running instance.*i-0f \(zone a\)/],
    ['hang i-', /"i-" names several instances/],
    ['block a', /--app cas does not support block/, 'cas'],
    ['crash a', /crash failed on i-0f .*exit code 1/],
  ])('explains why %s does nothing', async (...[line, reason, app]) => {
    const { drill, done } = await open(app);

    await expect(drill(line)).rejects.toThrow(reason);
    expect(done).toEqual([]);
  });

  it('shows a member that does not respond, and does not wait to hang it', { timeout: 15_000 }, async () => {
    const { drill, done, lists } = await open();
    lists.set('10.77.1.4', null);

    expect(await drill('status')).toMatch(/i-0f .* master of 3\n.*i-1f .* no response\n.*i-2f .* member of 3/);
    await expect(drill('hang a b')).rejects.toThrow('no fault was injected: i-1f (zone b) does not respond');
    expect(done).toEqual([]);
  });

  it('starts the traffic only once', async () => {
    const { drill, done } = await open();

    expect(await drill('traffic')).toContain('30 users have logged in');
    await expect(drill('traffic')).rejects.toThrow('already running');
    expect(done).toEqual(['traffic']);
  });

  it('prints each email and page once, as it arrives', async () => {
    const { drill, mails, posted } = await open();
    const payload = { summary: 'quorum lost', custom_details: { text: 'You: decide' } };
    const body = JSON.stringify({ event_action: 'trigger', dedup_key: 'api/1', payload });

    const following = drill('inbox --follow 2');
    mails.push({ subject: 'api: evicting', text: 'You: nothing to do', atMs: Date.now(), moment: 'begun' });
    posted.push({ url: 'https://events.pagerduty.com/v2/enqueue', headers: {}, body });

    expect((await following).split(/\n */)).toEqual([
      'email    api: evicting',
      'You: nothing to do',
      'page     trigger api/1',
      'quorum lost',
      'You: decide',
    ]);
    expect(await drill('inbox --since 1')).toBe('Nothing has arrived.');
  });

  it('says so when no lab runs', async () => {
    const { drill, server } = await open();
    server.close();

    await expect(drill('status')).rejects.toThrow('no lab');
  });
});

describe("a drill's users", () => {
  const call = (startMs: number, kind: Call['kind'], result: Call['result']): Call => ({
    startMs,
    kind,
    result,
    failed: result !== 200,
    user: 1,
    durationMs: 1,
    servedBy: null,
  });

  it('count one logout for all requests of a lost session, and none for a timeout', () => {
    const users = countUsers();

    users.add([call(0, 'login', 200), call(1, 'read', 'timeout'), call(2, 'read', 401), call(3, 'write', 401)]);
    users.add([call(5, 'login', 200), call(4, 'read', 401)]);

    expect(users.total()).toBe('4 of 6 requests failed; users logged out: 1');
  });

  it('are news while requests fail, and once afterwards', () => {
    const users = countUsers();

    const news = [200, 503, 200, 200].map((status, atMs) => {
      users.add([call(atMs, 'read', status)]);
      return users.takeNews()?.split(' requests')[0] ?? null;
    });

    expect(news).toEqual([null, '1 of 1', '0 of 1', null]);
  });
});

describe('the options of cloud', () => {
  it('shape the fleet as in a scenario', () => {
    const fleetOf = (...flags: string[]) => runOptionsOf('cloud', readLabOptions(['cloud', ...flags]), 0);

    expect(fleetOf()).toMatchObject({ controller: 'on', heartbeatS: 300 });
    expect(fleetOf('--app', 'spring', '--recommended')).toMatchObject({ app: 'spring', heartbeatS: 60 });
  });

  it.each([
    ['--profile fast', '--profile'],
    ['--empty --app spring', '--app'],
  ])('are refused if they would have no effect: %s', (flags, refused) => {
    const error = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
    const exit = vi.spyOn(process, 'exit').mockImplementation((code) => {
      throw new Error(`exit ${code}`);
    });
    onTestFinished(() => {
      for (const spy of [error, exit]) spy.mockRestore();
    });

    expect(() => readLabOptions(['cloud', ...flags.split(' ')])).toThrow('exit 2');
    expect(error).toHaveBeenCalledWith(`error: this cloud cannot use ${refused}\n`);
  });
});
