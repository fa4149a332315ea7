/** The faults that delay or stall partition threads in one group, and the members that they currently affect. */
import type { Data } from './data.ts';
import type { Strain } from './faults.ts';
import { hasAddress, type Node, turn } from './node.ts';

export class Strains {
  /** The active faults, each with the process that it is bound to, if any. */
  readonly #active = new Map<Strain, Node | null>();

  /** @param node the process that the fault is bound to, or `null` if the fault is not bound to one process */
  add(strain: Strain, node: Node | null): void {
    this.#active.set(strain, node);
  }

  clear(): void {
    this.#active.clear();
  }

  apply(nodes: readonly Node[], data: Data, nowMs: number): void {
    if (this.#active.size === 0) return;
    for (const [strain, node] of this.#active) {
      const isOver = nowMs >= strain.at + strain.lastsMs || node?.process === 'dead';
      if (isOver) this.#active.delete(strain);
    }
    const isHit = (node: Node, [strain, bound]: readonly [Strain, Node | null]): boolean => {
      if (strain.on === 'member') return node === bound;
      if (strain.on === 'partition') return node === data.ownerOf(strain.node);
      return nowMs >= strain.at + ((node.n + strain.node) % 3) * strain.staggerMs;
    };
    for (const node of nodes.filter((each) => hasAddress(each, nowMs))) {
      const hits = [...this.#active].filter((each) => node.hasJoined && isHit(node, each));
      node.strains = hits.map(([strain]) => strain);
      turn(node, node.process, nowMs);
    }
  }
}
