/** Two members fail, and a short heartbeat timeout lets the survivor drop them and serve alone (docs/adr/0019). */
import { expect, it } from 'vitest';
import { FAULTS, serviceFault } from '../stories/faults.ts';
import { actionsOf, endingOf, play, secondOf } from '../stories/play.ts';
import { FULL_COPIES, ON_BLUE, TWO_HANG } from './common.ts';

const SOON_DROPPED = { heartbeatMs: 10_000 } as const;
const STARTUP_GRACE_S = 300;
const LAST_COPY_WAIT_S = 60;

it.each([
  ['hang', {}, 'quarantine', LAST_COPY_WAIT_S],
  ['host-gone', FULL_COPIES, 'kill', STARTUP_GRACE_S],
] as const)('after a %s, Quorate pages, waits, and repairs in place', async (fault, copies, remedy, waitS) => {
  const played = await play(8, { ...SOON_DROPPED, ...copies }, [FAULTS[fault](2), FAULTS[fault](3)]);

  const page = played.messages.find(({ kind }) => kind === 'page');
  expect(page?.text).toMatch(/You: check the missing members' hosts.*quorate explain.*#dropped-members/s);
  expect(secondOf(played, remedy)).toBeGreaterThan(waitS);
  expect(actionsOf(played, 'scale')).toEqual([]);
  expect(endingOf(played)).toEqual(ON_BLUE);
});

it('hung members are evicted without the wait if their drop has lost nothing', async () => {
  const played = await play(3, { ...SOON_DROPPED, ...FULL_COPIES }, TWO_HANG);

  expect(secondOf(played, 'kill')).toBeLessThan(LAST_COPY_WAIT_S / 2);
  expect([played.users.destroyedShare, endingOf(played)]).toEqual([0, ON_BLUE]);
});

it('hung processes that an operator kills during the wait rejoin when systemd restarts them', async () => {
  const restarts = [2, 3].map((member) => serviceFault('restart', 0)(member, 30));
  const played = await play(4, SOON_DROPPED, [...TWO_HANG, ...restarts]);

  expect(actionsOf(played, 'quarantine', 'kill', 'replace')).toEqual([]);
  expect(endingOf(played)).toEqual(ON_BLUE);
});
