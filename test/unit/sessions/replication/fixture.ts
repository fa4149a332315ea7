/** A session replicator and its dependencies, in memory and on a virtual clock. */
import type { ReplicationReport } from '../../../../src/core/model/observed/failover.ts';
import type { SessionCopyJob } from '../../../../src/sessions/replication/job.ts';
import { replicateSessions } from '../../../../src/sessions/replication/replicate.ts';
import { createMemoryRow, type MemoryRow } from '../../../support/fakes/memory-row.ts';
import { VirtualClock } from '../../../support/fakes/virtual-clock.ts';
import { createWorld, entryOf, type World } from './world.ts';

export const NOW_MS = 1_800_000_000_000;

export interface Bench {
  readonly clock: VirtualClock;
  readonly world: World;
  readonly memory: MemoryRow;
  /** Starts one replicator invocation. If `there` is `null`, the replicator cannot connect to any member. */
  readonly invoke: (job?: Partial<SessionCopyJob>, there?: World | null) => ReturnType<typeof replicateSessions>;
  /** Calls `what` after `ms`. */
  readonly later: (ms: number, what: () => void) => Promise<void>;
  readonly word: () => ReplicationReport;
}

export const benchOf = (): Bench => {
  const clock = new VirtualClock(NOW_MS);
  const world = createWorld();
  const memory = createMemoryRow();
  let invocations = 0;
  for (const key of ['a', 'b', 'c', 'd']) world.old.set(key, entryOf(`first ${key}`));
  return {
    clock,
    world,
    memory,
    later: async (ms, what) => {
      await clock.sleep(ms);
      what();
    },
    word: () => memory.standing!.word,
    invoke: async (job = {}, there = world) => {
      invocations += 1;
      return await replicateSessions(
        {
          clock,
          row: memory.row,
          journalOf: () => memory.journal,
          connect: async (hear) => {
            if (there === null) return { ok: false, error: 'no answer' };
            there.hearers.add(hear);
            const close = (): void => void there.hearers.delete(hear);
            return { ok: true, value: { ...there, source: { ...there.source, close } } };
          },
          random: () => 0.5,
        },
        {
          job: 7,
          undoes: null,
          from: ['i-1', 'i-2'],
          to: ['i-3', 'i-4'],
          holder: `invocation-${invocations}`,
          maps: ['sessions'],
          entriesPerS: Infinity,
          leastTtlMs: 5_000,
          untilMs: clock.nowMs() + 540_000,
          ...job,
        },
      );
    },
  };
};

export const newGroupValue = ({ fresh }: World, key: string): string | null => fresh.get(key)?.value.toString() ?? null;
