/** What an incident records about a split-brain, and about a member's restart. */
import { expect, it } from 'vitest';
import type { State } from '../../../../src/core/model/state.ts';
import * as w from '../../../support/core/observations.ts';
import { decide, type Look } from '../../../support/core/timeline.ts';

const { T0 } = w;

it('a silent member that comes back in a split-brain makes the loss unknown, unlike one that rejoins', () => {
  const incidentWith = (look: Look) =>
    decide({ nodes: { 2: { 15: 'dropped' }, 3: { 1: 'dropped', 15: look } }, policy: { fleetKillsMax: 0 }, untilS: 25 })
      .last.state.incident;
  const [split, rejoined] = [incidentWith('island'), incidentWith('healthy')];

  expect(split).toMatchObject({
    cluster: 'Split',
    loss: { extent: 'unknown', detail: expect.stringContaining('may not have been merged') },
  });
  expect(rejoined).toBeDefined();
  expect(rejoined?.loss).toBeUndefined();
});

it('a restart from before the failure is not recorded as its remediation', () => {
  const policy = { ...w.POLICY, mode: 'shadow', restart: true } as const;
  const failing = w.play([{ fromMs: T0 + 1_000, scene: w.withVictim(w.hung) }], T0 + 15_000, {
    state: w.quorate(),
    policy,
  });
  const membersWithRestartAt = (startedAtMs: number) => {
    const target = { instanceId: 'i-3', address: w.addressOf(3), fence: 1, orderId: null, commandId: null };
    const restart = { ...target, cause: 'killed', startedAtMs, phase: 'rejoined', phaseSinceMs: startedAtMs + 3_000 };
    const state: State = { ...failing.at(-1)!.state, restarts: [restart] };
    const { members = [] } = w.stepAt(state, T0 + 16_000, w.HEALTHY_THREE, policy).state.incident ?? {};
    return members.map((each) => [each.instanceId, each.restart]);
  };

  expect(membersWithRestartAt(T0 - 1_800_000)).toEqual([['i-3', undefined]]);
  expect(membersWithRestartAt(T0 + 12_000)).toEqual([['i-3', 'rejoined']]);
});
