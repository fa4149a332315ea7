/**
 * Outages that must be reported whatever the diagnosis is, and normal operations that must send no message. The tests
 * run the whole controller loop.
 */
import { describe, expect, it } from 'vitest';
import { EMPTY_TALLY, metricsOf, tallied } from '../../../src/aws/telemetry/report-metrics.ts';
import type { TickReport } from '../../../src/controller/ports.ts';
import type { Instance } from '../../../src/core/model/observed/inventory.ts';
import { advisoryOf } from '../../../src/views/advisory.ts';
import { statusVerdict } from '../../../src/views/status-report.ts';
import { BLOCKED } from '../../support/aws/reports.ts';
import {
  HEALTHY_THREE,
  hung,
  instance,
  killed,
  NO_ANSWER,
  type Scene,
  T0,
  withVictim,
  works,
} from '../../support/core/observations.ts';
import type { FakeFleet } from '../../support/fakes/fleet.ts';
import {
  appliesActions,
  HUNG,
  heals,
  LOST,
  messagesFor,
  messagesIn,
  REPLACED,
  reportsOf,
  type Script,
} from '../../support/messages.ts';

const changeSceneTo =
  (scene: Scene) =>
  (fleet: FakeFleet): void => {
    fleet.scene = scene;
  };

type MemberResponses = Scene['sights'][number];

const threeMembers = (responses: MemberResponses, more: Partial<Instance> = {}): Scene => ({
  sights: { 1: responses, 2: responses, 3: responses },
  instances: [1, 2, 3].map((n) => instance(n, more)),
});

const members = (...all: number[]): Scene['sights'] => Object.fromEntries(all.map((n) => [n, works(...all)]));

/** Instances that were launched at `minute` and do not listen yet. */
const booting = (minute: number, ...all: number[]): Required<Pick<Scene, 'sights' | 'instances'>> => ({
  sights: Object.fromEntries(all.map((n) => [n, killed])),
  instances: all.map((n) => instance(n, { launchedAtMs: T0 + minute * 60_000, target: 'initial' })),
});

const EMPTY: Scene = { sights: {}, inventory: { desired: 0 } };

/** The output of `status` at the time a message was sent. */
const statusAt = ({ message, atMs }: TickReport) => {
  const status = {
    fleet: 'api',
    nowMs: atMs,
    state: message!.state,
    pause: null,
    lease: null,
    orders: [],
  };
  return { ...advisoryOf(status), verdict: statusVerdict(status) };
};

const firstMessageIn = (reports: readonly TickReport[]): TickReport =>
  reports.find(({ message }) => message !== undefined)!;

const heartbeatOf = (report: TickReport): number | undefined =>
  metricsOf(report, tallied(EMPTY_TALLY, report), false).find(({ MetricName }) => MetricName === 'Heartbeat')?.Value;

describe('a cluster that loses quorum', () => {
  it.each([
    ['act', 'act'],
    ['act', 'tell'],
    ['shadow', 'tell'],
  ] as const)('pages when Auto Scaling relaunches all of it (%s, failover: %s)', async (mode, failover) => {
    const reports = await reportsOf({
      scene: booting(0.3, 4, 5, 6),
      policy: { mode, failover },
      minutes: 4,
      later: { 3: changeSceneTo({ sights: members(4, 5, 6) }) },
    });
    const [notice, page, closing, ...more] = messagesIn(reports);

    expect(notice).toMatchObject({ moment: 'begun' });
    expect(page).toMatchObject({ moment: 'person' });
    expect(page?.text).toContain('Data: all sessions were lost');
    expect(page?.afterMs).toBeLessThan(40_000);
    expect(statusAt(firstMessageIn(reports))).toMatchObject({ you: {}, verdict: 'unhealthy' });
    expect(closing?.subject).toContain('recovered, but all sessions were lost');
    expect(more).toEqual([]);
    const incident = reports.at(-1)?.incident;
    expect(incident).toMatchObject({ impacts: ['requests', 'quorum'], loss: { extent: 'all' } });
    expect(incident?.feltMs).toBeLessThanOrEqual(incident!.quietSinceMs! - incident!.sinceMs);
  });

  it('reports a partial session loss when two of three members were relaunched', async () => {
    const { sights, instances } = booting(0.3, 4, 5);
    const messages = await messagesFor({
      scene: { sights: { 1: works(1), ...sights }, instances: [instance(1), ...instances] },
      minutes: 4,
      later: { 3: changeSceneTo({ sights: members(1, 4, 5) }) },
    });

    expect(messages.map(({ moment }) => moment)).toEqual(['person', 'over']);
    expect(messages[1]?.text).toContain(
      'Data: some sessions were probably lost: about 33 % with one backup, because 2 of 3 members left',
    );
  });

  it('pages when all processes are replaced between two ticks', async () => {
    const messages = await messagesFor({ scene: { sights: members(4, 5, 6) }, minutes: 2 });

    expect(messages[0]?.subject).toBe('api needs you: all sessions were lost');
  });

  it('only notifies of replaced processes after a minute without a tick, in which a deployment may have handed over', async () => {
    const policy = { tickEveryMs: 60_000, suspectTickEveryMs: 60_000, blindGapMs: 90_000 };
    const later = { 2.5: changeSceneTo({ sights: members(4, 5, 6) }) };
    const messages = await messagesFor({ scene: HEALTHY_THREE, policy, later, minutes: 9 });

    expect(messages.map(({ moment, subject }) => [moment, subject])).toEqual([
      ['begun', expect.stringContaining('session loss is unknown')],
      ['over', expect.stringContaining('session loss is unknown')],
    ]);
  });

  it('reports no loss when the same processes return', async () => {
    const messages = await messagesFor({ scene: LOST, minutes: 3, later: { 2: heals } });

    expect(messages.at(-1)?.text).toContain('Data: no session loss expected');
  });

  it('pages in time while Quorate is suspending health checks', async () => {
    const messages = await messagesFor({
      scene: { ...LOST, inventory: { isCheckedByBalancer: true } },
      minutes: 2,
    });

    expect(messages[1]).toMatchObject({ moment: 'person' });
    expect(messages[1]?.afterMs).toBeLessThan(30_000);
    expect(messages[1]?.text).toContain('Auto Scaling: HealthCheck and ReplaceUnhealthy stay suspended');
  });

  it('pages for a split brain', async () => {
    const messages = await messagesFor({
      scene: { sights: { 1: works(1), 2: works(2), 3: works(3) } },
      minutes: 2,
    });

    expect(messages.map(({ subject }) => subject)).toEqual([
      'api: requests are failing',
      'api needs you: split-brain: no partition has quorum',
    ]);
    expect(messages[1]?.text).toContain('Do not restart members');
  });
});

describe('impact without a loss of quorum', () => {
  it('pages when a deployment has moved the traffic to a copy of the group', async () => {
    const reports = await reportsOf({
      scene: threeMembers(works(1, 2, 3), { target: 'unused' }),
      minutes: 2,
    });
    const messages = messagesIn(reports);

    expect(messages.map(({ subject }) => subject)).toEqual(['api needs you: no listener forwards to the active group']);
    expect(messages[0]?.afterMs).toBeLessThan(30_000);
    expect(statusAt(firstMessageIn(reports))).toMatchObject({ you: {}, verdict: 'unhealthy' });
    expect(reports.at(-1)?.incident?.impacts).toEqual(['unrouted']);
  });

  it('names a listed member outside the group when requests fail', async () => {
    const scene = threeMembers({ ...works(1, 2, 3, 4), application: NO_ANSWER });
    const messages = await messagesFor({ scene, minutes: 2 });

    expect(messages.map(({ moment }) => moment)).toEqual(['begun', 'person']);
    expect(messages[1]?.afterMs).toBeLessThan(30_000);
    expect(messages[1]?.text).toContain('outside the group, which Quorate does not probe: 10.0.0.4');
  });

  it('notifies when requests fail on two members, and pages if they still get traffic', async () => {
    const failing = { ...works(1, 2, 3), application: NO_ANSWER };
    const messages = await messagesFor({
      scene: { sights: { 1: works(1, 2, 3), 2: failing, 3: failing } },
      minutes: 2,
    });

    expect(messages.map(({ moment }) => moment)).toEqual(['begun', 'person']);
    expect(messages[0]?.afterMs).toBeLessThan(30_000);
  });

  it('pages for requests that fail intermittently', async () => {
    const scene = threeMembers({ ...works(1, 2, 3), application: NO_ANSWER });
    const later = Object.fromEntries(
      [30, 42, 54].flatMap((s) => [
        [s / 60, heals],
        [(s + 4) / 60, changeSceneTo(scene)],
      ]),
    );
    const messages = await messagesFor({ scene, later, minutes: 1 });

    expect(messages.map(({ moment }) => moment)).toEqual(['begun', 'person']);
  });

  it('pages when an eviction has not helped in time', async () => {
    const onAct: Script['onAct'] = (fleet) => {
      fleet.outcomes = { kill: 'failed', fence: 'failed', replace: 'failed', terminate: 'failed' };
      return () => undefined;
    };
    const messages = await messagesFor({ scene: HUNG, onAct, minutes: 2 });

    expect(messages.map(({ moment }) => moment)).toEqual(['begun', 'person']);
    expect(messages[1]?.afterMs).toBeLessThan(45_000);
    expect(messages[1]?.text).toContain('failed steps: kill');
  });

  it('pages for a terminated member that stays listed despite the fence', async () => {
    const scene = {
      sights: { 1: works(1, 2, 3), 2: works(1, 2, 3) },
      inventory: { desired: 3, departed: ['i-3'] },
    };
    const messages = await messagesFor({ scene, minutes: 2 });

    expect(messages.map(({ moment }) => moment)).toEqual(['begun', 'person']);
    expect(messages[1]?.subject).toContain('i-3');
  });

  it('does not close an eviction while backups stay out of sync, and pages', async () => {
    const unsafe = { ...works(1, 2, 4), safe: { answer: 'ok', value: false, tookMs: 1 } } as const;
    const onAct: typeof appliesActions = (fleet) => (act) => {
      appliesActions(fleet)(act);
      if (act.kind === 'replace') fleet.scene = { sights: { 1: unsafe, 2: unsafe, 4: unsafe } };
    };
    const messages = await messagesFor({ scene: HUNG, onAct, minutes: 6 });

    expect(messages.map(({ moment }) => moment)).toEqual(['begun', 'person']);
    expect(messages[1]?.subject).toContain('backups are not in sync');
    expect(messages[1]?.afterMs).toBeLessThan(300_000);
  });

  it('notifies when no prober can probe the cluster', async () => {
    const rounds = ['probe-a', 'probe-b'].map((observer) => ({ observer, failed: 'timed out' }));
    const reports = await reportsOf({
      scene: { ...HEALTHY_THREE, more: { rounds } },
      minutes: 3,
      later: { 2: heals },
    });

    expect(messagesIn(reports).map(({ moment }) => moment)).toEqual(['begun', 'over']);
    expect(reports.at(-1)?.incident).toMatchObject({ impacts: ['blind'], feltMs: 0 });
  });

  it('triggers the `blind` alarm while the table cannot be written', () => {
    const holds = [{ rail: 'I6', instanceId: null, reason: 'throttled', untilMs: null }] as const;

    expect(heartbeatOf(BLOCKED)).toBe(1);
    expect(heartbeatOf({ ...BLOCKED, plan: { kind: 'hold', holds, nextCheckAtMs: 0 } })).toBe(0);
  });
});

describe('failed launches', () => {
  const policy = { startupGraceMs: 60_000 };

  it('get one notification of their own while the cluster serves', async () => {
    const { sights, instances } = booting(0.3, 4);
    const scene = {
      sights: { ...members(1, 2, 3), ...sights },
      instances: [...[1, 2, 3].map((n) => instance(n)), ...instances],
    };
    const onAct: typeof appliesActions = (fleet) => (act) => {
      if (act.kind === 'replace') fleet.scene = { ...HEALTHY_THREE, inventory: { desired: 4 } };
    };
    const messages = await messagesFor({ scene, policy, onAct, minutes: 4 });

    expect(messages.map(({ subject }) => subject)).toEqual(['api: new instances fail to start']);
  });

  it.each([
    ['never come up', booting(2, 4, 5, 6)],
    ['are never launched', { sights: {}, inventory: { desired: 3 } }],
  ])('page after a start from size 0, when instances %s', async (_, scene) => {
    const messages = await messagesFor({ scene: EMPTY, policy, minutes: 5, later: { 2: changeSceneTo(scene) } });

    expect(messages.map(({ subject }) => subject)).toEqual(['api needs you: new instances fail to start']);
  });
});

describe('no message is sent', () => {
  const leaving = (n: number): Instance => instance(n, { lifecycle: 'Terminating', target: 'draining' });

  it('for a scale-in by one', async () => {
    const scene = {
      ...HEALTHY_THREE,
      instances: [instance(1), instance(2), leaving(3)],
      inventory: { desired: 2 },
    };

    expect(await messagesFor({ scene, minutes: 3, later: { 1: changeSceneTo({ sights: members(1, 2) }) } })).toEqual(
      [],
    );
  });

  it('for a group that is scaled to 0 overnight, and no alarm fires', async () => {
    const scene = {
      ...HEALTHY_THREE,
      instances: [1, 2, 3].map(leaving),
      inventory: { desired: 0 },
    };
    const later = {
      1: changeSceneTo(EMPTY),
      7: changeSceneTo(booting(7, 4, 5, 6)),
      9: changeSceneTo({ sights: members(4, 5, 6) }),
    };
    const reports = await reportsOf({ scene, minutes: 10, later });
    const night = reports.filter(({ atMs }) => atMs < T0 + 7 * 60_000 && atMs > T0 + 60_000);

    expect(messagesIn(reports)).toEqual([]);
    expect([...new Set(night.map(heartbeatOf))]).toEqual([1]);
  });
});

it('status reports fine while an evicted member is still draining', async () => {
  const draining = instance(3, { lifecycle: 'Terminating', target: 'draining' });
  const onAct: typeof appliesActions = (fleet) => (act) => {
    if (act.kind === 'kill') fleet.scene = withVictim(killed, [1, 2]);
    if (act.kind === 'replace') {
      const instances = [...[1, 2, 4].map((n) => instance(n)), draining];
      fleet.scene = { sights: { ...REPLACED.sights, 3: killed }, instances };
    }
  };
  const reports = await reportsOf({ scene: withVictim(hung), onAct, minutes: 2 });
  const verdicts = reports.filter(({ message }) => message).map((each) => statusAt(each).verdict);

  expect(reports.at(-1)?.cluster.condition).toBe('Degraded');
  expect(verdicts).toEqual(['unhealthy', 'fine']);
});

describe('a pause', () => {
  const pausedUntil = async (untilMs: number | null) => {
    const pause = { by: 'ana@desk', reason: 'deploy', atMs: T0, untilMs };
    return await messagesFor({
      scene: HEALTHY_THREE,
      policy: { tickEveryMs: 60_000, blindGapMs: 90_000 },
      minutes: 40,
      later: { 0.5: ({ store }) => store.put('api', { pause }) },
    });
  };

  it('without an end time gets a reminder, which does not page', async () => {
    const messages = await pausedUntil(null);

    expect(messages).toMatchObject([{ moment: 'advice', subject: 'api: Quorate is still paused' }]);
    expect(messages[0]?.text).toContain('You: npx --no-install quorate resume --fleet api');
  });

  it('with an end time gets no reminder', async () => {
    expect(await pausedUntil(T0 + 7_200_000)).toEqual([]);
  });
});
