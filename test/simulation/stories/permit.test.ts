/**
 * Assertions on the stories about harmful actions. Unlike the golden files in pinned/, these assertions do not depend
 * on exact times.
 */
import { describe, expect, it } from 'vitest';
import { activeGroupState, INITIAL_STATE } from '../../../src/core/model/state.ts';
import { POLICY, T0 } from '../../support/core/observations.ts';
import { drive, type Played } from '../world/drive.ts';
import { SINGLES } from './combinations.ts';
import { NAMED } from './named.ts';
import { actionsOf } from './play.ts';

const play = async (name: string): Promise<Played> =>
  await drive([...NAMED, ...SINGLES].find((each) => each.name === name)!.script);

const destroyed = ({ acts }: Played): readonly string[] => [
  ...new Set(
    acts.flatMap(({ act }) => {
      if (act.kind === 'scale') return act.desired === 0 ? [act.side] : [];
      const isDestructive = ['kill', 'fence', 'replace', 'terminate'].includes(act.kind);
      return isDestructive && 'target' in act ? [act.target.instanceId] : [];
    }),
  ),
];
const pages = ({ messages }: Played): string =>
  messages.flatMap(({ kind, subject }) => (kind === 'page' ? subject : [])).join('\n');

it('retire is refused, with the reason, while the listener forwards to the old group', async () => {
  const played = await play('retire after the listener was put back');
  expect(destroyed(played)).toEqual([]);
  expect(played.state?.orders).toMatchObject([
    { status: 'refused', detail: expect.stringContaining('routes the traffic to the blue group') },
  ]);
});

it('a retained record of the active group is dropped, and retire is refused', async () => {
  const retained = { side: 'blue', sinceMs: T0 - 3_600_000, processes: [], untilMs: 0 } as const;
  const { script } = NAMED.find(({ name }) => name === 'retire without a retained group')!;
  const played = await drive({ ...script, state: { ...INITIAL_STATE, retained } });
  expect([destroyed(played), played.state?.retained]).toEqual([[], undefined]);
  expect(played.state?.orders).toMatchObject([{ status: 'refused' }]);
});

describe('members that respond late are not treated as silent', () => {
  it.each(['all starved, rebuild', 'all starved, rebuild, ELB checks', 'all run 0.6 s of each 6 s'])(
    '%s: nothing is destroyed, and a page reports a stalled cluster',
    async (name) => {
      const played = await play(name);
      expect([destroyed(played), played.users.lostShare]).toEqual([[], 0]);
      expect(pages(played)).toContain('stalled');
    },
  );

  it('a cluster that keeps responding late fails over like a stalled one, and its group is retained', async () => {
    const played = await play('all starved for good, standby');
    const switched = played.acts.find(({ act }) => act.kind === 'switch');
    expect(switched?.atMs).toBeGreaterThan(T0 + POLICY.stallFailoverMs);
    expect([destroyed(played), played.state?.retained?.side]).toEqual([[], 'blue']);
  });

  it('one member that responds late among healthy peers is evicted', async () => {
    expect(destroyed(await play('one starved among healthy peers'))).toEqual(['i-2']);
  });

  it('three members out of Metaspace are rebuilt, although no host reports it', async () => {
    const played = await play('all out of Metaspace, rebuild');
    expect(destroyed(played)).toEqual(['i-1', 'i-2', 'i-3']);
    expect(activeGroupState(played.state!).cluster).toBe('Quorate');
  });
});

it.each([
  'stopped while the master hangs',
  'starting while the master hangs',
  'starting while the master of three hangs, rebuild',
])('%s: only the master is quarantined, and nothing is destroyed', async (name) => {
  const played = await play(name);
  expect(new Set(actionsOf(played, 'quarantine', 'enterStandby'))).toEqual(
    new Set(['quarantine i-1', 'enterStandby i-1']),
  );
  expect([destroyed(played), played.users.lostShare]).toEqual([[], 0]);
  expect(pages(played)).toContain('i-1 is in quarantine');
});

describe('two of five are cut off for 30 s', () => {
  it('prefer: data loses nothing', async () => {
    const played = await play('two of five are cut off for 30 s, prefer: data');
    expect([destroyed(played), played.users.lostShare]).toEqual([[], 0]);
  });

  it('prefer: mitigation pages, and loses nothing either', async () => {
    const played = await play('two of five are cut off for 30 s, standby');
    expect([destroyed(played), played.users.lostShare]).toEqual([[], 0]);
    expect(pages(played)).toContain('last copy');
  });
});

it('the failed launches of a group that starts from 0 are replaced', async () => {
  expect(destroyed(await play('the launches of a group that starts from 0 fail'))).toContain('i-1');
});

it('a very slow member of two is evicted', async () => {
  const played = await play('slow 2 of 2');
  expect([destroyed(played), played.users.lostShare]).toEqual([['i-2'], 0]);
});
