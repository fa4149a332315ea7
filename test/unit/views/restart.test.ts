/**
 * How drains and restarts are reported to operators and other programs, using stories that the real controller runs in
 * the simulation.
 */
import { beforeAll, describe, expect, it } from 'vitest';
import { eventsOf } from '../../../src/aws/telemetry/report-events.ts';
import { historyLines } from '../../../src/cli/inspect/history-lines.ts';
import { statusLines } from '../../../src/cli/inspect/status-lines.ts';
import type { FleetEvaluation } from '../../../src/controller/evaluate-once.ts';
import type { CliWriter, TickRecord } from '../../../src/controller/ports.ts';
import { FAST } from '../../../src/core/policy.ts';
import { step } from '../../../src/core/step.ts';
import { readRecording } from '../../../src/incidents/recording/read.ts';
import { headerOf } from '../../../src/incidents/recording/recorder.ts';
import { replay } from '../../../src/incidents/recording/replay.ts';
import { tickLine } from '../../../src/incidents/recording/tick-line.ts';
import { reportOf } from '../../../src/incidents/report/summary.ts';
import { explain } from '../../../src/views/explain.ts';
import { manualPlanOf } from '../../../src/views/manual.ts';
import { planOf } from '../../../src/views/plan.ts';
import { statusOf } from '../../../src/views/status.ts';
import { command, FAULTS, processFault } from '../../simulation/stories/faults.ts';
import { story } from '../../simulation/stories/story.ts';
import { drive } from '../../simulation/world/drive.ts';
import type { Trouble } from '../../simulation/world/faults.ts';
import type { Fleet } from '../../simulation/world/fleet.ts';
import { packed } from '../../support/recorded.ts';

type Ticks = readonly TickRecord[];

const TERMINAL = { out: () => {}, error: () => {}, colours: false, nowMs: () => 0, ask: null };

const play = async (policy: Fleet['policy'] & object, ...troubles: readonly Trouble[]): Promise<Ticks> => {
  const ticks: TickRecord[] = [];
  const recorder = { record: (tick: TickRecord) => void ticks.push(tick), finish: async () => {} };
  await drive({
    ...story('', policy.mode === 'shadow' ? 0.5 : 3, { failover: 'rebuild', policy }, troubles).script,
    recorder,
  });
  return ticks;
};

const rowOf = ({ before, observation: { pause, orders } }: TickRecord): FleetEvaluation['row'] => ({
  version: 1,
  state: before,
  lease: null,
  watcher: null,
  pause,
  orders,
});

const evaluationAt = (tick: TickRecord): FleetEvaluation => ({
  ...tick,
  fleet: 'api',
  row: rowOf(tick),
  decision: step(tick.policy, tick.before, tick.observation),
});

const oneLine = (lines: readonly string[]): string => lines.join(' ').replaceAll(/\s+/g, ' ');

const statuses = (ticks: Ticks): string =>
  ticks
    .map((tick) => statusOf('api', rowOf(tick), tick.report.atMs))
    .map((told) => oneLine(statusLines(told, '--fleet api', TERMINAL)))
    .join('\n');

const nextSteps = (ticks: Ticks): string =>
  [...new Set(ticks.map((tick) => explain(evaluationAt(tick), 'i-2')?.nodes[0]?.next))].join('\n');

const evictionEvents = (ticks: Ticks): readonly string[] =>
  ticks
    .flatMap(({ report }) => eventsOf(report, []))
    .filter(({ name }) => name.includes('Evict'))
    .map(({ name, detail }) =>
      'act' in detail ? `${detail.act}` : 'isRestarted' in detail ? `${name}, restarted` : name,
    );

const history = (ticks: Ticks): string => {
  const incidents = ticks.flatMap(({ report }) => report.incident ?? []).slice(-1);
  const actions = ticks.at(-1)?.report.actions ?? [];
  return oneLine(historyLines({ fleet: 'api', sinceMs: 0, incidents, actions, unwatchedSinceMs: null }, 0, TERMINAL));
};

const recordingOf = (ticks: Ticks) => {
  const lines = ticks.map((tick, at) => tickLine(tick, ticks[at - 1]?.decision.state ?? null));
  return readRecording([packed([headerOf('api', ticks[0]?.policy), ...lines])]);
};

let played: Readonly<Record<'hang' | 'twice' | 'shadow' | 'fast' | 'pause' | 'crash' | 'command', Ticks>>;

beforeAll(async () => {
  played = {
    hang: await play({ restart: true }, FAULTS.hang(2)),
    twice: await play({ restart: true }, FAULTS.hang(2), FAULTS.hang(2, 60)),
    shadow: await play({ ...FAST, mode: 'shadow' }, FAULTS.hang(2)),
    fast: await play(FAST, FAULTS.hang(2)),
    pause: await play(FAST, processFault({ kind: 'pause', lastsMs: 2_000 })(2)),
    crash: await play({ restart: true }, FAULTS.crash(2)),
    command: await play({}, command('restart')(0, 2)),
  };
});

describe('a hang', () => {
  it('shows as a drain, an eviction and a restart in status and explain', () => {
    expect(statuses(played.hang)).toMatch(
      /drain i-2 is out of the load balancer[\s\S]*eviction of i-2[\s\S]*in flight restarting i-2[\s\S]*restart i-2, .* ago: it rejoined/,
    );
    expect(nextSteps(played.hang)).toMatch(
      /until it is stable; in .* its tolerance is over[\s\S]*then it is restarted[\s\S]*waiting for it to rejoin/,
    );
  });

  it('ends with events that report that the instance stays', () => {
    expect(evictionEvents(played.hang).slice(-6)).toEqual([
      'quarantine',
      'MemberEvicted',
      'kill',
      'start',
      'EvictionEnded, restarted',
      'register',
    ]);
  });

  it('is a restart in the history and the report', async () => {
    expect(history(played.hang)).toMatch(/i-2 .* kill Quorate done.* i-2 .* start Quorate done/);
    expect((await reportOf(recordingOf(played.hang))).summary.title).toMatch(/Quorate restarted it$/);
  });

  it('that returns after the restart gets entries of its own', () => {
    expect(history(played.twice)).toMatch(
      /kill Quorate done.* start Quorate done.* kill Quorate done.* terminate Quorate done/,
    );
  });
});

describe('a kill that the host decides on', () => {
  const kills = async (ticks: Ticks): Promise<number> =>
    (await reportOf(recordingOf(ticks))).events.filter(({ name }) => name === 'kill').length;

  it('is planned as such', () => {
    const acts = played.pause.flatMap((tick) => planOf(evaluationAt(tick)).next.acts);
    expect(acts.filter(({ kind }) => kind === 'kill')).toMatchObject([{ ifSilentAtMs: expect.any(Number) }]);
  });

  it('is no kill when the host refuses it', async () => {
    expect(await kills(played.pause)).toBe(0);
    expect(evictionEvents(played.pause)).toEqual(['deregister', 'register']);
  });

  it('is one kill when the host confirms it', async () => {
    expect(await kills(played.fast)).toBe(1);
    expect(evictionEvents(played.fast)).toContain('EvictionStarted');
    expect(history(played.fast)).not.toContain('Healthy');
  });

  it('is never among the commands of shadow mode, which replace the instance and say so', async () => {
    const cli: CliWriter = {
      checks: () => [],
      commandsOf: async (act) =>
        await Promise.resolve({
          ok: true,
          value: ['ifSilentAtMs' in act ? 'conditional' : act.kind],
        }),
    };
    const plans = await Promise.all(played.shadow.map(async (tick) => await manualPlanOf(evaluationAt(tick), cli)));
    const first = plans.find((plan) => plan !== null && plan.steps.length > 0);

    expect(first?.steps.flatMap(({ commands }) => commands)).toEqual(['deregister', 'kill', 'replace']);
    expect(first?.notes).toEqual([expect.stringContaining('replace the instance instead')]);
  });
});

it('a crashed member did not recover by itself', () => {
  expect(history(played.crash)).toMatch(/i-2 its process crashed start Quorate done/);
});

it("an operator's restart is reported as requested, and not as a failure", async () => {
  expect(statuses(played.command)).toMatch(/command restart i-2 waiting[\s\S]*command restart i-2 done/);
  expect(history(played.command)).toMatch(
    /no incident.* i-2 restart requested request ops accepted requested by ops: test.* planned restart stop ops done.* start ops done$/,
  );
  expect((await reportOf(recordingOf(played.command))).summary).toMatchObject({
    status: 'no incident',
    happened: [expect.any(String), expect.stringContaining('at the request of ops')],
  });
});

describe('replay', () => {
  it('finds no difference with the recorded policy', async () => {
    expect(await replay(recordingOf(played.fast))).toMatchObject({
      identical: played.fast.length,
      difference: null,
    });
  });

  it('kills earlier with the profile fast, and not yet without it', async () => {
    const earlier = await replay(recordingOf(played.hang), 'fast');
    const later = await replay(recordingOf(played.fast), 'balanced');

    expect(earlier.difference?.replayed.actions).toContainEqual({ kind: 'kill', target: 'i-2' });
    expect(later.difference?.replayed.actions).toEqual([]);
  });
});
