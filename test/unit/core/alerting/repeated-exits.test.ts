import { describe, expect, it } from 'vitest';
import { withCrashes } from '../../../../src/core/alerting/repeated-exits.ts';
import type { Diagnosed } from '../../../../src/core/model/actions.ts';
import { INITIAL_STATE, type State } from '../../../../src/core/model/state.ts';
import * as w from '../../../support/core/observations.ts';

const HOST = { instanceId: 'i-1', address: '10.0.0.1', askedAtMs: w.T0, commandId: null, isExhausted: false };

const crashesOf = (change: Partial<State>, nowMs = w.T0): State['crashes'] => {
  const diagnosed = { state: { ...INITIAL_STATE, ...change }, observation: w.observationAt(nowMs, { sights: {} }) };
  return withCrashes(diagnosed as Diagnosed, INITIAL_STATE).state.crashes;
};

describe("the day's crashes", () => {
  const exits = [{ instanceId: 'i-1', atMs: w.T0, isConfirmed: true }] as const;

  it.each([
    [{ signal: 9 }, true],
    [{ status: 1 }, true],
    [{ signal: 15 }, false],
    [{ status: 143 }, false],
    [{}, false],
  ])('include an exit with %j: %s', (ending, counts) => {
    const crashes = crashesOf({ exits, asked: [{ ...HOST, lastExit: { atMs: w.T0 - 900, ...ending } }] });
    expect(crashes).toEqual(counts ? [{ instanceId: 'i-1', atMs: w.T0, ...ending }] : undefined);
  });

  it("do not take an earlier exit's signal", () => {
    const asked = [{ ...HOST, lastExit: { atMs: w.T0 - 480_000, signal: 9 } }];
    expect(crashesOf({ exits, asked })).toEqual([{ instanceId: 'i-1', atMs: w.T0 }]);
  });

  it('leave out an exit that no host has confirmed', () => {
    expect(crashesOf({ exits: [{ instanceId: 'i-1', atMs: w.T0 }] })).toBeUndefined();
  });

  it('expire', () => {
    expect(crashesOf({ crashes: [{ instanceId: 'i-1', atMs: w.T0 }] }, w.T0 + 86_400_000)).toBeUndefined();
  });
});
