import { beforeAll, describe, expect, it } from 'vitest';
import { readSettings } from '../../../src/config/settings.ts';
import { readDocument, scriptOf } from '../../support/host/documents.ts';
import { packaged } from '../../support/package/packaged.ts';
import { Template } from '../../support/package/template.ts';

let template: Template;

beforeAll(() => {
  template = new Template(packaged('three').out);
});

const FUNCTIONS = [
  'ScheduleLambdaFunction',
  'AlarmLambdaFunction',
  'QueryLambdaFunction',
  'CommandLambdaFunction',
  'PauseLambdaFunction',
  'DoctorLambdaFunction',
  'ProbeDashaLambdaFunction',
  'ProbeDashbLambdaFunction',
  'CourierLambdaFunction',
];

describe('the template', () => {
  it('contains exactly the documented resources', () => {
    const counts: Record<string, number> = {};
    for (const { Type } of Object.values(template.resources)) counts[Type] = (counts[Type] ?? 0) + 1;

    expect(counts).toEqual({
      // Four per fleet, and three for the deployment.
      'AWS::CloudWatch::Alarm': 15,
      'AWS::DynamoDB::Table': 1,
      'AWS::Events::EventBus': 1,
      'AWS::Events::EventBusPolicy': 1,
      'AWS::Events::Rule': 6,
      // One per function, and one each for schedules, resuming suspended processes, notifications and emails.
      'AWS::IAM::Role': 13,
      'AWS::Lambda::Alias': 6,
      // One per function, and one per alias.
      'AWS::Lambda::EventInvokeConfig': 15,
      'AWS::Lambda::Function': 9,
      // One permission for CloudWatch alarms, one for SNS topics, and one for each EventBridge rule that invokes a
      // function.
      'AWS::Lambda::Permission': 5,
      'AWS::Logs::LogGroup': 9,
      // The deployment bucket and the recordings bucket.
      'AWS::S3::Bucket': 2,
      'AWS::S3::BucketPolicy': 2,
      'AWS::SNS::Topic': 2,
      'AWS::SNS::TopicPolicy': 2,
      'AWS::SQS::Queue': 1,
      'AWS::SQS::QueuePolicy': 1,
      'AWS::SSM::Document': 9,
      // One per fleet, and one for each rarely invoked function.
      'AWS::Scheduler::Schedule': 9,
      // The state machine that sends emails.
      'AWS::StepFunctions::StateMachine': 1,
    });
  });

  it('runs every function on Node 24 on arm64, with its own role and limited log retention', () => {
    const functions = FUNCTIONS.map((id) => template.propertiesOf(id));

    for (const properties of functions) {
      expect(properties).toMatchObject({ Runtime: 'nodejs24.x', Architectures: ['arm64'] });
    }
    expect(new Set(functions.map((properties) => JSON.stringify(properties['Role']))).size).toBe(9);
    const names = functions.map((properties) => `/aws/lambda/${String(properties['FunctionName'])}`);
    const groups = template.ofType('AWS::Logs::LogGroup').map(({ Properties }) => Properties);
    expect(groups.map((group) => group['LogGroupName'])).toEqual(names);
    expect(groups.map((group) => group['RetentionInDays'])).toEqual(names.map(() => 30));
  });

  it('puts each prober in one subnet, the replication function in both, and the others in none', () => {
    const subnets = FUNCTIONS.map((id) => {
      const config = template.propertiesOf(id)['VpcConfig'] as { SubnetIds: string[] } | undefined;
      return config?.SubnetIds;
    });

    expect(subnets.slice(0, -3)).toEqual(FUNCTIONS.slice(0, -3).map(() => undefined));
    expect(subnets.slice(-3)).toEqual([['subnet-zone-a'], ['subnet-zone-b'], ['subnet-zone-a', 'subnet-zone-b']]);
  });

  it('never retries an invocation, and drops events older than a minute', () => {
    const configs = template.ofType('AWS::Lambda::EventInvokeConfig');

    const invokable = [
      ...FUNCTIONS.map((id) => ({ FunctionName: { Ref: id }, Qualifier: '$LATEST' })),
      ...template
        .ofType('AWS::Lambda::Alias')
        .map(({ Properties }) => ({ FunctionName: Properties['FunctionName'], Qualifier: Properties['Name'] })),
    ];

    expect(configs).toHaveLength(invokable.length);
    for (const each of invokable) {
      expect(configs.map(({ Properties }) => Properties)).toContainEqual(
        expect.objectContaining({ ...each, MaximumRetryAttempts: 0, MaximumEventAgeInSeconds: 60 }),
      );
    }
    expect(template.propertiesOf('ScheduleLambdaEvConf')['DestinationConfig']).toEqual({
      OnFailure: { Destination: { 'Fn::GetAtt': ['DeadLetters', 'Arn'] } },
    });
    expect(template.propertiesOf('ScheduleLambdaFunction')['Timeout']).toBe(150);
  });

  it('reserves exactly the concurrency that three fleets can need', () => {
    const reserved = FUNCTIONS.map((id) => template.propertiesOf(id)['ReservedConcurrentExecutions']);

    expect(reserved).toEqual([9, 6, 2, 2, 2, 1, 23, 23, 2]);
  });

  it('gives the controller the environment variables that it reads', () => {
    const { Variables } = template.propertiesOf('ScheduleLambdaFunction')['Environment'] as {
      Variables: Record<string, unknown>;
    };
    const environment = Object.fromEntries(Object.keys(Variables).map((name) => [name, 'x']));

    expect(() => readSettings(environment)).not.toThrow();
    expect(Object.keys(Variables).toSorted()).toEqual([
      'ACCOUNT',
      'COURIER',
      'DOCUMENTS',
      'EVENT_BUS',
      'MALLOC_ARENA_MAX',
      'PROBERS',
      'RECORDINGS',
      'RESUMER',
      'STAGE',
      'TABLE',
    ]);
    expect(Variables['PROBERS']).toEqual({
      'Fn::Join': [',', [{ Ref: 'ProbeDashaLambdaFunction' }, { Ref: 'ProbeDashbLambdaFunction' }]],
    });
  });

  it('retains the table on stack deletion, with point-in-time recovery, TTL and encryption', () => {
    expect(template.resources['StateTable']).toMatchObject({
      DeletionPolicy: 'RetainExceptOnCreate',
      UpdateReplacePolicy: 'Retain',
      Properties: {
        BillingMode: 'PAY_PER_REQUEST',
        KeySchema: [{ AttributeName: 'pk', KeyType: 'HASH' }],
        PointInTimeRecoverySpecification: { PointInTimeRecoveryEnabled: true },
        TimeToLiveSpecification: { AttributeName: 'ttl', Enabled: true },
        SSESpecification: { SSEEnabled: true },
      },
    });
  });

  it.each([
    ['KillDocument', 'kill-member'],
    ['FenceDocument', 'fence-peer'],
    ['StopDocument', 'stop-member'],
    ['StartDocument', 'start-member'],
    ['QuarantineDocument', 'quarantine-member'],
    ['AskDocument', 'ask-host'],
    ['ReadDocument', 'read-member'],
    ['HangDocument', 'hang-member'],
    ['CheckDocument', 'check-host'],
  ] as const)('embeds the scripts of %s as the host tests run them, without comments', (id, name) => {
    expect(template.propertiesOf(id)['Content']).toEqual(readDocument(name));
    expect(scriptOf(name)).not.toMatch(/^ *# /m);
    expect(JSON.stringify(template.propertiesOf(id)['Name'])).toContain(`-${name}"`);
  });

  it('schedules each fleet every minute, without retries or late delivery', () => {
    const schedules = ['ScheduleApiDash1', 'ScheduleShop', 'ScheduleWeb'].map((id) => template.propertiesOf(id));

    expect(schedules.map((schedule) => schedule['Target'])).toEqual(
      ['api-1', 'shop', 'web'].map((fleet) =>
        expect.objectContaining({
          Input: `{"fleet":"${fleet}","scheduledAt":"<aws.scheduler.scheduled-time>"}`,
          RetryPolicy: { MaximumRetryAttempts: 0, MaximumEventAgeInSeconds: 60 },
        }),
      ),
    );
    expect(schedules.map((schedule) => schedule['ScheduleExpression'])).toEqual([
      'rate(1 minute)',
      'rate(1 minute)',
      'rate(1 minute)',
    ]);
  });

  it('invokes every other function once a day, so that Lambda keeps it ready for an emergency', () => {
    const [, ...rarelyInvoked] = template.statement('SchedulerRole', 'Tick').Resource as object[];
    const daily = template
      .ofType('AWS::Scheduler::Schedule')
      .filter(({ Properties }) => Properties['ScheduleExpression'] === 'rate(1 day)');

    const called = daily.map(({ Properties }) => (Properties['Target'] as { Arn: object }).Arn);
    expect(called).toEqual(rarelyInvoked);
    expect(called).toEqual([
      { 'Fn::GetAtt': ['QueryLambdaFunction', 'Arn'] },
      ...['Alarm', 'Command', 'Pause', 'Doctor', 'Courier'].map((name) => ({
        Ref: `${name}ChecksAlias`,
      })),
    ]);
  });
});
