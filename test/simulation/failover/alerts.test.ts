/** Alerts for failovers that fail, lose sessions or are reverted from outside. */
import { expect, it } from 'vitest';
import { T0 } from '../../support/core/observations.ts';
import { messagesIn } from '../../support/messages.ts';
import { drive, type Script } from './drive.ts';
import { asks, MINUTE_MS, ordered, strike } from './play.ts';

const toldOf = async (minutes: number, script: Omit<Script, 'untilMs'>) =>
  messagesIn((await drive({ untilMs: T0 + minutes * MINUTE_MS, ...script })).reports);

it('a planned switchover pages nobody and reports no loss', async () => {
  const told = await toldOf(4, { happens: ordered });

  expect(told.map(({ moment }) => moment)).toEqual(['begun', 'over']);
  expect(told[1]?.text).toContain('Data: no session loss expected');
});

it('a failover that fails verification pages, and the closing message says so', async () => {
  const told = await toldOf(6, { happens: ordered, isMute: true });

  expect(told.map(({ subject }) => subject).slice(1)).toEqual([
    'api needs you: the failover failed',
    'api: recovered, but a failover failed',
  ]);
  expect(told[2]?.text).toContain('You: npx --no-install quorate failover --fleet api --dry-run');
});

it('an automatic rebuild pages, and the closing message says that every session is gone', async () => {
  const told = await toldOf(5, { happens: strike(3, 'dead'), policy: { standby: false } });

  expect(told.map(({ moment }) => moment)).toEqual(['begun', 'person', 'over']);
  expect(told.at(-1)?.subject).toBe('api: recovered, but all sessions were lost');
});

it("an operator's failover that copies no sessions pages for their loss", async () => {
  const told = await toldOf(4, {
    policy: { sessions: false },
    happens: (world, store) => world.at(T0 + 30_000, () => asks(world, store, 'failover')),
  });

  expect(told.map(({ subject }) => subject)).toContain('api needs you: all sessions were lost');
});

it('traffic that weights send to the standby pages, although the active targets stay healthy', async () => {
  const told = await toldOf(3, {
    happens: (world) =>
      world.at(T0 + MINUTE_MS, () => {
        world.perform({ kind: 'switch', side: 'green' });
        world.perform({ kind: 'preview', side: 'blue' });
      }),
  });

  expect(told.map(({ subject }) => subject)).toEqual(['api needs you: no listener forwards to the active group']);
});

it.each([
  ['keeps its instances', false],
  ['is scaled to 0 as well', true],
])('a listener that is set back after a switchover pages, if the new group %s', async (_, isEmptied) => {
  const told = await toldOf(6, {
    happens: (world, store) => {
      ordered(world, store);
      world.at(T0 + 4 * MINUTE_MS, () => {
        world.perform({ kind: 'switch', side: 'blue' });
        if (isEmptied) world.perform({ kind: 'scale', side: 'green', min: 0, desired: 0 });
      });
    },
  });

  expect(told.at(-1)?.subject).toBe('api needs you: no listener forwards to the active group');
  expect(told.at(-1)?.text).toContain('the listener forwards to the blue group, but green is active');
});
