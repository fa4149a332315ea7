/**
 * A deploy replaces the controller in the middle of any operation, and a rollback restores the previous release. Each
 * version resumes from the other's row in every phase, with the same result as a single version.
 */
import { beforeAll, describe, expect, inject, it } from 'vitest';
import { runLoop } from '../../../src/controller/loop.ts';
import { activeGroupState, type State } from '../../../src/core/model/state.ts';
import { T0 } from '../../support/core/observations.ts';
import { hasPreviousRelease } from '../../support/package/releases.ts';
import { afterAction, command, event, FAULTS, inPhase, once } from '../stories/faults.ts';
import { endingOf } from '../stories/play.ts';
import { story } from '../stories/story.ts';
import { drive, type Script } from '../world/drive.ts';
import { at, type Trouble } from '../world/faults.ts';
import type { Stage } from '../world/stage.ts';
import { loopOfPreviousRelease } from './previous-release.ts';

const { hang, crash } = FAULTS;
const TWO_HANG = [hang(2), hang(3)];
const ALL_CRASH = [crash(1), crash(2), crash(3)];
const SWITCHOVER = command('move')(0);
const ABORT = command('abort')(0);
const SILENT_STANDBY: Trouble = { at: at(), what: 'application', seenBy: 'probers', side: 'green', lastsMs: Infinity };

const STORIES: readonly (readonly [name: string, phases: string, Partial<Script>, readonly Trouble[]])[] = [
  ['a failover', 'launch form copy switch drain', {}, TWO_HANG],
  ['a failover after a total loss', 'drain retire', {}, ALL_CRASH],
  ['a switchover', 'launch form copy switch drain retire', {}, [SWITCHOVER]],
  ['a restore', 'restore switch', { policy: { vault: { everyMs: 60_000, maxAgeMs: 3_600_000 } } }, ALL_CRASH],
  ['a rebuild', 'replace form settle', { failover: 'rebuild' }, ALL_CRASH],
  ['a rollback', 'verify undo', { policy: { verifyDeadlineMs: 20_000 } }, [SILENT_STANDBY, ...TWO_HANG]],
  ['a failback', 'copy drain retire', {}, [SWITCHOVER, inPhase('drain', ABORT)]],
  ['an abort', 'undo drain', {}, [SWITCHOVER, afterAction('switch', ABORT)]],
];

const HANDOVERS = STORIES.flatMap(([name, phases, ...rest]) =>
  phases.split(' ').map((phase) => [name, phase, ...rest] as const),
);

const isOver = ({ state }: Stage): boolean =>
  state?.failover === null &&
  state.retained === undefined &&
  state.evictions.length === 0 &&
  activeGroupState(state).cluster === 'Quorate';

/** The previous release destroys hung members of the old group, also when it runs alone. This version must never do so. */
const LOSS_BY_PREVIOUS =
  /: i-\d+ may return, and (holds entries that were not copied|no responsive member has a copy of all its data)$/;

/** Wraps a loop, and notes each of its actions with the time, as a harm names them. */
const noting =
  (loop: typeof runLoop, notes: { readonly atS: number; readonly text: string }[]): typeof runLoop =>
  async (deps, options) => {
    const perform: typeof deps.actuator.perform = async (act, ...rest) => {
      const target = 'target' in act ? act.target.instanceId : 'side' in act ? act.side : '';
      notes.push({ atS: (deps.clock.nowMs() - T0) / 1_000, text: ` s: ${act.kind} ${target}: ` });
      return await deps.actuator.perform(act, ...rest);
    };
    return await loop({ ...deps, actuator: Object.assign(Object.create(deps.actuator), { perform }) }, options);
  };

/** The previous release does not record what the old group holds, so an upgrade during the drain may keep that group. */
const RETIRES_KEPT_GROUP = once(
  ({ state }) => state?.failover === null,
  event(0, (stage) => stage.inject(...(stage.state?.retained ? [command('retire')(0)] : []))),
);

/** Expects a story to end well with a change of version in each direction: once as a deploy and once as a rollback. */
const expectHandover = async (
  other: typeof runLoop,
  isDue: (state: State) => boolean,
  troubles: readonly Trouble[],
  fleet: Partial<Script> = {},
): Promise<void> => {
  for (const isUpgrade of [true, false]) {
    const theirs: Parameters<typeof noting>[1] = [];
    const [from, to] = isUpgrade ? [noting(other, theirs), runLoop] : [runLoop, noting(other, theirs)];
    const deploys = (loop: typeof runLoop, atS: number): Trouble => event(atS, (stage) => stage.deploy(loop));
    const ends = once(
      isOver,
      event(15, ({ over }) => over.abort()),
    );
    const change = event(0, (stage) => {
      if (isUpgrade && stage.state?.failover?.phase === 'drain') stage.inject(RETIRES_KEPT_GROUP);
      stage.deploy(to);
    });
    const handover = once(({ state }) => state !== null && isDue(state), change, ends);
    const { script } = story('a handover', 25, fleet, [deploys(from, -31), handover, ...troubles]);
    const played = await drive(script);
    const isOfPrevious = (wrong: string): boolean =>
      theirs.some(({ atS, text }) => wrong.includes(text) && Math.abs(Number.parseFloat(wrong) - atS) < 1);
    const wrongs = played.wrongs.filter((each) => !(isOfPrevious(each) && LOSS_BY_PREVIOUS.test(each)));
    expect({ ...endingOf(played), wrongs }).toMatchObject({ serving: 3, left: [], wrongs: [] });
  }
};

describe.skipIf(!hasPreviousRelease)('this version and the previous release', () => {
  let previous: typeof runLoop;
  beforeAll(async () => {
    previous = await loopOfPreviousRelease(inject('scratch'));
  });

  it.each(HANDOVERS)('complete %s that the other version left in %s', async (_, phase, fleet, troubles) => {
    await expectHandover(previous, ({ failover }) => failover?.phase === phase, troubles, fleet);
  });

  it.each([0, 1, 2, 3])('complete an eviction that the other version left after %i steps', async (count) => {
    await expectHandover(previous, ({ evictions }) => (evictions[0]?.rungs.length ?? -1) >= count, [hang(3)]);
  });

  it('complete an eviction that the other version left while it was finishing', async () => {
    await expectHandover(previous, ({ evictions }) => evictions[0]?.isFinishing === true, [hang(3)]);
  });
});
