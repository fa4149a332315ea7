/** Faults, commands and result helpers for the failover tests. */

import type { OperatorCommand } from '../../../src/core/model/observed/commands.ts';
import { type FailoverPhase, reasonToUndo } from '../../../src/core/model/stored/failover.ts';
import { T0 } from '../../support/core/observations.ts';
import type { MemoryStore } from '../../support/fakes/memory-store.ts';
import { drive, type Played, type Script } from './drive.ts';
import type { Member, TwoGroups } from './two-groups.ts';

export const MINUTE_MS = 60_000;
export const FAULT_MS = T0 + 30_000;

/** Makes the last members of the old group hang or die. */
export const strike =
  (count: number, process: Member['process']) =>
  (world: TwoGroups): void => {
    world.at(FAULT_MS, () => {
      for (const member of world.staying('blue').slice(-count)) member.process = process;
    });
  };

export const asks = (world: TwoGroups, store: MemoryStore, kind: OperatorCommand['kind'], id: string = kind): void => {
  const { orders } = store.row('api');
  const about = { id, kind, instanceId: null, by: 'ana', reason: 'a test' } as const;
  store.put('api', { orders: [...orders, { ...about, atMs: world.nowMs }] });
};

/** Runs the callback as soon as the failover is in that phase. */
export const onceIn = (
  phase: FailoverPhase,
  { world, store }: { readonly world: TwoGroups; readonly store: MemoryStore },
  happen: () => void,
): void => {
  const look = (): void => {
    if (store.row('api').state?.failover?.phase === phase) happen();
    else world.at(world.nowMs + 500, look);
  };
  world.at(FAULT_MS, look);
};

/** Schedules a planned switchover. */
export const ordered = (world: TwoGroups, store: MemoryStore): void => {
  world.at(FAULT_MS, () => {
    asks(world, store, 'move');
  });
};

/** Runs the callback as soon as traffic is on the new group. */
export const onceSwitched = (world: TwoGroups, happen: () => void): void => {
  const look = (): void => {
    if (world.balancer.routing.side === 'green') happen();
    else world.at(world.nowMs + 50, look);
  };
  world.at(FAULT_MS, look);
};

/**
 * Plays a failover story. The story ends as soon as the fleet has recovered, because further minutes of a healthy
 * cluster test nothing.
 */
export const play = async (script: Partial<Script>): Promise<Played> =>
  await drive({
    untilMs: T0 + 12 * MINUTE_MS,
    isBrief: true,
    happens: () => undefined,
    ...script,
  });

/** The reasons for all rollbacks. */
export const rollbackReasons = ({ reports }: Played): readonly string[] => [
  ...new Set(reports.flatMap(({ failover }) => (failover && reasonToUndo(failover)) ?? [])),
];
