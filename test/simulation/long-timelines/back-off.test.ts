/**
 * Actions that fail or have no effect, and launches that fail. The tests run the whole controller loop in simulated
 * time.
 */
import { describe, expect, it } from 'vitest';
import { runLoop } from '../../../src/controller/loop.ts';
import type { Deps } from '../../../src/controller/ports.ts';
import { NEWER_PROCESS } from '../../../src/core/diagnosis/host-reports.ts';
import { RECHECK_DEADLINE_MS } from '../../../src/core/diagnosis/late-responses.ts';
import type { Action } from '../../../src/core/model/actions.ts';
import * as w from '../../support/core/observations.ts';
import { FakeFleet } from '../../support/fakes/fleet.ts';
import { inSimulatedTime } from '../../support/fakes/simulated-time.ts';
import { VirtualClock } from '../../support/fakes/virtual-clock.ts';

/** A short startup grace keeps the stories about failed launches short. */
const GRACE_S = 30;
const POLICY = { ...w.POLICY, startupGraceMs: GRACE_S * 1_000 };

interface Timeline {
  /** Updates the fleet once a second. `s` is the time since the start, in seconds. */
  readonly at: (s: number, fleet: FakeFleet) => void;
  readonly untilS: number;
  readonly deps?: (fleet: FakeFleet) => Partial<Deps>;
}

const secondOf = (atMs: number): number => Math.floor((atMs - w.T0) / 1_000);

const play = async ({ at, untilS, deps }: Timeline): Promise<FakeFleet> =>
  await inSimulatedTime(async () => {
    const clock = new VirtualClock(w.T0);
    const fleet = new FakeFleet(clock, w.HEALTHY_THREE);
    const untilMs = w.T0 + untilS * 1_000;
    const changes = async (): Promise<void> => {
      for (let s = 0; s < untilS; s += 1) {
        at(s, fleet);
        await clock.sleep(1_000);
      }
    };
    const options = { fleet: 'api', policy: POLICY, id: 'invocation-1', untilMs };
    await clock.run(Promise.all([changes(), runLoop({ ...fleet.deps(), ...deps?.(fleet) }, options)]));
    return fleet;
  });

/** The times, in seconds, at which an action was attempted on instance `n`. */
const attempts = ({ acts }: FakeFleet, kind: Action['kind'], n: number): readonly number[] => [
  ...new Set(
    acts.filter(({ act }) => act.kind === kind && w.instanceOf(act) === w.idOf(n)).map(({ atMs }) => secondOf(atMs)),
  ),
];

const gapsOf = (seconds: readonly number[]): readonly number[] => seconds.slice(1).map((s, at) => s - seconds[at]!);

const blocksOf = ({ reports }: FakeFleet) => reports.flatMap(({ plan }) => ('holds' in plan ? (plan.holds ?? []) : []));

const messagesAbout = ({ reports }: FakeFleet, rule: string) =>
  reports.flatMap(({ message }) => (message?.holds.some((each) => each.rail === rule) ? [message] : []));

const wasTried = (fleet: FakeFleet, kind: Action['kind'], n: number): boolean => attempts(fleet, kind, n).length > 0;

/** Member 3 hangs and is killed. AWS throttles its replacement until `untilS`. */
const throttled = (untilS: number) => (s: number, fleet: FakeFleet) => {
  fleet.outcomes = s < untilS ? { replace: 'deferred' } : {};
  if (s === 20) fleet.scene = w.withVictim(w.hung);
  if (!wasTried(fleet, 'kill', 3)) return;
  fleet.command = { status: 'succeeded', detail: 'killed' };
  fleet.scene = w.withVictim(w.killed, [1, 2]);
};

describe('a replacement that AWS keeps throttling', () => {
  it('is retried every tick at first, then at growing intervals, and is reported', async () => {
    const fleet = await play({ at: throttled(Infinity), untilS: 200 });
    const gaps = gapsOf(attempts(fleet, 'replace', 3));
    // An attempt that needs a new final check comes one tick later.
    const delays = [...Array<number>(9).fill(1), 2, 4, 8, 16, 30, 30];
    expect(gaps.slice(0, delays.length)).toEqual(delays.map((s) => expect.toBeOneOf([s, s + 1])));
    expect(messagesAbout(fleet, 'I16').at(-1)?.holds).toMatchObject([
      { untilMs: null, reason: expect.stringContaining('replace for i-3 keeps failing') },
    ]);
  });

  it('succeeds within 30 s once AWS accepts it, and the block ends', async () => {
    const fleet = await play({ at: throttled(120), untilS: 200 });
    const late = attempts(fleet, 'replace', 3).filter((s) => s >= 120);
    expect(late).toHaveLength(1);
    expect(late[0]).toBeLessThanOrEqual(151);
    expect(fleet.reports.at(-1)?.plan.kind).toBe('watch');
    expect(fleet.store.row('api').state).not.toHaveProperty('attempts');
  });
});

it('backs off from a termination that AWS refuses, and reports it', async () => {
  const fleet = await play({
    untilS: 160,
    at: (s, own) => {
      throttled(0)(s, own);
      own.outcomes = { replace: 'failed', terminate: 'failed' };
    },
  });
  expect(gapsOf(attempts(fleet, 'terminate', 3)).at(-1)).toBeGreaterThanOrEqual(30);
  expect(messagesAbout(fleet, 'I16').at(-1)?.holds.at(-1)?.reason).toContain('terminate for i-3');
});

it('backs off and pages when a ghost stays listed despite the fence', async () => {
  const listing = w.works(1, 2, 3, 4);
  const ghost: w.Scene = {
    sights: { 1: listing, 2: listing, 4: listing },
    instances: [
      ...[1, 2, 4].map((n) => w.instance(n)),
      w.instance(3, { ec2State: 'terminated', lifecycle: 'Terminated', address: '' }),
    ],
    inventory: { desired: 3 },
  };
  const fleet = await play({
    untilS: 600,
    at: (s, own) => {
      own.command = { status: 'succeeded', detail: 'done' };
      if (s === 20) own.scene = ghost;
    },
    deps: (own) => {
      const { actuator } = own.deps();
      const perform: typeof actuator.perform = async (...call) => ({
        ...(await actuator.perform(...call)),
        commandId: `command-${own.acts.length}`,
      });
      return { actuator: { ...actuator, perform } };
    },
  });
  const fences = attempts(fleet, 'fence', 3);
  expect(fences.length).toBeLessThan(22);
  expect(gapsOf(fences).at(-1)).toBeGreaterThanOrEqual(120);
  expect(fleet.reports.filter(({ message }) => message?.moment === 'person')).toHaveLength(1);
  expect(messagesAbout(fleet, 'I16')).toMatchObject([{ isFollowUp: true }]);
  expect(blocksOf(fleet).at(-1)).toMatchObject({ rail: 'I16', instanceId: 'i-3', untilMs: null });
});

const FIVE = [1, 2, 3, 4, 5];

/** Five members, of which the given ones hang and also fail the load balancer's health check. */
const fiveWith = (...hung: readonly number[]): w.Scene => ({
  sights: Object.fromEntries(FIVE.map((n) => [n, hung.includes(n) ? w.hung : w.works(...FIVE)])),
  instances: FIVE.map((n) => w.instance(n, { target: hung.includes(n) ? 'unhealthy' : 'healthy' })),
});

it('ends a finishing eviction whose kill the host refuses', async () => {
  // Two members hang at the same time, so the first eviction moves to `finishing` to let the second one start. Both
  // members then restart, and their hosts refuse to kill the new processes.
  const fleet = await play({
    untilS: 90,
    at: (s, own) => {
      const [killedS = Infinity] = attempts(own, 'kill', 4);
      const isRestarted = s > killedS;
      own.scene = s < 20 || isRestarted ? fiveWith() : fiveWith(2, 4);
      if (isRestarted) own.command = { status: 'failed', exitCode: NEWER_PROCESS, detail: 'newer' };
    },
  });
  expect(fleet.reports.some(({ finishing }) => finishing.length > 0)).toBe(true);
  expect([2, 4].map((n) => attempts(fleet, 'register', n).length)).toEqual([1, 1]);
  expect(fleet.reports.at(-1)).toMatchObject({ inFlight: null, finishing: [] });
});

describe('a final check that stays inconclusive', () => {
  it('backs off, and does not delay the eviction of another member', async () => {
    const fleet = await play({
      untilS: 125,
      at: (s, own) => {
        own.scene = s < 20 ? fiveWith() : s < 105 ? fiveWith(3) : fiveWith(3, 5);
      },
      // In the final check, which probes fewer members than a tick does, one prober gets a response from member 3.
      deps: (own) => ({
        observers: own.deps().observers.map((observer, at) => ({
          ...observer,
          look: async (...call) => {
            const round = await observer.look(...call);
            const isRecheck = call[0].probeDeadlineMs === RECHECK_DEADLINE_MS;
            const isFinal = at === 0 && call[0].nodes.length < FIVE.length && !isRecheck;
            return isFinal ? w.round(observer.name, { ...own.scene.sights, 3: w.works(...FIVE) }) : round;
          },
        })),
      }),
    });
    const inconclusive = fleet.reports.filter(({ outcome }) => outcome?.kind === 'prevented');
    expect(inconclusive.length).toBeGreaterThanOrEqual(10);
    expect(inconclusive.length).toBeLessThan(18);
    expect(attempts(fleet, 'kill', 3)).toEqual([]);
    expect(attempts(fleet, 'kill', 5)[0]).toBeLessThanOrEqual(117);
    expect(messagesAbout(fleet, 'I16').map(({ moment }) => moment)).toContain('person');
  });
});

describe('new instances of a bad release', () => {
  /** Simulates a bad release: the service fails to start on every new instance, so each replacement fails in turn. */
  const badRelease =
    ({ hangsS = Infinity, joinsS = Infinity }) =>
    (s: number, fleet: FakeFleet): void => {
      const newcomer = 10 + fleet.kinds().filter((kind) => kind === 'replace').length;
      const members = s >= joinsS ? [...FIVE, 6] : FIVE;
      const responsesOf = (n: number) => (n === 5 && s >= hangsS ? w.hung : w.works(...members));
      const sights = Object.fromEntries(members.map((n) => [n, responsesOf(n)]));
      fleet.command = { status: 'succeeded', detail: 'killed' };
      fleet.scene = {
        sights: s < 20 ? sights : { ...sights, [newcomer]: w.killed },
        inventory: { departed: Array.from({ length: newcomer - 10 }, (_, n) => w.idOf(10 + n)) },
      };
    };
  const killsOf = (fleet: FakeFleet): readonly number[] =>
    [10, 11, 12, 13, 14].flatMap((n) => attempts(fleet, 'kill', n));

  it('do not use up the rate limit for a member that hangs later', async () => {
    const hangsS = 250;
    const fleet = await play({ at: badRelease({ hangsS }), untilS: hangsS + 20 });
    expect(killsOf(fleet).length).toBeGreaterThanOrEqual(3);
    expect(attempts(fleet, 'kill', 5)[0]).toBeLessThanOrEqual(hangsS + 14);
  });

  it('are replaced at doubling intervals, with a block that gives the reason', async () => {
    const fleet = await play({ at: badRelease({}), untilS: 520 });
    expect(gapsOf(killsOf(fleet)).map((s) => Math.round(s / 10) * 10)).toEqual([60, 120, 240]);
    expect(blocksOf(fleet).at(-1)).toMatchObject({
      rail: 'I9',
      reason: expect.stringContaining('4 failed launches were replaced'),
    });
  });

  it('are replaced without delay again once a member has joined', async () => {
    const fleet = await play({ at: badRelease({ joinsS: 250 }), untilS: 290 });
    expect(killsOf(fleet)).toHaveLength(4);
  });
});
