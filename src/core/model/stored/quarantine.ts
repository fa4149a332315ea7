/** The stored record of a quarantine (remediation/quarantine/). */
import * as v from 'valibot';
import { Address, GroupColor, InstanceId } from '../observed/identity.ts';
import { type DataOf, Integer, Ms, OptionalTrue } from './fields.ts';

/**
 * - `asked`: the host has not confirmed the quarantine yet.
 * - `held`: it has, and a person or the measurement decides.
 * - `release`, `merge`, `stop`: the member is resumed, merges, and is stopped gracefully.
 * - `kill`: its data is given up.
 * - `terminate`: its instance is removed.
 * - `lifted`: a person has ended the quarantine on the host.
 */
const QuarantinePhase = v.picklist(['asked', 'held', 'release', 'merge', 'stop', 'kill', 'terminate', 'lifted']);

export const Quarantine = v.looseObject({
  /** The fencing token of all commands about this member. */
  fence: Integer,
  instanceId: InstanceId,
  address: Address,
  side: GroupColor,
  /** The member's diagnosis when the quarantine began. */
  because: v.string(),
  /** What was wrong with a responsive member (safety/remedy.ts). */
  symptom: v.exactOptional(v.string()),
  startedAtMs: Ms,
  /** The host acts on no process that started after this time. */
  startedBeforeMs: Ms,
  phase: QuarantinePhase,
  phaseSinceMs: Ms,
  /** When the last action of this phase was sent, and the SSM command whose result is awaited. */
  sentAtMs: v.exactOptional(Ms),
  commandId: v.nullable(v.string()),
  /** The operator's command that ends the quarantine. */
  orderId: v.nullable(v.string()),
  /** Why the host has refused the last command, or has failed. */
  failure: v.exactOptional(v.string()),
  /** The member hung together with others, and a counted copy of its data remained. It is kept only until they have backups. */
  isOfMajority: OptionalTrue,
  /** No measurement will permit the eviction, so a person decides. */
  needsDecision: OptionalTrue,
  /** The incident that has paged for it is closed. */
  isTold: OptionalTrue,
  /** The share of the sessions that the incident had lost then. Absent: there is no figure. */
  lostPercent: v.exactOptional(v.number()),
  /** The load balancer had found the member unhealthy before Quorate deregistered it. */
  wasOutOfService: OptionalTrue,
  /** The instance has entered Standby. */
  isSetAside: OptionalTrue,
  /** Since when AWS has not listed the instance. */
  missingSinceMs: v.exactOptional(Ms),
  /** How many renewals in a row the host has not confirmed. */
  missedRenewals: v.exactOptional(Integer),
  /**
   * What has happened against Quorate's will (`resumed`, `ended`, `lifted`), or has not happened in time (`unmerged`,
   * `unrenewed`, `unreplaced`, `unterminated`).
   */
  breach: v.exactOptional(v.looseObject({ kind: v.string(), atMs: Ms })),
});
export type Quarantine = DataOf<typeof Quarantine>;
