/** What the checks of one run share. */

import { readingOf } from '../aws/sdk/call.ts';
import type { FleetParts } from '../aws/sdk/clients.ts';
import { forManualRetry } from '../aws/sdk/failure.ts';
import type { DeployConfig } from '../config/deploy-field.ts';
import type { DoctorSettings } from '../config/doctor-settings.ts';
import type { Fleet } from '../config/fleet.ts';
import type { Deps, Row } from '../controller/ports.ts';
import type { GroupColor } from '../core/model/observed/identity.ts';
import type { Instance, Inventory } from '../core/model/observed/inventory.ts';
import type { GroupSetup } from './aws/group-setup.ts';
import type { FleetNetwork } from './aws/security-groups.ts';
import { type Check, notChecked } from './report.ts';
import type { ExerciseRequest, Trigger } from './request.ts';

/** A deployed fleet, with the adapters that reach it. */
export interface DeployedFleet extends FleetParts {
  readonly deps: Deps;
}

export interface Doctor extends DeployedFleet {
  readonly own: DoctorSettings;
  /** `deploy` of the deployed fleets file. */
  readonly deployment: DeployConfig;
  /** Runs an exercise in the command function, so that it uses a role that acts in an emergency. @throws QuorateError */
  readonly exercise: (request: ExerciseRequest, signal: AbortSignal) => Promise<readonly Check[]>;
}

export interface CheckContext extends Doctor {
  readonly trigger: Trigger;
  readonly row: Row;
  readonly side: GroupColor;
  /** The fleet with the active group's Auto Scaling group and cluster name. */
  readonly active: Fleet;
  readonly inventory: Inventory;
  /** The active group's instances that are in service. */
  readonly members: readonly Instance[];
  readonly group: GroupSetup;
  /** Read on first use, because only the fixes need it. Never rejects; `null`: it cannot be read. */
  readonly network: () => Promise<FleetNetwork | null>;
  readonly signal: AbortSignal;
}

export const membersOf = ({ instances }: Inventory): readonly Instance[] =>
  instances.filter(({ lifecycle, ec2State }) => lifecycle === 'InService' && ec2State === 'running');

/** A check whose read has failed. */
export const unread = (id: string, error: string): Check => ({
  ...notChecked(id, forManualRetry(error)),
  isTransient: true,
});

/** An AWS call that fails costs only the check that made it, which is then reported as not checked. */
export const attempt = async (id: string, checks: Promise<readonly Check[]>): Promise<readonly Check[]> => {
  const result = await readingOf(checks);
  return result.ok ? result.value : [unread(id, result.error)];
};

/** Runs independent checks at the same time. Each key is the id under which an error is reported. */
export const attemptAll = async (
  checks: Readonly<Record<string, Promise<readonly Check[]>>>,
): Promise<readonly Check[]> => {
  const results = Object.entries(checks).map(async ([id, each]) => await attempt(id, each));
  return (await Promise.all(results)).flat();
};

export const count = (number: number, noun: string): string => `${number} ${noun}${number === 1 ? '' : 's'}`;
