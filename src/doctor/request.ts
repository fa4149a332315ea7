/** The requests of the doctor function, and the one that it sends to the command function. */
import * as v from 'valibot';
import { FleetName } from '../api/text-fields.ts';
import type { DataOf } from '../core/model/stored/fields.ts';

export const DoctorRequest = v.strictObject({
  fleet: FleetName,
  /** Only a `person` run changes a listener. A `dry-run` checks what a failover needs, and is not stored. */
  trigger: v.picklist(['person', 'deploy', 'dry-run']),
});
export type DoctorRequest = DataOf<typeof DoctorRequest>;
export type Trigger = DoctorRequest['trigger'] | 'daily';

/** The request names no target: the command function reads them from AWS (I12). */
export const ExerciseRequest = v.strictObject({
  fleet: FleetName,
  exercise: v.picklist(['replace', 'verification']),
  /** Whether the verification rule may be created and deleted. */
  changesListener: v.boolean(),
  /** Whether a verification rule that an earlier run or failover left may be deleted. */
  removesLeftover: v.exactOptional(v.literal(true)),
});
export type ExerciseRequest = DataOf<typeof ExerciseRequest>;
