/**
 * The ground truth for property tests: the real state of members, probers and AWS at each moment, and what they report.
 * The model is as small as possible while still misleading the controller as production does: zombies that answer
 * intermittently, lossy or blind probers, isolated zones, inconsistent member lists, inventories that fail, lag or omit
 * instances, and health checks that fail on the wrong members.
 */

import type { Action, ActionResult, GroupAction } from '../../../src/core/model/actions.ts';
import type { ReplicationReport } from '../../../src/core/model/observed/failover.ts';
import { type GroupColor, oppositeGroup } from '../../../src/core/model/observed/identity.ts';
import type { ExtraProbes, PeerCheck, UnservedData } from '../../../src/core/model/observed/probes.ts';
import type { Policy } from '../../../src/core/policy.ts';
import type { ProbeResponses } from '../../../src/prober/evaluate/responses.ts';
import * as w from '../../support/core/observations.ts';
import type { Round } from '../../support/members/evaluated.ts';
import { Balancer } from '../failover/balancer.ts';
import { type ReplicationWorker, workerReportOf } from '../failover/replication.ts';
import { Aws, CHECK_TIMEOUT_MS } from './aws.ts';
import { Canaries, delaysOf } from './canaries.ts';
import type { Trouble } from './faults.ts';
import type { Fleet } from './fleet.ts';
import { Hosts, isForHosts } from './hosts.ts';
import {
  applicationMs,
  hasAddress,
  isAnswering,
  isBooted,
  isHostUp,
  isWorking,
  NEVER,
  type Node,
  OUTSIDE,
  replyMsOf,
} from './node.ts';
import { Nodes } from './nodes.ts';
import { policyOf } from './policies.ts';

/** The wait before a deployment restarts the next member. Backups are in sync by then. */
const CALM_MS = 15_000;

/**
 * The longest step by which simulated time advances, so that the fleet and its users are also updated between rare
 * ticks.
 */
const STEP_MS = 1_000;

const LOSSY = { vanished: w.vanished, hung: w.hung, zombie: w.zombie };

/** The zone in which each prober runs. */
const ZONE_OF: Readonly<Record<string, string>> = { 'probe-a': 'a', 'probe-b': 'b' };

export interface Story extends Fleet {
  readonly troubles: readonly Trouble[];
  /**
   * If set, a fault's member number is an index into all instances in launch order, instead of into those currently in
   * service.
   */
  readonly namesInstances?: boolean;
}

interface Asked {
  readonly ids: readonly string[];
  readonly deadlineMs: number;
  readonly questions: Pick<ExtraProbes, 'crossings' | 'safety'>;
}

const WORKS = w.works();
const NO_SUCH_PAGE = { answer: 'wrong', cause: 'status', detail: '404', tookMs: 2 } as const;

export class Truth {
  nowMs: number;
  readonly policy: Policy;
  readonly groups: Readonly<Record<GroupColor, Nodes>>;
  readonly balancer = new Balancer();
  readonly aws = new Aws(this);
  readonly hosts = new Hosts((node) => this.groups[node.side]);
  /** Called whenever time has passed. */
  onPass: (() => void) | null = null;
  /** Called when an operator gives a command, with the member that it names. */
  onCommand: ((command: Extract<Trouble, { what: 'command' }>, node?: Node) => void) | null = null;
  readonly #canaries = new Canaries();
  readonly reportsBackups: boolean;
  #courier: (ReplicationWorker & { readonly from: GroupColor }) | null = null;
  readonly #troubles: readonly Trouble[];
  /** The members that each fault affected. */
  readonly #struck = new Map<Trouble, readonly Node[]>();
  readonly #knowsAgents: boolean;
  readonly #namesInstances: boolean;
  #seed: number;
  #commands = 0;
  /** The number of partitions that could not be read in the last pass of session replication. */
  #unreachable = 0;
  #answers: Extract<Trouble, { what: 'answer' }>[] = [];
  /** The members that a rolling restart has yet to restart. */
  #rolling: { readonly nodes: Node[]; readonly bootMs: number } | null = null;

  constructor(story: Story) {
    this.nowMs = Math.min(w.T0, story.startAtMs);
    this.policy = policyOf(story);
    this.#seed = story.seed;
    this.#knowsAgents = story.seed % 2 === 1;
    this.#namesInstances = story.namesInstances === true;
    this.reportsBackups = story.reportsBackups;
    this.#troubles = [...story.troubles].sort((a, b) => a.at - b.at);
    this.groups = {
      blue: new Nodes('blue', this.nowMs, story),
      green: new Nodes('green', this.nowMs, { ...story, nodes: 0 }),
    };
  }

  /** The group that receives traffic. Faults are injected there. */
  get active(): GroupColor {
    return this.balancer.routing.side ?? 'blue';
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

  /** Returns a pseudo-random integer from 0 to `below` - 1. The seed determines the sequence. */
  #draw(below: number): number {
    this.#seed = (Math.imul(this.#seed, 1_103_515_245) + 12_345) >>> 0;
    return Math.floor((this.#seed / 2 ** 32) * below);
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
    this.#rollOn();
    this.hosts.live(this.nowMs);
    this.aws.live();
    blue.live(this.nowMs);
    if (green.desired + green.all.length > 0) green.live(this.nowMs);
    this.onPass?.();
  }

  /** Continues a rolling restart: the next member restarts once the previous one has been back for a while. */
  #rollOn(): void {
    if (this.#rolling === null) return;
    const { nodes, bootMs } = this.#rolling;
    const isCalm = this.staying().every((node) => this.isGood(node) && this.nowMs - node.goodSinceMs >= CALM_MS);
    const next = isCalm ? nodes.shift() : undefined;
    const restart = { how: 'restart', downMs: 0, bootMs } as const;
    if (next !== undefined) this.groups[next.side].restart(next, restart, this.nowMs);
    if (nodes.length === 0) this.#rolling = null;
  }

  heal(): void {
    this.#rolling = null;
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
      (each) => each.what === 'lossy' && each.at + each.lastsMs > fromMs && this.#hit(each, node),
    );
  }

  /** Whether a fault of this kind was active at any time between `fromMs` and now. */
  lasted(what: Trouble['what'], fromMs: number): boolean {
    return this.#troubles.some(
      (each) => each.what === what && each.at <= this.nowMs && 'lastsMs' in each && each.at + each.lastsMs > fromMs,
    );
  }

  /** Whether a fault of this kind began after `fromMs`. */
  began(what: Trouble['what'], fromMs: number): boolean {
    return this.#troubles.some(({ what: each, at }) => each === what && at > fromMs && at <= this.nowMs);
  }

  /** The faults of this kind that are currently active. */
  lasting<K extends Trouble['what']>(what: K): readonly Extract<Trouble, { what: K }>[] {
    return this.#troubles.filter(
      (each): each is Extract<Trouble, { what: K }> =>
        each.what === what && each.at <= this.nowMs && 'lastsMs' in each && this.nowMs < each.at + each.lastsMs,
    );
  }

  /** The time until which AWS omits the instance from its responses, so that Quorate does not probe it. */
  leftOutUntilMs(node: Node): number {
    const ends = this.#troubles.map((each) =>
      each.what === 'leftOut' && this.#hit(each, node) ? each.at + each.lastsMs : -NEVER,
    );
    return Math.max(-NEVER, ...ends);
  }

  /** Whether a fault of this kind has affected the member. */
  wasStruck(what: Trouble['what'], node: Node): boolean {
    return this.#troubles.some((each) => each.what === what && this.#hit(each, node));
  }

  /** Whether an operator has given one of these commands, for this member or for the whole fleet. */
  wasCommanded(node: Node, ...kinds: readonly string[]): boolean {
    return this.#troubles.some(
      (each) =>
        each.what === 'command' &&
        each.at <= this.nowMs &&
        kinds.includes(each.kind) &&
        (each.node === undefined || this.#hit(each, node)),
    );
  }

  /** Whether packets go from one member to another. */
  connects(from: Node, to: Node): boolean {
    return (
      from === to ||
      (this.groups[from.side].reaches(from.zone, to.zone) &&
        !this.lasting('link').some((each) => this.#hit(each, from) && this.#hit(each, to)))
    );
  }

  #hit(trouble: Trouble, node: Node): boolean {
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
    this.aws.strike(trouble, struck);
    if (trouble.what === 'command') this.onCommand?.(trouble, struck[0]);
    if (trouble.what === 'outsider') {
      for (const node of this.nodes.filter(({ lifecycle }) => lifecycle === OUTSIDE))
        this.#nodes.harm(node, trouble.fault, this.nowMs);
    }
    if (trouble.what === 'rolling') {
      this.#rolling = { nodes: [...there], bootMs: trouble.bootMs };
    }
    if (trouble.what === 'cut') this.#nodes.cutOff(trouble.zone, this.nowMs, trouble.lastsMs);
    if (trouble.what === 'answer') this.#answers.push(trouble);
    if (trouble.what === 'strain' && trouble.on !== 'member') {
      this.#nodes.strain(trouble, null);
      if (trouble.on === 'all') this.groups[oppositeGroup(this.active)].strain(trouble, null);
    }
    for (const node of struck) {
      const group = this.groups[node.side];
      if (trouble.what === 'strain' && trouble.on === 'member') group.strain(trouble, node);
      if (trouble.what === 'service') group.restart(node, trouble, this.nowMs);
      if (trouble.what === 'node') group.harm(node, trouble.fault, this.nowMs);
    }
  }

  round(observer: string, asked: Asked): Round {
    const { ids, questions } = asked;
    if (this.lasting('blind').some((each) => each.observer === observer)) {
      return { observer, failed: 'timed out' };
    }
    const nodes = this.nodes.filter((node) => ids.includes(node.instanceId) && hasAddress(node, this.nowMs));
    const sights = nodes.map((node) => [node.instanceId, this.#sight(observer, node, asked)]);
    return {
      observer,
      // A prober can always reach the load balancer, which has a node in every zone, including an isolated one.
      sighted: true,
      sights: Object.fromEntries(sights) as Record<string, ProbeResponses>,
      crossings: questions.crossings.map((pair) => this.#cross(observer, pair, asked.deadlineMs)),
      ...this.#unserved(observer, nodes),
    };
  }

  /**
   * Simulates the prober's check of partitions that no member of the group owns. The prober reads them through any
   * responsive member.
   */
  #unserved(observer: string, nodes: readonly Node[]): { unserved?: UnservedData } {
    const via = nodes.find((node) => this.#isReached(observer, node) && isAnswering(node));
    if (via === undefined || this.groups[via.side].size.outsider === undefined) return {};
    const owners = this.groups[via.side].listOf(via, this.nowMs).filter(({ isLite }) => !isLite);
    if (owners.length === 0) return { unserved: { share: 1, cause: 'noOwner', names: [] } };
    const silent = owners.filter((node) => node.lifecycle === OUTSIDE && node.process === 'hung');
    const names = silent.map(({ address }) => address);
    const share = silent.length / owners.length;
    return share === 0 ? {} : { unserved: { share, cause: 'outsideOwner', names } };
  }

  #isReached(observer: string, node: Node): boolean {
    return isHostUp(node, this.nowMs) && this.groups[node.side].reaches(ZONE_OF[observer] ?? '', node.zone);
  }

  /** Simulates a peer check: the prober asks member `via` for a key that member `to` owns. */
  #cross(observer: string, { via, to }: ExtraProbes['crossings'][number], deadlineMs: number): PeerCheck {
    const [from, target] = [via, to].map(({ instanceId }) =>
      this.nodes.find((node) => node.instanceId === instanceId && hasAddress(node, this.nowMs)),
    );
    const crossing = { via: via.instanceId, to: to.instanceId };
    const isAsked =
      from !== undefined &&
      this.#isReached(observer, from) &&
      isAnswering(from) &&
      delaysOf(from).fastestMs <= deadlineMs &&
      from.process !== 'island';
    if (!isAsked) return { ...crossing, answer: 'none' };
    // A dropped member owns no key, so the peer check has no result.
    const listed = this.groups[from.side].listOf(from, this.nowMs);
    if (!listed.some(({ instanceId }) => instanceId === to.instanceId)) return { ...crossing, answer: 'none' };
    const isAnswered =
      target !== undefined &&
      isAnswering(target) &&
      target.process !== 'island' &&
      this.connects(from, target) &&
      this.#canaries.isAnsweredVia(`${observer} ${from.instanceId}`, target, this.nowMs, deadlineMs);
    return { ...crossing, answer: isAnswered ? 'ok' : 'silent' };
  }

  #sight(observer: string, node: Node, { deadlineMs, questions }: Asked): ProbeResponses {
    if (!this.#isReached(observer, node)) return w.vanished;
    const lossy = this.lasting('lossy').find((each) => each.observer === observer && this.#hit(each, node));
    if (lossy !== undefined) return LOSSY[lossy.as];
    if (node.process === 'dead' || !isBooted(node, this.nowMs)) return w.killed;
    if (node.process === 'hung' && node.pauseUntilMs > this.nowMs + deadlineMs) return w.hung;
    if (replyMsOf(node) > deadlineMs) return w.hung;
    if (node.process === 'zombie' && this.#draw(10) >= node.goodIn10) return w.zombie;
    const isTorn = this.lasting('torn').some((each) => this.#hit(each, node));
    const listed = this.groups[node.side].listOf(node, this.nowMs);
    const members = listed
      .filter((each) => !isTorn || each === node || this.#draw(2) === 0)
      .map(({ address, processMs }) => ({ address, uuid: `u-${address}-${processMs}` }));
    const isWaiting = node.strains.length > 0 && applicationMs(node) > deadlineMs;
    return {
      ...WORKS,
      canary: node.isLite
        ? { answer: 'none', why: 'noPartition' }
        : this.#canaries.read(observer, node, this.nowMs, deadlineMs),
      view: { answer: 'ok', tookMs: 2, value: { members } },
      application: isWaiting ? w.NO_ANSWER : WORKS.application,
      safe: questions.safety ? this.#safe(node, listed) : null,
    };
  }

  /**
   * Simulates a member's report on whether backups are in sync. The member asks every member on its list, so a member
   * that runs alone reports its own one-member cluster as safe.
   */
  #safe(node: Node, listed: readonly Node[]): ProbeResponses['safe'] {
    if (!this.reportsBackups) return NO_SUCH_PAGE;
    const group = this.groups[node.side];
    const isAnswered = listed.every((x) => isWorking(x) && this.connects(node, x));
    if (!isAnswered) return w.NO_ANSWER;
    const { members, isInSync } = group.data;
    return { answer: 'ok', value: isInSync || !members.includes(node), tookMs: 2 };
  }

  /** The fences that are still in place on any host, whether or not they are still needed. */
  fenced(): readonly string[] {
    return Object.values(this.groups).flatMap((group) => group.fenced(this.nowMs));
  }

  /** Whether a verification request through the load balancer succeeds. */
  answersPreview(): boolean {
    const staying = this.groups[this.balancer.routing.preview ?? this.active].staying(this.nowMs);
    return staying.some((node) => this.isGood(node) && applicationMs(node) <= CHECK_TIMEOUT_MS);
  }

  /**
   * Returns the report of session replication, which copies the partitions whose owners are responsive and not stalled.
   */
  courier(): ReplicationReport | null {
    if (this.#courier === null) return null;
    const report = workerReportOf(this.#courier, {}, this.nowMs);
    if (report.phase !== 'level') return { ...report, unreachable: this.#unreachable };
    this.#unreachable = this.groups[this.#courier.from].data.copyOut();
    return { ...report, unreachable: this.#unreachable };
  }

  /** Performs the action, subject to the injected faults. */
  perform(act: Action): Pick<ActionResult, 'outcome' | 'commandId'> {
    const at = this.#answers.findIndex((each) => each.act === act.kind);
    const [trouble] = at < 0 ? [] : this.#answers.splice(at, 1);
    if (trouble !== undefined && trouble.times > 1) {
      this.#answers.push({ ...trouble, times: trouble.times - 1 });
    }
    if (trouble?.as === 'deferred' || trouble?.as === 'failed') {
      return { outcome: trouble.as, commandId: null };
    }
    const host = isForHosts(act) && !('hosts' in act) ? this.find(act.target.instanceId) : undefined;
    // SSM rejects a command if it knows that the host's agent is offline. Otherwise it queues the command until the
    // host is back.
    if (this.#knowsAgents && host !== undefined && this.nowMs < host.hostUpAtMs) {
      return { outcome: 'failed', commandId: null };
    }
    const commandId = 'target' in act ? this.#touch(act, trouble?.as === 'useless') : this.#move(act);
    return trouble?.as === 'lost' ? { outcome: 'unknown', commandId: null } : { outcome: 'done', commandId };
  }

  /** @returns the ID of the SSM command, or `null` if the action calls another AWS service */
  #touch(act: Exclude<Action, GroupAction>, isUseless: boolean = false): string | null {
    const node = this.find(act.target.instanceId);
    if (node === undefined) return null;
    if (act.kind !== 'ask' && !isUseless) this.groups[node.side].obey(node, act, this.nowMs);
    if (!isForHosts(act)) return null;
    this.#commands += 1;
    const commandId = `command-${this.#commands}`;
    const hosts = 'hosts' in act ? act.hosts.flatMap((id) => this.find(id) ?? []) : [node];
    for (const host of hosts) this.hosts.send(commandId, host, act, this.nowMs);
    return commandId;
  }

  #move(act: GroupAction): null {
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
        balancer.lead({ preview: act.kind === 'preview' ? act.side : null }, nowMs);
        break;
      case 'switch':
        balancer.lead({ side: act.side }, nowMs);
        group.hasHadUsers = true;
        break;
      case 'carry': {
        const times = { startedAtMs: nowMs, endAtMs: NEVER, diedAtMs: NEVER };
        this.#courier = {
          job: act.job,
          from: oppositeGroup(act.side),
          isRestoring: false,
          ...times,
        };
        break;
      }
      case 'endCarry':
        if (this.#courier?.job !== act.job) break;
        this.#courier.endAtMs = Math.min(this.#courier.endAtMs, nowMs + 2_000);
        break;
      case 'dismiss':
        this.#touch({ kind: 'replace', target: act.node, shrink: false });
        break;
      // These fleets have no snapshots.
      case 'restore':
      case 'keep':
        break;
    }
    return null;
  }
}
