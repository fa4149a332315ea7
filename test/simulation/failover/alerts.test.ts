/** Alerts for failovers that fail, lose sessions or are reverted from outside. */
import { expect, it } from 'vitest';
import { command, event } from '../stories/faults.ts';
import { play } from '../stories/play.ts';
import { at, type Trouble } from '../world/faults.ts';
import { ALL_CRASH, MUTE_STANDBY, switchover } from './common.ts';

const NOT_FORWARDED = 'api needs you: no listener forwards to the active group';

it('a planned switchover pages nobody and reports no loss', async () => {
  const { messages } = await play(3, {}, [switchover(0)]);
  expect(messages.map(({ kind }) => kind)).toEqual(['notice', 'closing']);
  expect(messages[1]?.text).toContain('Sessions: no session loss expected');
});

it('a failover that fails verification pages, and the closing message says so', async () => {
  const { messages } = await play(6, {}, [MUTE_STANDBY, switchover(0)]);
  expect(messages.map(({ subject }) => subject).slice(1)).toEqual([
    'api needs you: the failover failed',
    'api: recovered, but a failover failed',
  ]);
  expect(messages[2]?.text).toMatch(/^You: .*\nnpx --no-install quorate failover --fleet api --dry-run$/m);
});

it('an automatic rebuild pages, and the closing message says that every session is gone', async () => {
  const { messages } = await play(3, { failover: 'rebuild' }, ALL_CRASH);
  expect(messages.map(({ kind }) => kind)).toEqual(['notice', 'page', 'closing']);
  expect(messages.at(-1)?.subject).toBe('api: recovered, but all sessions were lost');
});

it("an operator's failover that copies no sessions pages for their loss", async () => {
  const { messages } = await play(3, { policy: { sessions: false } }, [command('failover')(0)]);
  expect(messages.map(({ subject }) => subject)).toContain('api needs you: all sessions were lost');
});

it('traffic that weights send to the standby pages, although the active targets stay healthy', async () => {
  const { messages } = await play(2, { calmMs: Infinity }, [
    { at: at(), what: 'listener', side: 'green' },
    event(0, ({ truth }) => truth.balancer.route({ preview: 'blue' })),
  ]);
  expect(messages.map(({ subject }) => subject)).toEqual([NOT_FORWARDED]);
});

it.each<[string, Trouble[]]>([
  ['keeps its instances', []],
  ['is scaled to 0 as well', [event(90, ({ truth }) => truth.groups.green.scale(0, 0, truth.nowMs))]],
])('a listener that is set back after a switchover pages, if the new group %s', async (_, troubles) => {
  const setBack: Trouble = { at: at(90), what: 'listener', side: 'blue' };
  const { messages } = await play(3, { calmMs: Infinity }, [switchover(0), setBack, ...troubles]);
  expect(messages.at(-1)?.subject).toBe(NOT_FORWARDED);
  expect(messages.at(-1)?.text).toContain('the listener forwards to the blue group, but green is active');
});
