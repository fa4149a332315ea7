/**
 * The ground truth of a group: processes that hang, die and boot, lost hosts, isolated zones, and Auto Scaling's
 * replacements.
 */
import type { GroupColor } from '../../../src/core/model/observed/identity.ts';
import * as w from '../../support/core/observations.ts';
import { Data } from './data.ts';
import type { BadLaunch, Cut, Fault, Restart } from './faults.ts';
import { Firewalls } from './firewalls.ts';
import type { Size } from './fleet.ts';
import { Lists } from './lists.ts';
import {
  hasAddress,
  hasRecovered,
  isAnswering,
  isBooted,
  isHostUp,
  isStopped,
  isWorking,
  LAUNCH_MS,
  launched,
  NEVER,
  type Node,
  OUTSIDE,
  turn,
} from './node.ts';
import { Strains } from './strains.ts';

export const DRAIN_MS = 8_000;
/**
 * How long peers take to drop a killed process, whose connections break at once. For a lost host, they wait for the
 * heartbeat timeout instead.
 */
const BREAK_MS = 400;
/** The shortest time from the end of a pause or a network partition until the clusters have merged. */
export const MERGE_MS = 12_000;

/** The time from asking systemd to start the service until its JVM runs. */
const SPAWN_MS = 1_000;
export const APPLICATION_START_MS = 15_000;
/** The standby group's instances and addresses are numbered from here. */
const FIRST_GREEN = 100;

const ZONES = ['a', 'b', 'c'] as const;
/** The zones that have a prober. */
const PROBED: readonly string[] = ['a', 'b'];

export class Nodes {
  readonly all: Node[] = [];
  readonly data: Data;
  readonly firewalls = new Firewalls();
  readonly strains = new Strains();
  desired: number;
  min: number;
  suspended: readonly string[] = [];
  /** Users have been routed to this group since it was last empty. */
  hasHadUsers: boolean;
  /** The service of every new instance fails. */
  hasBadRelease = false;
  /** Every process fails at the end of its startup, as while its database is down. */
  failsStarts = false;
  badLaunch: BadLaunch | null = null;
  /** Somebody has suspended `Launch` and `Terminate`. */
  isFrozen = false;
  /** Until when members that start discover no peer. */
  undiscoveredUntilMs = -NEVER;
  /** How many more instances EC2 can launch until `untilMs`. */
  shortage = { launches: 0, untilMs: -NEVER };
  /** The extra time that peers need to notice the end of a process. */
  closeDelayMs: (node: Node) => number = () => 0;
  readonly size: Size;
  readonly #side: GroupColor;
  /** For each member, the last network partition that kept it from serving users. */
  readonly #cutOf = new Map<Node, object>();
  readonly #lists = new Lists();
  /**
   * Processes that have ended but stay in the member list while the master is hung, because only the master drops or
   * admits members.
   */
  readonly #undropped = new Set<Node>();
  #cut: Cut | null = null;
  /** The members that cannot serve users during the current network partition. */
  #lost: readonly Node[] = [];
  /** The members that have to merge, and when. */
  #merging: { readonly nodes: readonly Node[]; readonly atMs: number } | null = null;

  constructor(side: GroupColor, nowMs: number, size: Size) {
    const { nodes, resyncMs, outsider } = size;
    this.size = size;
    this.#side = side;
    this.data = new Data(resyncMs, size.backupCount ?? 1, size.placesByZone === true);
    this.desired = nodes;
    this.min = nodes;
    this.hasHadUsers = nodes > 0;
    for (let n = 1; n <= nodes; n += 1) this.#launch(nowMs, nowMs - 3_600_000, 0);
    if (outsider !== undefined && nodes > 0) {
      Object.assign(this.#launch(nowMs, nowMs - 3_600_000, 0), {
        lifecycle: OUTSIDE,
        isLite: false,
      });
    }
    this.live(nowMs);
    for (const partition of this.data.partitions)
      if (size.hasRaisedBackups && partition.id % 5 === 0) partition.holders = partition.holders.slice(0, -1);
  }

  #launch(nowMs: number, atMs: number, bootMs: number): Node {
    const first = this.#side === 'blue' ? 1 : FIRST_GREEN + 1;
    const n = first + this.all.length;
    const taken = new Set(this.all.filter((node) => hasAddress(node, nowMs)).map((x) => x.address));
    // The address pool is small, so that a new instance soon reuses the address of an earlier one.
    const few = Array.from({ length: this.desired + 3 }, (_, index) => w.addressOf(first + index));
    const zones = ZONES.slice(0, this.size.zones).filter((zone) => zone !== this.#cut?.zone);
    const address = few.find((each) => !taken.has(each)) ?? w.addressOf(n + 50);
    const inTurn = zones.map((_, index) => zones[(n + index) % zones.length]!);
    const sizeOf = (name: string): number => this.#counted(nowMs).filter((each) => each.zone === name).length;
    const [zone = 'a'] = this.size.placesByZone ? inTurn.toSorted((a, b) => sizeOf(a) - sizeOf(b)) : inTurn;
    const names = { n, side: this.#side, instanceId: w.idOf(n), address, zone };
    const node = launched({ ...names, launchedAtMs: atMs }, bootMs);
    node.isLite = this.size.outsider === 'data';
    if (this.hasBadRelease) this.failToStart(node, nowMs);
    if (this.badLaunch === 'userDataFails') this.#die(node, 'inactive', nowMs);
    if (this.badLaunch === 'stuckHook') Object.assign(node, { lifecycle: 'Pending:Wait', deregisteredAtMs: -NEVER });
    this.badLaunch = null;
    this.all.push(node);
    return node;
  }

  failToStart(node: Node, nowMs: number): void {
    this.#die(node, 'failed', nowMs);
  }

  get mergeMs(): number {
    return this.size.mergeMs ?? MERGE_MS;
  }

  cutOf(node: Node): object | undefined {
    return this.#cutOf.get(node);
  }

  listOf(node: Node, nowMs: number): readonly Node[] {
    return this.#lists.of(node, nowMs);
  }

  /** The members that a new member discovers, which excludes those beyond a network partition. */
  #members(nowMs: number): readonly Node[] {
    return this.#joined(nowMs).filter(
      ({ process, quarantine, zone }) =>
        process !== 'dead' && process !== 'island' && quarantine === null && zone !== this.#cut?.zone,
    );
  }

  #join(node: Node, nowMs: number): void {
    const peers = this.#members(nowMs).filter((each) => each !== node);
    // A join from the address of a listed member makes the cluster remove that member.
    for (const each of this.all) {
      if (each !== node && each.address === node.address) this.#lists.drop(each, nowMs);
    }
    // Responsive peers come first, because the new member copies its member list from the first peer.
    const sorted = peers.toSorted((a, b) => Number(isAnswering(b)) - Number(isAnswering(a)));
    this.#lists.join(node, sorted, nowMs);
    node.droppedAtMs = NEVER;
    node.mergesAtMs = NEVER;
    this.#cutOf.delete(node);
    node.hasJoined = true;
    node.isAlone = false;
    node.severedUntilMs = -NEVER;
  }

  staying(nowMs: number): readonly Node[] {
    return this.all.filter((node) => node.lifecycle === 'InService' && hasAddress(node, nowMs));
  }

  /** The instances that Auto Scaling counts towards its desired capacity. */
  #counted(nowMs: number): readonly Node[] {
    return this.all.filter(
      (node) =>
        ['InService', 'ReplacingRootVolume', 'Pending:Wait'].includes(node.lifecycle) &&
        (hasAddress(node, nowMs) || node.noticedFromMs !== null),
    );
  }

  /** Whether packets go from one zone to another. */
  reaches(from: string, to: string): boolean {
    const zone = this.#cut?.zone;
    return zone === undefined || (from === zone) === (to === zone);
  }

  live(nowMs: number): void {
    this.#divide(nowMs);
    for (const node of this.#undropped) {
      if (this.#waitsForMaster(node, nowMs)) continue;
      this.#undropped.delete(node);
      this.#lists.drop(node, nowMs + BREAK_MS);
    }
    for (const node of this.all) {
      if (nowMs >= node.offlineUntilMs && hasAddress(node, nowMs))
        Object.assign(node, { hostGone: false, offlineUntilMs: NEVER });
      if (!hasAddress(node, nowMs)) {
        if (!node.hasJoined) continue;
        node.hasJoined = false;
        this.data.lose(node, nowMs, 'ended');
        const lagMs = node.hostGone ? this.size.heartbeatMs : BREAK_MS;
        this.#lists.drop(node, node.terminatedAtMs + lagMs);
      } else if (!node.hostGone) {
        if (this.failsStarts && !node.hasJoined && isBooted(node, nowMs)) this.#crash(node, 'failed', nowMs);
        this.#liveOn(node, nowMs);
      }
      const isUnreached = node.zone === this.#cut?.zone && !PROBED.includes(node.zone);
      if (!isAnswering(node) || isUnreached) node.silentAtMs = nowMs;
    }
    this.#shutOut(nowMs);
    const viewer = this.#viewer(nowMs);
    const listed = viewer === undefined ? [] : this.listOf(viewer, nowMs);
    this.data.live(
      listed.filter(({ isLite }) => !isLite),
      nowMs,
      listed.some(({ zone }) => !this.reaches(zone, viewer?.zone ?? zone)),
    );
    this.strains.apply(this.all, this.data, nowMs);
    for (let missing = this.desired - this.#counted(nowMs).length; missing > 0; missing -= 1) {
      if (this.isFrozen || (nowMs < this.shortage.untilMs && this.shortage.launches === 0)) break;
      this.shortage.launches -= 1;
      this.#launch(nowMs, nowMs + LAUNCH_MS, this.size.bootMs);
    }
  }

  #waitsForMaster(node: Node, nowMs: number): boolean {
    const viewer = this.#viewer(nowMs);
    const [master] = viewer === undefined ? [] : this.listOf(viewer, nowMs);
    return master !== node && master?.process === 'hung' && master.quarantine === null;
  }

  /** Returns any member of the cluster that serves users, whose member list then stands for that cluster. */
  #viewer(nowMs: number): Node | undefined {
    return this.all.find((x) => x.hasJoined && x.process === 'up' && hasAddress(x, nowMs));
  }

  /** Makes a member that its peers have dropped run alone until it merges back into the cluster. */
  #isolate(node: Node, nowMs: number): void {
    this.#lists.join(node, [], nowMs);
    node.mergesAtMs = nowMs + this.mergeMs;
    turn(node, 'island', nowMs);
  }

  #liveOn(node: Node, nowMs: number): void {
    if (nowMs >= node.bootedAtMs + node.crashesAfterMs && node.process !== 'hung') this.#respawn(node, nowMs);
    if (node.waves !== null && nowMs >= node.waves.nextAtMs) {
      const { nextAtMs, pauseMs, everyMs } = node.waves;
      node.waves.nextAtMs += everyMs;
      if (node.process === 'up' || node.pauseUntilMs <= nowMs) this.#hang(node, nextAtMs + pauseMs, nowMs);
    }
    if (node.process === 'hung' && nowMs >= node.pauseUntilMs) {
      const isDropped = nowMs >= node.droppedAtMs && this.#viewer(nowMs) !== undefined;
      if (isDropped) this.#isolate(node, nowMs);
      else if (nowMs >= node.droppedAtMs) this.#rejoin(node, nowMs);
      else turn(node, this.#lost.includes(node) ? 'cut' : 'up', nowMs);
    }
    if (hasRecovered(node, nowMs)) node.respawnsFromMs = NEVER;
    if (node.process === 'cut' && node.severedUntilMs !== -NEVER) this.#liveSevered(node, nowMs);
    if (node.process === 'island' && nowMs >= node.mergesAtMs && !this.firewalls.rejects(node, nowMs)) {
      this.#rejoin(node, nowMs);
    }
    if (node.process === 'dead' && node.unit === 'failed' && node.returnsFromMs === NEVER) {
      node.failedAtMs = nowMs;
    }
    if (node.process === 'dead' && nowMs >= node.bootedAtMs && !this.#undropped.has(node)) {
      node.processMs = nowMs;
      node.returnsFromMs = NEVER;
      node.stoppedAtMs = NEVER;
      turn(node, 'up', nowMs);
    }
    const isApart = node.zone === this.#cut?.zone;
    if (!node.hasJoined && node.process === 'up' && isBooted(node, nowMs) && !isApart) {
      const findsPeers = nowMs >= this.undiscoveredUntilMs && !this.firewalls.rejects(node, nowMs);
      if (findsPeers || this.#viewer(nowMs) === undefined) this.#join(node, nowMs);
      else {
        this.#isolate(node, nowMs);
        Object.assign(node, { hasJoined: true, isAlone: true, mergesAtMs: this.undiscoveredUntilMs + this.mergeMs });
      }
    }
  }

  #rejoin(node: Node, nowMs: number): void {
    // During a network partition the member cannot rejoin yet, unless it has no peers to merge with.
    const hasPeers = this.#joined(nowMs).some((other) => other !== node);
    if (this.#cut !== null && hasPeers) return;
    // Only a merge gives the member a new UUID.
    if (hasPeers) node.processMs = nowMs;
    turn(node, 'up', nowMs);
    this.#join(node, nowMs);
  }

  #die(node: Node, unit: Node['unit'], nowMs: number): void {
    node.quarantine = null;
    node.strains = [];
    node.waves = null;
    turn(node, 'dead', nowMs);
    node.hasJoined = false;
    node.isAlone = false;
    node.severedUntilMs = -NEVER;
    node.unit = unit;
    node.hasExited = false;
    node.lastExit = '';
    if (nowMs >= node.spawnedAtMs) node.ranUntilMs = nowMs;
    node.stoppedAtMs = NEVER;
    node.returnsFromMs = NEVER;
    node.spawnedAtMs = NEVER;
    node.bootedAtMs = NEVER;
    this.data.lose(node, nowMs, unit === 'failed' ? 'crashed' : 'ended');
    this.closeConnections(node, nowMs);
  }

  closeConnections(node: Node, nowMs: number): void {
    if (this.#waitsForMaster(node, nowMs)) this.#undropped.add(node);
    else this.#lists.drop(node, nowMs + BREAK_MS + this.closeDelayMs(node));
  }

  /** The process has received SIGKILL. It answers nothing, but its peers see no closed connection yet. */
  beginToDie(node: Node, nowMs: number): void {
    node.waves = null;
    if (node.process !== 'dead') this.#hang(node, NEVER, nowMs);
  }

  /** The host carries out Quorate's kill: it stops the service and keeps it down. */
  kill(node: Node, nowMs: number): void {
    const hasFailed = node.process === 'dead' && node.returnsFromMs === NEVER;
    const { stoppedAtMs } = node;
    const wasStopped = isStopped(node, nowMs);
    this.#die(node, hasFailed ? node.unit : 'inactive', nowMs);
    if (wasStopped) node.stoppedAtMs = stoppedAtMs;
    node.isMasked = true;
  }

  /** Starts the service on Quorate's command. With a bad release, the service fails again at once. */
  start(node: Node, nowMs: number): void {
    node.isMasked = false;
    node.unit = 'failed';
    if (!this.hasBadRelease)
      this.restart(node, { how: 'restart', downMs: 0, bootMs: APPLICATION_START_MS, isRequested: true }, nowMs);
  }

  #crash(node: Node, unit: Node['unit'], nowMs: number): void {
    if (this.size.restartsAlways) this.#respawn(node, nowMs);
    else this.#die(node, unit, nowMs);
    node.lastExit = unit === 'failed' ? ` status=1 ended=${Math.round(nowMs)}` : '';
  }

  /** Something on the host sends SIGKILL to the process, healthy or not, and systemd starts the next one. */
  killFromOutside(node: Node, nowMs: number): void {
    if (node.process === 'dead' || !isHostUp(node, nowMs)) return;
    this.#respawn(node, nowMs);
    node.lastExit = ` signal=9 ended=${Math.round(nowMs)}`;
  }

  /** The process ends, and systemd starts the next one. */
  #respawn(node: Node, nowMs: number): void {
    const sinceMs = Math.min(node.returnsFromMs, nowMs);
    node.returnsFromMs = NEVER;
    node.respawnsFromMs = Math.min(node.respawnsFromMs, nowMs);
    this.data.lose(node, nowMs, 'crashed');
    // A process that did not live to join has not ended the restart that was pending.
    if (this.restart(node, { how: 'restart', downMs: 0, bootMs: APPLICATION_START_MS }, nowMs))
      node.returnsFromMs = sinceMs;
  }

  /**
   * Restarts the process as systemd would, or with `isRequested` as an operator or a deployment would, whether or not it is healthy.
   * @returns whether the restart took effect
   */
  restart(
    node: Node,
    { how, downMs, bootMs, isRequested }: Restart & { readonly isRequested?: true },
    nowMs: number,
  ): boolean {
    const isStop = how === 'stop' || how === 'unclearStop';
    // An operator can stop a service that is still starting.
    const isReturning = node.returnsFromMs !== NEVER && !(isStop && nowMs >= node.returnsFromMs);
    if (!isHostUp(node, nowMs) || isReturning || (node.isMasked && how !== 'reboot')) return false;
    if (this.size.stopsGracefully && how === 'stop' && isWorking(node)) this.data.handOver(node);
    this.#die(node, how === 'unclearStop' ? 'failed' : 'inactive', nowMs);
    if (isStop) node.stoppedAtMs = nowMs;
    const startsAtMs = how === 'restart' ? nowMs : nowMs + downMs;
    node.isMasked = false;
    if (how === 'reboot') {
      node.hostUpAtMs = startsAtMs;
      this.firewalls.reboot(node);
    }
    node.returnsFromMs = isStop ? startsAtMs : nowMs;
    node.spawnedAtMs = startsAtMs + SPAWN_MS;
    node.bootedAtMs = startsAtMs + bootMs;
    node.restartCount = isRequested || how !== 'restart' ? 0 : node.restartCount + 1;
    if (node.restartCount === 0) node.respawnsFromMs = NEVER;
    return true;
  }

  sever(node: Node, nowMs: number, lastsMs: number): void {
    if (node.process !== 'up' || !node.hasJoined || this.listOf(node, nowMs).length === 1) return;
    node.severedUntilMs = nowMs + lastsMs;
    if (lastsMs > this.size.heartbeatMs) {
      node.droppedAtMs = nowMs + this.size.heartbeatMs;
      this.#lists.drop(node, node.droppedAtMs);
    }
    turn(node, 'cut', nowMs);
  }

  #liveSevered(node: Node, nowMs: number): void {
    if (nowMs >= node.droppedAtMs) {
      this.#isolate(node, nowMs);
      node.mergesAtMs = node.severedUntilMs + this.mergeMs;
    } else if (nowMs >= node.severedUntilMs) {
      node.severedUntilMs = -NEVER;
      // A member whose zone has been cut off meanwhile stays apart until that cut ends.
      if (!this.#lost.includes(node)) turn(node, 'up', nowMs);
    }
  }

  /** Isolates a zone from the others. Members in the smaller partition cannot serve users. */
  cutOff(zone: string, nowMs: number, lastsMs: number): void {
    if (this.#cut !== null || this.#merging !== null) return;
    const untilMs = nowMs + lastsMs;
    this.#cut = { zone, untilMs, splitsAtMs: nowMs + this.size.heartbeatMs, isSplit: false };
    const there = this.#joined(nowMs);
    const inside = there.filter((node) => node.zone === zone);
    const outside = there.filter((node) => node.zone !== zone);
    // The isolated zone's members count as lost if the zone has no prober and other zones have members. They also count
    // as lost if both sides are the same size.
    const isLost = outside.length > 0 && !PROBED.includes(zone);
    // Detached members, and members that hang long enough to be dropped, do not count towards the size of a side.
    const serving = (part: readonly Node[]): number =>
      part.filter((x) => x.lifecycle !== 'Detached' && x.droppedAtMs === NEVER).length;
    const smaller = isLost || serving(inside) <= serving(outside) ? inside : outside;
    this.#lost = smaller;
    for (const node of smaller) {
      this.#cutOf.set(node, this.#cut);
      if (node.process === 'up') turn(node, 'cut', nowMs);
    }
  }

  #joined(nowMs: number): readonly Node[] {
    return this.all.filter((node) => node.hasJoined && hasAddress(node, nowMs));
  }

  /** Advances a network partition: a split after the heartbeat timeout, then two clusters, then a merge. */
  #divide(nowMs: number): void {
    const cut = this.#cut;
    const there = this.#joined(nowMs);
    if (cut !== null && !cut.isSplit && nowMs >= cut.splitsAtMs) {
      cut.isSplit = true;
      for (const node of there) {
        const isInside = node.zone === cut.zone;
        this.#lists.drop(node, nowMs, (viewer) => (viewer.zone === cut.zone) !== isInside);
      }
    }
    if (cut !== null && nowMs >= cut.untilMs) {
      this.#cut = null;
      this.#lost = [];
      // A severed member stays apart until its own fault ends.
      const apart = there.filter(({ process, severedUntilMs }) => process === 'cut' && severedUntilMs === -NEVER);
      const inside = there.filter(({ zone }) => zone === cut.zone);
      const merging = apart.length > 0 ? apart : inside;
      if (cut.isSplit) this.#merging = { nodes: merging, atMs: nowMs + this.mergeMs };
      for (const node of apart) turn(node, cut.isSplit ? 'island' : 'up', nowMs);
    }
    if (this.#merging !== null && nowMs >= this.#merging.atMs) this.#merge(nowMs);
  }

  #merge(nowMs: number): void {
    const apart = (this.#merging?.nodes ?? []).filter(
      (node) => hasAddress(node, nowMs) && node.hasJoined && node.process !== 'dead',
    );
    this.#merging = null;
    // A hung process cannot take part in the merge. When it resumes, it finds that it has been dropped.
    const nodes = apart.filter(({ process }) => process !== 'hung');
    for (const node of apart.filter((each) => !nodes.includes(each))) {
      node.droppedAtMs = Math.min(node.droppedAtMs, nowMs);
    }
    for (const node of nodes) node.hasJoined = false;
    for (const node of nodes) {
      if (node.process === 'island') turn(node, 'up', nowMs);
      node.processMs = nowMs;
      this.#join(node, nowMs);
    }
  }

  /** Injects a fault into the process, unless the process already has one. */
  harm(node: Node, fault: Fault, nowMs: number): void {
    if (node.process !== 'up') return;
    switch (fault.kind) {
      case 'pause':
        this.#hang(node, nowMs + fault.lastsMs, nowMs);
        break;
      case 'waves':
        node.waves = { ...fault, nextAtMs: nowMs };
        break;
      case 'hang':
      case 'hostGone':
        node.hostGone = fault.kind === 'hostGone';
        this.#hang(node, NEVER, nowMs);
        break;
      case 'zombie':
        node.goodIn10 = fault.goodIn10;
        node.isExhausted = fault.isExhausted === true;
        turn(node, 'zombie', nowMs);
        break;
      case 'offline':
        Object.assign(node, { hostGone: true, offlineUntilMs: nowMs + fault.lastsMs });
        this.#hang(node, node.offlineUntilMs, nowMs);
        break;
      case 'crashLoop':
        node.crashesAfterMs = fault.upMs;
        this.#respawn(node, nowMs);
        break;
      case 'kill':
      case 'exit':
        this.#crash(node, fault.kind === 'kill' ? 'failed' : 'inactive', nowMs);
        node.hasExited = fault.kind === 'exit';
        break;
    }
  }

  #hang(node: Node, untilMs: number, nowMs: number): void {
    node.pauseUntilMs = untilMs;
    if (untilMs > nowMs + this.size.heartbeatMs) {
      node.droppedAtMs = nowMs + this.size.heartbeatMs;
      this.#lists.drop(node, node.droppedAtMs);
    }
    turn(node, 'hung', nowMs);
  }

  /** Ends all faults, as operators and time would. */
  heal(nowMs: number): void {
    if (this.#cut !== null) this.#cut = { ...this.#cut, untilMs: nowMs };
    this.#divide(nowMs);
    this.#merge(nowMs);
    this.strains.clear();
    this.hasBadRelease = false;
    this.badLaunch = null;
    this.undiscoveredUntilMs = -NEVER;
    this.shortage.untilMs = -NEVER;
    for (const node of this.all.filter((each) => hasAddress(each, nowMs))) {
      node.hostGone = false;
      if (node.quarantine !== null) continue;
      node.pauseUntilMs = 0;
      node.waves = null;
      node.strains = [];
      node.crashesAfterMs = NEVER;
      if (node.lifecycle === 'Pending:Wait') Object.assign(node, { lifecycle: 'InService', deregisteredAtMs: NEVER });
      if (node.process === 'dead' && node.returnsFromMs === NEVER) {
        Object.assign(node, { isMasked: false, hostUpAtMs: Math.min(node.hostUpAtMs, nowMs) });
        this.restart(node, { how: 'restart', downMs: 0, bootMs: this.size.bootMs, isRequested: true }, nowMs);
      }
      if (node.process === 'dead') continue;
      turn(node, 'up', nowMs);
      if (node.hasJoined) this.#join(node, nowMs);
    }
  }

  terminate(node: Node, nowMs: number, afterMs: number = this.size.drainMs ?? DRAIN_MS): void {
    if (node.noticedFromMs !== null) node.noticedAtMs = nowMs;
    node.noticedFromMs = null;
    node.terminatingSinceMs = Math.min(node.terminatingSinceMs, nowMs);
    // A second termination request does not release an instance that is waiting in a lifecycle hook.
    if (!node.lifecycle.startsWith('Terminating')) node.lifecycle = 'Terminating';
    node.deregisteredAtMs = Math.min(node.deregisteredAtMs, nowMs);
    node.terminatedAtMs = Math.min(node.terminatedAtMs, nowMs + afterMs);
  }

  scaleIn(node: Node, nowMs: number): void {
    this.desired -= 1;
    this.terminate(node, nowMs);
  }

  scale(min: number, desired: number, nowMs: number): void {
    this.min = min;
    this.desired = desired;
    const surplus = this.size.isProtected ? [] : this.#counted(nowMs).slice(desired);
    for (const node of surplus) this.terminate(node, nowMs);
    if (desired > 0) return;
    this.hasHadUsers = false;
    for (const partition of this.data.partitions) partition.isCopied = false;
  }

  /** An operator detaches the instance. The member keeps running, and its peers still list it. */
  detach(node: Node, nowMs: number): void {
    node.lifecycle = 'Detached';
    node.deregisteredAtMs = Math.min(node.deregisteredAtMs, nowMs);
  }

  /**
   * Applies the fences. As measured on real clusters, a member is dropped when the master rejects its traffic, and the
   * master is dropped when all other members reject its traffic, or are rejected by those that do.
   */
  #shutOut(nowMs: number): void {
    if (this.firewalls.isEmpty) return;
    const [viewer] = this.#members(nowMs).filter(({ process }) => process === 'up');
    const members = viewer === undefined ? [] : this.listOf(viewer, nowMs);
    const [master] = members;
    for (const node of members) {
      const rejecting = master === node ? members.filter((host) => this.firewalls.rejects(node, nowMs, host)) : [];
      const isShutOut = (other: Node): boolean =>
        rejecting.length > 0 && rejecting.every((host) => this.firewalls.rejects(other, nowMs, host));
      const needed = master === node ? members.slice(1).filter((each) => !isShutOut(each)) : [master];
      const isRefused = needed.every((host) => this.firewalls.rejects(node, nowMs, host));
      if (!isRefused || needed.length === 0) continue;
      this.#lists.drop(node, nowMs + BREAK_MS);
      if (node.process === 'up') this.#isolate(node, nowMs);
      if (node.process === 'hung') node.droppedAtMs = Math.min(node.droppedAtMs, nowMs);
    }
  }
}
