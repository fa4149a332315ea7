/** Failover behind routing that cannot send single requests to the new group, or that switches traffic in two steps. */
import { describe, expect, it } from 'vitest';
import type { OperatorCommand } from '../../../src/core/model/observed/commands.ts';
import { T0 } from '../../support/core/observations.ts';
import { drive, type Played, type Script } from './drive.ts';
import { ended } from './messages.ts';
import { rollbackReasons } from './play.ts';
import type { TwoGroups } from './two-groups.ts';

const MINUTE_MS = 60_000;
const MOVE: OperatorCommand = {
  id: 'order-1',
  kind: 'move',
  instanceId: null,
  by: 'ana',
  reason: 'a test',
  atMs: T0 + 30_000,
};

const planned = async (
  story: Partial<Script>,
  happens: (world: TwoGroups) => void = () => undefined,
): Promise<Played> =>
  await drive({
    untilMs: T0 + 15 * MINUTE_MS,
    policy: { verifyBy: 'nodes' },
    ...story,
    happens: (world, store) => {
      world.at(MOVE.atMs, () => store.put('api', { orders: [MOVE] }));
      happens(world);
    },
  });

const kindsOf = ({ world }: Played): ReadonlySet<string> => new Set(world.acts.map(({ act }) => act.kind));

describe('a new group that is verified directly at its members', () => {
  it('gets the traffic when they respond, and no rule is requested', async () => {
    const played = await planned({});
    expect(ended(played)).toEqual({ active: 'green', serving: 3, left: [] });
    expect([...kindsOf(played)].filter((kind) => /preview/i.test(kind))).toEqual([]);
  });

  it('gets no traffic when they respond with errors', async () => {
    const played = await planned({ isMute: true });
    expect(rollbackReasons(played)).toEqual(['only 0 of 3 nodes of the new group pass the application check']);
    expect(kindsOf(played)).not.toContain('switch');
    expect(ended(played)).toEqual({ active: 'blue', serving: 3, left: [] });
  });
});

describe('a switch in two steps', () => {
  const halfway = (world: TwoGroups, then: () => void): void => {
    const look = (): void => {
      if (world.balancer.routing.isHalf === true) then();
      else world.at(world.nowMs + 100, look);
    };
    world.at(T0, look);
  };

  it('resumes after the first step', async () => {
    const played = await planned({ switchesInTwo: true });
    const switches = played.world.acts.filter(({ act }) => act.kind === 'switch');
    expect(switches).toHaveLength(2);
    expect(ended(played)).toEqual({ active: 'green', serving: 3, left: [] });
  });

  it('is reverted when the new group stops responding', async () => {
    const played = await planned({ switchesInTwo: true }, (world) =>
      halfway(world, () => {
        for (const member of world.staying('green')) member.process = 'hung';
      }),
    );
    expect(rollbackReasons(played)).toEqual(['only 0 of 3 nodes of the new group pass the application check']);
    expect(played.world.acts.filter(({ act }) => act.kind === 'switch').at(-1)?.act).toEqual({
      kind: 'switch',
      side: 'blue',
    });
    expect(ended(played)).toEqual({ active: 'blue', serving: 3, left: [] });
  });
});
