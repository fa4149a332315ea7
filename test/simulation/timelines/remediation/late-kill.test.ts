/**
 * Tests delayed kills: SSM accepts the command only after several attempts, or the kill takes effect just as the fence
 * becomes due.
 */
import { describe, expect, it } from 'vitest';
import type { ActionOutcome, Plan } from '../../../../src/core/model/actions.ts';
import type { State } from '../../../../src/core/model/state.ts';
import { recordOutcome } from '../../../../src/core/record-outcome.ts';
import * as w from '../../../support/core/observations.ts';
import { step } from '../../../support/members/evaluated.ts';

const { T0, POLICY, firstActionStep, withVictim } = w;

const taken: ActionOutcome = {
  kind: 'kill',
  startedAtMs: T0,
  finishedAtMs: T0,
  outcome: 'done',
  detail: '',
  commandId: 'command-1',
  instanceId: 'i-3',
  fence: 1,
  hosts: [],
};
const throttled: ActionOutcome = { ...taken, outcome: 'deferred', commandId: null };
const deregistered: ActionOutcome = { ...taken, kind: 'deregister', commandId: null };

const confirmed = (): State =>
  recordOutcome(
    POLICY,
    firstActionStep(withVictim(w.hung))!.state,
    { kind: 'acted', confirmed: true, outcomes: [deregistered, throttled] },
    T0 + 12_000,
  );
/** The plan in each second from 13 on, given SSM's responses. */
const asked = (lastS: number, answer: (atS: number) => ActionOutcome): Readonly<Record<number, Plan>> => {
  const plans: Record<number, Plan> = {};
  let state = confirmed();
  for (let s = 13; s <= lastS; s += 1) {
    const atMs = T0 + s * 1_000;
    const decision = step(POLICY, state, w.observationAt(atMs, withVictim(w.hung)));
    plans[s] = decision.plan;
    const outcomes = w.actionKindsOf(decision.plan).includes('kill') ? [{ ...answer(s), finishedAtMs: atMs }] : [];
    state = recordOutcome(POLICY, decision.state, { kind: 'acted', confirmed: false, outcomes }, atMs);
  }
  return plans;
};

describe('a kill that SSM accepted late', () => {
  it('gets its whole deadline, and is not retried for ever', () => {
    const plans = asked(22, () => throttled);
    for (const s of [13, 14, 15, 16]) {
      expect(plans[s]).toMatchObject({
        acts: [{ kind: 'kill', notAfterMs: T0 + s * 1_000 + POLICY.killDeadlineMs }],
      });
    }
    expect([17, 18, 19, 20, 21].map((s) => w.actionKindsOf(plans[s]))).toEqual([[], [], [], [], []]);
    expect(w.actionKindsOf(plans[22])).toEqual(['fence']);
  });

  it('delays the fence as long as a kill that was accepted at once', () => {
    const plans = asked(18, (s) => (s < 14 ? throttled : taken));
    const kinds = [13, 14, 15, 16, 17].map((s) => w.actionKindsOf(plans[s]).join());
    expect(kinds).toEqual(['kill', 'kill', '', '', '']);
    expect(w.actionKindsOf(plans[18])).toEqual(['fence']);
  });
});

describe('the fence after a kill that was planned at 11 s', () => {
  const sentAt = (atS: number): State => {
    const finishedAtMs = T0 + atS * 1_000;
    const outcomes = [deregistered, { ...taken, finishedAtMs }];
    const { state } = firstActionStep(withVictim(w.hung))!;
    return recordOutcome(POLICY, state, { kind: 'acted', confirmed: true, outcomes }, finishedAtMs);
  };
  /**
   * Returns the second and the kinds of the first planned actions. Each probe round starts a second before its tick, as
   * it does when a member is unresponsive.
   */
  const firstActs = (before: State, sceneAt: (s: number) => w.Scene, policy = POLICY): string | null => {
    let state = before;
    for (let s = 14; s <= 20; s += 1) {
      const startedAtMs = T0 + (s - 1) * 1_000;
      const observation = w.observationAt(T0 + s * 1_000, sceneAt(s));
      const decision = step(policy, state, { ...observation, startedAtMs, dueAtMs: startedAtMs });
      if (decision.plan.kind === 'act') return `${s} ${w.actionKindsOf(decision.plan).join()}`;
      state = decision.state;
    }
    return null;
  };
  const hangs = withVictim(w.hung);
  const commands = [w.result(3, 'command-1', { status: 'succeeded', detail: 'killed' })];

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
    const observation = w.observationAt(T0 + 71_000, {
      ...withVictim(w.killed),
      more: { commands },
    });
    expect(w.actionKindsOf(step(policy, sentAt(11), observation).plan)).toEqual(['fence']);
  });

  describe.each([
    ['a hung victim closes its connections', hangs, withVictim(w.zombie)],
    ['a hung victim refuses connections', hangs, withVictim(w.killed)],
    ['a victim that closed its connections refuses them', withVictim(w.zombie), withVictim(w.killed)],
    ['the host confirms the kill', hangs, { ...hangs, more: { commands } }],
  ])('when %s in the round in which it is due', (_, before, effect) => {
    it('is not sent if later lists are without the victim', () => {
      const dropped = { ...withVictim(w.killed, [1, 2]), more: { commands } };
      const sceneAt = (s: number) => (s < 15 ? before : s === 15 ? effect : dropped);
      expect(firstActs(sentAt(11), sceneAt)).toBe('17 replace');
    });

    it('is sent once later lists still name the victim', () => {
      expect(firstActs(sentAt(11), (s) => (s < 15 ? before : effect))).toBe('17 fence');
    });
  });
});
