/** Tests delayed kills: SSM accepts the command only after several attempts, or late. */
import { describe, expect, it } from 'vitest';
import type { State } from '../../../../src/core/model/state.ts';
import * as w from '../../../support/core/observations.ts';
import { settle } from '../../../support/core/settle.ts';
import { FAULTS, failingAction } from '../../stories/faults.ts';
import { FIRST_STEPS } from '../../stories/first-steps.ts';
import { actionsOf, play } from '../../stories/play.ts';
import { at } from '../../world/faults.ts';

const { T0, POLICY, firstActionStep, withVictim } = w;

describe.each(FIRST_STEPS)('a %s that SSM throttles', (first, fleet) => {
  /** The victim's agent takes no commands, so that only the fence can remove the victim. */
  const throttled = async (times: number) => {
    const played = await play(0.6, fleet, [
      { at: at(-20), what: 'agentDown', nodes: [2], lastsMs: Infinity },
      failingAction(first, 'deferred', times),
      FAULTS.hang(3),
    ]);
    const kills = played.acts.flatMap(({ atMs, act }) =>
      act.kind === first && 'notAfterMs' in act ? { ...act, atMs } : [],
    );
    const fence = played.acts.find(({ act }) => act.kind === 'fence')!;
    return { played, kills, fenceAfterMs: fence.atMs - kills.at(-1)!.atMs };
  };

  it('gets a whole deadline with each attempt, and is not retried for ever', async () => {
    const { played, kills } = await throttled(Infinity);
    expect(kills.length).toBeGreaterThan(2);
    for (const { atMs, notAfterMs } of kills) expect(notAfterMs - atMs).toBeGreaterThan(POLICY.killDeadlineMs - 1_000);
    expect(actionsOf(played, first, 'fence').at(-1)).toBe('fence i-3');
  });

  it('delays the fence as long as one that was accepted at once', async () => {
    const { kills, fenceAfterMs } = await throttled(2);
    expect(kills).toHaveLength(3);
    expect(fenceAfterMs).toBeGreaterThanOrEqual(POLICY.fenceAfterMs);
    expect(fenceAfterMs).toBeLessThan(POLICY.killDeadlineMs);
  });
});

describe('the fence after a kill that was planned at 11 s', () => {
  const sentAt = (atS: number): State => settle({ ...firstActionStep(withVictim(w.hung))!, nowMs: T0 + atS * 1_000 });
  /**
   * Returns the second and the kinds of the first planned actions. Each probe round starts a second before its tick, as
   * it does when a member is unresponsive.
   */
  const firstActs = (state: State, sceneAt: (s: number) => w.Scene, policy = POLICY): string => {
    const scenes = [14, 15, 16, 17, 18, 19, 20].map((s) => {
      const { more, ...scene } = sceneAt(s);
      const startedAtMs = T0 + (s - 1) * 1_000;
      return { fromMs: T0 + s * 1_000, scene: { ...scene, more: { ...more, startedAtMs, dueAtMs: startedAtMs } } };
    });
    const first = w.play(scenes, T0 + 20_000, { state, policy }).find(({ plan }) => plan.kind === 'act')!;
    return `${(first.nowMs - T0) / 1_000} ${w.actionKindsOf(first.plan).join()}`;
  };
  const hangs = withVictim(w.hung);
  const commands = [w.result(3, 'kill', { status: 'succeeded', detail: 'killed' })];

  it.each([
    [11, '15 fence'],
    [12, '16 fence'],
    // Here the kill's deadline comes first. The fence is sent at that deadline, because the instance would otherwise be
    // replaced.
    [13.5, '17 fence'],
  ])('counts from SendCommand at %d s', (atS, expected) => {
    expect(firstActs(sentAt(atS), () => hangs)).toBe(expected);
  });

  it('is never sent if fenceAfter is longer than killDeadline', () => {
    expect(firstActs(sentAt(11), () => hangs, { ...POLICY, fenceAfterMs: 30_000 })).toBe('17 replace');
  });

  it('is sent at the next tick of a fleet that ticks once a minute', () => {
    const policy = {
      ...POLICY,
      tickEveryMs: 60_000,
      suspectTickEveryMs: 60_000,
      blindGapMs: 150_000,
    };
    const { plan } = w.stepAt(sentAt(11), T0 + 71_000, { ...withVictim(w.killed), more: { commands } }, policy);
    expect(w.actionKindsOf(plan)).toEqual(['fence']);
  });
});
