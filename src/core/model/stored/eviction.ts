/** The stored records of evictions, fences and graceful replacements. */
import * as v from 'valibot';
import { Address, InstanceId } from '../observed/identity.ts';
import { type DataOf, Integer, Ms, MsOrNull, OptionalTrue } from './fields.ts';
import { NodeCondition } from './group.ts';

/** One host that was asked to block a victim's address, or to unblock it. */
const FencedHost = v.looseObject({
  instanceId: InstanceId,
  wanted: v.picklist(['fence', 'lift']),
  status: v.picklist(['asked', 'done', 'failed']),
  askedAtMs: Ms,
  /** The SSM command id; `null` while the result of SendCommand is unknown. */
  commandId: v.nullable(v.string()),
  detail: v.string(),
});
export type FencedHost = DataOf<typeof FencedHost>;

/**
 * A fence: the firewall rules with which the peers' hosts block one victim. The record stays until every host has
 * removed its rule, so that none is left behind (cleanup invariant, I8).
 */
export const Fence = v.looseObject({
  fence: Integer,
  instanceId: InstanceId,
  address: Address,
  /** The victim's other EC2 addresses. Its peers may know it by one of them. */
  otherAddresses: v.exactOptional(v.array(Address)),
  /**
   * The victim was the Hazelcast master, so either all of its peers must block it or none of them
   * (remediation/operations/fence.ts).
   */
  isMaster: v.boolean(),
  /** When the hosts remove the rule by themselves. */
  untilMs: Ms,
  hosts: v.array(FencedHost),
  /** A host had confirmed the fence before a renewal, which resets the status of the hosts. */
  wasApplied: v.exactOptional(v.boolean()),
});
export type Fence = DataOf<typeof Fence>;

/** The graceful replacement of a member that still serves: a spare joins first, and then the member leaves. */
export const GracefulReplacement = v.looseObject({
  fence: Integer,
  instanceId: InstanceId,
  address: Address,
  because: v.string(),
  orderId: v.nullable(v.string()),
  startedAtMs: Ms,
  /** The group's desired capacity while the member is in Standby. A rollback restores it. */
  desired: v.number(),
  /** The instances that existed before the spare was launched. */
  veterans: v.array(InstanceId),
  phase: v.picklist(['spare', 'safe', 'drain', 'stop', 'undo']),
  phaseSinceMs: Ms,
  /**
   * Whether the action of the current phase was accepted. In the phase `undo`, it means that the request to return the
   * instance to service may have been accepted.
   */
  isAsked: v.boolean(),
  commandId: v.nullable(v.string()),
  /** The member is replaced for its application, and the spare has yet to show that its own passes the check. */
  awaitsCheck: v.exactOptional(v.literal(true)),
});
export type GracefulReplacement = DataOf<typeof GracefulReplacement>;

/** A past kill, for the rate limit (I9). `seat` is the victim's member slot. */
export const Kill = v.looseObject({
  atMs: Ms,
  seat: v.nullable(v.number()),
  instanceId: InstanceId,
  /** When the victim began to fail; absent in rows of earlier versions. */
  failingSinceMs: v.exactOptional(Ms),
  /** The victim had never joined the cluster, so the kill counts against no limit. */
  isFailedLaunch: OptionalTrue,
  /** An operator asked for the kill, so it counts against no limit. */
  isCommanded: OptionalTrue,
});
export type Kill = DataOf<typeof Kill>;

const EvictionStep = v.looseObject({
  rung: v.picklist(['deregister', 'kill', 'fence', 'replace', 'terminate']),
  startedAtMs: Ms,
  deadlineMs: Ms,
  outcome: v.picklist(['pending', 'done', 'failed', 'unknown', 'skipped']),
  detail: v.string(),
  /** The SSM command id of a kill. */
  commandId: v.nullable(v.string()),
  /** A graceful stop took the place of the kill. */
  isGraceful: OptionalTrue,
  /** So far the host has only been asked to quarantine the member (remediation/operations/quarantine-first.ts). */
  isQuarantine: OptionalTrue,
  /** When SSM accepted the kill. Absent until then, and in rows of earlier versions. */
  sentAtMs: v.exactOptional(Ms),
});
export type EvictionStep = DataOf<typeof EvictionStep>;
export type EvictionStepName = EvictionStep['rung'];

/**
 * An eviction, stored as a state machine so that any later invocation can resume it (state-store rule, I6). `rungs` are
 * the steps that it has taken so far.
 */
export const Eviction = v.looseObject({
  /** The fence number (fencing token). Hosts refuse a lower one for the same victim. */
  fence: Integer,
  instanceId: InstanceId,
  address: Address,
  condition: NodeCondition,
  failingSinceMs: Ms,
  startedAtMs: Ms,
  /** When the final check confirmed the diagnosis. The eviction then proceeds for as long as that check is recent. */
  confirmedAtMs: MsOrNull,
  /** When the victim had left the view of every cluster member. */
  evictedAtMs: MsOrNull,
  /**
   * What began the eviction: a failure that outlasted its tolerance, an operator's command (`order`), or a graceful
   * stop (`retirement`). A final check does not cancel the last two.
   */
  begunBy: v.optional(v.picklist(['tolerance', 'order', 'retirement']), 'tolerance'),
  orderId: v.optional(v.nullable(v.string()), null),
  /** What is wrong with a responsive victim (safety/remedy.ts). Absent: the victim was not responsive. */
  symptom: v.exactOptional(v.string()),
  /**
   * The next eviction no longer waits for this one (remediation/operations/finishing.ts). At most one eviction lacks this flag,
   * under the one-action-at-a-time rule (I1).
   */
  isFinishing: OptionalTrue,
  /** Why the victim is killed, if its diagnosis does not say: its host did that first (witnessed-kill.ts), or its network fails. */
  because: v.exactOptional(v.string()),
  /** Why the graceful stop before this eviction failed. Absent: there was none, or it succeeded or took too long. */
  stopFailure: v.exactOptional(v.string()),
  /** The eviction is to end in a restart, and not in a replacement. */
  isRestart: OptionalTrue,
  /** The quarantine that precedes the kill has taken the victim out, or may have. */
  wasQuarantined: OptionalTrue,
  /** Somebody else had already deregistered the victim. */
  wasOut: OptionalTrue,
  rungs: v.array(EvictionStep),
});
export type Eviction = DataOf<typeof Eviction>;

/** The last kill of a responsive member, remembered until its symptom has gone (safety/remedy.ts). */
export const Remedy = v.looseObject({
  fence: Integer,
  instanceId: InstanceId,
  symptom: v.string(),
  /**
   * When the symptom was last seen: at the kill, or later on another member that had it for longer than its tolerance.
   */
  seenAtMs: Ms,
});

export const evictionStepOf = (eviction: Eviction, name: EvictionStepName): EvictionStep | undefined =>
  eviction.rungs.find(({ rung }) => rung === name);

/** Whether the host has quarantined the victim until its kill, or may have. */
export const isQuarantinedFirst = (eviction: Eviction): boolean => {
  const kill = evictionStepOf(eviction, 'kill');
  return kill?.isQuarantine === true
    ? kill.outcome !== 'failed' || eviction.wasQuarantined === true
    : eviction.wasQuarantined === true && kill?.outcome !== 'done';
};

/** The name of the step's action. */
export const actionOfStep = ({ rung, isQuarantine }: EvictionStep): EvictionStepName | 'quarantine' =>
  isQuarantine === true ? 'quarantine' : rung;

/** The id of the kill's SSM command, while its result is pending. */
export const commandInFlight = (eviction: Eviction): string | null => {
  const kill = evictionStepOf(eviction, 'kill');
  return kill?.outcome === 'pending' ? kill.commandId : null;
};

/** Resets an eviction to unconfirmed, so that it is diagnosed again and then resumed or rolled back. */
export const asUnconfirmed = (eviction: Eviction): Eviction => {
  const { wasQuarantined: _, ...others } = eviction;
  return { ...others, confirmedAtMs: null, evictedAtMs: null, rungs: [] };
};

/**
 * Why a member is evicted.
 * - `failure`: it has failed for longer than its tolerance. A final check cancels only this kind.
 * - `command`: an operator has requested it.
 * - `network`: it loses packets, or is one end of a cut link. Earlier versions finish this kind like the next.
 * - `stop`: Quorate's graceful stop has ended it, or has failed to.
 */
export type EvictionCause = 'failure' | 'command' | 'network' | 'stop';

export const causeOf = ({ begunBy, because }: Pick<Eviction, 'begunBy' | 'because'>): EvictionCause => {
  if (begunBy === 'retirement') return because === undefined ? 'stop' : 'network';
  return begunBy === 'order' ? 'command' : 'failure';
};

/** Why a member is killed after its graceful stop, as a clause that follows its name. */
export const describeFailedStop = ({ stopFailure }: Eviction): string =>
  stopFailure === undefined ? 'did not stop gracefully in time' : `could not be stopped: ${stopFailure}`;

/** The eviction completes a replacement, or the remedy for a degraded member. */
export const completesRemedy = ({ begunBy }: Eviction): boolean => begunBy === 'retirement';
