/**
 * An in-memory version of the session replication row and journal, with the same conditional writes as the real row.
 */
import type {
  ReplicationInstruction,
  ReplicationJournal,
  ReplicationRecord,
  ReplicationRow,
} from '../../../src/sessions/replication/ports.ts';

export interface MemoryRow {
  readonly row: { -readonly [Name in keyof ReplicationRow]: ReplicationRow[Name] };
  readonly journal: { -readonly [Name in keyof ReplicationJournal]: ReplicationJournal[Name] };
  standing: ReplicationRecord | null;
  instruction: ReplicationInstruction;
  /** While set, calls fail with this error. */
  broken: string | null;
  readonly items: Map<string, Buffer>;
}

export const createMemoryRow = (): MemoryRow => {
  const items = new Map<string, Buffer>();
  const memory: MemoryRow = {
    standing: null,
    instruction: { endJob: 0 },
    broken: null,
    items,
    row: {
      read: async () => answered({ standing: memory.standing, instruction: memory.instruction }),
      claim: async (own, before) => {
        const isSame = memory.standing?.holder === before?.holder && memory.standing?.word.beat === before?.word.beat;
        if (isSame && memory.broken === null) memory.standing = own;
        return answered(isSame);
      },
      report: async (own) => {
        const isOwn = memory.standing?.holder === own.holder && memory.standing.job === own.job;
        if (isOwn && memory.broken === null) memory.standing = own;
        return answered(isOwn ? memory.instruction : ('lost' as const));
      },
    },
    journal: {
      append: async (segment, item, bytes) => {
        if (memory.broken === null) items.set(`${segment} ${item}`, bytes);
        return answered(null);
      },
      read: async (segment, item) => answered(items.get(`${segment} ${item}`) ?? null),
    },
  };
  const answered = <T>(value: T) =>
    memory.broken === null ? ({ ok: true, value } as const) : ({ ok: false, error: memory.broken } as const);
  return memory;
};
