import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { refusalOf } from '../../lab/options.ts';
import { findScenario } from '../../lab/scenarios/all.ts';
import { readOptions } from '../../tools/bench/options.ts';
import { pageOf } from '../../tools/bench/page.ts';
import { keyOf, type PlannedRun, planRuns, remainingOf } from '../../tools/bench/plan.ts';
import { PAGE, RUNS } from '../../tools/bench/published.ts';
import { type PlayedRun, type Report, readReport } from '../../tools/bench/report.ts';
import { labOptionsOf } from '../../tools/bench/runs.ts';
import type { Impact } from '../../tools/bench/table/cells.ts';
import { unmet } from '../../tools/bench/verdict.ts';
import { cured, MACHINE, report } from './results.ts';

const PLAN = planRuns(readOptions([]));

const played = (run: PlannedRun, impact: Partial<Impact>): PlayedRun => ({
  ...run,
  result: cured(0, {
    impact: { outageMs: 0, failed: 1_234, loggedOut: 0, lockedOut: 0, ...impact },
  }),
  why: null,
  load: { mean: run.seed + 0.5, peak: 9 },
});

/** Runs of the tuned hang, with seeds from 1. */
const hang = (controller: 'aws-only' | 'on', ...impacts: Partial<Impact>[]): PlayedRun[] =>
  impacts.map((impact, at) =>
    played(
      {
        scenario: 'hung-member',
        controller,
        settings: 'tuned',
        profile: 'balanced',
        seed: at + 1,
        offCapMs: 360_000,
      },
      impact,
    ),
  );

const reportOf = (...runs: PlayedRun[]): Report =>
  report([], { sessions: [{ command: 'npm run bench', machine: MACHINE, runs }] });

const hangCells = (page: string): readonly string[] =>
  /^\| Hang \| (.*) \|$/m.exec(page)?.[1]?.split(' | ') ?? [];

describe('the plan of the table', () => {
  it('has 32 playable cells, all with ELB health checks and watched for 360 s', () => {
    expect(new Set(PLAN.map(keyOf)).size).toBe(32);
    for (const run of PLAN) {
      expect(findScenario(run.scenario)).toBeDefined();
      expect(refusalOf(run.scenario, run.controller)).toBeNull();
      expect(labOptionsOf(run)).toMatchObject({ hasElbChecks: true, watchMs: 360_000 });
    }
  });

  it("gives the columns today's default heartbeat timeout, or the tuned settings", () => {
    const row = PLAN.slice(0, 4).map(labOptionsOf);
    expect(
      row.map(({ controller, heartbeatS, isTuned }) => [controller, heartbeatS, isTuned]),
    ).toEqual([
      ['aws-only', 60, undefined],
      ['aws-only', 10, true],
      ['on', 60, undefined],
      ['on', 10, true],
    ]);
  });

  it.each<[string, Partial<Impact>, Partial<Impact>, number]>([
    ['times within 5 s', { outageMs: 15_000 }, { outageMs: 10_000 }, 4],
    ['times within a quarter', { outageMs: 33_000 }, { outageMs: 43_000 }, 4],
    ['a few sessions apart', { outageMs: 90_000, loggedOut: 22 }, { loggedOut: 26 }, 4],
    ['times far apart', { outageMs: 18_500 }, { outageMs: 10_600 }, 0],
    ['no mitigation', { outageMs: null }, { outageMs: 9_000 }, 0],
  ])('repeats a pair of cells only if it is close: %s', (_, without, withQuorate, added) => {
    const known = [...hang('aws-only', without), ...hang('on', withQuorate)];
    expect(planRuns(readOptions([]), known)).toHaveLength(32 + added);
  });

  it('resumes one run at a time: first runs, then repeats, then runs that failed', () => {
    const options = readOptions(['--only', 'hung-member', '--missing', '--limit', '1']);
    const kept: PlayedRun[] = PLAN.slice(0, 1).map((run) => ({ ...run, result: null, why: 'x' }));
    const next = (): PlannedRun | undefined => remainingOf(options, kept, [])[0];
    for (let run = next(); run !== undefined; run = next()) {
      const isSlow = run.controller === 'aws-only' && run.settings === 'defaults';
      const done = played(run, { outageMs: isSlow ? 70_000 : 10_000 });
      expect(remainingOf(options, kept, [done])).toEqual([]);
      kept.push(done);
    }
    expect(
      kept.slice(1).map(({ controller, settings, seed }) => `${controller} ${settings} ${seed}`),
    ).toEqual([
      'aws-only tuned 1',
      'on defaults 1',
      'on tuned 1',
      'aws-only tuned 2',
      'aws-only tuned 3',
      'on tuned 2',
      'on tuned 3',
      'aws-only defaults 1',
    ]);
  });

  it('tries a run without a result once more, and then gives up', () => {
    const options = readOptions([]);
    const failed = PLAN.map((run) => ({ ...run, result: null, why: 'it ended with code 1' }));
    expect(remainingOf(options, [], failed)).toHaveLength(32);
    expect(remainingOf(options, [], [...failed, ...failed])).toEqual([]);
    expect(unmet(reportOf(...failed))).toHaveLength(32);
  });

  it('refuses to publish a shorter watch', () => {
    expect(() => readOptions(['--watch', '60', '--publish'])).toThrow(/watched for 360 s/);
  });
});

describe('the table', () => {
  it('shows only what was measured', () => {
    const page = pageOf(
      reportOf(
        ...hang('aws-only', { outageMs: null, loggedOut: 2, lockedOut: 19 }),
        ...hang('on', { outageMs: 9_240, loggedOut: 54 }),
      ),
    );
    expect(hangCells(page)).toEqual([
      'not measured',
      '**not mitigated**, 1,234 failed, 2 logged out, 19 locked out',
      'not measured',
      '**9.2 s**, 1,234 failed, 54 logged out',
    ]);
    expect(page).toContain('Only 2 of 32 cells');
    expect(page).toContain('commit abc1234');
  });

  it('says which cells are medians, and which still wait for their repeats', () => {
    const page = pageOf(
      reportOf(
        ...hang('aws-only', { outageMs: 12_000 }, { outageMs: 30_000 }),
        ...hang('on', { outageMs: 10_000 }, { outageMs: null }, { outageMs: 11_000, failed: 7 }),
      ),
    );
    expect(hangCells(page)[1]).toMatch(/^\*\*12\.0 s.*repeats pending\)$/);
    expect(hangCells(page)[3]).toBe('**11.0 s**, 1,234 failed, 0 logged out (median of 3)');
    expect(page).toContain('between 1.5 and 3.5');
    expect(page).toContain('Tuning alone is as good as tuning with Quorate: Hang.');
  });

  it.each<[Partial<Impact>, Partial<Impact>, string | null]>([
    [{ outageMs: 10_000 }, { outageMs: 13_000 }, null],
    [{ outageMs: 10_000 }, { outageMs: 13_100 }, 'slower (13.1 s against 10.0 s)'],
    [{ outageMs: null }, { outageMs: null }, 'not mitigated'],
    [{ loggedOut: 22 }, { loggedOut: 23 }, 'more users lost their session (23 against 22)'],
    [{ outageMs: null, lockedOut: 60 }, { outageMs: 40_000, loggedOut: 60 }, null],
  ])('states a miss by itself: %j against %j', (without, withQuorate, miss) => {
    const measured = reportOf(...hang('aws-only', without), ...hang('on', withQuorate));
    const expected = miss === null ? [] : [`Hang, tuned with Quorate: ${miss}`];
    expect(unmet(measured)).toEqual(expected);
    expect(pageOf(measured)).toContain(expected[0] ?? 'No measured cell misses it.');
  });

  it('does not let a median hide a run that lost sessions', () => {
    const runs = hang('on', {}, {}, {}).map((run) => {
      const result = run.result!;
      const sessions = { ...result.sessions, lost: run.seed === 3 ? 36 : 0 };
      return { ...run, result: { ...result, sessions } };
    });
    expect(unmet(reportOf(...runs))).toEqual([
      'Hang, tuned with Quorate: 36 sessions with a live copy were lost in run 3',
    ]);
  });

  it('has no gap once the plan is played', () => {
    const runs = PLAN.map((run) => played(run, { outageMs: run.controller === 'on' ? 0 : null }));
    expect(pageOf(reportOf(...runs))).not.toMatch(/not measured|Only \d|Tuning alone/);
  });

  it('is published as the kept runs give it', async () => {
    expect(readFileSync(PAGE, 'utf8')).toBe(pageOf(await readReport(RUNS)));
  });
});
