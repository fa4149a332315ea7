/** `status`, `status --wait` and `restart`, as an operator runs them against the real controller in a simulated fleet. */
import { describe, expect, it } from 'vitest';
import { FAULTS, failingAction, paused, serviceFault } from '../stories/faults.ts';
import type { Played, Script } from '../world/drive.ts';
import { at } from '../world/faults.ts';
import { SET_UP, UNTIDY } from '../world/fleet.ts';
import { type Operator, operate } from './operator.ts';

const GRACEFUL = { ...SET_UP, stopsGracefully: true } as const;
const WHY = ['--reason', 'a new flag', '--yes'];
const ALL = ['restart', '--all', ...WHY];

const oneLine = (text: string): string => text.replaceAll(/\s+/g, ' ');
const targetsOf = ({ acts }: Pick<Played, 'acts'>, ...kinds: readonly string[]): readonly string[] =>
  acts.flatMap(({ act }) => (kinds.includes(act.kind) && 'target' in act ? [act.target.instanceId] : []));
const destroyed = (played: Played): readonly string[] => targetsOf(played, 'kill', 'fence', 'replace', 'terminate');

/** Runs `happen` once, when the CLI first prints a matching line. */
const when = (operator: Operator, pattern: RegExp, happen: () => void): void => {
  operator.onProgress = (line) => {
    if (!pattern.test(line)) return;
    operator.onProgress = () => {};
    happen();
  };
};

describe('restart --all', () => {
  it('restarts each member once, and the master last', async () => {
    const played = await operate(GRACEFUL, async ({ quorate }) => {
      const preview = await quorate('restart', '--all', '--dry-run');
      const { exit, out, error } = await quorate(...ALL, '--request-id', 'r-1');
      const after = await quorate('status');

      expect([preview.exit, exit, after.exit]).toEqual([0, 0, 0]);
      await expect(
        [preview.out, error, out, after.out, ''].join('\n\n').replaceAll(/by \S+,/g, 'by ops,'),
      ).toMatchFileSnapshot('golden/restart-all.txt');
    });

    expect(targetsOf(played, 'stop')).toEqual(['i-2', 'i-3', 'i-1']);
    expect([destroyed(played), played.wrongs, played.breaches, played.users.lostShare]).toEqual([[], [], [], 0]);
  });

  it.each<readonly [string, Partial<Script>]>([
    ['one backup, no graceful shutdown and a slow resync', { resyncMs: 45_000 }],
    ['a slow application and the default health check', UNTIDY],
    ['two members', { nodes: 2 }],
    ['more members than the rate limit allows kills', { nodes: 5 }],
    ['no entry counts', { hidesEntryCounts: true }],
  ])('loses no session with %s', async (_, fleet) => {
    const size = fleet.nodes ?? 3;
    // The second round shows that a member's restart within the hour is no obstacle.
    const rounds = size === 3 ? 1 : 2;
    const played = await operate(fleet, async ({ quorate }) => {
      for (let round = 0; round < rounds; round += 1) {
        const { out } = await quorate(...ALL, '--json');
        expect(JSON.parse(out)).toMatchObject({
          message: expect.stringMatching(/^restarted/),
          ok: true,
          answer: 'done',
          restarted: { length: size },
          remaining: [],
        });
      }
    });

    expect(targetsOf(played, 'stop')).toHaveLength(rounds * size);
    expect([destroyed(played), played.wrongs, played.users.lostShare]).toEqual([[], [], 0]);
  });

  it('restarts no member while the counts leave open whether every entry has a backup', async () => {
    const played = await operate({ ...GRACEFUL, hasRaisedBackups: true }, async ({ quorate }) => {
      const { out } = await quorate(...ALL, '--json');

      expect(JSON.parse(out)).toMatchObject({ ok: false, message: expect.stringContaining('the map sessions lacks') });
    });

    expect(targetsOf(played, 'stop')).toEqual([]);
  });

  it('stops at a member that does not start again', async () => {
    const played = await operate({}, async ({ quorate, stage, sleep }) => {
      stage.inject(failingAction('start'));
      const { exit, out } = await quorate(...ALL, '--json');
      await sleep(300_000);

      expect(exit).toBe(1);
      expect(JSON.parse(out)).toMatchObject({
        why: 'refused',
        message: expect.stringMatching(/^i-2: the restart failed/),
        restarted: [],
        remaining: ['i-2', 'i-3', 'i-1'],
      });
    });

    expect(targetsOf(played, 'stop')).toEqual(['i-2']);
  });

  it('stops when a restarted member fails, although Quorate then replaces it', async () => {
    const played = await operate({}, async (operator) => {
      when(operator, /i-2 has been healthy for only/, () => operator.stage.inject(FAULTS.hang(2)));
      const { exit, error } = await operator.quorate(...ALL);
      await operator.sleep(300_000);

      expect([exit, oneLine(error)]).toEqual([1, expect.stringContaining('refused: i-2 has failed after its restart')]);
    });

    expect(targetsOf(played, 'stop')).toEqual(['i-2']);
  });

  it('does not kill a member that fails just as its turn comes', async () => {
    const played = await operate({ profile: 'careful' }, async (operator) => {
      operator.intercept = async ({ event }, answer) => {
        if (event['kind'] === 'restart') {
          operator.stage.inject(FAULTS.hang(2));
          await operator.sleep(5_000);
        }
        return await answer();
      };
      const { exit, error } = await operator.quorate(...ALL);

      expect([exit, oneLine(error)]).toEqual([1, expect.stringContaining('i-2 is not healthy')]);
    });

    expect([...targetsOf(played, 'stop'), ...destroyed(played)]).toEqual([]);
  });

  it('waits out a block that will pass', async () => {
    const played = await operate({ policy: { stableAfterMs: 25_000 } }, async ({ quorate }) => {
      const { exit, error } = await quorate(...ALL);

      expect([exit, oneLine(error)]).toEqual([0, expect.stringContaining('This passes by itself')]);
    });

    expect(targetsOf(played, 'stop')).toEqual(['i-2', 'i-3', 'i-1']);
  });

  it('can be interrupted, and continued with its request id', async () => {
    const played = await operate(GRACEFUL, async (operator) => {
      when(operator, /i-3: waiting for it to stop/, operator.interrupt);
      const first = await operator.quorate(...ALL, '--request-id', 'r-1');
      await operator.sleep(300_000);

      expect([first.exit, first.error]).toEqual([3, expect.stringContaining('--request-id r-1')]);
      expect(targetsOf(operator.stage, 'start')).toEqual(['i-2', 'i-3']);
      expect((await operator.quorate('status')).exit).toBe(0);
      expect((await operator.quorate(...ALL, '--request-id', 'r-1')).exit).toBe(0);
    });

    expect(targetsOf(played, 'stop')).toEqual(['i-2', 'i-3', 'i-1']);
  });

  it.each<readonly [string, Partial<Script>, (operator: Operator) => void]>([
    ['some map entries have no backup', { backupCount: 0 }, () => {}],
    ['in shadow mode', { policy: { mode: 'shadow' } }, () => {}],
    ['paused by ops', {}, ({ stage }) => stage.inject(paused(0, 600))],
    ['i-1 is kept', {}, ({ stage }) => stage.inject({ at: at(), what: 'kept', nodes: [0], lastsMs: 600_000 })],
  ])('begins nothing: %s', async (words, fleet, arrange) => {
    const played = await operate(fleet, async (operator) => {
      arrange(operator);
      await operator.sleep(30_000);
      const { exit, error } = await operator.quorate(...ALL);

      expect([exit, oneLine(error)]).toEqual([1, expect.stringContaining(words)]);
    });

    expect(played.state?.orders).toEqual([]);
  });
});

describe('a second restart', () => {
  it('is refused for now, without an override, and accepted after status --wait', async () => {
    await operate({ ...UNTIDY, resyncMs: 200_000 }, async ({ quorate }) => {
      const first = await quorate('restart', 'i-2', ...WHY);
      const second = await quorate('restart', 'i-3', ...WHY);
      const others = [
        await quorate('status'),
        await quorate('restart', 'i-3', '--dry-run'),
        await quorate('explain'),
        await quorate('plan'),
      ];

      expect([first.exit, second.exit]).toEqual([0, 1]);
      expect(oneLine(second.error)).toMatch(
        /until backups are in sync\. This passes by itself.* quorate status --wait/,
      );
      expect(oneLine(others[0]!.out)).toMatch(/backups not confirmed in sync.*This passes by itself/);
      for (const { out, error } of [second, ...others]) expect(`${out}${error}`).not.toContain('quorate evict');
      expect((await quorate('evict', 'i-3', '--dry-run')).out).toContain('would be accepted');
      expect((await quorate('status', '--wait')).exit).toBe(0);
      expect((await quorate('restart', 'i-3', ...WHY)).exit).toBe(0);
    });
  });
});

describe('status --wait', () => {
  it('does not trust what was stored before a member was restarted by hand', async () => {
    const played = await operate({ resyncMs: 40_000 }, async ({ quorate, stage }) => {
      for (const member of [1, 2, 3]) {
        stage.inject(serviceFault('restart', 0)(member));
        const beganAtMs = stage.truth.nowMs;
        const { exit, out } = await quorate('status', '--wait');

        expect([exit, oneLine(out)]).toEqual([
          0,
          expect.stringMatching(/^api Safe to take a member away: .* 2 copies$/),
        ]);
        expect(stage.truth.nowMs - beganAtMs).toBeGreaterThan(40_000);
      }
    });

    expect(played.users.lostShare).toBe(0);
  });

  it.each<readonly [number, string, Partial<Script>]>([
    [0, 'one backup is assumed', { policy: { mode: 'shadow' } }],
    [0, 'backups are in sync', { ticksRarely: true }],
    [1, 'some map entries have no backup', { backupCount: 0 }],
    [1, 'a single member has no backups', { nodes: 1 }],
    [3, 'the members do not report whether their backups are in sync', { reportsBackups: false }],
    [3, 'the map sessions lacks', { backupCount: 1, hasRaisedBackups: true }],
  ])('exits with %i: %s', async (expected, words, fleet) => {
    await operate(fleet, async ({ quorate }) => {
      const { exit, out } = await quorate('status', '--wait', '--json');

      expect([exit, JSON.parse(out).readiness.because]).toEqual([expected, expect.stringContaining(words)]);
    });
  });

  it('exits with 1 if a member still fails when the time is up', async () => {
    await operate({ policy: { mode: 'shadow' } }, async ({ quorate, stage }) => {
      stage.inject(FAULTS.hang(2));

      expect(await quorate('status', '--wait', '1m')).toMatchObject({
        exit: 1,
        out: expect.stringContaining('Not safe'),
      });
    });
  });

  it('exits with 3 if no prober sees the cluster', async () => {
    await operate({}, async ({ quorate, stage }) => {
      stage.inject({ at: at(), what: 'inventoryError', lastsMs: 600_000 });

      expect((await quorate('status', '--wait', '2m')).exit).toBe(3);
    });
  });
});

describe('status', () => {
  it('states how long shadow mode has watched, without the time in which it saw nothing', async () => {
    await operate({ policy: { mode: 'shadow' } }, async ({ quorate, sleep, stage }) => {
      const watchedMs = async (): Promise<number> =>
        JSON.parse((await quorate('status', '--json')).out).shadow.watchedMs;
      await sleep(18_000);
      expect((await quorate('status')).out).toMatch(/^shadow +watched for 41 s; it would have evicted no member$/m);

      const beforeMs = await watchedMs();
      stage.inject({ at: at(), what: 'inventoryError', lastsMs: 600_000 });
      await sleep(600_000);
      expect((await watchedMs()) - beforeMs).toBeLessThan(60_000);
    });
  });

  it('shows zones, and no internal names', async () => {
    await operate({ ...GRACEFUL, readsMetrics: true }, async ({ quorate, sleep, stage }) => {
      await sleep(300_000);
      const [healthy, verbose] = [await quorate('status'), await quorate('status', '--verbose')];
      stage.inject(FAULTS.hang(2));
      await sleep(6_000);
      const incident = await quorate('status');
      const text = [healthy, verbose, incident].map(({ out }) => `${out}\n`).join('\n----\n');

      await expect(text).toMatchFileSnapshot('golden/status.txt');
      expect(text).not.toMatch(/\b(nodes?|order|lease|invocation-\d+)\b/);
    });
  });
});
