/** Random packet loss, and the delays that TCP's retransmissions make of it. */
import { crc32 } from 'node:zlib';
import type { Probe } from '../../../src/core/model/observed/probes.ts';
import { PATIENCE_MS } from '../../../src/prober/client/connection.ts';
import type { Canary, ProbeResponses } from '../../../src/prober/evaluate/responses.ts';
import * as w from '../../support/core/observations.ts';
import { seededDraw } from './draw.ts';
import type { Node } from './node.ts';
import type { Truth } from './world.ts';

/** Linux's first retransmission timeouts, for data and for a SYN. Each further one is twice as long. */
const DATA_RETRY_MS = 200;
const SYN_RETRY_MS = 1_000;
const LONGEST_RETRY_MS = 120_000;
/** Up to this loss, retransmissions deliver nearly every request in time. */
const HARMLESS_LOSS = 0.05;
/** Multiplied by the share of requests that time out. Real peers listed an ended process for 18 s at 30 % loss. */
const CLOSE_DELAY_MS = 50_000;

const either = (one: number, other: number): number => 1 - (1 - one) * (1 - other);

export class PacketLoss {
  readonly #truth: Truth;
  /** Each path draws by itself, so that the load balancer's checks do not depend on how often Quorate probes. */
  readonly #draws = new Map<string, (below: number) => number>();
  /** The reads that have outlasted their round, by path. */
  readonly #open = new Map<string, { readonly sentAtMs: number; readonly tookMs: number }>();

  constructor(truth: Truth) {
    this.#truth = truth;
  }

  /** The share of the host's packets that is lost in each direction; with `observer`, on that prober's path. */
  #shareOf(node: Node, observer?: string): number {
    let share = 0;
    for (const each of this.#truth.lasting('packetLoss'))
      if (this.#truth.hit(each, node)) share = either(share, each.share);
    for (const each of this.#truth.lasting('lossy'))
      if (each.observer === observer && this.#truth.hit(each, node)) share = either(share, each.share ?? 0);
    return share;
  }

  /**
   * The share of the requests that time out, among those that need this host. The curve is fitted to real members. It
   * lies far above the chance of a single exchange, because all operations between two members queue on one connection.
   */
  timeoutShareOf(node: Node): number {
    const share = this.#shareOf(node);
    return share <= HARMLESS_LOSS ? 0 : Math.min(1, ((share - HARMLESS_LOSS) / 0.45) ** 1.7);
  }

  /** How much later the peers learn that a process on this host has closed its connections. */
  closeDelayMs(node: Node): number {
    return Math.round(CLOSE_DELAY_MS * this.timeoutShareOf(node));
  }

  #retriesMs(path: string, share: number, firstRetryMs: number): number {
    const draw = this.#draws.get(path) ?? seededDraw(crc32(`${this.#truth.fleet.seed} ${path}`));
    this.#draws.set(path, draw);
    let retryMs = firstRetryMs;
    while (retryMs < LONGEST_RETRY_MS && draw(10_000) < share * 10_000) retryMs *= 2;
    return retryMs - firstRetryMs;
  }

  #handshakeMs(path: string, share: number): number {
    return this.#retriesMs(path, either(share, share), SYN_RETRY_MS);
  }

  /** The delay of a request and its response on an open connection. */
  #exchangeMs(path: string, share: number): number {
    return this.#retriesMs(path, share, DATA_RETRY_MS) + this.#retriesMs(path, share, DATA_RETRY_MS);
  }

  /** Whether one health check of the load balancer gets through in time. */
  passesCheck(node: Node, timeoutMs: number): boolean {
    const [path, share] = [`balancer ${node.instanceId}`, this.#shareOf(node)];
    return share === 0 || this.#handshakeMs(path, share) + this.#exchangeMs(path, share) < timeoutMs;
  }

  /** Sends a read unless one is still open. Returns how long the read has taken by the deadline. */
  #read(path: string, share: number, deadlineMs: number): { readonly isAnswered: boolean; readonly ms: number } {
    const { nowMs } = this.#truth;
    const read = this.#open.get(path) ?? { sentAtMs: nowMs, tookMs: this.#exchangeMs(path, share) };
    const forMs = nowMs + deadlineMs - read.sentAtMs;
    const isAnswered = read.tookMs <= forMs;
    if (isAnswered) this.#open.delete(path);
    else this.#open.set(path, read);
    return { isAnswered, ms: Math.min(forMs, read.tookMs) };
  }

  /** The result of a peer check that would succeed without loss. It has none if the prober does not hear from `via`. */
  peerCheck(observer: string, via: Node, to: Node, deadlineMs: number): 'ok' | 'silent' | 'none' {
    const [own, between] = [this.#shareOf(via, observer), either(this.#shareOf(via), this.#shareOf(to))];
    if (own + between === 0) return 'ok';
    const path = `${observer} ${via.instanceId} ${to.instanceId}`;
    const leftMs = deadlineMs - this.#exchangeMs(path, own);
    if (leftMs <= 0) return 'none';
    return this.#read(path, between, leftMs).isAnswered ? 'ok' : 'silent';
  }

  /**
   * What reaches the prober of a member's responses. As in src/prober/probe-member.ts, the health probe comes first, and
   * the member's other probes get the rest of the deadline. Each HTTP probe opens a connection of its own.
   */
  received(observer: string, node: Node, sent: ProbeResponses, deadlineMs: number): ProbeResponses {
    const share = this.#shareOf(node, observer);
    if (share === 0 || sent.tcp.answer === 'silent') return sent;
    const path = `${observer} ${node.instanceId} ${node.processMs}`;
    const delayed = <T>(probe: Probe<T>, withinMs: number): Probe<T> => {
      const handshakeMs = this.#handshakeMs(path, share);
      if (handshakeMs >= withinMs) return w.NO_CONNECTION;
      const tookMs = probe.tookMs + handshakeMs + this.#exchangeMs(path, share);
      return tookMs < withinMs ? { ...probe, tookMs } : w.NO_ANSWER;
    };
    const application = delayed(sent.application, deadlineMs);
    // Without REST, the prober asks on its open client connection, and tries HTTP only if the answer is not immediate.
    const { isRestOff } = this.#truth.fleet;
    const isImmediate = isRestOff && sent.health.answer === 'ok' && this.#exchangeMs(path, share) === 0;
    const health = isImmediate ? sent.health : delayed(sent.health, deadlineMs);
    if (health.answer === 'silent')
      return { ...(health.cause === 'connectTimeout' ? w.vanished : w.hung), application };
    const leftMs = deadlineMs - health.tookMs;
    const byRest = !isRestOff && { view: delayed(sent.view, leftMs), safe: sent.safe && delayed(sent.safe, leftMs) };
    return { ...sent, ...byRest, health, application, canary: this.#canary(path, share, sent.canary, leftMs) };
  }

  #canary(path: string, share: number, sent: Canary, deadlineMs: number): Canary {
    if (sent.answer !== 'ok') return sent;
    const { isAnswered, ms } = this.#read(path, share, deadlineMs);
    if (isAnswered) return { ...sent, tookMs: sent.tookMs + ms };
    return ms < PATIENCE_MS
      ? { answer: 'none', why: 'notConnected' }
      : { answer: 'silent', partition: sent.partition, forMs: ms };
  }
}
