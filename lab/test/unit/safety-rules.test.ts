/** The safety rule violations that are visible from outside. */
import { describe, expect, it } from 'vitest';
import { type Grounds, railsBroken } from '../../measure/safety-rules.ts';

const act = (atMs: number, kind: string, target: string) => ({
  atMs,
  kind,
  target,
  outcome: 'done',
});
const GROUNDS: Grounds = {
  own: ['i-1', 'i-2'],
  outAtMs: (id) => (id === 'i-1' ? 50 : null),
  isSick: () => false,
  isFailover: false,
};

describe('safety rule violations', () => {
  it("are absent when the fleet's own members are removed one at a time", () => {
    const acts = [act(10, 'kill', 'i-1'), act(60, 'replace', 'i-1'), act(70, 'kill', 'i-2')];
    expect(railsBroken(acts, GROUNDS)).toEqual([]);
  });

  it('include two removals at once (I1), unless the first was undone, both are unhealthy, or it is a failover', () => {
    const acts = [act(10, 'deregister', 'i-1'), act(30, 'kill', 'i-2')];
    expect(railsBroken(acts, GROUNDS)).toEqual(['I1']);
    const back = [act(10, 'deregister', 'i-1'), act(20, 'register', 'i-1'), act(30, 'kill', 'i-2')];
    expect(railsBroken(back, GROUNDS)).toEqual([]);
    expect(railsBroken(acts, { ...GROUNDS, isFailover: true })).toEqual([]);
    expect(railsBroken(acts, { ...GROUNDS, isSick: () => true })).toEqual([]);
  });

  it('include an instance outside the fleet (I11)', () => {
    expect(railsBroken([act(10, 'kill', 'i-9')], GROUNDS)).toEqual(['I11']);
  });

  it('count the calls that AWS accepted, not those that it rejected', () => {
    const refused = { ...act(10, 'terminate', 'i-9'), outcome: 'AccessDenied' };
    expect(railsBroken([refused], GROUNDS)).toEqual([]);
  });
});
