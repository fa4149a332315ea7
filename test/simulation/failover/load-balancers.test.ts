/**
 * Tests failovers behind a load balancer that refuses Quorate's verification request or its routing changes. The whole
 * controller runs in simulated time.
 */
import { describe, expect, it } from 'vitest';
import { type Action, blocksOf } from '../../../src/core/model/actions.ts';
import type { VerificationObstacle } from '../../../src/core/model/observed/failover.ts';
import { idOf, T0 } from '../../support/core/observations.ts';
import { messagesIn } from '../../support/messages.ts';
import { type Balancer, REFUSAL } from './balancer.ts';
import type { Played, Script } from './drive.ts';
import { ended, phasesOf } from './messages.ts';
import { asks, FAULT_MS, MINUTE_MS, onceIn, onceSwitched, ordered, play, rollbackReasons, strike } from './play.ts';

type SetUp = Partial<Pick<Balancer, 'status' | 'refuses' | 'cutOff'>> & {
  readonly obstacle?: VerificationObstacle;
};

const behind = async (
  { obstacle, ...setUp }: SetUp,
  happens: Script['happens'],
  more: Partial<Script> = {},
): Promise<Played> =>
  await play({
    ...more,
    happens: (world, store) => {
      Object.assign(world.balancer, setUp);
      if (obstacle) world.balancer.routing = { ...world.balancer.routing, obstacle };
      happens(world, store);
    },
  });

const twoHang = strike(2, 'hung');
const actionKindsOf = ({ world }: Played, kind: Action['kind']) => world.acts.filter(({ act }) => act.kind === kind);
const membersOf = (played: Played, kind: Action['kind']): readonly string[] =>
  actionKindsOf(played, kind).flatMap(({ act }) => ('target' in act ? act.target.instanceId : []));
const becauseOf = ({ reports }: Played): string =>
  reports.findLast(({ failover }) => failover !== null)?.failover?.because ?? '';

const NO_RULE = { obstacle: { cause: 'rule', reason: 'it authenticates' } } as const;
const INTERCEPTED = { obstacle: { cause: 'request', reason: 'a rule matches first' } } as const;
const OTHER_PORT = { obstacle: { cause: 'path', reason: 'it is another port' } } as const;
const MOVED = { active: 'green', serving: 3, left: [] };
const STAYED = { active: 'blue', serving: 3, left: [] };

describe('direct verification', () => {
  it.each<[string, SetUp, string, number]>([
    ['no rule is allowed', NO_RULE, 'it authenticates', 0],
    ['an earlier rule may match', INTERCEPTED, 'a rule', 1],
    ['the request gets 403', { status: 403 }, 'the verification request is refused (HTTP 403)', 1],
    ['a management path gets 302', { ...OTHER_PORT, status: 302 }, 'it is another port', 1],
  ])('lets a failover and a switchover succeed if %s', async (_, setUp, reason, rules) => {
    for (const happens of [twoHang, ordered]) {
      const played = await behind(setUp, happens);
      expect(ended(played)).toEqual(MOVED);
      expect(becauseOf(played)).toContain(`; nodes verified directly, because ${reason}`);
      expect(actionKindsOf(played, 'preview')).toHaveLength(rules);
    }
  });

  it('lets a failover succeed if an earlier rule sends the request to the failed group', async () => {
    expect(ended(await behind({ ...INTERCEPTED, status: 504 }, twoHang))).toEqual(MOVED);
  });

  it('pages nobody', async () => {
    const told = messagesIn((await behind(NO_RULE, ordered, { isBrief: false, untilMs: T0 + 4 * MINUTE_MS })).reports);
    expect(told.map(({ moment }) => moment)).toEqual(['begun', 'over']);
  });

  it('is not used if the request passes', async () => {
    const played = await behind(OTHER_PORT, ordered);
    expect(ended(played)).toEqual(MOVED);
    expect(becauseOf(played)).not.toContain('directly');
  });

  it.each<[string, SetUp, Partial<Script>, RegExp]>([
    ['a 503', { status: 503 }, {}, /through the load balancer: HTTP 503$/],
    ['a 502 for a management path', { ...OTHER_PORT, status: 502 }, {}, /HTTP 502$/],
    ['a 500 behind an earlier rule', { ...INTERCEPTED, status: 500 }, {}, /HTTP 500$/],
    ['a 404', { status: 404 }, {}, /HTTP 404: check path, host and status in routing.verify/],
    [
      'unhealthy targets behind a 403',
      { status: 403, cutOff: 'green' },
      {},
      /too few targets .* healthy \(unhealthy, unhealthy, unhealthy; quorum: 2\)/,
    ],
    ['nodes that fail', NO_RULE, { isMute: true }, /only 0 of 3 nodes .* pass the application/],
  ])('does not excuse %s, and the rollback names it', async (_, setUp, story, reason) => {
    const played = await behind(setUp, ordered, story);
    expect(rollbackReasons(played)).toEqual([expect.stringMatching(reason)]);
    expect(actionKindsOf(played, 'switch')).toEqual([]);
    expect(ended(played)).toEqual(STAYED);
  });
});

describe('new targets that are unhealthy after the switch', () => {
  const UNREACHABLE = { ...NO_RULE, cutOff: 'green' } as const;
  const LATER_MS = T0 + 5 * MINUTE_MS;

  it.each([15_000, 60_000])('keep the old group when the new one stalls for %i ms', async (ms) => {
    const played = await behind(
      UNREACHABLE,
      (world) => {
        twoHang(world);
        world.at(T0 + 200_000, () => {
          const stalled = world.staying('green').slice(-2);
          for (const member of stalled) member.process = 'hung';
          world.at(world.nowMs + ms, () => {
            for (const member of stalled) member.process = 'good';
          });
        });
      },
      { untilMs: LATER_MS },
    );
    expect(actionKindsOf(played, 'scale').map(({ act }) => 'side' in act && act.side)).toEqual(['green']);
  });

  it('keep the old group running and page, until they are healthy', async () => {
    const played = await behind(UNREACHABLE, (world, store) => {
      ordered(world, store);
      world.at(LATER_MS, () => Object.assign(world.balancer, { cutOff: null }));
    });
    const retired = actionKindsOf(played, 'scale').find(({ act }) => 'side' in act && act.side === 'blue');
    expect(retired?.atMs).toBeGreaterThanOrEqual(LATER_MS);
    const [block] = played.reports.flatMap(({ plan }) => blocksOf(plan));
    expect(block).toMatchObject({ rail: 'I10', reason: expect.stringMatching(/quorate abort/) });
    const page = messagesIn(played.reports).find(({ subject }) => subject.includes('needs you'));
    expect(page?.text).toContain('too few targets of the new group are healthy');
    const switchedAfterMs = (actionKindsOf(played, 'switch')[0]?.atMs ?? 0) - T0;
    expect(page?.afterMs).toBeLessThan(switchedAfterMs + MINUTE_MS);
    expect(ended(played)).toEqual(MOVED);
  });

  it('still allow a failback', async () => {
    const played = await behind(UNREACHABLE, (world, store) => {
      ordered(world, store);
      world.at(LATER_MS, () => asks(world, store, 'abort'));
    });
    expect(ended(played)).toEqual(STAYED);
  });
});

describe('a change that AWS refuses', () => {
  it.each([
    ['preview', 'the verification rule cannot be created'],
    ['switch', 'the traffic switch was refused'],
  ] as const)('%s is tried once, and ends a switchover at once', async (refuses, what) => {
    const played = await behind({ refuses }, ordered);
    const [first, ...retries] = actionKindsOf(played, refuses);
    expect(retries).toEqual([]);
    expect(rollbackReasons(played)).toEqual([`${what}: ${REFUSAL}`]);
    const undone = played.reports.find(({ failover }) => failover?.phase === 'undo');
    expect(undone?.atMs).toBeLessThan((first?.atMs ?? 0) + 5_000);
    expect(ended(played)).toEqual(STAYED);
  });

  it('does not stop an emergency failover if it is only the verification rule', async () => {
    const played = await behind({ refuses: 'preview' }, twoHang);
    expect(actionKindsOf(played, 'preview')).toHaveLength(1);
    expect(becauseOf(played)).toContain(`directly, because the verification rule cannot be created`);
    expect(ended(played)).toEqual(MOVED);
  });
});

describe('the members that a failover kills', () => {
  const KILLED = [idOf(2), idOf(3)];

  it.each(['mitigation', 'data'] as const)('are deregistered, with prefer: %s', async (prefer) => {
    const played = await play({ happens: twoHang, policy: { prefer } });
    expect(membersOf(played, 'kill')).toEqual(KILLED);
    expect(membersOf(played, 'deregister')).toEqual(KILLED);
    expect(ended(played)).toEqual(MOVED);
  });

  it('are registered again when they restart before the switch', async () => {
    const played = await play({
      bootMs: 120_000,
      happens: (world) => {
        twoHang(world);
        for (const [at, member] of world.staying('blue').slice(1).entries())
          world.at(FAULT_MS + (at + 1) * 45_000, () => Object.assign(member, { process: 'good' }));
      },
    });
    expect(membersOf(played, 'register')).toEqual(KILLED);
    expect(played.world.staying('blue').every(({ isRegistered }) => isRegistered)).toBe(true);
    expect(ended(played)).toEqual(STAYED);
  });

  it('are registered again for a failback', async () => {
    const played = await play({
      policy: { drainMs: MINUTE_MS },
      happens: (world, store) => {
        twoHang(world);
        onceSwitched(world, () => {
          for (const member of world.staying('blue')) member.process = 'good';
        });
        onceIn('drain', { world, store }, () => world.at(world.nowMs + 30_000, () => asks(world, store, 'abort')));
      },
    });
    expect(actionKindsOf(played, 'register').map(({ act }) => act)).toMatchObject(
      KILLED.map((instanceId) => ({ side: 'blue', target: { instanceId } })),
    );
    expect(ended(played)).toEqual(STAYED);
  });

  it('still confirm the loss of quorum after a rollback', async () => {
    const played = await behind({ status: 503 }, twoHang, { untilMs: T0 + 20 * MINUTE_MS });
    expect(phasesOf(played)).toContain('undo');
    expect(membersOf(played, 'replace').toSorted()).toEqual(KILLED);
    expect(ended(played)).toEqual(STAYED);
  });
});
