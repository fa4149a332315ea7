/** A change of version in each step of a restart ends no worse than the earlier version alone. */
import { beforeAll, describe, expect, inject, it } from 'vitest';
import { runLoop } from '../../../src/controller/loop.ts';
import { activeGroupState } from '../../../src/core/model/state.ts';
import { hasFirstVersion, loopOfLastRelease, watchOfPreviousVersion } from '../failover/first-version.ts';
import { event, FAULTS, once, serviceFault } from '../stories/faults.ts';
import { story } from '../stories/story.ts';
import { drive, type Script } from '../world/drive.ts';
import { at, type Trouble } from '../world/faults.ts';
import { FASTEST_CHECK } from '../world/fleet.ts';
import type { Stage } from '../world/stage.ts';

const { hang, crash } = FAULTS;
const FLEET = { failover: 'tell', hasElbChecks: true, healthCheck: FASTEST_CHECK, policy: { restart: true } } as const;
const SLOW_SSM = { ssmMs: [8_000, 8_000] } as const;

const count = ({ acts }: Stage, kind: string): number => acts.filter(({ act }) => act.kind === kind).length;

const STEPS: readonly (readonly [string, Partial<Script>, readonly Trouble[], (stage: Stage) => boolean])[] = [
  ['a late kill is repeated', SLOW_SSM, [hang(2)], (stage) => count(stage, 'kill') === 2],
  ['the result of the kill is awaited', SLOW_SSM, [hang(2)], ({ state }) => state?.evictions[0]?.evictedAtMs != null],
  ['the fence is being lifted', SLOW_SSM, [hang(2)], (stage) => count(stage, 'lift') > 0],
  ["the master's fence is being lifted", SLOW_SSM, [hang(1)], (stage) => count(stage, 'lift') > 0],
  ['the start is sent', {}, [hang(2)], (stage) => count(stage, 'start') > 0],
  ['the member joins', {}, [hang(2)], ({ state }) => state?.restarts?.[0]?.phase === 'join'],
  ['the target is awaited', { applicationLagMs: 45_000 }, [crash(2)], (stage) => count(stage, 'register') > 0],
  [
    'a lone member is deregistered',
    {},
    [{ at: at(), what: 'discovery', lastsMs: 60_000 }, serviceFault('restart', 0, 2_000)(2)],
    (stage) => count(stage, 'deregister') > 0,
  ],
];

const CHANGES = [
  ['a rollback to 0.3.0', async (scratch: string) => await watchOfPreviousVersion(scratch, 'ed52cd06'), false],
  ['a rollback to 0.4.0', loopOfLastRelease, false],
  ['an upgrade from 0.4.0', loopOfLastRelease, true],
] as const;

describe.skipIf(!hasFirstVersion).each(CHANGES)('%s', (_name, build, isUpgrade) => {
  let released: typeof runLoop;
  beforeAll(async () => {
    released = await build(inject('scratch'));
  });

  /** The world cannot read the reports of an earlier version, so these stories have no messages. */
  const adapt: Script['adapt'] = (deps) => ({ ...deps, reporter: { report: async () => await Promise.resolve() } });

  it.each(STEPS)('while %s', async (_, hosts, faults, isDue) => {
    const deploys = (atS: number, loop = released): Trouble => event(atS, (stage) => stage.deploy(loop));
    const playWith = async (...changes: readonly Trouble[]) =>
      await drive(story('', 6, { ...FLEET, ...hosts, adapt }, [...faults, ...changes]).script);
    const alone = await playWith(deploys(-20));
    const { truth, users, state, wrongs } = isUpgrade
      ? await playWith(deploys(-20), once(isDue, deploys(0, runLoop)))
      : await playWith(once(isDue, deploys(0)));

    expect(wrongs.length).toBeLessThanOrEqual(alone.wrongs.length);
    expect(users.lostShare).toBeLessThanOrEqual(alone.users.lostShare);
    expect([...truth.fenced(), ...truth.aws.suspended(), ...state!.aside]).toEqual([]);
    expect(activeGroupState(state!).cluster).toBe('Quorate');
  });
});
