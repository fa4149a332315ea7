/** The requests of the doctor function, and the one that it sends to the command function. */
import * as v from 'valibot';
import { FleetName } from '../api/text-fields.ts';
import type { DataOf } from '../core/model/stored/fields.ts';

export const DoctorRequest = v.strictObject({
  fleet: FleetName,
  /**
   * What started the run. Only a run by a `person` may add a temporary rule to the load balancer's listener. A
   * `dry-run` checks only what a failover needs, and its result is not stored.
   */
  trigger: v.picklist(['person', 'deploy', 'dry-run']),
});
export type DoctorRequest = DataOf<typeof DoctorRequest>;
export type Trigger = DoctorRequest['trigger'] | 'daily';

/**
 * A request from the doctor function to the command function. It names no instance or other target: the command
 * function looks those up in AWS itself, as the target identity rule (I12) requires.
 */
export const ExerciseRequest = v.strictObject({
  fleet: FleetName,
  exercise: v.picklist(['replace', 'verification']),
  /** Whether the verification rule may be created and deleted. */
  changesListener: v.boolean(),
  /** Whether a verification rule that an earlier run or failover left may be deleted. */
  removesLeftover: v.exactOptional(v.literal(true)),
});
export type ExerciseRequest = DataOf<typeof ExerciseRequest>;
