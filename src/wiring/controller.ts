/**
 * Wires up the controller's production dependencies. Created once per process and fleet, so that clients keep their
 * connections.
 */
import { createActuator } from '../aws/actions/actuator.ts';
import { createCliWriter } from '../aws/actions/cli-writer.ts';
import { createFailoverReader } from '../aws/actions/failover-reader.ts';
import { createInventory } from '../aws/inventory/inventory.ts';
import { createReplicationChecker } from '../aws/lambda/check-replication.ts';
import { lambdaProber } from '../aws/lambda/lambda-prober.ts';
import { createOutputReader } from '../aws/recording/command-output.ts';
import { createSegmentWriter } from '../aws/recording/segment-writer.ts';
import { withToken } from '../aws/routing/with-token.ts';
import { type AwsClients, createClients, type FleetParts } from '../aws/sdk/clients.ts';
import { createDynamoStore } from '../aws/store/dynamo-store.ts';
import { createBalancerMetrics } from '../aws/telemetry/balancer-metrics.ts';
import { createReporter } from '../aws/telemetry/reporter.ts';
import { bundledFleets } from '../config/bundled-fleets.ts';
import { withChecksAlias } from '../config/checks-alias.ts';
import type { Fleet, RuntimeSettings } from '../config/fleet.ts';
import { readSettings } from '../config/settings.ts';
import type { Clock, Deps, Recorder, StateStore } from '../controller/ports.ts';
import { isLowCost, readsBalancerMetrics } from '../deploy/cost/cost.ts';
import { createRecorder, type RecorderParts } from '../incidents/recording/recorder.ts';
import { systemClock } from '../system/clock.ts';
import { createLog, type Log } from '../system/log.ts';

export interface ComposedFleet extends Fleet, FleetParts {
  readonly deps: Deps;
}

/** Every fleet that a deployed function works for. @throws ConfigInvalid when its environment is wrong. */
export const composeFleets = (): readonly ComposedFleet[] => {
  const clients = createClients();
  const settings = readSettings();
  const checkedCourier = settings.courier === '' ? '' : withChecksAlias(settings.courier);
  return bundledFleets.map((fleet) => ({
    ...fleet,
    fleet,
    settings,
    clients,
    deps: composeDeps(fleet, settings, clients, { checkedCourier }),
  }));
};

interface Overrides {
  readonly log?: Log;
  readonly store?: StateStore;
  readonly clock?: Clock;
  /**
   * The name under which the replication function is invoked for its read-only check. The IAM roles of the query and
   * doctor functions may invoke it only through its `checks` alias.
   */
  readonly checkedCourier?: string;
}

export const composeDeps = (
  fleet: Fleet,
  settings: RuntimeSettings,
  clients: AwsClients,
  {
    log = createLog(),
    store = createDynamoStore({ table: settings.table, clients }),
    clock = systemClock,
    checkedCourier = settings.courier,
  }: Overrides = {},
): Deps => {
  const { history } = store;
  return {
    clock,
    inventory: createInventory({ fleet, clock, clients }),
    move: createFailoverReader({ fleet, settings, clients, clock }),
    observers: settings.probers.map((prober) =>
      withToken(lambdaProber(prober, clients.once.lambda), { fleet, clients }),
    ),
    actuator: createActuator({ fleet, settings, clients, clock }),
    cli: createCliWriter({ fleet, settings, clients }),
    store,
    reporter: createReporter({ fleet, settings, clients, clock, log, history }),
    ...(readsBalancerMetrics(fleet) && {
      balancerMetrics: createBalancerMetrics({ fleet, clock, clients }),
    }),
    ...(fleet.sessions !== null && {
      checkReplication: createReplicationChecker({
        fleet,
        settings: { ...settings, courier: checkedCourier },
        clients,
      }),
    }),
    ...(settings.recordings !== undefined && {
      recorder: composeRecorder(fleet, clients, log, {
        writer: createSegmentWriter(settings.recordings, clients),
        // A low-cost fleet records healthy ticks only if a suspect member or an incident follows them. It ticks once a
        // minute, and storing every tick would add a quarter to its cost.
        calmTicks: isLowCost(fleet) ? 'lead-up' : 'all',
      }),
    }),
  };
};

export const composeRecorder = (
  { name }: Fleet,
  clients: AwsClients,
  log: Log,
  storage: Pick<RecorderParts, 'writer' | 'calmTicks'>,
): Recorder =>
  createRecorder({
    ...storage,
    fleet: name,
    clock: systemClock,
    readOutput: createOutputReader(clients.once.ssm),
    warn: (message) => log.warn(message, { fleet: name }),
  });
