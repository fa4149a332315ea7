/** Classifies a JVM's memory pools by purpose, whatever the JVM and its collector call them. */
import type { Memory, Pool } from '../../core/model/observed/probes.ts';

/** One pool as a metrics source reports it, in bytes. `null`: not reported, or no limit (JVMs report -1). */
export interface PoolUsage {
  readonly name: string;
  readonly used: number | null;
  readonly max: number | null;
  /** Used after the last collection of this pool; 0 until there was one. */
  readonly usedAfterGc: number | null;
}

/** The pool that holds class metadata: Metaspace since Java 8, and before that PermGen, which has four names. */
const CLASSES = /^(?:Metaspace|(?:PS |CMS |G1 )?Perm Gen)$/;
/**
 * The old generation of the serial, parallel, CMS and G1 collectors. ZGC and Shenandoah have one pool; ZGC has two
 * since Java 21.
 */
const OLD_GENERATION = /^(?:Tenured Gen|(?:PS|CMS|G1) Old Gen|ZHeap|ZGC Old Generation|Shenandoah(?: Old Gen)?)$/;

/**
 * G1's old generation needs special handling, because its usage after a collection can include garbage. Micrometer also
 * samples the pool after young collections that free a large object in the old generation. In a measurement, the
 * reported usage repeatedly rose from 42 to 74 % while the live data stayed at 42 %.
 */
export const G1_OLD = 'G1 Old Gen';

/** Returns a reported value as bytes, or `null` if it is not an amount: -1, NaN, infinite or missing. */
export const bytesOf = (value: unknown): number | null =>
  typeof value === 'number' && Number.isSafeInteger(Math.round(value)) && value >= 0 ? Math.round(value) : null;

/** Returns `null` if the pools include neither class metadata nor the heap. */
export const memoryOf = (pools: readonly PoolUsage[]): Memory | null => {
  const classes = pools.find(({ name, used }) => CLASSES.test(name) && used !== null);
  const oldGeneration = pools.find(({ name, used }) => OLD_GENERATION.test(name) && used !== null);
  if (classes === undefined && oldGeneration === undefined) return null;
  const g1Old = oldGeneration?.name === G1_OLD ? poolOf(oldGeneration.used, oldGeneration.max) : null;
  return {
    metaspace: classes === undefined ? null : poolOf(classes.used, classes.max),
    heapAfterGc: oldGeneration === undefined ? null : heapAfterGcOf(oldGeneration),
    ...(g1Old !== null && { g1Old }),
  };
};

/** Before the first collection only the current usage is known, which includes garbage. */
const heapAfterGcOf = ({ used, usedAfterGc, max }: PoolUsage): Pool | null => {
  const pool = poolOf(usedAfterGc || used, max);
  return pool === null || usedAfterGc ? pool : { ...pool, hasGarbage: true };
};

export const poolOf = (usedBytes: number | null, maxBytes: number | null): Pool | null =>
  usedBytes === null ? null : { usedBytes, maxBytes: maxBytes === 0 ? null : maxBytes };

/** The number of classes currently loaded, and the number unloaded so far. */
export interface Classes {
  readonly loaded: number;
  readonly unloaded: number;
}

/**
 * If more than this fraction of all classes ever loaded has been unloaded, Metaspace usage is assumed to include
 * garbage. The limit is above zero because every process unloads a few classes, such as accessors and lambdas.
 */
const HIGH_UNLOAD_RATIO = 0.05;

/**
 * Marks Metaspace usage as including garbage if the JVM unloads many classes. Scripts and templates generate and
 * discard classes, which fill Metaspace up to its limit before a collection frees them. In a measurement, usage
 * repeatedly rose from 31 to 97 %.
 */
export const withClasses = (memory: Memory, { loaded, unloaded }: Classes): Memory =>
  memory.metaspace === null || unloaded <= HIGH_UNLOAD_RATIO * (loaded + unloaded)
    ? memory
    : { ...memory, metaspace: { ...memory.metaspace, hasGarbage: true } };
