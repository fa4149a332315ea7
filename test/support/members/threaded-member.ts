/**
 * A mock member with partition threads, driven by the test's timers. As in Hazelcast, a partition's thread is the
 * partition number modulo the thread count.
 */
import type { MemberConnection, ReadOutcome, StateReply } from '../../../src/prober/client/connection.ts';
import type { ConnectFailure } from '../../../src/prober/client/login.ts';
import { onceAtATime } from '../../../src/prober/client/once-at-a-time.ts';

const HEALTHY_MS = 2;

const sleep = async (ms: number): Promise<void> => {
  await new Promise((resolve) => setTimeout(resolve, ms));
};

interface Connection {
  /** The network drops this connection's packets, and neither end notices. */
  isBroken: boolean;
}

export class ThreadedMember {
  threads = 4;
  owned: readonly number[] = Array.from({ length: 90 }, (_, n) => n * 3);
  /** How long a thread takes for a read. `Infinity`: the thread is stuck until `release`. */
  delayOf: (thread: number) => number = () => HEALTHY_MS;
  isOutOfMemory = false;
  /** How long connecting takes. `Infinity`: the member refuses. */
  connectMs = 0;
  answersState = true;
  /** The partitions that were read, in order. */
  readonly reads: number[] = [];
  readonly connections: Connection[] = [];
  readonly queued: (() => void)[] = [];

  stick(isStuck: (thread: number) => boolean): void {
    this.delayOf = (thread) => (isStuck(thread) ? Infinity : HEALTHY_MS);
  }

  release(): void {
    this.stick(() => false);
    for (const reply of this.queued.splice(0)) reply();
  }

  async open(): Promise<MemberConnection | ConnectFailure> {
    if (this.connectMs === Infinity) return { answer: 'wrong', cause: 'refused', detail: '' };
    await sleep(this.connectMs);
    const connection = { isBroken: false };
    this.connections.push(connection);
    const closed = Promise.withResolvers<void>();
    const state = onceAtATime(async (): Promise<StateReply> => {
      if (!connection.isBroken && this.answersState) return { says: 'state', clusterState: '' };
      await closed.promise;
      return { says: 'lost' };
    });
    return {
      uuid: '',
      failure: () => null,
      state: state.ask,
      isShuttingDown: () => false,
      silentMs: state.openMs,
      members: async () => await Promise.resolve([]),
      measured: async () => await Promise.resolve(null),
      storedMetrics: async () => await Promise.resolve(null),
      partitionsOf: async () => await Promise.resolve(this.owned),
      read: async (partition) => {
        const lost = closed.promise.then((): ReadOutcome => ({ outcome: 'lost' }));
        return await (connection.isBroken ? lost : Promise.race([lost, this.#read(partition)]));
      },
      serviceOf: async () => await Promise.resolve('unknown'),
      layout: () => ({ members: [], owners: new Map(), partitionCount: 0 }),
      isOwned: () => true,
      maps: async () => await Promise.resolve([]),
      awaits: () => 'nothing',
      close: closed.resolve,
    };
  }

  async #read(partition: number): Promise<ReadOutcome> {
    this.reads.push(partition);
    const begunMs = performance.now();
    const delayMs = this.delayOf(partition % this.threads);
    await (delayMs === Infinity ? new Promise<void>((resolve) => this.queued.push(resolve)) : sleep(delayMs));
    return this.isOutOfMemory
      ? { outcome: 'outOfMemory', detail: 'Metaspace' }
      : { outcome: 'replied', tookMs: performance.now() - begunMs };
  }
}
