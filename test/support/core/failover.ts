import { type Failover, toForwardPhase } from '../../../src/core/model/stored/failover.ts';
import { T0 } from './observations.ts';

/** Builds an automatic failover of three members from blue to green that is about to verify the new group. */
export const failoverTo = (change: Partial<Failover> = {}): Failover =>
  toForwardPhase(
    {
      fence: 1,
      undoes: null,
      path: 'move',
      because: '',
      expected: '',
      begunBy: 'loss',
      isPlanned: false,
      orderId: null,
      from: 'blue',
      to: 'green',
      size: 3,
      startedAtMs: T0,
      phaseSinceMs: T0,
      changed: [],
      courier: null,
      isolatedAtMs: 0,
      ...change,
    },
    'verify',
  );
