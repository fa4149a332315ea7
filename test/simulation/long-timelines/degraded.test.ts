/** Members that answer, and still fail their users. */
import { describe, expect, it } from 'vitest';
import {
  afterAction,
  applicationErrors,
  command,
  cutLink,
  databaseFailover,
  databaseOutage,
  FAULTS,
  failingAction,
  packetLoss,
  paused,
  poolFills,
  proberPacketLoss,
  processFault,
  threadFault,
} from '../stories/faults.ts';
import { actionsOf, endingOf, lastBlocksOf, play, secondOf } from '../stories/play.ts';
import type { Played, Script } from '../world/drive.ts';
import { at, type Trouble } from '../world/faults.ts';
import { FASTEST_CHECK, PRODUCTION, SET_UP } from '../world/fleet.ts';

const { waves, hang, slow } = FAULTS;
const BALANCED = { ...PRODUCTION, healthCheck: FASTEST_CHECK, policy: { restart: true } } as const;
const ELB = { ...BALANCED, hasElbChecks: true } as const;
const withPolicy = (policy: NonNullable<Script['policy']>) => ({
  ...BALANCED,
  policy: { ...BALANCED.policy, ...policy },
});

/** Plays for the whole time, because these faults are quiet in between. No story may lose a session. */
const watch = async (minutes: number, fleet: Partial<Script>, ...troubles: readonly Trouble[]) => {
  const played = await play(minutes, { failover: 'tell', quietFromMs: at(60 * minutes), ...fleet }, troubles);
  expect(played.users.lostShare).toBe(0);
  return played;
};
const remediesOf = (played: Played) =>
  actionsOf(played, 'stop', 'start', 'replace', 'enterStandby', 'terminate').join(', ');
const textOf = ({ messages }: Played) =>
  messages
    .map(({ subject, text }) => `${subject}\n${text}`)
    .join('\n')
    .replace(/\s+/g, ' ');
const WHOLE = { active: 'blue', serving: 3, left: [] };

describe('one degraded member', () => {
  it.each<[string, Partial<Script>, Trouble, string]>([
    ['pauses', BALANCED, waves(2), 'stop i-2, start i-2'],
    ['pauses, with ELB health checks', ELB, waves(1), 'stop i-1, start i-1'],
    ['pauses, without policy.restart', PRODUCTION, waves(2), 'stop i-2, replace i-2'],
    ['is slow', SET_UP, slow(2), 'stop i-2, start i-2'],
    ['has a full request pool', SET_UP, poolFills(2), 'stop i-2, start i-2'],
  ])('that %s gets its remedy', async (_, fleet, fault, remedies) => {
    const played = await watch(5, fleet, fault);
    expect([remediesOf(played), endingOf(played).serving]).toEqual([remedies, 3]);
    expect(secondOf(played, 'stop')).toBeLessThan(75);
  });

  it.each([
    ['loses 15 % of its packets', packetLoss(3, 0.15), 75],
    ['is the younger end of a cut link', cutLink(2, 3), 22],
  ])('that %s is evicted without a stop', async (_, fault, withinS) => {
    const played = await watch(5, SET_UP, fault);
    expect([remediesOf(played), endingOf(played).serving]).toEqual(['replace i-3', 3]);
    expect(secondOf(played, 'kill i-3')).toBeLessThan(withinS);
  });

  it('that loses packets is fenced in the tick of its quarantine', async () => {
    const { reports } = await watch(1.5, BALANCED, packetLoss(2, 0.3));
    const plans = reports.map(({ plan }) => (plan.kind === 'act' ? plan.acts.map(({ kind }) => kind) : []));
    expect(plans.find((kinds) => kinds.includes('quarantine'))).toContain('fence');
  });

  it.each<Partial<Script>>([{ backupCount: 0 }, { reportsBackups: false }])(
    'with a cut link is not killed with %o',
    async (fleet) => {
      const played = await watch(2, { ...BALANCED, ...fleet }, cutLink(2, 3));
      expect([actionsOf(played, 'kill', 'fence', 'replace'), lastBlocksOf(played)]).toEqual([[], ['I13 i-3']]);
    },
  );

  it.each([1, 2, 3])('is never started again on a host that loses three packets in ten (seed %i)', async (seed) => {
    const played = await watch(1.5, { ...SET_UP, seed }, packetLoss(2, 0.3));
    expect(actionsOf(played, 'start', 'replace')).toEqual(['replace i-2']);
  });

  it('is found to lose packets with REST off too', async () => {
    expect(remediesOf(await watch(2, { ...SET_UP, isRestOff: true }, packetLoss(2, 0.3)))).toBe('replace i-2');
  });

  it('gets its remedy with one tick a minute', async () => {
    const played = await watch(14, { ...BALANCED, ticksRarely: true, startAtMs: at(-900) }, poolFills(2));
    expect(remediesOf(played)).toBe('stop i-2, start i-2');
  });

  it('waits for a spare if only its application fails', async () => {
    expect(remediesOf(await watch(4, PRODUCTION, poolFills(2)))).toBe('enterStandby i-2, stop i-2, replace i-2');
  });

  it.each([
    [
      'in the cluster',
      [slow(3), afterAction('deregister', { at: at(), what: 'link', nodes: [1, 2], lastsMs: 25_000 })],
    ],
    ['after it has left the cluster', [poolFills(3)]],
  ])('is killed if its stop hangs %s', async (_, faults) => {
    const played = await watch(3, { ...BALANCED, stopsGracefully: true }, ...faults);
    expect(actionsOf(played, 'stop', 'kill', 'start', 'replace')).toEqual(['stop i-3', 'kill i-3', 'start i-3']);
    expect(Math.abs(secondOf(played, 'kill')! - secondOf(played, 'stop')! - 12)).toBeLessThan(2);
  });

  it('is replaced if the symptom returns, and its successor is left to an operator', async () => {
    const played = await watch(9, BALANCED, waves(3), waves(3, 120), waves(4, 400));
    expect([remediesOf(played), lastBlocksOf(played)]).toEqual([
      'stop i-3, start i-3, stop i-3, replace i-3',
      ['I14 i-4'],
    ]);
    expect(textOf(played)).toContain('after i-3 was replaced, the same symptom appeared on i-4');
  });

  it('costs one restart if the symptom follows the data', async () => {
    const played = await watch(8, SET_UP, threadFault({ on: 'partition', delayMs: 3_000 })(2));
    expect(remediesOf(played)).toBe('stop i-2, start i-2');
    expect(textOf(played)).toContain('after i-2 was restarted, the same symptom appeared on');
  });

  it('is drained and paged if its backups are not confirmed', async () => {
    const played = await watch(3, { ...BALANCED, reportsBackups: false }, waves(2));
    expect([actionsOf(played), textOf(played)]).toEqual([
      ['deregister i-2'],
      expect.stringMatching(/needs you.*last copy/),
    ]);
  });

  it.each([BALANCED, PRODUCTION])('is kept if its sessions have no backup (%#)', async (fleet) => {
    const played = await watch(2, { ...fleet, backupCount: 0 }, poolFills(2));
    expect([actionsOf(played), lastBlocksOf(played)]).toEqual([[], ['I13 i-2']]);
  });

  it('is registered again when a peer fails too', async () => {
    const played = await watch(4, { ...BALANCED, reportsBackups: false }, waves(2), waves(3, 97));
    expect(actionsOf(played).at(-1)).toBe('register i-2');
    expect(played.acts.at(-1)?.atMs).toBeLessThan(at(120));
  });

  it('is not stopped if a pause begins during its drain', async () => {
    const played = await watch(2, BALANCED, poolFills(2), afterAction('deregister', paused(1, 600)));
    expect(remediesOf(played)).toBe('');
  });

  it('is not killed after a long pause, if its stop was lost and its fault has ended', async () => {
    const agentDown: Trouble = { at: at(), what: 'agentDown', nodes: [2], lastsMs: 150_000 };
    const slowness = threadFault({ on: 'member', delayMs: 3_000, lastsMs: 100_000 })(3);
    const played = await watch(8, BALANCED, slowness, agentDown, afterAction('stop', paused(1, 200)));
    expect([actionsOf(played), endingOf(played)]).toEqual([['deregister i-3', 'stop i-3', 'register i-3'], WHOLE]);
  });

  it('is not fenced after a long pause, if its kill has failed and its link is back', async () => {
    const cut: Trouble = { at: at(), what: 'link', nodes: [1, 2], lastsMs: 25_000 };
    const played = await watch(5, SET_UP, cut, failingAction('kill', 'failed', 1), paused(16, 200));
    expect([actionsOf(played), endingOf(played)]).toEqual([['deregister i-3', 'kill i-3', 'register i-3'], WHOLE]);
  });

  it.each([1, 2, 3])('is not evicted for three short pauses under 3 %% packet loss (seed %i)', async (seed) => {
    const pauses = [100, 115, 130].map((atS) => processFault({ kind: 'pause', lastsMs: 3_500 })(2, atS));
    const played = await watch(3, { ...SET_UP, profile: 'balanced', seed }, packetLoss(2, 0.03), ...pauses);
    expect(actionsOf(played, 'kill', 'stop', 'replace')).toEqual([]);
  });

  it('is promised no restart that its rate limit forbids', async () => {
    const text = textOf(await watch(1.5, withPolicy({ fleetKillsMax: 0 }), applicationErrors(2, 900)));
    expect(text).toContain('allow no restart or replacement');
    expect(text).not.toContain('restart it in');
  });

  it('does not wait for the spare of a replacement in progress', async () => {
    const played = await watch(4, BALANCED, command('replace')(0, 2), waves(2, 5));
    expect(secondOf(played, 'stop i-2')).toBeLessThan(75);
  });

  it('has a rate limit of its own', async () => {
    const played = await watch(8, withPolicy({ fleetKillsMax: 1 }), cutLink(2, 3), hang(1, 240), waves(2, 360));
    expect([remediesOf(played), lastBlocksOf(played)]).toEqual(['replace i-3, start i-1', ['I9 i-2']]);
  });

  it('gets three times as long with the profile careful', async () => {
    expect(secondOf(await watch(3, { ...BALANCED, profile: 'careful' }, poolFills(2)), 'deregister')).toBeGreaterThan(
      90,
    );
  });

  it.each([
    [{ leavesDegraded: true }, 'policy.failureBudget is off'],
    [{ mode: 'shadow' }, 'would restart i-2'],
  ] as const)('is only reported with %o', async (policy, text) => {
    const played = await watch(2, withPolicy(policy), poolFills(2));
    expect([actionsOf(played), textOf(played)]).toEqual([[], expect.stringContaining(text)]);
  });
});

describe('nobody is restarted for', () => {
  it.each<[string, number, readonly Trouble[]]>([
    ['a pause of 8 s every five minutes', 21, [processFault({ kind: 'waves', pauseMs: 8_000, everyMs: 300_000 })(2)]],
    ['two pauses of 8 s, over a minute apart', 3, [FAULTS.gc(2), FAULTS.gc(2, 70)]],
    ['frequent pauses under 1 s', 5, [processFault({ kind: 'waves', pauseMs: 950, everyMs: 2_300 })(2)]],
    ['a link that is cut for 12 s', 2, [{ at: at(), what: 'link', nodes: [1, 2], lastsMs: 12_000 }]],
    ['3 % packet loss', 10, [packetLoss(2, 0.03)]],
    ["one prober's lossy path", 5, [proberPacketLoss(2, 0.3)]],
    ['pauses on all members', 4, [waves(1), waves(2, 5), waves(3, 10)]],
    ['slowness on all members', 4, [threadFault({ on: 'all', delayMs: 3_000 })(1)]],
    ['one slow partition', 3, [threadFault({ on: 'partition', delayMs: 1_500, isPartial: true })(2)]],
    ['a rolling deployment', 4, [{ at: at(), what: 'rolling', bootMs: 15_000 }]],
    ['a database that returns during the drain', 4, [databaseOutage(0, 130)]],
  ])('%s', async (_, minutes, faults) => {
    const played = await watch(minutes, SET_UP, ...faults);
    expect(remediesOf(played)).toBe('');
  });

  it('two pauses of 8 s in a row, with the profile balanced', async () => {
    expect(remediesOf(await watch(2, BALANCED, FAULTS.gc(2), FAULTS.gc(2, 15)))).toBe('');
  });
});

describe('when several applications fail', () => {
  it.each([60, 240])('pools that fill %i s apart are restarted in turn', async (gapS) => {
    const played = await watch(4 + gapS / 30, SET_UP, poolFills(1), poolFills(2, gapS), poolFills(3, 2 * gapS));
    expect(remediesOf(played)).toBe('stop i-1, start i-1, stop i-2, start i-2, stop i-3, start i-3');
    expect(played.users.failedMs).toBeLessThan(60_000);
  });

  it('a drain that was called off does not prevent the restarts of a later failure', async () => {
    const played = await watch(9, SET_UP, databaseOutage(0, 125), databaseFailover(200));
    expect([actionsOf(played, 'stop').length, endingOf(played)]).toEqual([3, WHOLE]);
  });

  it('a restart that helps is followed by the others, and all count once', async () => {
    const played = await watch(6, { ...withPolicy({ fleetKillsMax: 1 }), hasElbChecks: true }, databaseFailover());
    expect(remediesOf(played)).toBe('stop i-3, start i-3, stop i-2, start i-2, stop i-1, start i-1');
    expect(secondOf(played, 'deregister')).toBeGreaterThanOrEqual(120);
    expect(endingOf(played)).toEqual(WHOLE);
  });

  it.each<[string, Partial<Script>]>([
    ['systemd keeps starting it', SET_UP],
    ['its service fails', ELB],
  ])('a database that is down for ten minutes costs one restart if %s', async (_, fleet) => {
    const played = await watch(14, fleet, databaseOutage(0, 600));
    expect(actionsOf(played, 'stop', 'kill', 'replace', 'enterStandby')).toEqual(['stop i-3']);
    expect([endingOf(played), played.truth.nodes.length]).toEqual([WHOLE, 3]);
    expect(textOf(played)).toContain('restarted i-3, but it has not started');
  });

  it.each<[string, Partial<Script>, string]>([
    [
      'three restarts of one member and one spare',
      ELB,
      'stop i-3, start i-3, enterStandby i-3, stop i-3, start i-3, stop i-3, start i-3, replace i-4',
    ],
    ['one spare without policy.restart', PRODUCTION, 'enterStandby i-3, replace i-4'],
  ])('a database that is down costs %s if new JVMs start, and no member its instance', async (_, fleet, remedies) => {
    const played = await watch(16, fleet, { at: at(), what: 'application', seenBy: 'everyone', lastsMs: 600_000 });
    expect([remediesOf(played), endingOf(played)]).toEqual([remedies, WHOLE]);
  });

  it.each<[string, Partial<Script>]>([
    ['without backups', { ...BALANCED, backupCount: 0 }],
    ['without counted copies', { ...BALANCED, hidesEntryCounts: true }],
    ['with the budget off', withPolicy({ leavesDegraded: true })],
  ])('there is no trial %s, and the page offers a restart', async (_, fleet) => {
    const played = await watch(4, fleet, databaseFailover());
    expect([actionsOf(played), textOf(played)]).toEqual([[], expect.stringMatching(/needs you.*quorate restart /)]);
  });

  it.each<[string, readonly Trouble[]]>([
    [
      'the outage reaches one member first',
      [{ ...databaseOutage(0, 400), nodes: [1] } as Trouble, databaseOutage(60, 340)],
    ],
    [
      'the results of commands cannot be read',
      [
        databaseOutage(0, 400),
        { at: at(130), what: 'unread', read: 'commandResults', as: 'throttled', lastsMs: 200_000 },
      ],
    ],
    ['the kill of a lingering process fails', [poolFills(1), poolFills(2), poolFills(3), failingAction('kill')]],
  ])('a trial terminates nothing if %s', async (_, faults) => {
    const played = await watch(12, BALANCED, ...faults);
    expect([actionsOf(played, 'replace', 'enterStandby'), endingOf(played)]).toEqual([[], WHOLE]);
  });

  it.each<[string, readonly Trouble[]]>([
    ['an earlier restart has helped', [poolFills(2), databaseFailover(200)]],
    [
      'the first stop has never run',
      [databaseFailover(), { at: at(100), what: 'agentDown', nodes: [2], lastsMs: 200_000 }],
    ],
  ])('a trial also ends the outage if %s', async (_, faults) => {
    const { users } = await watch(8, BALANCED, ...faults);
    expect(users.requests.at(-1)?.failed).toBe(0);
  });

  it('a trial that cannot start holds up no handover', async () => {
    const spot: Trouble = { at: at(220), what: 'spot', nodes: [0, 1] };
    const played = await watch(7, { ...BALANCED, nodes: 4 }, databaseOutage(0, 600), spot);
    expect(actionsOf(played, 'stop').length).toBeGreaterThan(1);
  });

  it('there is no trial on a check that has never passed', async () => {
    expect(
      actionsOf(await watch(9, BALANCED, { at: at(-60), what: 'application', seenBy: 'probers', lastsMs: Infinity })),
    ).toEqual([]);
  });

  it('there is no trial during an instance refresh', async () => {
    const played = await watch(6, SET_UP, { at: at(), what: 'refresh', everyMs: 900_000 }, databaseFailover(150));
    expect(actionsOf(played, 'stop')).toEqual([]);
  });
});
