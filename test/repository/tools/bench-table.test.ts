import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { profileRefusalOf, refusalOf } from '../../../lab/cli/options.ts';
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

/** The run of the hang scenario with tuned settings. */
const hang = (controller: 'aws-only' | 'on', impact: Partial<Impact>): PlayedRun =>
  played(PLAN.find((run) => run.controller === controller && run.settings === 'tuned')!, impact);

const reportOf = (...runs: PlayedRun[]): Report =>
  report([], { sessions: [{ command: 'npm run bench', machine: MACHINE, runs }] });

const hangCells = (page: string): readonly string[] => /^\| Hang \| (.*) \|$/m.exec(page)?.[1]?.split(' | ') ?? [];

describe('the plan of the table', () => {
  it('has 36 runnable cells, all under production conditions and with restarts', () => {
    expect(new Set(PLAN.map(keyOf)).size).toBe(36);
    for (const run of PLAN) {
      expect(findScenario(run.scenario)).toBeDefined();
      expect(refusalOf(run.scenario, run.controller)).toBeNull();
      expect(profileRefusalOf(run.scenario, run)).toBeNull();
      expect(labOptionsOf(run)).toMatchObject({
        conditions: PRODUCTION,
        hasElbChecks: true,
        watchMs: 360_000,
        settleMs: 60_000,
      });
    }
  });

  it('gives the columns the current default heartbeat timeout, or the tuned settings', () => {
    const row = PLAN.slice(0, 4).map(labOptionsOf);
    expect(row.map(({ controller, heartbeatS, isTuned }) => [controller, heartbeatS, isTuned])).toEqual([
      ['aws-only', 60, undefined],
      ['aws-only', 10, true],
      ['on', 60, undefined],
      ['on', 10, true],
    ]);
  });

  it('changes nothing but the controller and its profile between two compared columns', () => {
    const [defaults, tuned, ...withQuorate] = PLAN.slice(0, 4).map(labOptionsOf);
    expect(withQuorate).toEqual([
      { ...defaults, controller: 'on', profile: 'balanced' },
      { ...tuned, controller: 'on', profile: 'fast' },
    ]);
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
      'aws-only tuned 1',
      'on defaults 1',
      'on tuned 1',
      'aws-only defaults 1',
    ]);
  });

  it('tries a run without a result once more, and then gives up', () => {
    const options = readOptions([]);
    const failed = PLAN.map((run) => ({ ...run, result: null, why: 'it ended with code 1' }));
    expect(remainingOf(options, [], failed)).toHaveLength(36);
    expect(remainingOf(options, [], [...failed, ...failed])).toEqual([]);
    expect(unmet(reportOf(...failed))).toHaveLength(36);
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
      'not mitigated / **1,234** / 2 (19 locked out)',
      'not measured',
      '9.2 s / **1,234** / 54',
    ]);
    expect(page).toContain('Only 2 of 36 cells');
    expect(page).toContain('commit abc1234');
  });

  it('shows a later outage apart from the time to mitigation', () => {
    const run = hang('aws-only', { outageMs: 90_000 });
    const cellOf = (mitigatedAtMs: number) => {
      const result = { ...run.result!, faultAtMs: 30_000, mitigatedAtMs };
      return hangCells(pageOf(reportOf({ ...run, result })))[1];
    };
    expect(cellOf(41_400)).toBe('11.4 s (+78.6 s) / **1,234** / 0');
    expect(cellOf(30_000)).toBe('90.0 s / **1,234** / 0');
  });

  it('names the commit of a row that was measured again', () => {
    const session = (commit: string, runs: readonly PlannedRun[]) => ({
      command: 'npm run bench',
      machine: { ...MACHINE, commit },
      runs: runs.map((run) => played(run, {})),
    });
    const sessions = [session('abc1234', PLAN.slice(4)), session('def5678', PLAN.slice(0, 4))];
    expect(pageOf(report([], { sessions }))).toContain('at commit abc1234; cells of Hang at def5678.');
  });

  it.each<[Partial<Impact>, Partial<Impact>, string | null]>([
    [{ failed: 1_000 }, { failed: 1_150 }, null],
    [{ failed: 1_000 }, { failed: 1_151 }, '1,151 failed requests against 1,000'],
    [{ failed: 0 }, { failed: 0 }, null],
    [{ failed: 0 }, { failed: 2 }, '2 failed requests against 0'],
    [{ outageMs: null }, { outageMs: null }, 'not mitigated'],
  ])('reports a missed goal automatically: %j against %j', (without, withQuorate, miss) => {
    const measured = reportOf(hang('aws-only', without), hang('on', withQuorate));
    const expected = miss === null ? [] : [`Hang, tuned with Quorate: ${miss}`];
    expect(unmet(measured)).toEqual(expected);
    expect(pageOf(measured)).toContain(expected[0] ?? 'No measured cell misses it.');
  });

  it('misses the goal when a session with a live copy is lost', () => {
    const run = hang('on', {});
    const result = { ...run.result!, sessions: { ...run.result!.sessions, lost: 36 } };
    expect(unmet(reportOf({ ...run, result }))).toEqual([
      'Hang, tuned with Quorate: 36 sessions with a live copy were lost',
    ]);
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
      [195, '3,000+'],
      [65, '1,000 (4 logged out)'],
    ]);
  });

  it('draws a row in which no request failed', () => {
    expect(barsOf(hang('on', { failed: 0 }))).toEqual([[0, '0']]);
  });
});
