/**
 * Reads a member's JVM memory usage from its own metrics. The result is used to forecast when memory will run out,
 * never to decide the member's health.
 */
import type { Fleet } from '../../config/fleet.ts';
import type { Address } from '../../core/model/observed/identity.ts';
import type { Memory, Probe } from '../../core/model/observed/probes.ts';
import type { ProbeLimits, ProbeOutcome } from '../attempt.ts';
import { wrong } from '../failure.ts';
import type { HttpProbeRequest } from '../http-probe.ts';
import { probeWithLoginBackoff } from '../login-backoff.ts';
import { GAUGES, readGauge } from './actuator.ts';
import { CLASSES, POOLS, readClasses, readJolokia } from './jolokia.ts';
import { poolOf, withClasses } from './pools.ts';
import { readPrometheus } from './prometheus.ts';

type MemoryMetricsSource = NonNullable<Fleet['memory']>;

/** A page with every metric of a large application has some 300 KB. */
const BODY_BYTES_MAX = 1024 * 1024;

const metricsRequest = <T>(path: string, read: (body: string) => ProbeOutcome<T>): HttpProbeRequest<T> => ({
  method: 'GET',
  path,
  bodyBytesMax: BODY_BYTES_MAX,
  isExpected: (status) => status === 200,
  read: ({ body }) => read(body),
});

/** Never rejects. */
export const probeMemory = async (
  source: MemoryMetricsSource,
  address: Address,
  bounds: ProbeLimits,
): Promise<Probe<Memory>> => {
  const endpoint = { address, port: source.port };
  switch (source.format) {
    case 'prometheus':
      return await probeWithLoginBackoff(endpoint, bounds, metricsRequest(source.path, readPrometheus));
    case 'jolokia':
      return await probeJolokia(source, address, bounds);
    case 'actuator':
      return await probeActuator(source, address, bounds);
  }
};

/** Sends several requests in sequence under one shared deadline. */
const sequentialRequester = ({ port, path }: MemoryMetricsSource, address: Address, bounds: ProbeLimits) => {
  const begunMs = performance.now();
  const tookMs = (): number => Math.round(performance.now() - begunMs);
  const next = async <T>(name: string, read: (body: string) => ProbeOutcome<T>): Promise<Probe<T>> => {
    const deadlineMs = Math.max(1, bounds.deadlineMs - (performance.now() - begunMs));
    return await probeWithLoginBackoff(
      { address, port },
      { ...bounds, deadlineMs },
      metricsRequest(`${path}${name}`, read),
    );
  };
  return { next, tookMs };
};

const probeJolokia = async (
  source: MemoryMetricsSource,
  address: Address,
  bounds: ProbeLimits,
): Promise<Probe<Memory>> => {
  const { next, tookMs } = sequentialRequester(source, address, bounds);
  const memory = await next(POOLS, readJolokia);
  if (memory.answer !== 'ok') return memory;
  const classes = await next(CLASSES, readClasses);
  return classes.answer === 'ok'
    ? { answer: 'ok', value: withClasses(memory.value, classes.value), tookMs: tookMs() }
    : memory;
};

/** Only the first gauge is required. The others are omitted if the JVM lacks them. */
const probeActuator = async (
  source: MemoryMetricsSource,
  address: Address,
  bounds: ProbeLimits,
): Promise<Probe<Memory>> => {
  const { next, tookMs } = sequentialRequester(source, address, bounds);
  const gauge = async (name: string): Promise<Probe<number | null>> => await next(name, readGauge);
  const used = await gauge(GAUGES.metaspaceUsed);
  if (used.answer !== 'ok') return used;
  const max = amountOf(await gauge(GAUGES.metaspaceMax));
  const unloaded = amountOf(await gauge(GAUGES.unloaded)) ?? 0;
  const loaded = amountOf(await gauge(GAUGES.loaded)) ?? 0;
  // The gauge is 0 until the first collection.
  const live = amountOf(await gauge(GAUGES.liveData)) || null;
  const g1Used = amountOf(await gauge(GAUGES.g1Used));
  const liveMax = (live ?? g1Used) === null ? null : amountOf(await gauge(GAUGES.liveDataMax));
  const g1Old = poolOf(g1Used, liveMax);
  const metaspace = poolOf(used.value, max);
  const heap = poolOf(live, liveMax);
  if (metaspace === null) return { ...wrong('garbage', 'a gauge without an amount'), tookMs: tookMs() };
  const heapAfterGc = heap && g1Old ? { ...heap, hasGarbage: true as const } : heap;
  const value = withClasses({ metaspace, heapAfterGc, ...(g1Old && { g1Old }) }, { loaded, unloaded });
  return { answer: 'ok', value, tookMs: tookMs() };
};

const amountOf = (gauge: Probe<number | null>): number | null => (gauge.answer === 'ok' ? gauge.value : null);
