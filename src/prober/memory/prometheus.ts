/**
 * Parses the Prometheus text format, as written by Micrometer, the JMX exporter and OpenTelemetry.
 *
 * Totals per area (`jvm_memory_bytes_used{area="nonheap"}`) are ignored. The non-heap total includes the code cache and
 * the heap total includes garbage, so they reveal neither the size of class metadata nor the live heap.
 */
import type { Memory } from '../../core/model/observed/probes.ts';
import type { ProbeOutcome } from '../attempt.ts';
import { wrong } from '../failure.ts';
import { bytesOf, G1_OLD, memoryOf, type PoolUsage, withClasses } from './pools.ts';

type UsageField = 'used' | 'max' | 'usedAfterGc';

/**
 * Maps metric names to the usage field that they report. The names are those of Micrometer (pool name in the label
 * `id`), the JMX exporter before and since 1.0 (label `pool`), and OpenTelemetry (label `jvm_memory_pool_name`).
 */
const SAMPLES: ReadonlyMap<string, UsageField> = new Map([
  ['jvm_memory_used_bytes', 'used'],
  ['jvm_memory_max_bytes', 'max'],
  ['jvm_memory_pool_bytes_used', 'used'],
  ['jvm_memory_pool_bytes_max', 'max'],
  ['jvm_memory_pool_used_bytes', 'used'],
  ['jvm_memory_pool_max_bytes', 'max'],
  ['jvm_memory_pool_collection_used_bytes', 'usedAfterGc'],
  ['jvm_memory_limit_bytes', 'max'],
  ['jvm_memory_used_after_last_gc_bytes', 'usedAfterGc'],
]);
/**
 * Micrometer's metric for the heap after a collection. It has no pool name, and is 0 until the first collection. For G1
 * see `pools.ts`.
 */
const LIVE_DATA = 'jvm_gc_live_data_size_bytes';
const LIVE_DATA_MAX = 'jvm_gc_max_data_size_bytes';
/**
 * Loaded and unloaded class counts, as named by Micrometer, both major versions of the JMX exporter, and OpenTelemetry.
 */
const LOADED = /^jvm_(?:classes_(?:loaded_classes|currently_loaded|loaded)|class_count)$/;
const UNLOADED = /^jvm_class(?:es)?_unloaded(?:_classes)?_total$/;

/** `name{label="value",...} 1.2E8`, optionally with a trailing comma (old Micrometer) and a timestamp. */
const SAMPLE = /^(\w+)(?:\{((?:\w+="(?:[^"\\]|\\.)*",? *)*)\})? +(\S+)/;
const LABEL = /(\w+)="((?:[^"\\]|\\.)*)"/g;

export const readPrometheus = (page: string): ProbeOutcome<Memory> => {
  const pools = new Map<string, Record<UsageField, number | null>>();
  const live = { used: null as number | null, max: null as number | null };
  const classes = { loaded: 0, unloaded: 0 };
  for (const line of page.split('\n')) {
    // Nearly all lines of a large page are about other things.
    if (!line.startsWith('jvm_')) continue;
    const [, name = '', labels = '', number = ''] = SAMPLE.exec(line) ?? [];
    const value = bytesOf(Number(number));
    if (name === LIVE_DATA) live.used = value;
    else if (name === LIVE_DATA_MAX) live.max = value;
    else if (LOADED.test(name)) classes.loaded = value ?? 0;
    else if (UNLOADED.test(name)) classes.unloaded = value ?? 0;
    const reported = SAMPLES.get(name);
    const pool = poolNameOf(labels);
    if (reported === undefined || pool === null) continue;
    const usage = pools.get(pool) ?? { used: null, max: null, usedAfterGc: null };
    usage[reported] ??= value;
    pools.set(pool, usage);
  }
  const all = [...pools].map(([name, usage]): PoolUsage => ({ name, ...usage }));
  const reported = memoryOf(all);
  if (reported === null) return wrong('garbage', 'tells of no memory pool of a JVM');
  const memory = withClasses(reported, classes);
  return { answer: 'ok', value: pools.has(G1_OLD) ? memory : withLiveData(memory, live) };
};

const poolNameOf = (labels: string): string | null => {
  for (const [, label, value = ''] of labels.matchAll(LABEL)) {
    if (label === 'id' || label === 'pool' || label === 'jvm_memory_pool_name') return value;
  }
  return null;
};

const withLiveData = (
  memory: Memory,
  { used, max }: { readonly used: number | null; readonly max: number | null },
): Memory =>
  used === null || used === 0
    ? memory
    : {
        ...memory,
        heapAfterGc: { usedBytes: used, maxBytes: max ?? memory.heapAfterGc?.maxBytes ?? null },
      };
