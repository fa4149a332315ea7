import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { describe, expect, it } from 'vitest';
import { caller } from '../../../src/cli/shared/caller.ts';
import { readRecording } from '../../../src/incidents/recording/read.ts';
import { reportOf } from '../../../src/incidents/report/summary.ts';
import { evidenceText } from '../../../tools/sandbox/evidence-file.ts';
import { peakMbIn, warningsIn } from '../../../tools/sandbox/function-logs.ts';
import { createJsonRedactor } from '../../../tools/sandbox/redact.ts';

describe('the evidence file', () => {
  it('gives the report of its recording, without an account, an address or a user', async () => {
    const original = gunzipSync(readFileSync('assets/demo/stuck-member.jsonl.gz'));
    const lines = [`paused by ${caller()}`, 'User: arn:aws:iam::123456789012:user/ann from 203.0.113.7'];
    const recording = original.toString().trimEnd().split('\n');

    const text = evidenceText('api', { excerpts: [{ source: 'output', lines }], recording });

    expect(text).not.toMatch(/123456789012|user\/ann|\b\d+\.\d+\.\d+\.\d+\b/);
    expect(text).toContain('{"type":"sandbox","source":"output","text":"paused by USER"}\n');
    const [before, after] = await Promise.all(
      [original, Buffer.from(text)].map(async (bytes) => await reportOf(readRecording([bytes]))),
    );
    const unnumbered = (summary: unknown): string => JSON.stringify(summary).replaceAll(/ADDRESS-\d+/g, 'ADDRESS');
    expect(before?.summary.causes).not.toEqual([]);
    expect(unnumbered(after?.summary)).toBe(unnumbered(createJsonRedactor()(before?.summary)));
  });

  it('escapes what a terminal would obey or hide, in excerpts and in the recording', () => {
    const hostile = 'BOOT FAILED \u001b[2J \u009b2J \u007f \u202eavaJ on\u2028\u200b';
    const recording = [JSON.stringify({ [hostile]: hostile }), hostile];

    const text = evidenceText('api', { excerpts: [{ source: 'warnings', lines: [hostile] }], recording });

    expect(text).toMatch(/^[ -~\n]+$/);
    const [, ...lines] = text.trimEnd().split('\n');
    expect(lines.map((line): unknown => JSON.parse(line))).toEqual([
      { type: 'sandbox', source: 'warnings', text: hostile },
      { [hostile]: hostile },
      hostile,
    ]);
  });

  it('tells addresses apart, also as keys, and changes no number', () => {
    const value = { '10.0.0.1': ['10.0.0.2:5701', '10.0.0.1'], bytes: 123_456_789_012 };

    expect(createJsonRedactor()(value)).toEqual({ 'ADDRESS-1': ['ADDRESS-2:5701', 'ADDRESS-1'], bytes: value.bytes });
  });
});

describe("a function's log", () => {
  const reportWith = (status: string, maxMemoryUsedMB: number): string =>
    JSON.stringify({ type: 'platform.report', record: { status, metrics: { maxMemoryUsedMB } } });
  const routine = ['{"level":"INFO"}', '{"type":"platform.start","record":{}}', reportWith('success', 150)];
  const warnings = ['{"level":"WARN"}', 'FATAL ERROR: Reached heap limit', reportWith('error', 256)];
  const eventsOf = (messages: readonly string[]) => messages.map((message) => ({ atMs: 0, message }));

  it('keeps warnings, crashes and failed invocations', () => {
    expect(warningsIn(eventsOf([...routine, ...warnings]))).toEqual(
      warnings.map((message) => `1970-01-01T00:00:00.000Z ${message}`),
    );
  });

  it('has a peak only once an invocation has ended', () => {
    const logs = [routine.slice(0, 2), routine, [...warnings, ...routine]];

    expect(logs.map(eventsOf).map(peakMbIn)).toEqual([null, 150, 256]);
  });
});
