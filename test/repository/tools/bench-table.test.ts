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
import { merge, type PlayedRun, type Report, readReport, runsOf, runsSince } from '../../../tools/bench/report.ts';
import { labOptionsOf } from '../../../tools/bench/runs.ts';
import { describeRange } from '../../../tools/bench/table/cells.ts';
import { chartOf } from '../../../tools/bench/table/chart.ts';
import { hasIntendedPause, ROWS, rowOf } from '../../../tools/bench/table/layout.ts';
import { summaryOf } from '../../../tools/bench/table/summary.ts';
import { unmet } from '../../../tools/bench/verdict.ts';
import { MACHINE, remediated, report } from './results.ts';

const PLAN = planRuns(readOptions([]));

const played = (run: PlannedRun, { failed = 1_234, ...impact } = {}, other = {}): PlayedRun => ({
  ...run,
  result: remediated(0, {
    calls: { total: 30_000, failed, perSecond: 60 },
    impact: { outageMs: 0, failed, loggedOut: 0, lockedOut: 0, ...impact },
    ...other,
  }),
  why: null,
  load: { mean: run.seed + 0.5, peak: 9 },
});

/** The recommended settings have a column for each profile: `balanced` names that of the default one. */
const columnOf = ({ settings, profile }: PlannedRun) =>
  settings === 'recommended' && profile === 'balanced' ? profile : settings;

/** One run for each of the impacts. */
const cell = (scenario: string, settings: string, impacts: readonly object[], other = {}): PlayedRun[] => {
  const planned = PLAN.filter((run) => run.scenario === scenario && columnOf(run) === settings);
  return impacts.map((impact, at) => played(planned[at]!, impact, other));
};
const failing = (...counts: number[]) => counts.map((failed) => ({ failed }));

const reportOf = (...runs: PlayedRun[][]): Report =>
  report([], { sessions: [{ command: 'npm run bench', machine: MACHINE, runs: runs.flat() }] });

/** The cells of a fault in each table that has it. */
const linesOf = (page: string, fault: string) =>
  page
    .split('\n')
    .filter((line) => line.startsWith(`| ${fault} |`))
    .map((line) => line.slice(2, -2).split(' | ').slice(1));

describe('the plan of the table', () => {
  it('has 157 runnable runs, all under production conditions', () => {
    expect(new Set(PLAN.map(keyOf)).size).toBe(157);
    for (const run of PLAN) {
      expect(findScenario(run.scenario)).toBeDefined();
      expect(refusalOf(run.scenario, run.controller)).toBeNull();
      expect(profileRefusalOf(run.scenario, run)).toBeNull();
      expect(labOptionsOf(run)).toMatchObject({
        conditions: { ...PRODUCTION, ...(run.settings === 'lagging' && { deregistrationLagMs: 15_000 }) },
        watchMs: 360_000,
      });
    }
  });

  it('watches a lasting fault equally long in all columns, and gives the same extra setting to tuning and to Quorate', () => {
    const optionsOf = (name: string) => PLAN.filter(({ scenario }) => scenario === name).map(labOptionsOf);
    expect(optionsOf('busy-hang').map(({ settleMs }) => settleMs)).toEqual([60_000, 60_000, 60_000]);
    expect(optionsOf('link-cut').map((each) => [each.settleMs, javaOptionsOf(each).includes('disconnection')])).toEqual(
      [
        [undefined, false],
        [undefined, true],
        [undefined, true],
        [undefined, true],
        [undefined, true],
      ],
    );
  });

  it('gives each column its settings', () => {
    const [defaults, tuned, setUp] = PLAN.map(labOptionsOf);
    expect(defaults).toMatchObject({ controller: 'aws-only', heartbeatS: 60, hasElbChecks: true });
    expect(javaOptionsOf(defaults!)).toBe('');
    expect(tuned).toMatchObject({ controller: 'aws-only', heartbeatS: 10, hasElbChecks: true });
    expect(tuned).not.toHaveProperty('hasIcmp');
    expect(setUp).toMatchObject({ controller: 'on', profile: 'fast', heartbeatS: 60, hasElbChecks: false });
    for (const options of [setUp!, tuned!]) expect(javaOptionsOf(options)).toMatch(/GRACEFUL.*ExitOnOutOfMemory/);
  });

  it('changes nothing but the controller for a team that starts', () => {
    const starter = PLAN.find(({ controller, settings }) => controller === 'on' && settings === 'defaults');
    expect(labOptionsOf(starter!)).toEqual({ ...labOptionsOf(PLAN[0]!), controller: 'on' });
  });

  it('injects the faults of a cell at evenly spaced phases of the health check', () => {
    const runs = PLAN.filter(({ scenario, settings }) => scenario === 'hung-member' && settings === 'tuned');
    expect(runs.map((run) => labOptionsOf(run).checkPhase)).toEqual([3 / 6, 1 / 6, 5 / 6]);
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

  it('resumes one run at a time, and repeats failed runs last', () => {
    const options = readOptions(['--only', 'busy-hang', '--missing', '--limit', '1']);
    const kept = cell('busy-hang', 'defaults', [{}]).map((run): PlayedRun => ({ ...run, result: null, why: 'x' }));
    const next = (): PlannedRun | undefined => remainingOf(options, kept, [])[0];
    for (let run = next(); run !== undefined; run = next()) {
      const done = played(run);
      expect(remainingOf(options, kept, [done])).toEqual([]);
      kept.push(done);
    }
    expect(kept.slice(1).map(({ settings }) => settings)).toEqual(['tuned', 'recommended', 'defaults']);
  });

  it('gives each run of a cell its own phase', () => {
    const runs = PLAN.filter(({ scenario, settings }) => scenario === 'packet-loss' && settings === 'recommended');
    expect(runs.map((run) => labOptionsOf(run).checkPhase)).toEqual([3 / 6, 1 / 6, 5 / 6, 2 / 6, 4 / 6]);
  });

  it('measures cells of one column again across interruptions, and keeps all other runs with their commit', () => {
    const options = readOptions(
      '--only hung-member --only packet-loss --settings recommended --profile fast --since 2026-11-24'.split(' '),
    );
    const machine = { ...MACHINE, date: '2026-11-24T09:00:00.000Z', commit: 'def5678' };
    let stored = reportOf(PLAN.map((run) => played(run)));
    const remaining = () => remainingOf(options, runsSince(stored, options.sinceMs), []);

    for (let left = 8; left > 0; left -= 1) {
      expect(remaining()).toHaveLength(left);
      const sessions = [{ command: 'npm run bench', machine, runs: [played(remaining()[0]!, { failed: 7 })] }];
      stored = merge([stored], report([], { sessions }));
    }

    expect(remaining()).toEqual([]);
    expect(stored.sessions[0]?.machine).toEqual(MACHINE);
    expect(stored.sessions[0]?.runs).toHaveLength(PLAN.length - 8);
    expect(linesOf(pageOf(stored), 'Hang')[0]?.slice(0, 3)).toEqual(['1,234', '1,234', '7']);
    expect(stored.sessions.map((each) => each.machine.commit)).toEqual(expect.arrayContaining(['abc1234', 'def5678']));
  });

  it('tries a run without a result once more, and then gives up', () => {
    const options = readOptions([]);
    const failed = PLAN.map((run) => ({ ...run, result: null, why: 'it ended with code 1' }));
    expect(remainingOf(options, [], failed)).toHaveLength(PLAN.length);
    expect(remainingOf(options, [], [...failed, ...failed])).toEqual([]);
    expect(unmet(reportOf(failed))).toHaveLength(PLAN.length);
  });

  it('refuses to publish a shorter watch', () => {
    expect(() => readOptions(['--watch', '60', '--publish'])).toThrow(/watched for 360 s/);
  });
});

describe('the table', () => {
  it('shows only what was measured, with the users who were logged out first', () => {
    const page = pageOf(
      reportOf(
        cell('hung-member', 'tuned', [{ outageMs: null, loggedOut: 2, lockedOut: 19 }]),
        cell('hung-member', 'recommended', failing(100, 130, 220)),
      ),
    );
    expect(linesOf(page, 'Hang')[0]).toEqual([
      'not measured',
      '**21 logged out**, 1,234, still failing',
      '150 (100-220)',
      'better',
    ]);
  });

  it.each([
    [failing(300, 350, 400), failing(390, 450, 500), 'tie'],
    [failing(300, 350, 400), failing(401, 450, 500), '**worse**'],
    [failing(300, 350, 400), failing(200, 250, 299), 'better'],
    [failing(300), failing(400), 'tie'],
    [failing(300), failing(401), '**worse**'],
    [failing(3_000), [{ failed: 10, loggedOut: 1 }], '**worse**'],
    [failing(3_000), [{ failed: 10, outageMs: null }], 'undecided'],
    [[{ failed: 3_000, loggedOut: 9 }], [{ failed: 10, outageMs: null }], 'undecided'],
    [[{ failed: 300, outageMs: null }], failing(300), 'undecided'],
    [[{ failed: 300, outageMs: null }], failing(401), '**worse**'],
    [failing(300), [{ failed: 401, outageMs: null }], '**worse**'],
    [failing(3_000, 3_000), [{ failed: 10 }, { failed: 10, loggedOut: 1 }], 'tie'],
    [[{ failed: 10 }, { failed: 10, loggedOut: 1 }], failing(3_000, 3_000), 'tie'],
  ])('compares %j with tuning and %j with Quorate: %s', (tuned, own, verdict) => {
    const page = pageOf(reportOf(cell('long-gc', 'tuned', tuned), cell('long-gc', 'recommended', own)));
    expect(linesOf(page, 'Long pause')[0]?.at(-1)).toBe(verdict);
  });

  it.each([
    ['hung-member', 'Hang', { faulty: 1, healthy: 0 }, '42'],
    ['hung-member', 'Hang', { faulty: 1, healthy: 2 }, '42, **2 needless kills**'],
    ['long-gc', 'Long pause', { faulty: 1, healthy: 0 }, '42, **1 needless kill**'],
    ['spot-two', 'Two Spot notices', { faulty: 2, healthy: 0 }, 'does not apply'],
  ])('times the recovery from %s (%s) and counts %j', (scenario, fault, killed, expected) => {
    const page = pageOf(reportOf(cell(scenario, 'recommended', [{}], { allServingAtMs: 62_000, killed })));
    expect(linesOf(page, fault)[1]?.at(-1)).toBe(expected);
  });

  it('times the recovery that lasted, and not the first', () => {
    const runs = cell('long-gc', 'defaults', [{}], { recoveredAtMs: 158_000, allServingAtMs: 330_000 });
    expect(linesOf(pageOf(reportOf(runs)), 'Long pause')[1]?.[0]).toBe('310');
  });

  it('widens the tie of single runs with the members that fail', () => {
    const verdicts = [1_500, 1_499].map((own) => {
      const runs = [
        cell('total-loss-restart', 'tuned', failing(1_800)),
        cell('total-loss-restart', 'recommended', failing(own)),
      ];
      return linesOf(pageOf(reportOf(...runs)), 'Total loss')[0]?.at(-1);
    });
    expect(verdicts).toEqual(['tie', 'better']);
  });

  it('counts the requests that failed before the fault was complete', () => {
    const runs = cell('metaspace-zombie', 'tuned', failing(113), {
      calls: { total: 6_000, failed: 134, perSecond: 60 },
    });
    expect(linesOf(pageOf(reportOf(runs)), 'Out of Metaspace')[0]?.[1]).toBe('134');
  });

  it('does not count the requests that failed before the fault', () => {
    const runs = cell('packet-loss', 'tuned', [{ failed: 113, calmMs: 60_000 }], {
      calls: { total: 6_000, failed: 134, perSecond: 60 },
    });
    expect(linesOf(pageOf(reportOf(runs)), 'Packet loss')[0]?.[1]).toBe('113');
  });

  it.each([
    [{ lostWrites: 39 }, {}, 0, 'better, at the price of more failed requests'],
    [{}, { lostWrites: 1 }, 0, '**worse**'],
    [{ lostWrites: 2 }, {}, 3, '**worse**'],
    [{ lostWrites: 4 }, {}, 3, 'better, at the price of more failed requests'],
  ])('ranks lost writes with logouts: tuning %j, Quorate %j and %i logouts', (tuned, own, loggedOut, verdict) => {
    const runs = [
      cell('hung-member', 'tuned', failing(300), tuned),
      cell('hung-member', 'recommended', [{ failed: 1_000, loggedOut }], own),
    ];
    expect(linesOf(pageOf(reportOf(...runs)), 'Hang')[0]?.at(-1)).toBe(verdict);
  });

  it('shows lost writes, and how many runs were still failing, in both tables and in the chart', () => {
    const runs = [
      cell('packet-loss', 'tuned', failing(300), { lostWrites: 39 }),
      cell('packet-loss', 'recommended', [{}, { calmMs: 60_000 }]),
    ];
    const [costs, times] = linesOf(pageOf(reportOf(...runs)), 'Packet loss');
    expect(costs?.slice(1)).toEqual([
      '**39 writes lost**, 300, still failing',
      '1,234, still failing in 1 of 2 runs',
      'undecided',
    ]);
    expect(times?.slice(1)).toEqual(['never, still failing', 'never, still failing in 1 of 2 runs']);
    expect(chartOf(runs.flat())).toMatch(/Undecided.*39 writes lost.*1,234, still failing in 1 of 2 runs/s);
  });

  it.each([
    [
      100,
      1,
      0,
      ['better, at the price of a needless kill in "Host offline for 6 s"', 'tie, at the price of a needless kill'],
    ],
    [300, 1, 0, ['tie', 'tie, at the price of a needless kill']],
    [100, 1, 1, ['better', 'tie']],
    [100, 0, 0, ['better', 'tie']],
  ])('names the price of %i failed requests, if a blip has %i kills against %i', (failed, own, tuned, verdicts) => {
    const runs = [
      cell('host-vanishes', 'tuned', failing(300)),
      cell('host-vanishes', 'recommended', failing(failed)),
      cell('network-blip', 'tuned', [{}], { killed: { faulty: tuned, healthy: 0 } }),
      cell('network-blip', 'recommended', [{}], { killed: { faulty: own, healthy: 0 } }),
    ];
    const page = pageOf(reportOf(...runs));
    expect(['Host vanishes', 'Host offline for 6 s'].map((fault) => linesOf(page, fault)[0]?.at(-1))).toEqual(verdicts);
    expect(chartOf(runs.flat()).includes('price: a needless kill in')).toBe(verdicts[0]?.includes('price'));
  });

  it('compares each fault only with transient faults of the table', () => {
    const similar = ROWS.flatMap(({ resembles = [] }) => resembles);
    expect(similar.filter((scenario) => !rowOf(scenario)?.isTransient)).toEqual([]);
  });

  it('shows how long each pause took', () => {
    const runs = cell('medium-gc', 'tuned', failing(333), { gcPauseMs: 14_527 });
    expect(linesOf(pageOf(reportOf(runs)), 'Pause of 12 s')[0]?.[1]).toBe('333, paused for 15 s');
  });

  it('publishes no run whose pause was far from the intended one', async () => {
    expect([7_620, 9_000, 15_001, undefined].map((ms) => hasIntendedPause('medium-gc', ms))).toEqual([
      false,
      true,
      false,
      true,
    ]);
    const runs = runsOf(await readReport(RUNS));
    expect(runs.filter(({ scenario, result }) => !hasIntendedPause(scenario, result?.gcPauseMs))).toEqual([]);
  });

  it('does not call members serving while requests fail', () => {
    const page = pageOf(reportOf(cell('stuck-member', 'tuned', [{ outageMs: null }], { allServingAtMs: 20_000 })));
    expect(linesOf(page, 'Stuck threads')[1]?.[1]).toMatch(/^never/);
  });

  it.each([
    [9_000, ['1,234, still failing', 'never, still failing']],
    [60_000, ['1,234', '42']],
  ])('ends a lasting fault only after a calm minute: %i ms give %j', (calmMs, expected) => {
    const runs = cell('repeated-pauses', 'tuned', [{ calmMs }], {
      allServingAtMs: 62_000,
      killed: { faulty: 0, healthy: 0 },
    });
    expect(
      linesOf(pageOf(reportOf(runs)), 'Repeated pauses')
        .slice(0, 2)
        .map(([, tuned]) => tuned),
    ).toEqual(expected);
  });

  it('says if Quorate was measured at several commits, and names none', () => {
    const session = (commit: string, runs: readonly PlannedRun[]) => ({
      command: 'npm run bench',
      machine: { ...MACHINE, commit },
      runs: runs.map((run) => played(run)),
    });
    const sessions = [
      session('0000000', PLAN.slice(0, 2)),
      session('abc1234', PLAN.slice(3)),
      session('def5678', PLAN.slice(2, 3)),
    ];
    expect(pageOf(report([], { sessions }))).toContain('with several versions of Quorate.');
    expect(pageOf(report([], { sessions: sessions.slice(0, 2) }))).not.toMatch(/several versions|abc1234/);
  });

  it.each([
    ['Another processor', true],
    [MACHINE.cpu, false],
  ])('says if the runs had different processors: %s', (cpu, isSaid) => {
    const sessions = [MACHINE, { ...MACHINE, cpu }].map((machine, index) => ({
      command: 'npm run bench',
      machine,
      runs: [played(PLAN[index]!)],
    }));
    expect(pageOf(report([], { sessions })).includes('The processor differs between runs')).toBe(isSaid);
  });

  it.each([
    ['hung-member', { failed: 192 }, {}, []],
    ['hung-member', { failed: 193 }, {}, ['Hang: 193 failed requests against a goal of 192']],
    ['long-gc', { failed: 321 }, {}, ['Long pause: 321 failed requests against a goal of 320']],
    ['busy-hang', { failed: 999 }, {}, []],
    ['busy-hang', { loggedOut: 1 }, {}, ['Busy hang: 1 users logged out against 0']],
    ['busy-hang', { outageMs: null }, {}, ['Busy hang: not mitigated']],
    ['busy-hang', {}, { wronglyKilled: 1 }, ['Busy hang: a member was wrongly killed']],
    ['busy-hang', {}, { lostWrites: 2 }, ['Busy hang: 2 acknowledged writes were lost']],
    [
      'quorum-loss',
      { failed: 1 },
      { allServingAtMs: 81_000 },
      ['Two of three lost: not all members served again within 60 s'],
    ],
  ])('reports the missed goals of %s with %j and %j, but not on the page', (scenario, own, other, misses) => {
    const measured = reportOf(cell(scenario, 'tuned', failing(320)), cell(scenario, 'recommended', [own], other));
    expect(unmet(measured)).toEqual(misses);
    expect(pageOf(measured)).not.toContain('goal');
  });

  it('has no gap once every planned run has a result', () => {
    const page = pageOf(reportOf(PLAN.map((run) => played(run))));
    expect(page).not.toMatch(/not measured|Only \d/);
    expect(page).toMatch(/Where a team starts.*A slower load balancer/s);
  });

  it('is published exactly as generated from the stored runs', async () => {
    const published = await readReport(RUNS);
    expect(readFileSync(PAGE, 'utf8')).toBe(pageOf(published));
    expect(readFileSync(CHART, 'utf8')).toBe(chartOf(runsOf(published)));
  });
});

describe('the watchdog', () => {
  const STALL = 'database-stalls-restart';
  const allLost = cell(STALL, 'watchdog', [{ failed: 2_000, loggedOut: 60 }], {
    allServingAtMs: 63_000,
    killed: { faulty: 0, healthy: 3 },
  });
  const waited = cell(STALL, 'recommended', failing(3_600), { killed: { faulty: 0, healthy: 0 } });

  it('has three runs in each of six rows, as has Quorate', () => {
    const scenarios = PLAN.filter(({ settings }) => settings === 'watchdog').map(({ scenario }) => scenario);
    const runs = PLAN.filter((run) => scenarios.includes(run.scenario) && columnOf(run) === 'recommended');
    expect([new Set(scenarios).size, scenarios.length, runs.length]).toEqual([6, 18, 18]);
  });

  it('has the tuned settings, but no health check that would terminate a restarting member', () => {
    const [tuned, watchdog] = ['tuned', 'watchdog'].map((name) =>
      labOptionsOf(PLAN.find((run) => run.settings === name)!),
    );
    expect(watchdog).toEqual({ ...tuned, controller: 'off', hasElbChecks: false, watchdog: 'both' });
  });

  it.each(['repeated-pauses', 'pools-fill'])('ends a run of %s a calm minute after its recovery', (name) => {
    const runs = PLAN.filter(({ scenario }) => scenario === name);
    expect(new Set(runs.map((run) => labOptionsOf(run).settleMs))).toEqual(new Set([60_000]));
  });

  it('is compared by the same rule', () => {
    expect(pageOf(reportOf(allLost, waited))).toContain(
      '| Database stalls for 60 s | Watchdog | 1 | 2,000 | **60** | 3 | 43 |  |\n' +
        '|  | Quorate | 1 | 3,600 | 0 | 0 | never | better, at the price of more failed requests |',
    );
  });

  it('gives no verdict while a cell is missing', () => {
    expect(pageOf(reportOf(waited))).toContain(
      '| Database stalls for 60 s | Watchdog | 0 | not measured |  |  |  |  |\n|  | Quorate | 1 | 3,600 | 0 | 0 | never |  |',
    );
  });

  it("is Quorate's rival in the README where it is the best one", () => {
    const stuck = Object.entries({ defaults: 19_000, tuned: 20_000, watchdog: 300, balanced: 280 }).flatMap(
      ([settings, failed]) => cell('stuck-member', settings, failing(failed)),
    );
    expect(summaryOf([...stuck, ...allLost, ...cell(STALL, 'balanced', failing(3_600))]).slice(2)).toEqual([
      "| One member's threads are stuck | 19,000 | 300 (watchdog) | 280 | 0 / 0 / 0 | tie |",
      '| A database stalls all members for 60 s | not measured | 2,000 (watchdog) | 3,600 | - / 60 / 0 | better |',
    ]);
  });
});

it('the README says what members that return from a pause do to the data', () => {
  const merged = { lostWrites: 12, sessions: { ...remediated(0).sessions, resurrected: 3 } };
  const runs = [...cell('majority-pause', 'tuned', [{}], merged), ...cell('majority-pause', 'balanced', [{}])];
  expect(summaryOf(runs).at(-1)).toBe(
    'After the pause of 150 s, in the same order: lost writes - / 12 / 0; undone logouts - / 3 / 0. A dash means not measured.',
  );
});

describe('the chart', () => {
  const allBarsOf = (runs: PlayedRun[][]) =>
    [...chartOf(runs.flat()).matchAll(/^<rect x="\d+" y="\d+" width="(\d+)"[^>]*><text[^>]*>(.*?)<\/text>/gm)].map(
      ([, width, label]) => [Number(width), label?.replaceAll(/<[^>]*>/g, ' ').trim()],
    );
  /** Each fault has three bars of failed requests, and then three of time. */
  const barsOf = (...runs: PlayedRun[][]) => allBarsOf(runs).filter((_, at) => at % 6 < 3);
  const timesOf = (...runs: PlayedRun[][]) => allBarsOf(runs).filter((_, at) => at % 6 >= 3);

  it('draws all three columns in proportion, and marks logouts and an outage that lasted', () => {
    expect(
      barsOf(
        cell('hung-member', 'defaults', failing(10_500)),
        cell('hung-member', 'tuned', [{ failed: 21_000, outageMs: null, loggedOut: 4 }]),
        cell('hung-member', 'recommended', failing(200, 400)),
      ),
    ).toEqual([
      [60, '10,500'],
      [120, '21,000, still failing 4 of 60 users logged out'],
      [2, '300'],
    ]);
  });

  it('draws the time until all members serve again, also for a tie', () => {
    expect(
      timesOf(
        cell('long-gc', 'defaults', [{}]),
        cell('long-gc', 'tuned', [{}], { allServingAtMs: 320_000 }),
        cell('long-gc', 'recommended', [{}], { allServingAtMs: 62_000, killed: { faulty: 1, healthy: 0 } }),
      ),
    ).toEqual([
      [60, 'over 360 s'],
      [50, '300 s'],
      [7, '42 s 1 needless kill'],
    ]);
  });

  it('states its units, and how many users and requests there are', () => {
    const runs = [cell('hung-member', 'tuned', [{}]), cell('hung-member', 'recommended', [{}])];
    expect(chartOf(runs.flat())).toMatch(/60 users send 60 requests a second.*Failed requests.*3,600 a minute/s);
  });

  it('draws losses and ties as well as wins', () => {
    const runs = Object.entries({ 'hung-member': 500, 'long-gc': 310, 'stuck-member': 100 }).flatMap(([name, own]) => [
      ...cell(name, 'tuned', failing(300)),
      ...cell(name, 'recommended', failing(own)),
    ]);
    expect(barsOf(runs).map(([, label]) => label)).toEqual([
      'not measured',
      '300',
      '100',
      'not measured',
      '300',
      '500',
      'not measured',
      '300',
      '310',
    ]);
    expect(chartOf(runs)).toMatch(/better.*1 of 3.*Stuck threads.*worse.*1 of 3.*Hang.*A tie.*1 of 3.*Long pause/s);
  });

  it('leaves out a fault that lacks a column', () => {
    expect(barsOf(cell('hung-member', 'recommended', failing(10)))).toEqual([]);
  });
});

it('shows no mean if only some runs of a cell recovered', () => {
  expect(describeRange({ least: 310, mean: Infinity, most: Infinity })).toBe('310 to never');
});
