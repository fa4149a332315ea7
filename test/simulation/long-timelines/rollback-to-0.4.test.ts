/** A rollback to version 0.4.0 in each state that it does not know ends no worse than that version alone. */

import { beforeAll, describe, expect, inject, it } from 'vitest';
import type { runLoop } from '../../../src/controller/loop.ts';
import { activeGroupState, type State } from '../../../src/core/model/state.ts';
import type { MemberState } from '../../../src/core/model/stored/group.ts';
import { hasFirstVersion, loopOfLastRelease } from '../failover/first-version.ts';
import { event, FAULTS, once, processFault, serviceFault, threadFault } from '../stories/faults.ts';
import { endingOf } from '../stories/play.ts';
import { story } from '../stories/story.ts';
import { drive, type Played, type Script } from '../world/drive.ts';
import { at, type Trouble } from '../world/faults.ts';
import { SET_UP } from '../world/fleet.ts';
import { NEVER } from '../world/node.ts';
import { EQUAL_WITHIN_MS } from '../world/twin.ts';

const { hang } = FAULTS;
const reboot = serviceFault('reboot', 45_000);
const loop = processFault({ kind: 'crashLoop', upMs: 40_000 });
const NOT_ENABLED = { isUnitDisabled: true } as const;
const RESTARTS = { policy: { restart: true } } as const;
const SLOW_SSM = { ...RESTARTS, ssmMs: [6_000, 6_000], ssmReportMs: 6_000 } as const;

const anyMember = (state: State, holds: (member: MemberState) => boolean): boolean =>
  Object.values(activeGroupState(state).nodes).some(holds);

const STATES: readonly (readonly [string, Partial<Script>, readonly Trouble[], (state: State) => boolean])[] = [
  ['a start after a reboot is sent', NOT_ENABLED, [reboot(2)], ({ restarts }) => restarts?.[0]?.phase === 'start'],
  [
    'a member that was started after a reboot joins',
    NOT_ENABLED,
    [reboot(2)],
    ({ restarts }) => restarts?.[0]?.phase === 'join',
  ],
  [
    'a stop is remembered',
    {},
    [serviceFault('stop', 90_000)(2)],
    ({ asked }) => asked?.[0]?.outage?.wasStopped === true,
  ],
  [
    'a member that is left down has paged',
    {},
    [serviceFault('stop', 330_000)(2)],
    ({ told }) => told?.pagedAtMs !== undefined,
  ],
  ['a member that has crashed twice is kept out', {}, [loop(2)], ({ exits }) => exits?.[1]?.isConfirmed === true],
  ['a crash loop is being replaced', {}, [loop(2)], ({ retirement }) => retirement !== null],
  [
    'the target group is detached',
    {},
    [{ at: at(), what: 'targetGroupDetached', lastsMs: 90_000 }],
    ({ told }) => told?.pagedAtMs !== undefined,
  ],
  [
    'a new member waits in its launch hook',
    {},
    [{ at: at(), what: 'badLaunch', as: 'stuckHook' }, hang(2, 1)],
    (state) => anyMember(state, ({ noTraffic }) => noTraffic?.cause === 'Pending:Wait'),
  ],
  [
    'target health is awaited',
    {},
    [
      { at: at(), what: 'application', seenBy: 'everyone', lastsMs: 30_000 },
      { at: at(20), what: 'unread', read: 'targetHealth', as: 'throttled', lastsMs: 60_000 },
    ],
    (state) => activeGroupState(state).unreadSinceMs !== undefined,
  ],
  [
    "a new instance has the group's grace period",
    { bootMs: 320_000, graceMs: 900_000 },
    [{ at: at(), what: 'scaleOut', size: 4 }],
    (state) => anyMember(state, ({ condition }) => condition === 'Starting'),
  ],
  [
    'slow answers about backups are collected',
    {},
    [{ at: at(), what: 'slowBackupAnswer', nodes: [2], lastsMs: 60_000 }, serviceFault('restart', 0)(2)],
    (state) => activeGroupState(state).backups?.answers !== undefined,
  ],
  [
    'a slow fence is awaited',
    SLOW_SSM,
    [hang(2)],
    ({ evictions }) =>
      evictions.some(({ rungs }) =>
        rungs.some((each) => each.rung === 'fence' && each.deadlineMs - each.startedAtMs > 6_000),
      ),
  ],
  [
    'a member is started beside a stalled one',
    RESTARTS,
    [threadFault({ on: 'partition', lastsMs: 90_000 })(1)],
    ({ restarts }) => restarts?.[0]?.phase === 'join',
  ],
  [
    'a handover has passed its member to a graceful replacement',
    { bootMs: 105_000 },
    [
      { at: at(), what: 'spot', nodes: [0] },
      { at: at(20), what: 'spot', nodes: [1] },
    ],
    ({ evictions }) => evictions[0]?.begunBy === 'retirement',
  ],
];

const BOTH_HANG = [hang(1), hang(2)];

const SET_UP_STATES: readonly (readonly [string, readonly Trouble[], (state: State) => boolean])[] = [
  [
    'a timed kill is sent',
    [processFault({ kind: 'pause', lastsMs: 60_000 })(2)],
    ({ witnessedKill }) => witnessedKill?.isTimed === true,
  ],
  ['the kills of a majority are sent', BOTH_HANG, ({ majorityKills }) => majorityKills !== undefined],
  ['a majority is started', BOTH_HANG, ({ restarts }) => restarts?.[0]?.phase === 'start'],
  ['a majority joins', BOTH_HANG, ({ restarts }) => restarts?.[0]?.phase === 'join'],
  ['a majority has rejoined', BOTH_HANG, ({ restarts }) => restarts?.[0]?.phase === 'rejoined'],
  [
    'one is killed and one hangs',
    [hang(1), hang(2, 2)],
    ({ restarts, majorityKills }) => restarts !== undefined && majorityKills !== undefined,
  ],
  [
    'a backup count is being read',
    [serviceFault('restart', 0)(2)],
    (state) =>
      anyMember(
        state,
        ({ backupConfig: config }) => config?.readAtMs !== undefined && config.readAtMs < config.askedAtMs,
      ),
  ],
];

describe.skipIf(!hasFirstVersion)('a rollback', () => {
  let released: typeof runLoop;
  beforeAll(async () => {
    released = await loopOfLastRelease(inject('scratch'));
  });

  it.each(SET_UP_STATES)('leaves no member down while %s', async (_, faults, isDue) => {
    const rollback = once(
      ({ state }) => state !== null && isDue(state),
      event(0, (stage) => stage.deploy(released)),
    );
    const played = await drive(story('', 15, { ...SET_UP, failover: 'tell' }, [...faults, rollback]).script);
    expect([endingOf(played), played.users.lostShare]).toEqual([{ active: 'blue', serving: 3, left: [] }, 0]);
  });

  it.each(STATES)('while %s', async (_, fleet, faults, isDue) => {
    const deploys = (atS: number): Trouble => event(atS, (stage) => stage.deploy(released));
    const playWith = async (change: Trouble) =>
      await drive(story('', 7, { failover: 'tell', hasElbChecks: true, ...fleet }, [...faults, change]).script);
    const alone = await playWith(deploys(-20));
    const rolledBack = await playWith(once(({ state }) => state !== null && isDue(state), deploys(0)));
    const servingIn = ({ truth }: Played): number =>
      truth.staying().filter((node) => truth.isGood(node) && node.deregisteredAtMs === NEVER).length;
    expect(rolledBack.wrongs.length).toBeLessThanOrEqual(alone.wrongs.length);
    expect(rolledBack.users.lostShare).toBeLessThanOrEqual(alone.users.lostShare);
    expect(rolledBack.users.failedMs).toBeLessThanOrEqual(alone.users.failedMs + EQUAL_WITHIN_MS);
    expect(servingIn(rolledBack)).toBeGreaterThanOrEqual(servingIn(alone));
    expect(rolledBack.truth.fenced()).toEqual([]);
    expect(rolledBack.truth.aws.suspended().length).toBeLessThanOrEqual(alone.truth.aws.suspended().length);
  });
});
