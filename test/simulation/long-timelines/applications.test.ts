/** The remedy for failing applications, on fleets that work and on fleets that do not. */

import { describe, expect, it } from 'vitest';
import { judge } from '../search/findings.ts';
import { faultlessStory } from '../search/stories.ts';
import {
  applicationErrors,
  deployment,
  event,
  FAULTS,
  load,
  poolFills,
  serviceFault,
  threadFault,
} from '../stories/faults.ts';
import { actionsOf, endingOf, lastBlocksOf, play, secondOf } from '../stories/play.ts';
import type { Played, Script } from '../world/drive.ts';
import { at, type Trouble } from '../world/faults.ts';
import { DEFAULT_CHECK, FASTEST_CHECK, PRODUCTION, SET_UP } from '../world/fleet.ts';
import type { Stage } from '../world/stage.ts';

const INIT = {
  ...PRODUCTION,
  drainMs: 60_000,
  healthCheck: { intervalMs: 10_000, healthyCount: 2, unhealthyCount: 3 },
  policy: { restart: true },
} as const;
const RECOMMENDED = { ...SET_UP, stopsGracefully: true } as const;
const withPolicy = (policy: NonNullable<Script['policy']>) => ({ ...INIT, policy: { ...INIT.policy, ...policy } });

const watch = async (minutes: number, fleet: Partial<Script>, ...troubles: readonly Trouble[]) => {
  const played = await play(minutes, { failover: 'tell', quietFromMs: at(60 * minutes), ...fleet }, troubles);
  expect(played.users.lostShare).toBe(0);
  return played;
};
const stepsOf = (played: Played) => actionsOf(played, 'stop', 'enterStandby', 'replace', 'terminate').join(', ');
const pagesOf = ({ messages }: Played) => messages.filter(({ kind }) => kind === 'page');
const textOf = ({ messages }: Played) =>
  messages
    .map(({ subject, text }) => `${subject} ${text}`)
    .join(' ')
    .replace(/\s+/g, ' ');

/** Makes requests and the probers' checks time out where `fails` holds. The load balancer checks another page. */
const silentWhere = (fails: (stage: Stage, n: number) => boolean): Trouble =>
  event(0, (stage) => {
    stage.truth.failsApplication = (node, caller) => caller !== 'balancer' && fails(stage, node.n);
  });
const isRouted = ({ truth }: Stage, n: number): boolean => truth.aws.routed().some((node) => node.n === n);

describe('a fleet without faults', () => {
  it.each<[string, Partial<Script>, readonly Trouble[]]>([
    [
      'is deployed twice by closing its pages',
      INIT,
      [deployment('closingPage'), deployment('closingPage', { at: at(600) })],
    ],
    [
      'is deployed by closing its pages, with ELB health checks',
      { healthCheck: DEFAULT_CHECK, hasElbChecks: true, policy: { restart: true } },
      [deployment('closingPage')],
    ],
    ['is deployed by halves', { ...RECOMMENDED, nodes: 4 }, [deployment('deregistering', { isByHalves: true })]],
    ['gets 10 % too much work', { ...INIT, healthCheck: DEFAULT_CHECK }, [load(1.1, 600), load(0.6, 780)]],
    [
      'is deployed while it is overloaded',
      { ...INIT, healthCheck: DEFAULT_CHECK },
      [load(1.05, 600), deployment('closingPage', { drainMs: 20_000, bootMs: 70_000 })],
    ],
    [
      'is rebooted while it is overloaded',
      { healthCheck: DEFAULT_CHECK },
      [load(1.05, 600), { at: at(67), what: 'patching', everyMs: 240_000 }],
    ],
    [
      'is rebooted while its queues are still short of the timeout',
      { nodes: 5, healthCheck: DEFAULT_CHECK, profile: 'fast', stopsGracefully: true },
      [
        load(0.6, 900),
        { at: at(22), what: 'load', level: 1.05, queueMs: 10_000, lastsMs: 300_000 },
        { at: at(71), what: 'load', level: 0.95, queueMs: 10_000, lastsMs: 300_000 },
        { at: at(91), what: 'patching', everyMs: 240_000 },
      ],
    ],
    [
      'is deployed while each new process needs 94 s to warm up',
      { healthCheck: DEFAULT_CHECK },
      [
        load(0.6, 700),
        { at: at(), what: 'warmUp', pageMs: 1_676, capacity: 0.6, eachMs: 94_000, lastsMs: 700_000 },
        deployment('closingPage', { at: at(110), drainMs: 65_000, downMs: 20_000, bootMs: 15_000 }),
      ],
    ],
    [
      'is deployed by halves, and needs 45 s for new backups',
      { nodes: 4, resyncMs: 45_000, stopsGracefully: true },
      [deployment('deregistering', { at: at(23), isByHalves: true, drainMs: 20_000, downMs: 2_000, bootMs: 40_000 })],
    ],
    [
      'stays overloaded while the load balancer takes its targets out in turn',
      { nodes: 4, healthCheck: { intervalMs: 5_000, healthyCount: 2, unhealthyCount: 2 } },
      [
        { at: at(22), what: 'load', level: 1.05, queueMs: 6_000, lastsMs: 300_000 },
        { at: at(168), what: 'scaleIn', node: 3 },
        { at: at(217), what: 'load', level: 0.8, queueMs: 6_000, lastsMs: 900_000 },
      ],
    ],
    [
      'has a batch job that delays one page beyond its timeout',
      INIT,
      [{ at: at(), what: 'busy', nodes: [1], pageMs: 2_700, capacity: 0.8, lastsMs: 200_000 }],
    ],
    [
      'has a weak instance, which the load balancer takes out again and again',
      { nodes: 5, healthCheck: FASTEST_CHECK },
      [
        { at: at(20), what: 'scaleOut', size: 7 },
        { at: at(111), what: 'load', level: 0.95, queueMs: 10_000, lastsMs: 600_000 },
        { at: at(206), what: 'busy', nodes: [1], pageMs: 600, capacity: 0.6, lastsMs: 600_000 },
        threadFault({ on: 'member', delayMs: 800, lastsMs: 600_000 })(2, 206),
      ],
    ],
    [
      'has a weak instance, and no capacity to spare',
      { nodes: 5, healthCheck: DEFAULT_CHECK },
      [
        { at: at(60), what: 'load', level: 0.95, queueMs: 6_000, lastsMs: 900_000 },
        { at: at(94), what: 'busy', nodes: [2], pageMs: 0, capacity: 0.6, lastsMs: 900_000 },
      ],
    ],
    [
      'needs a rebooted server while that warms up',
      { healthCheck: { intervalMs: 5_000, healthyCount: 2, unhealthyCount: 2 } },
      [
        { at: at(), what: 'warmUp', pageMs: 1_762, capacity: 0.8, eachMs: 112_000, lastsMs: 300_000 },
        { at: at(62), what: 'patching', everyMs: 240_000 },
        { at: at(231), what: 'load', level: 0.95, queueMs: 6_000, lastsMs: 60_000 },
      ],
    ],
  ])('that %s is left alone', async (name, fleet, troubles) => {
    const { findings, played } = await judge(faultlessStory(name, fleet, troubles).script);
    expect([findings, stepsOf(played)]).toEqual([[], '']);
  });
});

it.each([
  ['before', 20_000],
  ['after', 65_000],
])(
  'a deployment that closes a page and stops its server %s the load balancer has noticed keeps its own pace',
  async (_, drainMs) => {
    const turn = deployment('closingPage', { drainMs, downMs: 2_000, bootMs: 40_000 });
    const played = await watch(6, { healthCheck: DEFAULT_CHECK, policy: { restart: true } }, turn);
    expect([played.truth.nodes[0]!.spawnedAtMs > at(), actionsOf(played)]).toEqual([true, []]);
  },
);

it('a refresh that takes over ten minutes pages for no missing member while new ones join', async () => {
  const fleet = { nodes: 5, resyncMs: 45_000, healthCheck: DEFAULT_CHECK, stopsGracefully: true } as const;
  const weak = threadFault({ on: 'member', delayMs: 800, lastsMs: 900_000 })(3, 201);
  const { findings } = await judge(
    faultlessStory('', fleet, [{ at: at(41), what: 'refresh', everyMs: 180_000 }, weak]).script,
  );
  expect(findings).toEqual([]);
});

describe('a target that a deployment has deregistered', () => {
  it('keeps its instance while it starts for 12 minutes, and pages when its grace ends', async () => {
    const played = await watch(14, RECOMMENDED, deployment('deregistering', { bootMs: 720_000 }));
    expect(actionsOf(played, 'kill', 'stop', 'start', 'replace')).toEqual([]);
    expect(pagesOf(played)[0]).toMatchObject({
      subject: expect.stringContaining('i-1 is still down'),
      atMs: expect.closeTo(at(400), -5),
    });
  });

  it('is not started after a crash, and is replaced on command', async () => {
    const deregistered: Trouble = { at: at(), what: 'deregistered', nodes: [1] };
    const evict: Trouble = { at: at(400), what: 'command', kind: 'evict', node: 1 };
    const played = await watch(8, INIT, deregistered, FAULTS.crash(2, 30), evict);
    expect(actionsOf(played, 'start', 'replace')).toEqual(['replace i-2']);
    expect(secondOf(played, 'replace')).toBeGreaterThan(400);
  });

  it('is evicted if it hangs', async () => {
    const played = await watch(2, INIT, { at: at(), what: 'deregistered', nodes: [1] }, FAULTS.hang(2, 30));
    expect(actionsOf(played, 'kill')).toEqual(['kill i-2']);
  });

  it('is promised no restart if its application fails', async () => {
    const played = await watch(
      12,
      RECOMMENDED,
      { at: at(), what: 'deregistered', nodes: [0] },
      applicationErrors(1, 900, 30),
    );
    expect([stepsOf(played), pagesOf(played).length]).toEqual(['', 1]);
    expect(textOf(played)).not.toMatch(/restarts one member/);
  });
});

describe('a check that answers with an error', () => {
  it('gets five minutes, from a notice that names quorate keep', async () => {
    const played = await watch(6, INIT, applicationErrors(2, 340));
    const notice = played.messages.find(({ text }) => /quorate keep .*i-2/.test(text));
    expect(at(secondOf(played, 'stop')) - notice!.atMs).toBeGreaterThan(299_000);
    expect(secondOf(played, 'stop')).toBeLessThan(340);
  });

  it.each([
    ['its default check', DEFAULT_CHECK, 60],
    ['a slower check, for a minute at most', { ...DEFAULT_CHECK, unhealthyCount: 10 }, 60],
    ['a faster check, for the budget', FASTEST_CHECK, 30],
  ])('is drained once the load balancer has had its time: %s', async (_, healthCheck, dueS) => {
    const played = await watch(2, { ...INIT, healthCheck }, applicationErrors(2, 100, 0, 'probers'));
    expect(secondOf(played, 'deregister')).toBeGreaterThanOrEqual(dueS - 3);
    expect(secondOf(played, 'deregister')).toBeLessThan(dueS + 10);
  });

  it('is drained although it comes in bursts that are too short for the load balancer', async () => {
    const bursts = [0, 55, 110].map((fromS) => applicationErrors(2, 45, fromS, 'probers'));
    const played = await watch(2.5, { ...INIT, healthCheck: DEFAULT_CHECK }, ...bursts);
    expect(secondOf(played, 'deregister')).toBeLessThan(75);
  });

  it.each([
    [8, 15],
    [20, 70],
    [55, 70],
  ])('for %i s before a stop, unseen by the load balancer, gets no traffic after %i s', async (forS, outS) => {
    const fleet = { ...INIT, healthCheck: { ...DEFAULT_CHECK, unhealthyCount: 10 } };
    const stop = serviceFault('stop', 200_000)(2, forS);
    const played = await watch(1.5, fleet, applicationErrors(2, forS, 0, 'probers'), stop);
    expect(secondOf(played, 'deregister')).toBeLessThan(outS);
  });

  it.each([
    ['the default check', DEFAULT_CHECK],
    ['a check every 10 s', INIT.healthCheck],
  ])('keeps its instance from ELB health checks while it gets its five minutes: %s', async (_, healthCheck) => {
    const played = await watch(5, { ...INIT, healthCheck, hasElbChecks: true }, applicationErrors(2, 90));
    expect(textOf(played)).toContain('quorate keep');
    expect([played.truth.aws.replacements, actionsOf(played).at(-1)]).toEqual([[], 'unsuspend blue']);
  });

  it('is left alone, without a page, once its instance is kept', async () => {
    const played = await watch(8, INIT, applicationErrors(2, 480), {
      at: at(100),
      what: 'kept',
      nodes: [1],
      lastsMs: 600_000,
    });
    expect([stepsOf(played), pagesOf(played)]).toEqual(['', []]);
  });

  it('keeps a kept instance from ELB health checks, even if a new instance serves', async () => {
    const kept: Trouble = { at: at(100), what: 'kept', nodes: [1], lastsMs: 600_000 };
    const grown: Trouble = { at: at(110), what: 'scaleOut', size: 4 };
    const played = await watch(8, { ...INIT, hasElbChecks: true }, applicationErrors(2, 450), kept, grown);
    expect([played.truth.aws.replacements, actionsOf(played).at(-1)]).toEqual([[], 'unsuspend blue']);
  });

  it('is left to the load balancer after an earlier blip too', async () => {
    const closing = deployment('closingPage', { at: at(70), downMs: 2_000, bootMs: 40_000 });
    const fleet = { healthCheck: DEFAULT_CHECK, policy: { restart: true } } as const;
    expect(actionsOf(await watch(3, fleet, applicationErrors(1, 12), closing), 'deregister')).toEqual([]);
  });

  it('gets only its budget if the member cannot be taken out of traffic', async () => {
    const refused: Trouble = { at: at(), what: 'answer', act: 'deregister', as: 'failed', times: Infinity };
    const played = await watch(
      2,
      { ...INIT, lacksTargetHealth: true },
      refused,
      applicationErrors(2, 100, 0, 'probers'),
    );
    expect(secondOf(played, 'stop')).toBeLessThan(60);
  });

  it('costs no instance while a dependency keeps the member from starting', async () => {
    const played = await watch(11, INIT, { ...applicationErrors(2, 480), preventsStart: true } as Trouble);
    expect([stepsOf(played), endingOf(played).serving]).toEqual(['stop i-2', 3]);
    expect(actionsOf(played, 'start').length).toBeGreaterThan(2);
  });

  it('gets a spare if a restart does not help, and the next host gets one at once', async () => {
    const played = await watch(16, RECOMMENDED, applicationErrors(1, 9_000), applicationErrors(2, 9_000, 390));
    expect(stepsOf(played)).toBe(
      'stop i-1, enterStandby i-1, stop i-1, stop i-1, replace i-1, enterStandby i-2, stop i-2, replace i-2',
    );
    expect(played.users.failedMs).toBeLessThan(30_000);
  });

  it('keeps its instance and pages if the spare does not serve either', async () => {
    const newHosts = event(0, ({ truth }) => {
      truth.failsApplication = (node) => node.n === 2 || node.n > 3;
      truth.answersErrors = () => true;
    });
    const played = await watch(20, INIT, newHosts);
    expect([stepsOf(played), lastBlocksOf(played)]).toEqual(['stop i-2, enterStandby i-2, replace i-4', ['I14 i-2']]);
    expect(textOf(played)).toMatch(/needs you.*no remedy has helped the application of i-2/);
  });

  it('gets no spare if all share it while the load balancer finds them healthy', async () => {
    const moved: Trouble = { at: at(), what: 'application', seenBy: 'probers', answersErrors: true, lastsMs: 600_000 };
    const played = await watch(7, INIT, moved);
    expect([stepsOf(played), actionsOf(played).at(-1)]).toEqual(['stop i-3, stop i-3', 'register i-3']);
  });
});

describe('a check that stays silent', () => {
  it('behind a healthy target gets a restart', async () => {
    const played = await watch(3, INIT, { ...poolFills(2), seenBy: 'probers' } as Trouble);
    expect([stepsOf(played), secondOf(played, 'stop')]).toEqual(['stop i-2', expect.closeTo(50, -1)]);
  });

  it('only under traffic, and on two members, costs one drain in five minutes', async () => {
    const played = await watch(
      9,
      { ...INIT, nodes: 4 },
      silentWhere((stage, n) => n <= 2 && isRouted(stage, n)),
    );
    expect(actionsOf(played)).toEqual(['deregister i-2', 'register i-2', 'deregister i-1', 'register i-1']);
    expect(secondOf(played, 'deregister i-1')! - secondOf(played, 'register i-2')!).toBeGreaterThan(295);
    expect(textOf(played)).toContain('capacity is short');
  });

  it('only under traffic, and on one member, gets a restart at its third relapse', async () => {
    const played = await watch(
      5,
      INIT,
      silentWhere((stage, n) => n === 2 && isRouted(stage, n) && stage.truth.nodes[1]!.spawnedAtMs < at()),
    );
    expect(actionsOf(played, 'deregister', 'stop').slice(0, 5)).toEqual([
      ...Array(4).fill('deregister i-2'),
      'stop i-2',
    ]);
  });
});

describe('checks that fail on most members', () => {
  const outage = (fromS: number, forS: number): Trouble => ({
    at: at(fromS),
    what: 'application',
    seenBy: 'everyone',
    answersErrors: true,
    lastsMs: forS * 1_000,
  });

  it('for 20 s of every 70 cost no restart, and at most one page', async () => {
    const played = await watch(12, INIT, ...Array.from({ length: 10 }, (_, index) => outage(70 * index, 20)));
    expect([stepsOf(played), pagesOf(played).length <= 1]).toEqual(['', true]);
  });

  it('and recover together cost one restart each time', async () => {
    const played = await watch(13, INIT, outage(0, 160), outage(300, 200), poolFills(1, 620));
    expect(stepsOf(played)).toBe('stop i-3, stop i-3, stop i-1');
  });

  it.each<1 | 2>([1, 2])(
    'get a page instead of Auto Scaling if no step is allowed (backups: %i)',
    async (backupCount) => {
      const scaleOut: Trouble = { at: at(30), what: 'scaleOut', size: 5 };
      const fleet = { ...withPolicy({ leavesDegraded: true }), nodes: 4, backupCount, hasElbChecks: true } as const;
      const played = await watch(8, fleet, applicationErrors(1, 9_000), applicationErrors(2, 9_000), scaleOut);
      expect([played.truth.aws.replacements, actionsOf(played, 'unsuspend')]).toEqual([[], []]);
      expect(pagesOf(played)).not.toEqual([]);
    },
  );

  it.each<[string, readonly Trouble[]]>([
    ['nothing else happens', []],
    ['a third member crashes', [FAULTS.crash(1, 160)]],
    ['a third member hangs', [FAULTS.hang(1, 140)]],
  ])('cost no instance while a new member copies data and %s', async (_, troubles) => {
    const scaleOut: Trouble = { at: at(5), what: 'scaleOut', size: 4 };
    const fleet = { ...INIT, backupCount: 2, resyncMs: 40_000, hasElbChecks: true } as const;
    const played = await watch(9, fleet, applicationErrors(2, 420), applicationErrors(3, 420), scaleOut, ...troubles);
    expect(played.truth.aws.replacements).toEqual([]);
  });

  it('are not left to Auto Scaling until the load balancer has seen that one has recovered', async () => {
    const scaleOut: Trouble = { at: at(110), what: 'scaleOut', size: 4 };
    const fleet = { ...INIT, healthCheck: DEFAULT_CHECK, hasElbChecks: true, policy: { fleetKillsMax: 0 } };
    const played = await watch(7, fleet, applicationErrors(2, 600), applicationErrors(3, 280), scaleOut);
    expect([played.truth.aws.replacements, actionsOf(played, 'unsuspend')]).toEqual([[], []]);
  });

  it.each<[string, readonly Trouble[]]>([
    [
      'has recovered while target health cannot be read',
      [
        applicationErrors(1, 280),
        { at: at(290), what: 'unread', read: 'targetHealth', as: 'throttled', lastsMs: 60_000 },
      ],
    ],
    ['was deregistered by an operator', [{ at: at(100), what: 'deregistered', nodes: [0] }]],
  ])('do not cost a working member that %s', async (_, troubles) => {
    const scaleOut: Trouble = { at: at(110), what: 'scaleOut', size: 5 };
    const fleet = { ...INIT, nodes: 4, backupCount: 2, healthCheck: DEFAULT_CHECK, hasElbChecks: true } as const;
    const faults = [applicationErrors(2, 9_000), applicationErrors(3, 9_000), scaleOut, ...troubles];
    const played = await watch(8, { ...fleet, policy: { fleetKillsMax: 0 } }, ...faults);
    expect(played.truth.aws.replacements.map(({ member }) => member.instanceId)).toEqual([]);
    expect(pagesOf(played)).not.toEqual([]);
  });

  it.each<[string, number, Trouble]>([
    [
      'a deployment cannot be ruled out',
      290,
      { at: at(240), what: 'unread', read: 'refreshes', as: 'throttled', lastsMs: 20_000 },
    ],
    ['an operator has deregistered them', 9_000, { at: at(20), what: 'deregistered', nodes: [1, 2] }],
    ['Quorate is paused', 9_000, { at: at(200), what: 'pause', lastsMs: 900_000 }],
  ])('are not left to Auto Scaling while %s', async (_, failsForS, trouble) => {
    const scaleOut: Trouble = { at: at(30), what: 'scaleOut', size: 5 };
    const fleet = { ...INIT, nodes: 4, backupCount: 2, hasElbChecks: true } as const;
    const played = await watch(
      14,
      fleet,
      applicationErrors(2, failsForS),
      applicationErrors(3, failsForS),
      scaleOut,
      trouble,
    );
    expect(played.truth.aws.replacements.map(({ member }) => member.instanceId)).toEqual([]);
  });
});

describe('the rate limits', () => {
  it.each<[string, NonNullable<Script['policy']>, readonly Trouble[], string]>([
    ['fleetKillsMax: 0 keeps a slow member', { fleetKillsMax: 0 }, [FAULTS.slow(2)], ''],
    ['fleetKillsMax: 0 keeps a failing application', { fleetKillsMax: 0, restart: true }, [poolFills(2)], ''],
    [
      'a slow successor is replaced too',
      {},
      [FAULTS.hang(2), FAULTS.slow(4, 180)],
      'replace i-2, stop i-4, replace i-4',
    ],
    ['fleetKillsMax counts kills too', { fleetKillsMax: 1 }, [FAULTS.hang(2), FAULTS.slow(3, 180)], 'replace i-2'],
    [
      'a remedy never keeps a hung member',
      { fleetKillsMax: 1, restart: true },
      [poolFills(2), FAULTS.hang(3, 200)],
      'stop i-2',
    ],
  ])('%s', async (_, policy, troubles, steps) => {
    const played = await watch(5, { ...PRODUCTION, policy }, ...troubles);
    expect(stepsOf(played)).toBe(steps);
    expect(played.truth.nodes.filter(({ process }) => process === 'hung')).toEqual([]);
  });
});
