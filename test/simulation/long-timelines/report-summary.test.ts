/** What a report says the morning after: when each failure was detected, what was done, and what stood in the way. */
import { beforeAll, describe, expect, it } from 'vitest';
import { renderHtmlReport } from '../../../src/cli/incidents/report.ts';
import { readRecording } from '../../../src/incidents/recording/read.ts';
import { renderMarkdown } from '../../../src/incidents/report/markdown.ts';
import type { IncidentReport } from '../../../src/incidents/report/model.ts';
import { reportOf } from '../../../src/incidents/report/summary.ts';
import { linesIn, packed, record, SEVERAL_FAILURES } from '../../support/recorded.ts';
import { command, FAULTS, paused } from '../stories/faults.ts';
import type { Script } from '../world/drive.ts';
import { at } from '../world/faults.ts';
import { PRODUCTION, SET_UP } from '../world/fleet.ts';

const reportFrom = async (bytes: Uint8Array): Promise<IncidentReport> => await reportOf(readRecording([bytes]));
const recordingOf = async (script: Partial<Script>): Promise<Buffer> =>
  (await record({ startAtMs: at(-30), failover: 'tell', ...script })).bytes;

describe('a hang of the master during a restart and a pause', () => {
  let bytes: Buffer;
  let report: IncidentReport;

  beforeAll(async () => {
    bytes = await recordingOf({
      ...PRODUCTION,
      failover: 'tell',
      bootMs: 40_000,
      drainMs: 20_000,
      heartbeatMs: 60_000,
      resyncMs: 3_000,
      stopsGracefully: true,
      policy: { restart: true },
      untilMs: at(160),
      troubles: [
        FAULTS.stall(2),
        paused(18, 65),
        FAULTS.hang(1, 20),
        { what: 'discovery', at: at(20), lastsMs: 60_000 },
        command('evict')(85, 1),
      ],
    });
    report = await reportFrom(bytes);
  });

  it('is detected after its tolerance, long before its eviction', () => {
    expect(renderMarkdown(report)).toMatch(/^\| i-1: Zombie \| \S+ \| \S+, after 10 s \| evicted \S+, after 66 s/m);
  });

  it('is detected at the same time if the incident stores a later condition', async () => {
    const later = JSON.stringify(linesIn(bytes), (_, value: { fate?: string; instanceId?: string } | null) =>
      value?.fate !== undefined && value.instanceId === 'i-1' ? { ...value, condition: 'Dead' } : value,
    );
    const { failures, happened } = (await reportFrom(packed(JSON.parse(later) as object[]))).summary;
    expect(failures[1]).toMatchObject({ condition: 'Dead', detectedAtMs: report.summary.failures[1]!.detectedAtMs });
    expect(happened.join('\n')).toMatch(/^i-1 failed at .* and became Dead/m);
  });

  it('names the quarantine and the restart of the other member', () => {
    expect(report.summary.happened[0]).toMatch(/Quorate quarantined it at .*, and then killed and restarted it/);
    expect(report.summary.failures.map(({ remedy }) => remedy?.kind)).toEqual(['quarantine', 'eviction']);
  });
});

it('calls a majority restart a restart, and dates its detection before requests were served again', async () => {
  const troubles = [FAULTS.hang(2), FAULTS.hang(3)];
  const report = await reportFrom(await recordingOf({ ...SET_UP, failover: 'tell', untilMs: at(120), troubles }));
  const { happened, failures, prolongedBy } = report.summary;

  expect(happened.slice(0, 2)).toEqual(['i-2', 'i-3'].map((id) => expect.stringMatching(`^${id} .* restarted it`)));
  expect(renderMarkdown(report)).not.toMatch(/evicted/i);
  expect(failures[0]!.detectedAtMs).toBeLessThan(failures[0]!.servedAtMs!);
  expect(prolongedBy).toEqual([]);
});

describe('several failures, of which a rate limit prolongs the last', () => {
  let bytes: Buffer;
  let report: IncidentReport;

  beforeAll(async () => {
    ({ bytes } = await record(SEVERAL_FAILURES));
    report = await reportFrom(bytes);
  });

  it('begin with the chart, unlike a single failure', async () => {
    const isChartFirst = async (failures: IncidentReport['summary']['failures']): Promise<boolean> => {
      const page = await renderHtmlReport({ ...report, summary: { ...report.summary, failures } });
      return page.indexOf('id="chart"') < page.indexOf('class="answers"');
    };
    expect(await isChartFirst(report.summary.failures)).toBe(true);
    expect(await isChartFirst(report.summary.failures.slice(0, 1))).toBe(false);
  });

  it('name the rule, with its time and its reason', () => {
    const { prolongedBy, happened } = report.summary;
    expect(prolongedBy[0]?.rule).toBe('I9');
    expect(happened.join('\n')).toMatch(/^The outage was prolonged: .* by rate limit \(I9\) for \d+ s/m);
    expect(happened.join('\n')).toMatch(/^Blocked by rate limit \(I9\): /m);
  });

  it('say what each duration measures, and give no upper bound for the failed requests', () => {
    const impact = report.summary.impact.join('\n');
    expect(impact).toMatch(/requests failed or waited for \d+ s in total, at the peak about \d+ %/);
    expect(impact).toMatch(/^Time until all members were healthy again: \d+ s from /m);
  });

  it('show a refused command once', () => {
    expect(report.events.filter(({ type }) => type === 'command')).toMatchObject([
      { name: 'evict', instanceId: 'i-2', outcome: 'refused' },
    ]);
    expect(report.summary.happened.join()).toContain('Quorate refused the evict command of ops: ');
  });

  const figuresWith = async (line: object): Promise<readonly string[]> =>
    (await reportFrom(packed([...linesIn(bytes), line]))).summary.figures.map(
      ({ label, value }) => `${label}: ${value}`,
    );

  it.each([
    [{ extent: 'some', percent: 33, isMeasured: true }, 'Sessions lost: 33 %'],
    [{ extent: 'some', percent: 33 }, 'Sessions lost (estimate): 33 %'],
    [{ extent: 'all' }, 'Sessions lost: All'],
    [{ extent: 'unknown' }, 'Sessions lost: Unknown'],
  ])('have a tile for the loss %j', async (loss, tile) => {
    const { fromMs, toMs } = report;
    const incident = { ...report.incident, loss: { ...loss, detail: 'two members left', atMs: fromMs } };
    expect(await figuresWith({ type: 'scope', fromMs, toMs, incident })).toContain(tile);
  });

  it('have no tile for 5xx responses while none was counted and minutes are missing', async () => {
    const counted = async (errors: number): Promise<string> =>
      (
        await figuresWith({
          type: 'counts',
          minutes: [{ fromMs: report.fromMs, requests: 600, errors, responseMs: 9 }],
        })
      ).join();
    expect(await counted(0)).not.toContain('5xx');
    expect(await counted(1)).toContain('5xx responses: ≥ 1');
  });
});
