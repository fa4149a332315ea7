/** A rollback to version 0.5.0 in each state that it does not know ends no worse than that version alone. */

import { beforeAll, describe, expect, inject, it } from 'vitest';
import { runLoop } from '../../../src/controller/loop.ts';
import { activeGroupState, type State } from '../../../src/core/model/state.ts';
import { hasFirstVersion, loopOfLastRelease } from '../failover/first-version.ts';
import {
  cutLink,
  databaseFailover,
  event,
  FAULTS,
  inZone,
  once,
  poolFills,
  processFault,
  serviceFault,
} from '../stories/faults.ts';
import { actionsOf, endingOf } from '../stories/play.ts';
import { story } from '../stories/story.ts';
import { drive, type Script } from '../world/drive.ts';
import type { Trouble } from '../world/faults.ts';
import { SET_UP } from '../world/fleet.ts';

const { hang, crash, stall } = FAULTS;
const pause = processFault({ kind: 'pause', lastsMs: 25_000 });
const stop = serviceFault('stop', 5_000);
const FIVE = { nodes: 5, hasElbChecks: true } as const;
const RAISED = { ...SET_UP, hasRaisedBackups: true } as const;
const BLIP = inZone(processFault({ kind: 'offline', lastsMs: 40_000 }), 2, 2);

const isBlocked = ({ summary }: State): boolean => summary?.holds?.some(({ rail }) => rail === 'I13') === true;

const STATES: readonly (readonly [string, Partial<Script>, readonly Trouble[], (state: State) => boolean])[] = [
  ['silent last copies are awaited', FIVE, BLIP, isBlocked],
  [
    'they have returned, and are still drained',
    FIVE,
    BLIP,
    ({ aside, summary }) => aside.some(({ isOut }) => isOut) && summary?.holds?.length === 0,
  ],
  [
    'a majority hangs with counted copies',
    SET_UP,
    [hang(1), hang(2)],
    ({ summary }) => summary?.suspects?.length === 2,
  ],
  ['a majority pauses and a map lacks copies', RAISED, [pause(1), pause(2)], isBlocked],
  [
    'a count has permitted the eviction of a stalled member',
    SET_UP,
    [crash(2), stall(3, 7)],
    ({ evictions }) => evictions.length > 0,
  ],
  [
    'members have left together with a counted copy',
    { ...FIVE, backupCount: 2, bootMs: 60_000 },
    [serviceFault('stop', 60_000)(2), serviceFault('stop', 60_000)(3)],
    (state) => activeGroupState(state).backups?.copied?.length === 2,
  ],
  ['the other copy is about to be terminated', FIVE, [FAULTS['in-hook'](2), stall(3, 40)], isBlocked],
  [
    'a loss is being checked',
    { ...FIVE, stopsGracefully: true },
    [stop(2), stop(3, 7)],
    ({ summary }) => summary?.lossCheck !== undefined,
  ],
];

describe.skipIf(!hasFirstVersion)('version 0.5.0', () => {
  let released: typeof runLoop;
  beforeAll(async () => {
    released = await loopOfLastRelease(inject('scratch'), '7093773c');
  });
  const deploys = (atS: number, loop = released): Trouble => event(atS, (stage) => stage.deploy(loop));
  const playWith = async (fleet: Partial<Script>, ...troubles: readonly Trouble[]) =>
    await drive(story('', 7, { failover: 'tell', ...fleet }, troubles).script);

  it.each(STATES)('takes over while %s', async (_, fleet, faults, isDue) => {
    const alone = await playWith(fleet, ...faults, deploys(-29));
    const rollback = once(({ state }) => state !== null && isDue(state), deploys(0));
    const rolledBack = await playWith(fleet, ...faults, rollback);
    expect(rolledBack.users.lostShare).toBeLessThanOrEqual(alone.users.lostShare);
    expect([rolledBack.wrongs, endingOf(rolledBack).left, rolledBack.state?.aside]).toEqual([[], [], []]);
  });

  /** Pauses that spend the budget, but are too short for the kill in a second one. */
  const shortPauses = processFault({ kind: 'waves', pauseMs: 2_900, everyMs: 8_000 })(2);
  const inPhase = (phase: string) => (state: State) => state.restarts?.[0]?.phase === phase;
  it.each<readonly [string, readonly Trouble[], (state: State) => boolean]>([
    ...['stop', 'start', 'join'].flatMap((phase) => [
      [`a restart in its phase ${phase}`, [poolFills(2)], inPhase(phase)] as const,
      [`a trial in its phase ${phase}`, [databaseFailover()], inPhase(phase)] as const,
    ]),
    ['the drain of a pausing member', [shortPauses], inPhase('drain')],
    ['the stop of a pausing member', [shortPauses], inPhase('stop')],
    ['the kill in a second pause', [FAULTS.waves(2)], ({ witnessedKill }) => witnessedKill?.isSecondPause === true],
    ['a kill after a stop', [poolFills(2)], ({ evictions }) => evictions.length > 0],
    ['a replacement after a stop', [cutLink(2, 3)], ({ evictions }) => evictions.length > 0],
  ])('finishes %s', async (_, faults, isDue) => {
    const played = await playWith(
      SET_UP,
      ...faults,
      once(({ state }) => state !== null && isDue(state), deploys(0)),
    );
    expect(actionsOf(played, 'start', 'replace')).toHaveLength(1);
    expect([played.users.lostShare, played.wrongs, endingOf(played).left, played.state?.aside]).toEqual([
      0,
      [],
      [],
      [],
    ]);
  });

  it.each(['stop', 'start', 'join'])('is upgraded again during a restart, in the phase %s', async (phase) => {
    const when = (due: string, deploy: Trouble) => once(({ state }) => state !== null && inPhase(due)(state), deploy);
    const played = await playWith(SET_UP, poolFills(2), when('stop', deploys(0)), when(phase, deploys(3, runLoop)));
    expect([actionsOf(played, 'start').length, actionsOf(played, 'replace')]).toEqual([1, []]);
    expect([played.users.lostShare, played.wrongs, endingOf(played).left, played.state?.aside]).toEqual([
      0,
      [],
      [],
      [],
    ]);
  });

  it('leaves a member that keeps pausing, which an upgrade then restarts', async () => {
    const faults = [deploys(-29), FAULTS.waves(2)];
    expect(actionsOf(await playWith(SET_UP, ...faults), 'stop')).toEqual([]);
    const upgraded = await playWith(SET_UP, ...faults, deploys(60, runLoop));
    expect([actionsOf(upgraded, 'start').length, upgraded.users.lostShare, upgraded.wrongs]).toEqual([1, 0, []]);
  });

  it('kills a majority although a map lacks copies, and an upgrade does not trust its record', async () => {
    const faults = [deploys(-29), pause(1), pause(2)];
    expect((await playWith(RAISED, ...faults)).users.lostShare).toBeGreaterThan(0);
    expect(actionsOf(await playWith(RAISED, ...faults, deploys(2, runLoop)), 'kill')).toEqual([]);
  });
});
