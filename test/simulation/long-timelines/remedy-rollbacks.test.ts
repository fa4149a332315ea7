/** The previous release finishes each step of an application's remedy, and the reverse. */

import { beforeAll, describe, expect, inject, it } from 'vitest';
import { runLoop } from '../../../src/controller/loop.ts';
import { applicationRemediesOf } from '../../../src/core/model/application-remedies.ts';
import type { State } from '../../../src/core/model/state.ts';
import { hasPreviousRelease } from '../../support/package/releases.ts';
import { loopOfPreviousRelease } from '../failover/previous-release.ts';
import { applicationErrors, databaseOutage, dependencyAway, event, once, poolFills } from '../stories/faults.ts';
import { actionsOf, endingOf } from '../stories/play.ts';
import { story } from '../stories/story.ts';
import { drive } from '../world/drive.ts';
import { at, type Trouble } from '../world/faults.ts';
import { SET_UP } from '../world/fleet.ts';

const inStep = (step: string) => (state: State) => applicationRemediesOf(state)[0]?.step === step;
const inPhase = (phase: string) => (state: State) => state.restarts?.[0]?.phase === phase;
const BROKEN_HOST = applicationErrors(2, 9_000);

describe.skipIf(!hasPreviousRelease)('the previous release', () => {
  let released: typeof runLoop;
  beforeAll(async () => {
    released = await loopOfPreviousRelease(inject('scratch'));
  });
  const deploys = (atS: number, loop = released): Trouble => event(atS, (stage) => stage.deploy(loop));
  const when = (isDue: (state: State) => boolean, deploy: Trouble): Trouble =>
    once(({ state }) => state !== null && isDue(state), deploy);
  const expectRecovery = async (minutes: number, ...troubles: readonly Trouble[]) => {
    const played = await drive(
      story(
        '',
        minutes,
        { ...SET_UP, restartsAlways: false, failover: 'tell', quietFromMs: at(60 * minutes) },
        troubles,
      ).script,
    );
    expect([played.users.lostShare, played.wrongs, played.state?.aside]).toEqual([0, [], []]);
    expect(endingOf(played)).toEqual({ active: 'blue', serving: 3, left: [] });
    return played;
  };

  it.each<readonly [string, number, Trouble, (state: State) => boolean]>([
    ['a drain', 5, poolFills(2), (state) => inStep('drain')(state) && state.aside[0]?.isOut === true],
    [
      'a drain whose check then passes',
      3,
      applicationErrors(2, 40, 0, 'probers'),
      ({ aside }) => aside[0]?.isOut === true,
    ],
    ...['stop', 'start', 'join'].map(
      (phase) => [`a restart in its phase ${phase}`, 5, poolFills(2), inPhase(phase)] as const,
    ),
    ['a restart that cannot start', 9, databaseOutage(0, 300), ({ restarts }) => restarts?.[0]?.retry !== undefined],
    ['the wait for a spare', 13, BROKEN_HOST, inStep('spare')],
    ['a replacement whose spare serves', 13, BROKEN_HOST, ({ retirement }) => retirement?.phase === 'safe'],
  ])('finishes %s', async (_, minutes, fault, isDue) => {
    await expectRecovery(minutes, fault, when(isDue, deploys(0)));
  });

  const ALL_FAIL = {
    at: at(),
    what: 'application',
    seenBy: 'everyone',
    answersErrors: true,
    lastsMs: 480_000,
  } as const;

  it.each<readonly [string, Trouble, (state: State) => boolean]>([
    ['a retry beside a spare', ALL_FAIL, (state) => inPhase('stop')(state) && state.retirement !== null],
    [
      'the wait for a retry',
      ALL_FAIL,
      (state) => applicationRemediesOf(state)[0]?.retries === 1 && inStep('spare')(state),
    ],
    ['the restarts that follow', dependencyAway(300), (state) => state.applicationRemedies?.helped !== undefined],
  ])('finishes %s', async (_, fault, isDue) => {
    await expectRecovery(20, fault, when(isDue, deploys(0)));
  });

  it.each(['stop', 'start', 'join'])('is upgraded during its restart, in the phase %s', async (phase) => {
    const played = await expectRecovery(5, deploys(-29), poolFills(2), when(inPhase(phase), deploys(0, runLoop)));
    expect(actionsOf(played, 'start', 'replace')).toEqual(['start i-2']);
  });

  it('leaves a record of a drain, which restarts nobody after the next upgrade', async () => {
    const faults = [applicationErrors(2, 40), applicationErrors(2, 100, 400)];
    const played = await expectRecovery(10, ...faults, when(inStep('drain'), deploys(0)), deploys(420, runLoop));
    expect(actionsOf(played, 'stop')).toEqual([]);
  });
});
