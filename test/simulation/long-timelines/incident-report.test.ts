/**
 * Tests the conclusions that an incident report draws from a recording. Text that comes from the decision code is not
 * asserted.
 */
import { beforeAll, describe, expect, it } from 'vitest';
import { EVIDENCE_MARK, parseEvidence } from '../../../src/incidents/recording/evidence.ts';
import { readRecording } from '../../../src/incidents/recording/read.ts';
import { renderMarkdown } from '../../../src/incidents/report/markdown.ts';
import type { IncidentReport } from '../../../src/incidents/report/model.ts';
import { reportOf } from '../../../src/incidents/report/summary.ts';
import { clockTime, offset } from '../../../src/incidents/report/units.ts';
import {
  BLOCKED,
  EVICTION,
  FAILOVER,
  linesIn,
  packed,
  type Recorded,
  record,
  withHostileText,
} from '../../support/recorded.ts';

const reportFrom = async (bytes: Uint8Array): Promise<IncidentReport> => await reportOf(readRecording([bytes]));

let eviction: Recorded;

beforeAll(async () => {
  eviction = await record(EVICTION);
});

/**
 * The cause that the report gives for the eviction if the host had printed `summary` and the member had `condition`.
 */
const causeWith = async (summary: string, condition = 'Zombie') => {
  const evidence = parseEvidence(`${EVIDENCE_MARK}\n${summary}`);
  const lines = linesIn(eviction.bytes).map((line) => (line.type === 'evidence' ? { ...line, evidence } : line));
  const edited = JSON.stringify(lines).replaceAll('"Zombie"', `"${condition}"`);
  return (await reportFrom(packed(JSON.parse(edited) as object[]))).summary.causes[0];
};

const IDLE = `stack 3 WAITING
at jdk.internal.misc.Unsafe.park(Native Method)
at com.hazelcast.internal.util.concurrent.MPSCQueue.take(MPSCQueue.java:153)`;
const STUCK = `stack 1 WAITING
at jdk.internal.misc.Unsafe.park(Native Method)
at com.shop.Cart.process(Cart.java:12)`;
const FULL_METASPACE = 'sun.gc.metaspace.capacity 67043328\nMaxMetaspaceSize 67108864';
const FULL_HEAP = 'sun.gc.generation.1.space.0.used 99000000\nsun.gc.generation.1.space.0.maxCapacity 100000000';

describe('the summary', () => {
  it('of a rehearsal says so in its title', async () => {
    const edited = JSON.stringify(linesIn(eviction.bytes)).replaceAll('"fate":', '"isRehearsal":true,"fate":');
    const { summary } = await reportFrom(packed(JSON.parse(edited) as object[]));
    expect(summary.title).toBe('A member hung in a rehearsal; Quorate evicted it');
  });

  it('of an eviction names the cause with its evidence, and what to change', async () => {
    const { summary, events } = await reportFrom(eviction.bytes);
    expect(summary).toMatchObject({
      title: 'A member ran out of Metaspace; Quorate evicted it',
      status: 'recovered',
      caveats: [],
      causes: [{ kind: 'metaspace', instanceIds: ['i-3'] }],
    });
    expect(summary.causes[0]?.evidence[0]).toBe('Metaspace 63 of 64 MB, 41 full collections');
    expect(summary.changes.join()).toContain('ExitOnOutOfMemoryError');
    expect(events.filter(({ type }) => type === 'action').map(({ name }) => name)).toEqual(
      eviction.acts.map(({ act }) => act.kind),
    );
  });

  it('does not say that nothing was changed if shadow mode ended during the incident', async () => {
    const lines = linesIn(eviction.bytes);
    const header = JSON.stringify(lines.find(({ type }) => type === 'header'));
    const inShadow = JSON.parse(header.replace('"mode":"act"', '"mode":"shadow"')) as object;
    const { summary } = await reportFrom(packed([inShadow, ...lines]));

    expect(header).toContain('"mode":"act"');
    expect(JSON.stringify(summary)).not.toContain('shadow');
  });

  it('gives the same times as the events', async () => {
    const { summary, events } = await reportFrom(eviction.bytes);
    const atMs = (name: string): number => events.find((each) => each.name === name)!.atMs;
    const shown = (name: string): string => `${clockTime(atMs(name))} (${offset(atMs(name), summary.startedAtMs)})`;

    expect(atMs('start')).toBe(summary.startedAtMs);
    expect(atMs('Zombie')).toBeGreaterThan(summary.startedAtMs);
    expect(summary.happened[0]).toContain(`became Zombie at ${shown('Zombie')}`);
    expect(summary.happened[0]).toContain(
      `quarantined it at ${shown('quarantine')}, and then evicted it at ${shown('kill')}`,
    );
    expect(summary.figures.at(-1)?.value).toBe(offset(atMs('recovered'), atMs('start')).slice(1));
    expect(summary.failures[0]!.recoveredAtMs! - atMs('start')).toBe(summary.durationMs);
  });

  it('names the account and the region only where the recording has them', async () => {
    const withoutScope = await reportFrom(eviction.bytes);
    const { fromMs, toMs } = withoutScope;
    const scope = { type: 'scope', fromMs, toMs, account: '123456789012', region: 'eu-west-1' };
    const withScope = await reportFrom(packed([...linesIn(eviction.bytes), scope]));

    expect(renderMarkdown(withoutScope)).toContain('| Fleet | Start |');
    expect(renderMarkdown(withScope)).toContain('| api | 123456789012 | eu-west-1 |');
  });

  it('of a failover has lanes for both groups', async () => {
    const { summary, members } = await reportFrom((await record(FAILOVER)).bytes);
    expect(summary.title).toBe('The cluster lost its quorum; Quorate failed over to the standby group');
    expect(new Set(members.map(({ group }) => group))).toEqual(new Set(['blue', 'green']));
  });

  it('of a blocked eviction names the rule, and no cause', async () => {
    const { summary } = await reportFrom((await record(BLOCKED)).bytes);
    expect(summary).toMatchObject({ status: 'unresolved', durationMs: null });
    expect(summary.causes).toMatchObject([{ kind: 'unknown' }]);
    expect(summary.happened.join()).toMatch(/Blocked by [a-z -]+ \(I\d+\): /);
  });

  it('of shadow mode states what act mode would have done', async () => {
    const { bytes } = await record({ ...EVICTION, policy: { mode: 'shadow' } });
    const { summary } = await reportFrom(bytes);
    expect(summary.happened.join()).toContain('In act mode Quorate would have evicted it at');
  });

  it.each([
    ['a stopped process', `process.state T\n${FULL_HEAP}`, 'process-stopped'],
    ['a full heap', `${FULL_HEAP}\nsun.gc.collector.1.invocations 90`, 'heap'],
    ['a full heap that was never collected', FULL_HEAP, 'unknown'],
    [
      'a nearly full Metaspace that caused no collection',
      `${FULL_METASPACE}\nsun.gc.collector.1.invocations 9\nsun.gc.lastCause Allocation Failure`,
      'unknown',
    ],
    ['a busy partition thread of a member that was not stuck', STUCK, 'unknown'],
    ['a deadlock', `deadlocks 1\n${STUCK}`, 'stuck-threads'],
  ])('draws the right conclusion from %s', async (_, summary, kind) => {
    expect(await causeWith(summary)).toMatchObject({ kind });
  });

  it('names the frame of a stuck thread, not that of the idle ones or of the JDK', async () => {
    expect(await causeWith(`deadlocks 0\n${IDLE}\n${STUCK}`, 'Stuck')).toMatchObject({
      frame: 'com.shop.Cart.process(Cart.java:12)',
      evidence: ['1 of 4 partition threads WAITING in the same frame'],
    });
    expect(await causeWith(`deadlocks 0\n${IDLE}`, 'Stuck')).not.toHaveProperty('frame');
  });
});

describe('an incomplete recording', () => {
  it('shows missing ticks as a gap that no lane covers', async () => {
    const lines = linesIn(eviction.bytes);
    const during = lines.findIndex((line) => line.type === 'tick' && line.atMs > eviction.state!.incident!.sinceMs);
    const { gaps, members, summary } = await reportFrom(packed(lines.toSpliced(during + 2, 4)));
    expect(gaps).toMatchObject([{ reason: 'not recorded' }]);
    const withinMs = gaps[0]!.fromMs + 1;
    const statuses = members.flatMap((member) => member.statuses);
    expect(statuses.filter(({ fromMs, toMs }) => fromMs <= withinMs && withinMs < toMs)).toEqual([]);
    expect(summary.caveats.join()).toContain('1 gap');
  });

  it('has no caveat for a gap before the incident', async () => {
    const { gaps, summary } = await reportFrom(packed(linesIn(eviction.bytes).toSpliced(3, 4)));
    expect(gaps[0]!.toMs).toBeLessThan(summary.startedAtMs);
    expect(summary.caveats).toEqual([]);
  });

  it('still yields a report when it is truncated', async () => {
    const whole = packed(linesIn(eviction.bytes));
    const { moments, summary } = await reportFrom(whole.subarray(0, whole.length / 2));
    expect(moments.length).toBeGreaterThan(10);
    expect(moments.length).toBeLessThan(eviction.reports.length);
    expect(summary.caveats.join()).toContain('truncated');
  });

  it('loses only the segment that is corrupt', async () => {
    const segments = [...eviction.segments.values()].map((bytes) => Buffer.from(bytes));
    segments.at(-2)!.fill(0xff, 10);
    const { moments, damagedLines } = await reportOf(readRecording(segments));
    expect(damagedLines).toBe(1);
    expect(moments.at(-1)?.fromMs).toBe(eviction.reports.at(-1)?.atMs);
  });
});

it('escapes untrusted text in Markdown', async () => {
  const markdown = renderMarkdown(await reportFrom(withHostileText(eviction.bytes)));
  expect(markdown).toContain('\\</script\\>\\<img');
  expect(markdown).not.toMatch(/(?<!\\)[<`]|(?<!\\)\[link|http:\/\/|^# heading/m);
  const rows = markdown.split('## Timeline\n\n')[1]!.split('\n\n')[0]!.split('\n');
  expect(new Set(rows.map((row) => row.split(/(?<!\\)\|/).length))).toEqual(new Set([6]));
});
