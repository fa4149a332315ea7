/** Stories in which messages or `status` once missed what users suffered, or overstated it. The judge finds no fault. */
import { expect, it } from 'vitest';
import { classify } from '../search/classes.ts';
import { judge } from '../search/findings.ts';
import { ordinaryStory, wideStory } from '../search/stories.ts';
import { FAULTS, paused, serviceFault } from '../stories/faults.ts';
import { at } from '../world/faults.ts';

const stall = FAULTS['shared-stall'];

it.each([
  ordinaryStory(
    'a new member is not blamed for the time in which it booted',
    {
      nodes: 4,
      hasElbChecks: true,
      resyncMs: 45_000,
      healthCheck: { intervalMs: 30_000, healthyCount: 5, unhealthyCount: 2 },
      isRestOff: true,
      policy: { restartMajority: true },
      profile: 'fast',
      seed: 464740235,
    },
    [
      { at: at(16), what: 'ended', nodes: [0] },
      {
        at: at(16.235),
        what: 'strain',
        on: 'all',
        node: 1,
        delayMs: 1200,
        isPartial: false,
        staggerMs: 2_000,
        lastsMs: Infinity,
      },
    ],
  ),
  wideStory(
    'new members that the inventory shows late have not left',
    {
      nodes: 3,
      bootMs: 5_000,
      hasElbChecks: true,
      backupCount: 2,
      heartbeatMs: 20_000,
      resyncMs: 45_000,
      healthCheck: { intervalMs: 30_000, healthyCount: 5, unhealthyCount: 2 },
      drainMs: 30_000,
      isRestOff: true,
      readsMetrics: true,
      restartsAlways: true,
      policy: { mode: 'shadow', restartMajority: true },
      failover: 'never',
      profile: 'fast',
      lacksTargetHealth: false,
      seed: 1462536332,
    },
    [
      { at: at(143), what: 'application', seenBy: 'everyone', lastsMs: 90_000 },
      { at: at(143.332), what: 'unread', read: 'targetHealth', as: 'late', lastsMs: 3_000 },
    ],
  ),
  ordinaryStory(
    'targets that are registered again get no traffic at once',
    {
      nodes: 5,
      hasElbChecks: true,
      healthCheck: { intervalMs: 5_000, healthyCount: 2, unhealthyCount: 2 },
      readsMetrics: true,
      restartsAlways: true,
      bootMs: 520_000,
      graceMs: 900_000,
      policy: { restartMajority: true },
      profile: 'fast',
      seed: 441356368,
    },
    [
      { at: at(19), what: 'targetGroupDetached', lastsMs: 300_000 },
      { at: at(164), what: 'instanceStop', nodes: [0], lastsMs: 300_000 },
    ],
  ),
  ordinaryStory(
    'a confirmed failure has a next step',
    {
      nodes: 3,
      healthCheck: { intervalMs: 30_000, healthyCount: 5, unhealthyCount: 2 },
      drainMs: 30_000,
      isRestOff: true,
      isUnitDisabled: true,
      policy: {},
      seed: 1904272742,
    },
    [
      { at: at(20), what: 'node', node: 2, fault: { kind: 'offline', lastsMs: 3_000 } },
      { at: at(32), what: 'node', node: 1, fault: { kind: 'zombie', goodIn10: 3 } },
    ],
  ),
  ordinaryStory(
    'a brief silence after an outage continues it',
    {
      nodes: 6,
      hasElbChecks: true,
      resyncMs: 45_000,
      healthCheck: { intervalMs: 5_000, healthyCount: 2, unhealthyCount: 2 },
      drainMs: 30_000,
      isRestOff: true,
      readsMetrics: true,
      policy: { restartMajority: true },
      profile: 'fast',
      failover: 'standby',
      seed: 1765937147,
    },
    [
      { at: at(12), what: 'node', node: 0, fault: { kind: 'zombie', goodIn10: 3 } },
      { at: at(13.147), what: 'node', node: 3, fault: { kind: 'waves', pauseMs: 6_000, everyMs: 15_000 } },
    ],
  ),
  wideStory(
    'brief signs at two rare ticks in a row count',
    {
      nodes: 3,
      bootMs: 30_000,
      hasElbChecks: true,
      backupCount: 2,
      healthCheck: { intervalMs: 30_000, healthyCount: 5, unhealthyCount: 2 },
      drainMs: 30_000,
      isRestOff: true,
      restartsAlways: true,
      isUnitDisabled: true,
      policy: { prefer: 'data' },
      ticksRarely: true,
      seed: 1071814141,
    },
    [
      { at: at(159), what: 'symptoms', nodes: [4, 2, 0, 5, 1] },
      {
        at: at(198),
        what: 'strain',
        on: 'member',
        node: 6,
        delayMs: Infinity,
        isPartial: true,
        staggerMs: 0,
        lastsMs: Infinity,
      },
      {
        at: at(223),
        what: 'strain',
        on: 'partition',
        node: 0,
        delayMs: Infinity,
        isPartial: false,
        staggerMs: 0,
        lastsMs: Infinity,
      },
    ],
  ),
  ordinaryStory(
    'a member that has failed since the last departure does not leave in an orderly way',
    {
      nodes: 4,
      hasElbChecks: true,
      healthCheck: { intervalMs: 30_000, healthyCount: 5, unhealthyCount: 2 },
      drainMs: 30_000,
      isRestOff: true,
      readsMetrics: true,
      policy: { restartMajority: true },
      profile: 'fast',
      failover: 'rebuild',
      seed: 1719366359,
    },
    [
      { at: at(25), what: 'node', node: 1, fault: { kind: 'hang' } },
      { at: at(27.359), what: 'node', node: 2, fault: { kind: 'zombie', goodIn10: 1 } },
    ],
  ),
  ordinaryStory(
    'the page about a missing member still states it',
    {
      nodes: 6,
      hasElbChecks: true,
      healthCheck: { intervalMs: 30_000, healthyCount: 5, unhealthyCount: 2 },
      drainMs: 30_000,
      isUnitDisabled: true,
      bootMs: 520_000,
      graceMs: 900_000,
      policy: {},
      seed: 1225247135,
    },
    [{ at: at(17), what: 'ended', nodes: [0] }],
  ),
  wideStory(
    'a member that joins and leaves within two ticks can take data with it',
    {
      nodes: 5,
      bootMs: 5_000,
      hasElbChecks: true,
      healthCheck: { intervalMs: 30_000, healthyCount: 5, unhealthyCount: 2 },
      restartsAlways: true,
      policy: { restart: true, restartMajority: true },
      failover: 'rebuild',
      outsider: 'peer',
      seed: 1810685563,
    },
    [
      { at: at(21), what: 'node', node: 1, fault: { kind: 'offline', lastsMs: 6_000 } },
      { at: at(61), what: 'ended', nodes: [7] },
      { at: at(107), nodes: [5], lastsMs: 90_000, what: 'agentDown' },
      { at: at(195), what: 'service', nodes: [6, 4, 1], how: 'unclearStop', downMs: 90_000, bootMs: 30_000 },
      { at: at(212), what: 'node', node: 8, fault: { kind: 'pause', lastsMs: 3119 } },
    ],
  ),
  wideStory(
    'a stalled member outside the group is noticed',
    {
      nodes: 4,
      bootMs: 520_000,
      hasElbChecks: true,
      resyncMs: 2_000,
      healthCheck: { intervalMs: 5_000, healthyCount: 2, unhealthyCount: 2 },
      drainMs: 30_000,
      isRestOff: true,
      restartsAlways: true,
      graceMs: 900_000,
      policy: {},
      outsider: 'peer',
      seed: 1186507023,
    },
    [
      {
        at: at(157),
        what: 'strain',
        on: 'member',
        node: 4,
        delayMs: Infinity,
        isPartial: false,
        staggerMs: 0,
        lastsMs: Infinity,
      },
      {
        at: at(157),
        what: 'strain',
        on: 'member',
        node: 5,
        delayMs: Infinity,
        isPartial: false,
        staggerMs: 0,
        lastsMs: Infinity,
      },
    ],
  ),
  ordinaryStory(
    'the kills of a rebuild are abrupt',
    {
      nodes: 4,
      hasElbChecks: true,
      heartbeatMs: 300_000,
      resyncMs: 45_000,
      healthCheck: { intervalMs: 5_000, healthyCount: 2, unhealthyCount: 2 },
      isRestOff: true,
      readsMetrics: true,
      isUnitDisabled: true,
      policy: { restartMajority: true },
      profile: 'fast',
      failover: 'rebuild',
      seed: 1715230556,
    },
    [
      { at: at(22), what: 'instanceStop', nodes: [1], lastsMs: 20_000 },
      { at: at(24.556), what: 'node', node: 0, fault: { kind: 'zombie', goodIn10: 1 } },
    ],
  ),
  wideStory(
    'a new instance is not blamed for the terminated member at its address',
    {
      nodes: 8,
      bootMs: 30_000,
      hasElbChecks: true,
      heartbeatMs: 300_000,
      resyncMs: 45_000,
      healthCheck: { intervalMs: 5_000, healthyCount: 2, unhealthyCount: 2 },
      drainMs: 30_000,
      restartsAlways: true,
      policy: { prefer: 'data', restart: true },
      repairsAfterMs: 30_000,
      profile: 'eager',
      seed: 270185543,
    },
    [
      { at: at(-0.137), what: 'answer', act: 'fence', as: 'useless', times: Infinity },
      { at: at(165), node: 2, what: 'node', fault: { kind: 'hostGone' } },
      { at: at(165), node: 2, what: 'console' },
    ],
  ),
  wideStory(
    'requests fail while a peer still lists an island',
    {
      nodes: 5,
      bootMs: 5_000,
      backupCount: 2,
      resyncMs: 300_000,
      healthCheck: { intervalMs: 5_000, healthyCount: 2, unhealthyCount: 2 },
      drainMs: 30_000,
      readsMetrics: true,
      restartsAlways: true,
      policy: { prefer: 'data' },
      ssmMs: [5000, 5000],
      dyingMs: 400,
      applicationLagMs: 10_000,
      hasElbChecks: true,
      seed: 1454844189,
    },
    [
      { at: at(89), what: 'listener', side: 'green', isHalf: true },
      { at: at(97), what: 'node', node: 8, fault: { kind: 'zombie', goodIn10: 0 } },
      { at: at(99), nodes: [0], lastsMs: 90_000, what: 'severed' },
      { at: at(233), what: 'lossy', observer: 'probe-b', node: 2, as: 'vanished', lastsMs: 49_000 },
    ],
  ),
  wideStory(
    'members that are all unreadable are not said to fail requests',
    {
      nodes: 2,
      bootMs: 5_000,
      resyncMs: 300_000,
      healthCheck: { intervalMs: 30_000, healthyCount: 5, unhealthyCount: 2 },
      drainMs: 30_000,
      isRestOff: true,
      restartsAlways: true,
      policy: {},
      ssmMs: [500, 8000],
      dyingMs: 400,
      applicationLagMs: 60_000,
      backupCount: 2,
      failover: 'never',
      repairsAfterMs: 30_000,
      profile: 'eager',
      seed: 576369763,
    },
    [{ at: at(44), what: 'membersUnreadable', lastsMs: 300_000 }],
  ),
  wideStory(
    'status shows the errors of a single minute',
    {
      nodes: 13,
      bootMs: 5_000,
      hasElbChecks: true,
      healthCheck: { intervalMs: 5_000, healthyCount: 2, unhealthyCount: 2 },
      drainMs: 30_000,
      isRestOff: true,
      readsMetrics: true,
      policy: { restart: true, restartMajority: true },
      failover: 'standby',
      placesByZone: true,
      profile: 'fast',
      seed: 1663969802,
    },
    [
      { at: at(20), what: 'noCapacity', lastsMs: 20_000 },
      { at: at(21.802), what: 'service', nodes: [3, 7], how: 'restart', downMs: 40_000, bootMs: 8_000 },
      { at: at(154), what: 'node', node: 1, fault: { kind: 'zombie', goodIn10: 0 } },
      { at: at(193), what: 'application', seenBy: 'users', nodes: [0], lastsMs: 300_000 },
      { at: at(235), what: 'blind', observer: 'probe-b', lastsMs: 42_000 },
    ],
  ),
])('$name', async ({ script }) => {
  const findings = classify(await judge({ skipsCalmTicks: true, ...script }));

  expect(findings.filter(({ standing }) => standing !== 'trade-off')).toEqual([]);
});

it('a second loss of quorum pages, although the fleet has not recovered in between', async () => {
  const troubles = [serviceFault('stop', 900_000)(2, 10), stall(1, 60), { ...stall(1, 330), lastsMs: 240_000 }];
  const { played, findings } = await judge(ordinaryStory('', {}, troubles).script);

  expect(findings).toEqual([]);
  expect(
    played.messages.filter(({ kind, subject }) => kind === 'page' && subject.includes('quorum lost')),
  ).toHaveLength(2);
});

it.each([
  ['a pause', {}, [paused(0, 900)]],
  ['shadow mode', { policy: { mode: 'shadow' } }, []],
] as const)('%s does not replace the step for a problem that Quorate cannot fix', async (_, fleet, more) => {
  const troubles = [...more, FAULTS.hang(2, 10), { at: at(100), what: 'listener', side: 'green' } as const];
  const { played } = await judge(ordinaryStory('', { failover: 'standby', ...fleet }, troubles).script);
  const page = played.messages.find(({ briefing }) => briefing.problem?.section === 'no-listener');

  expect(page?.briefing.step?.text).toContain('point the listener');
});
