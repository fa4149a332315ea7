/**
 * Simulates two Auto Scaling groups behind one load balancer for the failover state machine: their real state at each
 * moment, and what they report. Only what a failover touches is modelled; the lab has real members.
 */

import type { Action, ActionResult } from '../../../src/core/model/actions.ts';
import type { ReplicationReport, SnapshotReport } from '../../../src/core/model/observed/failover.ts';
import type { Fallible } from '../../../src/core/model/observed/fallible.ts';
import type { GroupColor } from '../../../src/core/model/observed/identity.ts';
import type { Instance, Inventory } from '../../../src/core/model/observed/inventory.ts';
import type { ProbeResponses } from '../../../src/prober/evaluate/responses.ts';
import * as w from '../../support/core/observations.ts';
import type { Round } from '../../support/members/evaluated.ts';
import { Balancer } from './balancer.ts';
import { type ReplicationWorker, workerReportOf } from './replication.ts';
import type { Story } from './story.ts';

export interface Member {
  readonly n: number;
  /** The address that EC2 reports. */
  address: string;
  readonly side: GroupColor;
  /** Hazelcast's cluster name. */
  cluster: string;
  readonly launchedAtMs: number;
  readonly bootMs: number;
  /**
   * `stalled`: the member responds, but its partitions do not. `rebooting`: its host is unreachable. `starting`: its
   * port is closed.
   */
  process: 'good' | 'hung' | 'dead' | 'stalled' | 'rebooting' | 'starting';
  terminatedAtMs: number;
  /** Registered with the load balancer. */
  isRegistered: boolean;
  /** The instance is in Auto Scaling's Standby state, in which the group neither counts nor terminates it. */
  isSetAside: boolean;
  /** Auto Scaling has marked the instance unhealthy. Auto Scaling never clears that mark by itself. */
  isMarkedUnhealthy: boolean;
}

interface Group {
  min: number;
  desired: number;
  max: number;
  suspended: string[];
}

const LAUNCH_MS = 5_000;
export const GOING_MS = 20_000;
const KILL_MS = 3_000;
/**
 * How long a target must fail before it is unhealthy, at the load balancer's fastest setting: two checks, 5 s apart.
 */
const FAILED_CHECKS_MS = 10_000;
const HEALTH_CHECK_GRACE_MS = 60_000;
/** The time from the request to remove a member until the other members have re-replicated its data. */
export const COPIES_MS = 12_000;

export class TwoGroups {
  nowMs = w.T0;
  readonly members: Member[] = [];
  readonly groups: Record<GroupColor, Group> = {
    blue: { min: 3, desired: 3, max: 6, suspended: [] },
    green: { min: 0, desired: 0, max: 6, suspended: [] },
  };
  readonly balancer = new Balancer();
  /** The application fails on every member of the blue group, as it would if its database were down. */
  isDatabaseDown = false;
  /** The routing cannot be read until this time. */
  hidesRoutingUntilMs = 0;
  courier: ReplicationWorker | null = null;
  vault: SnapshotReport | null = null;
  /** Why the `hidden` group cannot be read. */
  hides: 'no' | 'unreadable' | 'deleted' = 'no';
  hidden: GroupColor = 'green';
  /** The group that has lost its opt-in tag. */
  disowned: GroupColor | null = null;
  /** When backups are in sync again. */
  copiedAtMs = 0;
  readonly acts: { readonly atMs: number; readonly act: Action }[] = [];
  readonly #story: Story;
  readonly #later: { readonly atMs: number; readonly happen: () => void }[] = [];
  readonly #passedAtMs = new Map<Member, number>();
  #count = 0;
  #refused = 0;

  constructor(story: Story = {}) {
    this.#story = story;
    const { size = 3 } = story;
    Object.assign(this.groups.blue, { min: size, desired: size });
    for (let n = 0; n < size; n += 1) this.#launch('blue', this.nowMs - 3_600_000);
  }

  at(atMs: number, happen: () => void): void {
    this.#later.push({ atMs, happen });
  }

  /** Whether scheduled events remain. */
  get isDue(): boolean {
    return this.#later.length > 0;
  }

  advance(toMs: number): void {
    this.nowMs = Math.max(this.nowMs, toMs);
    for (const each of this.#later.filter(({ atMs }) => atMs <= this.nowMs)) {
      this.#later.splice(this.#later.indexOf(each), 1);
      each.happen();
    }
    for (const side of ['blue', 'green'] as const) {
      this.#checkHealth(side);
      this.#size(side);
    }
  }

  /** The group's members that are not leaving. */
  staying(side: GroupColor): readonly Member[] {
    return this.members.filter(
      (each) => each.side === side && each.terminatedAtMs > this.nowMs + GOING_MS && !each.isSetAside,
    );
  }

  isGood(member: Member): boolean {
    return (
      member.process === 'good' &&
      !(this.isDatabaseDown && member.side === 'blue') &&
      this.nowMs >= member.launchedAtMs + member.bootMs &&
      this.nowMs < member.terminatedAtMs - GOING_MS
    );
  }

  #launch(side: GroupColor, atMs: number): void {
    this.#count += 1;
    const { joinsOld = false, cannotForm = false, cannotStart = false } = this.#story;
    const isNew = side === 'green';
    const own = isNew && cannotForm ? `lonely-${this.#count}` : side;
    this.members.push({
      n: this.#count,
      address: w.addressOf(this.#count),
      side,
      cluster: isNew && joinsOld ? 'blue' : own,
      launchedAtMs: atMs,
      bootMs: isNew && cannotStart ? Infinity : (this.#story.bootMs ?? 15_000),
      process: 'good',
      terminatedAtMs: Infinity,
      isRegistered: true,
      isSetAside: false,
      isMarkedUnhealthy: false,
    });
  }

  /**
   * Simulates Auto Scaling's health checks: the `HealthCheck` process marks instances unhealthy, and `ReplaceUnhealthy`
   * replaces the marked instances. Each process can be suspended separately.
   */
  #checkHealth(side: GroupColor): void {
    const { suspended } = this.groups[side];
    for (const member of this.staying(side)) {
      const isChecked =
        this.#story.isCheckedByBalancer === true &&
        !suspended.includes('HealthCheck') &&
        this.nowMs >= member.launchedAtMs + HEALTH_CHECK_GRACE_MS;
      // The ALB guide says that Auto Scaling can replace a deregistered target, too.
      const isFailing = !member.isRegistered || this.#targetOf(member) === 'unhealthy';
      if (!isFailing) this.#passedAtMs.set(member, this.nowMs);
      const failsForMs = this.nowMs - (this.#passedAtMs.get(member) ?? 0);
      if (isChecked && failsForMs >= FAILED_CHECKS_MS) member.isMarkedUnhealthy = true;
      if (member.isMarkedUnhealthy && !suspended.includes('ReplaceUnhealthy')) {
        this.#terminate(member);
      }
    }
  }

  /** Applies the desired capacity, as Auto Scaling does. */
  #size(side: GroupColor): void {
    const group = this.groups[side];
    const staying = this.staying(side);
    const { capacity = 6 } = this.#story;
    const room = side === 'green' ? Math.min(group.desired, capacity) : group.desired;
    for (let n = staying.length; n < room; n += 1) this.#launch(side, this.nowMs);
    if (this.#story.isProtected === true) return;
    for (const each of staying.slice(group.desired)) this.#terminate(each);
  }

  #terminate(member: Member): void {
    this.copiedAtMs = this.nowMs + COPIES_MS;
    member.terminatedAtMs = Math.min(member.terminatedAtMs, this.nowMs + GOING_MS);
  }

  inventory(side: GroupColor): Fallible<Inventory> {
    if (side === this.hidden && this.hides !== 'no') {
      return this.hides === 'deleted'
        ? { ok: false, error: 'there is no such group', isGone: true }
        : { ok: false, error: 'throttled' };
    }
    const group = this.groups[side];
    const instances = this.members
      .filter((each) => each.side === side)
      .filter((each) => this.nowMs < each.terminatedAtMs || this.#story.hasHook === true)
      .map((each) => this.#instance(each));
    const { min, desired, max, suspended } = group;
    const groupTagged = side !== this.disowned;
    const sizes = { min, desired, max, suspended: [...suspended] };
    const { isCheckedByBalancer } = this.#story;
    const checks = isCheckedByBalancer && { isCheckedByBalancer };
    const more = { readAtMs: this.nowMs, groupTagged, ...sizes, ...checks };
    return { ok: true, value: w.inventoryOf(instances, more) };
  }

  #instance(member: Member): Instance {
    const isGoing = member.terminatedAtMs <= this.nowMs + GOING_MS;
    const isLaunched = this.nowMs >= member.launchedAtMs + LAUNCH_MS;
    if (this.nowMs >= member.terminatedAtMs) {
      const ended = { address: '', lifecycle: 'Terminating:Wait', ec2State: 'terminated' };
      return w.instance(member.n, { ...ended, launchedAtMs: member.launchedAtMs });
    }
    return w.instance(member.n, {
      address: member.address,
      lifecycle: isGoing ? 'Terminating' : member.isSetAside ? 'Standby' : 'InService',
      ec2State: isGoing ? 'shutting-down' : isLaunched ? 'running' : 'pending',
      launchedAtMs: member.launchedAtMs,
      target: this.#targetOf(member),
      ...(member.isMarkedUnhealthy && { isMarkedUnhealthy: true }),
    });
  }

  #targetOf(member: Member): Instance['target'] {
    if (member.isSetAside) return 'unknown';
    if (!member.isRegistered) return 'unused';
    const { side, launchedAtMs, bootMs } = member;
    const runsFromMs = launchedAtMs + LAUNCH_MS;
    const upAtMs = launchedAtMs + bootMs;
    const isGood = this.isGood(member);
    return this.balancer.targetOf({ side, runsFromMs, upAtMs, isGood }, this.nowMs);
  }

  round(observer: string, ids: readonly string[]): Round {
    const sights = this.members
      .filter((each) => ids.includes(w.idOf(each.n)))
      .map((each) => [w.idOf(each.n), this.#sight(each)] as const);
    return { observer, sighted: true, sights: Object.fromEntries(sights), crossings: [] };
  }

  #sight(member: Member): ProbeResponses {
    const isUp = this.nowMs >= member.launchedAtMs + member.bootMs;
    if (this.nowMs >= member.terminatedAtMs - GOING_MS || !isUp || member.process === 'dead') {
      return w.killed;
    }
    if (member.process === 'hung') return w.hung;
    if (member.process === 'rebooting') return w.vanished;
    if (member.process === 'starting') return w.killed;
    // A hung member stays in its peers' member lists, because the heartbeat timeout is long.
    const lists = this.members.filter(
      (each) =>
        each.cluster === member.cluster &&
        !['dead', 'rebooting', 'starting'].includes(each.process) &&
        this.nowMs >= each.launchedAtMs + each.bootMs &&
        this.nowMs < each.terminatedAtMs - GOING_MS,
    );
    const copied = { answer: 'ok', value: this.nowMs >= this.copiedAtMs, tookMs: 2 } as const;
    const sight = { ...w.works(...lists.map(({ n }) => n)), safe: copied };
    if (member.process === 'stalled') {
      const canary = { answer: 'silent', partition: 7, forMs: 500 } as const;
      return { ...sight, canary, application: w.NO_ANSWER };
    }
    if (this.isDatabaseDown && member.side === 'blue') return { ...sight, application: w.NO_ANSWER };
    if (member.side === this.#story.cannotBeRead && member.n > (this.#story.size ?? 3)) {
      return { ...w.zombie, application: sight.application };
    }
    return this.#story.isMute === true && member.side === 'green'
      ? { ...sight, application: w.killed.application }
      : sight;
  }

  /** What the member's host reports about the service (infra/host/ask-host.sh). */
  serviceOf(instanceId: string): string {
    const member = this.members.find(({ n }) => w.idOf(n) === instanceId);
    if (member?.process === 'rebooting') return 'unknown';
    return member?.process === 'dead' ? 'failed' : 'running';
  }

  word(): ReplicationReport | null {
    const isThere = this.courier !== null && this.nowMs >= this.courier.startedAtMs;
    return this.courier === null || !isThere ? null : workerReportOf(this.courier, this.#story, this.nowMs);
  }

  /** Whether a verification request through the load balancer succeeds. */
  answersPreview(): boolean {
    // Without a verification rule, the request goes to the group that receives user traffic.
    const there = this.balancer.routing.preview ?? this.balancer.routing.side;
    const isGood = this.members.some((each) => each.side === there && this.isGood(each));
    return this.#story.isMute !== true && isGood;
  }

  perform(act: Action): ActionResult['outcome'] {
    this.acts.push({ atMs: this.nowMs, act });
    if ('target' in act) return this.#touch(act);
    if (act.kind === this.balancer.refuses) return 'failed';
    switch (act.kind) {
      case 'scale':
        Object.assign(this.groups[act.side], { min: act.min, desired: act.desired });
        return 'done';
      case 'suspend':
        this.groups[act.side].suspended = [...new Set([...this.groups[act.side].suspended, ...act.processes])];
        return 'done';
      case 'unsuspend':
        this.groups[act.side].suspended = this.groups[act.side].suspended.filter(
          (each) => !act.processes.includes(each),
        );
        return 'done';
      case 'markHealthy':
        if (this.#story.isMarkingDenied === true) return 'failed';
        for (const each of this.members) {
          if (w.idOf(each.n) === act.node.instanceId) each.isMarkedUnhealthy = false;
        }
        return 'done';
      case 'preview':
        return this.balancer.lead({ preview: act.side }, this.nowMs);
      case 'endPreview':
        return this.balancer.lead({ preview: null }, this.nowMs);
      case 'switch':
        return this.balancer.lead(
          this.#story.switchesInTwo === true && this.balancer.routing.isHalf !== true
            ? { side: null, preview: null, isHalf: true }
            : { side: act.side },
          this.nowMs,
        );
      case 'carry':
      case 'restore':
        this.#refused += 1;
        if (this.#refused <= (this.#story.carriesRefused ?? 0)) return 'deferred';
        this.courier = {
          job: act.job,
          isRestoring: act.kind === 'restore',
          startedAtMs: this.nowMs + (this.#story.courierColdMs ?? 0),
          endAtMs: Infinity,
          diedAtMs: Infinity,
        };
        return 'done';
      case 'dismiss':
        return this.#touch({ kind: 'replace', target: act.node, shrink: false });
      case 'keep':
        this.vault = { takenAtMs: this.nowMs, entries: 9, bytes: 900, tookMs: 5, error: null };
        return 'done';
      case 'endCarry':
        if (this.courier?.job !== act.job) return 'done';
        if (this.nowMs < this.courier.startedAtMs) this.courier = null;
        else {
          this.courier.endAtMs = Math.min(this.courier.endAtMs, this.nowMs + 2_000);
        }
        return 'done';
    }
  }

  #touch(act: Extract<Action, { target: unknown }>): ActionResult['outcome'] {
    const member = this.members.find(({ n }) => w.idOf(n) === act.target.instanceId);
    if (member === undefined) return 'failed';
    if (act.kind === 'kill') {
      this.at(this.nowMs + KILL_MS, () => {
        member.process = 'dead';
      });
    }
    if (act.kind === 'deregister' || act.kind === 'register') {
      member.isRegistered = act.kind === 'register';
    }
    if (act.kind === 'replace' || act.kind === 'terminate') {
      member.isSetAside = false;
      this.#terminate(member);
    }
    return 'done';
  }

  /** The members that receive user traffic. */
  serving(): readonly Member[] {
    const { side } = this.balancer.routing;
    return this.members.filter((each) => each.side === side && this.isGood(each));
  }
}
