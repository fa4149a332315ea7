/** Options for the simulation of two groups. */

import type { ReplicationReport } from '../../../src/core/model/observed/failover.ts';
import type { GroupColor } from '../../../src/core/model/observed/identity.ts';

export interface Story {
  /** Session replication reaches no member: each worker reports its failure and ends. */
  readonly courierFails?: boolean;
  /**
   * Overrides for the report of session replication, from its first pass on. By default it reports a complete, correct
   * copy.
   */
  readonly counts?: Partial<ReplicationReport>;
  /** The number of members at the start; default 3. */
  readonly size?: number;
  readonly bootMs?: number;
  /** How many instances AWS can launch for the standby group. Further launches fail. */
  readonly capacity?: number;
  /** The standby's members join the old cluster. */
  readonly joinsOld?: boolean;
  /** The standby's members never discover each other. */
  readonly cannotForm?: boolean;
  /** The standby's members never start. */
  readonly cannotStart?: boolean;
  /** New members of this group close every prober connection, but serve users. */
  readonly cannotBeRead?: GroupColor;
  /** A termination lifecycle hook is never completed, so even terminated instances stay listed in their group. */
  readonly hasHook?: true;
  /** All instances are protected from scale-in, so lowering the desired capacity terminates none of them. */
  readonly isProtected?: true;
  /** How many of the first requests to start session replication are refused. */
  readonly carriesRefused?: number;
  /**
   * The replication worker's cold start: the time from the start request until the worker claims its row in the state
   * table; default 0.
   */
  readonly courierColdMs?: number;
  /** The state in which a restore worker finds the snapshot; default `whole`. */
  readonly vault?: 'whole' | 'absent' | 'unreadable';
  /** No verification request is answered, neither through the load balancer nor by the standby's members. */
  readonly isMute?: boolean;
  /** The switch detaches one group and then attaches the other. Neither receives traffic in between. */
  readonly switchesInTwo?: boolean;
  /** Auto Scaling replaces members that the load balancer finds unhealthy, once they are a minute old. */
  readonly isCheckedByBalancer?: true;
  /** The IAM permission to clear Auto Scaling's unhealthy marks is missing. */
  readonly isMarkingDenied?: true;
  /** The number of sessions that session replication cannot read. */
  readonly unreachable?: number;
}
