/**
 * Alarms for each fleet, on the metrics that report-metrics.ts sends, and for the probers. They notify operators; no
 * decision depends on them.
 */
/** @import { AlarmProperties, Fleet, LogicalIdOf, StackContext, TemplateResource, TemplateResources } from './types.d.ts' */

/** The missing-data setting for alarms whose metric is sent only when there is something to report. */
const OK_WHEN_MISSING = 'notBreaching';

/**
 * Fires when three consecutive heartbeats are missing.
 * @param {string} name the fleet's name
 */
const heartbeatAlarmOf = (name) => ({
  AlarmDescription: `critical: Quorate is not running for fleet ${name}. docs/runbook.md, "silent"`,
  MetricName: 'Heartbeat',
  Statistic: 'SampleCount',
  ComparisonOperator: 'LessThanThreshold',
  Threshold: 1,
  Period: 60,
  EvaluationPeriods: 3,
  TreatMissingData: 'breaching',
  // Without a warm-up, a new alarm would fire at once, because its past periods contain no heartbeat. CloudWatch ends
  // the warm-up early once the periods have data.
  WarmUpConfiguration: { WarmUpPeriodDurationInMinutes: 15 },
});

/** @param {string} name the fleet's name */
const alarmsOf = (name) => ({
  silent: heartbeatAlarmOf(name),
  /**
   * Fires when two heartbeats report that no health evaluation succeeded. The window is three minutes, because a late
   * heartbeat can leave a minute without a data point.
   */
  blind: {
    AlarmDescription: `critical: Quorate is blind: it cannot evaluate fleet ${name} or store its state, and takes no action. The members may be serving. Run quorate doctor, which names a security group that keeps the probers out. docs/runbook.md, "blind"`,
    MetricName: 'Heartbeat',
    Statistic: 'Maximum',
    ComparisonOperator: 'LessThanThreshold',
    Threshold: 1,
    Period: 60,
    EvaluationPeriods: 3,
    DatapointsToAlarm: 2,
    TreatMissingData: OK_WHEN_MISSING,
  },
  /**
   * The ten-minute window is twice the slowest normal boot (policy.ts, startupGraceMs), so a routine replacement does
   * not trigger this alarm.
   */
  'quorum-at-risk': {
    AlarmDescription: `Fleet ${name} has been one failure away from losing quorum for 8 minutes. docs/runbook.md, "quorum at risk"`,
    MetricName: 'QuorumAtRisk',
    Statistic: 'Maximum',
    ComparisonOperator: 'GreaterThanOrEqualToThreshold',
    Threshold: 1,
    Period: 60,
    EvaluationPeriods: 10,
    DatapointsToAlarm: 8,
    TreatMissingData: OK_WHEN_MISSING,
  },
  /**
   * One data point is enough, because the metric is sent only after the request failures have persisted
   * (diagnosis/request-failures.ts).
   */
  'users-fail': {
    AlarmDescription: `Requests to fleet ${name} are failing, but all members are healthy. docs/runbook.md, "users fail"`,
    MetricName: 'UsersFailing',
    Statistic: 'Maximum',
    ComparisonOperator: 'GreaterThanOrEqualToThreshold',
    Threshold: 1,
    Period: 60,
    EvaluationPeriods: 1,
    TreatMissingData: OK_WHEN_MISSING,
  },
});

/**
 * A fleet in low-cost mode is probed once a minute and sends a heartbeat every five minutes (reporter.ts). Such a fleet
 * has one alarm, which covers both missing heartbeats and failed evaluations, because each further alarm would add 10%
 * to its cost. Other problems are reported as events.
 * @param {string} name the fleet's name
 */
const lowCostAlarmsOf = (name) => ({
  silent: {
    ...heartbeatAlarmOf(name),
    AlarmDescription: `critical: Quorate is not running for fleet ${name}, or no prober can see it. docs/runbook.md, "silent" and "blind"`,
    Statistic: 'Maximum',
    Period: 300,
  },
});

/**
 * Each prober needs its own alarm: probers are invoked synchronously, so their errors do not reach the dead-letter
 * queue. With one broken prober, Quorate still monitors the fleet, but every action needs confirmation by a second
 * source.
 * @type {(zone: string) => AlarmProperties}
 */
const proberAlarmOf = (zone) => ({
  AlarmDescription: `The prober in zone ${zone} fails. docs/runbook.md, "prober"`,
  Namespace: 'AWS/Lambda',
  MetricName: 'Errors',
  Dimensions: [{ Name: 'FunctionName', Value: { Ref: `ProbeDash${zone}LambdaFunction` } }],
  Statistic: 'Sum',
  ComparisonOperator: 'GreaterThanOrEqualToThreshold',
  // The threshold is above 1, because a deployment or the loss of a Lambda host can cause a single error.
  Threshold: 3,
  Period: 300,
  EvaluationPeriods: 1,
  TreatMissingData: OK_WHEN_MISSING,
});

/**
 * Whether the fleet is in low-cost mode.
 * @type {(fleet: Fleet) => boolean}
 */
const isLowCost = ({ policy }) => policy.tickEveryMs >= 60_000;

/**
 * `quorum-at-risk` -> `QuorumAtRisk`.
 * @type {(text: string) => string}
 */
const pascal = (text) => text.replaceAll(/(^|-)([a-z])/g, (_, _dash, letter) => letter.toUpperCase());

/**
 * Builds an alarm whose description starts with `[stack]`, which is how the rules in alarm-posts.cjs select it. The
 * rules cannot match on a prefix of the alarm's name, because the prefix for stage `prod` would also match stage `prod-2`.
 * @type {(stack: string, name: string, properties: AlarmProperties) => TemplateResource<AlarmProperties>}
 */
const alarmResourceOf = (stack, name, properties) => ({
  Type: 'AWS::CloudWatch::Alarm',
  Properties: {
    AlarmName: `${stack}-${name}`,
    ...properties,
    AlarmDescription: `[${stack}] ${properties.AlarmDescription}`,
    AlarmActions: [{ Ref: 'PeopleTopic' }],
    OKActions: [{ Ref: 'PeopleTopic' }],
  },
});

/** @type {(context: StackContext & { idOf: LogicalIdOf }) => TemplateResources<AlarmProperties>} */
const fleetAlarms = ({ fleets, idOf, stack }) =>
  Object.fromEntries(
    fleets.flatMap((fleet) => {
      const alarms = (isLowCost(fleet) ? lowCostAlarmsOf : alarmsOf)(fleet.name);
      return Object.entries(alarms).map(([kind, alarm]) => [
        idOf(`${pascal(kind)}Alarm`, fleet.name),
        {
          ...alarmResourceOf(stack, `${fleet.name}-${kind}`, {
            Namespace: 'Quorate',
            Dimensions: [{ Name: 'Fleet', Value: fleet.name }],
            ...alarm,
          }),
          Metadata: { fleet: fleet.name },
          // Create the alarm after the schedule, because heartbeats cannot start during the minutes that it takes to
          // create the functions in the VPC. On removal, the alarm is then deleted before the heartbeats stop.
          DependsOn: [idOf('Schedule', fleet.name)],
        },
      ]);
    }),
  );

/**
 * The prober alarms are not worth their cost if every fleet is in low-cost mode.
 * @type {(context: StackContext) => TemplateResources<AlarmProperties>}
 */
const proberAlarms = ({ fleets, stack }) =>
  fleets.every(isLowCost)
    ? {}
    : Object.fromEntries(
        ['a', 'b'].map((zone) => [
          `Prober${zone.toUpperCase()}Alarm`,
          alarmResourceOf(stack, `prober-${zone}`, proberAlarmOf(zone)),
        ]),
      );

module.exports = { fleetAlarms, proberAlarms, isLowCost };
