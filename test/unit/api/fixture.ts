/** A fleet for queries and commands, on a virtual clock. */

import { handleCommand } from '../../../src/api/command.ts';
import { answerQuery } from '../../../src/api/query.ts';
import { INITIAL_STATE, type OperatorCommandRecord, type State } from '../../../src/core/model/state.ts';
import type { GroupState } from '../../../src/core/model/stored/group.ts';
import { HEALTHY_THREE, POLICY, quorate, type Scene, T0, withActiveGroup } from '../../support/core/observations.ts';
import { FakeFleet } from '../../support/fakes/fleet.ts';
import { VirtualClock } from '../../support/fakes/virtual-clock.ts';

export const setUp = (scene: Scene = HEALTHY_THREE, policy = POLICY) => {
  const clock = new VirtualClock(T0 + 1_000);
  const fleet = new FakeFleet(clock, scene);
  const fleets = [{ name: 'api', policy, sessions: null, deps: fleet.deps() }];
  /**
   * Stores the row that a running controller would have written: the fleet is healthy as of T0, and the lease is held.
   */
  const watched = (state: Partial<State> = {}, side: Partial<GroupState> = {}): void =>
    fleet.store.put('api', {
      state: { ...withActiveGroup(quorate(), side), ...state },
      lease: { holder: 'schedule-7', untilMs: T0 + 3_600_000 },
    });
  /** Stores the controller's decision after `afterMs`. */
  const decides = async (record: OperatorCommandRecord, afterMs: number): Promise<void> => {
    await clock.sleep(afterMs);
    const state = fleet.store.row('api').state ?? INITIAL_STATE;
    fleet.store.put('api', { state: { ...state, orders: [...state.orders, record] } });
  };
  const order = async (event: unknown, id = 'command-1') =>
    await handleCommand(event, fleets, { id, untilMs: clock.nowMs() + 25_000 });
  return {
    clock,
    fleet,
    fleets,
    watched,
    decides,
    order,
    command: async (event: unknown) => await clock.run(order(event)),
    ask: async (event: unknown) => await clock.run(answerQuery(event, fleets)),
  };
};

export const EVICT = {
  kind: 'evict',
  fleet: 'api',
  instanceId: 'i-3',
  reason: 'disk is full',
  by: 'ops@desk',
  requestId: 'request-1',
} as const;

export const recordOf = (status: OperatorCommandRecord['status'], detail: string): OperatorCommandRecord => ({
  id: 'request-1',
  kind: 'evict',
  instanceId: 'i-3',
  by: 'ops@desk',
  status,
  detail,
  atMs: T0 + 2_000,
});
