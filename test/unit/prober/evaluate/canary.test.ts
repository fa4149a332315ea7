/** How canary replies and backup checks become findings for src/core. */
import * as v from 'valibot';
import { describe, expect, it } from 'vitest';
import { type Canary, ProbeResponses } from '../../../../src/prober/evaluate/responses.ts';
import { probeResultsOf } from '../../../../src/prober/evaluate/results.ts';
import { works } from '../../../support/core/observations.ts';

const findingOf = (more: Partial<ProbeResponses>) =>
  probeResultsOf({ 'i-1': { ...works(1, 2, 3), ...more } }, {})['i-1']!;
const replied = (tookMs: number, fastestMs?: number): Canary => ({
  answer: 'ok',
  partition: 17,
  tookMs,
  ...(fastestMs !== undefined && { fastestMs }),
});
const SILENT = { answer: 'silent', partition: 17, forMs: 900 } as const;
const STALLED = {
  says: 'fails',
  evidence: 'stuck',
  cause: 'responds, but partition 17 is stalled',
};

describe('a canary reply', () => {
  it('is healthy however late it is, and reports its latency', () => {
    const finding = findingOf({ canary: replied(12_000, 3) });
    expect(finding.judgement).toEqual({ says: 'works' });
    expect(finding.latency).toEqual({ fastestMs: 3, slowestMs: 12_000 });
    expect(finding.ifStuck).toBeUndefined();
    expect(finding.again).toBeUndefined();
  });

  it('fails the final check only when the fastest reply took over 2 s', () => {
    expect(findingOf({ canary: replied(2_000) }).ifStuck).toBeUndefined();
    expect(findingOf({ canary: replied(2_001) })).toMatchObject({
      judgement: { says: 'works' },
      ifStuck: { says: 'fails', evidence: 'stuck' },
      latency: { fastestMs: 2_001, slowestMs: 2_001 },
    });
  });

  it('is healthy when an older prober compares it with its peers', () => {
    const responses = v.parse(ProbeResponses, { ...works(), canary: { ...replied(240), peersMs: 3 } });
    expect(findingOf({ canary: responses.canary }).judgement).toEqual({ says: 'works' });
  });
});

describe('a silent canary', () => {
  it('is a full stall when no other partition replied', () => {
    const finding = findingOf({ canary: SILENT });
    expect(finding.judgement).toEqual(STALLED);
    expect(finding.again).toBe(17);
    expect(finding.latency).toBeUndefined();
  });

  it('is a partial stall when another partition replied', () => {
    const finding = findingOf({ canary: { ...SILENT, fastestMs: 4 } });
    expect(finding.judgement).toEqual({ ...STALLED, isPartial: true });
    expect(finding.latency).toEqual({ fastestMs: 4, slowestMs: 4 });
  });
});

describe('the backup check', () => {
  it('distinguishes a "no" from a missing response', () => {
    const no = findingOf({ safe: { answer: 'ok', value: false, tookMs: 5 } });
    expect(no.copies).toEqual({ areMade: false, ageMs: 5 });
    const silent = findingOf({ safe: { answer: 'silent', cause: 'answerTimeout', tookMs: 900 } });
    expect(silent.copies).toEqual({ areMade: false, ageMs: 900, isUntold: true });
  });
});
