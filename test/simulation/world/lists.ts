/**
 * Tracks each member's view of the member list over time, oldest member first. In a split-brain, each partition lists
 * only its own members.
 */
import type { Node } from './node.ts';

interface Entry {
  readonly node: Node;
  readonly fromMs: number;
  toMs: number;
}

const isNow =
  (nowMs: number) =>
  ({ fromMs, toMs }: Entry): boolean =>
    fromMs <= nowMs && nowMs < toMs;

export class Lists {
  readonly #by = new Map<Node, Entry[]>();

  of(by: Node, nowMs: number): readonly Node[] {
    return this.#now(by, nowMs).map(({ node }) => node);
  }

  #now(by: Node, nowMs: number): readonly Entry[] {
    return (this.#by.get(by) ?? []).filter(isNow(nowMs));
  }

  /** Adds the member and its new peers to each other's lists, and discards the member's previous list. */
  join(node: Node, peers: readonly Node[], nowMs: number): void {
    const [first] = peers;
    const own = { node, fromMs: nowMs, toMs: Infinity };
    const told = first === undefined ? [] : this.#now(first, nowMs);
    // The new member drops others at the same time as its peers do.
    const known = told.filter((each) => each.node !== node).map((each) => ({ ...each, fromMs: nowMs }));
    this.#by.set(node, [...known, own]);
    for (const peer of peers) {
      const left = (this.#by.get(peer) ?? []).filter((each) => each.node !== node && nowMs < each.toMs);
      this.#by.set(peer, [...left, { node, fromMs: nowMs, toMs: Infinity }]);
    }
  }

  /** @param by selects the members that drop `node`; all when absent */
  drop(node: Node, atMs: number, by?: (viewer: Node) => boolean): void {
    for (const [viewer, entries] of this.#by) {
      if (viewer === node || by?.(viewer) === false) continue;
      for (const each of entries) if (each.node === node) each.toMs = Math.min(each.toMs, atMs);
    }
  }
}
