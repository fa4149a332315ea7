import { mkdirSync, mkdtempSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { SCENARIOS } from '../../../lab/scenarios/all.ts';
import { readOptions } from '../../../tools/bench/options.ts';
import { missingOf, planRuns, SECTIONS } from '../../../tools/bench/plan.ts';
import { publish, readPublished } from '../../../tools/bench/published.ts';
import { merge, readReport, runsOf, writeReport } from '../../../tools/bench/report.ts';
import { MACHINE, remediated, report, untouched } from './results.ts';

const file = (): string => join(mkdtempSync(join(tmpdir(), 'bench-')), 'report.json');

describe('the report', () => {
  it('survives a round trip through its file', async () => {
    const written = report([untouched(), remediated(13_000)]);
    const path = file();
    await writeReport(path, written);
    expect(await readReport(path)).toEqual(written);
  });

  it('is refused when it contains an invalid result', async () => {
    const path = file();
    await writeReport(path, report([{ ...remediated(13_000), toleranceMs: -1 }]));
    await expect(readReport(path)).rejects.toThrow(/not a scenario result:\ntoleranceMs/);
  });
});

describe('a published partial benchmark', () => {
  it('is kept for the next part', async () => {
    const checkout = mkdtempSync(join(tmpdir(), 'bench-'));
    for (const folder of ['docs/images', 'tools/bench']) {
      mkdirSync(join(checkout, folder), { recursive: true });
    }
    for (const scenario of ['island', 'ghost']) {
      const part = report([remediated(9_000, { scenario })]);
      await publish(checkout, merge(await readPublished(checkout), part));
    }
    const page = readFileSync(join(checkout, 'docs/benchmarks.md'), 'utf8');
    expect(page).toMatch(/\| island \|.*\n\| ghost \|/);
  });
});

describe('merging', () => {
  const later = { ...MACHINE, date: '2026-11-24T09:00:00.000Z', commit: 'def5678' };
  const first = report([untouched(), remediated(13_000), remediated(14_000)], {
    commands: [{ command: 'npm start', goalMs: 1, wallMs: 1, exitCode: 0 }],
  });
  const again = report([remediated(12_000), remediated(9_000, { profile: 'eager' })]);
  const second = {
    ...again,
    sessions: again.sessions.map((session) => ({ ...session, machine: later })),
    startup: { ...again.startup, machine: later },
  };

  it('takes the newer of two equivalent runs, and keeps the origin of all others', () => {
    const merged = merge([first], second);
    expect(
      merged.sessions.map(({ machine, runs }) => [
        machine.commit,
        runs.map(({ controller, profile, seed }) => `${controller} ${profile} ${seed}`),
      ]),
    ).toEqual([
      ['abc1234', ['off balanced 1', 'on balanced 2']],
      ['def5678', ['on balanced 1', 'on eager 1']],
    ]);
    const [newer] = runsOf(merged).filter(({ controller, seed }) => controller === 'on' && seed === 1);
    expect(newer?.result?.mitigatedAtMs).toBe(32_000);
  });

  it('keeps the newest startup time, and commands that were not timed again', () => {
    const merged = merge([first], second);
    expect(merged.startup.machine.commit).toBe('def5678');
    const unmeasured = report([], { startup: { machine: MACHINE, proberImportMs: [] } });
    expect(merge([merged], unmeasured).startup).toEqual(second.startup);
    expect(merged.commands.map(({ command }) => command)).toEqual(['npm start']);
  });

  it('drops a session that has no runs left', () => {
    expect(merge([first], first).sessions).toHaveLength(1);
    const untimed = report([]);
    expect(merge([first], untimed).sessions).toEqual(first.sessions);
  });
});

describe('the plan', () => {
  const describeRuns = (options: Parameters<typeof planRuns>[0]): readonly string[] =>
    planRuns(options).map(
      ({ scenario, controller, profile, seed, offCapMs }) =>
        `${scenario} ${controller} ${profile} ${seed} ${offCapMs / 1_000}`,
    );

  it('runs a scenario with a goal once per seed, and a variant or a disturbed scenario once', () => {
    const only = ['no-ssm', 'one-of-two', 'late-ssm'];
    expect(describeRuns({ runs: 2, only, sections: [], controllers: [] })).toEqual([
      'one-of-two on balanced 1 0',
      'no-ssm on balanced 1 0',
      'no-ssm on balanced 2 0',
      'late-ssm on balanced 1 0',
    ]);
  });

  it('runs each baseline, and the run without a controller, for six minutes', () => {
    const runs = describeRuns({
      runs: 1,
      only: ['hung-member'],
      sections: ['goal', 'baselines'],
      controllers: [],
    });
    expect(runs).toEqual([
      'hung-member on balanced 1 0',
      'hung-member off balanced 1 360',
      'hung-member aws-only balanced 1 360',
      'hung-member aws-only-deep balanced 1 360',
    ]);
  });

  it("waits longer than the incident's heartbeat timeout when there is no controller", () => {
    expect(describeRuns({ runs: 1, only: ['the-incident'], sections: [], controllers: [] })).toEqual([
      'the-incident on balanced 1 0',
      'the-incident off balanced 1 360',
      'the-incident aws-only balanced 1 360',
      'the-incident detach balanced 1 360',
    ]);
  });

  it('includes a run that is requested by name, even if the page does not need it', () => {
    const off = { runs: 2, only: ['no-ssm'], sections: [], controllers: ['off' as const] };
    expect(describeRuns(off)).toEqual(['no-ssm off balanced 1 360']);
  });

  it('skips runs that already have a result for the same watch duration', () => {
    const chosen = { runs: 2, only: ['hung-member'], controllers: ['off', 'on'] } as const;
    const plan = planRuns({ ...chosen, sections: ['goal'] });
    const played = runsOf(report([untouched(), remediated(13_000), remediated(13_000)])).map((run) =>
      run.seed === 2 ? { ...run, result: null } : run,
    );
    expect(missingOf(plan, played).map(({ controller, seed }) => [controller, seed])).toEqual([
      ['off', 1],
      ['on', 2],
    ]);
  });

  it('has every scenario in a section', () => {
    const all = readOptions(SECTIONS.flatMap((name) => ['--section', name]));
    const played = new Set(planRuns(all).map(({ scenario }) => scenario));
    expect([...played].sort()).toEqual(SCENARIOS.map(({ name }) => name).sort());
  });
});

describe('the options', () => {
  it.each([
    ['--only', 'unheard-of', /--only unheard-of: there are .*hung-member/],
    ['--section', 'unheard-of', /--section unheard-of: there are goal, eager/],
    ['--controller', 'unheard-of', /--controller unheard-of: there are .*aws-only/],
    ['--settings', 'unheard-of', /--settings unheard-of: there are defaults, tuned/],
    ['--since', '5', /--since 5: a past date or time/],
    ['--since', '2026-13-01', /--since 2026-13-01: a past date or time/],
    ['--since', '2999-01-01', /--since 2999-01-01: a past date or time/],
    ['--runs', '0', /--runs 0: 1 or more/],
  ])('reject %s %s and list the allowed values', (option, value, message) => {
    expect(() => readOptions([option, value])).toThrow(message);
  });
});
