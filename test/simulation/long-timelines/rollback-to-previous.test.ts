/**
 * The previous release finishes the remedies that this version has begun, and the reverse.
 * remedy-rollbacks.test.ts has the steps of an application's remedy.
 */
import { beforeAll, describe, expect, inject, it } from 'vitest';
import { runLoop } from '../../../src/controller/loop.ts';
import type { State } from '../../../src/core/model/state.ts';
import { hasPreviousRelease } from '../../support/package/releases.ts';
import { loopOfPreviousRelease } from '../failover/previous-release.ts';
import { command, event, FAULTS, once, poolFills, processFault } from '../stories/faults.ts';
import { actionsOf, endingOf } from '../stories/play.ts';
import { story } from '../stories/story.ts';
import { drive, type Played } from '../world/drive.ts';
import { at, type Trouble } from '../world/faults.ts';
import { SET_UP } from '../world/fleet.ts';
import type { Stage } from '../world/stage.ts';

const { hang, stall, waves } = FAULTS;
type Moment = readonly [string, Trouble, (state: State) => boolean];

const inPhase = (phase: string) => (state: State) => state.restarts?.[0]?.phase === phase;
const isEvicting = ({ evictions }: State): boolean => evictions.length > 0;

const MOMENTS: readonly Moment[] = [
  ['the kill of a hung member', hang(2), ({ witnessedKill }) => Boolean(witnessedKill)],
  ['the start of a hung member', hang(2), inPhase('start')],
  ['its join', hang(2), inPhase('join')],
  ['the kill of a stalled member', stall(2), isEvicting],
  ['the start of a member that kept pausing', waves(2), inPhase('start')],
  ['the kill in a second pause', waves(2), ({ witnessedKill }) => witnessedKill?.isSecondPause === true],
  ['the stop of a silent application', poolFills(2), ({ restarts }) => restarts?.[0]?.remedy?.isSilent === true],
  ['the kill after that stop', poolFills(2), isEvicting],
  ['the drain of a commanded restart', command('restart')(0, 2), inPhase('drain')],
  ['the start of a commanded restart', command('restart')(0, 2), inPhase('start')],
];

describe.skipIf(!hasPreviousRelease)('the previous release', () => {
  let released: typeof runLoop;
  beforeAll(async () => {
    released = await loopOfPreviousRelease(inject('scratch'));
  });
  const deploys = (atS: number, loop: typeof runLoop): Trouble => event(atS, (stage) => stage.deploy(loop));

  const expectOneRestart = async ([, fault, isDue]: Moment, next: typeof runLoop, ...before: readonly Trouble[]) => {
    let hasChanged = false;
    const change = event(0, (stage) => {
      hasChanged = true;
      stage.deploy(next);
    });
    const troubles = [...before, fault, once(({ state }) => state !== null && isDue(state), change)];
    const played = await drive(story('', 6, { ...SET_UP, failover: 'tell', calmMs: 120_000 }, troubles).script);

    expect([hasChanged, actionsOf(played, 'start', 'replace')]).toEqual([true, ['start i-2']]);
    expect([played.users.lostShare, played.wrongs, played.state?.aside]).toEqual([0, [], []]);
    expect(endingOf(played)).toEqual({ active: 'blue', serving: 3, left: [] });
  };

  it.each(MOMENTS)('takes over during %s', async (...moment) => {
    await expectOneRestart(moment, released);
  });

  it.each(MOMENTS)('is upgraded during %s', async (...moment) => {
    await expectOneRestart(moment, runLoop, deploys(-29, released));
  });

  /** Rolls back a fleet with one backup. Also returns what the previous release has done. */
  const rollBack = async (minutes: number, faults: readonly Trouble[], isDue: (stage: Stage) => boolean) => {
    let actsBefore = 0;
    const rollback = event(0, (stage) => {
      actsBefore = stage.acts.length;
      stage.deploy(released);
    });
    // A fast kill is not preceded by a quarantine.
    const fleet = {
      ...SET_UP,
      backupCount: 1,
      profile: 'balanced',
      policy: {},
      failover: 'tell',
      quietFromMs: at(60 * minutes),
    } as const;
    const played = await drive(story('', minutes, fleet, [...faults, once(isDue, rollback)]).script);
    const afterwards: Played = { ...played, acts: played.acts.slice(actsBefore) };
    return { played, afterwards };
  };

  it('leaves a quarantined instance in Standby alone', async () => {
    const pause = processFault({ kind: 'pause', lastsMs: 150_000 });
    const inStandby = ({ truth }: Pick<Stage, 'truth'>) =>
      truth.nodes.filter(({ lifecycle }) => lifecycle === 'Standby');
    const { played } = await rollBack(10, [pause(2), pause(3)], (stage) => inStandby(stage).length === 2);

    expect(actionsOf(played, 'kill', 'stop', 'replace', 'terminate')).toEqual([]);
    expect(inStandby(played).map(({ quarantine }) => quarantine !== null)).toEqual([true, true]);
    expect([played.wrongs, endingOf(played).serving]).toEqual([[], 3]);
  });

  it('finishes an eviction that has only quarantined its victim', async () => {
    const isQuarantined = ({ state }: Stage) => state?.evictions[0]?.wasQuarantined === true;
    const { played, afterwards } = await rollBack(6, [hang(2)], isQuarantined);

    // The previous release takes the quarantine for the kill.
    expect(actionsOf(played, 'quarantine', 'kill', 'replace')).toEqual(['quarantine i-2', 'replace i-2']);
    expect(actionsOf(afterwards, 'replace')).toEqual(['replace i-2']);
    expect([played.users.lostShare, played.wrongs, played.state?.evictions]).toEqual([0, [], []]);
    expect(endingOf(played)).toEqual({ active: 'blue', serving: 3, left: [] });
  });
});
