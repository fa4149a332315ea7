/** Outages that restarts cure end by themselves, at a bounded price. */
import { describe, expect, it } from 'vitest';
import { T0 } from '../../support/core/observations.ts';
import { judge } from '../search/findings.ts';
import { faultlessStory } from '../search/stories.ts';
import {
  applicationBreaks,
  applicationErrors,
  command,
  dependencyAway,
  deployment,
  event,
  FAULTS,
  load,
  serviceFault,
} from '../stories/faults.ts';
import { actionsOf, endingOf, lastBlocksOf, play, secondOf } from '../stories/play.ts';
import { story } from '../stories/story.ts';
import { drive, type Played, type Script, unendedIn } from '../world/drive.ts';
import { at, type Trouble } from '../world/faults.ts';
import { PRODUCTION, SET_UP } from '../world/fleet.ts';

const RECOMMENDED = { ...SET_UP, stopsGracefully: true, failover: 'tell' } as const;
const FRUGAL_PAIR = { ...PRODUCTION, nodes: 2, failover: 'tell', policy: { restart: true } } as const;

const watch = async (minutes: number, fleet: Partial<Script>, ...troubles: readonly Trouble[]) => {
  const played = await play(minutes, fleet, troubles);
  expect(played.users.lostShare).toBe(0);
  return played;
};
const stepsOf = (played: Played) => actionsOf(played, 'stop', 'enterStandby', 'replace').join(', ');
const textOf = ({ messages }: Played) => messages.map(({ text }) => text.replace(/\s+/g, ' ')).join('\n');
const outage = (fromS: number, forS: number): Trouble => ({
  at: at(fromS),
  what: 'application',
  seenBy: 'everyone',
  answersErrors: true,
  lastsMs: forS * 1_000,
});

it('the judge finds the outage that a controller without probers leaves', async () => {
  const idle: Script['adapt'] = (deps) => ({ ...deps, observers: [] });
  const { script } = story('', 14, { ...RECOMMENDED, adapt: idle }, [dependencyAway(0)]);
  expect(await unendedIn(script, await drive(script))).toMatchObject({ atMs: expect.closeTo(at(720), -4) });
});

describe('a server that answers with errors', () => {
  it('is restarted after two minutes if its absence overloads the others', async () => {
    const played = await watch(4, RECOMMENDED, load(0.75, 240), applicationBreaks(2, 10));
    expect([stepsOf(played), secondOf(played, 'stop')]).toEqual(['stop i-2', expect.closeTo(150, -1.7)]);
  });

  it('gets its five minutes if the load was there before', async () => {
    const played = await watch(9, RECOMMENDED, load(1.1, 540), applicationBreaks(2, 120));
    expect([stepsOf(played), secondOf(played, 'stop')! > 415]).toEqual(['stop i-2', true]);
  });

  it.each([
    [2, 0.05],
    [3, 0.5],
  ])('is restarted at once when a second of %i fails three minutes later', async (nodes, level) => {
    const troubles = [load(level, 300), applicationBreaks(1), applicationBreaks(2, 180)];
    const played = await watch(5, { ...RECOMMENDED, nodes }, ...troubles);
    expect([stepsOf(played), played.users.failedMs < 60_000]).toEqual(['stop i-1, stop i-2', true]);
  });

  it("is not restarted while a new process's check fails too, until the two minutes have passed", async () => {
    const database: Trouble = { at: at(37.5), what: 'application', seenBy: 'everyone', lastsMs: 90_000 };
    expect(stepsOf(await watch(4, { ...RECOMMENDED, nodes: 2 }, FAULTS.crash(1, 35), database))).toBe('');
  });

  it.each([150, 153, 156])('is not stopped while its check passes again, after %i s', async (forS) => {
    const fleet = { ...PRODUCTION, failover: 'tell', bootMs: 8_000, drainMs: 8_000, resyncMs: 2_000 } as const;
    const played = await watch(3, fleet, ...[1, 2, 3].map((member) => applicationErrors(member, forS)));
    expect(secondOf(played, 'stop') ?? 0).toBeLessThan(forS + 3);
  });

  it('keeps its instance if it recovers after its spare has begun to serve', async () => {
    const fleet = { ...PRODUCTION, failover: 'tell', bootMs: 8_000, drainMs: 8_000, resyncMs: 2_000 } as const;
    const played = await watch(5, fleet, ...[1, 2, 3].map((member) => applicationErrors(member, 150)));
    expect([stepsOf(played), endingOf(played).left]).toEqual(['enterStandby i-3, replace i-4', []]);
  });
});

describe('a dependency after which only new processes work', () => {
  it('is tried on one member until it has returned, and then on the others', async () => {
    const played = await watch(14, RECOMMENDED, dependencyAway(360));
    expect(stepsOf(played)).toBe('stop i-3, enterStandby i-3, stop i-3, stop i-3, stop i-2, stop i-1, replace i-4');
    expect(endingOf(played)).toEqual({ active: 'blue', serving: 3, left: [] });
  });

  it.each([
    ['the recommended set-up', RECOMMENDED, 'i-3'],
    ['two members, one backup and no graceful shutdown', FRUGAL_PAIR, 'i-2'],
  ])('costs six restarts in an hour with %s, and the page names the cure', async (_, fleet, id) => {
    const played = await watch(65, fleet, dependencyAway(3_600), command('restart')(3_620, Number(id.at(-1))));
    const useless = played.acts.filter(({ atMs }) => atMs < T0 + 3_600_000);
    expect(actionsOf({ ...played, acts: useless }, 'stop')).toEqual(Array(6).fill(`stop ${id}`));
    expect(textOf(played)).toMatch(new RegExp(`quorate restart [^\\n]*${id}`));
    expect(played.users.requests.at(-1)?.failed).toBe(0);
  });
});

describe('the rate limit counts an outage as one incident', () => {
  const fleet = { ...RECOMMENDED, policy: { fleetKillsMax: 1 } } as const;

  it('however many members it restarts', async () => {
    expect(stepsOf(await watch(6, fleet, dependencyAway(0)))).toBe('stop i-3, stop i-2, stop i-1');
  });

  it('and the next outage as another, whose page names the command', async () => {
    const played = await watch(9, fleet, outage(0, 170), outage(300, 240));
    expect([stepsOf(played), lastBlocksOf(played)[0]]).toEqual(['stop i-3', expect.stringMatching(/^I9/)]);
    expect(textOf(played)).toContain('quorate restart');
  });
});

it.each([
  [2, 20_000],
  [2, 65_000],
  [3, 20_000],
  [3, 65_000],
])(
  'a deployment that closes the pages of %i servers at 75 %% load, for %i ms, costs no step',
  async (nodes, drainMs) => {
    const life = [load(0.75, 900), deployment('closingPage', { at: at(20), drainMs })];
    const { played } = await judge(faultlessStory('', { ...RECOMMENDED, nodes }, life).script);
    expect([stepsOf(played), played.users.lostShare]).toEqual(['', 0]);
  },
);

describe('one of two members that starts alone', () => {
  const alone = (...more: readonly Trouble[]): readonly Trouble[] => [
    { at: at(), what: 'discovery', lastsMs: 60_000 },
    serviceFault('stop', 5_000)(2, 1),
    event(0, ({ truth }) => {
      const pass = truth.onPass!;
      truth.onPass = () => {
        for (const node of truth.nodes) if (node.isAlone) node.mergesAtMs = Infinity;
        pass();
      };
    }),
    ...more,
  ];

  it('is replaced after its grace, without a page', async () => {
    const played = await watch(9, { ...RECOMMENDED, nodes: 2 }, ...alone());
    expect([stepsOf(played), played.messages.filter(({ kind }) => kind === 'page')]).toEqual(['replace i-2', []]);
  });

  it('is kept if it cannot be taken out of traffic, because users then have sessions on it', async () => {
    const refused: Trouble = { at: at(), what: 'answer', act: 'deregister', as: 'failed', times: Infinity };
    const played = await drive(story('', 7, { ...RECOMMENDED, nodes: 2 }, alone(refused)).script);
    expect(actionsOf(played, 'kill', 'replace')).toEqual([]);
  });
});

it('the third new instance whose member appears only at a second start is restarted', async () => {
  const needsSecondStart = event(0, ({ truth }) => {
    const pass = truth.onPass!;
    truth.onPass = () => {
      for (const node of truth.nodes.slice(3)) if (node.ranUntilMs < T0) node.bootedAtMs = Infinity;
      pass();
    };
  });
  const played = await watch(22, RECOMMENDED, FAULTS['ec2-ends'](2), needsSecondStart);
  expect([actionsOf(played, 'replace', 'start').slice(-3), endingOf(played).serving]).toEqual([
    ['replace i-4', 'replace i-5', 'start i-6'],
    3,
  ]);
});

it('a further failure in an outage that has paged gets a message', async () => {
  const played = await watch(5, RECOMMENDED, outage(0, 60), applicationErrors(1, 120, 50), outage(150, 60));
  expect(played.messages.filter(({ atMs }) => atMs > at(150) && atMs < at(180))).not.toEqual([]);
});

describe('under load', () => {
  const away = (forS: number, more: object = {}) => ({ ...dependencyAway(forS), ...more }) as Trouble;

  it.each([
    ['a server that its own restart has broken', 11, [away(360, { reconnects: true })]],
    ['a server whose failure follows a peak', 11, [load(1.2, 60), away(200, { at: at(200), nodes: [1] })]],
    ['an instance that was launched in the outage', 13, [FAULTS['ec2-ends'](1, 10), away(180, { at: at(20) })]],
  ])('Quorate cures %s', async (_, minutes, troubles) => {
    const { truth } = await watch(minutes, RECOMMENDED, load(0.75, 1_000), ...troubles);
    expect(truth.staying().filter((node) => truth.failsApplication(node, 'users'))).toEqual([]);
  });

  it.each([164, 154])(
    'a deployment that closes a page soon after an overload began at %i s is left alone',
    async (fromS) => {
      const closing = deployment('closingPage', { at: at(181), drainMs: 120_000, downMs: 2_000, bootMs: 70_000 });
      const troubles = [load(0.6, 900), load(1.1, 900, fromS), closing];
      const { acts } = await drive(story('', 12, RECOMMENDED, troubles).script);
      expect(acts.filter(({ act }) => act.kind === 'stop')).toEqual([]);
    },
  );

  it('a deployment that stops a restarted server is not overruled', async () => {
    const slow = deployment('closingPage', { at: at(20), drainMs: 150_000 });
    expect(actionsOf(await watch(4, RECOMMENDED, load(0.75, 240), slow), 'start')).toEqual(['start i-1']);
  });
});

it('members whose new processes serve only briefly get growing intervals, and count as one incident', async () => {
  const adapt: Script['adapt'] = (deps, { truth }) => {
    truth.failsApplication = ({ spawnedAtMs }) =>
      truth.nowMs > Math.max(at(10), spawnedAtMs + 60_000) && spawnedAtMs < at(400);
    truth.answersErrors = () => true;
    return deps;
  };
  const fleet = { ...RECOMMENDED, policy: { fleetKillsMax: 1 }, quietFromMs: at(600), adapt };
  const { truth, acts } = await drive(story('', 11, fleet, []).script);
  const stopsMs = acts.flatMap(({ act, atMs }) => (act.kind === 'stop' && act.target.instanceId === 'i-3' ? atMs : []));
  expect(truth.staying().filter((node) => truth.failsApplication(node, 'users'))).toEqual([]);
  expect(stopsMs.slice(1).map((atMs, index) => atMs - stopsMs[index]! >= 60_000 + 60_000 * 2 ** index)).toEqual([
    true,
    true,
  ]);
});

it("one member that nothing cures does not keep its spare after the others' restarts", async () => {
  const adapt: Script['adapt'] = (deps, { truth }) => {
    const fails = truth.failsApplication.bind(truth);
    truth.failsApplication = (node, ...more) => node.n > 5 || fails(node, ...more);
    return deps;
  };
  const troubles = [applicationBreaks(1, 10), applicationErrors(2, 9_000, 20)];
  expect(stepsOf(await watch(19, { ...RECOMMENDED, nodes: 5, adapt }, ...troubles))).toContain('replace i-6');
});
