/** For each type of resource: how to read it as it is now, which properties must be as deployed, and the commands that restore them. */
import { DescribeAlarmsCommand } from '@aws-sdk/client-cloudwatch';
import { DescribeTableCommand } from '@aws-sdk/client-dynamodb';
import { DescribeConnectionCommand, DescribeRuleCommand, ListTargetsByRuleCommand } from '@aws-sdk/client-eventbridge';
import { GetFunctionConfigurationCommand, LambdaClient } from '@aws-sdk/client-lambda';
import { GetScheduleCommand } from '@aws-sdk/client-scheduler';
import { DescribeDocumentCommand } from '@aws-sdk/client-ssm';
import { readConcurrency } from '../../aws/lambda/concurrency.ts';
import { call, hasCode, recover } from '../../aws/sdk/call.ts';
import type { FleetParts } from '../../aws/sdk/clients.ts';
import { RETRIED_ATTEMPTS } from '../../aws/sdk/connections.ts';
import { field } from '../../config/field.ts';
import { parseJson } from '../../text/parse-json.ts';
import type { Properties, StackResource } from './stack.ts';

export interface LiveProperty {
  readonly name: string;
  readonly deployed: unknown;
  readonly now: unknown;
  /** The property selects metrics or events, so an addition to it changes what is selected. */
  readonly isSelector?: true;
  /** The arguments of the AWS CLI that set the deployed value again. */
  readonly restore?: readonly string[];
}

interface ReadContext {
  readonly clients: FleetParts['clients'];
  readonly abortSignal: AbortSignal;
}

/** @returns `null` if the resource does not exist */
type ReadLiveResource = (resource: StackResource, reading: ReadContext) => Promise<readonly LiveProperty[] | null>;

/** Properties that have the same name in the template and in the API. */
const same = (deployed: Properties, now: object, ...names: string[]): readonly LiveProperty[] =>
  names.map((name) => ({ name, deployed: deployed[name], now: field(now, name) }));

const nested = (deployed: Properties, now: object, block: string, name: string): readonly LiveProperty[] => [
  { name: `${block}.${name}`, deployed: field(deployed[block], name), now: field(field(now, block), name) },
];

const readFunction: ReadLiveResource = async ({ name, properties }, { clients, abortSignal }) => {
  const lambda = new LambdaClient(clients.options(RETRIED_ATTEMPTS));
  const command = new GetFunctionConfigurationCommand({ FunctionName: name });
  const now = await call('lambda:GetFunctionConfiguration', lambda.send(command, { abortSignal }));
  const reserved = await readConcurrency(lambda, name, abortSignal);
  const deployed = properties['ReservedConcurrentExecutions'];
  const target = ['--function-name', name];
  const setting = (key: 'MemorySize' | 'Timeout', flag: string): LiveProperty => ({
    name: key,
    deployed: properties[key],
    now: now[key],
    restore: ['lambda', 'update-function-configuration', ...target, flag, String(properties[key])],
  });
  return [
    {
      name: 'reserved concurrency',
      deployed: deployed ?? 'none',
      now: reserved ?? 'none',
      restore:
        typeof deployed === 'number'
          ? ['lambda', 'put-function-concurrency', ...target, '--reserved-concurrent-executions', `${deployed}`]
          : ['lambda', 'delete-function-concurrency', ...target],
    },
    // Lambda makes a function `Failed` if it cannot attach it to its subnets or use its KMS key. Other states pass.
    { name: 'State', deployed: 'Active', now: now.State === 'Failed' ? now.State : 'Active' },
    setting('MemorySize', '--memory-size'),
    setting('Timeout', '--timeout'),
    ...same(properties, now, 'Role', 'Handler', 'Runtime', 'Environment'),
    ...nested(properties, now, 'VpcConfig', 'SecurityGroupIds'),
  ];
};

const readRule: ReadLiveResource = async ({ name, properties }, { clients, abortSignal }) => {
  const { events } = clients.retried;
  // The physical id of a rule on another bus than the default one is `BUS|NAME`.
  const Name = name.replace(/.*[|/]/, '');
  const { EventBusName: bus, Targets: targets } = properties;
  const EventBusName = typeof bus === 'string' ? bus : 'default';
  const rule = new DescribeRuleCommand({ Name, EventBusName });
  const now = await call('events:DescribeRule', events.send(rule, { abortSignal }));
  const list = new ListTargetsByRuleCommand({ Rule: Name, EventBusName });
  const { Targets } = await call('events:ListTargetsByRule', events.send(list, { abortSignal }));
  const idsOf = (all: unknown): readonly unknown[] => [all].flat().map((one) => field(one, 'Id'));
  return [
    {
      name: 'State',
      deployed: properties['State'] ?? 'ENABLED',
      now: now.State,
      restore: ['events', 'enable-rule', '--name', Name, '--event-bus-name', EventBusName],
    },
    {
      name: 'EventPattern',
      deployed: properties['EventPattern'],
      now: parseJson(now.EventPattern ?? ''),
      isSelector: true,
    },
    { name: 'Targets', deployed: idsOf(targets), now: idsOf(Targets ?? []) },
  ];
};

const readSchedule: ReadLiveResource = async ({ name, properties }, { clients, abortSignal }) => {
  const response = clients.once.scheduler.send(new GetScheduleCommand({ Name: name }), {
    abortSignal,
  });
  const now = await call('scheduler:GetSchedule', response);
  // The command that restores the schedule must repeat every setting, because `UpdateSchedule` resets those that it is
  // not given.
  const options = Object.entries({
    name,
    state: 'ENABLED',
    description: properties['Description'],
    'schedule-expression': properties['ScheduleExpression'],
    'flexible-time-window': JSON.stringify(now.FlexibleTimeWindow),
    target: JSON.stringify({ ...now.Target, Input: field(properties['Target'], 'Input') }),
  }).flatMap(([option, value]) => [`--${option}`, String(value)]);
  const restore = ['scheduler', 'update-schedule', ...options];
  const input = { deployed: field(properties['Target'], 'Input'), now: now.Target?.Input };
  const restorable = [...same(properties, now, 'State', 'ScheduleExpression'), { name: 'Input', ...input }];
  return [
    ...restorable.map((each) => ({ ...each, restore })),
    ...nested(properties, now, 'Target', 'Arn'),
    ...nested(properties, now, 'Target', 'RoleArn'),
  ];
};

const readAlarm: ReadLiveResource = async ({ name, properties }, { clients, abortSignal }) => {
  const command = new DescribeAlarmsCommand({ AlarmNames: [name] });
  const response = clients.retried.cloudWatch.send(command, { abortSignal });
  const [now] = (await call('cloudwatch:DescribeAlarms', response)).MetricAlarms ?? [];
  if (now === undefined) return null;
  return [
    {
      name: 'ActionsEnabled',
      deployed: properties['ActionsEnabled'] ?? true,
      now: now.ActionsEnabled,
      restore: ['cloudwatch', 'enable-alarm-actions', '--alarm-names', name],
    },
    // `AlarmDescription` is compared too, because the EventBridge rules for Slack and PagerDuty select alarms by their
    // description.
    ...same(properties, now, 'AlarmActions', 'AlarmDescription', 'MetricName', 'Threshold'),
    ...same(properties, now, 'Period', 'EvaluationPeriods', 'TreatMissingData'),
    ...same(properties, now, 'Namespace', 'Statistic', 'ComparisonOperator', 'DatapointsToAlarm', 'OKActions'),
    { name: 'Dimensions', deployed: properties['Dimensions'], now: now.Dimensions, isSelector: true },
    // An alarm with a unit sees only the data points that have it.
    { name: 'Unit', deployed: properties['Unit'] ?? 'unset', now: now.Unit ?? 'unset' },
  ];
};

/** A throttled table stops every action, so no limit on its throughput is accepted that the template lacks. */
const readTable: ReadLiveResource = async ({ name, properties }, { clients, abortSignal }) => {
  const response = clients.retried.dynamo.send(new DescribeTableCommand({ TableName: name }), { abortSignal });
  const { Table: now = {} } = await call('dynamodb:DescribeTable', response);
  const update = ['dynamodb', 'update-table', '--table-name', name];
  // DynamoDB reports a limit that was removed as -1.
  const limit = (key: 'MaxReadRequestUnits' | 'MaxWriteRequestUnits'): LiveProperty => ({
    name: key,
    deployed: field(properties['OnDemandThroughput'], key) ?? 'unlimited',
    now: (now.OnDemandThroughput?.[key] ?? -1) < 0 ? 'unlimited' : now.OnDemandThroughput?.[key],
    restore: [...update, '--on-demand-throughput', JSON.stringify({ [key]: -1 })],
  });
  return [
    {
      name: 'BillingMode',
      deployed: properties['BillingMode'],
      now: now.BillingModeSummary?.BillingMode ?? 'PROVISIONED',
      restore: [...update, '--billing-mode', String(properties['BillingMode'])],
    },
    limit('MaxReadRequestUnits'),
    limit('MaxWriteRequestUnits'),
  ];
};

const readDocument: ReadLiveResource = async ({ name }, { clients, abortSignal }) => {
  const command = new DescribeDocumentCommand({ Name: name });
  const response = clients.retried.ssm.send(command, { abortSignal });
  const { Document } = await call('ssm:DescribeDocument', response);
  return [{ name: 'Status', deployed: 'Active', now: Document?.Status }];
};

/**
 * Checks that an EventBridge connection is authorized. The API destination that uses it is not read, because Slack's
 * URL is a secret. Checking the connection is enough, because EventBridge deactivates the destination along with it.
 */
const readConnection: ReadLiveResource = async ({ name }, { clients, abortSignal }) => {
  const command = new DescribeConnectionCommand({ Name: name });
  const response = clients.retried.events.send(command, { abortSignal });
  const { ConnectionState } = await call('events:DescribeConnection', response);
  return [{ name: 'ConnectionState', deployed: 'AUTHORIZED', now: ConnectionState }];
};

interface ResourceKind {
  readonly noun: string;
  readonly read: ReadLiveResource;
  /** How many resources may be read in one second, if AWS publishes a rate that a stack could exceed. */
  readonly perSecond?: number;
}

/**
 * The resource types that doctor compares with the template. infra/stack/doctor-permissions.cjs grants the IAM
 * permissions to read them. test/integration/package/doctor-coverage.test.ts accounts for the template's other types.
 */
export const RESOURCE_KINDS: Readonly<Record<string, ResourceKind>> = {
  // Lambda allows an account 15 such requests a second, and a function takes two. The rest is left for other callers.
  'AWS::Lambda::Function': { noun: 'function', read: readFunction, perSecond: 5 },
  // EventBridge allows 50, and a rule takes two.
  'AWS::Events::Rule': { noun: 'rule', read: readRule, perSecond: 16 },
  'AWS::Scheduler::Schedule': { noun: 'schedule', read: readSchedule },
  // CloudWatch allows 9.
  'AWS::CloudWatch::Alarm': { noun: 'alarm', read: readAlarm, perSecond: 7 },
  'AWS::DynamoDB::Table': { noun: 'table', read: readTable },
  'AWS::SSM::Document': { noun: 'SSM document', read: readDocument },
  'AWS::Events::Connection': { noun: 'connection', read: readConnection },
};

const ABSENT = /^(ResourceNotFoundException|InvalidDocument)$/;

/** Reads a resource's current properties, or returns `null` if the resource does not exist. @throws CallFailed */
export const readLive: ReadLiveResource = async (resource, reading) => {
  const kind = RESOURCE_KINDS[resource.type];
  return kind === undefined ? [] : await recover(kind.read(resource, reading), hasCode(ABSENT), null);
};
