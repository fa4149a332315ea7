/**
 * Reads and writes the records of the Auto Scaling processes that Quorate has suspended. Each reason for a suspension
 * (its `Owner`) has its own field in the state, where earlier Quorate versions also look for it: `failover.changed`,
 * `retained`, `still` or `refreshHold`.
 */
import type { ActionOutcome } from '../../model/actions.ts';
import type { GroupColor } from '../../model/observed/identity.ts';
import type { State } from '../../model/state.ts';

export type Owner = 'failover' | 'retained' | 'protection' | 'refresh';

export interface Suspension {
  readonly owner: Owner;
  readonly side: GroupColor;
  readonly processes: readonly string[];
  /** When the group's EventBridge schedule will resume the processes; 0 if there is no schedule. */
  readonly untilMs: number;
  /** How many consecutive calls to create the group's EventBridge schedule timed out or were throttled. */
  readonly scheduleMisses?: number;
}

type StoredSuspension = Omit<Suspension, 'owner' | 'untilMs'> & { readonly untilMs?: number };

const read = (owner: Owner, stored: StoredSuspension | null | undefined): readonly Suspension[] => {
  if (stored == null || stored.processes.length === 0) return [];
  const { side, processes, untilMs = 0, scheduleMisses } = stored;
  return [{ owner, side, processes, untilMs, ...(scheduleMisses && { scheduleMisses }) }];
};

export const suspensionsOf = ({ failover, retained, still, refreshHold }: State): readonly Suspension[] => [
  ...(failover?.changed ?? []).flatMap((each) => (each.what === 'processes' ? read('failover', each) : [])),
  ...read('retained', retained),
  ...read('protection', still),
  ...read('refresh', refreshHold),
];

/** Whether the state has the record in which this suspension is stored. */
export const hasPlaceFor = (state: State, { owner, side }: Suspension): boolean => {
  if (owner === 'failover') return state.failover !== null;
  const places = { retained: state.retained, protection: state.still, refresh: state.refreshHold };
  return places[owner]?.side === side;
};

export const withSuspensions = (state: State, suspensions: readonly Suspension[]): State => {
  const { failover, retained, still, refreshHold } = state;
  const of = (wanted: Owner): readonly Omit<Suspension, 'owner'>[] =>
    suspensions.flatMap(({ owner, ...stored }) => (owner === wanted ? [stored] : []));
  return {
    ...state,
    failover: failover && {
      ...failover,
      changed: [
        ...of('failover').map((each) => ({ what: 'processes' as const, ...each })),
        ...failover.changed.filter(({ what }) => what !== 'processes'),
      ],
    },
    ...(retained && { retained: { ...emptied(retained), ...of('retained')[0] } }),
    ...(refreshHold && { refreshHold: { ...emptied(refreshHold), ...of('refresh')[0] } }),
    still: still && { ...emptied(still), ...of('protection')[0] },
  };
};

const emptied = <T extends StoredSuspension>(stored: T): Omit<T, 'scheduleMisses'> => {
  const { scheduleMisses: _, ...record } = stored;
  return { ...record, processes: [] };
};

/** Records whether the schedule that resumes a group's processes still has to be created. */
export const withScheduleOutcome = (
  state: State,
  { kind, side = state.active, needsSchedule }: ActionOutcome,
): State =>
  kind === 'suspend'
    ? withSuspensions(
        state,
        suspensionsOf(state).map((each) => {
          const { scheduleMisses = 0, ...scheduled } = each;
          if (each.side !== side) return each;
          return needsSchedule ? { ...each, scheduleMisses: scheduleMisses + 1 } : scheduled;
        }),
      )
    : state;
