import type { SafetyBlock } from '../model/actions.ts';
import type { Pause } from '../model/observed/commands.ts';
import type { InstanceId } from '../model/observed/identity.ts';
import type { State } from '../model/state.ts';

/** A notification. views/message.ts produces its text. */
export interface Message {
  /**
   * An incident has begun, needs an operator (`person`), still needs one (`reminder`), or is over. `advice` is a
   * reminder that belongs to no incident.
   */
  readonly moment: 'begun' | 'person' | 'reminder' | 'over' | 'advice';
  /**
   * `lost`: quorum is lost; `held`: a safety rule blocks an action; `short`: a member is missing and no replacement
   * arrives; `memory`: a member will run out of memory; `release`: most members will; `left`: requests fail, and
   * remediation is left to Auto Scaling; `discovery`: a new member has formed a cluster of its own;
   * `idle`: a healthy member gets no traffic; `unread`: a read that Quorate waits for keeps failing;
   * `down`: a member stays down beyond its grace; `crashes`: a crash loop; `grace`: new instances outlast the startup grace.
   * The topics from `member` to `slow` are kinds of impact (core/alerting/impact.ts);
   * `paused`, `retained`, `suspended` and `silences` are reminders (reminders.ts).
   */
  readonly topic:
    | 'lost'
    | 'held'
    | 'failover'
    | 'eviction'
    | 'restart'
    | 'replacement'
    | 'users'
    | 'short'
    | 'memory'
    | 'release'
    | 'left'
    | 'member'
    | 'errors'
    | 'blind'
    | 'unrouted'
    | 'network'
    | 'backups'
    | 'launch'
    | 'slow'
    | 'departure'
    | 'refresh'
    | 'discovery'
    | 'idle'
    | 'unread'
    | 'down'
    | 'crashes'
    | 'grace'
    | 'sessions'
    | 'rollback'
    | 'paused'
    | 'retained'
    | 'suspended'
    | 'silences'
    | 'deployment'
    | 'over';
  /** When the incident began. This also identifies the incident. */
  readonly sinceMs: number;
  readonly victims: readonly InstanceId[];
  /** The blocks that make an operator necessary. */
  readonly holds: readonly SafetyBlock[];
  readonly state: State;
  /** The state including what `act` mode would have begun. In `act` mode it equals `state`. */
  readonly planned: State;
  readonly pause: Pause | null;
  /** Set when the message needs an operator but is not sent as a page, because the outage has already paged. */
  readonly isFollowUp?: true;
}
