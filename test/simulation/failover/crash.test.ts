/**
 * Crashes the controller during a failover, after each call that changes AWS, a host or the stored state. The next
 * invocation resumes from the stored state, and the result must be the same as without a crash.
 * Two kinds of crash are skipped, because they are equivalent to a crash after the previous call: a crash before a
 * call, and a crash after a call that changed only stored timestamps and counters.
 */
import { describe, expect, it } from 'vitest';
import type { OperatorCommand } from '../../../src/core/model/observed/commands.ts';
import { T0 } from '../../support/core/observations.ts';
import { drive, type Played, type Script } from './drive.ts';
import { ended } from './messages.ts';
import { asks, onceIn } from './play.ts';

const MINUTE_MS = 60_000;
const FAULT_MS = T0 + 30_000;

const harmed =
  (count: number, process: 'hung' | 'dead'): Script['happens'] =>
  (world) => {
    world.at(FAULT_MS, () => {
      for (const member of world.staying('blue').slice(-count)) member.process = process;
    });
  };

const moved: Script['happens'] = (world, store) => {
  world.at(FAULT_MS, () => {
    const order: OperatorCommand = {
      id: 'order-1',
      kind: 'move',
      instanceId: null,
      by: 'ana',
      reason: 'a test',
      atMs: FAULT_MS,
    };
    store.put('api', { orders: [order] });
  });
};

const movedBack: Script['happens'] = (world, store) => {
  moved(world, store);
  onceIn('drain', { world, store }, () => {
    asks(world, store, 'abort');
  });
};

const STORIES: readonly (readonly [string, Partial<Script>, 'blue' | 'green'])[] = [
  ['two of three hang', { happens: harmed(2, 'hung') }, 'green'],
  [
    'two of three hang, and are killed only after the first copy',
    { happens: harmed(2, 'hung'), policy: { prefer: 'data' } },
    'green',
  ],
  ['all die', { happens: harmed(3, 'dead') }, 'green'],
  [
    'all die, and there is a vault',
    { happens: harmed(3, 'dead'), policy: { vault: { everyMs: 60_000, maxAgeMs: 600_000 } } },
    'green',
  ],
  ['all die, without a standby', { happens: harmed(3, 'dead'), policy: { standby: false } }, 'blue'],
  ['a planned move', { happens: moved }, 'green'],
  ['a move back', { happens: movedBack, policy: { drainMs: 40_000 } }, 'blue'],
  ['users are led in two steps', { happens: moved, switchesInTwo: true, policy: { verifyBy: 'nodes' } }, 'green'],
  ['an undone move', { happens: moved, cannotForm: true, policy: { startupGraceMs: 40_000 } }, 'blue'],
];

const play = async (story: Partial<Script>) =>
  await drive({ untilMs: T0 + 15 * MINUTE_MS, isBrief: true, happens: () => undefined, ...story });

/**
 * The result of a failover, including the number of members killed. Kills matter because a hung member that keeps
 * running prevents its peers from promoting their backups, so its sessions are not copied.
 */
const outcomeOf = (played: Played) => {
  const kills = played.world.acts.flatMap(({ act }) => (act.kind === 'kill' ? [act.target] : []));
  return { ...ended(played), killed: new Set(kills.map(({ instanceId }) => instanceId)).size };
};

describe.each(STORIES)('a controller that dies at every step: %s', (_name, story, active) => {
  it('before the first call, and after each one that changes something', async () => {
    const played = await play(story);
    const whole = outcomeOf(played);
    expect(whole).toMatchObject({ active, serving: 3, left: [] });
    const after = played.moments.flatMap((moment, n) =>
      moment === played.moments[n - 1] ? [] : [{ call: n + 1, when: 'after' as const }],
    );
    expect(after.length).toBeGreaterThan(5);
    const wrong: unknown[] = [];
    for (const diesAt of [{ call: 1, when: 'before' as const }, ...after]) {
      const end = outcomeOf(await play({ ...story, diesAt }));
      if (JSON.stringify(end) !== JSON.stringify(whole)) wrong.push({ ...diesAt, ...end });
    }
    expect(wrong).toEqual([]);
  });
});

it('copies the sessions although a crash is followed by one refused request', async () => {
  for (const call of [29, 32]) {
    const diesAt = { call, when: 'before' } as const;
    const script = { carriesRefused: 1, diesAt, happens: harmed(2, 'hung') };
    const played = await drive({ ...script, untilMs: T0 + 5 * MINUTE_MS, isBrief: true });
    expect(ended(played)).toEqual({ active: 'green', serving: 3, left: [] });
  }
});
