/**
 * Tests when the safety rules allow an eviction that loses no data, such as that of an unresponsive member that its
 * peers have already dropped.
 */
import { describe, expect, it } from 'vitest';
import { PROFILES } from '../../../../src/core/policy.ts';
import { PARTLY_STALLED, play, STALLED, type Story } from '../../../support/core/cluster.ts';

const FAILING = { answer: 'outOfMemory', partition: 17, detail: 'Metaspace' } as const;

const drains = (fromS: number) => (s: number, n: number) => (n === 3 && s >= fromS ? { lifecycle: 'Terminating' } : {});

describe('a silent member that its peers drop after 10 s', () => {
  const nodes = { 3: { 1: 'hung', 10: 'dropped', 21: 'island' } } as const;

  it.each<[string, Partial<Story>, string]>([
    ['in service', {}, '11 kill 3'],
    ['while Auto Scaling drains it', { instance: drains(8) }, '11 kill 3'],
    ['with a tolerance of 30 s', { policy: PROFILES.careful }, '16 kill 3'],
  ])('is killed before it can merge stale data: %s', (_, more, kill) => {
    expect(play({ nodes, untilS: 20, ...more }).kills).toEqual([kill]);
  });

  it('is killed without a recheck while a peer stalls, because the peers would split meanwhile', () => {
    const stalling = { ...nodes, 2: { 10: PARTLY_STALLED } };
    expect(play({ nodes: stalling, awaitsRechecks: true, untilS: 20 }).kills).toEqual(['11 kill 3']);
  });

  it('waits for its recheck if backups were never confirmed in sync', () => {
    const storyResult = play({ nodes, backups: () => null, awaitsRechecks: true, untilS: 20 });
    expect(storyResult.kills).toEqual([]);
    expect(storyResult.reasons).toContain('asked again with a longer deadline');
  });

  it.each<[string, Partial<Story>, string]>([
    ['its service is stopping', { host: () => 'running age=9999 stopping' }, 'is stopping'],
    [
      'another member was lost',
      { size: 5, nodes: { ...nodes, 2: { 9: 'down' } }, backups: (s) => s < 1 },
      'i-2 has failed or left',
    ],
    [
      'another member was dropped with it',
      { size: 5, nodes: { ...nodes, 2: { 1: 'hung', 10: 'down' } } },
      'at the same time',
    ],
    [
      'another member is missing, and backups are unknown',
      { size: 5, nodes: { ...nodes, 2: { 9: 'down' } }, backups: () => null },
      'another member is missing',
    ],
  ])('is only deregistered, and that is reported, when %s', (_, more, why) => {
    const { acts, blocks, reasons } = play({ nodes, untilS: 20, ...more });
    expect(acts.filter((each) => each.endsWith(' 3'))).toEqual(['11 deregister 3']);
    expect(blocks).toContain('I13 i-3');
    expect(reasons).toContain(why);
  });

  const mutedFor = (observers: readonly string[]) => (s: number, observer: string) =>
    s >= 10 && observers.includes(observer) ? STALLED : 'healthy';

  it("is killed although one prober's connection to a peer goes unanswered", () => {
    expect(play({ nodes: { ...nodes, 2: mutedFor(['probe-b']) }, untilS: 20 }).kills).toEqual(['11 kill 3']);
  });

  it.each([[[2]], [[1, 2]]])('is killed although it stalls its former peers %j', (peers) => {
    const stalled = Object.fromEntries(peers.map((n) => [n, { 10: PARTLY_STALLED }]));
    expect(play({ nodes: { ...nodes, ...stalled }, untilS: 20 }).kills).toEqual(['11 kill 3']);
  });

  it('is killed once a peer that has missed probes since the drop has confirmed its list', () => {
    const missed = { 10: 'hung', 13: 'healthy' } as const;
    expect(play({ nodes: { ...nodes, 2: missed }, untilS: 20 }).kills).toEqual(['14 kill 3']);
  });

  it.each<[string, Partial<Story>]>([
    ['does not answer', { nodes: { ...nodes, 2: { 10: 'hung' } } }],
    ['stalled at about the same time', { nodes: { ...nodes, 2: { 4: PARTLY_STALLED } } }],
    ['is past its tolerance', { nodes: { ...nodes, 2: { 7: STALLED } }, paused: [0, 14] }],
    ['answers wrongly', { nodes: { ...nodes, 2: { 10: FAILING } } }],
  ])('is not killed while a peer that quorum needs %s', (_, more) => {
    expect(play({ nodes, untilS: 20, ...more }).kills).toEqual([]);
  });

  it('is not killed on one lucky answer of a peer that has been failing', () => {
    const lucky = (s: number, observer: string) => (s < 7 || (s === 12 && observer === 'probe-a') ? 'healthy' : 'hung');
    expect(play({ nodes: { ...nodes, 2: lucky }, untilS: 13 }).kills).toEqual([]);
  });

  it('is killed in a fleet of two, where its peer cannot be asked about it any more', () => {
    expect(play({ size: 2, nodes: { 2: nodes[3] }, untilS: 20 }).kills).toEqual(['11 kill 2']);
  });

  it('is killed when the third member was stopped, and backups are in sync without it', () => {
    const { kills } = play({
      nodes: { 2: { 1: 'down' }, 3: { 41: 'hung', 50: 'dropped', 61: 'island' } },
      host: (_, n) => (n === 2 ? 'inactive' : 'running'),
      untilS: 60,
    });
    expect(kills).toEqual(['51 kill 3']);
  });

  it('stays deregistered as an island when the others miss one probe', () => {
    const missed = { 23: 'hung', 24: 'healthy' } as const;
    const { acts } = play({
      nodes: { ...nodes, 1: missed, 2: missed },
      host: () => 'running age=9999 stopping',
      untilS: 26,
    });
    expect(acts).toEqual(['11 deregister 3']);
  });

  it('is not killed while the others do not list each other', () => {
    expect(play({ nodes: { ...nodes, 2: { 10: 'island' } }, untilS: 20 }).kills).toEqual([]);
  });

  it('gets no requests when it wakes, until it has rejoined', () => {
    const woken = { 3: { 1: 'hung', 10: 'dropped', 21: 'island', 24: 'healthy' } } as const;
    const { acts } = play({ nodes: woken, host: () => 'running age=9999 stopping', untilS: 30 });
    expect(acts).toEqual(['11 deregister 3', '25 register 3']);
  });

  it('is not killed when the others have no quorum', () => {
    const { kills, reasons } = play({ nodes: { ...nodes, 2: nodes[3] }, untilS: 20 });
    expect(kills).toEqual([]);
    expect(reasons).toContain('no quorum');
  });

  it('is evicted after its grace when the doubt remains', () => {
    const story = {
      nodes: { 3: { 1: 'hung', 10: 'dropped' } },
      host: () => 'running age=9999 stopping',
      policy: { startupGraceMs: 40_000 },
      untilS: 45,
    } as const;
    expect(play(story).kills).toEqual(['41 kill 3']);
  });

  it.each<[string, Partial<Story>]>([
    ['Quorate is paused', { paused: [0, 99] }],
    ['it is kept', { instance: () => ({ kept: { reason: 'a heap dump', untilMs: null } }) }],
    ['another process has taken its place', { nodes: { 3: { 1: 'down', 3: 'dropped' } } }],
  ])('is left alone when %s', (_, more) => {
    expect(play({ nodes, untilS: 20, ...more }).kills).toEqual([]);
  });
});

it('a member that stalls while scale-in drains it is evicted as any other', () => {
  expect(play({ nodes: { 3: { 10: STALLED } }, instance: drains(1), untilS: 20 }).kills).toEqual(['15 kill 3']);
});

it('a restarted member of two that has not joined yet is no loss of quorum', () => {
  const nodes = { 2: { 1: 'down', 6: 'island', 9: 'healthy' } } as const;
  const { steps } = play({ size: 2, nodes, host: () => 'starting', untilS: 12 });
  const impacts = steps.flatMap(({ state }) => state.summary?.impacts ?? []);
  expect(impacts.map(({ kind }) => kind)).not.toContain('quorum');
});

describe('the rule for fleets of two', () => {
  const stopped = {
    nodes: { 2: { 1: 'down' }, 3: { 40: 'hung' } },
    host: (_: number, n: number) => (n === 2 ? 'inactive' : 'running'),
    untilS: 60,
  } as const;

  it('applies when one of three was stopped and backups are in sync without it', () => {
    expect(play(stopped).acts).toEqual(['6 deregister 2', '50 deregister 3', '50 kill 3', '53 replace 3']);
  });

  it('does not while they are not', () => {
    expect(play({ ...stopped, backups: (s) => s < 1 }).kills).toEqual([]);
  });

  it('applies while a third instance boots', () => {
    expect(play({ size: 2, nodes: { 2: { 10: 'hung' }, 3: { 1: 'down' } }, untilS: 25 }).kills).toEqual(['20 kill 2']);
  });
});
