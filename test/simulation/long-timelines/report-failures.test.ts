/** The failures of an incident report: each has its own times, and lasts as long as its fault. */
import { readFileSync } from 'node:fs';
import { beforeAll, describe, expect, it } from 'vitest';
import { renderHtmlReport, summaryLines } from '../../../src/cli/incidents/report.ts';
import { readRecording } from '../../../src/incidents/recording/read.ts';
import { renderMarkdown } from '../../../src/incidents/report/markdown.ts';
import type { IncidentReport } from '../../../src/incidents/report/model.ts';
import { reportOf } from '../../../src/incidents/report/summary.ts';
import { clockTime } from '../../../src/incidents/report/units.ts';
import { T0 } from '../../support/core/observations.ts';
import { BLOCKED, FAILOVER, linesIn, packed, record } from '../../support/recorded.ts';
import { FAULTS, processFault } from '../stories/faults.ts';
import type { Script } from '../world/drive.ts';
import { PRODUCTION } from '../world/fleet.ts';

const reportFrom = async (bytes: Uint8Array): Promise<IncidentReport> => await reportOf(readRecording([bytes]));
const reportOn = async (script: Partial<Script>): Promise<IncidentReport> =>
  await reportFrom((await record(script)).bytes);

const TIMES = ['beganAtMs', 'detectedAtMs', 'evictedAtMs', 'servedAtMs', 'recoveredAtMs'] as const;

/** Each failure with its members, and its times in seconds of the story. */
const failuresIn = ({ summary }: IncidentReport): readonly string[] =>
  summary.failures.map((failure) => {
    const times = TIMES.map((time) => (failure[time] === null ? '-' : Math.round((failure[time] - T0) / 1_000)));
    return `${failure.instanceIds.join() || failure.condition} ${times.join(' ')}`;
  });

const textOf = (report: IncidentReport): string =>
  summaryLines(report, {
    out: () => undefined,
    error: () => undefined,
    colours: false,
    nowMs: () => T0,
    ask: null,
  }).join('\n');

const MISSED_PROBE = processFault({ kind: 'pause', lastsMs: 3_000 })(1, 140);

describe('two hangs a minute apart', () => {
  let bytes: Buffer;
  let report: IncidentReport;

  beforeAll(async () => {
    const troubles = [FAULTS.hang(2, 30), FAULTS.hang(4, 90)];
    ({ bytes } = await record({ ...PRODUCTION, nodes: 5, untilMs: T0 + 260_000, troubles }));
    report = await reportFrom(bytes);
  });

  it('are two failures, each with its own times and its own replacement', () => {
    expect(failuresIn(report)).toEqual(['i-2 32 42 43 46 175', 'i-4 90 100 101 104 232']);
    expect(report.summary.happened).toHaveLength(2);
    expect(report.summary.figures.at(-1)).toMatchObject({ label: 'Time to recovery', value: '211 s' });
  });

  it('have all their times in every format', async () => {
    const times = report.summary.failures.flatMap((failure) => TIMES.map((time) => clockTime(failure[time]!)));
    const page = /Times of the 2 failures.*?<\/section>/s.exec(await renderHtmlReport(report))?.[0];
    const table = /\| Failure \|.*?\n\n/s.exec(renderMarkdown(report))?.[0];
    for (const shown of [textOf(report), page, table]) expect(shown).toMatch(new RegExp(times.join('.*'), 's'));
  });

  it('have a share of failing requests that is labelled as an estimate', async () => {
    expect(report.summary.impact[0]).toMatch(/^Estimate from the probes: .* at the peak about \d+ % of them/);
    expect(textOf(report)).toContain('users affected (estimate)');
    expect(
      (await renderHtmlReport(report))
        .match(/"[^"]*% of requests fail [^"]*"/g)
        ?.filter((text) => !/estimat/i.test(text)) ?? [],
    ).toEqual([]);
  });

  it('show no failing check for a member that no longer gets requests', () => {
    const { recoveredAtMs } = report.summary.failures[0]!;
    expect(report.moments.find(({ fromMs }) => fromMs === recoveredAtMs)?.failingChecks).toBe(0);
  });

  it('are two failures in a recording without estimates', async () => {
    const lines = linesIn(bytes).map((line) => (line.type === 'tick' ? { ...line, state: {} } : line));
    const { summary } = await reportFrom(packed(lines));
    expect(summary.failures.map(({ outages }) => outages)).toEqual([null, null]);
    expect(summary.impact[0]).not.toContain('%');
  });
});

it('lists a member twice if it fails again after its restart', async () => {
  const report = await reportOn({ policy: { restart: true }, troubles: [FAULTS.hang(2, 30), FAULTS.hang(2, 90)] });
  expect(failuresIn(report)).toEqual(['i-2 32 42 43 46 83', 'i-2 92 102 103 106 133']);
});

it('groups members that fail together, and does not wait for the old group to drain', async () => {
  const report = await reportOn({ ...FAILOVER, ...PRODUCTION, backupCount: 2, untilMs: T0 + 550_000 });
  expect(failuresIn(report)).toEqual(['i-2,i-3 32 42 53 55 170']);
  expect(report.summary.durationMs).toBeLessThan(141_000);
});

it.each([
  ['stall of all members', FAULTS['shared-stall'](1, 30), 'i-1,i-3,i-2 32 38 - 91 91'],
  ['cut link', FAULTS['link-cut'](1, 30), 'network 32 35 - 91 91'],
])('does not prolong a %s of one minute by a later missed probe', async (_, fault, failure) => {
  const report = await reportOn({ troubles: [fault, MISSED_PROBE], policy: { failureBudgetMs: 60_000 } });

  expect(failuresIn(report)).toEqual([failure]);
  expect(Math.round(report.summary.durationMs! / 1_000)).toBe(58);
});

it('has one failure for a degraded member, from its first symptom', async () => {
  const reports = [FAULTS.waves(2, 30), FAULTS['link-cut'](2, 30)].map(async (fault) =>
    failuresIn(await reportOn({ troubles: [fault], policy: { restart: true } })),
  );
  expect(await Promise.all(reports)).toMatchInlineSnapshot(`
    [
      [
        "i-2 33 81 - 82 105",
      ],
      [
        "i-3 35 37 48 50 62",
      ],
    ]
  `);
});

it('leaves the times open while an eviction is blocked, and prints a command on a line of its own', async () => {
  const report = await reportOn(BLOCKED);
  const first = { ...report, summary: { ...report.summary, advice: report.summary.advice.slice(1) } };
  expect(failuresIn(report)).toEqual(['i-3 32 42 - - -']);
  for (const shown of [textOf(first), renderMarkdown(report)]) {
    expect(shown).toMatch(/^ +npx --no-install quorate explain$/m);
  }
  expect(await renderHtmlReport(report)).toContain('<pre>npx --no-install quorate explain</pre>');
});

describe('the memory lanes', () => {
  const reading = (atMs: number) => ({ fromMs: atMs, toMs: atMs + 1_000, metaspace: 50, heap: null });

  it.each([
    ['no reading', [], 0],
    ['a single reading', [0], 0],
    ['two readings of one pool', [0, 12_000], 1],
  ])('with %s', async (_, times, lanes) => {
    const report = await reportFrom(readFileSync('assets/demo/metaspace-zombie.jsonl.gz'));
    const memory = times.map((ms) => reading(report.toMs - 15_000 + ms));
    const page = await renderHtmlReport({ ...report, members: report.members.map((each) => ({ ...each, memory })) });
    expect(page.split('class="row plot memory"')).toHaveLength(lanes + 1);
    expect(page.includes('memory limit')).toBe(lanes > 0);
  });

  it('lead to the full Metaspace that the host found at the kill', async () => {
    const report = await reportFrom(readFileSync('assets/demo/metaspace-zombie.jsonl.gz'));
    expect(await renderHtmlReport(report)).toMatch(/100 % at the kill.*class="line affected" d="[^"]*L[\d.]+ 0H/s);
  });
});
