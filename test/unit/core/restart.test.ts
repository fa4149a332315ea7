/** Tests when a restart that is under way starts the member's service. */
import { describe, expect, it } from 'vitest';
import { withRestart } from '../../../src/core/model/restarts.ts';
import type { State } from '../../../src/core/model/state.ts';
import type { ProbeResponses } from '../../../src/prober/evaluate/responses.ts';
import * as w from '../../support/core/observations.ts';

const { T0 } = w;
const policy = { ...w.EVICTIONS_ONLY, restart: true } as const;

/** The process of member 3 has ended, and its start is due. */
const START_IS_DUE = withRestart(w.quorate(), {
  instanceId: w.idOf(3),
  address: w.addressOf(3),
  fence: 1,
  cause: 'crashed',
  phase: 'start',
  orderId: null,
  startedAtMs: T0,
  phaseSinceMs: T0,
  commandId: null,
});

/** Plays 20 seconds in which members 1 and 2 give these responses. */
const playPeers = (peer: ProbeResponses, fromMs: number, state: State): readonly w.Decision[] =>
  w.play([{ fromMs, scene: { sights: { 1: peer, 2: peer, 3: w.killed } } }], fromMs + 19_000, { policy, state });

const actionKindsOf = (steps: readonly w.Decision[]): readonly string[] =>
  steps.flatMap(({ plan }) => w.actionKindsOf(plan));

describe('a member whose start is due', () => {
  it('is started while its peers are healthy', () => {
    expect(actionKindsOf(playPeers(w.works(1, 2), T0 + 1_000, START_IS_DUE))).toContain('start');
  });

  it('is not started until its hung peers recover, because it would form a second cluster', () => {
    const hung = playPeers(w.hung, T0 + 1_000, START_IS_DUE);
    const recovered = playPeers(w.works(1, 2), T0 + 21_000, hung.at(-1)!.state);

    expect(actionKindsOf(hung)).not.toContain('start');
    expect(actionKindsOf(recovered)).toContain('start');
  });
});
