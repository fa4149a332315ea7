/** The definition of a scenario: which member fails, how it fails, and what is expected of a controller. */

import type { AppName } from '../apps/apps.ts';
import type { Line } from '../apps/release-lines.ts';
import type { WorldOptions } from '../aws/world/world.ts';
import type { ScenarioResult } from '../measure/result.ts';
import type { Stage } from '../run/stage/stage.ts';
import type { Call, Census } from '../traffic/clients/call.ts';
import type { ClientsOptions } from '../traffic/clients/clients.ts';

/** A member of the fleet, with its AWS identifiers. */
export interface FleetMember {
  readonly instanceId: string;
  readonly address: string;
}

/** The members' roles when the fault is injected. */
export interface Cast {
  /** The member that fails or, if none does, that the scenario is about. */
  readonly victim: FleetMember;
  /** All members that fail, starting with `victim`. */
  readonly victims: readonly FleetMember[];
  readonly isMaster: boolean;
  /** The other members, oldest first. */
  readonly peers: readonly FleetMember[];
}

/** What an expectation can inspect after the run. */
export interface Played extends Cast {
  readonly stage: Stage;
  /** The run's log folder. */
  readonly logs: string;
  readonly profile: ScenarioResult['profile'];
  /** Instances launched since the fault, by id. */
  readonly launched: readonly string[];
  /** The controller's summary of each tick since the fault. */
  readonly sentences: readonly string[];
  readonly faultAtMs: number;
  /** All user requests. */
  readonly userCalls: readonly Call[];
  /** The state of the users' sessions at the end. */
  readonly census: Census;
}

/**
 * The kinds of symptom that a fault produces. Each has a tolerance, which is how long Quorate waits before it acts
 * (measure/tolerances.ts).
 */
export type Evidence =
  /** No response, which may be a long pause. */
  | 'silence'
  /** An error response, or a failed canary. */
  | 'fault'
  /** All of the member's partitions are stalled. */
  | 'stall'
  /** Some of the member's partitions are stalled while others respond. */
  | 'partialStall'
  /** A probe may get either no response or an error. */
  | 'either'
  /** The host reports that the JVM is out of memory. */
  | 'exhaustion'
  /** AWS itself reports the problem. */
  | 'notice';

/** The extra time allowed for each further member that fails at the same time. */
export const ONE_MORE_GOAL_MS = 1_000;
/** After a kill, requests succeed again within the tolerance plus this time. */
export const KILL_GOAL_MS = 6_000;
/** Replaces `KILL_GOAL_MS` when the victim's host does not respond, so that the peers must fence the victim. */
export const FENCE_GOAL_MS = 8_000;
/**
 * The recovery goal after a loss of quorum. Quorate tolerates unresponsive members for 10 s and confirms the loss for
 * 10 s. A new cluster is healthy 30 s later, excluding its boot time.
 */
export const QUORUM_GOAL_MS = 50_000;
/** The recovery goal after the loss of all members, measured from the fault. */
export const TOTAL_LOSS_GOAL_MS = 45_000;

/** How long Quorate waits beyond the tolerance of 10 s for silent members that hold a last copy. */
export const LAST_COPY_EXTRA_MS = 50_000;
/** The `fleetFields` of a scenario that times the eviction of such members. */
export const WITHOUT_LAST_COPY_WAIT = { policy: { lastCopyWait: '0s' } } as const;
/** The `fleetFields` of a scenario that must end before such members are quarantined. */
export const LONG_LAST_COPY_WAIT = { policy: { lastCopyWait: '10m' } } as const;

/** The number of members in a scenario that sets no `size`. */
export const DEFAULT_SIZE = 3;

export interface Scenario {
  readonly name: string;
  /** A one-line summary of the scenario. */
  readonly title: string;
  /** A description of the fault and its impact, for a first-time reader. */
  readonly story: string;
  /** Selects which of the profile's tolerances applies. */
  readonly evidence: Evidence;
  /**
   * How long remediation may take beyond the tolerance. If absent, remediation is still required but has no time limit.
   */
  readonly goalMs?: number;
  /**
   * The benchmark runs this scenario once, even if it has a time goal, because it is a variant of one that runs more
   * often.
   */
  readonly isVariant?: true;
  /**
   * The time from the fault within which the fleet must recover, excluding a new instance's boot. Absent: no time
   * limit.
   */
  readonly wholeGoalMs?: number;
  /** The fault alone removes the member from the other members' lists. */
  readonly removesItself: boolean;
  /**
   * The first victim: `master` is the oldest member, and `member` is the second oldest. With `none`, no member fails,
   * and the second oldest is only the nominal victim.
   */
  readonly strikes: 'member' | 'master' | 'none';
  /** The number of victims, starting with the member that `strikes` selects. The default is 1. */
  readonly victims?: number;
  /** Returns the victims' instance ids in scenarios where AWS chooses them. This overrides `strikes` and `victims`. */
  readonly chooseVictims?: (stage: Stage) => readonly string[];
  /** The settings of the standby group to fail over to. If absent, the fleet has no standby group. */
  readonly standby?: NonNullable<WorldOptions['standby']>;
  /** The priority that the fleets file sets with `prefer`; the default when absent. */
  readonly prefer?: 'data';
  /**
   * Limits what Quorate does by itself. With `shadow`, it decides but takes no action. With `tell`, it waits for an
   * operator after a loss of quorum. If absent, Quorate acts automatically.
   */
  readonly restraint?: 'shadow' | 'tell';
  /** The fleets file names PagerDuty, so that the scenario can judge pages (notifications.ts). */
  readonly hasPager?: true;
  /** The policy field `stallFailover`, in seconds, where the scenario does not wait for the default of 5 min. */
  readonly stallFailoverS?: number;
  /** Session snapshots are stored in a bucket. */
  readonly hasVault?: true;
  /** Auto Scaling replaces what the load balancer finds unhealthy (health check type ELB), with any controller. */
  readonly hasElbChecks?: true;
  /** The load balancer's health check, if it is not the application's usual one. */
  readonly healthCheck?: NonNullable<WorldOptions['healthCheck']>;
  /** The timing of the load balancer's health check; the lab's quick one when absent. */
  readonly checkTiming?: NonNullable<WorldOptions['checkTiming']>;
  /**
   * The target groups' deregistration delay, for scenarios that would wait for it repeatedly; AWS's 300 s when absent.
   */
  readonly drainS?: number;
  /** The number of users, their request rate and what they do; the lab's defaults when absent. */
  readonly load?: Pick<ClientsOptions, 'users' | 'perSecond' | 'mix'>;
  /**
   * After the fault, the surviving members report which sessions they hold. Only those must survive. Users whose
   * sessions are gone log in again with backoff, not all at once.
   */
  readonly countsCopies?: true;
  /** The members' `backup-count` at the start, whatever the run's settings. */
  readonly backups?: number;
  /** The number of sessions to load, unless `--sessions` gives one. */
  readonly sessions?: number;
  /** The Hazelcast release line; the newest when absent. */
  readonly line?: Line;
  /** The number of members at the start; 3 when absent. */
  readonly size?: number;
  /** The number of members after recovery; the initial size when absent. */
  readonly sizeAfter?: number;
  /** Hazelcast's heartbeat timeout, for scenarios that wait for it; otherwise the run's. */
  readonly heartbeatS?: number;
  /** The members' `JAVA_OPTS`, if they must differ from those of the original incident (stage.ts). */
  readonly javaOptions?: string;
  /**
   * How long a run without Quorate must last to show its outcome, in seconds, if that is longer than the lab's default
   * of one minute. For a series, it is the length of every run.
   */
  readonly offCapS?: number;
  /** How long the fault takes to start hurting users if nothing is done; 0 when absent. */
  readonly latentMs?: number;
  /** The scenario tests replacement or rebuild, and always runs as with `--no-restart`. */
  readonly replaces?: true;
  /** The scenario tests the recommended set-up, and always runs as with `--recommended`. */
  readonly isRecommended?: true;
  /** `--recommended` does not choose the profile `fast`, which kills a suspended process by design. */
  readonly keepsProfile?: true;
  /** The only application that can have the fault. The scenario runs it without `--app`. */
  readonly app?: AppName;
  /** The scenario calls `faults.loss`, which needs iptables. */
  readonly losesPackets?: true;
  /** With `policy.restart`, the victims must be started again on their hosts, and no instance may be replaced. */
  readonly restarts?: true;
  /** With `mustSpare`: the victim fails for long enough to be deregistered, and must then be registered again. */
  readonly mayDrain?: true;
  /** A controller must leave all members alone. */
  readonly mustSpare?: true;
  /** The victim serves its users throughout, so removing it is always wrong. */
  readonly serves?: true;
  /** The fleet may end unchanged: no member has to be replaced. */
  readonly mayStay?: true;
  /**
   * Sessions of logged-out users may reappear regardless of the controller, because they are restored from outside the
   * cluster, or because the logout reached only a member that had split from the cluster.
   */
  readonly bringsBack?: true;
  /** No user request may fail. */
  readonly mustNotFail?: true;
  /** The fault itself logs users out, whatever a controller does. */
  readonly logsOut?: true;
  /**
   * The victim serves its users from a cluster that has split off, so all of its responses after the fault count as
   * failures.
   */
  readonly misleads?: true;
  /** Fields of the fleet's entry in the fleets file that replace the lab's usual ones. */
  readonly fleetFields?: Readonly<Record<string, unknown>>;
  /** Changes the environment before the users log in and the controller starts. */
  readonly arrange?: (stage: Stage) => Promise<void>;
  /** Starts an operation that is in progress when the fault is injected. It may change the members' roles. */
  readonly prelude?: (stage: Stage) => Promise<void>;
  /** Injects further faults, starting before the main one: in AWS, the hosts' agents or the controller itself. */
  readonly disturb?: (stage: Stage, cast: Cast) => Promise<void>;
  /** Calls, as `service:Action`, that IAM may deny. Any other denied call fails the run. */
  readonly mayBeDenied?: readonly string[];
  /**
   * Resolves once the fault is injected.
   * @returns when it began, in ms since the epoch. If the victims fail in sequence, the times are by instance id, and
   * the run measures the last one.
   */
  readonly strike: (stage: Stage, cast: Cast) => Promise<number | Readonly<Record<string, number>>>;
  /** Makes the scenario a series: these faults strike the fleet one after another, in place of `strike` (run/series). */
  readonly deck?: readonly Card[];
  /** For a transient fault: how long it lasts, and what ends it. */
  readonly passes?: {
    readonly afterMs: number;
    readonly end: (stage: Stage, cast: Cast) => Promise<void>;
  };
  /** How long the whole remediation may take, in ms, if that exceeds the lab's default of 150 s. */
  readonly cureCapMs?: number;
  /** A further condition that must hold after recovery before the run ends. */
  readonly isOver?: (stage: Stage) => boolean;
  /** Ends a run with Quorate early, once it cannot pass. `expect` or the verdict must then name the problem. */
  readonly hasFailed?: (stage: Stage, cast: Cast, sinceFaultMs: number) => boolean;
  /** The minimum observation time, for problems that may appear after remediation. */
  readonly watchMs?: number;
  /** Expectations beyond remediation. @returns a description of each problem; empty if there is none */
  readonly expect?: (played: Played) => readonly string[] | Promise<readonly string[]>;
  /** Returns the scenario's measurements of its own fault, which are added to the result. */
  readonly measured?: () => Pick<ScenarioResult, 'gcPauseMs'>;
  /** What differs with `--tuned`, where Hazelcast drops the member before Quorate acts. */
  readonly whenTuned?: Partial<Pick<Scenario, 'removesItself' | 'expect'>>;
  /** What differs with `--recommended`, where the profile is `fast` and a hung majority is restarted in place. */
  readonly whenRecommended?: Partial<Pick<Scenario, 'restarts' | 'isOver' | 'expect'>>;
  /** What differs with `--tuned` or `--recommended`, where systemd restarts a JVM that crashes or runs out of memory. */
  readonly whenJvmExits?: Partial<Pick<Scenario, 'removesItself' | 'mayStay' | 'expect'>>;
}

/** One fault of a series. The series has its own fleet, so the fault's settings for the fleet have no effect. */
export interface Card {
  readonly fault: Scenario;
  /** Takes the place of `fault` if Quorate has restarted the victim before, because it then replaces the instance. */
  readonly afterRestart?: Scenario;
  /** The role of the first victim. If absent, the seed picks any member. */
  readonly role?: 'master' | 'member';
  /** The victim's process exits, which counts towards a crash loop. */
  readonly isCrash?: true;
  /** The victim responds, but its partition threads are stalled. */
  readonly isStall?: true;
}

/** Scenarios of one theme. */
export interface Theme {
  readonly title: string;
  readonly scenarios: readonly Scenario[];
}

/**
 * Waits until a fault is injected.
 * @returns the time at which the wait began, which counts as the start of the fault
 */
export const at = async (fault: Promise<unknown>): Promise<number> => {
  const beganAtMs = Date.now();
  await fault;
  return beganAtMs;
};
