/**
 * Tests when the safety rules allow an eviction that loses no data, such as that of an unresponsive member that its
 * peers have already dropped.
 */
import { describe, expect, it } from 'vitest';
import { PROFILES } from '../../../../src/core/policy.ts';
import { decide, PARTLY_STALLED, STALLED, type Timeline } from '../../../support/core/timeline.ts';

const FAILING = { answer: 'outOfMemory', partition: 17, detail: 'Metaspace' } as const;

const drains = (fromS: number) => (s: number, n: number) => (n === 3 && s >= fromS ? { lifecycle: 'Terminating' } : {});

describe('a silent member that its peers drop after 10 s', () => {
  const nodes = { 3: { 1: 'hung', 10: 'dropped', 21: 'island' } } as const;

  it.each<[string, Partial<Timeline>, string]>([
    ['in service', {}, '11 kill i-3'],
    ['while Auto Scaling drains it', { instance: drains(8) }, '11 kill i-3'],
    ['with a tolerance of 30 s', { policy: PROFILES.careful }, '16 kill i-3'],
  ])('is killed before it can merge stale data: %s', (_, more, kill) => {
    expect(decide({ nodes, untilS: 20, ...more }).kill).toBe(kill);
  });

  it('is killed without a recheck while a peer stalls, because the peers would split meanwhile', () => {
    const stalling = { ...nodes, 2: { 10: PARTLY_STALLED } };
    expect(decide({ nodes: stalling, awaitsRechecks: true, untilS: 20 }).kill).toBe('11 kill i-3');
  });

  it('waits for its recheck if backups were never confirmed in sync', () => {
    const { kill, reasons } = decide({ nodes, backups: () => null, awaitsRechecks: true, untilS: 20 });
    expect(kill).toBeNull();
    expect(reasons).toContain('asked again with a longer deadline');
  });

  it.each<[string, Partial<Timeline>, string]>([
    [
      'another member was lost',
      { size: 5, nodes: { ...nodes, 2: { 9: 'down' } }, backups: (s) => s < 1 },
      'it left the cluster while another member had failed',
    ],
    [
      'another member was dropped with it',
      { size: 5, nodes: { ...nodes, 2: { 1: 'hung', 10: 'down' } } },
      'it left the cluster while another member had failed',
    ],
    [
      'another member is missing, and backups are unknown',
      { size: 5, nodes: { ...nodes, 2: { 9: 'down' } }, backups: () => null },
      'another member is missing',
    ],
  ])('is only deregistered, and that is reported, when %s', (_, more, why) => {
    const { acts, blocks, reasons } = decide({ nodes, untilS: 20, ...more });
    expect(acts.filter((each) => each.endsWith('i-3'))).toEqual(['11 deregister i-3']);
    expect(blocks).toContain('I13 i-3');
    expect(reasons).toContain(why);
  });

  const mutedFor = (observers: readonly string[]) => (s: number, observer: string) =>
    s >= 10 && observers.includes(observer) ? STALLED : 'healthy';

  it("is killed although one prober's connection to a peer goes unanswered", () => {
    expect(decide({ nodes: { ...nodes, 2: mutedFor(['probe-b']) }, untilS: 20 }).kill).toBe('11 kill i-3');
  });

  it.each([[[2]], [[1, 2]]])('is killed although it stalls its former peers %j', (peers) => {
    const stalled = Object.fromEntries(peers.map((n) => [n, { 10: PARTLY_STALLED }]));
    expect(decide({ nodes: { ...nodes, ...stalled }, untilS: 20 }).kill).toBe('11 kill i-3');
  });

  it('is killed once a peer that has missed probes since the drop has confirmed its list', () => {
    const missed = { 10: 'hung', 13: 'healthy' } as const;
    expect(decide({ nodes: { ...nodes, 2: missed }, untilS: 20 }).kill).toBe('14 kill i-3');
  });

  it.each<[string, Partial<Timeline>]>([
    ['does not answer', { nodes: { ...nodes, 2: { 10: 'hung' } } }],
    ['stalled at about the same time', { nodes: { ...nodes, 2: { 4: PARTLY_STALLED } } }],
    ['is past its tolerance', { nodes: { ...nodes, 2: { 7: STALLED } }, pausedUntilS: 14 }],
    ['answers wrongly', { nodes: { ...nodes, 2: { 10: FAILING } } }],
  ])('is not killed while a peer that quorum needs %s', (_, more) => {
    expect(decide({ nodes, untilS: 20, ...more }).kill).toBeNull();
  });

  it('is not killed on one lucky answer of a peer that has been failing', () => {
    const lucky = (s: number, observer: string) => (s < 7 || (s === 12 && observer === 'probe-a') ? 'healthy' : 'hung');
    expect(decide({ nodes: { ...nodes, 2: lucky }, untilS: 13 }).kill).toBeNull();
  });

  it('is killed in a fleet of two, where its peer cannot be asked about it any more', () => {
    expect(decide({ size: 2, nodes: { 2: nodes[3] }, untilS: 20 }).kill).toBe('11 kill i-2');
  });

  it('is not killed while the others do not list each other', () => {
    expect(decide({ nodes: { ...nodes, 2: { 10: 'island' } }, untilS: 20 }).kill).toBeNull();
  });

  it('is not killed when the others have no quorum', () => {
    const { kill, reasons } = decide({ nodes: { ...nodes, 2: nodes[3] }, untilS: 20 });
    expect(kill).toBeNull();
    expect(reasons).toContain('i-3 is silent and may hold the only copy');
  });

  it.each<[string, Partial<Timeline>]>([
    ['Quorate is paused', { pausedUntilS: 99 }],
    ['it is kept', { instance: () => ({ kept: { reason: 'a heap dump', untilMs: null } }) }],
    ['another process has taken its place', { nodes: { 3: { 1: 'down', 3: 'dropped' } } }],
  ])('is left alone when %s', (_, more) => {
    expect(decide({ nodes, untilS: 20, ...more }).kill).toBeNull();
  });
});

it('a member that stalls while scale-in drains it is evicted as any other', () => {
  expect(decide({ nodes: { 3: { 10: STALLED } }, instance: drains(1), untilS: 20 }).kill).toBe('15 kill i-3');
});

it('a restarted member of two that has not joined yet is no loss of quorum', () => {
  const nodes = { 2: { 1: 'down', 6: 'island', 9: 'healthy' } } as const;
  const { steps } = decide({ size: 2, nodes, untilS: 12 });
  const impacts = steps.flatMap(({ state }) => state.summary?.impacts ?? []);
  expect(impacts.map(({ kind }) => kind)).not.toContain('quorum');
});

it('the rule for fleets of two applies while a third instance boots', () => {
  expect(decide({ size: 2, nodes: { 2: { 10: 'hung' }, 3: { 1: 'down' } }, untilS: 25 }).kill).toBe('20 kill i-2');
});
