/** Slow members are not treated as dead: long calls, hot keys and overload cause no eviction. */
import { describe, expect, it } from 'vitest';
import { PROFILES } from '../../../../src/core/policy.ts';
import { crossing, firstActionStep, round, works } from '../../../support/core/observations.ts';
import { decide, type Look, PARTLY_STALLED, STALLED, type Timeline, takes } from '../../../support/core/timeline.ts';

const ACT = { failover: 'act', confirmMs: 10_000 } as const;
const slowOnes = ({ last }: ReturnType<typeof decide>) =>
  last.nodes.filter(({ slow }) => slow !== undefined).map(({ instanceId }) => instanceId);

/** A member whose reads take 3 s each, so that two probe rounds out of three get no reply. */
const crawls =
  (shiftOfB: number, fastestMs = 3_000) =>
  (s: number, observer: string): Look => {
    if (s < 1) return 'healthy';
    return (s + (observer === 'probe-b' ? shiftOfB : 0)) % 3 === 0 ? takes(3_000, fastestMs) : STALLED;
  };

describe('some partitions that stall while others answer', () => {
  it('are tolerated for a call of 12 s', () => {
    expect(decide({ nodes: { 3: { 1: PARTLY_STALLED, 13: 'healthy' } }, untilS: 40 }).acts).toEqual([]);
  });

  it.each([
    [{}, '31 kill i-3'],
    [PROFILES.eager, '16 kill i-3'],
    [{ partialStallToleranceMs: 45_000 }, '46 kill i-3'],
  ])('have a tolerance of their own: %o', (policy, kill) => {
    expect(decide({ nodes: { 3: { 1: PARTLY_STALLED } }, policy, untilS: 50 }).kill).toBe(kill);
  });

  it('have the short tolerance once all of them stall', () => {
    expect(decide({ nodes: { 3: { 1: PARTLY_STALLED, 10: STALLED } }, untilS: 20 }).kill).toBe('15 kill i-3');
  });
});

describe('late replies', () => {
  it('of a hot key are reported after 30 s, with a command that would be accepted', () => {
    const nodes = { 3: { 1: takes(340, 2), 140: 'healthy' } } as const;
    const told = decide({ nodes, policy: ACT, untilS: 131 });
    expect([told.acts, slowOnes(told), told.last.state.summary?.accepted?.replace]).toEqual([[], ['i-3'], ['i-3']]);
    expect([slowOnes(decide({ nodes, untilS: 25 })), slowOnes(decide({ nodes, untilS: 155 }))]).toEqual([[], []]);
  });

  it('of one member do not hold up the eviction of another', () => {
    expect(decide({ nodes: { 3: crawls(0, 2), 2: { 20: 'hung' } }, untilS: 35 }).kill).toBe('30 kill i-2');
  });

  it('are no cut link, although peer checks time out too', () => {
    const sights = {
      1: works(1, 2, 3),
      2: works(1, 2, 3),
      3: { ...works(1, 2, 3), canary: takes(900) },
    };
    const crossings = [crossing(1, 3, 'silent'), crossing(2, 3, 'silent')];
    const rounds = ['probe-a', 'probe-b'].map((name) => ({ ...round(name, sights), crossings }));
    expect(firstActionStep({ sights, more: { rounds } })).toBeUndefined();
  });

  it.each([0, 1])('of all members cost none, with the probers %i s apart', (shift) => {
    const all = crawls(shift);
    const told = decide({ nodes: { 1: all, 2: all, 3: all }, policy: ACT, untilS: 150 });
    expect([told.acts, slowOnes(told)]).toEqual([[], ['i-1', 'i-2', 'i-3']]);
  });

  it.each<[string, Timeline['nodes'][number]]>([
    ['in each round', { 3: takes(2_500) }],
    ['now and then', crawls(0)],
    ['to one prober after the other', crawls(1)],
  ])('of over 2 s on all partitions of one member alone, %s, stop it after 60 s and a drain', (_, course) => {
    expect(decide({ nodes: { 3: course }, untilS: 70 }).acts).toContainEqual(
      expect.stringMatching(/^6[6-9] stop i-3$/),
    );
  });

  it.each<[string, Omit<Timeline, 'untilS'>]>([
    ['one partition answers in time', { nodes: { 3: crawls(0, 5) } }],
    ['they take under 2 s', { nodes: { 3: { 1: takes(1_900) } } }],
    ['a peer is late too', { nodes: { 3: { 1: takes(2_500) }, 2: { 1: takes(900) } } }],
    ['the gate spares the member', { nodes: { 3: { 1: takes(2_500) } }, backups: () => false }],
  ])('evict nothing when %s', (_, timeline) => {
    expect(decide({ ...timeline, untilS: 90 }).acts.filter((act) => /stop|kill/.test(act))).toEqual([]);
  });
});
