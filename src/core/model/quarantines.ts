/** Helpers for the state's list of quarantines. */
import type { Fallible } from './observed/fallible.ts';
import { type InstanceId, isSame } from './observed/identity.ts';
import { type Instance, type Inventory, isInForeignStandby } from './observed/inventory.ts';
import type { State } from './state.ts';
import type { Quarantine } from './stored/quarantine.ts';

type Quarantines = Pick<State, 'quarantines'>;

export const quarantinesOf = ({ quarantines = [] }: Quarantines): readonly Quarantine[] => quarantines;

export const quarantineOf = (state: Quarantines, instanceId: InstanceId): Quarantine | undefined =>
  state.quarantines?.find(isSame({ instanceId }));

export const withQuarantines = (state: State, quarantines: readonly Quarantine[]): State => {
  const { quarantines: _, ...others } = state;
  return quarantines.length === 0 ? others : { ...others, quarantines };
};

export const withQuarantine = (state: State, record: Quarantine): State =>
  withQuarantines(state, [...quarantinesOf(state).filter((each) => !isSame(record)(each)), record]);

export const inPhase = (record: Quarantine, phase: Quarantine['phase'], nowMs: number): Quarantine => {
  const { sentAtMs: _, failure: __, ...others } = record;
  return { ...others, phase, phaseSinceMs: nowMs, commandId: null };
};

/** Whether the quarantine only waits for a person, which can take days. */
export const awaitsDecision = ({ phase, needsDecision }: Quarantine): boolean =>
  needsDecision === true && (phase === 'held' || phase === 'asked');

/**
 * Takes the quarantined instances that are in Standby out of the group. Their successors have taken their place, so
 * they are neither probed nor diagnosed.
 */
export const withoutQuarantined = (inventory: Fallible<Inventory>, state: Quarantines): Fallible<Inventory> => {
  if (!inventory.ok || state.quarantines === undefined) return inventory;
  const isSetAside = (instance: Instance): boolean => {
    const record = quarantineOf(state, instance.instanceId);
    if (record?.isSetAside === true) return instance.lifecycle !== 'InService';
    return record !== undefined && record.phase !== 'asked' && isInForeignStandby(instance);
  };
  const { instances } = inventory.value;
  const quarantined = instances.filter(isSetAside);
  return quarantined.length === 0
    ? inventory
    : {
        ok: true,
        value: { ...inventory.value, instances: instances.filter((each) => !isSetAside(each)), quarantined },
      };
};
