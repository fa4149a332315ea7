/**
 * Partition placement: an owner and one synchronous backup, re-replicated some time after each change of the member
 * list.
 */
import { isWorking, NEVER, type Node } from './node.ts';

/** Hazelcast's default. Every pair of up to 17 members shares a partition. */
export const PARTITIONS = 271;

export interface Partition {
  readonly id: number;
  /** The living processes that hold a copy, the owner first. */
  holders: readonly Node[];
  /** When a copy was last lost with its process. */
  lostCopyAtMs: number;
  /** When the partition last began again empty, because all its copies had been lost. */
  createdAtMs: number;
  /** Session replication has copied the partition to the other group. */
  isCopied: boolean;
}

export class Data {
  readonly partitions: readonly Partition[] = Array.from({ length: PARTITIONS }, (_, id) => ({
    id,
    holders: [],
    lostCopyAtMs: -NEVER,
    createdAtMs: -NEVER,
    isCopied: false,
  }));
  /** The member list of the cluster that serves users. */
  members: readonly Node[] = [];
  /** The member list with which backups were last in sync. */
  syncedWith: readonly Node[] = [];
  /** Called when a partition has lost its last copy. */
  onLoss: ((partition: Partition) => void) | null = null;
  readonly #resyncMs: number;
  /** The re-replication that is left, in ms. `null`: backups are in sync. */
  #leftMs: number | null = 0;
  #nowMs = -NEVER;

  constructor(resyncMs: number) {
    this.#resyncMs = resyncMs;
  }

  /** Re-replication goes on only while every listed member does its work. */
  live(members: readonly Node[], nowMs: number): void {
    const passedMs = nowMs - this.#nowMs;
    const isFirst = this.#nowMs === -NEVER;
    const isSame = members.length === this.members.length && members.every((x) => this.members.includes(x));
    this.#nowMs = nowMs;
    this.members = members;
    if (!isSame && !isFirst) this.#leftMs = this.#resyncMs;
    else if (this.#leftMs !== null && members.length > 0 && members.every(isWorking)) {
      this.#leftMs -= passedMs;
      if (this.#leftMs <= 0) this.#replicate();
    }
  }

  #replicate(): void {
    const { members } = this;
    const { length } = members;
    this.#leftMs = null;
    this.syncedWith = members;
    for (const partition of this.partitions) {
      // The cluster goes on with an empty partition, and the data stays on the members that it has dropped.
      if (this.isStranded(partition)) continue;
      const { id, holders } = partition;
      if (holders.length === 0) partition.createdAtMs = this.#nowMs;
      const step = length > 1 ? 1 + (Math.floor(id / length) % (length - 1)) : 0;
      partition.holders = [...new Set([members[id % length]!, members[(id + step) % length]!])];
    }
  }

  /** All copies are on processes that the cluster does not list. */
  isStranded({ holders }: Partition): boolean {
    return holders.length > 0 && !holders.some((each) => this.members.includes(each));
  }

  get isInSync(): boolean {
    return this.#leftMs === null;
  }

  /** A backup is promoted as soon as the cluster drops the owner. */
  ownerOf(id: number): Node | undefined {
    const { members } = this;
    const holder = this.partitions[id]?.holders.find((each) => members.includes(each));
    return holder ?? members[id % members.length];
  }

  /** The process has ended, and its copies with it. */
  lose(node: Node, nowMs: number): void {
    if (this.members.includes(node)) this.#leftMs = this.#resyncMs;
    for (const partition of this.partitions) {
      if (!partition.holders.includes(node)) continue;
      partition.holders = partition.holders.filter((each) => each !== node);
      partition.lostCopyAtMs = nowMs;
      if (partition.holders.length === 0) this.onLoss?.(partition);
    }
  }

  /** One pass of session replication. @returns how many partitions gave no answer */
  copyOut(): number {
    let unreachable = 0;
    for (const partition of this.partitions) {
      const owner = this.ownerOf(partition.id);
      if (owner === undefined || !isWorking(owner)) unreachable += 1;
      else if (!this.isStranded(partition)) partition.isCopied = true;
    }
    return unreachable;
  }
}
