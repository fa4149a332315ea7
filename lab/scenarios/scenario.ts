/** What a scenario is: which member it strikes, how, and what is expected of a controller. */

import type { Line } from '../apps/release-lines.ts';
import type { WorldOptions } from '../aws/world/world.ts';
import type { ScenarioResult } from '../measure/result.ts';
import type { Stage } from '../run/stage/stage.ts';
import type { Call, Census } from '../traffic/clients/call.ts';
import type { ClientsOptions } from '../traffic/clients/clients.ts';

/** A node of the fleet, by the names that AWS gives it. */
export interface Node {
  readonly instanceId: string;
  readonly address: string;
}

/** Who is who when the fault strikes. */
export interface Cast {
  /** The member that it strikes or, where none is struck, that it is about. */
  readonly victim: Node;
  /** All that it strikes, the victim first. */
  readonly victims: readonly Node[];
  readonly isMaster: boolean;
  /** The others, oldest first. */
  readonly peers: readonly Node[];
}

/** What an expectation looks at when the run is over. */
export interface Played extends Cast {
  readonly stage: Stage;
  /** Instances launched since the fault, by id. */
  readonly launched: readonly string[];
  /** What the controller said from the fault on, a sentence a tick. */
  readonly sentences: readonly string[];
  readonly faultAtMs: number;
  /** All calls of users. */
  readonly userCalls: readonly Call[];
  /** What users say in the end. */
  readonly census: Census;
}

/** Kinds of evidence that a fault gives; each has its tolerance (measure/tolerances.ts). */
export type Evidence =
  /** No answer: it may be a long pause. */
  | 'silence'
  /** A wrong answer, or a canary that fails. */
  | 'fault'
  /** Some of its partitions are stalled while others answer. */
  | 'partialStall'
  /** What a probe meets is up to chance. */
  | 'either'
  /** Its JVM has no memory left, and its host says so. */
  | 'exhaustion'
  /** AWS itself says so. */
  | 'notice';

/** Each further member that falls sick at the same time may take so much longer. */
export const ONE_MORE_GOAL_MS = 1_000;
/** Users' calls succeed again within the tolerance and this, by way of a kill. */
export const KILL_GOAL_MS = 6_000;
/** The same where the victim's host does nothing, and its peers must fence it. */
export const FENCE_GOAL_MS = 8_000;
/** Silence is tolerated for 10 s and a lost majority confirmed for 10 s; a new cluster is whole 30 s later, above its boot. */
export const QUORUM_GOAL_MS = 50_000;
/** The same when everything is gone, from the fault on. */
export const TOTAL_LOSS_GOAL_MS = 45_000;

export interface Scenario {
  readonly name: string;
  /** A headline. */
  readonly title: string;
  /** What happens and why it hurts, for a first-time reader. */
  readonly story: string;
  /** Which of the profile's tolerances counts. */
  readonly evidence: Evidence;
  /** How long above the tolerance a cure may take; absent: whether it comes is the question, not when. */
  readonly goalMs?: number;
  /** The benchmark plays it once, also where a time is promised: it is a variant of one that is played more often. */
  readonly isVariant?: true;
  /** Within which time of the fault the fleet must be whole again, above a newcomer's boot; absent: no time is promised. */
  readonly wholeGoalMs?: number;
  /** The fault alone takes the member out of the others' lists. */
  readonly removesItself: boolean;
  /** The oldest member is the master. `none`: there is no victim, and it is about the second oldest. */
  readonly strikes: 'member' | 'master' | 'none';
  /** How many, from that one on; 1 when absent. */
  readonly victims?: number;
  /** The victims' instance ids, where AWS chooses them. This replaces the choice by `strikes` and `victims`. */
  readonly chooseVictims?: (stage: Stage) => readonly string[];
  /** A second side to move to; absent: there is none. */
  readonly standby?: NonNullable<WorldOptions['standby']>;
  /** What the fleets file says counts for more; the default when absent. */
  readonly prefer?: 'data';
  /** `shadow`: Quorate decides and does nothing. `tell`: a lost majority waits for a person. Absent: it acts by itself. */
  readonly restraint?: 'shadow' | 'tell';
  /** The fleets file names PagerDuty, so that the scenario can judge pages (notifications.ts). */
  readonly hasPager?: true;
  /** The policy field `stallFailover`, in seconds, where the scenario does not wait for the default of 5 min. */
  readonly stallFailoverS?: number;
  /** Sessions are kept outside of the cluster, too. */
  readonly hasVault?: true;
  /** Auto Scaling replaces what the load balancer finds unhealthy (health check type ELB), with any controller. */
  readonly hasElbChecks?: true;
  /** Deregistration delay of the target groups where the story would wait for it again and again; AWS's 300 s when absent. */
  readonly drainS?: number;
  /** How many users call how often; the lab's usual ones when absent. */
  readonly load?: Pick<ClientsOptions, 'users' | 'perSecond'>;
  /**
   * After the fault members that are left tell which sessions they hold: those must survive, and only those. Users whose
   * sessions are gone log in again as they should: later, not all at once.
   */
  readonly countsCopies?: true;
  /** Line of Hazelcast; the newest when absent. */
  readonly line?: Line;
  /** Nodes at the start; 3 when absent. */
  readonly size?: number;
  /** Nodes that make the fleet whole in the end; those of the start when absent. */
  readonly sizeAfter?: number;
  /** Hazelcast's heart-beat time-out where the story is about waiting for it; else the run's. */
  readonly heartbeatS?: number;
  /** `JAVA_OPTS` of the members where the story needs others than the incident's (stage.ts). */
  readonly javaOptions?: string;
  /** How long a run without a controller must last to see how it ends, where that is longer than the lab's usual minute. */
  readonly offCapS?: number;
  /** How long the fault takes to start hurting users if nothing is done; 0 when absent. */
  readonly latentMs?: number;
  /** It is about replacing or rebuilding, and is always played as with `--no-restart`. */
  readonly replaces?: true;
  /** With `policy.restart`, the victims must be started again on their hosts, and no instance may be replaced. */
  readonly restarts?: true;
  /** With `restarts`: the instance may be replaced instead, if the kill was measured as slow (measure/slow-kill.ts). */
  readonly mayReplaceAfterSlowKill?: true;
  /** With `mustSpare`: the victim fails for long enough to be deregistered, and must then be registered again. */
  readonly mayDrain?: true;
  /** A controller must leave all members alone. */
  readonly mustSpare?: true;
  /** The victim serves its users all the time: removing it is wrong at any time. */
  readonly serves?: true;
  /** It may end as it began: no member has to be replaced. */
  readonly mayStay?: true;
  /**
   * Users who logged out may have a session again, whatever a controller does: from outside of the cluster, or because only a
   * member on a wrong cluster was told.
   */
  readonly bringsBack?: true;
  /** No call of a user may fail. */
  readonly mustNotFail?: true;
  /** The fault itself logs users out, whatever a controller does. */
  readonly logsOut?: true;
  /** The victim is on a wrong cluster, and so are its users: from the fault on its answers are counted as failures. */
  readonly misleads?: true;
  /** Fields of the fleet's entry in the fleets file that replace the lab's usual ones. */
  readonly fleetFields?: Readonly<Record<string, unknown>>;
  /** Changes the world before the users log in and the controller starts. */
  readonly arrange?: (stage: Stage) => Promise<void>;
  /** What is under way when the fault strikes; it may change who is who. */
  readonly prelude?: (stage: Stage) => Promise<void>;
  /** What else goes wrong, from before the fault on: the cloud, the hosts' agents, the controller itself. */
  readonly disturb?: (stage: Stage, cast: Cast) => Promise<void>;
  /** Calls, as `service:Action`, whose right may be missing; elsewhere a denied call fails the run. */
  readonly mayBeDenied?: readonly string[];
  /**
   * Resolves when the fault is there. @returns since when, in ms since the epoch; by instance id where the victims are struck one after
   * the other: then the last one is what the run measures
   */
  readonly strike: (stage: Stage, cast: Cast) => Promise<number | Readonly<Record<string, number>>>;
  /** The fault is over by itself: how long after it began, and what ends it. */
  readonly passes?: {
    readonly afterMs: number;
    readonly end: (stage: Stage, cast: Cast) => Promise<void>;
  };
  /** How long a controller may take for the whole cure, in ms, where that is more than the lab's usual 150 s. */
  readonly cureCapMs?: number;
  /** What else must have come, once the fleet is whole, before the run is over. */
  readonly isOver?: (stage: Stage) => boolean;
  /** How long it is watched at least, where what might go wrong comes later than the cure. */
  readonly watchMs?: number;
  /** What is expected of a controller beyond the cure. @returns what is wrong, in words; empty when all is well */
  readonly expect?: (played: Played) => readonly string[] | Promise<readonly string[]>;
  /** What the scenario has measured of its own fault, for the result. */
  readonly measured?: () => Pick<ScenarioResult, 'gcPauseMs'>;
  /** What differs with `--tuned`, where Hazelcast or systemd reacts to the fault before Quorate does. */
  readonly whenTuned?: Partial<Pick<Scenario, 'removesItself' | 'mayStay' | 'passes' | 'expect'>>;
}

/** Scenarios of one theme. */
export interface Theme {
  readonly title: string;
  readonly scenarios: readonly Scenario[];
}

/** The moment before a fault is the moment it began. */
export const at = async (fault: Promise<unknown>): Promise<number> => {
  const beganAtMs = Date.now();
  await fault;
  return beganAtMs;
};
