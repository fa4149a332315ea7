/** Faults that only resemble a lost cluster cost no member, although automatic failover is on (`failover: act`). */
import { describe, expect, it } from 'vitest';
import {
  command,
  event,
  FAULTS,
  inPhase,
  once,
  paused,
  processFault,
  serviceFault,
  threadFault,
} from '../stories/faults.ts';
import { actionsOf, endingOf, phasesOf, play, secondOf } from '../stories/play.ts';
import type { Played } from '../world/drive.ts';
import { at, type Trouble } from '../world/faults.ts';
import { NEVER } from '../world/node.ts';
import { NO_QUARANTINES, ON_BLUE } from './common.ts';

const { hang, crash, stall } = FAULTS;
const ALWAYS = { at: at(), lastsMs: Infinity };
const ALL_STALL = [stall(1), stall(2), stall(3)];
const DATABASE_DOWN: Trouble = { ...ALWAYS, what: 'application', seenBy: 'everyone', side: 'blue' };
const SILENT_STANDBY: Trouble = { ...ALWAYS, what: 'application', seenBy: 'probers', side: 'green' };
const SWITCHOVER = command('move')(0);

const NO_STANDBY = { failover: 'rebuild' } as const;
const ELB = { hasElbChecks: true };
const FAILS_OVER_SOON = { policy: { stallFailoverMs: 20_000 } };

const pausesFor = (seconds: number) => processFault({ kind: 'pause', lastsMs: seconds * 1_000 });

/** The members that were killed or terminated, by Quorate or by Auto Scaling. */
const destroyed = ({ truth }: Played): readonly string[] =>
  truth.nodes.filter((node) => node.isMasked || node.terminatedAtMs !== NEVER).map(({ instanceId }) => instanceId);
const OLD_GROUP = ['i-1', 'i-2', 'i-3'];

describe('under health checks of type ELB', () => {
  it.each([
    ['a stall of all members', ALL_STALL, []],
    ['a database that is down', [DATABASE_DOWN], ['i-4']],
  ])('15 minutes of %s cost no member, and operators are paged and reminded', async (_, troubles, spares) => {
    const played = await play(16, { ...ELB, ...NO_STANDBY }, troubles);
    // Only the spare that was tried for the application is terminated.
    expect([destroyed(played), phasesOf(played)]).toEqual([spares, []]);
    // Each `suspend` schedules an automatic resume of the health checks 10 min later. Quorate repeats the action every
    // 4 min to postpone that resume.
    expect(actionsOf(played, 'suspend', 'unsuspend')).toEqual(Array(4).fill('suspend blue'));
    expect(played.messages.map(({ kind }) => kind)).toEqual(expect.arrayContaining(['page', 'reminder']));
  });

  it('a stall costs no member while Quorate is paused', async () => {
    const played = await play(7, { ...ELB, ...NO_STANDBY }, [...ALL_STALL, paused(30, 600)]);
    expect(actionsOf(played, 'suspend')).toHaveLength(2);
    expect(destroyed(played)).toEqual([]);
  });

  it.each([
    ['stalls', ALL_STALL],
    ['loses its database', [DATABASE_DOWN]],
  ])('a rollback hands no member to Auto Scaling if the old group %s meanwhile', async (_, troubles) => {
    const played = await play(9, ELB, [SILENT_STANDBY, SWITCHOVER, inPhase('form', ...troubles)]);
    expect(phasesOf(played)).toContain('undo');
    expect(destroyed(played).filter((id) => OLD_GROUP.includes(id))).toEqual([]);
    expect(played.state?.failover).toBeNull();
  });

  it('the end of a failover hands no member to Auto Scaling if the new group stalls meanwhile', async () => {
    // Auto Scaling checks an instance only after a grace period of 5 min, which the long drain outlasts.
    const fleet = { ...ELB, policy: { drainMs: 300_000 } };
    const played = await play(8, fleet, [SWITCHOVER, inPhase('retire', stall(4), stall(5), stall(6))]);
    expect([destroyed(played), played.state?.failover]).toEqual([OLD_GROUP, null]);
  });
});

describe('a stalled cluster', () => {
  it('is left alone when the stall ends within 5 min', async () => {
    const played = await play(
      7,
      {},
      [1, 2, 3].map((member) => threadFault({ lastsMs: 60_000 })(member)),
    );
    expect(actionsOf(played)).toEqual([]);
    expect(played.reports.map(({ sentence }) => sentence).join()).toContain('all members respond and all are waiting');
    expect(endingOf(played)).toEqual({ active: 'blue', serving: 3, left: [] });
  });

  it('of 2 members is repaired in place by their quarantine', async () => {
    const played = await play(3, ELB, ALL_STALL.slice(1));
    expect(actionsOf(played, 'enterStandby')).toEqual(['enterStandby i-2', 'enterStandby i-3']);
    expect([destroyed(played), phasesOf(played), endingOf(played)]).toEqual([[], [], ON_BLUE]);
  });

  it.each([
    [2, NO_QUARANTINES],
    [3, {}],
  ])(
    'of %i members without a quarantine fails over after 5 min, and the old group runs until it is retired',
    async (count, policy) => {
      const isRetained = event(570, ({ state, truth }) => {
        expect(state).toMatchObject({ failover: null, retained: { side: 'blue' } });
        expect(truth.groups.blue.staying(truth.nowMs)).toHaveLength(3);
        expect(truth.groups.blue.suspended.toSorted()).toEqual(['AZRebalance', 'HealthCheck', 'ReplaceUnhealthy']);
      });
      const played = await play(11, { ...ELB, policy }, [
        ...ALL_STALL.slice(-count),
        isRetained,
        command('retire')(571),
      ]);
      expect(secondOf(played, 'scale')).toBeGreaterThanOrEqual(300);
      expect(actionsOf(played, 'kill')).toEqual([]);
      expect(endingOf(played)).toEqual({ active: 'green', serving: 3, left: [] });
      expect([played.state?.retained, played.state?.orders]).toMatchObject([undefined, [{ status: 'done' }]]);
    },
  );

  it('is not rebuilt when the standby fails verification', async () => {
    const played = await play(5, FAILS_OVER_SOON, [...ALL_STALL, SILENT_STANDBY]);
    expect(phasesOf(played).at(-1)).toBe('undo');
    expect([destroyed(played), played.state?.failover]).toEqual([['i-101', 'i-102', 'i-103'], null]);
  });

  it('is retained when an abort cannot fail back to it', async () => {
    const played = await play(8, { ...ELB, ...FAILS_OVER_SOON }, [...ALL_STALL, inPhase('drain', command('abort')(0))]);
    expect(destroyed(played)).toEqual([]);
    expect(played.state).toMatchObject({ failover: null, retained: { side: 'blue' } });
  });

  it("is rebuilt on an operator's command", async () => {
    const played = await play(4, NO_STANDBY, [...ALL_STALL, command('failover')(30)]);
    expect(destroyed(played)).toEqual(OLD_GROUP);
    expect(played.reports.find(({ failover }) => failover)?.failover?.expected).toContain('every session');
  });
});

describe('the retained group', () => {
  const retainedAnd = async (...troubles: readonly Trouble[]): Promise<Played> =>
    await play(4, FAILS_OVER_SOON, [
      stall(2),
      stall(3),
      once(({ state }) => state?.failover === null && state.retained !== undefined, ...troubles),
    ]);

  it('does not keep the new group from being protected', async () => {
    expect(destroyed(await retainedAnd(hang(4, 20)))).toEqual(['i-101']);
  });

  it('is no standby, however the new group fails', async () => {
    const played = await retainedAnd(crash(4, 60), crash(5, 60), crash(6, 60));
    expect(destroyed(played).filter((id) => OLD_GROUP.includes(id))).toEqual([]);
    expect(actionsOf(played, 'switch')).toEqual(['switch green']);
  });

  it('is forgotten when an operator scales it to zero', async () => {
    const played = await retainedAnd(event(20, ({ truth }) => truth.groups.blue.scale(0, 0, truth.nowMs)));
    expect([played.state?.retained, played.truth.aws.suspended()]).toEqual([undefined, []]);
  });

  it('cannot be retired when there is none', async () => {
    const played = await play(1, {}, [command('retire')(0)]);
    expect([played.state?.orders, actionsOf(played)]).toMatchObject([[{ status: 'refused' }], []]);
  });
});

it('a rebuild quarantines the members that hang, then the one that is stalled, and destroys none', async () => {
  const played = await play(3, NO_STANDBY, [hang(1), hang(2), stall(3)]);
  expect(actionsOf(played, 'enterStandby')).toEqual(OLD_GROUP.map((id) => `enterStandby ${id}`));
  expect([destroyed(played), endingOf(played)]).toEqual([[], ON_BLUE]);
});

describe('hosts that reboot', () => {
  const reboot = (members: readonly number[], downS: number): Trouble[] =>
    members.map((member) => serviceFault('reboot', downS * 1_000, 0)(member));

  it.each([
    ['two of three, with a standby', [2, 3], {}],
    ['two of three', [2, 3], NO_STANDBY],
    ['all, with a standby', [1, 2, 3], {}],
    ['all', [1, 2, 3], NO_STANDBY],
  ])('get their startup grace: %s', async (_, members, fleet) => {
    // A host that shuts down closes the member's port first, and becomes unreachable a few seconds later.
    const troubles = members.flatMap((member) => [crash(member), serviceFault('reboot', 60_000, 60_000)(member, 3)]);
    const played = await play(4, { ...ELB, ...fleet }, troubles);
    expect([destroyed(played), phasesOf(played)]).toEqual([[], []]);
  });

  it('get it too when their ports were never seen closed', async () => {
    expect(destroyed(await play(3, NO_STANDBY, reboot([1, 2, 3], 90)))).toEqual([]);
  });

  it('are not given up because the last member pauses for 2 s', async () => {
    expect(phasesOf(await play(3, {}, [...reboot([2, 3], 90), pausesFor(2)(1, 50)]))).toEqual([]);
  });

  it.each([
    ['takes over the rebuild', 400],
    ['follows the rebuild that has timed out', 700],
  ])("that stay away are replaced only by an operator's failover, which %s", async (_, atS) => {
    const played = await play(14, NO_STANDBY, [...reboot([1, 2, 3], 3_600), command('failover')(atS)]);
    expect(played.messages.filter(({ kind }) => kind === 'page')[1]?.text).toMatch(/quorate evict.*does not answer/s);
    expect(secondOf(played, 'replace')).toBeGreaterThanOrEqual(atS);
    expect([destroyed(played), endingOf(played)]).toEqual([OLD_GROUP, ON_BLUE]);
    expect(played.state?.orders).toMatchObject([{ status: 'done' }]);
  });
});

it("an operator's failover takes over a rebuild whose hosts cannot quarantine", async () => {
  const troubles = [hang(1), hang(2), hang(3), command('failover')(120)];
  const played = await play(4, { ...NO_STANDBY, cannotQuarantine: true }, troubles);
  expect(secondOf(played, 'kill')).toBeGreaterThanOrEqual(120);
  expect([destroyed(played), endingOf(played)]).toEqual([OLD_GROUP, ON_BLUE]);
});

it.each([2, 40])('a fleet of two is not rebuilt when one member restarts and the other pauses for %i s', async (s) => {
  // The health checks are too rare to notice anything. Only Quorate's own deregistration could therefore be mistaken
  // for independent confirmation of a fault.
  const healthCheck = { intervalMs: 300_000, healthyCount: 2, unhealthyCount: 2 };
  const restart = serviceFault('restart', 0, 100_000);
  const played = await play(3, { ...NO_STANDBY, nodes: 2, healthCheck }, [restart(2), pausesFor(s)(1, 40)]);
  expect(actionsOf(played)).toEqual(['deregister i-2', 'register i-2']);
});
