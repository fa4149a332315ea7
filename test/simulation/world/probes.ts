/** What the probers find when they probe the members, or send a request through the load balancer. */

import type { Preview } from '../../../src/core/model/observed/failover.ts';
import type { EntryCounts, ExtraProbes, PeerCheck, UnservedData } from '../../../src/core/model/observed/probes.ts';
import type { ProbeResponses } from '../../../src/prober/evaluate/responses.ts';
import { CONFIRM_MS } from '../../../src/prober/unserved/portion-reads.ts';

import * as w from '../../support/core/observations.ts';
import type { Round } from '../../support/members/evaluated.ts';
import { Canaries, delaysOf } from './canaries.ts';
import { seededDraw } from './draw.ts';
import { Listeners } from './listeners.ts';
import { hasAddress, isAnswering, isBooted, isHostUp, isWorking, type Node, OUTSIDE, replyMsOf } from './node.ts';
import type { Truth } from './world.ts';

const LOSSY = { vanished: w.vanished, hung: w.hung, zombie: w.zombie };

/** The zone in which each prober runs. */
const ZONE_OF: Readonly<Record<string, string>> = { 'probe-a': 'a', 'probe-b': 'b' };

interface Asked {
  readonly ids: readonly string[];
  readonly deadlineMs: number;
  readonly questions: Pick<ExtraProbes, 'crossings' | 'safety' | 'entries'>;
}

const WORKS = w.works();
const UNAVAILABLE = { answer: 'wrong', cause: 'status', detail: 'HTTP 503', tookMs: 2 } as const;
const NO_SUCH_PAGE = { answer: 'wrong', cause: 'status', detail: '404', tookMs: 2 } as const;

export class Probes {
  readonly #truth: Truth;
  readonly #canaries = new Canaries();
  /** When each prober sent the backup question that a slow member has yet to answer. */
  readonly #backupQuestions = new Map<string, number>();
  readonly #listeners: Listeners;
  readonly #draw: (below: number) => number;

  constructor(truth: Truth, seed: number) {
    this.#truth = truth;
    this.#listeners = new Listeners(truth, seed);
    this.#draw = seededDraw(seed);
  }

  round(observer: string, asked: Asked): Round {
    const { ids, questions } = asked;
    if (this.#truth.lasting('blind').some((each) => each.observer === observer)) {
      this.#listeners.end(observer);
      return { observer, failed: 'timed out' };
    }
    const nodes = this.#truth.nodes.filter((node) => ids.includes(node.instanceId));
    const sights = nodes.map((node) => {
      const sent = this.#sight(observer, node, asked);
      const received = this.#truth.packetLoss.received(observer, node, sent, asked.deadlineMs);
      const isBlocked = this.#isMemberPortBlocked(node);
      const heard = this.#listeners.read(observer, node, !isBlocked && received.health.answer === 'ok');
      if (isBlocked) return [node.instanceId, { ...w.vanished, application: received.application }];
      return [node.instanceId, { ...this.#filtered(node, this.#byClient(received)), ...heard }];
    });
    return {
      observer,
      // A prober can always reach the load balancer, which has a node in every zone, including an isolated one.
      sighted: true,
      sights: Object.fromEntries(sights) as Record<string, ProbeResponses>,
      crossings: questions.crossings.map((pair) => this.#cross(observer, pair, asked.deadlineMs)),
      ...this.#unserved(observer, nodes),
      ...(questions.entries && this.#entries(observer, nodes)),
    };
  }

  /** Members measure every 5 s, and the prober gives that as the age of their counts. */
  #entries(observer: string, nodes: readonly Node[]): { entries?: EntryCounts } {
    const { fleet, groups, nowMs } = this.#truth;
    const counted = nodes.filter(
      (node) =>
        this.#isReached(observer, node) &&
        !this.#isMemberPortBlocked(node) &&
        isAnswering(node) &&
        isBooted(node, nowMs),
    );
    if (counted[0] === undefined || !fleet.reportsBackups || fleet.hidesEntryCounts) return {};
    const maps = fleet.reportsNoMaps ? [] : [groups[counted[0].side].data.count()];
    return { entries: { members: counted.map(({ instanceId }) => instanceId), ageMs: 5_000, maps } };
  }

  /**
   * Simulates the prober's check of partitions that no member of the group owns. The prober reads them through any
   * responsive member.
   */
  #unserved(observer: string, nodes: readonly Node[]): { unserved?: UnservedData } {
    const via = nodes.find((node) => this.#isReached(observer, node) && isAnswering(node));
    if (via === undefined || this.#truth.groups[via.side].size.outsider === undefined) return {};
    const owners = this.#truth.groups[via.side].listOf(via, this.#truth.nowMs).filter(({ isLite }) => !isLite);
    if (owners.length === 0) return { unserved: { share: 1, cause: 'noOwner', names: [] } };
    const isSilent = ({ process, strains }: Node): boolean =>
      ['hung', 'zombie'].includes(process) ||
      strains.some(({ isPartial, delayMs }) => !isPartial && delayMs > CONFIRM_MS);
    const silent = owners.filter((node) => node.lifecycle === OUTSIDE && isSilent(node));
    const names = silent.map(({ address }) => address);
    const share = silent.length / owners.length;
    return share === 0 ? {} : { unserved: { share, cause: 'outsideOwner', names } };
  }

  /** A member whose REST API is off closes HTTP connections, and the prober then asks it over the client protocol. */
  #byClient(responses: ProbeResponses): ProbeResponses {
    const { tcp, health, view } = responses;
    const isAsked = this.#truth.fleet.isRestOff && tcp.answer === 'ok' && health.answer !== 'silent';
    return isAsked ? { ...responses, health: w.CLOSED, view: w.CLOSED, client: { health, view } } : responses;
  }

  /** A security group drops the packets, whatever the state of the application behind it. */
  #filtered(node: Node, responses: ProbeResponses): ProbeResponses {
    const isBlocked = this.#truth.lastingOn(node.side, 'applicationPortBlocked').length > 0;
    return isBlocked ? { ...responses, application: w.NO_CONNECTION } : responses;
  }

  #isMemberPortBlocked(node: Node): boolean {
    return this.#truth
      .lastingOn(node.side, 'memberPortBlocked')
      .some(({ nodes }) => nodes?.includes(node.n - 1) ?? true);
  }

  #isReached(observer: string, node: Node): boolean {
    return (
      isHostUp(node, this.#truth.nowMs) && this.#truth.groups[node.side].reaches(ZONE_OF[observer] ?? '', node.zone)
    );
  }

  /** Simulates a peer check: the prober asks member `via` for a key that member `to` owns. */
  #cross(observer: string, { via, to }: ExtraProbes['crossings'][number], deadlineMs: number): PeerCheck {
    const [from, target] = [via, to].map(({ instanceId }) =>
      this.#truth.nodes.find((node) => node.instanceId === instanceId && hasAddress(node, this.#truth.nowMs)),
    );
    const crossing = { via: via.instanceId, to: to.instanceId };
    const isAsked =
      from !== undefined &&
      this.#isReached(observer, from) &&
      !this.#isMemberPortBlocked(from) &&
      isAnswering(from) &&
      delaysOf(from).fastestMs <= deadlineMs &&
      from.process !== 'island';
    if (!isAsked) return { ...crossing, answer: 'none' };
    // A dropped member owns no key, so the peer check has no result.
    const listed = this.#truth.groups[from.side].listOf(from, this.#truth.nowMs);
    if (!listed.some(({ instanceId }) => instanceId === to.instanceId)) return { ...crossing, answer: 'none' };
    const isAnswered =
      target !== undefined &&
      isAnswering(target) &&
      target.process !== 'island' &&
      this.#truth.connects(from, target) &&
      this.#canaries.isAnsweredVia(`${observer} ${from.instanceId}`, target, this.#truth.nowMs, deadlineMs);
    return {
      ...crossing,
      answer: isAnswered ? this.#truth.packetLoss.peerCheck(observer, from, target, deadlineMs) : 'silent',
    };
  }

  #sight(observer: string, node: Node, { deadlineMs, questions }: Asked): ProbeResponses {
    if (!this.#isReached(observer, node)) return w.vanished;
    const lossy = this.#truth
      .lasting('lossy')
      .find((each) => each.observer === observer && each.share === undefined && this.#truth.hit(each, node));
    if (lossy !== undefined) return LOSSY[lossy.as];
    // The host of a quarantined member resets every connection.
    if (node.process === 'dead' || node.quarantine !== null || !isBooted(node, this.#truth.nowMs)) return w.killed;
    if (node.process === 'hung' && node.pauseUntilMs > this.#truth.nowMs + deadlineMs) return w.hung;
    if (replyMsOf(node) > deadlineMs) return w.hung;
    if (node.process === 'zombie' && this.#draw(10) >= node.goodIn10) return w.zombie;
    if (this.#truth.lastingOn(node.side, 'membersUnreadable').length > 0)
      return { ...w.zombie, application: this.#application(node, deadlineMs) };
    const isTorn = this.#truth.afflicts('torn', node);
    const listed = this.#truth.groups[node.side].listOf(node, this.#truth.nowMs);
    const members = this.#withJoinedStandby(node, listed)
      .filter((each) => !isTorn || each === node || this.#draw(2) === 0)
      .map(({ address, processMs }) => ({ address, uuid: `u-${address}-${processMs}` }));
    return {
      ...WORKS,
      view: { answer: 'ok', tookMs: 2, value: { members } },
      canary: node.isLite
        ? { answer: 'none', why: 'noPartition' }
        : this.#canaries.read(observer, node, this.#truth.nowMs, deadlineMs),
      application: this.#application(node, deadlineMs),
      safe: questions.safety ? this.#delayed(observer, node, this.#safe(node, listed)) : null,
    };
  }

  #application(node: Node, deadlineMs: number): ProbeResponses['application'] {
    if (!this.#truth.isPortOpen(node)) return w.REFUSED;
    const pageMs = this.#truth.pageMs(node);
    if (pageMs > deadlineMs) return w.NO_ANSWER;
    if (!this.#truth.failsApplication(node, 'probers'))
      return { ...WORKS.application, tookMs: Math.max(WORKS.application.tookMs, pageMs) };
    return this.#truth.answersErrors(node) ? UNAVAILABLE : w.NO_ANSWER;
  }

  /**
   * Simulates a member's report on whether backups are in sync. The member asks every member on its list, so a member
   * that runs alone reports its own one-member cluster as safe.
   */
  #safe(node: Node, listed: readonly Node[]): ProbeResponses['safe'] {
    if (!this.#truth.fleet.reportsBackups) return NO_SUCH_PAGE;
    const group = this.#truth.groups[node.side];
    const isAnswered = listed.every((x) => isWorking(x) && this.#truth.connects(node, x));
    if (!isAnswered) return w.NO_ANSWER;
    const { members, isInSync } = group.data;
    return { answer: 'ok', value: isInSync || !members.includes(node), tookMs: 2 };
  }

  /** As in src/prober/backup-safety.ts, a slow answer misses the round that asked for it, and the next round gets it. */
  #delayed(observer: string, node: Node, safe: ProbeResponses['safe']): ProbeResponses['safe'] {
    if (safe?.answer !== 'ok' || !this.#truth.afflicts('slowBackupAnswer', node)) return safe;
    const { nowMs } = this.#truth;
    const key = `${observer} ${node.instanceId}`;
    const askedAtMs = this.#backupQuestions.get(key);
    if (askedAtMs === undefined) this.#backupQuestions.set(key, nowMs);
    else this.#backupQuestions.delete(key);
    return askedAtMs === undefined ? w.NO_ANSWER : { ...safe, tookMs: nowMs - askedAtMs };
  }

  /** The member list, in which both groups appear if the standby's members have joined the wrong cluster. */
  #withJoinedStandby(node: Node, listed: readonly Node[]): readonly Node[] {
    const { fleet, nodes, nowMs } = this.#truth;
    if (fleet.standby?.joinsActive !== true) return listed;
    const others = nodes.filter((each) => each.side !== node.side && each.hasJoined && hasAddress(each, nowMs));
    return node.side === 'blue' ? [...listed, ...others] : [...others, ...listed];
  }

  /** Simulates a verification request. Without a verification rule, it goes to the group that users reach. */
  preview(observer: string): Preview {
    const truth = this.#truth;
    const side = truth.balancer.routing.preview ?? truth.active;
    const isServing = (node: Node): boolean =>
      truth.isGood(node) &&
      truth.isPortOpen(node) &&
      truth.pageMs(node) <= truth.checkTimeoutMs(node) &&
      !truth.failsApplication(node, 'probers');
    const isReached = truth.lastingOn(side, 'targetsBlocked').length === 0;
    const answer = isReached && truth.groups[side].staying(truth.nowMs).some(isServing) ? 'ok' : 'silent';
    return { observer, answer, detail: answer };
  }
}
