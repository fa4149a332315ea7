/** The canary reads of all probers. A read that outlasts its round stays open, and a later round reports its reply. */
import type { Canary } from '../../../src/prober/evaluate/responses.ts';
import type { Node } from './node.ts';

const HEALTHY_MS = 2;
const PARTITION = 7;
const HEALTHY: Canary = { answer: 'ok', partition: PARTITION, tookMs: HEALTHY_MS };

/** The read latency of the member's slowest and fastest partitions. */
export const delaysOf = ({ strains }: Node): { slowestMs: number; fastestMs: number } => ({
  slowestMs: Math.max(HEALTHY_MS, ...strains.map(({ delayMs }) => delayMs)),
  fastestMs: Math.max(HEALTHY_MS, ...strains.map((each) => (each.isPartial ? 0 : each.delayMs))),
});

export class Canaries {
  /** When each open read was sent, by prober and process. */
  readonly #open = new Map<string, number>();

  /** Whether a read through a peer has been answered, in this round or since an earlier one. */
  isAnsweredVia(path: string, node: Node, nowMs: number, deadlineMs: number): boolean {
    if (node.strains.length === 0 && this.#open.size === 0) return true;
    const key = `${path} ${node.instanceId} ${node.processMs}`;
    const sentAtMs = this.#open.get(key) ?? nowMs;
    const isAnswered = delaysOf(node).fastestMs <= nowMs + deadlineMs - sentAtMs;
    if (isAnswered) this.#open.delete(key);
    else this.#open.set(key, sentAtMs);
    return isAnswered;
  }

  read(observer: string, node: Node, nowMs: number, deadlineMs: number): Canary {
    if (node.strains.length === 0 && this.#open.size === 0) return HEALTHY;
    const key = `${observer} ${node.instanceId} ${node.processMs}`;
    const { slowestMs, fastestMs } = delaysOf(node);
    const sentAtMs = this.#open.get(key) ?? nowMs;
    const forMs = nowMs + deadlineMs - sentAtMs;
    // A poison call stays with its partition, so the canary reports the same partition number on the next owner.
    const partition = node.strains.findLast(({ on }) => on === 'partition')?.node ?? PARTITION;
    const others = fastestMs < slowestMs && fastestMs <= forMs && { fastestMs };
    if (slowestMs > forMs) {
      this.#open.set(key, sentAtMs);
      return { answer: 'silent', partition, forMs, ...others };
    }
    this.#open.delete(key);
    // If a stall has just ended, the pending read completes now and reports the whole time that it waited.
    const tookMs = node.strains.length === 0 ? Math.max(slowestMs, nowMs - sentAtMs) : slowestMs;
    return { answer: 'ok', partition, tookMs, ...(fastestMs < tookMs && { fastestMs }) };
  }
}
