/** Several faults at once in large fleets. `play` also applies the users' judge and the rules against harm. */

import { describe, expect, it } from 'vitest';
import type { Action } from '../../../src/core/model/actions.ts';
import { MEMBERS_MAX } from '../../../src/core/model/size-limits.ts';
import { instanceOf } from '../../support/core/observations.ts';
import { afterAction, event, FAULTS, failingAction, inZone, processFault } from '../stories/faults.ts';
import { actionsOf, play, secondOf } from '../stories/play.ts';
import { story } from '../stories/story.ts';
import { PARTITIONS } from '../world/data.ts';
import { drive, type Played, type Script } from '../world/drive.ts';
import { at } from '../world/faults.ts';
import { PRODUCTION } from '../world/fleet.ts';
import { Died, type Stage } from '../world/stage.ts';

/** These tests time the joint eviction, so it does not wait for the last copies. */
const FLEET = {
  ...PRODUCTION,
  drainMs: 60_000,
  failover: 'tell',
  policy: { restart: true, lastCopyWaitMs: 0 },
} as const;
const vanish = FAULTS['host-gone'];
const offline = (lastsMs: number) => processFault({ kind: 'offline', lastsMs });

const outageS = ({ users }: Played) =>
  users.requests.filter(({ failed }) => failed > 0).reduce((sum, { total }) => sum + total, 0) / 1_000;

const longestGapS = ({ reports }: Played) =>
  Math.max(...reports.slice(1).map(({ atMs }, index) => atMs - reports[index]!.atMs)) / 1_000;

/** The actions of one call begin at the same time. */
const callsOf = ({ acts }: Played, ...kinds: readonly string[]) =>
  new Set(acts.filter(({ act }) => kinds.includes(act.kind)).map(({ atMs }) => atMs)).size;

const earlyLifts = ({ acts, truth }: Played) =>
  acts.filter(({ act, atMs }) => act.kind === 'lift' && truth.find(instanceOf(act))!.terminatedAtMs > atMs);

const pages = ({ messages }: Played) => messages.filter(({ kind }) => kind === 'page').map(({ subject }) => subject);

describe('a zone vanishes', () => {
  it.each([
    [9, 'ordinary members', 2, 3],
    [9, 'members with the master', 1, 3],
    [50, 'ordinary members', 2, 17],
    [50, 'members with the master', 1, 17],
  ])('%i members, %s: one plan fences them until their instances are gone', async (nodes, _, first, count) => {
    const played = await play(6, { ...FLEET, nodes }, inZone(vanish, first, count));

    expect(outageS(played)).toBeLessThanOrEqual(20);
    expect(longestGapS(played)).toBeLessThanOrEqual(4);
    expect(callsOf(played, 'deregister')).toBe(1);
    expect(callsOf(played, 'kill', 'fence', 'lift')).toBeLessThanOrEqual(25);
    expect(actionsOf(played, 'replace').length).toBe(count);
    expect(earlyLifts(played)).toEqual([]);
    expect(played.truth.fenced()).toEqual([]);
    expect(pages(played)).toEqual([expect.stringMatching(/up to \d+ % of the sessions were lost$/)]);
    expect(played.messages.at(-1)!.text.split('\n').length).toBeLessThanOrEqual(12);
    expect(played.state!.incident!.members.length + (played.state!.incident!.otherMembers?.length ?? 0)).toBe(count);
  });

  it('the master waits for a member that vanished a round later', async () => {
    const played = await play(3, { ...FLEET, nodes: 9 }, [vanish(1), vanish(2, 2), vanish(3, 2)]);

    expect(callsOf(played, 'deregister')).toBeLessThanOrEqual(2);
    expect(outageS(played)).toBeLessThanOrEqual(22);
    expect(earlyLifts(played)).toEqual([]);
  });

  it('nobody is evicted if the zone returns just before the final check', async () => {
    const played = await play(
      2,
      {
        ...FLEET,
        nodes: 9,
        adapt: (deps, { truth }) => ({
          ...deps,
          observers: deps.observers.map((prober) => ({
            ...prober,
            look: async (request, signal) => {
              if (request.questions.isLast) truth.heal();
              return await prober.look(request, signal);
            },
          })),
        }),
      },
      inZone(offline(60_000), 2, 3),
    );

    expect(played.reports.flatMap(({ outcome }) => outcome?.kind ?? [])).toContain('stoodDown');
    expect(actionsOf(played, 'kill', 'fence', 'lift', 'replace')).toEqual([]);
    expect(played.state).toMatchObject({ evictions: [], fences: [], kills: [] });
  });

  it.each([
    ['the others would have no quorum', { nodes: 6 }, [2, 3, 5].map((member) => vanish(member))],
    ['the fleets file prefers data', { nodes: 9, policy: { prefer: 'data' } }, inZone(vanish, 2, 3)],
  ] as const)('nobody is evicted, and somebody is paged, if %s', async (_, fleet, faults) => {
    const played = await play(1.5, { ...FLEET, ...fleet }, faults);

    expect(actionsOf(played, 'kill', 'fence', 'replace')).toEqual([]);
    expect(pages(played)).not.toEqual([]);
  });

  it('a kept member is left out, and a hung one follows by itself', async () => {
    const kept = { at: at(-20), what: 'kept', nodes: [7], lastsMs: 600_000 } as const;
    const played = await play(1, { ...FLEET, nodes: 11 }, [kept, ...inZone(vanish, 2, 3), FAULTS.hang(9)]);

    expect(actionsOf(played, 'kill')).toEqual(['kill i-2', 'kill i-5', 'kill i-9']);
    expect(secondOf(played, 'kill i-9')! - secondOf(played, 'kill i-5')!).toBeGreaterThan(0.5);
  });

  it.each([
    ['ordinary members', 2],
    ['members with the master', 1],
  ])('%s: a member that the hosts refuse to fence does not undo the other fences', async (_, first) => {
    const refusing = event(-1, ({ truth }) => truth.hosts.unfenceable.add(truth.nodes[first + 5]!));
    const played = await play(4, { ...FLEET, nodes: 9 }, [refusing, ...inZone(vanish, first, 3)]);

    expect(new Set(earlyLifts(played).map(({ act }) => instanceOf(act)))).toEqual(new Set([`i-${first + 6}`]));
    expect(actionsOf(played, 'replace')).toHaveLength(3);
  });

  it('the master is fenced as soon as a hung member, which would follow it, has been killed', async () => {
    const played = await play(4, { ...FLEET, nodes: 11 }, [...inZone(vanish, 1, 3), FAULTS.hang(9)]);

    expect(secondOf(played, 'fence i-1')).toBeGreaterThan(secondOf(played, 'kill i-9')!);
    expect(outageS(played)).toBeLessThanOrEqual(25);
    expect(earlyLifts(played).filter(({ act }) => instanceOf(act) !== 'i-9')).toEqual([]);
  });

  it('the master is not fenced while a member that vanished with it is kept', async () => {
    const kept = { at: at(-20), what: 'kept', nodes: [6], lastsMs: 600_000 } as const;
    const played = await play(1.5, { ...FLEET, nodes: 9 }, [kept, ...inZone(vanish, 1, 3)]);

    expect(actionsOf(played, 'fence', 'lift')).toEqual([]);
    expect(actionsOf(played, 'replace')).toEqual(['replace i-1', 'replace i-4']);
    // Each eviction takes one fence number.
    expect(played.state!.fence).toBe(2);
  });

  it('a fence that shows no effect stays while its member fails', async () => {
    const played = await play(4, { ...FLEET, nodes: 5 }, [failingAction('fence', 'useless', 1), vanish(2)]);

    expect(earlyLifts(played)).toEqual([]);
  });

  it('a fence that has worked stays although its results cannot be read', async () => {
    const unread = { at: at(), what: 'unread', as: 'throttled', read: 'commandResults', lastsMs: 90_000 } as const;
    // No member list is read until the fence's effect is overdue.
    const blind = ['probe-a', 'probe-b'].map((observer) =>
      afterAction('fence', { at: at(), what: 'blind', observer, lastsMs: 20_000 }),
    );
    const isDown = afterAction('fence', { ...unread, read: 'group', lastsMs: 20_000 });
    const played = await play(6, { ...FLEET, nodes: 9 }, [unread, isDown, ...blind, ...inZone(vanish, 1, 3)]);

    expect(earlyLifts(played)).toEqual([]);
    expect(actionsOf(played, 'replace')).toHaveLength(3);
  });

  it('a shared lift that SSM rejects is repeated for each host', async () => {
    const played = await play(4, { ...FLEET, nodes: 15 }, [failingAction('lift', 'failed', 1), vanish(2)]);

    expect(played.truth.fenced()).toEqual([]);
    expect(played.state!.fences).toEqual([]);
  });
});

it('the controller dies between a joint plan and its actions, and its successor completes the evictions', async () => {
  let hasDied = false;
  const played = await play(
    6,
    {
      ...FLEET,
      nodes: 9,
      adapt: (deps) => ({
        ...deps,
        actuator: {
          ...deps.actuator,
          performBatch: async (...all) => {
            if (hasDied) return await deps.actuator.performBatch!(...all);
            hasDied = true;
            throw new Died('act');
          },
        },
      }),
    },
    inZone(vanish, 2, 3, 75),
  );

  expect(hasDied).toBe(true);
  expect(actionsOf(played, 'replace').toSorted()).toEqual(['replace i-2', 'replace i-5', 'replace i-8']);
  expect(played.state).toMatchObject({ evictions: [], fences: [] });
});

describe('the controller dies during a joint plan', () => {
  /** The invocation dies just before its first call of this kind, and records none of the calls before it. */
  const dyingBefore = (kind: Action['kind']): Pick<Script, 'adapt'> => {
    let hasDied = false;
    const dieAt = (act: Action): void => {
      if (hasDied || act.kind !== kind) return;
      hasDied = true;
      throw new Died('act');
    };
    return {
      adapt: ({ actuator, ...deps }) => ({
        ...deps,
        actuator: {
          ...actuator,
          perform: async (act, ...rest) => {
            dieAt(act);
            return await actuator.perform(act, ...rest);
          },
          performBatch: async (acts, ...rest) => {
            dieAt(acts[0]);
            return await actuator.performBatch!(acts, ...rest);
          },
        },
      }),
    };
  };

  it.each([
    ['ordinary members', 2, 0],
    ['members with the master', 1, 0],
    ['after the wait for a last copy', 1, 60_000],
  ])('%s: the fences that it has sent stay until the instances are gone', async (_, first, lastCopyWaitMs) => {
    const fleet = { ...FLEET, nodes: 9, policy: { ...FLEET.policy, lastCopyWaitMs }, ...dyingBefore('kill') };
    const played = await play(6, fleet, inZone(vanish, first, 3, 75));

    expect(earlyLifts(played)).toEqual([]);
    expect(actionsOf(played, 'replace')).toHaveLength(3);
    expect(played.state).toMatchObject({ evictions: [], fences: [] });
  });

  it('a zone that returns is spared if no fence was sent', async () => {
    const fleet = { ...FLEET, nodes: 9, ...dyingBefore('fence') };
    const played = await play(4, fleet, inZone(offline(30_000), 2, 3, 75));

    expect(actionsOf(played, 'deregister')).not.toEqual([]);
    expect(actionsOf(played, 'kill', 'fence', 'replace')).toEqual([]);
  });
});

describe('at any size', () => {
  it.each([17, 50])('lost sessions among %i members are paged', async (nodes) => {
    const played = await play(2, { ...FLEET, nodes }, inZone(FAULTS.crash, 2, 6));

    expect(played.users.lostShare).toBeGreaterThan(0);
    expect(pages(played)).toEqual([expect.stringMatching(/up to \d+ % of the sessions were lost$/)]);
  });

  it.each([7, 50])('one of %i members that is cut off from its peers is found and evicted', async (nodes) => {
    const played = await play(2, { ...FLEET, nodes }, [{ at: at(0), what: 'severed', nodes: [5], lastsMs: 90_000 }]);

    expect(actionsOf(played, 'kill')).toEqual(['kill i-6']);
    expect(outageS(played)).toBeLessThanOrEqual(25);
  });

  it('a group that has outgrown the supported size is still watched', async () => {
    const played = await play(0.5, { ...FLEET, nodes: MEMBERS_MAX + 1 }, [FAULTS.hang(MEMBERS_MAX + 1)]);

    expect(actionsOf(played, 'kill')).toEqual([`kill i-${MEMBERS_MAX + 1}`]);
  });

  it('a crash loop of 15 members is recognized in each', async () => {
    const loops = inZone(processFault({ kind: 'crashLoop', upMs: 20_000 }), 2, 15);
    const played = await drive(story('', 3, { ...FLEET, nodes: 45, restartsAlways: true }, loops).script);

    expect(played.harms).toEqual([]);
    expect(played.state!.summary!.crashLoops).toHaveLength(15);
  });

  it('the fourth hang in an hour is cured under a limit that suits the size', async () => {
    const hangs = [0, 1, 2, 3].map((index) => FAULTS.hang(5 + 7 * index, 120 * index));
    const played = await play(
      8,
      { ...FLEET, nodes: 50, skipsCalmTicks: true, policy: { restart: true, fleetKillsMax: 5 } },
      hangs,
    );

    expect(actionsOf(played, 'kill')).toHaveLength(4);
    expect(pages(played)).toEqual([]);
  });
});

// docs/deploy.md, "Size limits", states these steps.
it.each([
  [17, 50, 300, 0],
  [3, 20, 60, 1],
])('a scale-in by %i of %i members in %i s is handed over, and one more pages', async (step, nodes, drainS, lost) => {
  const scaleInBy = async (count: number) => {
    const happen = ({ truth }: Stage) => truth.groups.blue.scale(0, nodes - count, truth.nowMs);
    const fleet = { ...FLEET, nodes, drainMs: drainS * 1_000 };
    return await drive(story('', 8, fleet, [{ at: at(), what: 'event', happen }]).script);
  };
  const largest = await scaleInBy(step);

  expect(largest.users.lostShare).toBe(0);
  expect(largest.messages).toMatchObject([{ kind: 'reminder', subject: `api: Quorate has taken ${step - 1} actions` }]);
  // The last members leave together. Among 50 they happen to share no partition, which the counts show.
  const larger = await scaleInBy(step + 1);
  const page = expect.stringContaining('sessions were lost');
  const loss = lost === 0 ? [] : [page];
  expect(Math.round(larger.users.lostShare * PARTITIONS)).toBe(lost);
  expect(pages(larger)).toEqual([expect.stringContaining('AWS is taking'), ...loss]);
});
