/** The types for actions, plans and their outcomes. All values are plain data and survive a JSON round trip. */

import type { Policy } from '../policy.ts';
import { quorateCommand, shell } from '../shell.ts';
import type { Facts, MemberFacts } from './derived-facts.ts';
import type { ClusterDiagnosis, Diagnosis } from './diagnosis.ts';
import type { GroupFacts } from './facts.ts';
import type { Observation } from './observation.ts';
import type { Address, GroupColor, InstanceId, InstanceRef } from './observed/identity.ts';
import type { State } from './state.ts';

/**
 * One call to AWS or to a host. Its ids come from AWS or the fleets file, never from what a member reports, as the
 * target-identity rule (I12) requires.
 */
export type Action = MemberAction | GroupAction | HostQuery;

/** A read-only query to a host about its member's service. */
export interface HostQuery {
  readonly kind: 'ask';
  readonly target: InstanceRef;
  /** Asks for the member's backup configuration instead. */
  readonly about?: 'backups';
  /**
   * The port at which the probers reached the member's current process; 0 means the configured `member.port`. The
   * controller fills this in just before the call.
   */
  readonly port?: number;
}

/** An SSM command about one member. */
interface HostCommand {
  readonly target: InstanceRef;
  /** A fencing token: a host refuses a command with a lower number than it has already seen for the same victim. */
  readonly fence: number;
  /** The host refuses the command after this time. */
  readonly notAfterMs: number;
}

/** A command to the member's own host. */
interface OwnHostCommand extends HostCommand, Pick<HostQuery, 'port'> {
  /** The member's group, if that may not be the active one. */
  readonly side?: GroupColor;
}

/** A command that takes the member's process out of the cluster. */
interface EndingCommand extends OwnHostCommand {
  /** The host refuses to act on a process that started after this time, because it is not the one that failed. */
  readonly startedBeforeMs: number;
  /**
   * Makes the command conditional. The host waits until this time, and acts only if the process is still unresponsive
   * and no garbage collection or dump is running.
   */
  readonly ifSilentAtMs?: number;
  /** With `ifSilentAtMs`: the controller's time, which keeps a host with a wrong clock from acting early. */
  readonly sentAtMs?: number;
  /** With `ifSilentAtMs`: the member has had its whole tolerance by then, so only a dump spares it. A quarantine always has this. */
  readonly evenIfBusy?: true;
}

interface PeerCommand extends HostCommand {
  readonly hosts: readonly InstanceId[];
  /** The number of expected members. A host refuses to fence more than a minority of them. */
  readonly seats: number;
}

export type MemberAction =
  /** Removes the member from the load balancer. Skipped if it is the last healthy target. */
  | { readonly kind: 'deregister'; readonly target: InstanceRef }
  /** Reverts `deregister` when the member has recovered. `side` names its group if that is not the active one. */
  | { readonly kind: 'register'; readonly target: InstanceRef; readonly side?: GroupColor }
  /** Asks the victim's host to kill the member's process. */
  | (EndingCommand & { readonly kind: 'kill' })
  /**
   * Asks the host to start the member's service. The service must have failed, or have been taken down by the kill or
   * stop that had the same fencing token.
   */
  | (OwnHostCommand & { readonly kind: 'start' })
  /**
   * Asks the host to suspend the member's process and to reset its connections, so that the peers drop it while it keeps
   * its data. With `isRenewal`, the host only checks and restores a quarantine that it has begun.
   */
  | (EndingCommand & { readonly kind: 'quarantine'; readonly isRenewal?: true })
  /** Reverts `quarantine`, so that Hazelcast merges the member. */
  | (OwnHostCommand & { readonly kind: 'release' })
  /** Asks the peers' hosts to block the victim's address until `untilMs`, or until the fence is lifted. */
  | (PeerCommand & { readonly kind: 'fence'; readonly otherAddresses?: readonly Address[]; readonly untilMs: number })
  /** Reverts `fence`. */
  | (PeerCommand & { readonly kind: 'lift' })
  /** Asks the host to stop the member gracefully within `stopMs`. */
  | (OwnHostCommand & { readonly kind: 'stop'; readonly stopMs: number })
  /**
   * Puts the instance in Auto Scaling's Standby state, so that Auto Scaling drains its connections and launches a
   * spare. The member stays in the Hazelcast cluster.
   */
  | { readonly kind: 'enterStandby'; readonly target: InstanceRef }
  /** Reverts `enterStandby`, and raises the desired capacity by one. */
  | { readonly kind: 'exitStandby'; readonly target: InstanceRef }
  /** Restores the group's desired capacity after `exitStandby`. */
  | { readonly kind: 'resize'; readonly target: InstanceRef; readonly desired: number }
  /** Terminates the instance through Auto Scaling. `shrink` also lowers the desired capacity, for an unneeded spare. */
  | { readonly kind: 'replace'; readonly target: InstanceRef; readonly shrink: boolean; readonly side?: GroupColor }
  /** Forces an EC2 termination, skipping the OS shutdown. */
  | { readonly kind: 'terminate'; readonly target: InstanceRef; readonly side?: GroupColor };

/** An action on a whole group, mostly for a failover or its rollback. Each one is safe to repeat. */
export type GroupAction =
  /** Sets the group's minimum size and desired capacity. */
  | {
      readonly kind: 'scale';
      readonly side: GroupColor;
      readonly min: number;
      readonly desired: number;
    }
  | {
      readonly kind: 'suspend';
      readonly side: GroupColor;
      readonly processes: readonly string[];
      /** When an EventBridge schedule resumes the processes, even if Quorate has stopped running. */
      readonly untilMs?: number;
    }
  | {
      readonly kind: 'unsuspend';
      readonly side: GroupColor;
      readonly processes: readonly string[];
      /** An EventBridge schedule was created to resume the processes. This action makes that schedule unnecessary. */
      readonly isScheduled?: true;
    }
  /** Clears Auto Scaling's `Unhealthy` mark, which Auto Scaling never clears by itself. */
  | { readonly kind: 'markHealthy'; readonly side: GroupColor; readonly node: InstanceRef }
  /**
   * Adds a listener rule that forwards requests with Quorate's header to this group. The rule also makes the load
   * balancer start its health checks on the group.
   */
  | { readonly kind: 'preview'; readonly side: GroupColor }
  | { readonly kind: 'endPreview'; readonly side: GroupColor }
  /** Routes all traffic to this group. If that takes two changes, a second action completes the first. */
  | { readonly kind: 'switch'; readonly side: GroupColor }
  /** Starts or restarts session replication, from the readable members to the members of the new group. */
  | {
      readonly kind: 'carry';
      readonly side: GroupColor;
      readonly job: number;
      readonly from: readonly InstanceRef[];
      readonly to: readonly InstanceRef[];
      /** The earlier replication job that this one reverses; `null`: none. */
      readonly undoes: number | null;
    }
  /** Terminates an instance in Standby in a group that is being retired. Scaling to zero would not remove it. */
  | { readonly kind: 'dismiss'; readonly side: GroupColor; readonly node: InstanceRef }
  /** Restores sessions from the last complete snapshot, when no member is readable. */
  | {
      readonly kind: 'restore';
      readonly side: GroupColor;
      readonly job: number;
      readonly to: readonly InstanceRef[];
    }
  /** Takes a session snapshot from these members. */
  | { readonly kind: 'keep'; readonly side: GroupColor; readonly nodes: readonly InstanceRef[] }
  /** Tells the replication job to finish its work in progress and end. */
  | { readonly kind: 'endCarry'; readonly side: GroupColor; readonly job: number };

/** The group that an action applies to. */
export const groupOfAction = (act: Action, active: GroupColor): GroupColor =>
  ('side' in act ? act.side : undefined) ?? active;

/** The result of one action. */
export interface ActionResult {
  readonly kind: Action['kind'];
  readonly startedAtMs: number;
  readonly finishedAtMs: number;
  /**
   * `deferred`: AWS throttled the call, so nothing happened and it can be retried. `unknown`: the response was lost,
   * and a later observation will show the result. `skipped`: a precondition failed just before the call.
   */
  readonly outcome: 'done' | 'failed' | 'deferred' | 'unknown' | 'skipped';
  readonly detail: string;
  readonly commandId: string | null;
  /** A suspension succeeded, but the call that schedules its end timed out or was throttled. */
  readonly needsSchedule?: true;
  /** A deregistration found the member in no target group. */
  readonly wasUnregistered?: true;
  /** The action was `deferred` without an attempt, because its tick had made enough calls of that kind. */
  readonly isPostponed?: true;
}

/** A result together with its member and, for an SSM command to peers, the fence number and the hosts. */
export interface ActionOutcome extends ActionResult {
  /** `null`: the action applied to a whole group. */
  readonly instanceId: InstanceId | null;
  readonly fence: number | null;
  readonly hosts: readonly InstanceId[];
  /** For an action that suspends Auto Scaling processes: the group that it applied to. */
  readonly side?: GroupColor;
}

type SafetyRuleId =
  | 'I1'
  | 'I2'
  | 'I3'
  | 'I4'
  | 'I5'
  | 'I6'
  | 'I9'
  | 'I10'
  | 'I11'
  | 'I12'
  | 'I13'
  | 'I14'
  | 'I15'
  | 'I16';

/** A safety rule (`rail`) that blocks an action. `untilMs` is when the block ends; `null`: when the situation changes. */
export interface SafetyBlock {
  readonly rail: SafetyRuleId;
  readonly instanceId: InstanceId | null;
  readonly reason: string;
  readonly untilMs: number | null;
  readonly override?: Override;
  /**
   * Identifies special causes. `kept`: the instance is protected by the tag `quorate:keep-until`. `detached`: an
   * operator has taken the instance out of the group. `awaited`: a last copy gets time to return. `syncing`:
   * all members are healthy, and their backups are getting back in sync. `quarantined`: the member is in quarantine.
   * `inapplicable`: a command has nothing to act on, which is no matter of a safety rule.
   */
  readonly code?: 'kept' | 'detached' | 'awaited' | 'syncing' | 'quarantined' | 'inapplicable';
  /** The session loss that `reason` forecasts. */
  readonly expectedPercent?: number;
}

/** The operator's command that would override a block (`name`). `cause` repeats the reason, as JSON output has it. */
interface Override {
  readonly name: 'evict' | 'replace' | 'failover' | 'abort' | 'retire';
  readonly cause: string;
}

/** Creates a block. By default it applies to the whole fleet and has no end time. */
export const blockedBy = (
  rail: SafetyRuleId,
  reason: string,
  instanceId: InstanceId | null = null,
  untilMs: number | null = null,
): SafetyBlock => ({ rail, instanceId, reason, untilMs });

/** Adds to a block the operator's command that overrides it. */
export const withOverride = (block: SafetyBlock, name: Override['name']): SafetyBlock => ({
  ...block,
  override: { name, cause: block.reason },
});

export const withoutOverride = (given: SafetyBlock): SafetyBlock => {
  const { override: _, ...block } = given;
  return block;
};

/** The block's reason, followed by the command line that overrides it, if there is one. */
export const reasonWithCommand = ({ reason, override, instanceId }: SafetyBlock): string =>
  override === undefined ? reason : `${reason}: ${quorateCommand(overrideCommand(override.name, instanceId))}`;

/** The arguments of the `quorate` command that overrides a block, for display. */
export const overrideCommand = (name: string, instanceId: InstanceId | null): string =>
  shell`${instanceId === null ? name : [name, instanceId]} --reason "..."`;

/** A block that the command `evict` overrides. */
export const blockedUnlessEvicted = (...block: Parameters<typeof blockedBy>): SafetyBlock =>
  withOverride(blockedBy(...block), 'evict');

export type Plan =
  | { readonly kind: 'watch'; readonly nextCheckAtMs: number }
  | {
      readonly kind: 'hold';
      readonly holds: readonly SafetyBlock[];
      readonly nextCheckAtMs: number;
    }
  | {
      readonly kind: 'act';
      readonly acts: readonly Action[];
      /** Run the final check first: probe the victims once more, and cancel the plan if one is healthy. */
      readonly lastLook: boolean;
      readonly reason: string;
      /** What is blocked while these actions run. Absent: nothing. */
      readonly holds?: readonly SafetyBlock[];
      readonly nextCheckAtMs: number;
    };

/** Everything that a plan reports as blocked, whether or not it has actions as well. */
export const blocksOf = (plan: Plan): readonly SafetyBlock[] => (plan.kind === 'watch' ? [] : (plan.holds ?? []));

/** Maintenance actions that are due in addition to any plan, and the state that records them. */
export interface Upkeep {
  readonly state: State;
  readonly acts: readonly Action[];
  readonly reason: string;
  readonly holds?: readonly SafetyBlock[];
}

/** A tick's observation and its diagnosis. */
export interface Diagnosed {
  readonly policy: Policy;
  readonly observation: Observation;
  /** The state after this tick's diagnosis. During planning, it also includes what has been planned so far. */
  readonly state: State;
  readonly facts: GroupFacts;
  readonly nodes: readonly Diagnosis[];
  readonly cluster: ClusterDiagnosis;
}

/** A diagnosed member, together with the facts about it that the safety rules read. */
export interface Member extends Diagnosis {
  readonly facts: MemberFacts;
}

/** All inputs of a decision. */
export interface Assessment extends Diagnosed {
  readonly nodes: readonly Member[];
  readonly facts: Facts;
}

/** A plan, and the state that records it. */
export interface PlanAndState {
  readonly plan: Plan;
  readonly state: State;
}

/** What a stage of planning returns. Without a plan, the next stage follows: with this state, and these blocks to report. */
export type StageResult = PlanAndState | { readonly state?: State; readonly blocks?: readonly SafetyBlock[] } | null;

export interface PlanContext extends Assessment {
  readonly nextCheckAtMs: number;
  /** The blocks that apply to every action. */
  readonly holds: readonly SafetyBlock[];
}

type Next = Pick<PlanContext, 'nextCheckAtMs'>;

export const idlePlan = ({ nextCheckAtMs }: Next, state: State): PlanAndState => ({
  plan: { kind: 'watch', nextCheckAtMs },
  state,
});

export const blockedPlan = ({ nextCheckAtMs }: Next, state: State, holds: readonly SafetyBlock[]): PlanAndState => ({
  plan: { kind: 'hold', holds, nextCheckAtMs },
  state,
});

/** A plan with actions and no final check. */
export const actionPlan = (
  { nextCheckAtMs }: Next,
  state: State,
  acts: readonly Action[],
  reason: string,
): PlanAndState => ({ plan: { kind: 'act', acts, lastLook: false, reason, nextCheckAtMs }, state });

/** Adds blocks to a plan, whether or not it has actions. */
export const withBlocks = (plan: Plan, more: readonly SafetyBlock[]): Plan => {
  if (more.length === 0) return plan;
  const holds = [...blocksOf(plan), ...more];
  return plan.kind === 'act' ? { ...plan, holds } : { kind: 'hold', holds, nextCheckAtMs: plan.nextCheckAtMs };
};

/**
 * What happened when a plan was carried out, as input for `recordOutcome`. `untouched` means that no action of the
 * plan's eviction can have been attempted yet.
 */
export type PlanOutcome =
  | {
      readonly kind: 'acted';
      readonly confirmed: boolean;
      readonly outcomes: readonly ActionOutcome[];
    }
  /** The final check found a victim healthy. `healthy` names them if it concerned several. */
  | {
      readonly kind: 'stoodDown';
      readonly reason: string;
      readonly untouched: boolean;
      readonly healthy?: readonly InstanceId[];
    }
  /** A check just before the action failed (lease lost, target changed, no prober available). Nothing was done. */
  | {
      readonly kind: 'prevented';
      readonly rail: SafetyRuleId | 'lease';
      readonly reason: string;
      readonly untouched: boolean;
    };

/** A condition that changed in this tick. `instanceId` is `null` for the cluster's condition. */
export interface Change {
  readonly instanceId: InstanceId | null;
  readonly from: Change['to'] | null;
  readonly to: Diagnosis['condition'] | ClusterDiagnosis['condition'];
  readonly because: string;
}

/** Why a command has nothing to act on. */
export const inapplicable = (reason: string): SafetyBlock => ({ ...blockedBy('I1', reason), code: 'inapplicable' });
