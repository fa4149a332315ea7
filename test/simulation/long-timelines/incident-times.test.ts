/** One incident has the same times in its closing messages, in `history` and in `report`. */
import { expect, it } from 'vitest';
import { summaryLines } from '../../../src/cli/incidents/report.ts';
import { historyLines } from '../../../src/cli/inspect/history-lines.ts';
import { readRecording } from '../../../src/incidents/recording/read.ts';
import { reportOf } from '../../../src/incidents/report/summary.ts';
import { T0 } from '../../support/core/observations.ts';
import { PLAIN } from '../../support/golden.ts';
import { EVICTION, FAILOVER, record } from '../../support/recorded.ts';
import { FAULTS } from '../stories/faults.ts';
import type { Script } from '../world/drive.ts';

const flat = (lines: readonly string[]): string => lines.join(' ').replaceAll(/\s+/g, ' ');

const told = async (script: Partial<Script>) => {
  const { bytes, messages, state, truth } = await record(script);
  const fleetHistory = {
    fleet: 'api',
    sinceMs: T0,
    incidents: [state!.incident!],
    actions: state!.actionLog!.entries,
    unwatchedSinceMs: null,
  };
  return {
    mails: messages.flatMap(({ text }) => {
      const [, lasted, affected] = /, (\d+ s) after the fault\.\nUsers: checks failed for (\d+ s)/.exec(text) ?? [];
      return lasted === undefined ? [] : [{ lasted, affected }];
    }),
    history: flat(historyLines(fleetHistory, truth.nowMs, PLAIN)),
    report: flat(summaryLines(await reportOf(readRecording([bytes])), PLAIN)),
  };
};

it.each<[string, Partial<Script>]>([
  ['a replacement', EVICTION],
  ['a restart', { ...EVICTION, policy: { restart: true } }],
  ['a failover', FAILOVER],
])('%s', async (_, script) => {
  const { mails, history, report } = await told(script);
  const { lasted, affected } = mails[0]!;

  expect(mails).toHaveLength(1);
  expect(history).toContain(`lasted ${lasted}, requests affected for ${affected}`);
  expect(report).toMatch(new RegExp(`users affected \\(estimate\\) ${affected},.* time to recovery ${lasted} `));
});

it.each([{}, { restart: true } as const])('the time of an eviction, with the policy %o', async (policy) => {
  const { history, report } = await told({ ...EVICTION, policy });
  // The quarantine takes the member out. Its kill follows when the others have made new backups.
  const [, time] = /(\d\d:\d\d) i-\d [^:]* quarantine Quorate done/.exec(history)!;

  expect(/quarantined \d\d:([\d:]+)\W+after/.exec(report)?.[1]).toBe(time);
});

it('two hangs with a recovery between them', async () => {
  const troubles = [FAULTS.hang(2, 30), FAULTS.hang(3, 150)];
  const { mails, history, report } = await told({ policy: { restart: true }, troubles, untilMs: T0 + 270_000 });
  const [, lasted, affected] = /lasted (\d+ s), requests affected for (\d+ s)/.exec(history)!;

  expect(mails).toHaveLength(2);
  for (const mail of mails) {
    expect(history).toContain(`Recovered after ${mail.lasted}`);
    expect(report).toMatch(new RegExp(`healthy again: [^.]*\\b${mail.lasted} from `));
  }
  expect(report).toMatch(new RegExp(`users affected \\(estimate\\) ${affected},.* time to recovery ${lasted} `));
});
