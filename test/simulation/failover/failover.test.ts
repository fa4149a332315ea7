/** A loss of quorum, from the first symptom to the last restored setting. */
import { beforeAll, describe, expect, it } from 'vitest';
import { POLICY } from '../../support/core/observations.ts';
import { command, FAULTS, inPhase, paused } from '../stories/faults.ts';
import { actionsOf, endingOf, phasesOf, play, rollbackReasonsOf, secondOf } from '../stories/play.ts';
import type { Played } from '../world/drive.ts';
import { at, type Trouble } from '../world/faults.ts';
import { DEFAULT_CHECK } from '../world/fleet.ts';
import {
  ALL_CRASH,
  BLUE_KEPT,
  DROPS_HUNG,
  FOR_GOOD,
  FULL_COPIES,
  MUTE_STANDBY,
  NO_QUARANTINES,
  ON_BLUE,
  ON_GREEN,
  onceSwitched,
  REBUILD_PHASES,
  recovers,
  switchover,
  TWO_HANG,
} from './common.ts';

const { hang, crash } = FAULTS;

describe('the failover after two of three hang', () => {
  let played: Played;
  beforeAll(async () => {
    played = await play(3, DROPS_HUNG, TWO_HANG);
  });

  it('moves the sessions and the traffic to the standby, and keeps the old group', () => {
    // There is no `isolate` phase, because Hazelcast has dropped the unhealthy members. There is no `verify` phase,
    // because verification completes before the first copy pass ends.
    expect(phasesOf(played)).toEqual(['launch', 'form', 'copy', 'switch', 'drain', 'settle']);
    expect(endingOf(played)).toEqual(BLUE_KEPT);
  });

  it('reports how long it waits for quorum to return, and what session replication has copied', () => {
    const sentences = played.reports.map(({ sentence }) => sentence).join('\n');
    expect(sentences).toMatch(
      /blocked by insufficient evidence \(I2\): quorum lost; a failover is needed unless it recovers \(expected loss: about 33 % .*\), [\d.]+ s more\./,
    );
    expect(sentences).toMatch(/draining the old group.*; session replication has copied \d+00 sessions\.\n/);
  });

  it('without a wait for a last copy, begins and acts in the tick that confirms the loss', async () => {
    const { reports } = await play(1, { policy: { ...NO_QUARANTINES, lastCopyWaitMs: 0 } }, TWO_HANG);
    const lost = reports.find(({ cluster }) => cluster.condition === 'QuorumLost')!;
    const begun = reports.find(({ failover }) => failover !== null)!;
    expect(begun.atMs - lost.atMs).toBeLessThan(POLICY.confirmMs + POLICY.suspectTickEveryMs);
    expect(begun.plan.kind).toBe('act');
  });

  it('observes its own changes, and requests none twice', () => {
    const requests = actionsOf(played);
    expect(requests).toEqual([...new Set(requests)]);
  });

  it('announces the traffic switch beforehand', () => {
    const announced = played.reports.find(({ failover }) => failover?.phase === 'switch')!;
    expect(announced.plan.kind).toBe('watch');
    expect(played.acts.find(({ act }) => act.kind === 'switch')!.atMs).toBeGreaterThan(announced.atMs);
  });
});

describe('when two of three hang', () => {
  it('begins no failover on the evidence of its probers alone, while the load balancer still finds the targets healthy', async () => {
    const healthCheck = { ...DEFAULT_CHECK, intervalMs: 300_000 };
    const played = await play(2, { healthCheck, policy: NO_QUARANTINES }, TWO_HANG);
    expect(actionsOf(played)).toEqual([]);
    expect(played.reports.at(-1)?.sentence).toMatch(/\(I2\): only the probers see the loss of quorum/);
  });

  it('has the load balancer check the new group only once that can be healthy', async () => {
    const played = await play(4, { ...FULL_COPIES, standby: { bootMs: 60_000, healthCheck: DEFAULT_CHECK } }, TWO_HANG);
    expect(secondOf(played, 'preview')).toBeGreaterThan(secondOf(played, 'scale green')! + 60);
    expect(endingOf(played)).toEqual(ON_GREEN);
  });

  it('kills the unhealthy members at once if their data is elsewhere', async () => {
    const { reports } = await play(2, FULL_COPIES, TWO_HANG);
    const killing = reports.find(({ plan }) => plan.kind === 'act' && plan.acts.some(({ kind }) => kind === 'kill'));
    expect(killing?.failover?.phase).toBe('launch');
  });

  it('with prefer: data, kills none, and switches once Hazelcast has dropped them', async () => {
    const played = await play(4, { policy: { prefer: 'data' }, heartbeatMs: 120_000 }, TWO_HANG);
    expect(actionsOf(played, 'kill', 'switch')).toEqual(['switch green']);
    expect(played.users.lostShare).toBeLessThan(0.35);
  });

  it('rolls back when they recover in time', async () => {
    const played = await play(3, { bootMs: 15_000, policy: NO_QUARANTINES }, [
      ...TWO_HANG,
      inPhase('form', recovers('blue', 0)),
    ]);
    expect(rollbackReasonsOf(played)).toEqual(['the old cluster has recovered']);
    expect(endingOf(played)).toEqual(ON_BLUE);
  });

  it('rebuilds in place without a standby, and keeps the healthy member', async () => {
    const played = await play(3, { failover: 'rebuild' }, TWO_HANG);
    expect(phasesOf(played)).toEqual(REBUILD_PHASES);
    expect(actionsOf(played, 'kill', 'replace', 'enterStandby')).toEqual(['enterStandby i-2', 'enterStandby i-3']);
    expect(endingOf(played)).toEqual(ON_BLUE);
  });

  it('only reports the failover that it would start, if the fleets file says so', async () => {
    const played = await play(1, { policy: { failover: 'tell' } }, TWO_HANG);
    expect(actionsOf(played)).toEqual([]);
    expect(played.reports.at(-1)?.sentence).toMatch(
      /\(I5\): a failover needs your approval.* \(expected loss: about 33 % of the sessions/,
    );
  });

  it('does nothing in shadow mode or while paused', async () => {
    expect(actionsOf(await play(2, { policy: { mode: 'shadow' } }, TWO_HANG))).toEqual([]);
    expect(actionsOf(await play(2, {}, [paused(-10, Infinity), ...TWO_HANG]))).toEqual([]);
  });

  it('continues with the new group when the routing is unreadable for a while after the switch', async () => {
    const played = await play(4, FULL_COPIES, [
      ...TWO_HANG,
      onceSwitched({ at: at(), what: 'routingError', lastsMs: 60_000 }),
    ]);
    expect(rollbackReasonsOf(played)).toEqual([]);
    expect(endingOf(played)).toEqual(ON_GREEN);
  });
});

describe('when all crash', () => {
  it('fails over to the standby without session replication', async () => {
    const played = await play(3, {}, ALL_CRASH);
    expect(phasesOf(played)).toEqual(['launch', 'form', 'switch', 'drain', 'retire']);
    expect(actionsOf(played, 'carry')).toEqual([]);
    expect(endingOf(played)).toEqual(ON_GREEN);
  });

  const ON_STANDBY = { ...FOR_GOOD, side: 'green' } as const;

  it.each<[string, Trouble, RegExp]>([
    ['there is no capacity', { ...ON_STANDBY, what: 'noCapacity', launches: 1 }, /^1 of 3 instances run after 300 s/],
    [
      'its members find no others',
      { ...ON_STANDBY, what: 'discovery' },
      /^the standby cluster does not form: its 3 members/,
    ],
    [
      'its members do not start',
      { at: at(), what: 'badRelease', side: 'green' },
      /^the standby cluster does not form: 0 of 3 .* after 300 s/,
    ],
    [
      'its members cannot be read',
      { ...ON_STANDBY, what: 'membersUnreadable' },
      /^the standby cluster does not form: 0 of 3 .* after 300 s: .* is HEALTH_CHECK on\?/,
    ],
    ['it does not answer', MUTE_STANDBY, /does not answer through the load balancer/],
  ])('rebuilds in place when the standby is no help: %s', async (_, trouble, reason) => {
    const played = await play(12, {}, [trouble, ...ALL_CRASH]);
    expect(rollbackReasonsOf(played)).toEqual([expect.stringMatching(reason)]);
    expect(phasesOf(played).slice(-3)).toEqual(REBUILD_PHASES);
    expect(endingOf(played)).toEqual(ON_BLUE);
  });

  it('delays a rebuild while the routing is briefly unreadable', async () => {
    const played = await play(3, {}, [...ALL_CRASH, { at: at(), what: 'routingError', lastsMs: 25_000 }]);
    expect(actionsOf(played, 'replace')).toEqual([]);
    expect(endingOf(played)).toEqual(ON_GREEN);
  });

  it('suspends a rebuild while paused', async () => {
    const played = await play(2, { failover: 'rebuild' }, [...ALL_CRASH, inPhase('replace', paused(0, Infinity))]);
    expect(actionsOf(played, 'replace')).toEqual([]);
  });
});

it('replaces three crashed members of five one by one while the remaining ones serve', async () => {
  const played = await play(10, { nodes: 5 }, [crash(3), crash(4), crash(5)]);
  expect(phasesOf(played)).toEqual([]);
  expect(endingOf(played)).toEqual({ ...ON_BLUE, serving: 5 });
});

describe("on an operator's command", () => {
  it('switches a healthy cluster over, kills no member, and answers the command', async () => {
    const played = await play(3, {}, [switchover(0)]);
    expect(actionsOf(played, 'kill')).toEqual([]);
    expect(played.state?.orders).toMatchObject([{ kind: 'move', status: 'done' }]);
    expect(endingOf(played)).toEqual(ON_GREEN);
  });

  it.each(['data', 'mitigation'] as const)(
    'a failover with prefer: %s kills the hung member, so that its sessions become readable',
    async (prefer) => {
      const played = await play(3, { policy: { prefer } }, [hang(3), command('failover')(3)]);
      expect(actionsOf(played, 'kill')).toEqual(['kill i-3']);
      expect(played.users.lostShare).toBe(0);
      expect(endingOf(played)).toEqual(ON_GREEN);
    },
  );
});
