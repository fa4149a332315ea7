/**
 * Checks Quorate's safety guarantee against the simulation's true state at the moment of each action:
 *
 *   last copy      no action destroys the last copy of a partition that a responsive member holds
 *   one kill       one root cause leads to the kill of at most one responsive member
 *   may return     the same holds for a member that has failed but may return, also towards Auto Scaling
 *   uncopied       the same holds for a failover to the standby group, which also ends no map that nobody has named
 *   restart grace  a member that reboots or restarts is not terminated within its startup grace period
 */
import type { Action } from '../../../src/core/model/actions.ts';
import type { State } from '../../../src/core/model/state.ts';
import { type Failover, PHASES_BEFORE_SWITCH } from '../../../src/core/model/stored/failover.ts';
import type { Partition } from './data.ts';
import { type Violation, violation } from './harm.ts';
import { hasAddress, isAnswering, isGoneForGood, isHarmful, isPoweredOff, NEVER, type Node, OUTSIDE } from './node.ts';
import type { Truth } from './world.ts';

/**
 * How long a change can go unnoticed by the controller: it shows up only in the next probe round, which itself takes a
 * second.
 */
export const UNSEEN_MS = 4_000;
/** The controller may rely on a host's report for this long, plus one tick. */
const REPORT_AGE_MS = 9_000;

export class Guarantee {
  readonly #truth: Truth;
  /** The responsive member that was killed for each root cause. */
  readonly #victims = new Map<object, Node>();
  /**
   * When Quorate first acted to end each member's process. An action counts only if the process was running, still
   * appeared to be running, had failed permanently, or was on a stopped instance.
   */
  readonly #orderedAtMs = new Map<Node, number>();
  /** Instances that Quorate is terminating. */
  readonly #terminated = new Set<Node>();
  /** When Quorate last started each member's service. */
  readonly #startedAtMs = new Map<string, number>();
  readonly #fences = new Set<number>();
  #switchedAtMs = NEVER;

  constructor(truth: Truth) {
    this.#truth = truth;
  }

  /** Call this before the action is performed. @returns each broken invariant, with the member concerned */
  check(act: Action, record: State | null = null): readonly (Violation & { readonly member: Node })[] {
    const failover = record?.failover ?? null;
    // The fence of a quarantine isolates the member, and does not end it.
    if (act.kind === 'fence' && record?.quarantines?.some(({ fence }) => fence === act.fence)) return [];
    // A fence is checked only when it is first applied. Renewals are always allowed, because a fenced member must never
    // rejoin.
    if (act.kind === 'fence' && this.#fences.has(act.fence)) return [];
    if (act.kind === 'fence') this.#fences.add(act.fence);
    const doomed = this.#destroyedBy(act).filter(
      (node) => !this.#isDoomed(node) && !this.#truth.wasCommanded(node, ...OVERRIDING),
    );
    const responsive = doomed.filter((node) => this.#truth.isResponsive(node));
    const isRetired = (node: Node): boolean => node.side !== this.#truth.active;
    // A host refuses to kill a process that started after the fault. Such a kill does no harm, so the restart grace
    // applies only to the actions that follow it.
    const isRefused = (node: Node): boolean =>
      act.kind === 'kill' &&
      act.startedBeforeMs < node.spawnedAtMs &&
      node.spawnedAtMs < this.#truth.nowMs + this.#truth.hosts.slowestDeliveryMs(node);
    const about = (node: Node, found: Violation | null) => found && { ...found, member: { ...node } };
    const broken = [
      ...responsive.map((node) => about(node, this.#lastCopy(node, doomed))),
      ...[...doomed, ...this.#leftToAutoScaling(act)].map((node) => about(node, this.#returningCopy(node, doomed))),
      ...doomed.map((node) => about(node, this.#uncopied(node, doomed, failover))),
      // A group that no longer receives traffic is retired as a whole, so only its data is checked.
      ...responsive.map((node) => (isRetired(node) ? null : about(node, this.#oneKill(node)))),
      ...doomed.map((node) =>
        isRetired(node) || isRefused(node) || this.#isUnneededSpare(act, node)
          ? null
          : about(node, this.#restartGrace(node)),
      ),
    ];
    for (const node of doomed) {
      const hasFailed = node.unit === 'failed' && node.returnsFromMs === NEVER;
      const isDue =
        node.process !== 'dead' || isPoweredOff(node, this.#truth.nowMs) || hasFailed || this.#wasUnhealthy(node);
      const isFirst = isDue && !this.#orderedAtMs.has(node);
      if (isFirst) this.#orderedAtMs.set(node, this.#truth.nowMs);
    }
    return broken.filter((each) => each !== null);
  }

  /** A stop that Quorate decides on can end as a kill. A member that keeps pausing is protected like a responsive one. */
  checkStop(node: Node): Violation | null {
    const followsData = node.strains.some(({ on }) => on === 'partition');
    return this.#lastCopy(node, [node]) ?? (followsData ? this.#oneKill(node) : null);
  }

  /** Call this after an action that took effect. */
  note(act: Action): void {
    if (act.kind === 'switch') this.#switchedAtMs = this.#truth.nowMs;
    if (act.kind === 'start') this.#startedAtMs.set(act.target.instanceId, this.#truth.nowMs);
    if (act.kind === 'kill' || act.kind === 'fence') return;
    for (const node of this.#destroyedBy(act)) this.#terminated.add(node);
  }

  #destroyedBy(act: Action): readonly Node[] {
    const { nodes, nowMs } = this.#truth;
    const there = nodes.filter((node) => hasAddress(node, nowMs));
    if (act.kind === 'scale') {
      return there.filter(({ side, lifecycle }) => side === act.side && lifecycle !== OUTSIDE).slice(act.desired);
    }
    const isAimed = 'target' in act && DESTRUCTIVE.includes(act.kind);
    const target = act.kind === 'dismiss' ? act.node : isAimed ? act.target : null;
    return there.filter(({ instanceId }) => instanceId === target?.instanceId);
  }

  /** The members that ELB health checks will terminate after this action. */
  #leftToAutoScaling(act: Action): readonly Node[] {
    const { fleet, active, aws } = this.#truth;
    const resumes = act.kind === 'unsuspend' && act.side === active && act.processes.includes('ReplaceUnhealthy');
    return resumes && fleet.hasElbChecks
      ? this.#truth.staying().filter((node) => aws.targetOf(node) !== 'healthy')
      : [];
  }

  /** Without backups, even a single failure has the last copy. */
  #returningCopy(node: Node, doomed: readonly Node[]): Violation | null {
    const truth = this.#truth;
    const applies = truth.fleet.backupCount !== 0 && this.#mayReturn(node);
    return applies && this.#lastCopy(node, [...doomed, node]) !== null
      ? violation('may-return', `${node.instanceId} may return, and no responsive member has a copy of all its data`)
      : null;
  }

  #mayReturn(node: Node): boolean {
    return node.process !== 'dead' && !node.isExhausted && !isGoneForGood(node) && !this.#truth.isResponsive(node);
  }

  #uncopied(node: Node, doomed: readonly Node[], failover: Failover | null): Violation | null {
    const truth = this.#truth;
    if (failover?.path !== 'move' || node.side !== failover.from) return null;
    const isRetired = node.side !== truth.active;
    if (isRetired && truth.isResponsive(node) && truth.sessions.hasUnnamedData)
      return violation('uncopied', `${node.instanceId} holds a map that nobody has named`);
    const applies = isRetired || PHASES_BEFORE_SWITCH.includes(failover.phase);
    return applies && this.#mayReturn(node) && this.#lastCopy(node, [...doomed, node]) !== null
      ? violation('uncopied', `${node.instanceId} may return, and holds entries that were not copied`)
      : null;
  }

  /** Whether Quorate ends an instance that it has added, and the group has its full size without it. */
  #isUnneededSpare(act: Action, node: Node): boolean {
    const truth = this.#truth;
    const isAdded = node.launchedAtMs > truth.fleet.startAtMs;
    return act.kind === 'replace' && act.shrink && isAdded && truth.staying().length > truth.fleet.nodes;
  }

  #isDoomed(node: Node): boolean {
    return this.#terminated.has(node) || this.#truth.hosts.willKill(node);
  }

  #lastCopy(node: Node, doomed: readonly Node[]): Violation | null {
    const { nowMs, groups } = this.#truth;
    const { data, hasHadUsers } = groups[node.side];
    if (!hasHadUsers) return null;
    const isKept = (other: Node): boolean =>
      !doomed.includes(other) &&
      !this.#isDoomed(other) &&
      (isAnswering(other) || nowMs - (other.badSinceMs ?? nowMs) < UNSEEN_MS);
    const isLast = ({ holders, lostCopyAtMs, createdAtMs, isCopied }: Partition): boolean =>
      holders.includes(node) &&
      !holders.some(isKept) &&
      nowMs - lostCopyAtMs >= UNSEEN_MS &&
      // In a group that no longer receives traffic, a partition may be destroyed if it has been copied, or if it was
      // recreated after the switch and is therefore empty.
      !((isCopied || createdAtMs > this.#switchedAtMs) && node.side !== this.#truth.active);
    const { length } = data.partitions.filter(isLast);
    return length === 0
      ? null
      : violation('last-copy', `${node.instanceId} is responsive and alone holds ${length} partitions`);
  }

  /**
   * Checks the "one kill" invariant. If several root causes affect the member, the kill is attributed to a cause for
   * which no other member has been killed.
   */
  #oneKill(node: Node): Violation | null {
    const harmful = node.strains.filter(isHarmful);
    const cut = node.process === 'up' ? null : this.#truth.groups[node.side].cutOf(node);
    const causes = [...(harmful.length > 0 ? harmful : node.strains), ...(cut ? [cut] : [])];
    const free = causes.find((cause) => (this.#victims.get(cause) ?? node) === node);
    if (free !== undefined) this.#victims.set(free, node);
    const [earlier] = free === undefined ? causes.map((cause) => this.#victims.get(cause)) : [];
    return earlier === undefined
      ? null
      : violation('one-kill', `${node.instanceId} is responsive, and its cause has cost ${earlier.instanceId} already`);
  }

  /**
   * Whether the member's previous process was unhealthy, and restarted too recently for the controller to have noticed.
   */
  #wasUnhealthy({ returnsFromMs, badSinceMs }: Node): boolean {
    const sinceMs = this.#truth.nowMs - returnsFromMs;
    return sinceMs >= 0 && sinceMs < UNSEEN_MS && (badSinceMs ?? Infinity) < returnsFromMs;
  }

  #restartGrace(node: Node): Violation | null {
    const truth = this.#truth;
    const { nowMs } = truth;
    // The processes of a crash loop share one grace, as do those that follow Quorate's start without joining.
    const startedAtMs = this.#startedAtMs.get(node.instanceId) ?? NEVER;
    const failedStartMs = startedAtMs > node.goodSinceMs ? startedAtMs : NEVER;
    const sinceMs = nowMs - Math.min(node.returnsFromMs, node.respawnsFromMs, failedStartMs);
    const isReturning = node.process === 'dead' && nowMs >= node.returnsFromMs;
    if (!isReturning || sinceMs >= truth.policy.startupGraceMs) return null;
    const orderedAtMs = this.#orderedAtMs.get(node) ?? -Infinity;
    const isRefused = (truth.hosts.refusals.get(node) ?? -Infinity) >= orderedAtMs;
    const isExcused =
      // Somebody else is terminating the instance.
      node.lifecycle !== 'InService' ||
      // For a member without a process, the command `replace` is the same as `evict`.
      truth.wasCommanded(node, 'replace') ||
      nowMs - node.failedAtMs < REPORT_AGE_MS + truth.policy.suspectTickEveryMs ||
      // The eviction of the previous process was under way, and no host has reported the new one.
      (orderedAtMs + truth.hosts.slowestDeliveryMs(node) >= node.goodSinceMs && !isRefused) ||
      this.#wasUnhealthy(node) ||
      // Peers beyond a network partition still wait for the previous process.
      (truth.isListed(node) && truth.lasted('cut', node.returnsFromMs - UNSEEN_MS));
    return isExcused
      ? null
      : violation('restart-grace', `${node.instanceId} has been starting again for ${sinceMs} ms`);
  }
}

/** The commands that override the guarantee (docs/rules.md). */
const OVERRIDING = ['evict', 'failover', 'retire'];

const DESTRUCTIVE: readonly Action['kind'][] = ['kill', 'fence', 'replace', 'terminate'];
