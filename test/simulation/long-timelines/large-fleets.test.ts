/** Several faults at once in large fleets. `play` also applies the users' judge and the rules against harm. */

import { describe, expect, it } from 'vitest';
import type { Action } from '../../../src/core/model/actions.ts';
import { MEMBERS_MAX } from '../../../src/core/model/size-limits.ts';
import { instanceOf } from '../../support/core/observations.ts';
import { afterAction, command, event, FAULTS, failingAction, inZone, processFault } from '../stories/faults.ts';
import { actionsOf, endingOf, play, secondOf } from '../stories/play.ts';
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
/** The other zones have a copy of all that one zone holds, so its members may be evicted together. */
const BY_ZONE = { ...FLEET, placesByZone: true } as const;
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

const lossPageOf = ({ users }: Played) =>
  `api needs you: about ${Math.round(100 * users.lostShare)} % of the sessions were lost`;

/** An operator gives up the members of a zone. */
const evicting = (first: number, atS: number) =>
  [0, 1, 2].map((index) => command('evict')(atS + 10 * index, first + 3 * index));

describe('a zone vanishes', () => {
  it.each([
    [9, 'ordinary members', 2, 3],
    [9, 'members with the master', 1, 3],
    [50, 'ordinary members', 2, 17],
    [50, 'members with the master', 1, 17],
  ])('%i members, %s: one plan fences them until their instances are gone', async (nodes, _, first, count) => {
    const played = await play(6, { ...BY_ZONE, nodes }, inZone(vanish, first, count));

    expect(outageS(played)).toBeLessThanOrEqual(20);
    expect(longestGapS(played)).toBeLessThanOrEqual(4);
    expect(callsOf(played, 'deregister')).toBe(1);
    expect(callsOf(played, 'kill', 'fence', 'lift')).toBeLessThanOrEqual(25);
    expect(actionsOf(played, 'replace').length).toBe(count);
    expect(earlyLifts(played)).toEqual([]);
    expect(played.truth.fenced()).toEqual([]);
    expect([played.users.lostShare, pages(played)]).toEqual([0, []]);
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
        ...BY_ZONE,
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

  it('nobody is evicted, and somebody is paged, if the others would have no quorum', async () => {
    const played = await play(1.5, { ...FLEET, nodes: 6 }, [vanish(2), vanish(3), vanish(5)]);

    expect(actionsOf(played, 'kill', 'fence', 'replace')).toEqual([]);
    expect(pages(played)).not.toEqual([]);
  });

  it('with `prefer: data`, its members wait despite a counted copy, and are fenced before they are evicted', async () => {
    const played = await play(1.5, { ...BY_ZONE, nodes: 9, policy: { prefer: 'data' } }, inZone(vanish, 2, 3));

    expect(played.messages.find(({ kind }) => kind === 'page')!.atMs).toBeLessThan(at(30));
    expect(secondOf(played, 'fence')).toBeGreaterThan(60);
    // The loss is measured as none in between.
    expect(secondOf(played, 'kill')! - secondOf(played, 'fence')!).toBeGreaterThan(5);
    expect([actionsOf(played, 'replace').length, played.users.lostShare]).toEqual([3, 0]);
  });

  it('members that may hold a last copy are only fenced, until an operator evicts them', async () => {
    const played = await play(6, { ...FLEET, nodes: 9 }, [...inZone(vanish, 2, 3), ...evicting(2, 120)]);
    const unasked = { ...played, acts: played.acts.filter(({ atMs }) => atMs < at(120)) };
    const page = played.messages.findLast(({ kind, atMs }) => kind === 'page' && atMs < at(120));

    expect(new Set(unasked.acts.map(({ act }) => act.kind))).toEqual(new Set(['deregister', 'fence']));
    expect(new Set(actionsOf(unasked, 'fence'))).toEqual(new Set(['fence i-2', 'fence i-5', 'fence i-8']));
    expect(outageS(played)).toBeLessThanOrEqual(20);
    expect(pages(played)).toContain(lossPageOf(played));
    expect(page?.text).toMatch(/quorate evict --fleet api i-2.*launches no successor/s);
    expect(actionsOf(played, 'replace')).toEqual(['replace i-2', 'replace i-5', 'replace i-8']);
    expect(earlyLifts(played)).toEqual([]);
    expect(endingOf(played)).toEqual({ active: 'blue', serving: 9, left: [] });
  });

  it('a kept member is left out, and a hung one is taken out by itself', async () => {
    const kept = { at: at(-20), what: 'kept', nodes: [7], lastsMs: 600_000 } as const;
    const played = await play(1, { ...BY_ZONE, nodes: 11 }, [kept, ...inZone(vanish, 2, 3), FAULTS.hang(11)]);

    expect(actionsOf(played, 'kill', 'quarantine').toSorted()).toEqual(['kill i-2', 'kill i-5', 'quarantine i-11']);
    expect(Math.abs(secondOf(played, 'quarantine i-11')! - secondOf(played, 'kill i-5')!)).toBeGreaterThan(0.5);
  });

  it.each([
    ['ordinary members', 2],
    ['members with the master', 1],
  ])('%s: a member that the hosts refuse to fence does not undo the other fences', async (_, first) => {
    const refusing = event(-1, ({ truth }) => truth.hosts.unfenceable.add(truth.nodes[first + 5]!));
    const played = await play(4, { ...BY_ZONE, nodes: 9 }, [refusing, ...inZone(vanish, first, 3)]);

    expect(new Set(earlyLifts(played).map(({ act }) => instanceOf(act)))).toEqual(new Set([`i-${first + 6}`]));
    expect(actionsOf(played, 'replace')).toHaveLength(3);
  });

  it.each([
    ['the same zone', 10, 3],
    ['another zone', 9, 0],
  ])(
    'the master is fenced as soon as a hung member of %s, which would follow it, is quarantined',
    async (_, hung, replaced) => {
      const played = await play(4, { ...BY_ZONE, nodes: 11 }, [...inZone(vanish, 1, 3), FAULTS.hang(hung)]);

      expect(secondOf(played, 'fence i-1')).toBeGreaterThan(secondOf(played, `quarantine i-${hung}`)!);
      expect(outageS(played)).toBeLessThanOrEqual(25);
      expect(earlyLifts(played).filter(({ act }) => instanceOf(act) !== `i-${hung}`)).toEqual([]);
      expect(actionsOf(played, 'replace')).toHaveLength(replaced);
    },
  );

  it('the master is not fenced while a member that vanished with it is kept', async () => {
    const kept = { at: at(-20), what: 'kept', nodes: [6], lastsMs: 600_000 } as const;
    const played = await play(1.5, { ...BY_ZONE, nodes: 9 }, [kept, ...inZone(vanish, 1, 3)]);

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
    const played = await play(6, { ...BY_ZONE, nodes: 9 }, [unread, isDown, ...blind, ...inZone(vanish, 1, 3)]);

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
      ...BY_ZONE,
      nodes: 9,
      // The count of copies outlasts the gap between the two invocations.
      policy: { ...FLEET.policy, blindGapMs: 20_000 },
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
  /** The invocation dies just before a call of this kind, by default the first, and records none of the calls before it. */
  const dyingBefore = (kind: Action['kind'], nth = 1): Pick<Script, 'adapt'> => {
    let calls = 0;
    const dieAt = (act: Action): void => {
      if (act.kind !== kind) return;
      calls += 1;
      if (calls === nth) throw new Died('act');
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

  it.each<[string, number, Partial<Script>]>([
    ['ordinary members', 2, { ...BY_ZONE, ...dyingBefore('kill') }],
    ['members with the master', 1, { ...BY_ZONE, ...dyingBefore('kill') }],
    ['after the wait for a last copy', 1, { ...FLEET, policy: { restart: true }, ...dyingBefore('fence', 2) }],
  ])('%s: the fences that it has sent stay until the instances are gone', async (_, first, fleet) => {
    // The gap voids any count of copies, so the next invocation leaves the members to an operator.
    const played = await play(7, { ...fleet, nodes: 9 }, [...inZone(vanish, first, 3, 75), ...evicting(first, 240)]);

    expect(earlyLifts(played)).toEqual([]);
    expect(pages(played)).toContainEqual(expect.stringContaining('is not confirmed'));
    expect(secondOf(played, 'replace')).toBeGreaterThan(240);
    expect(actionsOf(played, 'replace')).toHaveLength(3);
    expect(played.state).toMatchObject({ evictions: [], fences: [] });
  });

  it('a zone that returns is spared if no fence was sent', async () => {
    const fleet = { ...BY_ZONE, nodes: 9, ...dyingBefore('fence') };
    const played = await play(4, fleet, inZone(offline(30_000), 2, 3, 75));

    expect(actionsOf(played, 'deregister')).not.toEqual([]);
    expect(actionsOf(played, 'kill', 'fence', 'replace')).toEqual([]);
  });
});

describe('at any size', () => {
  it.each([17, 50])('lost sessions among %i members are paged', async (nodes) => {
    const played = await play(2, { ...FLEET, nodes }, inZone(FAULTS.crash, 2, 6));

    expect(played.users.lostShare).toBeGreaterThan(0);
    expect(pages(played)).toEqual([lossPageOf(played)]);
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
