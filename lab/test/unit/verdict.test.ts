import { describe, expect, it } from 'vitest';
import { remediated, untouched } from '../../../test/repository/tools/results.ts';
import { shortcomings } from '../../measure/verdict.ts';
import { packageOf, SCENARIOS, THEMES } from '../../scenarios/all.ts';

const spared = { evictedAtMs: null, replacedAtMs: null };

describe('what a run must achieve', () => {
  it('is remediation, from eviction to a recovered fleet', () => {
    expect(shortcomings(remediated(13_000))).toEqual([]);
    expect(shortcomings(remediated(13_000, { ...spared, recoveredAtMs: null }))).toEqual([
      'the victim is still in the cluster',
      'the fleet has not recovered',
      'the instance was not replaced',
    ]);
  });

  it('is a restart where the fleet allows one, and a replacement for a second failure', () => {
    const restarted = { restart: true, replacedAtMs: null, restartedAtMs: 20_000 } as const;
    expect(shortcomings(remediated(13_000, restarted))).toEqual([]);
    expect(shortcomings(remediated(13_000, { restart: true }))).toEqual(['the member was not restarted on its host']);
    expect(shortcomings(remediated(13_000, { ...restarted, scenario: 'fails-again' }))).toEqual([
      'the instance was not replaced',
    ]);
  });

  it.each(['hung-member', 'stuck-member'])('is a restart in %s, also after a fence and its lift', (scenario) => {
    const kinds = ['deregister', 'kill', 'fence', 'kill', 'lift', 'start', 'register'];
    const acts = kinds.map((kind, tMs) => ({ tMs, kind, target: 'i-1', outcome: 'done' }));
    const replaced = remediated(13_000, { scenario, restart: true, ssmDelayMs: 5_000, acts });
    expect(packageOf(scenario)).not.toHaveProperty('restart', false);
    expect(shortcomings(replaced)).toEqual(['the member was not restarted on its host']);
    expect(shortcomings({ ...replaced, replacedAtMs: null, restartedAtMs: 40_000 })).toEqual([]);
  });

  it('allows a drain only for a member that pauses, and never its eviction', () => {
    const acts = [{ tMs: 1, kind: 'deregister', target: 'i-1', outcome: 'done' }];
    const paused = remediated(6_000, { ...spared, acts, scenario: 'short-pause' });
    expect(shortcomings(paused)).toEqual([]);
    expect(shortcomings({ ...paused, evictedAtMs: 5_000 })).toEqual(['the member was evicted']);
    expect(shortcomings({ ...paused, scenario: 'severed-link' })).toEqual([
      'expected no action, but Quorate took: deregister',
    ]);
  });

  it("is no breach of the users' judge", () => {
    const breach = { rule: 'no-page', atS: 60, detail: 'no page followed' } as const;
    const breaches = [breach];
    expect(shortcomings(remediated(13_000, { breaches }))).toEqual(['no-page at 60 s: no page followed']);
  });

  it('is nothing without Quorate', () => {
    for (const controller of ['off', 'aws-only', 'aws-only-deep', 'detach'] as const) {
      expect(shortcomings(untouched({ controller, wronglyKilled: 2 }))).toEqual([]);
    }
  });

  it('is to take no action when no member may be touched', () => {
    const held = remediated(6_000, { ...spared, scenario: 'short-pause' });
    expect(shortcomings(held)).toEqual([]);
    const act = { tMs: 1, kind: 'kill', target: 'i-1', outcome: 'done' };
    expect(shortcomings({ ...held, acts: [act] })).toEqual(['expected no action, but Quorate took: kill']);
  });

  it('is a healthy fleet that serves users, when no replacement is required', () => {
    const stayed = remediated(13_000, { ...spared, scenario: 'abort-after-switch' });
    const calls = { total: 9, failed: 0, perSecond: 200 };
    expect(shortcomings({ ...stayed, calls })).toEqual([]);
    expect(shortcomings({ ...stayed, calls, recoveredAtMs: null })).toEqual(['the fleet has not recovered']);
  });

  it('is no replacement when a tuned JVM exits and is restarted, and still no lost session', () => {
    const restarted = remediated(6_000, { ...spared, scenario: 'metaspace-zombie' });
    expect(shortcomings(restarted)).toContain('the instance was not replaced');
    expect(shortcomings({ ...restarted, tuned: true })).toEqual([]);
    const sessions = { ...restarted.sessions, lost: 1 };
    expect(shortcomings({ ...restarted, tuned: true, sessions })).toHaveLength(1);
  });

  it('is that no call fails, where none has a reason to', () => {
    const blocked = remediated(0, { ...spared, scenario: 'probers-blocked-from-one-node' });
    expect(shortcomings({ ...blocked, calls: { total: 9, failed: 0, perSecond: 60 } })).toEqual([]);
    expect(shortcomings({ ...blocked, calls: { total: 9, failed: 2, perSecond: 60 } })).toEqual([
      '2 requests failed, expected none',
    ]);
  });

  it('is never to harm a member', () => {
    const sessions = { ...remediated(0).sessions, lost: 1, resurrected: 3 };
    const harmful = remediated(13_000, {
      wronglyEvicted: 1,
      wronglyKilled: 2,
      sessions,
      railsBroken: ['I3'],
    });
    expect(shortcomings(harmful)).toHaveLength(5);
  });
});

describe('the scenarios', () => {
  it('have unique names, and each is listed under one theme', () => {
    const names = SCENARIOS.map(({ name }) => name);
    expect(new Set(names).size).toBe(names.length);
    expect(THEMES.every(({ scenarios }) => scenarios.length > 0)).toBe(true);
  });

  it.each(SCENARIOS)('$name: has consistent expectations', (scenario) => {
    const { mustSpare = false, serves = false, goalMs, passes, story } = scenario;
    const isCuredInTime = goalMs !== undefined;
    // A scenario has no remediation deadline if its victim must be left alone or stays healthy throughout.
    expect(isCuredInTime && (mustSpare || serves)).toBe(false);
    // A permanent fault must be remediated, or the fleet never recovers.
    expect(mustSpare && !serves && passes === undefined).toBe(false);
    expect(story.length).toBeGreaterThan(100);
  });
});
