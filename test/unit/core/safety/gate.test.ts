/**
 * Tests the safety check that every plan passes through: which actions it checks, regardless of their planner, and when
 * an old group may be removed.
 */
import { describe, expect, it } from 'vitest';
import { withFacts } from '../../../../src/core/derived/assess.ts';
import { holdingsOf } from '../../../../src/core/failover/holdings.ts';
import { type Action, type Assessment, actionPlan, blocksOf } from '../../../../src/core/model/actions.ts';
import type { ReplicationReport } from '../../../../src/core/model/observed/failover.ts';
import { activeGroupState, type State, withNode } from '../../../../src/core/model/state.ts';
import type { Eviction, Fence, GracefulReplacement } from '../../../../src/core/model/stored/eviction.ts';
import { type Failover, toForwardPhase } from '../../../../src/core/model/stored/failover.ts';
import { tickOf } from '../../../../src/core/plan.ts';
import { withPermit } from '../../../../src/core/safety/permit.ts';
import { counted } from '../../../support/core/changes.ts';
import { failoverTo } from '../../../support/core/failover.ts';
import { addressOf, idOf, T0 } from '../../../support/core/observations.ts';
import { decide, STALLED, type Timeline } from '../../../support/core/timeline.ts';

const situationOf = (timeline: Timeline): Assessment =>
  acting(decide({ ...timeline, policy: { mode: 'shadow' } }).situation);
const acting = (situation: Assessment): Assessment => ({
  ...situation,
  policy: { ...situation.policy, mode: 'act' },
});
const target = (n: number) => ({ instanceId: idOf(n), address: addressOf(n) });
const times = { fence: 7, notAfterMs: 0 };
const kill = (n: number): Action => ({
  kind: 'kill',
  target: target(n),
  ...times,
  startedBeforeMs: 0,
});
const fence: Action = { kind: 'fence', target: target(3), hosts: [], ...times, untilMs: 0, seats: 3 };
const replace = (n: number, shrink: boolean): Action => ({
  kind: 'replace',
  target: target(n),
  shrink,
});

const railsAgainst = (
  situation: Assessment,
  acts: readonly Action[],
  planned: Partial<State> = {},
): readonly string[] => {
  const tick = tickOf({ ...situation, state: { ...situation.state, ...recordsOf(acts) } });
  const { plan } = withPermit(tick, actionPlan(tick, { ...tick.state, ...planned }, acts, ''));
  return blocksOf(plan).map(({ rail }) => rail);
};

/** Builds the stored evictions or graceful replacement to which the given actions would belong. */
const recordsOf = (acts: readonly Action[]): Partial<State> =>
  acts.some((act) => act.kind === 'stop' || (act.kind === 'replace' && act.shrink))
    ? { retirement: { orderId: null } as GracefulReplacement }
    : {
        evictions: acts.flatMap((act) =>
          'target' in act
            ? [
                {
                  ...act.target,
                  fence: 7,
                  confirmedAtMs: 1,
                  begunBy: 'tolerance',
                  rungs: [],
                } as unknown as Eviction,
              ]
            : [],
        ),
      };

describe('a plan against a member that may hold the last copy', () => {
  const spared = situationOf({ nodes: { 3: { 1: STALLED } }, backups: () => false, untilS: 10 });

  it.each<Action>([
    kill(3),
    fence,
    replace(3, false),
    replace(3, true),
    { kind: 'terminate', target: target(3) },
    { kind: 'stop', target: target(3), ...times, stopMs: 1 },
  ])('is blocked: $kind', (act) => {
    expect(railsAgainst(spared, [{ kind: 'deregister', target: target(3) }, act])).toEqual(['I13']);
  });

  it.each<Action>([
    { kind: 'deregister', target: target(3) },
    { kind: 'scale', side: 'blue', min: 3, desired: 4 },
  ])('passes when it loses nothing: $kind', (act) => {
    expect(railsAgainst(spared, [act])).toEqual([]);
  });

  it('is refused when no stored operation explains it', () => {
    expect(railsAgainst(spared, [kill(3)], { evictions: [] })).toEqual(['I6']);
  });

  it('may renew its own fence, but not begin another one', () => {
    const standing = (number: number): Assessment => {
      const fences: Fence[] = [{ fence: number, ...target(3), isMaster: false, untilMs: 0, hosts: [] }];
      return { ...spared, state: { ...spared.state, fences } };
    };
    expect([railsAgainst(standing(7), [fence]), railsAgainst(standing(6), [fence])]).toEqual([[], ['I13']]);
  });

  it.each<[string, Partial<Failover>, readonly string[]]>([
    ["an operator's failover", { isForced: true }, []],
    ['an automatic failover', {}, ['I13', 'I13']],
    [
      "an operator's failover that has switched to this group",
      { isForced: true, from: 'green', to: 'blue' },
      ['I13', 'I13'],
    ],
  ])('within %s', (_, change, rails) => {
    expect(railsAgainst(spared, [kill(3)], { failover: failoverTo(change) })).toEqual(rails);
  });

  it("after an operator's failover has ended or is rolled back", () => {
    const forced = failoverTo({ isForced: true });
    const undoing = {
      ...forced,
      phase: 'undo',
      undoneFor: '',
      abortedFor: null,
      isSwitchAsked: false,
    } as const;
    for (const failover of [undoing, toForwardPhase(forced, 'settle')])
      expect(railsAgainst(spared, [kill(3)], { failover })).toEqual(['I13']);
  });
});

it('a plan destroys at most one responsive member, and any number of silent ones that hold no last copy', () => {
  const healthy = situationOf({ nodes: {}, untilS: 0 });
  const hung = situationOf({ nodes: { 2: { 1: 'hung' }, 3: { 1: 'hung' } }, untilS: 12 });
  expect(railsAgainst(healthy, [kill(3), replace(3, false)])).toEqual([]);
  expect(railsAgainst(healthy, [kill(2), kill(3)])).toContain('I13');
  expect(railsAgainst(withFacts(counted(3)(hung)), [kill(2), kill(3)])).toEqual([]);
  expect(railsAgainst(hung, [kill(2), kill(3)])).toEqual(['I13', 'I13']);
});

it('a spare that is not running is removed immediately; as a member it would have a grace period', () => {
  const down = situationOf({ nodes: { 3: { 1: 'down' } }, untilS: 10 });
  expect([railsAgainst(down, [replace(3, true)]), railsAgainst(down, [replace(3, false)])]).toEqual([[], ['I15']]);
});

describe("the old group after an operator's failover", () => {
  const VERIFIED: ReplicationReport = {
    job: 1,
    beat: 9,
    phase: 'ended',
    passes: 1,
    lagMs: 0,
    moved: 9,
    expired: 0,
    unreachable: 0,
    conflicts: 0,
    maps: [],
    detail: '',
  };
  const responsive = situationOf({ nodes: { 2: { 1: 'hung' }, 3: { 1: STALLED } }, untilS: 12 });
  const silent = situationOf({
    nodes: { 1: { 1: 'hung' }, 2: { 1: 'hung' }, 3: { 1: 'down' } },
    untilS: 12,
  });
  const mayGo = (
    report: Partial<ReplicationReport>,
    old: Assessment | null,
    change: Partial<Failover> = {},
    sessions = true,
  ): boolean => {
    const courier = { ok: true, value: { ...VERIFIED, ...report } } as const;
    const move = { other: null, routing: { ok: false, error: '' }, previews: [], courier } as const;
    const situation = {
      ...responsive,
      policy: { ...responsive.policy, sessions },
      observation: { ...responsive.observation, move },
    };
    const group = old && { ...old, memory: activeGroupState(old.state) };
    return holdingsOf(situation, failoverTo({ isForced: true, ...change }), group).length === 0;
  };

  it('may be removed after a verified copy', () => {
    expect([mayGo({}, responsive), mayGo({}, null)]).toEqual([true, true]);
  });

  it('stays after an automatic failover while a member may hold what was not copied', () => {
    const automatic = (healthy: readonly string[], uncopied: readonly string[]) => ({
      isForced: false,
      oldMembers: { healthy, uncopied },
    });
    expect(mayGo({}, silent, automatic(['i-1'], ['i-2']))).toBe(false);
    expect(mayGo({}, null, automatic([], ['i-3']))).toBe(false);
    expect(mayGo({ passes: 0 }, silent, automatic(['i-1'], []))).toBe(false);
    // The process of i-3 has ended.
    expect(mayGo({}, silent, automatic(['i-1'], ['i-3']))).toBe(true);
    // An earlier version has switched the traffic, and recorded no member.
    expect(mayGo({}, silent, { isForced: false })).toBe(false);
  });

  it('stays when the copy had a problem before the switch', () => {
    expect(mayGo({}, responsive, { copyProblem: 'no session was copied' })).toBe(false);
  });

  it.each<[string, Partial<ReplicationReport>]>([
    ['some sessions could not be read', { unreachable: 1 }],
    ['the copy was behind', { lagMs: 1_000 }],
    ['the lag is unknown', { lagMs: null }],
    ['no pass was completed', { passes: 0 }],
    ['the courier did not end', { phase: 'level' }],
    ['the report is of another failover', { job: 2 }],
  ])('stays when %s, unless none of its members responds', (_, report) => {
    expect([mayGo(report, responsive), mayGo(report, null), mayGo(report, silent)]).toEqual([false, false, true]);
  });

  it('stays when the sessions came from a snapshot', () => {
    expect(mayGo({}, responsive, { changed: [{ what: 'courier', job: 1, isRestoring: true }] })).toBe(false);
  });

  /** The members' instances were launched before this time, and their processes were first seen after it. */
  const MINUTE_AGO = { startedAtMs: T0 - 60_000 };
  const BEFORE_LAUNCH = { startedAtMs: T0 - 86_400_000 };

  it('may be removed when its responsive members were launched during the failover, and so never had the sessions', () => {
    expect(mayGo({ passes: 0 }, responsive, BEFORE_LAUNCH)).toBe(true);
  });

  it.each([
    ['may go when its members were seen to restart', { refusedAtMs: T0 - 30_000 }, true],
    ['stays when its members only got new uuids, as in a merge,', {}, false],
  ])('%s during the failover', (_, seen, expected) => {
    const state = responsive.nodes.reduce(
      (each, { instanceId }) => withNode(each, instanceId, { firstSeenMs: T0 - 120_000, ...seen }),
      responsive.state,
    );
    expect(mayGo({ passes: 0 }, { ...responsive, state }, MINUTE_AGO)).toBe(expected);
  });

  it('stays when its instances resumed from hibernation, with a new launch time and the same process', () => {
    const state = responsive.nodes.reduce(
      (each, { instanceId }) => withNode(each, instanceId, { uuidSinceMs: BEFORE_LAUNCH.startedAtMs - 1 }),
      responsive.state,
    );
    expect(mayGo({ passes: 0 }, { ...responsive, state }, BEFORE_LAUNCH)).toBe(false);
  });

  it('stays when older instances were first seen during the failover', () => {
    expect(mayGo({ passes: 0 }, responsive, MINUTE_AGO)).toBe(false);
  });

  it('stays in a failback, although its members started during the failover', () => {
    expect(mayGo({ passes: 0 }, responsive, { ...BEFORE_LAUNCH, wasCopied: true })).toBe(false);
  });

  it('may be removed when the fleets file names no maps to copy, unless it is stalled or cannot be read', () => {
    const healthy = situationOf({ nodes: {}, untilS: 0 });
    const groups = [healthy, null, responsive];
    expect(groups.map((old) => mayGo({ passes: 0 }, old, {}, false))).toEqual([true, false, false]);
  });
});
