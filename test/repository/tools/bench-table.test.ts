import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { profileRefusalOf, refusalOf } from '../../../lab/cli/options.ts';
import { javaOptionsOf, RECOMMENDED } from '../../../lab/hosts/tuning.ts';
import { PRODUCTION } from '../../../lab/run/conditions.ts';
import { findScenario } from '../../../lab/scenarios/all.ts';
import { readOptions } from '../../../tools/bench/options.ts';
import { pageOf } from '../../../tools/bench/page.ts';
import { keyOf, type PlannedRun, planRuns, remainingOf } from '../../../tools/bench/plan.ts';
import { CHART, PAGE, RUNS } from '../../../tools/bench/published.ts';
import { type PlayedRun, type Report, readReport, runsOf } from '../../../tools/bench/report.ts';
import { labOptionsOf } from '../../../tools/bench/runs.ts';
import type { Impact } from '../../../tools/bench/table/cells.ts';
import { chartOf } from '../../../tools/bench/table/chart.ts';
import { unmet } from '../../../tools/bench/verdict.ts';
import { MACHINE, remediated, report } from './results.ts';

const PLAN = planRuns(readOptions([]));

const played = (run: PlannedRun, impact: Partial<Impact>): PlayedRun => ({
  ...run,
  result: remediated(0, {
    impact: { outageMs: 0, failed: 1_234, loggedOut: 0, lockedOut: 0, ...impact },
  }),
  why: null,
  load: { mean: run.seed + 0.5, peak: 9 },
});

/** Returns the runs of a scenario with tuned settings. */
const tunedRunsOf =
  (scenario: string) =>
  (controller: 'aws-only' | 'on', impact: Partial<Impact>): PlayedRun =>
    played(
      PLAN.find((run) => run.scenario === scenario && run.controller === controller && run.settings === 'tuned')!,
      impact,
    );
const hang = tunedRunsOf('hung-member');
const pause = tunedRunsOf('long-gc');
const totalLoss = tunedRunsOf('total-loss-restart');

const reportOf = (...runs: PlayedRun[]): Report =>
  report([], { sessions: [{ command: 'npm run bench', machine: MACHINE, runs }] });

const hangCells = (page: string): readonly string[] => /^\| Hang \| (.*) \|$/m.exec(page)?.[1]?.split(' | ') ?? [];

describe('the plan of the table', () => {
  it('has 45 runnable cells, all under production conditions and with restarts', () => {
    expect(new Set(PLAN.map(keyOf)).size).toBe(45);
    for (const run of PLAN) {
      expect(findScenario(run.scenario)).toBeDefined();
      expect(refusalOf(run.scenario, run.controller)).toBeNull();
      expect(profileRefusalOf(run.scenario, run)).toBeNull();
      expect(labOptionsOf(run)).toMatchObject({
        conditions: PRODUCTION,
        watchMs: 360_000,
        settleMs: 60_000,
      });
    }
  });

  it('gives each column its settings', () => {
    const [defaults, recommended, , tuned] = PLAN.map(labOptionsOf);
    expect(defaults).toMatchObject({ controller: 'aws-only', heartbeatS: 60, hasElbChecks: true });
    expect(javaOptionsOf(defaults!)).toBe('');
    expect(recommended).toMatchObject({ controller: 'off', heartbeatS: 60, hasElbChecks: false, isRecommended: true });
    expect(tuned).toMatchObject({ controller: 'aws-only', heartbeatS: 10, hasElbChecks: true, hasIcmp: true });
    for (const options of [recommended!, tuned!]) expect(javaOptionsOf(options)).toMatch(/GRACEFUL.*ExitOnOutOfMemory/);
  });

  it('measures the settings that the manual recommends', () => {
    const { heartbeatS, checkTiming, drainS, backups, unit } = RECOMMENDED;
    const page = readFileSync('docs/tuning.md', 'utf8');
    for (const cells of [
      `\`hazelcast.max.no.heartbeat.seconds\` | ${heartbeatS} |`,
      `every map | ${backups} |`,
      `\`Restart\` | \`${unit.restart}\` |`,
      `Interval, timeout | ${checkTiming.intervalS} s, ${checkTiming.timeoutS} s |`,
      `Unhealthy, healthy threshold | ${checkTiming.unhealthyCount}, ${checkTiming.healthyCount} |`,
      `Deregistration delay | ${drainS} s,`,
      'Health check type | `EC2` |',
    ]) {
      expect(page).toContain(cells);
    }
  });

  it('changes nothing but the controller and its profile between two compared columns', () => {
    const [, recommended, withQuorate, tuned, withFast] = PLAN.map(labOptionsOf);
    expect(withQuorate).toEqual({ ...recommended, controller: 'on', profile: 'fast' });
    expect(withFast).toEqual({ ...tuned, controller: 'on', profile: 'fast' });
  });

  it('resumes one run at a time, and repeats failed runs last', () => {
    const options = readOptions(['--only', 'hung-member', '--missing', '--limit', '1']);
    const kept: PlayedRun[] = PLAN.slice(0, 1).map((run) => ({ ...run, result: null, why: 'x' }));
    const next = (): PlannedRun | undefined => remainingOf(options, kept, [])[0];
    for (let run = next(); run !== undefined; run = next()) {
      const done = played(run, {});
      expect(remainingOf(options, kept, [done])).toEqual([]);
      kept.push(done);
    }
    expect(kept.slice(1).map(({ controller, settings, seed }) => `${controller} ${settings} ${seed}`)).toEqual([
      'off recommended 1',
      'on recommended 1',
      'aws-only tuned 1',
      'on tuned 1',
      'aws-only defaults 1',
    ]);
  });

  it('tries a run without a result once more, and then gives up', () => {
    const options = readOptions([]);
    const failed = PLAN.map((run) => ({ ...run, result: null, why: 'it ended with code 1' }));
    expect(remainingOf(options, [], failed)).toHaveLength(45);
    expect(remainingOf(options, [], [...failed, ...failed])).toEqual([]);
    expect(unmet(reportOf(...failed))).toHaveLength(45);
  });

  it('refuses to publish a shorter watch', () => {
    expect(() => readOptions(['--watch', '60', '--publish'])).toThrow(/watched for 360 s/);
  });
});

describe('the table', () => {
  it('shows only what was measured', () => {
    const page = pageOf(
      reportOf(
        hang('aws-only', { outageMs: null, loggedOut: 2, lockedOut: 19 }),
        hang('on', { outageMs: 9_240, loggedOut: 54 }),
      ),
    );
    expect(hangCells(page)).toEqual([
      'not measured',
      'not measured',
      'not measured',
      'not mitigated / **1,234** / 2 (19 locked out)',
      '9.2 s / **1,234** / 54',
    ]);
    expect(page).toContain('Only 2 of 45 cells');
    expect(page).toContain('commit abc1234');
  });

  it('shows a later outage apart from the time to mitigation', () => {
    const run = hang('aws-only', { outageMs: 90_000 });
    const cellOf = (mitigatedAtMs: number) => {
      const result = { ...run.result!, faultAtMs: 30_000, mitigatedAtMs };
      return hangCells(pageOf(reportOf({ ...run, result })))[3];
    };
    expect(cellOf(41_400)).toBe('11.4 s (+78.6 s) / **1,234** / 0');
    expect(cellOf(30_000)).toBe('90.0 s / **1,234** / 0');
  });

  it('names only the commits at which Quorate was measured', () => {
    const session = (commit: string, runs: readonly PlannedRun[]) => ({
      command: 'npm run bench',
      machine: { ...MACHINE, commit },
      runs: runs.map((run) => played(run, {})),
    });
    const sessions = [
      session('0000000', PLAN.slice(0, 1)),
      session('abc1234', PLAN.slice(5)),
      session('def5678', PLAN.slice(1, 5)),
    ];
    expect(pageOf(report([], { sessions }))).toContain('with Quorate at commit abc1234 and def5678.');
  });

  it.each<[Partial<Impact>, Partial<Impact>, string | null]>([
    [{ failed: 1_000 }, { failed: 1_150 }, null],
    [{ failed: 1_000 }, { failed: 1_151 }, '1,151 failed requests against 1,000'],
    [{ failed: 0 }, { failed: 0 }, null],
    [{ failed: 0 }, { failed: 2 }, '2 failed requests against 0'],
    [{ outageMs: null }, { outageMs: null }, 'not mitigated'],
  ])('reports a missed goal automatically: %j against %j', (without, withQuorate, miss) => {
    const measured = reportOf(pause('aws-only', without), pause('on', withQuorate));
    const expected = miss === null ? [] : [`Long pause, tuned with Quorate: ${miss}`];
    expect(unmet(measured)).toEqual(expected);
    expect(pageOf(measured)).toContain(expected[0] ?? 'Quorate loses in no measured cell.');
  });

  it('expects a hang with the profile fast to fail a third of the requests at most', () => {
    const missesAt = (failed: number) => unmet(reportOf(hang('aws-only', { failed: 320 }), hang('on', { failed })));
    expect(missesAt(106)).toEqual([]);
    expect(missesAt(107)).toEqual(['Hang, tuned with Quorate: 107 failed requests against a goal of 106']);
  });

  it('does not show a cell that only misses a goal as lost', () => {
    const measured = reportOf(hang('aws-only', { failed: 320 }), hang('on', { failed: 107 }));
    expect(pageOf(measured)).toContain('Quorate loses in no measured cell.');
    expect(pageOf(measured)).not.toContain('goal');
  });

  it("expects a total loss to end within 12 s of the application's start time", () => {
    const missesAt = (outageMs: number) => unmet(reportOf(totalLoss('on', { outageMs })));
    expect(missesAt(27_000)).toEqual([]);
    expect(missesAt(27_300)).toEqual(['Total loss, tuned with Quorate: 27.3 s against a goal of 27.0 s']);
  });

  it('misses the goal when a session with a live copy is lost', () => {
    const run = hang('on', {});
    const result = { ...run.result!, sessions: { ...run.result!.sessions, lost: 36 } };
    expect(unmet(reportOf({ ...run, result }))).toEqual([
      'Hang, tuned with Quorate: 36 sessions with a live copy were lost',
    ]);
    expect(pageOf(reportOf({ ...run, result }))).toContain('36 sessions with a live copy were lost');
  });

  it('has no gap once every planned run has a result', () => {
    const runs = PLAN.map((run) => played(run, { outageMs: run.controller === 'on' ? 0 : null }));
    expect(pageOf(reportOf(...runs))).not.toMatch(/not measured|Only \d/);
  });

  it('is published exactly as generated from the stored runs', async () => {
    const published = await readReport(RUNS);
    expect(readFileSync(PAGE, 'utf8')).toBe(pageOf(published));
    expect(readFileSync(CHART, 'utf8')).toBe(chartOf(runsOf(published)));
  });
});

describe('the chart', () => {
  const barsOf = (...runs: PlayedRun[]) =>
    [...chartOf(runs).matchAll(/<rect x[^>]* width="(\w+)"[^>]*><text[^>]*>(\d[^<]*)/g)].map(([, width, label]) => [
      Number(width),
      label,
    ]);

  it('draws measured cells in proportion, and marks logouts and an outage that lasted', () => {
    const without = hang('aws-only', { failed: 3_000, outageMs: null });
    expect(barsOf(without, hang('on', { failed: 1_000, loggedOut: 4 }))).toEqual([
      [92, '3,000+'],
      [31, '1,000 (4 logged out)'],
    ]);
  });

  it('draws a row in which no request failed', () => {
    expect(barsOf(hang('on', { failed: 0 }))).toEqual([[0, '0']]);
  });
});
