/** What the checks of one run share. */

import { readingOf } from '../aws/sdk/call.ts';
import type { FleetParts } from '../aws/sdk/clients.ts';
import { describesDenial, forManualRetry } from '../aws/sdk/failure.ts';
import type { DeployConfig } from '../config/deploy-field.ts';
import type { DoctorSettings } from '../config/doctor-settings.ts';
import type { Fleet } from '../config/fleet.ts';
import type { Deps, Row } from '../controller/ports.ts';
import type { GroupColor } from '../core/model/observed/identity.ts';
import type { Instance, Inventory } from '../core/model/observed/inventory.ts';
import type { HostFacts } from './audit/facts.ts';
import type { GroupSetup } from './aws/group-setup.ts';
import type { FleetNetwork } from './aws/security-groups.ts';
import { type Check, notChecked } from './report.ts';
import type { ExerciseRequest, Trigger } from './request.ts';

/** A deployed fleet, with the adapters that reach it. */
export interface DeployedFleet extends FleetParts {
  readonly deps: Deps;
}

/** The members' settings that decide whether several of them can leave together. */
export interface MemberSettings {
  /** The configured count. `null`: unknown. */
  readonly backups: number | null;
  /** The members place backups by zone, or may do so. */
  readonly isZoneAware: boolean;
  /** Every member is known to hand its data over when it stops. */
  readonly isGraceful: boolean;
  /** The hosts whose stop timeout is too short for their member's graceful shutdown. */
  readonly cutShort: readonly HostFacts[];
}

export interface Doctor extends DeployedFleet {
  /** This run's reading of the hosts. Absent or `null`: they were not read. */
  readonly memberSettings?: Promise<MemberSettings | null>;
  readonly own: DoctorSettings;
  /** The `deploy` section of the fleets file, as it was deployed. */
  readonly deployment: DeployConfig;
  /**
   * Runs an exercise (a check that makes real AWS calls) in the command Lambda function, so that it tests an IAM role
   * that also acts in a real incident.
   * @throws QuorateError
   */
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
  /**
   * Reads the security groups on first use, because they are needed only to suggest fixes. Never rejects, and resolves
   * to `null` if they cannot be read.
   */
  readonly network: () => Promise<FleetNetwork | null>;
  readonly signal: AbortSignal;
}

export const membersOf = ({ instances }: Inventory): readonly Instance[] =>
  instances.filter(({ lifecycle, ec2State }) => lifecycle === 'InService' && ec2State === 'running');

/** Builds the result of a check that could not run because an AWS read failed. A denial is not transient. */
export const unread = (id: string, error: string): Check => ({
  ...notChecked(id, forManualRetry(error)),
  ...(!describesDenial(error) && { isTransient: true }),
});

/** Runs a check. If one of its AWS calls fails, only this check is reported as not checked, and the others continue. */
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
