/**
 * The probers' listeners for lost partitions, with their gaps. A listener hears a process only from the round after the
 * one that first reached it, and ends with its prober's sandbox.
 */
import type { Promotions } from '../../../src/core/model/observed/probes.ts';
import { T0 } from '../../support/core/observations.ts';
import { PARTITIONS } from './data.ts';
import { isAnswering, type Node } from './node.ts';
import type { Truth } from './world.ts';

/** Lambda keeps a sandbox for hours. Stories last for minutes, so theirs are replaced more often. */
const SANDBOX_MS = 600_000;
/** A prober forgets an event after this long, and closes a connection to a member that has not responded. */
const IDLE_MS = 120_000;

interface Listener {
  readonly processMs: number;
  sinceMs: number;
  missedSinceMs: number | null;
  completeAtMs: number | null;
  /** When the member was first found running apart from the cluster. */
  apartSinceMs: number | null;
}

export class Listeners {
  readonly #truth: Truth;
  readonly #seed: number;
  readonly #listeners = new Map<string, Map<Node, Listener>>();

  constructor(truth: Truth, seed: number) {
    this.#truth = truth;
    this.#seed = seed;
  }

  /** A prober that has failed comes back in a new sandbox. */
  end(observer: string): void {
    this.#listeners.delete(observer);
  }

  read(observer: string, node: Node, hasResponded: boolean): { promotions?: Promotions } {
    const { nowMs, fleet } = this.#truth;
    if (!fleet.reportsBackups) return {};
    const listeners = this.#listeners.get(observer) ?? new Map<Node, Listener>();
    this.#listeners.set(observer, listeners);
    const known = listeners.get(node);
    if (!hasResponded) {
      if (known !== undefined) known.missedSinceMs ??= nowMs;
      return {};
    }
    const { processMs } = node;
    if (known?.processMs !== processMs || nowMs - (known.missedSinceMs ?? nowMs) > IDLE_MS) {
      listeners.set(node, {
        processMs,
        sinceMs: nowMs + 1,
        missedSinceMs: null,
        completeAtMs: null,
        apartSinceMs: null,
      });
      return {};
    }
    known.missedSinceMs = null;
    known.sinceMs = Math.max(known.sinceMs, this.#sandboxSinceMs(observer));
    return known.sinceMs > nowMs ? {} : { promotions: this.#heard(node, known) };
  }

  /** When the prober's present sandbox began to listen, which takes it a round. */
  #sandboxSinceMs(observer: string): number {
    const { nowMs, policy } = this.#truth;
    const phaseMs = Math.abs(Math.imul(this.#seed + 1, observer.endsWith('a') ? 104_729 : 15_485_863)) % SANDBOX_MS;
    return T0 + phaseMs + Math.floor((nowMs - T0 - phaseMs) / SANDBOX_MS) * SANDBOX_MS + policy.tickEveryMs;
  }

  #heard(node: Node, listener: Listener): Promotions {
    const { nowMs, groups } = this.#truth;
    const { data } = groups[node.side];
    const { promotions, isOwned } = data.replicas;
    const fromMs = Math.max(listener.sinceMs, nowMs - IDLE_MS);
    const isMember = data.members.includes(node);
    if ((isOwned || !isMember) && isAnswering(node)) listener.completeAtMs = nowMs;
    const own =
      (promotions.at(-1)?.atMs ?? 0) < fromMs
        ? []
        : promotions.filter((each) => each.node === node && each.processMs === node.processMs && each.atMs >= fromMs);
    const batches = [...Map.groupBy(own, ({ atMs, lostBackups }) => `${atMs} ${lostBackups}`).values()].map((all) => ({
      ageMs: nowMs - all[0]!.atMs,
      lostBackups: all[0]!.lostBackups,
      partitions: all.map(({ partition }) => partition),
    }));
    return {
      listenedMs: nowMs - listener.sinceMs,
      ...(listener.completeAtMs !== null && { completeAgoMs: nowMs - listener.completeAtMs }),
      partitionCount: PARTITIONS,
      batches: [...batches, ...(isMember ? [] : this.#lostApart(node, listener))],
    };
  }

  /** A former member that runs apart from the cluster has lost every partition of which its side holds no copy. */
  #lostApart(node: Node, listener: Listener): Promotions['batches'] {
    const { nowMs, groups } = this.#truth;
    const { data, size } = groups[node.side];
    if (!data.apart.has(node)) return [];
    listener.apartSinceMs ??= nowMs;
    const held = new Set(groups[node.side].listOf(node, nowMs).flatMap((each) => data.apart.get(each) ?? []));
    const partitions = data.partitions.map(({ id }) => id).filter((id) => !held.has(id));
    const ageMs = nowMs - listener.apartSinceMs;
    return ageMs > IDLE_MS ? [] : [{ ageMs, lostBackups: size.backupCount ?? 1, partitions }];
  }
}
