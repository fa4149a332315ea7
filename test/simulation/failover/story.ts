/** What is unusual about a small world of two sides. */

import type { ReplicationReport } from '../../../src/core/model/observed/failover.ts';
import type { GroupColor } from '../../../src/core/model/observed/identity.ts';

export interface Story {
  /** Session replication reaches no member: each worker reports its failure and ends. */
  readonly courierFails?: boolean;
  /** What session replication reports from its first pass on, instead of a faultless copy. */
  readonly counts?: Partial<ReplicationReport>;
  /** Members at the beginning; default 3. */
  readonly size?: number;
  readonly bootMs?: number;
  /** How many instances AWS has for the other side; more are asked for in vain. */
  readonly capacity?: number;
  /** The other side's members find the old cluster. */
  readonly joinsOld?: boolean;
  /** They never find each other. */
  readonly cannotForm?: boolean;
  /** They never come up. */
  readonly cannotStart?: boolean;
  /** New members of that side close every connection of ours, and serve users. */
  readonly cannotBeRead?: GroupColor;
  /** Groups wait for a lifecycle hook that is never completed, also for the dead. */
  readonly hasHook?: true;
  /** All instances are protected from scale-in: a smaller size takes none out. */
  readonly isProtected?: true;
  /** The first couriers are refused, that many. */
  readonly carriesRefused?: number;
  /** From asking for a courier until it takes its row; default 0. */
  readonly courierColdMs?: number;
  /** What a courier finds that shall restore the vault; default `whole`. */
  readonly vault?: 'whole' | 'absent' | 'unreadable';
  /** No call is answered: through the load balancer, or of the other side's members. */
  readonly isMute?: boolean;
  /** Off one side first, then to the other: users reach neither in between. */
  readonly switchesInTwo?: boolean;
  /** Auto Scaling replaces members that the load balancer finds unhealthy, once they are a minute old. */
  readonly isCheckedByBalancer?: true;
  /** The right to take back Auto Scaling's marks is missing. */
  readonly isMarkingDenied?: true;
  /** Sessions that no courier can read. */
  readonly unreachable?: number;
}
