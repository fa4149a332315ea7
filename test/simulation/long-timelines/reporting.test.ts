/** Stories in which messages or `status` once missed what users suffered, or overstated it. The judge finds no fault. */
import { expect, it } from 'vitest';
import { classify } from '../search/classes.ts';
import { judge } from '../search/findings.ts';
import { ordinaryStory } from '../search/stories.ts';
import { FAULTS, paused, serviceFault, threadFault } from '../stories/faults.ts';
import { at } from '../world/faults.ts';
import { WIDE_STORIES } from './wide-reporting-stories.ts';

const stall = FAULTS['shared-stall'];

it.each([
  ...WIDE_STORIES,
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
  ordinaryStory(
    'so is one while target health cannot be read',
    {
      nodes: 4,
      backupCount: 2,
      healthCheck: { intervalMs: 30_000, healthyCount: 5, unhealthyCount: 2 },
      drainMs: 30_000,
      isRestOff: true,
      restartsAlways: true,
      policy: { restartMajority: true },
      profile: 'fast',
      seed: 50899486,
    },
    [
      { at: at(28), what: 'unread', read: 'targetHealth', as: 'late', lastsMs: 120_000 },
      { at: at(34), what: 'rolling', bootMs: 20_000 },
    ],
  ),
  ordinaryStory(
    'failing checks of a group without targets do not page again',
    {
      nodes: 4,
      backupCount: 2,
      healthCheck: { intervalMs: 30_000, healthyCount: 5, unhealthyCount: 2 },
      drainMs: 30_000,
      isRestOff: true,
      restartsAlways: true,
      isUnitDisabled: true,
      policy: {},
      seed: 655703802,
    },
    [
      { at: at(19), what: 'deregistered' },
      { at: at(31), what: 'node', node: 1, fault: { kind: 'crashLoop', upMs: -5_000 } },
    ],
  ),
  ordinaryStory(
    'a stall during a restart counts from its start',
    {
      nodes: 5,
      heartbeatMs: 300_000,
      healthCheck: { intervalMs: 5_000, healthyCount: 2, unhealthyCount: 2 },
      isRestOff: true,
      readsMetrics: true,
      policy: { restartMajority: true },
      profile: 'fast',
      seed: 1139558291,
    },
    [
      { at: at(28), what: 'patching', everyMs: 240_000 },
      {
        at: at(30.291),
        what: 'strain',
        on: 'all',
        node: 4,
        delayMs: Infinity,
        isPartial: false,
        staggerMs: 0,
        lastsMs: 12_000,
      },
    ],
  ),
  ordinaryStory(
    'backups do not page again after a page about their loss',
    {
      nodes: 5,
      hasElbChecks: true,
      backupCount: 2,
      resyncMs: 45_000,
      healthCheck: { intervalMs: 30_000, healthyCount: 5, unhealthyCount: 2 },
      drainMs: 30_000,
      isRestOff: true,
      restartsAlways: true,
      isUnitDisabled: true,
      policy: {},
      profile: 'fast',
      failover: 'standby',
      seed: 193227978,
    },
    [{ at: at(24), what: 'rolling', bootMs: 20_000 }],
  ),
  ordinaryStory(
    'a refresh with slow boots misses no member',
    {
      nodes: 5,
      hasElbChecks: true,
      heartbeatMs: 300_000,
      resyncMs: 45_000,
      healthCheck: { intervalMs: 5_000, healthyCount: 2, unhealthyCount: 2 },
      isRestOff: true,
      restartsAlways: true,
      bootMs: 520_000,
      graceMs: 900_000,
      policy: { restart: true, restartMajority: true },
      seed: 1360352929,
    },
    [{ at: at(16), what: 'refresh', everyMs: 180_000 }],
  ),
  ordinaryStory(
    'a group without targets stays unrouted while Auto Scaling replaces it',
    {
      nodes: 3,
      hasElbChecks: true,
      backupCount: 2,
      resyncMs: 2_000,
      healthCheck: { intervalMs: 5_000, healthyCount: 2, unhealthyCount: 2 },
      readsMetrics: true,
      restartsAlways: true,
      policy: { restartMajority: true },
      profile: 'fast',
      failover: 'rebuild',
      seed: 837964064,
    },
    [
      { at: at(1), what: 'node', node: 1, fault: { kind: 'pause', lastsMs: 25_000 } },
      { at: at(1.064), what: 'deregistered' },
    ],
  ),
])('$name', async ({ script }) => {
  const findings = classify(await judge({ skipsCalmTicks: true, ...script }));

  // A false page for lost sessions is not what these stories are about.
  expect(findings.filter(({ standing, name }) => standing !== 'trade-off' && name !== 'false-loss-page')).toEqual([]);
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

it('a partial stall that has moved from a killed member is named before its tolerance ends', async () => {
  const troubles = [threadFault({ on: 'partition', isPartial: true })(2, 10)];
  const { played } = await judge(ordinaryStory('', {}, troubles).script);

  expect(played.statuses.map(({ briefing }) => briefing.activity.text)).toContainEqual(
    expect.stringMatching(/^will not evict i-\d, because the fault follows the data/),
  );
});
