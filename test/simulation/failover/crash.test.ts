/**
 * Crashes the controller during a failover, after each call that changes AWS, a host or the stored state. The next
 * invocation resumes from the stored state, and the result must be the same as without a crash.
 * Two kinds of crash are skipped, because they are equivalent to a crash after the previous call: a crash before a
 * call, and a crash after a call that changed only stored timestamps and counters.
 */
import { describe, expect, it } from 'vitest';
import { inFlightOf } from '../../../src/core/model/evictions.ts';
import { aroundWrites, type Crash, crashAt } from '../stories/crashes.ts';
import { command, FAULTS, failingAction, inPhase, processFault } from '../stories/faults.ts';
import { actionsOf, endingOf, play } from '../stories/play.ts';
import { story } from '../stories/story.ts';
import { drive, type Played, type Script } from '../world/drive.ts';
import { at, type Trouble } from '../world/faults.ts';
import type { Stage } from '../world/stage.ts';
import { BLUE_KEPT, FULL_COPIES } from './common.ts';

const { hang, crash } = FAULTS;
const TWO_HANG = [hang(2), hang(3)];
const outOfMemory = processFault({ kind: 'zombie', goodIn10: 0, isExhausted: true });
const ALL_CRASH = [crash(1), crash(2), crash(3)];
const SWITCHOVER = command('move')(0);
const NO_DISCOVERY: Trouble = { at: at(), what: 'discovery', side: 'green', lastsMs: Infinity };

const STORIES: readonly (readonly [string, Partial<Script>, readonly Trouble[], 'blue' | 'green'])[] = [
  ['two of three are out of memory', {}, [outOfMemory(2), outOfMemory(3)], 'green'],
  ['two of three hang, and their group is kept', { heartbeatMs: 90_000 }, TWO_HANG, 'green'],
  ['all crash', {}, ALL_CRASH, 'green'],
  [
    'a total loss of a fleet with snapshots',
    { policy: { vault: { everyMs: 60_000, maxAgeMs: 600_000 } } },
    ALL_CRASH,
    'green',
  ],
  ['all crash, without a standby', { failover: 'rebuild' }, ALL_CRASH, 'blue'],
  ['a switchover', {}, [SWITCHOVER], 'green'],
  ['a failback', { policy: { drainMs: 40_000 } }, [SWITCHOVER, inPhase('drain', command('abort')(0))], 'blue'],
  ['a switch in two steps', { switchesInTwo: true, policy: { verifyBy: 'nodes' } }, [SWITCHOVER], 'green'],
  ['a rollback', { policy: { startupGraceMs: 40_000 } }, [NO_DISCOVERY, SWITCHOVER], 'blue'],
];

/** The users' judge is left out, because a crashed controller sends no message and updates no status. */
const playCrashed = async (fleet: Partial<Script>, troubles: readonly Trouble[]): Promise<Played> =>
  await drive(story('a crash', 15, { ...fleet, calmMs: 5_000 }, troubles).script);

/**
 * The result of a failover, including the number of members killed. Kills matter because a hung member that keeps
 * running prevents its peers from promoting their backups, so its sessions are not copied.
 */
const outcomeOf = (played: Played) => ({
  ...endingOf(played),
  killed: new Set(actionsOf(played, 'kill')).size,
  wrongs: played.wrongs,
});

/** The number of actions so far, and the stored operations without their times and counts. */
const progressOf = ({ acts, state }: Stage): string =>
  `${acts.length} ${JSON.stringify([state?.failover, state && inFlightOf(state)]).replaceAll(/\d+/g, '0')}`;

describe.each(STORIES)('%s: the result is the same if the controller crashes', (_, fleet, troubles, active) => {
  it('before the first call, or after any call that changes something', async () => {
    const progress: string[] = [];
    const adapt = aroundWrites(async (write, stage) => await write().finally(() => progress.push(progressOf(stage))));
    const whole = outcomeOf(await play(15, { ...fleet, adapt }, troubles));
    const left = fleet.heartbeatMs === undefined ? [] : BLUE_KEPT.left;
    expect(whole).toMatchObject({ active, serving: 3, left });

    const crashes = progress.flatMap((each, n): Crash[] =>
      each === progress[n - 1] ? [] : [{ call: n + 1, when: 'after' }],
    );
    expect(crashes.length).toBeGreaterThan(5);
    for (const each of [{ call: 1, when: 'before' } as const, ...crashes]) {
      const played = await playCrashed({ ...fleet, adapt: crashAt(each) }, troubles);
      expect.soft(outcomeOf(played), `${each.when} call ${each.call}`).toEqual(whole);
    }
  });
});

it.each(['act', 'settle'] as const)(
  'copies the sessions although the first request is refused, and the controller crashes at "%s"',
  async (when) => {
    const dies = inPhase('copy', { at: at(), what: 'die', when });
    const played = await playCrashed(FULL_COPIES, [...TWO_HANG, failingAction('carry', 'deferred', 1), dies]);
    expect(actionsOf(played, 'carry', 'switch')).toEqual(['carry green', 'carry green', 'switch green']);
    expect(outcomeOf(played)).toEqual({ active: 'green', serving: 3, left: [], killed: 2, wrongs: [] });
  },
);
