/** Spring Boot Actuator returns one gauge per response: `{"measurements":[{"statistic":"VALUE","value":1.2E8}]}`. */
import * as v from 'valibot';
import { parseJson } from '../../text/parse-json.ts';
import type { ProbeOutcome } from '../attempt.ts';
import { wrong } from '../failure.ts';
import { bytesOf, G1_OLD } from './pools.ts';

const Gauge = v.object({
  measurements: v.pipe(
    v.array(v.object({ statistic: v.string(), value: v.number() })),
    v.minLength(1),
    v.maxLength(16),
  ),
});

/**
 * Paths relative to the metrics base path. An embedding application runs on Java 8 or later, so there is no PermGen.
 */
export const GAUGES = {
  metaspaceUsed: '/jvm.memory.used?tag=area:nonheap&tag=id:Metaspace',
  metaspaceMax: '/jvm.memory.max?tag=area:nonheap&tag=id:Metaspace',
  loaded: '/jvm.classes.loaded',
  unloaded: '/jvm.classes.unloaded',
  liveData: '/jvm.gc.live.data.size',
  liveDataMax: '/jvm.gc.max.data.size',
  /** This pool exists only with G1. */
  g1Used: `/jvm.memory.used?tag=area:heap&tag=id:${encodeURIComponent(G1_OLD)}`,
} as const;

/** Returns bytes, or `null` for a gauge that reports no limit. */
export const readGauge = (body: string): ProbeOutcome<number | null> => {
  const gauge = v.safeParse(Gauge, parseJson(body), { abortEarly: true });
  const value = gauge.success
    ? gauge.output.measurements.find(({ statistic }) => /^(value|count)$/i.test(statistic))
    : undefined;
  return value === undefined
    ? wrong('garbage', 'not a gauge of Spring Boot Actuator')
    : { answer: 'ok', value: bytesOf(value.value) };
};
