/** What is decided and done: acts, plans, and how they ended. Data only; every value survives a JSON round trip. */
import type { Address, InstanceId, Observation, SideName, Target } from './observation.ts';
import type { Policy } from './policy.ts';
import type { ClusterDiagnosis, Diagnosis, State } from './state.ts';

/** One call on the world. Ids come from AWS or the fleets file, never from a node (I12). */
export type Act = NodeAct | MoveAct | Question;

/** Ask a host what becomes of its member's service. Nothing is changed. */
export interface Question {
  readonly kind: 'ask';
  readonly target: Target;
}

/** One call about one node. */
export type NodeAct =
  /** Out of the load balancer; skipped when it is the last healthy target. */
  | { readonly kind: 'deregister'; readonly target: Target }
  /** Undo of `deregister` when the last look says the node works again. */
  | { readonly kind: 'register'; readonly target: Target }
  /** Ask the victim's host to kill the member. */
  | {
      readonly kind: 'kill';
      readonly target: Target;
      readonly fence: number;
      /** The host refuses after this time. */
      readonly notAfterMs: number;
      /** The host refuses to kill a process started later than this: it is not the one that misbehaved. */
      readonly startedBeforeMs: number;
    }
  /** Ask the core's hosts to refuse the victim's address until `untilMs`, or sooner when it is lifted. */
  | {
      readonly kind: 'fence';
      readonly target: Target;
      readonly otherAddresses?: readonly Address[];
      readonly hosts: readonly InstanceId[];
      readonly fence: number;
      readonly notAfterMs: number;
      readonly untilMs: number;
      /** Of the fleet: a host refuses to fence more than a minority. */
      readonly seats: number;
    }
  /** Undo of `fence`. */
  | {
      readonly kind: 'lift';
      readonly target: Target;
      readonly hosts: readonly InstanceId[];
      readonly fence: number;
      readonly notAfterMs: number;
      readonly seats: number;
    }
  /** Ask the host to stop the member in good order within `stopMs`. */
  | {
      readonly kind: 'stop';
      readonly target: Target;
      readonly fence: number;
      readonly notAfterMs: number;
      readonly stopMs: number;
    }
  /** Out of the group's service, but not out of the cluster: Auto Scaling drains it and launches a spare in its place. */
  | { readonly kind: 'enterStandby'; readonly target: Target }
  /** Undo of `enterStandby`; it makes the desired capacity one larger. */
  | { readonly kind: 'exitStandby'; readonly target: Target }
  /** Set the group's desired capacity back after `exitStandby`. */
  | { readonly kind: 'resize'; readonly target: Target; readonly desired: number }
  /** Terminate in the Auto Scaling group; with `shrink` its place goes with it: a spare that is not needed. */
  | { readonly kind: 'replace'; readonly target: Target; readonly shrink: boolean }
  /** EC2 terminate with force, skipping the OS shutdown. */
  | { readonly kind: 'terminate'; readonly target: Target };

/** One call on the world that moves a fleet to another side, or undoes a part of that. Every one may come twice. */
export type MoveAct =
  /** The group's size: minimum and desired capacity. */
  | {
      readonly kind: 'scale';
      readonly side: SideName;
      readonly min: number;
      readonly desired: number;
    }
  | {
      readonly kind: 'suspend';
      readonly side: SideName;
      readonly processes: readonly string[];
      /** When a schedule of AWS resumes them, whatever becomes of Quorate. */
      readonly untilMs?: number;
    }
  | {
      readonly kind: 'unsuspend';
      readonly side: SideName;
      readonly processes: readonly string[];
      /** A schedule would do it later, and is not needed any more. */
      readonly isScheduled?: true;
    }
  /** Takes back Auto Scaling's mark `Unhealthy`, which it never takes back by itself. */
  | { readonly kind: 'markHealthy'; readonly side: SideName; readonly node: Target }
  /** A rule that leads calls with our header to this side; the load balancer begins to check its targets with it. */
  | { readonly kind: 'preview'; readonly side: SideName }
  | { readonly kind: 'endPreview'; readonly side: SideName }
  /** All users to this side. Where that takes two changes, a second act completes the first. */
  | { readonly kind: 'switch'; readonly side: SideName }
  /** Start a courier, or another one after it died: from members that can be read to members of the new side. */
  | {
      readonly kind: 'carry';
      readonly side: SideName;
      readonly job: number;
      readonly from: readonly Target[];
      readonly to: readonly Target[];
      /** The earlier job that this one undoes; `null`: none. */
      readonly undoes: number | null;
    }
  /** Takes out an instance in standby on a side that goes: the group's size does not remove it. */
  | { readonly kind: 'dismiss'; readonly side: SideName; readonly node: Target }
  /** The same from the last whole generation of the vault, when no member can be read. */
  | {
      readonly kind: 'restore';
      readonly side: SideName;
      readonly job: number;
      readonly to: readonly Target[];
    }
  /** A generation of the vault is taken from these members. */
  | { readonly kind: 'keep'; readonly side: SideName; readonly nodes: readonly Target[] }
  /** The courier finishes its work in progress, and ends. */
  | { readonly kind: 'endCarry'; readonly side: SideName; readonly job: number };

/** How one call on the world ended. */
export interface Performed {
  readonly kind: Act['kind'];
  readonly startedAtMs: number;
  readonly finishedAtMs: number;
  /**
   * `deferred`: AWS said "not now" (throttled), nothing happened, ask again. `unknown`: the reply was
   * lost, the world will tell. `skipped`: a precondition failed on the spot.
   */
  readonly outcome: 'done' | 'failed' | 'deferred' | 'unknown' | 'skipped';
  readonly detail: string;
  readonly commandId: string | null;
  /** A suspension succeeded, but the call that schedules its end timed out or was throttled. */
  readonly needsSchedule?: true;
}

/** The same, with the node that it was about, and the fence number and the hosts that an order to peers was for. */
export interface ActOutcome extends Performed {
  /** `null`: it was about a whole side. */
  readonly instanceId: InstanceId | null;
  readonly fence: number | null;
  readonly hosts: readonly InstanceId[];
}

type RailId =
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
  | 'I15';

/** A rail that holds an act back, and when to ask again (`null`: when something changes). */
export interface Hold {
  readonly rail: RailId;
  readonly instanceId: InstanceId | null;
  readonly reason: string;
  readonly untilMs: number | null;
}

/** Of the whole fleet, unless an instance is named; until something changes, unless a time is. */
export const heldBy = (
  rail: RailId,
  reason: string,
  instanceId: InstanceId | null = null,
  untilMs: number | null = null,
): Hold => ({ rail, instanceId, reason, untilMs });

/** The command that overrides a block. It goes at the end of the block's reason, where the CLI and notifications look for it. */
export const overrideFor = (instanceId: InstanceId): string =>
  `npx quorate evict ${instanceId} --reason "..."`;

export type Plan =
  | { readonly kind: 'watch'; readonly nextCheckAtMs: number }
  | { readonly kind: 'hold'; readonly holds: readonly Hold[]; readonly nextCheckAtMs: number }
  | {
      readonly kind: 'act';
      readonly acts: readonly Act[];
      /** Probe the victim once more first; stand down if it works (ladder, rung 0). */
      readonly lastLook: boolean;
      readonly reason: string;
      /** What is blocked while these actions run. Absent: nothing. */
      readonly holds?: readonly Hold[];
      readonly nextCheckAtMs: number;
    };

/** Everything that a plan reports as blocked, whether or not it has actions as well. */
export const blocksOf = (plan: Plan): readonly Hold[] =>
  plan.kind === 'watch' ? [] : (plan.holds ?? []);

/** Acts that are due beside the plan, whatever it is. */
export interface Upkeep {
  readonly acts: readonly Act[];
  readonly reason: string;
  readonly holds?: readonly Hold[];
}

/** All that a decision is taken from. */
export interface Situation {
  readonly policy: Policy;
  readonly observation: Observation;
  /** With everything that was learnt in this tick; while it is planned, also with what was planned so far. */
  readonly state: State;
  readonly nodes: readonly Diagnosis[];
  readonly cluster: ClusterDiagnosis;
}

/** What is planned, and the state with the record of it. */
export interface Planned {
  readonly plan: Plan;
  readonly state: State;
}

export interface Tick extends Situation {
  readonly nextCheckAtMs: number;
  /** What holds back every act, whatever it is. */
  readonly holds: readonly Hold[];
}

type Next = Pick<Tick, 'nextCheckAtMs'>;

export const watching = ({ nextCheckAtMs }: Next, state: State): Planned => ({
  plan: { kind: 'watch', nextCheckAtMs },
  state,
});

export const holding = (
  { nextCheckAtMs }: Next,
  state: State,
  holds: readonly Hold[],
): Planned => ({ plan: { kind: 'hold', holds, nextCheckAtMs }, state });

/** Without a last look. */
export const acting = (
  { nextCheckAtMs }: Next,
  state: State,
  acts: readonly Act[],
  reason: string,
): Planned => ({ plan: { kind: 'act', acts, lastLook: false, reason, nextCheckAtMs }, state });

/** Adds blocks to a plan, whether or not it has actions. */
export const withBlocks = (plan: Plan, more: readonly Hold[]): Plan => {
  if (more.length === 0) return plan;
  const holds = [...blocksOf(plan), ...more];
  return plan.kind === 'act'
    ? { ...plan, holds }
    : { kind: 'hold', holds, nextCheckAtMs: plan.nextCheckAtMs };
};

/** The result of a plan, for `settle`. `untouched`: no act of this eviction can ever have been tried. */
export type Outcome =
  | {
      readonly kind: 'acted';
      readonly confirmed: boolean;
      readonly outcomes: readonly ActOutcome[];
    }
  /** The last look found the victim working. */
  | { readonly kind: 'stoodDown'; readonly reason: string; readonly untouched: boolean }
  /** A check just before the act refused it: lost lease, moved target, no observer could look. Nothing was done. */
  | {
      readonly kind: 'prevented';
      readonly rail: RailId | 'lease';
      readonly reason: string;
      readonly untouched: boolean;
    };

/** A condition that changed in this tick; `instanceId` null: the cluster's. */
export interface Change {
  readonly instanceId: InstanceId | null;
  readonly from: Change['to'] | null;
  readonly to: Diagnosis['condition'] | ClusterDiagnosis['condition'];
  readonly because: string;
}

/** The detail of a `deregister` that found nothing to do. */
export const NOT_REGISTERED = 'not registered in any target group';
