/** Tests the expiry of a fence that is never lifted, because the SSM agent is dead or the controller is gone. */
import { mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import {
  ADDRESS,
  createFenceBench,
  type FenceBench,
  INSTANCE,
  inMs,
  missingForBench,
  POLL_OPTIONS,
} from './fixture.ts';

describe.skipIf(missingForBench() !== '')('a fence expires', () => {
  let bench: FenceBench;
  beforeAll(async () => {
    bench = await createFenceBench();
  });
  afterEach(async () => await bench.reset());
  afterAll(() => bench.close());

  it('on time, and the member reconnects', async () => {
    await bench.member('peer');
    const { words } = await bench.member('core', ADDRESS.peer);
    await bench.order({ Until: inMs(3_000) });
    expect(await bench.traces()).not.toBe('');
    await expect.poll(() => bench.traces(), POLL_OPTIONS).toBe('');
    await expect.poll(() => words.at(-1), POLL_OPTIONS).toBe('connected');
    const records = (): readonly string[] => readdirSync(join(bench.root, 'run/quorate/fences'));
    await expect.poll(records, POLL_OPTIONS).not.toContain(INSTANCE.peer);
  });

  it('even when the agent and all its child processes are killed mid-run', async () => {
    await bench.member('peer');
    await bench.member('core', ADDRESS.peer);
    const ending = new AbortController();
    const ran = bench.order(
      { Until: inMs(5_000) },
      // This `timeout` stub makes the script hang while it verifies the fence, but not during its earlier systemd
      // query.
      { tools: { timeout: '[ "$2" = systemctl ] || sleep 60; exit 1' }, signal: ending.signal },
    );
    await expect.poll(() => bench.traces(), POLL_OPTIONS).not.toBe('');
    ending.abort();
    await expect(ran).rejects.toThrow('given up');
    await expect.poll(() => bench.traces(), POLL_OPTIONS).toBe('');
  });

  it('after ten minutes, even if longer was requested', async () => {
    const beforeMs = Date.now();
    const { lastLine } = await bench.order({ Until: inMs(86_400_000) });
    const until = Date.parse(/until (\S+),/.exec(lastLine)?.[1] ?? '');
    expect(until).toBeGreaterThan(beforeMs + 590_000);
    expect(until).toBeLessThan(Date.now() + 601_000);
  });

  it('later when it is renewed, and no sooner when an older command arrives late', async () => {
    await bench.order({ Until: inMs(2_000) });
    expect((await bench.order({ Until: inMs(12_000) })).lastLine).toMatch(/^still fenced/);
    await bench.order({ Until: inMs(1_000) });
    await sleep(4_000);
    expect(await bench.traces()).not.toBe('');
    await expect.poll(() => bench.traces(), POLL_OPTIONS).toBe('');
  });

  it('through a systemd timer where systemd is available', async () => {
    mkdirSync(join(bench.root, 'run/systemd/system'), { recursive: true });
    const log = join(bench.root, 'timer');
    const tools = { 'systemd-run': `printf '%s\\n' "$@" >"$QUORATE_ROOT/timer"` };
    await bench.order({ Until: inMs(4_000) }, { tools });
    const [quiet, unit, name, active, seconds, ...rest] = readFileSync(log, 'utf8').split('\n');
    expect([quiet, unit, active]).toEqual(['--quiet', '--unit', '--on-active']);
    expect(name).toMatch(new RegExp(`^quorate-fence-${INSTANCE.peer}-\\d+$`));
    expect(seconds).toMatch(/^[1-4]s$/);
    expect(rest.slice(0, 3)).toEqual(['--timer-property', 'AccuracySec=1s', '/bin/bash']);
    // No background process waits for the expiry: only the timer's script removes the fence.
    expect(readdirSync(join(bench.root, 'run/quorate/fences'))).not.toContain(`${INSTANCE.peer}.waits`);
    const ended = await bench.on('core', `env -i /bin/bash ${rest[3]}`);
    expect(ended).toMatchObject({ exitCode: 0, stdout: '', stderr: '' });
    expect(await bench.traces()).toBe('');
  });

  it('through a background process when systemd rejects the timer', async () => {
    mkdirSync(join(bench.root, 'run/systemd/system'), { recursive: true });
    await bench.order({ Until: inMs(3_000) }, { tools: { 'systemd-run': 'exit 1' } });
    expect(await bench.traces()).not.toBe('');
    await expect.poll(() => bench.traces(), POLL_OPTIONS).toBe('');
  });
});
