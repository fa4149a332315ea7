/** Outages that must be reported whatever the diagnosis is, and normal operations that must send no message. */
import { describe, expect, it } from 'vitest';
import { EMPTY_TALLY, metricsOf, tallied } from '../../../src/aws/telemetry/report-metrics.ts';
import type { TickReport } from '../../../src/controller/ports.ts';
import { briefingOf } from '../../../src/views/briefing/briefing.ts';
import { statusVerdict } from '../../../src/views/status-report.ts';
import { BLOCKED } from '../../support/aws/reports.ts';
import { event, FAULTS, failingAction, paused, processFault, serviceFault, threadFault } from '../stories/faults.ts';
import { actionsOf, play } from '../stories/play.ts';
import { story } from '../stories/story.ts';
import { expectTranscript, kindsOf, sentAt } from '../stories/transcript.ts';
import { drive, type Played, type Script } from '../world/drive.ts';
import { at, type Trouble } from '../world/faults.ts';
import { DEFAULT_CHECK, PRODUCTION } from '../world/fleet.ts';

const { hang } = FAULTS;
const TELL = { failover: 'tell' } as const;
const FOR_GOOD = { at: at(), lastsMs: Infinity } as const;
const NO_CAPACITY: Trouble = { ...FOR_GOOD, what: 'noCapacity' };

const terminated = (...members: readonly number[]): readonly Trouble[] =>
  members.map((member) => ({ at: at(), what: 'console', node: member - 1 }));

/** The verdict of `quorate status` at the time of each message. */
const verdictsOf = ({ reports }: Played): readonly string[] =>
  reports.flatMap(({ message, atMs: nowMs }) =>
    message ? statusVerdict({ fleet: 'api', nowMs, state: message.state, pause: null, lease: null, orders: [] }) : [],
  );

const heartbeatOf = (report: TickReport): number | undefined =>
  metricsOf(report, tallied(EMPTY_TALLY, report), false).find(({ MetricName }) => MetricName === 'Heartbeat')?.Value;

describe('a cluster that loses quorum', () => {
  it.each([
    ['act', 'act'],
    ['act', 'tell'],
    ['shadow', 'tell'],
  ] as const)('pages when Auto Scaling relaunches all of it (%s, failover: %s)', async (mode, failover) => {
    const played = await play(4, { ...TELL, ...PRODUCTION, policy: { mode, failover } }, terminated(1, 2, 3));
    const incident = played.reports.findLast((each) => each.incident)!.incident!;

    expect(kindsOf(played)).toEqual(['notice', 'page', 'closing']);
    expect(sentAt(played, 'page')[0]).toBeLessThan(40);
    expect(verdictsOf(played)[0]).toBe('unhealthy');
    expect(incident).toMatchObject({ impacts: ['requests', 'quorum'], loss: { extent: 'all' } });
    expect(incident.feltMs).toBeLessThanOrEqual(incident.quietSinceMs! - incident.sinceMs);
    await expectTranscript(played, `all-relaunched-${mode}-${failover}`);
  });

  it('reports a partial session loss when two of three members were relaunched', async () => {
    const played = await play(4, { ...TELL, ...PRODUCTION }, terminated(2, 3));

    expect(kindsOf(played)).toEqual(['page', 'closing']);
    await expectTranscript(played, 'two-relaunched');
  });

  const allRestart = (atS: number) => [1, 2, 3].map((member) => serviceFault('restart', 0, 1_000)(member, atS));

  it('pages when all processes are replaced between two ticks', async () => {
    const played = await play(2, TELL, allRestart(0.5));

    expect(played.reports.filter(({ cluster }) => cluster.condition === 'Down')).toEqual([]);
    expect(kindsOf(played)).toEqual(['page', 'closing']);
    await expectTranscript(played, 'all-restarted-between-ticks');
  });

  it('pages when all restart between two rare ticks, which is too fast for a handover', async () => {
    const played = await play(12, { ...TELL, ticksRarely: true, calmMs: 120_000 }, allRestart(120));

    expect(kindsOf(played)).toEqual(['page', 'closing']);
    await expectTranscript(played, 'all-restarted-between-rare-ticks');
  });

  it('pages in time while Quorate is suspending health checks', async () => {
    const played = await play(1, { ...TELL, hasElbChecks: true }, [hang(2), hang(3)]);

    expect(kindsOf(played)).toEqual(['notice', 'page']);
    expect(sentAt(played, 'page')[0]).toBeLessThan(30);
    await expectTranscript(played, 'quorum-lost-with-elb-checks');
  });

  it('reports no loss when the same processes return', async () => {
    const pause = processFault({ kind: 'pause', lastsMs: 60_000 });
    const played = await play(3, TELL, [pause(2), pause(3)]);

    expect(kindsOf(played)).toEqual(['notice', 'page', 'closing']);
    await expectTranscript(played, 'quorum-returns');
  });
});

describe('impact without a loss of quorum', () => {
  it('pages when a deployment has moved the traffic to a copy of the group', async () => {
    const played = await play(2, { ...TELL, calmMs: 60_000 }, [{ at: at(), what: 'listener', side: 'green' }]);

    expect(kindsOf(played)).toEqual(['page']);
    expect(sentAt(played, 'page')[0]).toBeLessThan(30);
    expect(verdictsOf(played)).toEqual(['unhealthy']);
    expect(played.reports.at(-1)?.incident?.impacts).toEqual(['unrouted']);
    await expectTranscript(played, 'unrouted');
  });

  const failing = { ...FOR_GOOD, what: 'application', seenBy: 'everyone' } as const;
  const SLOW_CHECK = { ...DEFAULT_CHECK, unhealthyCount: 5 };
  const STEPS = ['kill', 'fence', 'replace', 'terminate'] as const;

  it.each<readonly [string, number, Partial<Script>, readonly Trouble[]]>([
    ['errors-with-a-member-outside-the-group', 30, { outsider: 'peer' }, [failing]],
    ['errors-on-two-members-that-get-traffic', 45, { healthCheck: SLOW_CHECK }, [{ ...failing, nodes: [1, 2] }]],
    ['intermittent-errors', 45, {}, [0, 12, 24, 36, 48].map((s) => ({ ...failing, at: at(s), lastsMs: 8_000 }))],
    [
      'every-step-of-an-eviction-fails',
      45,
      { hidesBackupCount: true },
      [...STEPS.map((step) => failingAction(step)), hang(3)],
    ],
    [
      'terminated-member-stays-listed',
      45,
      {},
      [failingAction('fence', 'useless'), NO_CAPACITY, FAULTS['host-gone'](3), ...terminated(3)],
    ],
  ])('notifies, then pages: %s', async (name, withinS, fleet, troubles) => {
    const played = await play(1, { ...TELL, ...fleet }, troubles);

    expect(kindsOf(played)).toEqual(['notice', 'page']);
    expect(sentAt(played, 'notice')[0]).toBeLessThan(30);
    expect(sentAt(played, 'page')[0]).toBeLessThan(withinS);
    await expectTranscript(played, name);
  });

  it('notifies before the eviction, if one stuck thread holds nearly all of the data of its member', async () => {
    const played = await play(2, TELL, [threadFault({ isPartial: true, share: 0.95 })(2)]);

    expect(kindsOf(played)).toEqual(['notice', 'notice', 'closing']);
    expect(sentAt(played, 'notice')[0]).toBeLessThan(28);
  });

  it('does not close an eviction while backups stay out of sync, and pages', async () => {
    const played = await play(6, { ...TELL, resyncMs: 3_600_000 }, [hang(3)]);

    expect(kindsOf(played)).toEqual(['notice', 'page']);
    expect(sentAt(played, 'page')[0]).toBeLessThan(300);
    await expectTranscript(played, 'backups-stay-out-of-sync');
  });

  it('notifies when no prober can probe the cluster', async () => {
    const blind = (observer: string): Trouble => ({ at: at(), what: 'blind', observer, lastsMs: 100_000 });
    const played = await play(3, TELL, [blind('probe-a'), blind('probe-b')]);

    expect(kindsOf(played)).toEqual(['notice', 'closing']);
    expect(played.reports.findLast((each) => each.incident)?.incident).toMatchObject({ impacts: ['blind'], feltMs: 0 });
    await expectTranscript(played, 'blind');
  });

  it('triggers the `blind` alarm while the table cannot be written', () => {
    const holds = [{ rail: 'I6', instanceId: null, reason: 'throttled', untilMs: null }] as const;

    expect(heartbeatOf(BLOCKED)).toBe(1);
    expect(heartbeatOf({ ...BLOCKED, plan: { kind: 'hold', holds, nextCheckAtMs: 0 } })).toBe(0);
  });
});

describe('failed launches', () => {
  const fleet = { ...TELL, policy: { startupGraceMs: 60_000 }, calmMs: 120_000 };
  const badRelease: Trouble = { at: at(), what: 'badRelease' };

  it('get one notification of their own while the cluster serves', async () => {
    const played = await play(4, fleet, [badRelease, { at: at(1), what: 'scaleOut', size: 4 }]);

    expect(kindsOf(played)).toEqual(['notice']);
    await expectTranscript(played, 'launch-fails');
  });

  it.each<readonly [string, Trouble]>([
    ['bad-release', badRelease],
    ['no-capacity', NO_CAPACITY],
  ])('page after a start from size 0: %s', async (name, cause) => {
    const played = await play(3, { ...fleet, nodes: 0 }, [cause, { at: at(1), what: 'scaleOut', size: 3 }]);

    expect(kindsOf(played)).toEqual(['page']);
    await expectTranscript(played, `start-from-0-${name}`);
  });
});

describe('no message is sent', () => {
  const scaledTo = (size: number, atS: number) =>
    event(atS, ({ truth }) => truth.groups.blue.scale(0, size, truth.nowMs));

  it('for a scale-in by one', async () => {
    const played = await play(3, { ...TELL, drainMs: 40_000, calmMs: 120_000 }, [scaledTo(2, 0)]);

    expect(played.reports.at(-1)?.nodes).toHaveLength(2);
    expect(played.messages).toEqual([]);
  });

  it('for a group that is scaled to 0 overnight, and no alarm fires', async () => {
    const fleet = { ...TELL, bootMs: 105_000, drainMs: 40_000 };
    // The operator gives up the sessions on purpose, so the judge's demand for a page does not apply.
    const played = await drive(story('overnight', 11, fleet, [scaledTo(0, 0), scaledTo(3, 420)]).script);
    const night = played.reports.filter(({ atMs }) => atMs > at(60) && atMs < at(420));

    expect(played.wrongs).toEqual([]);
    expect(played.messages).toEqual([]);
    expect([...new Set(night.map(heartbeatOf))]).toEqual([1]);
    expect(played.reports.at(-1)?.cluster.condition).toBe('Quorate');
  });
});

it('an eviction is closed, and the status is fine, while the evicted instance is still draining', async () => {
  const played = await play(2, { ...TELL, drainMs: 300_000 }, [hang(3)]);
  const closing = played.reports.find(({ message }) => message?.moment === 'over');

  expect(actionsOf(played, 'replace')).toEqual(['replace i-3']);
  expect(closing).toMatchObject({ finishing: [{ instanceId: 'i-3' }], cluster: { condition: 'Degraded' } });
  expect(closing?.incident).toMatchObject({ quietSinceMs: expect.any(Number), endedMs: null });
  expect(verdictsOf(played)).toEqual(['unhealthy', 'fine']);
  await expectTranscript(played, 'eviction-still-draining');
});

describe('a pause', () => {
  const fleet = { ...TELL, ticksRarely: true };

  it('without an end time gets a reminder, which does not page', async () => {
    const played = await play(40, fleet, [paused(0, 7_200)]);

    expect(played.reports.flatMap(({ message }) => message?.moment ?? [])).toEqual(['advice']);
    await expectTranscript(played, 'still-paused');
  });

  it('with an end time gets no reminder', async () => {
    const played = await play(40, fleet, [{ at: at(), what: 'pause', lastsMs: 7_200_000, isTimed: true }]);

    expect(played.store.row('api').pause).not.toBeNull();
    expect(played.messages).toEqual([]);
  });
});

describe('brief silences', () => {
  const waves = (pauseMs: number, everyMs: number) => processFault({ kind: 'waves', pauseMs, everyMs });
  const topicsOf = ({ reports }: Played) => reports.flatMap(({ message }) => message?.topic ?? []);

  it.each([2_300, 2_500])('of %d ms every 7 s get one message before they have spent the budget', async (pauseMs) => {
    const played = await play(1, TELL, [waves(pauseMs, 7_000)(2)]);

    expect(topicsOf(played)).toEqual(['silences']);
    expect(actionsOf(played, 'kill', 'replace')).toEqual([]);
  });

  it('show in the status as failed checks', async () => {
    const { reports } = await play(1.5, TELL, [waves(2_500, 7_000)(2)]);
    const { state } = reports.find(({ message }) => message)!.message!;

    expect(briefingOf(state, null).users).toMatchObject({ state: 'failed', isRecurring: true });
  });

  it("send nothing if the probers' own path loses the packets", async () => {
    const loss = { what: 'lossy', node: 1, as: 'vanished', lastsMs: 2_500 } as const;
    const losses = [0, 7, 14, 21, 28, 35].flatMap((s) =>
      ['probe-a', 'probe-b'].map((observer) => ({ ...loss, observer, at: at(s) })),
    );
    const { reports } = await play(1.5, TELL, losses);

    expect(reports.flatMap(({ message }) => message?.topic ?? [])).toEqual([]);
  });

  it('add up over all members', async () => {
    const inTurn = [1, 2, 3].map((member) => waves(2_300, 21_000)(member, member * 7));
    const played = await play(3, TELL, inTurn);

    expect(topicsOf(played)).toEqual(['silences']);
    await expectTranscript(played, 'repeated-silences');
  });

  it('are reported if all members pause together', async () => {
    const together = [1, 2, 3].map((member) => waves(1_700, 7_000)(member));

    expect(topicsOf(await play(3, TELL, together))).toEqual(['silences']);
  });

  it('do not hold back the messages about a later hang', async () => {
    const played = await play(4, TELL, [waves(2_300, 7_000)(2), hang(2, 90)]);

    expect(topicsOf(played)).toEqual(['silences', 'users', 'over']);
  });

  it('send nothing if they are rare', async () => {
    expect(topicsOf(await play(3.5, TELL, [waves(2_300, 45_000)(2)]))).toEqual([]);
  });
});
