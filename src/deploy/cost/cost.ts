/**
 * The monthly cost of a healthy fleet, as prices x quantities, each with its calculation. An incident adds only cents:
 * a minute with a tick every second is a few hundred more probes.
 */
import type { Fleet } from '../../config/fleet.ts';
import { RETENTION_DAYS } from '../../incidents/recording/segments.ts';
import {
  HANDOVER_LOADS,
  HANDOVER_WRITES,
  LOW_COST_LOADS,
  LOW_COST_METRIC_CALLS_PER_MINUTE,
  LOW_COST_METRICS,
  LOW_COST_ROUND_FACTOR,
  LOW_COST_TICK_S,
  LOW_COST_WRITES,
  lineBytes,
  METRIC_CALLS_PER_MINUTE,
  METRICS,
  MINUTES_PER_MONTH,
  RENEWALS_PER_MINUTE,
  recordedBytes,
  roundMs,
  rowBytes,
  WATCH_S,
} from './measured.ts';
import type { Prices } from './prices.ts';
import type { BilledResources } from './template.ts';

export interface CostLine {
  readonly what: string;
  /** The human-readable multiplication whose result is `usd`. */
  readonly arithmetic: string;
  /** US dollars per month. */
  readonly usd: number;
}

/**
 * Whether the fleet is in low-cost mode: it is probed once a minute and not watched in between (controller/loop.ts).
 */
export const isLowCost = ({ policy }: Fleet): boolean => policy.tickEveryMs >= 60_000;

/**
 * Whether the controller reads the load balancer's CloudWatch metrics. The default is off in low-cost mode, where these
 * reads would cost more than everything else together. infra/stack/finalize-template.cjs repeats this rule.
 */
export const readsBalancerMetrics = (fleet: Fleet): boolean => fleet.balancerMetrics ?? !isLowCost(fleet);

interface FleetCostInput {
  readonly fleet: Fleet;
  readonly nodes: number;
  readonly deployed: BilledResources;
  readonly prices: Prices;
}

export const fleetCost = (input: FleetCostInput): readonly CostLine[] => [
  ...controllerCost(input),
  ...proberCost(input),
  ...storeCost(input),
  ...telemetryCost(input),
  ...(readsBalancerMetrics(input.fleet) ? [balancerMetricsCost(input)] : []),
  // In low-cost mode only incidents are recorded.
  ...(isLowCost(input.fleet)
    ? []
    : recordingCost(1, ticksPerMinute(input.fleet) * recordedBytes(input.nodes), input.prices)),
];

/** Storage is calculated for the steady state, in which as much data expires as is added. */
export const recordingCost = (writesPerMinute: number, bytesPerMinute: number, prices: Prices): readonly CostLine[] => [
  line('recordings, writes', [[MINUTES_PER_MONTH, 'minutes'], [writesPerMinute]], prices.s3PutPer1000, THOUSAND),
  line(
    'recordings, storage',
    [
      [RETENTION_DAYS * 24 * 60, 'minutes'],
      [bytesPerMinute, 'bytes'],
    ],
    prices.s3PerGb,
    GB,
  ),
];

/** The cost of the resources that exist once per deployment, however many fleets it has. */
export const sharedCost = (deployed: BilledResources, prices: Prices): readonly CostLine[] => [
  line('dashboard', [[deployed.dashboards]], prices.dashboard),
  line('alarms of the deployment', [[deployed.sharedAlarms]], prices.alarm),
];

export const sumOf = (lines: readonly CostLine[]): number => lines.reduce((sum, { usd }) => sum + usd, 0);

const MILLION = { per: 1e6, name: 'a million' };
const THOUSAND = { per: 1_000, name: 'a thousand' };
const GB = { per: 1024 ** 3, name: 'a GB' };
const ONE = { per: 1, name: '' };

const ticksPerMinute = (fleet: Fleet): number => (isLowCost(fleet) ? 1 : 60_000 / fleet.policy.tickEveryMs);

const controllerCost = ({ fleet, deployed, prices }: FleetCostInput): readonly CostLine[] => {
  const seconds = isLowCost(fleet) ? LOW_COST_TICK_S : WATCH_S;
  const gb = deployed.scheduleMb / 1024;
  const invocations: Factor = [MINUTES_PER_MONTH];
  return [
    line('schedule', [invocations], prices.schedulePerMillion, MILLION),
    line('controller, invocations', [invocations], prices.lambdaPerMillionRequests, MILLION),
    line('controller, GB-seconds', [invocations, [seconds, 's'], [gb, 'GB']], prices.lambdaPerGbSecond),
  ];
};

const proberCost = ({ fleet, nodes, deployed, prices }: FleetCostInput): readonly CostLine[] =>
  deployed.probersMb.flatMap((memoryMb, index) => {
    const prober = `prober ${index + 1}`;
    const rounds: Factor = [MINUTES_PER_MONTH * ticksPerMinute(fleet)];
    const factor = isLowCost(fleet) ? LOW_COST_ROUND_FACTOR : 1;
    const seconds = (factor * roundMs(nodes, memoryMb)) / 1000;
    const gb = memoryMb / 1024;
    return [
      line(`${prober}, invocations`, [rounds], prices.lambdaPerMillionRequests, MILLION),
      line(`${prober}, GB-seconds`, [rounds, [seconds, 's'], [gb, 'GB']], prices.lambdaPerGbSecond),
    ];
  });

const storeCost = ({ fleet, nodes, prices }: FleetCostInput): readonly CostLine[] => {
  const writes = isLowCost(fleet) ? LOW_COST_WRITES : RENEWALS_PER_MINUTE + HANDOVER_WRITES;
  const loads = isLowCost(fleet) ? LOW_COST_LOADS : ticksPerMinute(fleet) + HANDOVER_LOADS;
  const minutes: Factor = [MINUTES_PER_MONTH, 'minutes'];
  return [
    line(
      'state, writes',
      [minutes, [writes], [Math.ceil(rowBytes(nodes) / 1024), 'of 1 KB']],
      prices.dynamoPerMillionWrites,
      MILLION,
    ),
    line(
      'state, reads',
      [minutes, [loads], [Math.ceil(rowBytes(nodes) / 4096), 'of 4 KB']],
      prices.dynamoPerMillionReads,
      MILLION,
    ),
  ];
};

const telemetryCost = ({ fleet, nodes, deployed, prices }: FleetCostInput): readonly CostLine[] => {
  const calls = isLowCost(fleet) ? LOW_COST_METRIC_CALLS_PER_MINUTE : METRIC_CALLS_PER_MINUTE;
  const lines = MINUTES_PER_MONTH * ticksPerMinute(fleet);
  return [
    line('metrics', [[isLowCost(fleet) ? LOW_COST_METRICS : METRICS]], prices.metric),
    line('metrics, calls', [[MINUTES_PER_MONTH, 'minutes'], [calls]], prices.metricCallPer1000, THOUSAND),
    line('alarms', [[deployed.alarms[fleet.name] ?? 0]], prices.alarm),
    line(
      'log',
      [
        [lines, 'lines'],
        [lineBytes(nodes), 'bytes'],
      ],
      prices.logsPerGb,
      GB,
    ),
  ];
};

/**
 * The number of CloudWatch metrics that are read each minute. It assumes one target group: three metrics of the target
 * group, and one of its load balancer.
 */
const BALANCER_METRICS = 4;

const balancerMetricsCost = ({ prices }: FleetCostInput): CostLine =>
  line(
    'load balancer metrics',
    [[MINUTES_PER_MONTH, 'minutes'], [BALANCER_METRICS]],
    prices.metricReadPer1000,
    THOUSAND,
  );

type Factor = readonly [value: number, unit?: string];

const line = (
  what: string,
  factors: readonly Factor[],
  priceUsd: number,
  unit: { readonly per: number; readonly name: string } = ONE,
): CostLine => {
  const factorTexts = factors.map(([value, name]) => [formatNumber(value), name ?? ''].join(' ').trim());
  return {
    what,
    arithmetic: `${factorTexts.join(' x ')} x $${formatNumber(priceUsd)} ${unit.name}`.trim(),
    usd: factors.reduce((product, [value]) => product * value, priceUsd / unit.per),
  };
};

/** Six significant digits match the precision of the inputs. */
const formatNumber = (value: number): string => value.toLocaleString('en-US', { maximumSignificantDigits: 6 });
