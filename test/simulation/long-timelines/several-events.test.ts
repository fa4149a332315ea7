/** What a person who was not there reads after several events: the messages, `history` and the report. */
import { readFile } from 'node:fs/promises';
import { beforeEach, describe, expect, it, vi } from 'vitest';
import type { TickRecord } from '../../../src/controller/ports.ts';
import { readRecording } from '../../../src/incidents/recording/read.ts';
import { headerOf } from '../../../src/incidents/recording/recorder.ts';
import { tickLine } from '../../../src/incidents/recording/tick-line.ts';
import { renderMarkdown } from '../../../src/incidents/report/markdown.ts';
import { reportOf } from '../../../src/incidents/report/summary.ts';
import { clockTime } from '../../../src/incidents/report/units.ts';
import { mergedEntries, requesterName } from '../../../src/text/actions.ts';
import { packed } from '../../support/recorded.ts';
import { command, FAULTS, failingAction, paused } from '../stories/faults.ts';
import { story } from '../stories/story.ts';
import { drive, type Played, type Script } from '../world/drive.ts';
import type { Trouble } from '../world/faults.ts';
import { SET_UP } from '../world/fleet.ts';
import { entriesOf } from '../world/record-view.ts';
import { Died } from '../world/stage.ts';
import { operate } from './operator.ts';

const FLEET = { ...SET_UP, stopsGracefully: true, profile: 'balanced', policy: { restart: true } } as const;
const ALL = ['restart', '--all', '--reason', 'new JVM flag', '--yes'];

const subjectsOf = ({ messages }: Played): readonly string[] => messages.map(({ subject }) => subject);
const hadIncident = ({ reports }: Played): boolean => reports.some(({ incident }) => incident !== undefined);

beforeEach(() => {
  vi.stubEnv('TZ', 'UTC');
});

it('a hang, repeated pauses, restart --all, and a hang during a pause', async () => {
  const ticks: TickRecord[] = [];
  const recorder = { record: (tick: TickRecord) => void ticks.push(tick), finish: async () => {} };
  let history = '';
  const played = await operate({ ...FLEET, recorder }, async (operator) => {
    const { quorate, stage, sleep } = operator;
    // The name of whoever runs the test would change the table's layout.
    operator.intercept = async ({ event }, answer) => {
      if ('by' in event) Object.assign(event, { by: 'ana@desk' });
      return await answer();
    };
    const suffer = async (...troubles: readonly Trouble[]): Promise<void> => {
      const { messages } = stage.onCall;
      const { length } = messages;
      stage.inject(...troubles);
      while (messages.slice(length).at(-1)?.kind !== 'closing') await sleep(2_000);
      await quorate('status', '--wait');
    };
    await suffer(FAULTS.hang(2));
    await suffer(FAULTS.waves(3));
    expect((await quorate(...ALL)).exit).toBe(0);
    await suffer(paused(0, 35), FAULTS.hang(1, 6));
    history = (await quorate('history')).out;
  });
  const recording = packed([headerOf('api', played.truth.policy), ...ticks.map((tick) => tickLine(tick, null))]);
  const [report] = renderMarkdown(await reportOf(readRecording([recording]))).split('\n## Probable cause');
  const messages = played.messages
    .filter(({ kind }) => kind === 'closing' || kind === 'reminder')
    .map(({ atMs, subject, text }) => `${clockTime(atMs)} ${subject}\n${text}`);

  await expect([subjectsOf(played).join('\n'), ...messages, history, report].join('\n\n')).toMatchFileSnapshot(
    'golden/several-events.txt',
  );
  expect([played.wrongs, played.breaches]).toEqual([[], []]);
  expect(history.split('\n').filter(({ length }) => length > 80)).toEqual([]);
});

it('a recording of version 0.6 from real members blames no operator for what Quorate decided', async () => {
  const bytes = await readFile(new URL('../../fixtures/several-events.jsonl.gz', import.meta.url));
  const report = await reportOf(readRecording([bytes]));
  const text = renderMarkdown(report);

  expect(
    report.actions.filter(({ action }) => action !== 'start').map((each) => `${each.action} ${requesterName(each)}`),
  ).toEqual([
    'kill Quorate',
    'stop Quorate',
    'stop root@vm',
    'stop root@vm',
    'stop root@vm',
    'kill Quorate',
    'replace Quorate',
  ]);
  expect(text).toContain('new JVM flag');
  expect(text).not.toMatch(/^(?=.*(09:34:4\d|09:36:[23]\d)).*new JVM flag/m);
  expect(text).not.toMatch(/^(?=.*09:3[89]:\d\d).*Dead/m);
});

describe('a planned restart', () => {
  it.each([2, 3])('of %i members sends two messages, and is no incident', async (nodes) => {
    const played = await operate({ ...FLEET, nodes }, async ({ quorate, sleep }) => {
      await quorate(...ALL);
      await sleep(30_000);
    });

    expect(subjectsOf(played)).toEqual([
      `api: planned restart of ${nodes} members has begun`,
      'api: planned restart is complete',
    ]);
    expect(hadIncident(played)).toBe(false);
  });

  it('that is interrupted says which members are left', async () => {
    const played = await operate(FLEET, async (operator) => {
      operator.onProgress = (line) => void (line.includes('waiting for it to stop') && operator.interrupt());
      await operator.quorate(...ALL);
      await operator.sleep(1_100_000);
    });

    expect(subjectsOf(played).slice(1)).toEqual(['api: planned restart has stopped early']);
    expect(played.messages[1]?.text).toMatch(/1 of 3 members, but not i-1, i-3.*i-2: stop, start; by /s);
  });

  it.each(['stop', 'start'] as const)('whose %s fails is an incident', async (kind) => {
    const played = await drive(
      story('', 10, { calmMs: 200_000 }, [failingAction(kind), command('restart')(0, 2)]).script,
    );

    expect(subjectsOf(played)).toContain('api: planned restart has stopped early');
    expect([hadIncident(played), played.breaches]).toEqual([true, []]);
  });
});

describe('a kill is on record', () => {
  const killsIn = async (fleet: Partial<Script>, ...troubles: readonly Trouble[]) => {
    const played = await drive(story('', 6, fleet, [FAULTS.hang(2), ...troubles]).script);
    expect(played.messages.at(-1)?.text).toMatch(/i-2: (quarantine, )?kill/);
    return mergedEntries(entriesOf(played)).filter(({ action }) => action === 'kill');
  };

  it('if its response is lost', async () => {
    expect((await killsIn({}, failingAction('kill', 'lost', 1)))[0]).toMatchObject({
      result: 'unknown',
      request: null,
    });
  });

  it('if the controller dies before it has stored the outcome', async () => {
    const adapt: Script['adapt'] = (deps, { acts }) => {
      const perform: typeof deps.actuator.perform = async (act, ...more) => {
        const isFirstKill = act.kind === 'kill' && acts.every((each) => each.act.kind !== 'kill');
        const result = await deps.actuator.perform(act, ...more);
        if (isFirstKill) throw new Died();
        return result;
      };
      return { ...deps, actuator: { ...deps.actuator, perform } };
    };

    expect((await killsIn({ adapt }))[0]).toMatchObject({ result: 'unknown', detail: 'no outcome was recorded' });
  });

  it('with an answer that comes after the eviction has moved on', async () => {
    expect(await killsIn({ ssmReportMs: 20_000 })).toMatchObject([{ result: 'done' }]);
  });
});
