/** What a handover, a fence and a spare wait for, when something else holds the fleet up. */
import { describe, expect, it } from 'vitest';
import type { Script } from '../world/drive.ts';
import { at, type Trouble } from '../world/faults.ts';
import { DEFAULT_CHECK, PRODUCTION } from '../world/fleet.ts';
import { afterAction, command, event, failingAction, paused, processFault, putInStandby } from './faults.ts';
import { actionsOf, play } from './play.ts';

const DEFAULTS: Partial<Script> = {
  ...PRODUCTION,
  heartbeatMs: 60_000,
  healthCheck: DEFAULT_CHECK,
  failover: 'tell',
  policy: { restart: true },
};

it.each([
  ['one is in Standby', putInStandby(2, -10)],
  ['no deregistration is answered', failingAction('deregister', 'lost')],
])('a handover stops one of two members with a Spot notice, although %s', async (_, trouble) => {
  const played = await play(2.3, DEFAULTS, [trouble, { at: at(), what: 'spot', nodes: [1, 2] }]);
  expect([actionsOf(played, 'stop'), played.users.destroyedShare]).toEqual([['stop i-2'], 0]);
});

it.each<[string, readonly Trouble[]]>([
  ['Quorate is paused', [paused(1, 600)]],
  [
    'the probers are blind',
    (['probe-a', 'probe-b'] as const).map((observer) => ({ at: at(1), what: 'blind', observer, lastsMs: 600_000 })),
  ],
])('a fence keeps its process out while %s', async (_, troubles) => {
  const { truth } = await play(2, { ...DEFAULTS, policy: { restart: true, fenceMs: 60_000 } }, [
    { at: at(-5), what: 'agentDown', nodes: [1], lastsMs: Infinity },
    processFault({ kind: 'pause', lastsMs: 40_000 })(2),
    afterAction('fence', ...troubles),
  ]);
  expect([truth.nodes[1]?.process, truth.groups.blue.data.merges]).toEqual(['island', []]);
});

describe('a spare may boot', () => {
  const replace = command('replace')(0, 2);
  const ENDS = ['kill', 'stop', 'exitStandby', 'terminate'] as const;

  it('for the startup grace, although earlier boots were quick', async () => {
    const quickBoots = event(-10, ({ store }) => {
      const state = store.row('api').state!;
      const blue = { ...state.sides.blue, boots: Array(5).fill(40_000) };
      store.put('api', { state: { ...state, sides: { ...state.sides, blue } }, lease: null });
    });
    expect(actionsOf(await play(2.6, { ...PRODUCTION, graceMs: 0 }, [quickBoots, replace]), ...ENDS)).toEqual([
      'stop i-2',
    ]);
  });

  it('for a startup grace that is longer than `spareDeadline`', async () => {
    const policy = { startupGraceMs: 900_000, suspectTickEveryMs: 2_500 };
    expect(actionsOf(await play(12.5, { ...PRODUCTION, bootMs: 660_000, policy }, [replace]), ...ENDS)).toEqual([
      'stop i-2',
    ]);
  });
});
