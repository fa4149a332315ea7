/** Tests `quorate restart` from the command line through to the real request handlers. */
import { describe, expect, it } from 'vitest';
import { startFunctions } from '../../support/cli/functions.ts';
import { useTranscript } from '../../support/cli/transcript.ts';
import { HEALTHY_THREE, POLICY } from '../../support/core/observations.ts';
import { EVICT, recordOf, setUp } from './fixture.ts';

const { quorate, transcript } = useTranscript();

const RESTART = { ...EVICT, kind: 'restart' } as const;
const STORED = { kind: 'restart', instanceId: 'i-3' } as const;

describe('the command', () => {
  it('is stored once for each request', async () => {
    const { fleet, watched, command, decides, ask } = setUp();
    watched();
    void decides({ ...recordOf('accepted', 'restart begun'), ...STORED }, 1_000);

    expect(await command(RESTART)).toMatchObject({ ok: true, answer: 'accepted' });
    expect(await command(RESTART)).toMatchObject({ ok: true, answer: 'accepted' });
    expect(await command({ ...RESTART, instanceId: 'i-2' })).toMatchObject({
      message: expect.stringContaining('was used for another command'),
    });
    expect(fleet.store.row('api').orders).toMatchObject([STORED]);
    expect(await ask({ kind: 'orders', fleet: 'api' })).toMatchObject({
      report: { orders: [{ kind: 'restart', instanceId: 'i-3' }] },
    });
  });

  it('is refused for an instance outside the group', async () => {
    const { fleet, watched, command } = setUp();
    watched();

    expect(await command({ ...RESTART, instanceId: 'i-9' })).toMatchObject({
      message: expect.stringMatching(/^i-9 is not in the group/),
    });
    expect(fleet.store.row('api').orders).toEqual([]);
  });

  it('is followed through its phases', async () => {
    const order = { id: 'r-1', kind: 'restart', instanceId: 'i-3', by: 'ops', atMs: 1 };
    const report = { fleet: 'api', evictions: [], restarts: [], failover: null, retirement: null, lastTickMs: null };
    const reports = [
      {
        orders: [{ ...order, status: 'accepted', detail: '' }],
        restarts: [{ instanceId: 'i-3', words: 'restarting i-3: waiting for it to stop' }],
      },
      {
        orders: [{ ...order, status: 'refused', detail: 'the restart failed: it did not rejoin' }],
      },
    ];
    await startFunctions(({ event }) => ({
      returns:
        event['kind'] === 'restart'
          ? { ok: true, answer: 'accepted', requestId: 'r-1', message: 'restart begun' }
          : { ok: true, kind: 'orders', report: { ...report, ...reports.shift() } },
    }));

    const ran = await quorate('restart', 'i-3', '--reason', 'why', '--request-id', 'r-1', '--yes');

    expect(ran.exit).toBe(1);
    await expect(transcript()).toMatchFileSnapshot('golden/restart/followed.txt');
  });
});

describe('the dry run', () => {
  it.each([
    ['act', 'i-3', 0],
    ['shadow', 'i-3', 1],
    ['act', 'i-9', 1],
  ] as const)('in mode %s of %s exits with %i', async (mode, instanceId, exit) => {
    const { fleet, watched, ask } = setUp(HEALTHY_THREE, { ...POLICY, mode });
    watched();
    const query = { kind: 'restart', fleet: 'api', instanceId };
    const returns = await ask(query);
    const asked = await startFunctions(() => ({ returns }));

    const ran = await quorate('restart', instanceId, '--dry-run');

    expect(asked.map(({ event }) => event)).toEqual([query]);
    await expect(transcript()).toMatchFileSnapshot(`golden/restart/dry-run-${mode}-${instanceId}.txt`);
    expect([ran.exit, fleet.store.row('api').orders]).toEqual([exit, []]);
  });
});
