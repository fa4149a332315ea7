import { beforeEach, describe, expect, it } from 'vitest';
import { createReporter } from '../../../src/aws/telemetry/reporter.ts';
import type { TickReport } from '../../../src/controller/ports.ts';
import { shadowReports } from '../../simulation/stories/shadow.ts';
import { BLOCKED, ENDED, QUIET, STARTING } from '../../support/aws/reports.ts';
import { useWire } from '../../support/aws/use-wire.ts';
import { FLEET, SETTINGS } from '../../support/aws/wire-fleet.ts';
import { json, jsonError, type WireAnswer } from '../../support/aws/wire-server.ts';

interface Line {
  readonly level: 'info' | 'warn';
  readonly message: string;
  readonly fields: Readonly<Record<string, unknown>>;
}

const accepted = (count: number): WireAnswer =>
  json({
    FailedEntryCount: 0,
    Entries: Array.from({ length: count }, (_, index) => ({ EventId: `e-${index}` })),
  });

const { clients, inputsOf, answer } = useWire(() => ({
  PutEvents: accepted(10),
  PutMetricData: json({}),
}));

let nowMs: number;
let lines: Line[];
const clock = { nowMs: () => nowMs, sleep: async () => {} };
const log = {
  info: (message: string, fields: Line['fields']) => lines.push({ level: 'info', message, fields }),
  warn: (message: string, fields: Line['fields']) => lines.push({ level: 'warn', message, fields }),
};

beforeEach(() => {
  nowMs = QUIET.atMs;
  lines = [];
});

const makeReporter = (fleet = FLEET) => createReporter({ fleet, settings: SETTINGS, clients: clients(), clock, log });

const warnings = () => lines.filter((line) => line.level === 'warn').map((line) => line.message);

interface Entry {
  readonly DetailType: string;
  readonly Detail: string;
}

const entriesSent = () => inputsOf('PutEvents').map((input) => input['Entries'] as readonly Entry[]);

/** Detail types of each PutEvents call. */
const sentEvents = () => entriesSent().map((entries) => entries.map((entry) => entry.DetailType));

interface Datum {
  readonly MetricName: string;
  readonly Value?: number;
  readonly Values?: readonly number[];
}

const metricsSent = (index: number) => {
  const data = inputsOf('PutMetricData')[index]?.['MetricData'] as readonly Datum[];
  return Object.fromEntries(data.map((datum) => [datum.MetricName, datum.Value ?? datum.Values]));
};

describe('a page', () => {
  it("has the runbook among PagerDuty's links, if the fleets file names it", async () => {
    const page = (await shadowReports()).find(({ message }) => message?.moment === 'person')!;
    for (const fleet of [{ ...FLEET, runbookUrl: 'https://wiki.example.com/runbook' }, FLEET]) {
      await makeReporter(fleet).report(page, new AbortController().signal);
    }

    const messages = entriesSent()
      .flat()
      .filter(({ DetailType }) => DetailType === 'Message');
    const href = expect.stringMatching(/^https:\/\/wiki\.example\.com\/runbook#[a-z-]+$/);
    expect(messages.map(({ Detail }) => JSON.parse(Detail).page.links)).toEqual([
      [{ href, text: 'Runbook' }],
      undefined,
    ]);
  });
});

describe('a test message', () => {
  it('is sent like any other message, with the highest severity', async () => {
    await makeReporter().notify?.('ana@desk');

    const [entry] = entriesSent().flat();
    expect(entry).toMatchObject({ DetailType: 'Message', Source: 'quorate' });
    expect(JSON.parse(entry?.Detail ?? '')).toMatchObject({
      moment: 'test',
      severity: 'critical',
      subject: 'shop: this is only a test',
      page: { event_action: 'trigger', payload: { severity: 'critical' } },
    });
  });

  it('that EventBridge rejects is an error', async () => {
    const refused = { ErrorCode: 'AccessDeniedException', ErrorMessage: 'no' };
    answer({ PutEvents: json({ FailedEntryCount: 1, Entries: [refused] }) });

    await expect(makeReporter().notify?.('ana@desk')).rejects.toThrow('AccessDeniedException');
  });
});

describe('the reporter', () => {
  const ticks = async (reports: readonly TickReport[], everyMs: number): Promise<void> => {
    const reporter = makeReporter();
    for (const [index, report] of reports.entries()) {
      nowMs = QUIET.atMs + index * everyMs;
      await reporter.report({ ...report, atMs: nowMs }, AbortSignal.timeout(10_000));
    }
  };

  it('sanitizes external text so that emails can display it', async () => {
    const reason = 'paused by ops: Überlast\u001b[2J\ndone';
    const holds = [{ rail: 'I5' as const, instanceId: null, reason, untilMs: null }];
    await ticks([{ ...BLOCKED, plan: { kind: 'hold', holds, nextCheckAtMs: 0 } }], 0);

    const details = entriesSent()
      .flat()
      .map(({ Detail }) => JSON.parse(Detail) as unknown);
    expect(details).toContainEqual(expect.objectContaining({ reason: 'paused by ops: Überlast?[2J done' }));
  });

  it('logs one line per tick: the summary, the conditions and the kind of plan', async () => {
    await ticks([STARTING], 0);
    expect(lines).toEqual([
      {
        level: 'info',
        message: 'All 3 members work.',
        fields: {
          fleet: 'shop',
          mode: 'act',
          tookMs: 40,
          cluster: 'Degraded',
          nodes: { 'i-a': 'Healthy', 'i-b': 'Healthy', 'i-c': 'Zombie' },
          suspects: ['i-c'],
          plan: 'act',
        },
      },
    ]);
  });

  it('puts events on the configured bus', async () => {
    await ticks([STARTING], 0);
    expect(entriesSent()).toHaveLength(1);
    const entry = entriesSent()[0]?.[0];
    expect(entry).toMatchObject({
      EventBusName: 'quorate-bus',
      Source: 'quorate',
      DetailType: 'NodeConditionChanged',
      Time: QUIET.atMs / 1_000,
    });
    expect(JSON.parse(entry?.Detail ?? '')).toMatchObject({ fleet: 'shop', to: 'Zombie' });
  });

  it('sends metrics on the first tick, then once a minute', async () => {
    await ticks(
      Array.from({ length: 62 }, () => QUIET),
      1_000,
    );
    expect(inputsOf('PutMetricData')).toHaveLength(2);
    // A healthy fleet sends at most five metrics, because CloudWatch bills each metric for every hour in which it is
    // sent.
    expect(metricsSent(0)).toEqual({
      Heartbeat: 1,
      WorkingNodes: 3,
      CoreSize: 3,
      TickMs: [40],
      TickDelayMs: [0],
    });
    expect(metricsSent(1)['TickMs']).toHaveLength(60);
    expect(inputsOf('PutMetricData')[0]).toMatchObject({
      Namespace: 'Quorate',
      MetricData: expect.arrayContaining([expect.objectContaining({ Dimensions: [{ Name: 'Fleet', Value: 'shop' }] })]),
    });
  });

  it('sends the metrics of a frugal fleet every fifth minute', async () => {
    const policy = { ...FLEET.policy, tickEveryMs: 60_000, suspectTickEveryMs: 60_000 };
    const reporter = makeReporter({ ...FLEET, policy });
    for (let minute = 0; minute < 11; minute += 1) {
      nowMs = QUIET.atMs + minute * 60_000 - (minute % 2) * 900;
      await reporter.report({ ...QUIET, atMs: nowMs }, AbortSignal.timeout(10_000));
    }
    expect(inputsOf('PutMetricData')).toHaveLength(3);
    expect(metricsSent(2)).toEqual({ Heartbeat: 1 });
  });

  it('sends metrics immediately on a change, with the counts accumulated since the last call', async () => {
    await ticks([QUIET, BLOCKED, BLOCKED, STARTING], 1_000);
    expect(inputsOf('PutMetricData')).toHaveLength(2);
    expect(metricsSent(1)).toMatchObject({
      Holds: 2,
      ActsStarted: 1,
      SuspectNodes: 1,
      WorkingNodes: 2,
      CoreSize: 2,
      NotQuorate: 1,
      QuorumAtRisk: 1,
    });
  });

  it('warns once about a failing channel, queues unsent events, and logs the recovery', async () => {
    const reporter = makeReporter();
    const reportAt = async (report: TickReport, atMs: number) => {
      nowMs = QUIET.atMs + atMs;
      await reporter.report({ ...report, atMs: nowMs }, AbortSignal.timeout(10_000));
    };
    answer({ PutEvents: jsonError('AccessDeniedException', 'no'), PutMetricData: 'loseReply' });
    await reportAt(STARTING, 0);
    await reportAt(BLOCKED, 11_000);
    expect(warnings()).toEqual(['events cannot be sent', 'metrics cannot be sent']);
    answer({ PutEvents: accepted(10), PutMetricData: json({}) });
    await reportAt(ENDED, 22_000);
    await reportAt(QUIET, 23_000);
    expect(lines.map((line) => line.message)).toEqual(
      expect.arrayContaining(['events are sent again', 'metrics are sent again']),
    );
    expect(sentEvents().at(-1)).toEqual([
      'NodeConditionChanged',
      'ClusterConditionChanged',
      'EvictionStarted',
      'EvictionStepped',
      'EvictionStepped',
      'ActHeld',
      'EvictionEnded',
    ]);
  });

  it('backs off from a failing channel, so that ticks stay fast', async () => {
    answer({ PutEvents: jsonError('AccessDeniedException', 'no') });
    await ticks([STARTING, STARTING, STARTING], 1_000);
    expect(inputsOf('PutEvents')).toHaveLength(1);
  });

  it('checks the entries of a 200 response: retries throttled ones, drops forbidden ones, and warns', async () => {
    const ok = { EventId: 'e' };
    const entries = [
      ok,
      { ErrorCode: 'ThrottlingException', ErrorMessage: 'slow' },
      { ErrorCode: 'NotAuthorizedForDetailTypeException', ErrorMessage: 'no' },
      ok,
      ok,
    ];
    answer({ PutEvents: [json({ FailedEntryCount: 2, Entries: entries }), accepted(1)] });
    await ticks([STARTING, { ...QUIET, inFlight: STARTING.inFlight }], 11_000);
    expect(warnings()).toEqual(['events cannot be sent']);
    expect(sentEvents()[1]).toEqual(['ClusterConditionChanged']);
  });

  it('warns when it drops unsent events', async () => {
    answer({ PutEvents: jsonError('AccessDeniedException', 'no') });
    await ticks([{ ...QUIET, changes: Array.from({ length: 1_001 }, () => STARTING.changes[0]!) }], 0);
    expect(warnings()).toContain('unsent events were dropped');
  });

  it('sends at most ten events in one call', async () => {
    const changes = Array.from({ length: 12 }, () => STARTING.changes[0]!);
    await ticks([{ ...QUIET, changes }], 0);
    expect(sentEvents().map((names) => names.length)).toEqual([10, 2]);
  });

  it('repeats a block that it reported long ago, because another invocation may have ended it', async () => {
    await ticks([BLOCKED, BLOCKED], 31_000);
    expect(sentEvents().flat()).toEqual(['ActHeld', 'ActHeld']);
  });

  it('does not repeat a block that, according to the state row, another invocation has reported', async () => {
    const holds = BLOCKED.plan.kind === 'hold' ? BLOCKED.plan.holds : [];
    await ticks([{ ...BLOCKED, heldBefore: holds }], 0);
    expect(sentEvents().flat()).toEqual([]);
  });

  // Keep these tests last: an abandoned request may still arrive and be attributed to another test.
  it.each<WireAnswer>(['silent', 'loseReply'])('never rejects: %s', async (reply) => {
    answer({ PutEvents: reply, PutMetricData: reply });
    await ticks([STARTING], 0);
    expect(warnings()).toHaveLength(2);
  });

  it("stops when the caller's signal aborts", async () => {
    await makeReporter().report(STARTING, AbortSignal.abort());
    expect(inputsOf('PutEvents')).toEqual([]);
    expect(warnings()).toHaveLength(2);
  });
});
