/**
 * The timings that `quorate rehearse` measures in the user's AWS account. They are printed beside the timings that
 * Quorate's test lab assumes for production (lab/run/conditions.ts).
 */
import type { ElasticLoadBalancingV2Client } from '@aws-sdk/client-elastic-load-balancing-v2';
import { readTargetHealth } from '../../aws/inventory/target-health.ts';
import { readingOf } from '../../aws/sdk/call.ts';
import { type InstanceId, isSame } from '../../core/model/observed/identity.ts';
import { activeGroupState, type State } from '../../core/model/state.ts';
import { type EvictionStepName, evictionStepOf } from '../../core/model/stored/eviction.ts';
import { seconds } from '../../core/seconds.ts';

/**
 * A timing is `null` if it was not measured. The state and the load balancer are polled once a second, which limits the
 * precision.
 */
export interface RehearsalTimings {
  /** From sending a command until SSM reports its result. */
  readonly ssmMs: number | null;
  /** From the deregistration until the load balancer reports it. */
  readonly deregistrationMs: number | null;
  /** How long a deregistered target still gets requests. A rehearsal sends none, and so cannot measure it. */
  readonly deregisteredTrafficMs: number | null;
  /** From the kill until a member on the same instance is healthy. */
  readonly restartMs: number | null;
  /** From the launch of the replacement until the cluster lists it. */
  readonly bootMs: number | null;
}

/**
 * The timings that the test lab assumes. test/integration/commands/rehearse.test.ts checks that this copy matches the
 * lab's values.
 */
export const LAB_TIMES = {
  ssmMs: 3_000,
  deregistrationMs: 0,
  deregisteredTrafficMs: 5_000,
  restartMs: 15_000,
  bootMs: 105_000,
} as const satisfies RehearsalTimings;

interface StopwatchOptions {
  readonly balancing: ElasticLoadBalancingV2Client;
  readonly targetGroupArns: readonly string[];
  readonly victim: InstanceId;
  /** The state before the rehearsal. */
  readonly before: State | null;
  readonly ssmMs: number;
  readonly nowMs: () => number;
}

export interface Stopwatch {
  /**
   * Takes measurements from the latest fleet state, and polls the load balancer for the deregistration. An AWS error
   * never rejects the promise.
   */
  readonly note: (state: State) => Promise<void>;
  readonly times: () => RehearsalTimings;
}

const READ_TIMEOUT_MS = 2_000;

export const createStopwatch = (options: StopwatchOptions): Stopwatch => {
  const { balancing, targetGroupArns, victim, before, ssmMs, nowMs } = options;
  const startedAtMs = new Map<EvictionStepName, number>();
  let drainingAtMs: number | undefined;
  let last: State | null = null;
  const isDraining = async (arn: string): Promise<boolean> => {
    const targets = await readingOf(readTargetHealth(balancing, arn, AbortSignal.timeout(READ_TIMEOUT_MS)));
    const own = targets.ok ? targets.value.filter(isSame({ instanceId: victim })) : null;
    return own?.every(({ state }) => state === 'draining' || state === 'unused') === true;
  };
  const since = (step: EvictionStepName, atMs: number | null | undefined): number | null => {
    const fromMs = startedAtMs.get(step);
    return fromMs === undefined || atMs == null || atMs < fromMs ? null : atMs - fromMs;
  };
  return {
    note: async (state) => {
      last = state;
      const isDrainedEarly = state.aside.some(
        (each) => each.instanceId === victim && each.deregistrations !== undefined,
      );
      if (isDrainedEarly && !startedAtMs.has('deregister'))
        startedAtMs.set('deregister', activeGroupState(state).lastTickMs);
      const eviction = state.evictions.find(isSame({ instanceId: victim }));
      for (const name of ['deregister', 'kill'] as const) {
        const step = eviction && evictionStepOf(eviction, name);
        if (step !== undefined && !startedAtMs.has(name)) startedAtMs.set(name, step.startedAtMs);
      }
      if (drainingAtMs !== undefined || targetGroupArns.length === 0) return;
      if ((await Promise.all(targetGroupArns.map(isDraining))).every(Boolean)) drainingAtMs = nowMs();
    },
    times: () => {
      const [earlier, current] = [before, last].map((state) => state && activeGroupState(state));
      const hasBooted = current?.boots.join() !== earlier?.boots.join();
      return {
        ssmMs,
        deregistrationMs: since('deregister', drainingAtMs),
        deregisteredTrafficMs: null,
        restartMs: since('kill', current?.nodes[victim]?.worksSinceMs),
        bootMs: hasBooted ? (current?.boots.at(-1) ?? null) : null,
      };
    },
  };
};

const ROWS = [
  ['ssmMs', 'SSM command, until its result'],
  ['deregistrationMs', 'deregistration, until reported'],
  ['deregisteredTrafficMs', 'requests to a deregistered target'],
  ['restartMs', 'restart on the same instance'],
  ['bootMs', 'new instance, until it has joined'],
] as const;

const row = (what: string, measured: string, assumed: string): string =>
  `${what.padEnd(36)}${measured.padEnd(15)}${assumed}`;

export const timesLines = (times: RehearsalTimings): readonly string[] => [
  row('', 'this account', 'the lab assumes'),
  ...ROWS.map(([key, what]) => {
    const ms = times[key];
    return row(what, ms === null ? 'not measured' : seconds(ms), seconds(LAB_TIMES[key]));
  }),
  'Where your times are longer, outages last longer than the benchmark shows.',
  'Your access logs show how long a deregistered target still gets requests.',
];
