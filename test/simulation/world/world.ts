/**
 * The ground truth of a story: the real state of members, probers and AWS at each moment, and what they report.
 * The model is as small as possible while still misleading the controller as production does: zombies that answer
 * intermittently, lossy or blind probers, isolated zones, inconsistent member lists, inventories that fail, lag or omit
 * instances, and health checks that fail on the wrong members.
 */

import type { Action, ActionResult, GroupAction } from '../../../src/core/model/actions.ts';
import { type GroupColor, oppositeGroup } from '../../../src/core/model/observed/identity.ts';
import type { Policy } from '../../../src/core/policy.ts';
import { T0 } from '../../support/core/observations.ts';
import { Aws } from './aws.ts';
import { Balancer } from './balancer.ts';
import { Degradation } from './degradation.ts';
import { affectsApplication, canEndEarly, hasEndedEarly } from './fault-ends.ts';
import type { Trouble } from './faults.ts';
import type { Fleet } from './fleet.ts';
import { Hosts, isForHosts } from './hosts.ts';
import { actOnInstance } from './instance-actions.ts';
import { Load } from './load.ts';
import { Maintenance } from './maintenance.ts';
import { applicationMs, hasAddress, isAnswering, isBooted, NEVER, type Node, OUTSIDE } from './node.ts';
import { Nodes } from './nodes.ts';
import { PacketLoss } from './packet-loss.ts';
import { policyOf } from './policies.ts';
import { Probes } from './probes.ts';
import { Sessions } from './sessions.ts';

/**
 * The longest step by which simulated time advances, so that the fleet and its users are also updated between rare
 * ticks.
 */
const STEP_MS = 1_000;

const NONE: readonly never[] = [];

export interface Story extends Fleet {
  readonly troubles: readonly Trouble[];
  /**
   * If set, a fault's member number is an index into all instances in launch order, instead of into those currently in
   * service.
   */
  readonly namesInstances?: boolean;
}

export class Truth {
  /** The SSM documents are those of the previous release. */
  hasPreviousDocuments = false;
  nowMs: number;
  readonly policy: Policy;
  readonly groups: Readonly<Record<GroupColor, Nodes>>;
  readonly balancer = new Balancer();
  readonly fleet: Fleet;
  readonly aws: Aws;
  readonly hosts: Hosts;
  readonly maintenance = new Maintenance(this);
  readonly packetLoss = new PacketLoss(this);
  readonly load = new Load(this);
  readonly degradation = new Degradation(this);
  readonly probes: Probes;
  readonly sessions: Sessions;
  /** Called whenever time has passed. */
  onPass: (() => void) | null = null;
  /** Called when an operator gives a command, with the member that it names. */
  onCommand: ((command: Extract<Trouble, { what: 'command' }>, node?: Node) => void) | null = null;
  #troubles: readonly Trouble[] = [];
  /** The kinds of fault in the story. Most questions are about other kinds, and need no search. */
  readonly #kinds = new Set<Trouble['what']>();
  /** The members that each fault affected. */
  readonly #struck = new Map<Trouble, readonly Node[]>();
  /** How many running members each fault met. A fault for a process that is already down or hung changes nothing. */
  readonly effective = new Map<Trouble, number>();
  /** When each fault that can end early did so; `NEVER` while it has not. */
  readonly #earlyEnds = new Map<Trouble, number>();
  readonly #knowsAgents: boolean;
  readonly #namesInstances: boolean;
  #commands = 0;
  #answers: Extract<Trouble, { what: 'answer' }>[] = [];

  constructor(story: Story) {
    this.nowMs = Math.min(T0, story.startAtMs);
    this.policy = policyOf(story);
    this.fleet = story;
    this.#knowsAgents = story.seed % 2 === 1;
    this.#namesInstances = story.namesInstances === true;
    for (const trouble of story.troubles) this.inject(trouble);
    this.groups = {
      blue: new Nodes('blue', this.nowMs, story),
      green: new Nodes('green', this.nowMs, { ...story, nodes: 0, ...story.standby }),
    };
    for (const group of Object.values(this.groups)) group.closeDelayMs = (node) => this.packetLoss.closeDelayMs(node);
    this.aws = new Aws(this);
    this.hosts = new Hosts(this, story.seed);
    this.probes = new Probes(this, story.seed);
    this.sessions = new Sessions(this, story.replication);
  }

  /** Adds a fault to a story that is already running. */
  inject(trouble: Trouble): void {
    this.#troubles = [...this.#troubles, trouble].sort((a, b) => a.at - b.at);
    this.#kinds.add(trouble.what);
  }

  /** The group that receives traffic. Faults are injected there. */
  get active(): GroupColor {
    return this.balancer.active;
  }

  get #nodes(): Nodes {
    return this.groups[this.active];
  }

  get nodes(): readonly Node[] {
    const { blue, green } = this.groups;
    return green.all.length === 0 ? blue.all : [...blue.all, ...green.all];
  }

  find(instanceId: string | null): Node | undefined {
    return this.nodes.find((node) => node.instanceId === instanceId);
  }

  /** The instances that the group considers in service. */
  staying(): readonly Node[] {
    return this.#nodes.staying(this.nowMs);
  }

  get nextFaultAtMs(): number {
    return this.#troubles.find((each) => !this.#struck.has(each))?.at ?? NEVER;
  }

  /** Whether a fault that has begun will still strike again by itself, although all members may be healthy now. */
  get isUnfolding(): boolean {
    const isDue = (node: Node): boolean =>
      node.waves !== null || Math.min(node.crashesAfterMs, node.reclaimedAtMs, node.terminatedAtMs) !== NEVER;
    return (
      this.maintenance.isActive ||
      this.aws.isRefreshing ||
      this.nodes.some((node) => hasAddress(node, this.nowMs) && isDue(node))
    );
  }

  /** Whether every member is healthy and serves, and only re-replication goes on until the next fault. */
  get isSteady(): boolean {
    const { nowMs } = this;
    const running = this.nodes.filter((node) => hasAddress(node, nowMs) && node.lifecycle !== OUTSIDE);
    return (
      !this.isUnfolding &&
      // A fault of one process ends with that process, so the members are asked instead.
      [...this.#kinds].every((what) => what === 'strain' || this.lasting(what).length === 0) &&
      this.lasting('strain').every(({ on }) => on === 'member') &&
      this.balancer.routing.side === this.active &&
      this.#nodes.suspended.length === 0 &&
      running.length === this.#nodes.desired &&
      running.every((node) => this.isGood(node) && node.strains.length === 0 && this.aws.targetOf(node) === 'healthy')
    );
  }

  advance(toMs: number): void {
    do {
      const next = this.#troubles.find((each) => !this.#struck.has(each));
      const stepMs = (Math.floor(this.nowMs / STEP_MS) + 1) * STEP_MS;
      this.#pass(Math.min(toMs, stepMs, next?.at ?? NEVER, this.hosts.nextAfter(this.nowMs)));
      if (next === undefined || next.at > this.nowMs) continue;
      this.#strike(next);
      this.#pass(this.nowMs);
    } while (this.nowMs < toMs);
  }

  #pass(toMs: number): void {
    const { blue, green } = this.groups;
    this.nowMs = Math.max(this.nowMs, toMs);
    this.maintenance.live();
    this.hosts.live(this.nowMs);
    this.aws.live();
    for (const side of ['blue', 'green'] as const)
      this.groups[side].failsStarts = this.lastingOn(side, 'application').some(({ preventsStart }) => preventsStart);
    blue.live(this.nowMs);
    if (green.desired + green.all.length > 0) green.live(this.nowMs);
    for (const [fault, endMs] of this.#earlyEnds)
      if (endMs === NEVER && hasEndedEarly(this, fault)) this.#earlyEnds.set(fault, this.nowMs);
    this.load.live();
    this.degradation.live();
    this.onPass?.();
  }

  heal(): void {
    for (const [fault, endMs] of this.#earlyEnds) this.#earlyEnds.set(fault, Math.min(endMs, this.nowMs));
    this.maintenance.heal();
    this.#answers = [];
    this.aws.heal();
    for (const group of Object.values(this.groups)) group.heal(this.nowMs);
  }

  /** Whether the member really serves requests. */
  isGood(node: Node): boolean {
    return node.badSinceMs === null && isBooted(node, this.nowMs) && hasAddress(node, this.nowMs);
  }

  /** Whether the member has answered a prober's Hazelcast requests throughout the last `silenceToleranceMs`. */
  isResponsive(node: Node): boolean {
    const fromMs = this.nowMs - this.policy.silenceToleranceMs;
    // During a network partition, only the prober on the member's side can reach it. If a prober also has a fault, the
    // controller may not see the member's responses.
    const isHidden = this.lasted('cut', fromMs) && (this.lasted('blind', fromMs) || this.lasted('lossy', fromMs));
    // A member with frequent but short pauses counts as responsive, because it answers a caller that waits a few
    // seconds.
    const isStarved = node.waves !== null && node.waves.pauseMs > node.waves.everyMs / 2;
    return ((isAnswering(node) && node.silentAtMs < fromMs) || isStarved) && !isHidden;
  }

  /** Whether another working member still lists this member, and so waits for it. */
  isListed(node: Node): boolean {
    return this.nodes.some(
      (each) =>
        each !== node &&
        each.hasJoined &&
        each.process === 'up' &&
        this.groups[each.side].listOf(each, this.nowMs).includes(node),
    );
  }

  /** Whether some prober's network path to the member was lossy after `fromMs`. */
  wasLossy(node: Node, fromMs: number): boolean {
    return this.#troubles.some(
      (each) => each.what === 'lossy' && each.at + each.lastsMs > fromMs && this.hit(each, node),
    );
  }

  /** Whether a fault of this kind was active at any time between `fromMs` and now. */
  lasted(what: Trouble['what'], fromMs: number): boolean {
    return this.#troubles.some(
      (each) => each.what === what && each.at <= this.nowMs && 'lastsMs' in each && this.endOf(each) > fromMs,
    );
  }

  /** When the fault ended or will end, as far as that is known now. */
  endOf(fault: Trouble): number {
    return Math.min('lastsMs' in fault ? fault.at + fault.lastsMs : NEVER, this.#earlyEnds.get(fault) ?? NEVER);
  }

  /** The faults that have begun, whether or not they are over. */
  begun(): readonly Trouble[] {
    return [...this.#struck.keys()];
  }

  /** Whether a fault of this kind began after `fromMs`. */
  began(what: Trouble['what'], fromMs: number): boolean {
    return this.#troubles.some(({ what: each, at }) => each === what && at > fromMs && at <= this.nowMs);
  }

  /** The faults of this kind that are currently active. */
  lasting<K extends Trouble['what']>(what: K): readonly Extract<Trouble, { what: K }>[] {
    if (!this.#kinds.has(what)) return NONE;
    return this.#troubles.filter(
      (each): each is Extract<Trouble, { what: K }> =>
        each.what === what && each.at <= this.nowMs && 'lastsMs' in each && this.nowMs < this.endOf(each),
    );
  }

  /** Whether a fault of this kind currently affects the member, and has done so for at least `forMs`. */
  afflicts(what: 'untagged' | 'kept' | 'agentDown' | 'torn' | 'slowBackupAnswer', node: Node, forMs = 0): boolean {
    return this.lasting(what).some((each) => this.hit(each, node) && each.at + forMs <= this.nowMs);
  }

  /** The faults of this kind that currently affect the group. */
  lastingOn<K extends Trouble['what']>(side: GroupColor, what: K): readonly Extract<Trouble, { what: K }>[] {
    if (!this.#kinds.has(what)) return NONE;
    return this.lasting(what).filter((each) => !('side' in each) || each.side === side);
  }

  /** Whether the member's application accepts connections. */
  isPortOpen(node: Node): boolean {
    return isBooted(node, this.nowMs - (this.groups[node.side].size.applicationLagMs ?? 0));
  }

  /** How long load makes the health page take. A story may replace this method. */
  pageDelayMs(node: Node): number {
    return this.load.pageDelayMs(node);
  }

  /** The whole response time of the health page. */
  pageMs(node: Node): number {
    return applicationMs(node) + this.pageDelayMs(node);
  }

  /** The timeout of the load balancer's health check. */
  checkTimeoutMs({ side }: Pick<Node, 'side'>): number {
    return this.groups[side].size.healthCheck?.timeoutMs ?? 2_000;
  }

  /** Whether an `application` fault or a closed health page fails the requests of this kind of caller. */
  failsApplication(node: Node, caller: 'users' | 'probers' | 'balancer', ignored: readonly Trouble[] = []): boolean {
    if (caller !== 'users' && this.maintenance.isPageClosed(node)) return true;
    return this.lastingOn(node.side, 'application').some(
      (each) =>
        !ignored.includes(each) && ['everyone', caller].includes(each.seenBy) && affectsApplication(this, each, node),
    );
  }

  /** Whether a failing application answers with errors, instead of timing out. */
  answersErrors(node: Node): boolean {
    if (this.maintenance.isPageClosed(node)) return true;
    return this.lastingOn(node.side, 'application').some(
      (each) => each.answersErrors && affectsApplication(this, each, node),
    );
  }

  /** The time until which AWS omits the instance from its responses, so that Quorate does not probe it. */
  leftOutUntilMs(node: Node): number {
    const ends = this.#troubles.map((each) =>
      each.what === 'leftOut' && this.hit(each, node) ? each.at + each.lastsMs : -NEVER,
    );
    return Math.max(-NEVER, ...ends);
  }

  /** Whether a fault of this kind has affected the member. */
  wasStruck(what: Trouble['what'], node: Node): boolean {
    return this.#troubles.some((each) => each.what === what && this.hit(each, node));
  }

  /** Whether an operator has given one of these commands, for this member or for the whole fleet. */
  wasCommanded(node: Node, ...kinds: readonly string[]): boolean {
    return this.#troubles.some(
      (each) =>
        each.what === 'command' &&
        each.at <= this.nowMs &&
        kinds.includes(each.kind) &&
        (each.node === undefined || this.hit(each, node)),
    );
  }

  /** Gives a command that the story does not have, about this member. */
  command(trouble: Extract<Trouble, { what: 'command' }>, node: Node): void {
    this.inject(trouble);
    this.#struck.set(trouble, [node]);
    this.onCommand?.(trouble, node);
  }

  /** Whether packets go from one member to another. */
  connects(from: Node, to: Node): boolean {
    return (
      from === to ||
      (this.groups[from.side].reaches(from.zone, to.zone) &&
        Math.max(from.severedUntilMs, to.severedUntilMs) <= this.nowMs &&
        this.lasting('allLinks').length === 0 &&
        !this.lasting('link').some((each) => this.hit(each, from) && this.hit(each, to)))
    );
  }

  /** Whether the fault named this member when it began. */
  hit(trouble: Trouble, node: Node): boolean {
    return this.#struck.get(trouble)?.includes(node) === true;
  }

  #strike(trouble: Trouble): void {
    const numbers = 'nodes' in trouble ? trouble.nodes : 'node' in trouble ? [trouble.node] : [];
    const there = this.staying().filter((node) => isBooted(node, this.nowMs) || node.process === 'dead');
    const candidates = this.#namesInstances ? this.nodes : there;
    const struck = numbers
      .flatMap((n) => candidates[n % Math.max(1, candidates.length)] ?? [])
      .filter((node) => hasAddress(node, this.nowMs));
    this.#struck.set(trouble, struck);
    if (canEndEarly(trouble)) this.#earlyEnds.set(trouble, NEVER);
    this.effective.set(
      trouble,
      new Set(struck.filter((node) => node.process === 'up' && isBooted(node, this.nowMs))).size,
    );
    this.aws.strike(trouble, struck);
    this.maintenance.strike(trouble, struck, there);
    // An operator cannot name an instance that no longer exists.
    if (trouble.what === 'command' && (trouble.node === undefined || struck.length > 0))
      this.onCommand?.(trouble, struck[0]);
    if (trouble.what === 'outsider') {
      for (const node of this.nodes.filter(({ lifecycle }) => lifecycle === OUTSIDE))
        this.#nodes.harm(node, trouble.fault, this.nowMs);
    }
    if (trouble.what === 'cut') this.#nodes.cutOff(trouble.zone, this.nowMs, trouble.lastsMs);
    if (trouble.what === 'answer') this.#answers.push(trouble);
    if (trouble.what === 'strain' && trouble.on !== 'member') {
      this.#nodes.strains.add(trouble, null);
      if (trouble.on === 'all') this.groups[oppositeGroup(this.active)].strains.add(trouble, null);
    }
    for (const node of struck) {
      const group = this.groups[node.side];
      if (trouble.what === 'strain' && trouble.on === 'member') group.strains.add(trouble, node);
      if (trouble.what === 'severed') group.sever(node, this.nowMs, trouble.lastsMs);
      if (trouble.what === 'node') group.harm(node, trouble.fault, this.nowMs);
    }
  }

  struckBy(trouble: Trouble): readonly Node[] {
    return this.#struck.get(trouble) ?? [];
  }

  /** The fences that are still in place on any host, whether or not they are still needed. */
  fenced(): readonly string[] {
    return Object.values(this.groups).flatMap((group) => group.firewalls.list(this.nowMs));
  }

  /** Performs the action, subject to the injected faults. */
  perform(
    act: Action,
    ...sameCall: readonly Action[]
  ): Pick<ActionResult, 'outcome' | 'commandId'> & { readonly detail?: string } {
    const at = this.#answers.findIndex((each) => each.act === act.kind);
    const [trouble] = at < 0 ? [] : this.#answers.splice(at, 1);
    if (trouble !== undefined && trouble.times > 1) {
      this.#answers.push({ ...trouble, times: trouble.times - 1 });
    }
    if (trouble?.as === 'deferred' || trouble?.as === 'failed') {
      return { outcome: trouble.as, commandId: null, detail: trouble.detail ?? trouble.as };
    }
    const host = isForHosts(act) && !('hosts' in act) ? this.find(act.target.instanceId) : undefined;
    // SSM rejects a command if it knows that the host's agent is offline. Otherwise it queues the command until the
    // host is back.
    if (this.#knowsAgents && host !== undefined && this.nowMs < host.hostUpAtMs) {
      return { outcome: 'failed', commandId: null };
    }
    const commandId =
      'target' in act ? this.#touch(act, trouble?.as === 'useless') : this.#move(act, trouble?.as === 'useless');
    for (const each of sameCall) if ('target' in each) this.#touch(each, trouble?.as === 'useless', commandId);
    return trouble?.as === 'lost' ? { outcome: 'unknown', commandId: null } : { outcome: 'done', commandId };
  }

  /** @returns the ID of the SSM command, or `null` if the action calls another AWS service */
  #touch(act: Exclude<Action, GroupAction>, isUseless = false, shared: string | null = null): string | null {
    const node = this.find(act.target.instanceId);
    if (node === undefined) return null;
    if (!isForHosts(act)) {
      if (!isUseless) actOnInstance(this.groups[node.side], node, act, this.nowMs);
      return null;
    }
    this.#commands += 1;
    const commandId = shared ?? `command-${this.#commands}`;
    const hosts = 'hosts' in act ? act.hosts.flatMap((id) => this.find(id) ?? []) : [node];
    for (const host of hosts) this.hosts.send(commandId, host, act, isUseless);
    return commandId;
  }

  #move(act: GroupAction, isUseless: boolean): null {
    if (isUseless) return null;
    const { nowMs, balancer } = this;
    const group = this.groups[act.side];
    switch (act.kind) {
      case 'scale':
        group.scale(act.min, act.desired, nowMs);
        break;
      case 'suspend':
      case 'unsuspend':
      case 'markHealthy':
        this.aws.obey(act);
        break;
      case 'preview':
      case 'endPreview':
        balancer.route({ preview: act.kind === 'preview' ? act.side : null });
        break;
      case 'switch': {
        const isFirstHalf = this.fleet.switchesInTwo === true && balancer.routing.isHalf !== true;
        balancer.route(isFirstHalf ? { side: null, preview: null, isHalf: true } : { side: act.side });
        group.hasHadUsers ||= !isFirstHalf;
        break;
      }
      case 'carry':
      case 'endCarry':
      case 'restore':
      case 'keep':
        this.sessions.obey(act);
        break;
      case 'dismiss':
        this.#touch({ kind: 'replace', target: act.node, shrink: false });
        break;
    }
    return null;
  }
}
