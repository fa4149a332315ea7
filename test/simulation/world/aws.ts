/** What EC2, Auto Scaling and the load balancer do by themselves, and what they report. */
import type { GroupAction } from '../../../src/core/model/actions.ts';
import type { Fallible } from '../../../src/core/model/observed/fallible.ts';
import { type GroupColor, oppositeGroup } from '../../../src/core/model/observed/identity.ts';
import type { Instance, Inventory, TargetState } from '../../../src/core/model/observed/inventory.ts';
import * as w from '../../support/core/observations.ts';
import { delaysOf } from './canaries.ts';
import type { Trouble } from './faults.ts';
import { actOnInstance } from './instance-actions.ts';
import { hasAddress, isBooted, isHostUp, isPoweredOff, LAUNCH_MS, NEVER, type Node, OUTSIDE } from './node.ts';
import { DRAIN_MS } from './nodes.ts';
import { Refresh } from './refresh.ts';
import type { Truth } from './world.ts';

/** How long the load balancer's health check takes to detect an unhealthy member. */
const CHECK_MS = 5_000;
/** How long a deregistered target is shown as draining. */
const DRAINING_MS = 30_000;
/** How long a terminated instance stays in the group's list. */
const LISTED_MS = 5_000;
/** Auto Scaling notices after about 2 min that EC2 has ended an instance (lab/differences.md). */
const NOTICE_MS = 120_000;
const SPOT_NOTICE_MS = 120_000;
/**
 * For health check type ELB: `GRACE_MS` is the AWS console's default grace period, and `MARK_MS` is how long Auto
 * Scaling takes to mark an unhealthy target.
 */
const GRACE_MS = 300_000;
export const MARK_MS = 15_000;
const GROUP_MAX = 18;

const SIDES = ['blue', 'green'] as const;
const idsOf = (nodes: readonly Node[]) => nodes.map(({ instanceId }) => instanceId);

/** A member that is stalled on only some of its partitions still passes the health check. */
const isPartlyStalled = (truth: Truth, node: Node): boolean =>
  node.process === 'up' && delaysOf(node).fastestMs <= truth.checkTimeoutMs(node);

interface Replacement {
  readonly atMs: number;
  /** A copy of the member, as it was at the time. */
  readonly member: Readonly<Node>;
  readonly wasHealthy: boolean;
  /** When the target was last healthy while its application passed the check. */
  readonly passedAtMs: number;
  /** The target was registered, and its application would have passed a health check. */
  readonly wasServing: boolean;
}

export class Aws {
  /** The instances that Auto Scaling's health checks have replaced. */
  readonly replacements: Replacement[] = [];
  readonly #truth: Truth;
  #stale: Readonly<Record<GroupColor, readonly Instance[]>> = { blue: [], green: [] };
  /** The schedule that resumes a group's processes unless Quorate postpones it. */
  readonly #resumes = new Map<GroupColor, { atMs: number; processes: readonly string[] }>();
  #refresh: Refresh | null = null;
  #areHooksCompleted = false;
  readonly #passedAtMs = new Map<Node, number>();
  /** The targets whose last failed health check timed out. */
  readonly #silent = new Set<Node>();
  /** The targets that somebody other than Quorate has deregistered. */
  readonly #deregistered = new Set<Node>();

  constructor(truth: Truth) {
    this.#truth = truth;
    for (const node of truth.nodes) truth.balancer.addHealthy(node, truth.nowMs + node.n * 1_000);
  }

  strike(trouble: Trouble, struck: readonly Node[]): void {
    const truth = this.#truth;
    const { nowMs } = truth;
    if (trouble.what === 'stale') this.#stale = { blue: this.#instances('blue'), green: this.#instances('green') };
    if (trouble.what === 'badRelease') truth.groups[trouble.side ?? truth.active].hasBadRelease = true;
    if (trouble.what === 'listener')
      truth.balancer.route({ side: trouble.side, ...(trouble.isHalf && { isHalf: true }) });
    if (trouble.what === 'discovery' || trouble.what === 'noCapacity') {
      const untilMs = nowMs + trouble.lastsMs;
      for (const side of trouble.side === undefined ? SIDES : [trouble.side]) {
        if (trouble.what === 'discovery') truth.groups[side].undiscoveredUntilMs = untilMs;
        else truth.groups[side].shortage = { launches: trouble.launches ?? 0, untilMs };
      }
    }
    if (trouble.what === 'badLaunch') truth.groups[truth.active].badLaunch = trouble.as;
    if (trouble.what === 'deregistered') {
      for (const node of trouble.nodes === undefined ? truth.staying() : struck) {
        actOnInstance(truth.groups[node.side], node, { kind: 'deregister', target: node }, nowMs);
        this.#deregistered.add(node);
      }
    }
    if (trouble.what === 'scaleOut') truth.groups[truth.active].scale(0, trouble.size, nowMs);
    if (trouble.what === 'refresh') this.#refresh = new Refresh(truth.groups[truth.active], trouble, nowMs);
    if (trouble.what === 'refreshRollback') this.#refresh?.rollBack(nowMs);
    for (const node of struck) {
      const group = truth.groups[node.side];
      if (trouble.what === 'scaleIn' && group.desired > 3) group.scaleIn(node, nowMs);
      if (trouble.what === 'console') node.terminatedAtMs = nowMs + 2_000;
      if (trouble.what === 'detach') group.detach(node, nowMs);
      if (trouble.what === 'spot') node.reclaimedAtMs = Math.min(node.reclaimedAtMs, nowMs + SPOT_NOTICE_MS);
      if (trouble.what === 'ended') this.#end(node, NOTICE_MS);
      if (trouble.what === 'terminating') {
        group.terminate(node, nowMs, trouble.lastsMs);
        node.lifecycle = trouble.state;
      }
    }
  }

  #end(node: Node, unnoticedMs: number): void {
    const { nowMs } = this.#truth;
    node.terminatedAtMs = Math.min(node.terminatedAtMs, nowMs);
    if (node.lifecycle === 'InService') node.noticedFromMs = nowMs + unnoticedMs;
  }

  get isRefreshing(): boolean {
    return this.#refresh !== null;
  }

  heal(): void {
    const { groups, nowMs } = this.#truth;
    this.#refresh?.cancel(nowMs);
    this.#refresh = null;
    this.#areHooksCompleted = true;
    // Operators undo their own change of the listener if it leads nowhere, or if it is only half made.
    const { balancer, active } = this.#truth;
    if (this.#truth.began('listener', -NEVER) && (groups[active].desired === 0 || balancer.routing.isHalf))
      this.#truth.inject({
        at: nowMs,
        what: 'listener',
        side: groups[active].desired > 0 ? active : oppositeGroup(active),
      });
    for (const node of [...this.#deregistered].filter(({ lifecycle }) => lifecycle === 'InService'))
      actOnInstance(groups[node.side], node, { kind: 'register', target: node }, nowMs);
  }

  #isDetached(side: GroupColor): boolean {
    return this.#truth.lastingOn(side, 'targetGroupDetached').length > 0;
  }

  live(): void {
    const { nowMs, nodes, groups } = this.#truth;
    for (const side of SIDES) groups[side].isFrozen = this.#truth.lastingOn(side, 'scalingSuspended').length > 0;
    for (const [side, { atMs, processes }] of this.#resumes) {
      if (nowMs >= atMs) this.obey({ kind: 'unsuspend', side, processes });
    }
    if (this.#refresh?.live(nowMs) === 'ended') this.#refresh = null;
    for (const node of nodes) {
      if (nowMs >= node.reclaimedAtMs && hasAddress(node, nowMs)) this.#end(node, 0);
      this.#noteFailure(node);
      this.#checkTarget(node);
      if (node.lifecycle === 'InService') this.#check(node);
    }
  }

  /** A closed port refuses the health check, and some applications answer it with an error. Every other fault makes it time out. */
  #noteFailure(node: Node): void {
    if (this.#passes(node)) return;
    const truth = this.#truth;
    const isReached = isHostUp(node, truth.nowMs) && truth.lastingOn(node.side, 'targetsBlocked').length === 0;
    const isError = node.process === 'up' && truth.answersErrors(node);
    if (isReached && (isError || node.process === 'dead' || !isBooted(node, truth.nowMs) || !truth.isPortOpen(node)))
      this.#silent.delete(node);
    else this.#silent.add(node);
  }

  #checkTarget(node: Node): void {
    const { nowMs, groups, balancer } = this.#truth;
    const { healthCheck } = groups[node.side].size;
    if (healthCheck === undefined) return;
    if (this.#isInUse(node) && balancer.forwardsTo(node.side))
      balancer.check(node, healthCheck, () => this.#passes(node) && this.#getsThrough(node), nowMs);
    else balancer.forget(node);
  }

  #getsThrough(node: Node): boolean {
    const isInTime = this.#truth.packetLoss.passesCheck(node, this.#truth.checkTimeoutMs(node));
    if (!isInTime) this.#silent.add(node);
    return isInTime;
  }

  /** Whether the load balancer has the instance as a target. It does not use one that is stopped. */
  #isInUse(node: Node): boolean {
    const { nowMs, groups } = this.#truth;
    return (
      nowMs >= node.launchedAtMs + LAUNCH_MS &&
      nowMs < node.deregisteredAtMs + (groups[node.side].size.balancerLagMs ?? 0) &&
      !isPoweredOff(node, nowMs) &&
      !this.#isDetached(node.side)
    );
  }

  /** Whether the application's health page would answer the load balancer in time now. */
  #passes(node: Node): boolean {
    const isAnswering = node.badSinceMs === null || node.isAlone || isPartlyStalled(this.#truth, node);
    return isAnswering && this.#truth.isPortOpen(node) && !this.#isPageFailing(node) && !this.#showsSymptoms(node);
  }

  #isPageFailing(node: Node): boolean {
    return (
      this.#truth.pageMs(node) > this.#truth.checkTimeoutMs(node) ||
      this.#truth.failsApplication(node, 'balancer') ||
      this.#truth.lastingOn(node.side, 'targetsBlocked').length > 0
    );
  }

  #showsSymptoms(node: Node): boolean {
    const truth = this.#truth;
    return truth.wasStruck('symptoms', node) && truth.staying().some(({ badSinceMs }) => badSinceMs !== null);
  }

  /**
   * Simulates Auto Scaling's health checks. `HealthCheck` marks unhealthy instances, including those that EC2 has
   * stopped or terminated, and `ReplaceUnhealthy` replaces the marked instances.
   */
  #check(node: Node): void {
    const { nowMs, groups } = this.#truth;
    const group = groups[node.side];
    const isFailing =
      group.size.hasElbChecks === true &&
      !this.#isDetached(node.side) &&
      hasAddress(node, nowMs) &&
      nowMs >= node.launchedAtMs + (group.size.graceMs ?? GRACE_MS) &&
      ['unhealthy', 'draining', 'unknown'].includes(this.targetOf(node));
    if (group.size.hasElbChecks && this.targetOf(node) === 'healthy' && this.#passes(node))
      this.#passedAtMs.set(node, nowMs);
    node.unhealthySinceMs = isFailing ? Math.min(node.unhealthySinceMs, nowMs) : NEVER;
    const isFoundStopped = isPoweredOff(node, nowMs) && nowMs >= node.poweredOff!.fromMs + NOTICE_MS;
    const isFound = isFoundStopped || nowMs >= Math.min(node.noticedFromMs ?? NEVER, node.unhealthySinceMs + MARK_MS);
    node.isMarkedUnhealthy ||= isFound && !group.suspended.includes('HealthCheck');
    if (!node.isMarkedUnhealthy || group.suspended.includes('ReplaceUnhealthy') || group.isFrozen) return;
    const wasServing = this.#isInUse(node) && this.#passes(node);
    const [wasHealthy, passedAtMs] = [this.#truth.isGood(node), this.#passedAtMs.get(node) ?? -NEVER];
    this.replacements.push({ atMs: nowMs, member: { ...node }, wasHealthy, wasServing, passedAtMs });
    group.terminate(node, nowMs);
  }

  obey(act: Extract<GroupAction, { kind: 'suspend' | 'unsuspend' | 'markHealthy' }>): void {
    const group = this.#truth.groups[act.side];
    if (act.kind === 'markHealthy') {
      for (const node of group.all.filter(({ instanceId }) => instanceId === act.node.instanceId))
        node.isMarkedUnhealthy = false;
      return;
    }
    const { side, processes } = act;
    const others = group.suspended.filter((each) => !processes.includes(each));
    group.suspended = act.kind === 'suspend' ? [...others, ...processes] : others;
    if (act.kind === 'suspend' && act.untilMs !== undefined) this.#resumes.set(side, { atMs: act.untilMs, processes });
    const scheduled = this.#resumes.get(side)?.processes ?? [];
    if (!scheduled.some((each) => group.suspended.includes(each))) this.#resumes.delete(side);
  }

  /** The processes that are suspended in either group. */
  suspended(): readonly string[] {
    return SIDES.flatMap((side) => this.#truth.groups[side].suspended);
  }

  /** What the group's scaling activities say. */
  #scaling(side: GroupColor, instances: readonly Instance[]): Pick<Inventory, 'scaling'> {
    const { desired } = this.#truth.groups[side];
    const staying = instances.filter(({ lifecycle }) => !lifecycle.startsWith('Terminating'));
    const isFailing = staying.length < desired && this.#truth.lastingOn(side, 'noCapacity').length > 0;
    const isTerminating = staying.length < instances.length;
    const scaling = {
      group: `api-${side}`,
      region: 'eu-west-1',
      stack: 'api',
      ...(isFailing && { launchFailure: 'There is no Spot capacity available that matches your request' }),
      ...(isTerminating && { terminationCause: this.#refresh === null ? 'a user request' : 'an instance refresh' }),
    };
    return isTerminating || staying.length < desired ? { scaling } : {};
  }

  inventory(side: GroupColor): Fallible<Inventory> {
    const truth = this.#truth;
    const { nowMs } = truth;
    const has = (what: Trouble['what']): boolean => truth.lastingOn(side, what).length > 0;
    if (has('inventoryError') || has('groupUnreadable')) return { ok: false, error: 'Throttling' };
    if (has('groupDeleted')) return { ok: false, error: 'there is no such group', isGone: true };
    const instances = truth.lasting('stale').length > 0 ? this.#stale[side] : this.#instances(side);
    const { desired, min, suspended, all, size, isFrozen } = truth.groups[side];
    const own = all.filter(({ lifecycle }) => lifecycle !== OUTSIDE);
    const omitted = own.filter((node) => truth.leftOutUntilMs(node) > nowMs);
    const shown = instances.filter(({ instanceId }) => !idsOf(omitted).includes(instanceId));
    const refresh = {
      kind: 'instanceRefresh',
      detail: 'instance refresh 1 is InProgress',
    } as const;
    const frozen = isFrozen ? ['Launch', 'Terminate'] : [];
    const more: Partial<Inventory> = {
      readAtMs: nowMs,
      ...(!size.lacksTargetHealth && { healthCheckTimeoutMs: truth.checkTimeoutMs({ side }) }),
      ...(size.healthCheck && {
        healthCheckRecoveryMs: size.healthCheck.intervalMs * (size.healthCheck.healthyCount - 1),
        healthCheckDetectionMs: size.healthCheck.intervalMs * size.healthCheck.unhealthyCount,
      }),
      ...(size.isZonal && { isZonal: true }),
      groupTagged: !has('groupUntagged'),
      desired,
      min: Math.min(min, desired),
      max: GROUP_MAX,
      suspended: [...suspended, ...frozen],
      ...(this.#isDetached(side) && { balancerAddresses: [] }),
      ...(size.hasElbChecks === true && { isCheckedByBalancer: true }),
      ...(size.graceMs !== undefined && { healthCheckGraceMs: size.graceMs }),
      ...(!size.lacksTargetHealth && !this.#isDetached(side) && { hasTargetGroup: true }),
      otherActors: [
        ...(this.#refresh !== null && side === truth.active ? [refresh] : []),
        ...frozen.map((name) => ({ kind: 'suspendedProcess', detail: `${name} is suspended` }) as const),
      ],
      ...(this.#refresh !== null && side === truth.active && { refresh: this.#refresh.described() }),
      ...this.#scaling(side, instances),
      deregistrationDelayMs: size.drainMs ?? DRAIN_MS,
      departed: idsOf(own.filter((node) => !hasAddress(node, nowMs) && node.noticedFromMs === null)),
      // Quorate still finds an instance that the group omits, because it queries EC2 for instances that were listed
      // before.
      outside: idsOf(omitted.filter((node) => hasAddress(node, nowMs))),
    };
    return { ok: true, value: w.inventoryOf(shown, more) };
  }

  #isListed({ side, lifecycle, terminatedAtMs, noticedFromMs, noticedAtMs }: Node): boolean {
    if (lifecycle === OUTSIDE) return false;
    if (this.#truth.groups[side].size.hasEndlessHook && !this.#areHooksCompleted) return true;
    const untilMs = Math.max(terminatedAtMs, noticedAtMs) + (lifecycle === 'Detached' ? 0 : LISTED_MS);
    return noticedFromMs !== null || this.#truth.nowMs < untilMs;
  }

  #instances(side: GroupColor): readonly Instance[] {
    const truth = this.#truth;
    const { nowMs, groups } = truth;
    const notice = { kind: 'spotNotice', code: 'marked-for-termination' } as const;
    return groups[side].all
      .filter((node) => node.launchedAtMs <= nowMs && this.#isListed(node))
      .map((node) =>
        w.instance(node.n, {
          address: hasAddress(node, nowMs) ? node.address : '',
          zone: node.zone,
          ec2State: this.#ec2State(node),
          lifecycle:
            groups[side].size.hasEndlessHook && node.lifecycle === 'Terminating' && !hasAddress(node, nowMs)
              ? 'Terminating:Wait'
              : lifecycleOf(node, nowMs),
          tagged: !truth.afflicts('untagged', node),
          ...(truth.afflicts('kept', node) && { kept: { reason: 'a heap dump', untilMs: null } }),
          agentOnline: !truth.lasting('agentDown').some((each) => each.isReported && truth.hit(each, node)),
          // EC2 resets the launch time when it starts a stopped instance.
          launchedAtMs: (!isPoweredOff(node, nowMs) && node.poweredOff?.toMs) || node.launchedAtMs,
          target: groups[side].size.lacksTargetHealth ? 'unknown' : this.targetOf(node),
          ...(this.#silent.has(node) &&
            !groups[side].size.lacksTargetHealth &&
            this.targetOf(node) === 'unhealthy' && { isTargetSilent: true }),
          ...(node.isMarkedUnhealthy && { isMarkedUnhealthy: true }),
          impairments: node.reclaimedAtMs === NEVER ? [] : [{ ...notice, atMs: node.reclaimedAtMs }],
        }),
      );
  }

  #ec2State(node: Node): string {
    const { nowMs } = this.#truth;
    if (!hasAddress(node, nowMs)) return 'terminated';
    if (isPoweredOff(node, nowMs)) return 'stopped';
    return nowMs < node.launchedAtMs + LAUNCH_MS ? 'pending' : 'running';
  }

  targetOf(node: Node): TargetState {
    const { nowMs, balancer } = this.#truth;
    if (this.#isDetached(node.side)) return 'unknown';
    if (node.deregisteredAtMs !== NEVER) return nowMs - node.deregisteredAtMs < DRAINING_MS ? 'draining' : 'unknown';
    const isRunning = hasAddress(node, nowMs) && !isPoweredOff(node, nowMs);
    return balancer.forwardsTo(node.side) && isRunning ? this.#healthOf(node) : 'unused';
  }

  #healthOf(node: Node): TargetState {
    const truth = this.#truth;
    const { nowMs } = truth;
    const { healthCheck, balancerLagMs = 0 } = truth.groups[node.side].size;
    if (healthCheck !== undefined) return truth.balancer.stateOf(node);
    if (nowMs < node.registeredAtMs + balancerLagMs) return 'initial';
    if (truth.lastingOn(node.side, 'targetsBlocked').length > 0) return 'unhealthy';
    if (node.badSinceMs !== null && !node.isAlone && !isPartlyStalled(truth, node)) {
      const hasNeverPassed = node.goodSinceMs > node.badSinceMs;
      return hasNeverPassed || nowMs - node.badSinceMs > CHECK_MS ? 'unhealthy' : 'healthy';
    }
    if (this.#isPageFailing(node)) return 'unhealthy';
    if (!truth.isPortOpen(node)) return 'initial';
    return this.#showsSymptoms(node) ? 'unhealthy' : 'healthy';
  }

  /** The targets that get requests. When none is healthy, the load balancer fails open and uses all that are registered. */
  routed(): readonly Node[] {
    const { nowMs, groups, active } = this.#truth;
    const registered = groups[active].all.filter(
      (node) => node.lifecycle !== OUTSIDE && hasAddress(node, nowMs) && this.#isInUse(node),
    );
    const healthy = registered.filter((node) => this.#healthOf(node) === 'healthy');
    return healthy.length > 0 ? healthy : registered;
  }
}

const lifecycleOf = ({ lifecycle, entersStandbyUntilMs = 0 }: Node, nowMs: number): Node['lifecycle'] =>
  lifecycle === 'Standby' && nowMs < entersStandbyUntilMs ? 'EnteringStandby' : lifecycle;
