/** Tests that the invariant checks detect violations. The actions are scripted, and no controller runs. */
import { describe, expect, it } from 'vitest';
import type { Action } from '../../../src/core/model/actions.ts';
import { addressOf, idOf, T0 } from '../../support/core/observations.ts';
import { STALL, type Trouble } from '../world/faults.ts';
import { HEALTHY_FLEET } from '../world/fleet.ts';
import { Guarantee } from '../world/guarantee.ts';
import { Truth } from '../world/world.ts';

/** Replaces the numbered members at the given seconds. @returns the names of the broken invariants */
const brokenBy = (troubles: readonly Trouble[], ...replaced: (readonly [number, number])[]) => {
  const truth = new Truth({ ...HEALTHY_FLEET, resyncMs: 12_000, troubles });
  const guarantee = new Guarantee(truth);
  return replaced.flatMap(([n, atS]) => {
    while (truth.nowMs < T0 + atS * 1_000) truth.advance(truth.nowMs + 1_000);
    const target = { instanceId: idOf(n), address: addressOf(n) };
    const act: Action = { kind: 'replace', target, shrink: false };
    const broken = guarantee.check(act);
    truth.perform(act);
    guarantee.note(act);
    return broken.map(({ rule }) => rule);
  });
};

const crash: Trouble = { at: T0 + 10_000, what: 'node', node: 0, fault: { kind: 'kill' } };

describe('last copy', () => {
  it('is broken when a member stalls before the backups of a lost one are made again', () => {
    expect(brokenBy([crash, { ...STALL, at: T0 + 15_000, node: 1 }], [2, 200])).toEqual(['last-copy']);
  });

  it('holds when the backups were made first', () => {
    expect(brokenBy([crash, { ...STALL, at: T0 + 30_000, node: 1 }], [2, 200])).toEqual([]);
  });

  it('covers a silent member that may return', () => {
    const hang: Trouble = { at: T0 + 15_000, what: 'node', node: 1, fault: { kind: 'hang' } };
    expect(brokenBy([crash, hang], [2, 200])).toEqual(['may-return']);
  });

  it('does not cover a member that is out of memory', () => {
    const fault = { kind: 'zombie', goodIn10: 0, isExhausted: true } as const;
    expect(brokenBy([crash, { at: T0 + 15_000, what: 'node', node: 1, fault }], [2, 200])).toEqual([]);
  });
});

describe('one kill', () => {
  it('is broken when the next owner of a poisoned partition is killed', () => {
    const poison: Trouble = { ...STALL, at: T0 + 10_000, on: 'partition' };
    expect(brokenBy([poison], [1, 20], [2, 60])).toEqual(['last-copy', 'one-kill']);
  });

  it('holds when two members stall for causes of their own', () => {
    const stalls = [10_000, 100_000].map((afterMs) => ({ ...STALL, at: T0 + afterMs }));
    expect(brokenBy(stalls, [1, 20], [2, 110])).toEqual([]);
  });
});

describe.each(['reboot', 'restart'] as const)('restart grace after a %s', (how) => {
  const service = { how, downMs: 40_000, bootMs: 400_000 };
  const troubles: Trouble[] = [{ at: T0 + 10_000, what: 'service', nodes: [0], ...service }];

  it('is broken by a termination within the grace', () => {
    expect(brokenBy(troubles, [1, 30])).toEqual(['restart-grace']);
  });

  it('holds after the grace', () => {
    expect(brokenBy(troubles, [1, 320])).toEqual([]);
  });
});
