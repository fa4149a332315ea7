/** Recordings that earlier releases made of real members open whole. They are the demos in those releases' commits. */
import { execFileSync } from 'node:child_process';
import { expect, it } from 'vitest';
import { readRecording } from '../../../src/incidents/recording/read.ts';
import { replay } from '../../../src/incidents/recording/replay.ts';
import { reportOf } from '../../../src/incidents/report/summary.ts';
import { hasPreviousRelease } from '../../support/package/releases.ts';

// several-events.test.ts has a recording of 0.6.0.
it.runIf(hasPreviousRelease).each([
  ['0.2.0', 'b196375:assets/demo/metaspace-zombie', 57],
  ['0.2.0', 'b196375:assets/demo/quorum-loss', 100],
  ['0.3.0', 'ed52cd0:assets/demo/metaspace-zombie', 40],
  ['0.3.0', 'ed52cd0:assets/demo/quorum-loss', 151],
  ['0.5.0', '10fe98e:assets/demo/stuck-member', 41],
])('a recording of %s is read whole: %s', async (recordedBy, file, ticks) => {
  const bytes = execFileSync('git', ['show', `${file}.jsonl.gz`]);

  const replayed = await replay(readRecording([bytes]));
  const report = await reportOf(readRecording([bytes]));

  expect(replayed).toMatchObject({ recordedBy, ticks, unreadable: 0, gaps: 0 });
  expect(replayed.identical).toBeGreaterThan(0);
  expect(report).toMatchObject({ damagedLines: 0, incident: {} });
  expect(report.actions).not.toEqual([]);
});
