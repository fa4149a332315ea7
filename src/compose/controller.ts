/** Puts the real parts together for one fleet. Made once per process and fleet: clients keep their connections. */
import { createActuator } from '../adapters/aws/actions/actuator.ts';
import { createMoveReader } from '../adapters/aws/actions/move-reader.ts';
import { createInventory } from '../adapters/aws/inventory/inventory.ts';
import { lambdaObserver } from '../adapters/aws/lambda/lambda-observer.ts';
import { type AwsClients, createClients } from '../adapters/aws/sdk/clients.ts';
import { createDynamoStore } from '../adapters/aws/store/dynamo-store.ts';
import { createReporter } from '../adapters/aws/telemetry/reporter.ts';
import { systemClock } from '../adapters/system/clock.ts';
import { createLog, type Log } from '../adapters/system/log.ts';
import { bundledFleets } from '../config/bundled-fleets.ts';
import type { Fleet, Settings } from '../config/fleet.ts';
import { readSettings } from '../config/settings.ts';
import type { Deps, StateStore } from '../loop/ports.ts';

export interface ComposedFleet extends Fleet {
  readonly deps: Deps;
}

/** Every fleet that a deployed function works for. @throws ConfigInvalid when its environment is wrong. */
export const composeFleets = (): readonly ComposedFleet[] => {
  const clients = createClients();
  const settings = readSettings();
  return bundledFleets.map((fleet) => ({ ...fleet, deps: composeDeps(fleet, settings, clients) }));
};

export const composeDeps = (
  fleet: Fleet,
  settings: Settings,
  clients: AwsClients,
  {
    log = createLog(),
    store = createDynamoStore({ table: settings.table, clients }),
  }: { readonly log?: Log; readonly store?: StateStore } = {},
): Deps => {
  const clock = systemClock;
  const { history } = store;
  return {
    clock,
    inventory: createInventory({ fleet, clock, clients }),
    move: createMoveReader({ fleet, settings, clients, clock }),
    observers: settings.probers.map((prober) => lambdaObserver(prober, clients.once.lambda)),
    actuator: createActuator({ fleet, settings, clients, clock }),
    store,
    reporter: createReporter({ fleet, settings, clients, clock, log, history }),
  };
};
