/**
 * Hazelcast's partition table, and the promotions that follow from it. The table has up to seven replicas of each
 * partition, of which only the first hold entries. An empty replica is promoted like any other.
 */
import { isWorking, type Node } from './node.ts';

const REPLICAS = 7;

export interface Promotion {
  readonly node: Node;
  readonly processMs: number;
  readonly atMs: number;
  readonly partition: number;
  readonly lostBackups: number;
}

interface Row {
  /** `null`: the replica's member has left. */
  replicas: readonly (Node | null)[];
  /** The members from which the empty replicas are taken. They are worked out only when a member leaves. */
  others: readonly Node[];
}

export class Replicas {
  readonly promotions: Promotion[] = [];
  /** Every partition has an owner. */
  isOwned = true;
  readonly #rows: Row[] = [];
  /** The processes that have ended, and are still listed. */
  readonly #ended = new Set<Node>();
  #members: readonly Node[] = [];

  place(id: number, holders: readonly Node[], others: readonly Node[]): void {
    this.#rows[id] = { replicas: holders, others };
  }

  /** A graceful shutdown moves the member's replicas without a promotion. */
  handOver(id: number, node: Node, heir: Node | undefined): void {
    const row = this.#rows[id];
    if (row === undefined) return;
    const replicas = row.replicas.flatMap((each) => (each === heir ? [] : each === node ? (heir ?? []) : [each]));
    row.replicas = replicas;
  }

  end(node: Node): void {
    this.#ended.add(node);
  }

  /** While no member serves, the members that only pause keep their replicas. */
  setMembers(members: readonly Node[]): void {
    const earlier = members.length === 0 ? [...this.#ended] : this.#members;
    const gone = earlier.filter((each) => !members.includes(each));
    this.#members = members.length === 0 ? this.#members.filter((each) => !gone.includes(each)) : members;
    if (gone.length === 0) return;
    for (const node of gone) this.#ended.delete(node);
    for (const [id, row] of this.#rows.entries()) {
      const empty = row.others.filter((each) => !row.replicas.includes(each));
      const first = id % Math.max(1, empty.length);
      const all = [...row.replicas, ...empty.slice(first), ...empty.slice(0, first)].slice(0, REPLICAS);
      row.replicas = all.map((each) => (each !== null && gone.includes(each) ? null : each));
      row.others = [];
    }
    this.isOwned = false;
  }

  /** A promotion needs the master and the new owner. Without any replica, the master reports the loss. */
  promote(members: readonly Node[], nowMs: number): void {
    const [master] = members;
    if (this.isOwned || master === undefined || !isWorking(master)) return;
    for (const [partition, row] of this.#rows.entries()) {
      const at = row.replicas.findIndex((each) => each !== null);
      const node = row.replicas[at] ?? master;
      if (at === 0 || !isWorking(node)) continue;
      row.replicas = [node, ...row.replicas.slice(1).map((each) => (each === node ? null : each))];
      const lostBackups = at < 0 ? REPLICAS - 1 : at - 1;
      this.promotions.push({ node, processMs: node.processMs, atMs: nowMs, partition, lostBackups });
    }
    this.isOwned = this.#rows.every(({ replicas }) => replicas[0] != null);
  }
}
