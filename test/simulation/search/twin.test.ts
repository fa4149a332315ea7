/** The world without Quorate, and its comparison with the world that has it. */
import { describe, expect, it } from 'vitest';
import { FAULTS, inZone, processFault, serviceFault } from '../stories/faults.ts';
import { drive } from '../world/drive.ts';
import { at, type Trouble } from '../world/faults.ts';
import { FASTEST_CHECK } from '../world/fleet.ts';
import { compareWithTwin, goneShareOf, playTwin } from '../world/twin.ts';
import { ordinaryStory, type Settings } from './stories.ts';

const scriptOf = (fleet: Settings, troubles: readonly Trouble[]) =>
  ordinaryStory('twin', { healthCheck: FASTEST_CHECK, ...fleet }, troubles).script;

const alone = (fleet: Settings, ...troubles: readonly Trouble[]) => {
  const { truth, users } = playTwin(scriptOf(fleet, troubles));
  return {
    unreachable: Math.round(100 * users.unreachableShare),
    failedS: Math.round(users.failedMs / 1_000),
    serving: truth.aws
      .routed()
      .filter((node) => truth.isGood(node))
      .map(({ instanceId }) => instanceId),
    truth,
  };
};

const ALL = ['i-1', 'i-2', 'i-3'];

describe('without Quorate', () => {
  it('interrupted migrations lose the same data as with a Quorate that only drains', async () => {
    const script = ordinaryStory('twin', { nodes: 6, resyncMs: 45_000, profile: 'fast' }, [
      { at: at(5), what: 'patching', everyMs: 120_000 },
      processFault({ kind: 'waves', pauseMs: 6_000, everyMs: 15_000 })(6, 6.656),
    ]).script;
    const played = await drive(script);

    expect(played.users.lostShare).toBeGreaterThan(0);
    expect(compareWithTwin(script, played).twin.users.lostShare).toBe(played.users.lostShare);
  });

  it('sessions on a member that stays stalled are out of reach', () => {
    expect(alone({}, FAULTS.stall(2)).unreachable).toBe(33);
    expect(alone({ hasElbChecks: true, drainMs: 30_000 }, FAULTS.stall(2)).unreachable).toBe(0);
  });

  it('the data of vanished hosts is out of reach, although nothing terminates them', () => {
    expect(alone({}, FAULTS['host-gone'](1), FAULTS['host-gone'](2)).unreachable).toBe(34);
  });

  it('the loss of a zone costs no session if backups are placed by zone', () => {
    const zone = [FAULTS.crash(1), FAULTS.crash(4)];
    expect(alone({ nodes: 6 }, ...zone).unreachable).toBe(0);
    expect(alone({ nodes: 6, placesByZone: false }, ...zone).unreachable).toBe(7);
  });

  it('a patch window ends a cluster whose unit is not enabled, unless Auto Scaling replaces the hosts', () => {
    const patching: Trouble = { at: at(), what: 'patching', everyMs: 240_000 };
    expect(alone({}, patching)).toMatchObject({ unreachable: 0, serving: ALL });
    expect(alone({ isUnitDisabled: true }, patching)).toMatchObject({ unreachable: 100, serving: [] });
    expect(alone({ isUnitDisabled: true, hasElbChecks: true }, patching)).toMatchObject({
      unreachable: 0,
      serving: ['i-4', 'i-5', 'i-6'],
    });
  });

  it.each(['kill', 'exit'] as const)('only Restart=always brings a member back after the fault %s', (kind) => {
    expect(alone({}, processFault({ kind })(2)).serving).toEqual(['i-1', 'i-3']);
    expect(alone({ restartsAlways: true }, processFault({ kind })(2)).serving).toEqual(ALL);
  });

  it('a crash loop goes on for good', () => {
    const { truth } = alone({}, processFault({ kind: 'crashLoop', upMs: 40_000 })(2));
    // Each round takes the 15 s of a start and the 40 s of running, and the story lasts 8 min.
    expect(truth.nodes[1]?.spells).toHaveLength(9);
  });

  it('every request fails while there is no target', () => {
    expect(alone({}, { at: at(), what: 'targetGroupDetached', lastsMs: 60_000 })).toMatchObject({
      failedS: 61,
      serving: ALL,
    });
    expect(alone({}, { at: at(), what: 'deregistered' })).toMatchObject({ failedS: 474, serving: [] });
  });

  it('an instance whose launch hook never completes joins, but gets no traffic', () => {
    const { truth, serving } = alone({}, { at: at(), what: 'badLaunch', as: 'stuckHook' }, FAULTS['ec2-ends'](2, 1));
    expect(serving).toEqual(['i-1', 'i-3']);
    expect(truth.nodes.slice(3)).toMatchObject([{ hasJoined: true, lifecycle: 'Pending:Wait' }]);
  });

  it('Auto Scaling replaces an instance that stays stopped, unless it is suspended', () => {
    const stop: Trouble = { at: at(1), what: 'instanceStop', nodes: [1], lastsMs: 300_000 };
    expect(alone({}, stop).serving).toEqual(['i-1', 'i-3', 'i-4']);
    expect(alone({}, { at: at(), what: 'scalingSuspended', lastsMs: Infinity }, stop).serving).toEqual(ALL);
  });

  it('a network blip fails requests while it lasts, and nothing else', () => {
    const host = processFault({ kind: 'offline', lastsMs: 3_000 })(2);
    expect(alone({}, host)).toMatchObject({ unreachable: 0, failedS: 2, serving: ALL });
    expect(alone({}, { at: at(), what: 'allLinks', lastsMs: 6_000 })).toMatchObject({
      unreachable: 0,
      failedS: 5,
      serving: ALL,
    });
  });

  it('members that pause and merge back destroy nothing, but log users out, undo logouts and discard writes', () => {
    const pause = processFault({ kind: 'pause', lastsMs: 100_000 });
    const { users } = playTwin(scriptOf({ mergeMs: 180_000 }, [pause(2), pause(3)]));
    expect([users.destroyedShare, users.mergeShares.undoneLogouts]).toEqual([0, 1]);
    expect(users.loggedOutShare).toBeGreaterThan(0.33);
    // The two find each other first, and then outnumber the survivor.
    expect(users.mergeShares.lostWrites).toBeGreaterThan(0.66);
  });

  it('one member that merges back undoes the logouts of its partitions, and the larger side keeps its writes', () => {
    const { users } = playTwin(scriptOf({}, [processFault({ kind: 'pause', lastsMs: 100_000 })(2)]));
    expect(users.mergeShares).toEqual({ undoneLogouts: expect.closeTo(0.67, 1), lostWrites: 0 });
  });

  it('a lone member has no peers to be cut from', () => {
    const severed: Trouble = { at: at(), what: 'severed', nodes: [0], lastsMs: 20_000 };
    expect(alone({ nodes: 1, heartbeatMs: 10_000 }, severed).failedS).toBe(0);
  });
});

describe('compared with its twin', () => {
  const compared = async (fleet: Settings, ...troubles: readonly Trouble[]) => {
    const script = scriptOf({ policy: { restart: true }, ...fleet }, troubles);
    const { verdict, by } = compareWithTwin(script, await drive(script));
    return `${verdict} by ${by}`;
  };

  it('an eviction is better', async () => {
    expect(await compared({}, FAULTS.hang(2))).toBe('better by requests');
    expect(await compared({}, FAULTS.stall(2))).toBe('better by sessions');
  });

  it('a story without an action is equal, so its twin need not be played', async () => {
    const script = scriptOf({ hasElbChecks: true, policy: { mode: 'shadow' } }, [FAULTS.stall(2), FAULTS.crash(3, 9)]);
    const [{ users }, twin] = [await drive(script), playTwin(script)];
    expect(users.unreachableShare).toBe(twin.users.unreachableShare);
    expect(Math.abs(users.failedMs - twin.users.failedMs)).toBeLessThan(1_000);
  });

  it('a kill that a second failure turns into a loss is worse', async () => {
    const pause = processFault({ kind: 'pause', lastsMs: 25_000 });
    expect(await compared({ resyncMs: 45_000 }, pause(2), serviceFault('restart', 0)(3, 40))).toBe('worse by sessions');
  });

  it('destroyed sessions rank before a larger share that is out of reach', async () => {
    const stalls = [FAULTS.stall(1), FAULTS.stall(2)];
    const script = scriptOf({ nodes: 5 }, stalls);
    const restarts = [1, 2].map((member) => serviceFault('restart', 0)(member, 20));
    const played = await drive(scriptOf({ nodes: 5 }, [...stalls, ...restarts]));
    // The restarts stand for Quorate's kills, so they are no faults that the twin lacks.
    for (const each of restarts) played.truth.effective.delete(each);
    const comparison = compareWithTwin(script, played);

    expect(played.users.unreachableShare).toBeLessThan(comparison.twin.users.unreachableShare);
    expect(comparison).toMatchObject({ verdict: 'worse', by: 'sessions', losesMore: true });
  });

  it('the data of a zone that never returns is gone in both worlds', async () => {
    const script = scriptOf({ nodes: 6, placesByZone: false }, inZone(FAULTS['host-gone'], 2, 2));
    const played = await drive(script);

    expect(goneShareOf(played)).toBeGreaterThan(0);
    expect(compareWithTwin(script, played)).toMatchObject({ by: 'requests', losesMore: false });
  });

  it('a fault of a member that only Quorate has started again has no twin', async () => {
    expect(await compared({}, FAULTS.crash(2), FAULTS.gc(2, 90))).toMatch(/^incomparable/);
  });
});
