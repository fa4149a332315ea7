/** Two members fail, and a short heartbeat timeout lets the survivor drop them and serve alone (docs/adr/0019). */
import { expect, it } from 'vitest';
import { FAULTS, serviceFault } from '../stories/faults.ts';
import { actionsOf, endingOf, play, secondOf } from '../stories/play.ts';
import { ON_BLUE, TWO_HANG } from './common.ts';

const SOON_DROPPED = { heartbeatMs: 10_000, backupCount: 2 } as const;
const STARTUP_GRACE_S = 300;

it.each(['hang', 'host-gone'] as const)('after a %s, Quorate pages, waits, and repairs in place', async (fault) => {
  const played = await play(8, SOON_DROPPED, [FAULTS[fault](2), FAULTS[fault](3)]);

  const page = played.messages.find(({ kind }) => kind === 'page');
  expect(page?.text).toMatch(/You: check the missing members' hosts.*quorate explain.*#dropped-members/s);
  expect(secondOf(played, 'kill')).toBeGreaterThan(STARTUP_GRACE_S);
  expect(actionsOf(played, 'scale')).toEqual([]);
  expect(endingOf(played)).toEqual(ON_BLUE);
});

it('hung processes that an operator kills, as the runbook says, rejoin when systemd restarts them', async () => {
  const restarts = [2, 3].map((member) => serviceFault('restart', 0)(member, 60));
  const played = await play(4, SOON_DROPPED, [...TWO_HANG, ...restarts]);

  expect(actionsOf(played, 'kill', 'replace')).toEqual([]);
  expect(endingOf(played)).toEqual(ON_BLUE);
});
