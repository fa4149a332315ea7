/** A failed read of the standby group or the routing must not turn a failover into a rebuild. */
import { expect, it } from 'vitest';
import { command } from '../stories/faults.ts';
import { lineOf } from '../stories/line.ts';
import { actionsOf, play, secondOf } from '../stories/play.ts';
import type { Script } from '../world/drive.ts';
import { at, type Trouble } from '../world/faults.ts';
import { DEFAULT_CHECK } from '../world/fleet.ts';
import { NO_QUARANTINES, TWO_HANG } from './common.ts';

const unread = (fromS: number, forS: number): Trouble => ({
  at: at(fromS),
  what: 'routingError',
  lastsMs: forS * 1_000,
});

/** A quarantine would not wait for the read, and would repair the cluster in place. */
const FLEET = { quietFromMs: at(120), policy: NO_QUARANTINES };

it.each<[string, readonly Trouble[]]>([
  ['a command', [unread(0, 10), command('failover')(2)]],
  ['the end of the wait for a last copy', [...TWO_HANG, unread(55, 15)]],
])('a read that fails at %s is retried', async (_, troubles) => {
  const played = await play(1.5, FLEET, troubles);

  expect(actionsOf(played, 'scale', 'kill', 'replace')[0]).toMatch(/^scale green/);
});

it.each<[string, Partial<Script>]>([
  ['in low-cost mode', { ticksRarely: true, startAtMs: at(-310) }],
  ['if AWS confirms the loss late', { healthCheck: { ...DEFAULT_CHECK, unhealthyCount: 4 } }],
])('a read that fails just as the failover is due is retried %s', async (_, fleet) => {
  const script = { ...FLEET, ...fleet, quietFromMs: at(600) };
  const dueS = secondOf(await play(6, script, TWO_HANG), 'scale')!;
  expect(dueS).toBeDefined();

  const played = await play(7, script, [...TWO_HANG, unread(dueS - 5, 10)]);

  expect(actionsOf(played, 'scale', 'kill', 'replace')[0]).toMatch(/^scale green/);
  expect(secondOf(played, 'scale')).toBeGreaterThan(dueS);
});

it('a command is refused if the reads keep failing while the cluster has quorum', async () => {
  const played = await play(1, FLEET, [unread(0, 60), command('failover')(2)]);

  expect(lineOf('', played)).toMatch(/no action .* failover refused/);
});
