/**
 * The resources that a tick uses, measured in the lab in November 2026: real SDK and wire protocol, three members, and
 * functions limited to the CPU share that Lambda allocates for their memory size.
 */

/** One twelfth of a 365-day year. */
export const MINUTES_PER_MONTH = 43_800;

/**
 * The duration of each minute's invocation for a watched fleet. The invocation runs until its successor has the lease,
 * which takes 0 to 2.5 s from the successor's start. Mean of three measurements.
 */
export const WATCH_S = 61.3;

/** Row reads per minute in addition to those of the ticks: polls for a free lease, and one more read on exit. */
export const HANDOVER_LOADS = 3.3;

/**
 * The lease is renewed every 5 s (controller/tick.ts). Each invocation also registers once and releases the lease once.
 */
export const RENEWALS_PER_MINUTE = 12;
export const HANDOVER_WRITES = 2;

/** Metrics are sent once a minute by two alternating processes. Occasionally both send in the same minute. */
export const METRIC_CALLS_PER_MINUTE = 1.1;
/**
 * The number of metrics that are always sent (report-metrics.ts). Metrics that are sent only during faults cost cents.
 */
export const METRICS = 5;

/**
 * The duration of one invocation in low-cost mode: 1.13 s in the lab (mean of five), plus a third for arm64, plus 0.3 s
 * for handshakes with eight AWS endpoints, which the lab does not need.
 */
export const LOW_COST_TICK_S = 1.8;
/** A prober that Lambda froze for a minute takes twice as long. */
export const LOW_COST_ROUND_FACTOR = 2;
export const LOW_COST_LOADS = 2;
/** The writes: register, commit with the lease, and release the lease. */
export const LOW_COST_WRITES = 3;
export const LOW_COST_METRICS = 1;
/** One heartbeat every five minutes (aws/telemetry/reporter.ts). */
export const LOW_COST_METRIC_CALLS_PER_MINUTE = 0.2;

/** Lambda allocates one full vCPU at this memory size. */
const MB_PER_CPU = 1_769;
/** The CPU time of one probe round on a lab CPU. Lambda's arm64 is assumed to be a third slower. */
const ROUND_CPU_MS = 4;
/**
 * Per member: 4 ms with one canary read, plus 1 ms for the three further reads of a round (three members of Hazelcast
 * 5.7).
 */
const ROUND_CPU_MS_PER_MEMBER = 5;
const ARM64_SLOWDOWN = 1.33;
/** The time that a round spends waiting when the fleet is healthy. */
const ROUND_WAIT_MS = 20;

/** The billed duration of one probe round, in ms. */
export const roundMs = (memberCount: number, memoryMb: number): number => {
  const cpuMs = (ROUND_CPU_MS + ROUND_CPU_MS_PER_MEMBER * memberCount) * ARM64_SLOWDOWN;
  return Math.ceil((cpuMs * MB_PER_CPU) / Math.min(memoryMb, MB_PER_CPU) + ROUND_WAIT_MS);
};

/** The deflated size of a fleet's row with a full `silences` record. */
export const rowBytes = (memberCount: number): number => 980 + 115 * memberCount;

/** The size of a tick's log line, including the 26 bytes that CloudWatch adds. */
export const lineBytes = (memberCount: number): number => 360 + 36 * memberCount;

/**
 * The gzipped size of an uneventful tick in a recording, measured for three members. The growth with the member count
 * is an estimate; the quadratic term covers the member lists.
 */
export const recordedBytes = (memberCount: number): number => 250 + 180 * memberCount + 4 * memberCount ** 2;
