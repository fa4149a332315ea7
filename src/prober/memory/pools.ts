/** A JVM's memory pools by what they are for, whatever the JVM and its collector call them. */
import type { Memory, Pool } from '../../core/model/observed/probes.ts';

/** One pool as a source tells it, in bytes. `null`: not told, or no limit (JVMs say -1). */
export interface PoolUsage {
  readonly name: string;
  readonly used: number | null;
  readonly max: number | null;
  /** Used after the last collection of this pool; 0 until there was one. */
  readonly usedAfterGc: number | null;
}

/** Classes: Metaspace since Java 8, before it PermGen under four names. */
const CLASSES = /^(?:Metaspace|(?:PS |CMS |G1 )?Perm Gen)$/;
/** What outlives collections: serial, parallel, CMS and G1; ZGC and Shenandoah have one pool, ZGC two since Java 21. */
const KEPT = /^(?:Tenured Gen|(?:PS|CMS|G1) Old Gen|ZHeap|ZGC Old Generation|Shenandoah(?: Old Gen)?)$/;

/**
 * Micrometer reads its size also after collections of the young part that free some large object of the old one. Measured: 42 to 74 % in a
 * steady rise, again and again, where 42 % were kept.
 */
export const G1_OLD = 'G1 Old Gen';

/** Bytes as a source tells them. `null` for what is no amount: -1, NaN, infinity, nothing. */
export const bytesOf = (value: unknown): number | null =>
  typeof value === 'number' && Number.isSafeInteger(Math.round(value)) && value >= 0 ? Math.round(value) : null;

/** `null` when the pools tell neither of classes nor of the heap. */
export const memoryOf = (pools: readonly PoolUsage[]): Memory | null => {
  const classes = pools.find(({ name, used }) => CLASSES.test(name) && used !== null);
  const kept = pools.find(({ name, used }) => KEPT.test(name) && used !== null);
  if (classes === undefined && kept === undefined) return null;
  const g1Old = kept?.name === G1_OLD ? poolOf(kept.used, kept.max) : null;
  return {
    metaspace: classes === undefined ? null : poolOf(classes.used, classes.max),
    heapAfterGc: kept === undefined ? null : keptOf(kept),
    ...(g1Old !== null && { g1Old }),
  };
};

/** Before the first collection all that is known is what is used, garbage included. */
const keptOf = ({ used, usedAfterGc, max }: PoolUsage): Pool | null => {
  const pool = poolOf(usedAfterGc || used, max);
  return pool === null || usedAfterGc ? pool : { ...pool, hasGarbage: true };
};

export const poolOf = (usedBytes: number | null, maxBytes: number | null): Pool | null =>
  usedBytes === null ? null : { usedBytes, maxBytes: maxBytes === 0 ? null : maxBytes };

/** Classes that are there now, and how many have gone. */
export interface Classes {
  readonly loaded: number;
  readonly unloaded: number;
}

/** Part of all classes that there were. Every process drops some: accessors, lambdas. */
const MANY = 0.05;

/**
 * Scripts and templates make classes and drop them. Those fill Metaspace up to its limit before a collection takes them. Measured: from 31 to
 * 97 %, again and again.
 */
export const withClasses = (memory: Memory, { loaded, unloaded }: Classes): Memory =>
  memory.metaspace === null || unloaded <= MANY * (loaded + unloaded)
    ? memory
    : { ...memory, metaspace: { ...memory.metaspace, hasGarbage: true } };
