/**
 * Tests when session replication to the new group counts as caught up. The report of a dead replicator does not count,
 * and its successor must report first.
 */
import { describe, expect, it } from 'vitest';
import { hasReplicationCaughtUp, withReplicationRequested, withReport } from '../../../src/core/failover/sessions.ts';
import type { ReplicationReport } from '../../../src/core/model/observed/failover.ts';
import * as w from '../../support/core/observations.ts';
import { judged } from '../../support/members/evaluated.ts';
import { stateWith } from '../../support/region/states.ts';

const { T0, POLICY } = w;
const WORD: ReplicationReport = {
  job: 7,
  beat: 9,
  phase: 'level',
  passes: 3,
  lagMs: 20,
  moved: 60,
  expired: 0,
  unreachable: 0,
  conflicts: 0,
  detail: '',
};

const { failover } = stateWith(7);
const seen = (nowMs: number, word: ReplicationReport) => ({
  ...judged(w.quorate(), w.observationAt(nowMs, w.HEALTHY_THREE)),
  move: {
    other: null,
    previews: [],
    routing: { ok: false, error: 'not asked' },
    courier: { ok: true, value: word },
  } as const,
});

describe('the new group has caught up', () => {
  it('when a live replicator reports it, but not on the report of a dead one', () => {
    const heard = withReport(failover!, seen(T0, WORD));
    expect(hasReplicationCaughtUp({ policy: POLICY, observation: seen(T0 + 1_000, WORD) }, heard)).toBe(true);
    expect(hasReplicationCaughtUp({ policy: POLICY, observation: seen(T0 + 20_000, WORD) }, heard)).toBe(false);
  });

  it('only once the successor of a dead replicator has reported it', () => {
    const asked = withReplicationRequested(
      { observation: seen(T0 + 20_000, WORD) },
      withReport(failover!, seen(T0, WORD)),
    );
    const later = seen(T0 + 21_000, WORD);
    expect(hasReplicationCaughtUp({ policy: POLICY, observation: later }, withReport(asked, later))).toBe(false);
    const followed = seen(T0 + 22_000, { ...WORD, beat: 10 });
    expect(hasReplicationCaughtUp({ policy: POLICY, observation: followed }, withReport(asked, followed))).toBe(true);
  });
});
