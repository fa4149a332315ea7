/**
 * Jolokia returns all memory pools in one GET. The HTTP status is 200 even for an error; the real status is in the
 * body.
 */
import * as v from 'valibot';
import type { Memory } from '../../core/model/observed/probes.ts';
import { parseJson } from '../../text/parse-json.ts';
import type { ProbeOutcome } from '../attempt.ts';
import { wrong } from '../failure.ts';
import { bytesOf, type Classes, memoryOf, type PoolUsage } from './pools.ts';

/**
 * The path that reads all memory pools, relative to Jolokia's base path. The pool name is a wildcard, because PermGen
 * has four different names.
 */
export const POOLS = '/read/java.lang:type=MemoryPool,name=*/Usage,CollectionUsage';

/** The class counts need a second GET. */
export const CLASSES = '/read/java.lang:type=ClassLoading/LoadedClassCount,UnloadedClassCount';
const ClassesResponse = v.object({
  value: v.object({ LoadedClassCount: v.number(), UnloadedClassCount: v.number() }),
});

export const readClasses = (body: string): ProbeOutcome<Classes> => {
  const parsed = v.safeParse(ClassesResponse, parseJson(body), { abortEarly: true });
  if (!parsed.success) return wrong('garbage', 'not an answer of Jolokia about classes');
  const { LoadedClassCount: loaded, UnloadedClassCount: unloaded } = parsed.output.value;
  return { answer: 'ok', value: { loaded, unloaded } };
};

const Usage = v.nullish(v.object({ used: v.number(), max: v.optional(v.number()) }));
const PoolsResponse = v.object({
  status: v.number(),
  value: v.optional(v.record(v.string(), v.object({ Usage, CollectionUsage: Usage }))),
});

export const readJolokia = (body: string): ProbeOutcome<Memory> => {
  const parsed = v.safeParse(PoolsResponse, parseJson(body), { abortEarly: true });
  if (!parsed.success) return wrong('garbage', 'not an answer of Jolokia about memory pools');
  const { status, value = {} } = parsed.output;
  if (status !== 200) return wrong('status', `Jolokia says ${status}`);
  const memory = memoryOf(Object.entries(value).flatMap(poolOf));
  return memory === null ? wrong('garbage', 'tells of no memory pool of a JVM') : { answer: 'ok', value: memory };
};

/** `java.lang:name=Metaspace,type=MemoryPool`, in either order. */
const NAME = /[:,]name=([^,]+)/;

const poolOf = ([bean, { Usage: now, CollectionUsage: after }]: readonly [
  string,
  NonNullable<v.InferOutput<typeof PoolsResponse>['value']>[string],
]): readonly PoolUsage[] => {
  const name = NAME.exec(bean)?.[1];
  if (name === undefined) return [];
  return [
    {
      name,
      used: bytesOf(now?.used),
      max: bytesOf(now?.max),
      usedAfterGc: bytesOf(after?.used),
    },
  ];
};
