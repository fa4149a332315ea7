/** Reads the requests, 5xx responses and response time of a group from the metrics of its Application Load Balancers. */
import { GetMetricDataCommand, type MetricDataQuery } from '@aws-sdk/client-cloudwatch';
import { describeMissingGroup, type Fleet, fleetOn, withFollowed } from '../../config/fleet.ts';
import type { BalancerMetrics, Clock } from '../../controller/ports.ts';
import { COUNTED_MINUTES, COUNTS_LAG_MS, MINUTE_MS } from '../../core/alerting/balancer-counts.ts';
import type { BalancerCounts } from '../../core/model/stored/history.ts';
import { readGroup, UnusableResponse } from '../inventory/group.ts';
import { readTargetGroups } from '../inventory/target-groups.ts';
import { call } from '../sdk/call.ts';
import type { AwsClients } from '../sdk/clients.ts';
import { cacheResponses } from '../sdk/response-cache.ts';

/** A group's target groups seldom change. */
const CACHE_AGES = { freshMs: 300_000, usableMs: 3_600_000 };

interface BalancerMetricsParts {
  readonly fleet: Fleet;
  readonly clock: Clock;
  readonly clients: Pick<AwsClients, 'retried'>;
}

/** The values of CloudWatch's dimensions: `app/NAME/ID` and `targetgroup/NAME/ID`. */
interface MetricDimensions {
  readonly LoadBalancer: string;
  readonly TargetGroup: string;
}

export const createBalancerMetrics = (parts: BalancerMetricsParts): BalancerMetrics => {
  const sourcesOf = cacheResponses(
    parts.clock,
    CACHE_AGES,
    async ([group = ''], signal) => await readSources(parts, group, signal),
  );
  return {
    read: async (side, signal, followed) => {
      const groupFleet = fleetOn(withFollowed(parts.fleet, followed), side);
      if (groupFleet === null) return { ok: false, error: describeMissingGroup(parts.fleet, side) };
      try {
        const sources = await sourcesOf([groupFleet.group], signal);
        return sources.length === 0
          ? { ok: false, error: 'no Application Load Balancer forwards to the group' }
          : { ok: true, value: await readCounts(parts, sources, signal) };
      } catch (error) {
        return { ok: false, error: error instanceof Error ? error.message : String(error) };
      }
    },
  };
};

const readSources = async (
  { fleet, clients: { retried } }: BalancerMetricsParts,
  group: string,
  signal: AbortSignal,
): Promise<readonly MetricDimensions[]> => {
  const { targetGroupArns } = await readGroup(retried.autoScaling, { ...fleet, group }, signal);
  const targetGroups = await readTargetGroups(retried.balancing, targetGroupArns, signal);
  return targetGroups.flatMap(({ TargetGroupArn = '', LoadBalancerArns = [] }) =>
    LoadBalancerArns.filter((arn) => arn.includes(':loadbalancer/app/')).map((arn) => ({
      LoadBalancer: arn.replace(/^.*:loadbalancer\//, ''),
      TargetGroup: TargetGroupArn.replace(/^.*:/, ''),
    })),
  );
};

/**
 * The CloudWatch metric and statistic of each series. `TargetResponseTime` is read with two statistics, which are
 * billed as one metric. `HTTPCode_ELB_5XX_Count` exists only per load balancer, not per target group.
 */
const SERIES = {
  requests: ['RequestCount', 'Sum'],
  targetErrors: ['HTTPCode_Target_5XX_Count', 'Sum'],
  responses: ['TargetResponseTime', 'SampleCount'],
  responseS: ['TargetResponseTime', 'Sum'],
  balancerErrors: ['HTTPCode_ELB_5XX_Count', 'Sum'],
} as const;

const queriesOf = (sources: readonly MetricDimensions[]): MetricDataQuery[] => {
  const balancers = [...new Set(sources.map(({ LoadBalancer }) => LoadBalancer))];
  return Object.entries(SERIES).flatMap(([series, [MetricName, Stat]]) => {
    const owners = series === 'balancerErrors' ? balancers.map((LoadBalancer) => ({ LoadBalancer })) : sources;
    return owners.map((owner, index) => {
      const Dimensions = Object.entries(owner).map(([Name, Value]) => ({ Name, Value }));
      const Metric = { Namespace: 'AWS/ApplicationELB', MetricName, Dimensions };
      return { Id: `${series}_${index}`, MetricStat: { Metric, Period: MINUTE_MS / 1000, Stat } };
    });
  });
};

const readCounts = async (
  { clock, clients }: BalancerMetricsParts,
  sources: readonly MetricDimensions[],
  abortSignal: AbortSignal,
): Promise<readonly BalancerCounts[]> => {
  const endMs = Math.floor((clock.nowMs() - COUNTS_LAG_MS) / MINUTE_MS) * MINUTE_MS;
  const startMs = endMs - COUNTED_MINUTES * MINUTE_MS;
  const queries = queriesOf(sources);
  const command = new GetMetricDataCommand({
    MetricDataQueries: queries,
    StartTime: new Date(startMs),
    EndTime: new Date(endMs),
  });
  const { MetricDataResults: results = [] } = await call(
    'cloudwatch:GetMetricData',
    clients.retried.cloudWatch.send(command, { abortSignal }),
  );
  // Reject a partial response, because an error series that CloudWatch failed to return would look like zero errors.
  if (results.filter(({ StatusCode }) => StatusCode === 'Complete').length < queries.length) {
    throw new UnusableResponse('CloudWatch returned only part of the metrics');
  }
  const points = results.flatMap(({ Id = '', Timestamps = [], Values = [] }) =>
    Values.map((value, at) => ({
      series: Id.replace(/_\d+$/, ''),
      fromMs: Timestamps[at]?.getTime(),
      value,
    })),
  );
  const minutes = Array.from({ length: COUNTED_MINUTES }, (_, at) => startMs + at * MINUTE_MS);
  return minutes.flatMap((fromMs) => {
    const sums = new Map<string, number>();
    for (const { series, value } of points.filter((point) => point.fromMs === fromMs)) {
      sums.set(series, (sums.get(series) ?? 0) + value);
    }
    // Skip a minute that has no request count, because CloudWatch has no data for it. A missing error count does not
    // show that, since CloudWatch also omits a count of 0 errors.
    return sums.has('requests') ? [countsOf(fromMs, (series) => sums.get(series) ?? 0)] : [];
  });
};

const countsOf = (fromMs: number, sum: (series: keyof typeof SERIES) => number): BalancerCounts => {
  const [requests, responses] = [sum('requests'), sum('responses')];
  // The load balancer's own 5xx responses may belong to other services that share it. Attribute to this group at most
  // as many as the group has requests without a response.
  const unanswered = Math.min(sum('balancerErrors'), Math.max(0, requests - responses));
  return {
    fromMs,
    requests,
    errors: Math.min(requests, sum('targetErrors') + unanswered),
    responseMs: responses > 0 ? Math.round((1000 * sum('responseS')) / responses) : null,
  };
};
