/**
 * The resources that a tick uses, measured in the lab in November 2026: real SDK and wire protocol, three members, and
 * functions limited to the CPU share that Lambda allocates for their memory size.
 */

/** One twelfth of a 365-day year. */
export const MINUTES_PER_MONTH = 43_800;

/**
 * How long the controller invocation that starts each minute runs, in seconds, outside low-cost mode. Each invocation
 * runs until the next one has taken over the lease, which happens 0 to 2.5 s after that one starts. Mean of three
 * measurements.
 */
export const WATCH_S = 61.3;

/**
 * Reads of the state row per minute, in addition to the one in each tick. A new controller invocation polls the row
 * until the lease is free, and an invocation reads it once more when it exits.
 */
export const HANDOVER_LOADS = 3.3;

/**
 * Writes of the state row per minute: the controller renews its lease every 5 s (controller/tick.ts). `HANDOVER_WRITES`
 * adds two for each invocation, one to register itself and one to release the lease.
 */
export const RENEWALS_PER_MINUTE = 12;
export const HANDOVER_WRITES = 2;

/**
 * `PutMetricData` calls per minute. Two controller processes take turns, and metrics are sent once a minute. The value
 * is above 1 because both occasionally send in the same minute.
 */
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
/**
 * In low-cost mode a probe round takes twice as long, because Lambda has frozen the prober for a minute since the
 * previous round.
 */
export const LOW_COST_ROUND_FACTOR = 2;
export const LOW_COST_LOADS = 2;
/**
 * Writes of the state row per invocation in low-cost mode: one to register the invocation, one to save the state and
 * take the lease, and one to release the lease.
 */
export const LOW_COST_WRITES = 3;
export const LOW_COST_METRICS = 1;
/** One heartbeat every five minutes (aws/telemetry/reporter.ts). */
export const LOW_COST_METRIC_CALLS_PER_MINUTE = 0.2;

/** Lambda allocates one full vCPU at this memory size. */
const MB_PER_CPU = 1_769;
/**
 * The fixed CPU time of one probe round, in addition to the time per member, measured on a lab CPU. Lambda's arm64 is
 * assumed to be a third slower.
 */
const ROUND_CPU_MS = 4;
/**
 * The CPU time that each member adds to a probe round: 4 ms for its probes with one canary read, plus 1 ms for the
 * round's three further reads. Measured with three members of Hazelcast 5.7.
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

/**
 * The compressed size of a fleet's state row in bytes, when its record of members' unresponsive periods (`silences`) is
 * full.
 */
export const rowBytes = (memberCount: number): number => 1_220 + 130 * memberCount;

/** The size of a tick's log line, including the 26 bytes that CloudWatch adds. */
export const lineBytes = (memberCount: number): number => 360 + 36 * memberCount;

/**
 * The gzipped size of an uneventful tick in a recording, measured for three members. The growth with the member count
 * is an estimate; the quadratic term covers the member lists.
 */
export const recordedBytes = (memberCount: number): number => 250 + 180 * memberCount + 4 * memberCount ** 2;
