/**
 * Alarms for each fleet, on the metrics that report-metrics.ts sends, and for the probers. They notify people; no decision depends on them.
 * CommonJS, because that is what the Serverless Framework loads.
 */

/** What is sent only when there is something to send is all right when it is missing. */
const FINE_WHEN_MISSING = 'notBreaching';

/** Three beats in a row are missing. */
const silentOf = (name) => ({
  AlarmDescription: `critical: Quorate is not running for fleet ${name}. docs/runbook.md, "silent"`,
  MetricName: 'Heartbeat',
  Statistic: 'SampleCount',
  ComparisonOperator: 'LessThanThreshold',
  Threshold: 1,
  Period: 60,
  EvaluationPeriods: 3,
  TreatMissingData: 'breaching',
  // A new alarm finds no heartbeat in its past periods. CloudWatch ends the warm-up early once the periods have data.
  WarmUpConfiguration: { WarmUpPeriodDurationInMinutes: 15 },
});

const alarmsOf = (name) => ({
  silent: silentOf(name),
  /** For two beats not one tick could see and judge. Now and then a minute has no beat, because it came a second late. */
  blind: {
    AlarmDescription: `critical: Quorate cannot evaluate fleet ${name} or store its state, and takes no action. docs/runbook.md, "blind"`,
    MetricName: 'Heartbeat',
    Statistic: 'Maximum',
    ComparisonOperator: 'LessThanThreshold',
    Threshold: 1,
    Period: 60,
    EvaluationPeriods: 3,
    DatapointsToAlarm: 2,
    TreatMissingData: FINE_WHEN_MISSING,
  },
  /** For ten minutes: twice the slowest honest boot (policy.ts, startupGraceMs), so that a replacement should be there. */
  'quorum-at-risk': {
    AlarmDescription: `Fleet ${name} has been one failure away from losing quorum for 8 minutes. docs/runbook.md, "quorum at risk"`,
    MetricName: 'QuorumAtRisk',
    Statistic: 'Maximum',
    ComparisonOperator: 'GreaterThanOrEqualToThreshold',
    Threshold: 1,
    Period: 60,
    EvaluationPeriods: 10,
    DatapointsToAlarm: 8,
    TreatMissingData: FINE_WHEN_MISSING,
  },
  /** The metric is sent once that has lasted (diagnosis/request-failures.ts). */
  'users-fail': {
    AlarmDescription: `Requests to fleet ${name} are failing, but all members are healthy. docs/runbook.md, "users fail"`,
    MetricName: 'UsersFailing',
    Statistic: 'Maximum',
    ComparisonOperator: 'GreaterThanOrEqualToThreshold',
    Threshold: 1,
    Period: 60,
    EvaluationPeriods: 1,
    TreatMissingData: FINE_WHEN_MISSING,
  },
});

/**
 * A fleet that is looked at once a minute sends a heart-beat every five (reporter.ts). One alarm says that it is missing or
 * that nothing could be seen; of the rest people hear by events. Each alarm more would be a tenth of what such a fleet costs.
 */
const frugalAlarmsOf = (name) => ({
  silent: {
    ...silentOf(name),
    AlarmDescription: `critical: Quorate is not running for fleet ${name}, or no prober can see it. docs/runbook.md, "silent" and "blind"`,
    Statistic: 'Maximum',
    Period: 300,
  },
});

/**
 * Probers are invoked synchronously, so their errors do not reach the dead-letter queue. With one broken prober Quorate still sees, but
 * needs a second witness for every act.
 */
const proberAlarmOf = (zone) => ({
  AlarmDescription: `The prober in zone ${zone} fails. docs/runbook.md, "prober"`,
  Namespace: 'AWS/Lambda',
  MetricName: 'Errors',
  Dimensions: [{ Name: 'FunctionName', Value: { Ref: `ProbeDash${zone}LambdaFunction` } }],
  Statistic: 'Sum',
  ComparisonOperator: 'GreaterThanOrEqualToThreshold',
  // A single one is a deployment, or a host of Lambda's that was lost.
  Threshold: 3,
  Period: 300,
  EvaluationPeriods: 1,
  TreatMissingData: FINE_WHEN_MISSING,
});

const isFrugal = ({ policy }) => policy.tickEveryMs >= 60_000;

/** `quorum-at-risk` -> `QuorumAtRisk`. */
const pascal = (text) => text.replaceAll(/(^|-)([a-z])/g, (_, _dash, letter) => letter.toUpperCase());

/** The rules in webhooks.cjs select alarms by the start of their description. A name's prefix would also match the stage `prod-2`. */
const told = (stack, name, properties) => ({
  Type: 'AWS::CloudWatch::Alarm',
  Properties: {
    AlarmName: `${stack}-${name}`,
    ...properties,
    AlarmDescription: `[${stack}] ${properties.AlarmDescription}`,
    AlarmActions: [{ Ref: 'PeopleTopic' }],
    OKActions: [{ Ref: 'PeopleTopic' }],
  },
});

/**
 * @param idOf logical id of something of a fleet
 * @param stack what the names of the deployed parts begin with
 * @returns resources of all fleets by logical id
 */
const fleetAlarms = ({ fleets, idOf, stack }) =>
  Object.fromEntries(
    fleets.flatMap((fleet) => {
      const alarms = (isFrugal(fleet) ? frugalAlarmsOf : alarmsOf)(fleet.name);
      return Object.entries(alarms).map(([kind, alarm]) => [
        idOf(`${pascal(kind)}Alarm`, fleet.name),
        {
          ...told(stack, `${fleet.name}-${kind}`, {
            Namespace: 'Quorate',
            Dimensions: [{ Name: 'Fleet', Value: fleet.name }],
            ...alarm,
          }),
          Metadata: { fleet: fleet.name },
          // The schedule waits minutes for the functions in the VPC. This order also deletes the alarm before the heartbeats stop.
          DependsOn: [idOf('Schedule', fleet.name)],
        },
      ]);
    }),
  );

/** Worth their price where a fleet is watched. */
const proberAlarms = ({ fleets, stack }) =>
  fleets.every(isFrugal)
    ? {}
    : Object.fromEntries(
        ['a', 'b'].map((zone) => [
          `Prober${zone.toUpperCase()}Alarm`,
          told(stack, `prober-${zone}`, proberAlarmOf(zone)),
        ]),
      );

module.exports = { fleetAlarms, proberAlarms, isFrugal };
