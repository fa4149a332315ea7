/**
 * Tests alarms, notifications and the dashboard, for a continuously probed fleet (`watchful`) and for a low-cost fleet
 * that is probed once a minute (`frugal`).
 */
import { readFileSync } from 'node:fs';
import { beforeAll, describe, expect, it } from 'vitest';
import { WATCHER } from '../../support/package/fleets.ts';
import { packaged } from '../../support/package/packaged.ts';
import { Template } from '../../support/package/template.ts';

let template: Template;

beforeAll(() => {
  template = new Template(packaged('two').out);
});

const alarm = (id: string) => template.propertiesOf(id);

describe('alarms', () => {
  it('fire when the heartbeat is missing', () => {
    expect(alarm('SilentAlarmApiDash1')).toMatchObject({
      AlarmName: 'quorate-test-api-1-silent',
      MetricName: 'Heartbeat',
      Statistic: 'SampleCount',
      Dimensions: [{ Name: 'Fleet', Value: 'api-1' }],
      Threshold: 1,
      ComparisonOperator: 'LessThanThreshold',
      TreatMissingData: 'breaching',
      Period: 60,
      EvaluationPeriods: 3,
    });
  });

  it('are reduced to one for a frugal fleet, which fires if the five-minute heartbeat is missing or zero', () => {
    const ids = Object.keys(template.resources).filter((id) => id.endsWith('AlarmSlow'));
    expect(ids).toEqual(['SilentAlarmSlow']);
    expect(alarm('SilentAlarmSlow')).toMatchObject({
      Statistic: 'Maximum',
      Threshold: 1,
      ComparisonOperator: 'LessThanThreshold',
      TreatMissingData: 'breaching',
      Period: 300,
      EvaluationPeriods: 3,
    });
  });

  it('use metrics that the reporter publishes', () => {
    const source = readFileSync('src/aws/telemetry/report-metrics.ts', 'utf8');
    const names = template
      .ofType('AWS::CloudWatch::Alarm')
      .filter(({ Properties }) => Properties['Namespace'] === 'Quorate')
      .map(({ Properties }) => String(Properties['MetricName']));
    expect(new Set(names)).toEqual(new Set(['Heartbeat', 'QuorumAtRisk', 'UsersFailing']));
    expect(names.filter((name) => !source.includes(`${name}:`))).toEqual([]);
  });

  it('notify operators when they fire and when they clear', () => {
    for (const { Properties } of template.ofType('AWS::CloudWatch::Alarm')) {
      const topic = [{ Ref: 'PeopleTopic' }];
      expect(Properties).toMatchObject({ AlarmActions: topic, OKActions: topic });
      expect(Properties['AlarmDescription']).toContain('docs/runbook.md, "');
    }
    const { Statement } = template.propertiesOf('PeopleTopicPolicy')['PolicyDocument'] as {
      Statement: { Principal: unknown; Condition: unknown }[];
    };
    expect(Statement.map(({ Principal }) => Principal)).toContainEqual({
      Service: 'cloudwatch.amazonaws.com',
    });
    expect(JSON.stringify(Statement)).toContain(':alarm:quorate-test-*');
  });
});

describe('emails and events', () => {
  const rolesOf = (ids: readonly string[]) => ids.map((id) => ({ 'Fn::GetAtt': [id, 'Arn'] }));

  it('are accepted only from the controller and doctor functions and the configured roles', () => {
    const { EventBusName, Statement } = template.propertiesOf('BusPolicy');

    expect(EventBusName).toEqual({ Ref: 'Bus' });
    expect(Statement).toEqual({
      Effect: 'Deny',
      Principal: { AWS: '*' },
      Action: 'events:PutEvents',
      Resource: { 'Fn::GetAtt': ['Bus', 'Arn'] },
      Condition: {
        ArnNotEquals: {
          'aws:PrincipalArn': [...rolesOf(['ScheduleRole', 'AlarmRole', 'CommandRole', 'DoctorRole']), WATCHER],
        },
      },
    });
  });

  it('go to the dead-letter queue, which has an alarm, when they cannot be published', () => {
    const [queue, mail] = rolesOf(['DeadLetters', 'Mail']);

    expect(template.propertiesOf('PeopleRule')).toMatchObject({
      Targets: [{ DeadLetterConfig: { Arn: queue } }],
    });
    expect(template.propertiesOf('MailFailedRule')).toMatchObject({
      EventPattern: {
        detail: { stateMachineArn: [mail], status: expect.arrayContaining(['FAILED']) },
      },
      Targets: [{ Arn: queue }],
    });
    expect(template.propertiesOf('DeadLettersPolicy')).toMatchObject({
      PolicyDocument: {
        Statement: [
          {
            Condition: {
              ArnEquals: { 'aws:SourceArn': rolesOf(['PeopleRule', 'MailFailedRule']) },
            },
          },
        ],
      },
    });
  });

  it('are published only by one role and by alarms, even if a user may publish to any topic', () => {
    const { Statement } = template.propertiesOf('PeopleTopicPolicy')['PolicyDocument'] as {
      Statement: Record<string, unknown>[];
    };

    expect(Statement[0]).toEqual({
      Sid: 'NoPerson',
      Effect: 'Deny',
      Principal: { AWS: '*' },
      Action: 'sns:Publish',
      Resource: { Ref: 'PeopleTopic' },
      Condition: {
        Bool: { 'aws:PrincipalIsAWSService': 'false' },
        ArnNotEquals: { 'aws:PrincipalArn': rolesOf(['MailRole'])[0] },
      },
    });
    expect(Statement.slice(1).every(({ Principal }) => 'Service' in (Principal as object))).toBe(true);
  });
});

describe('events as JSON', () => {
  it('go to a separate topic, to which only the rule may publish', () => {
    const role = { 'Fn::GetAtt': ['PeopleRole', 'Arn'] };

    expect(template.propertiesOf('EventsRule')).toMatchObject({
      EventPattern: { 'detail-type': [{ 'anything-but': ['NodeConditionChanged', 'Message', 'AlertResolved'] }] },
      Targets: [{ Arn: { Ref: 'EventsTopic' }, RoleArn: role }],
    });
    expect(template.propertiesOf('EventsTopicPolicy')['PolicyDocument']).toMatchObject({
      Statement: [{ Effect: 'Deny', Condition: { ArnNotEquals: { 'aws:PrincipalArn': role } } }],
    });
  });
});

describe('a deployment with only frugal fleets', () => {
  it('has no prober alarms and no dashboard, even if one is requested', () => {
    const frugal = new Template(packaged('frugal').out);

    expect(frugal.ofType('AWS::CloudWatch::Dashboard')).toEqual([]);
    const alarms = frugal.ofType('AWS::CloudWatch::Alarm');
    expect(alarms.map(({ Properties }) => Properties['AlarmName'])).toEqual([
      'quorate-prod-undelivered',
      'quorate-prod-api-silent',
    ]);
  });
});

describe('the dashboard', () => {
  /** The dashboard body as CloudFormation would assemble it. */
  const body = (): {
    widgets: {
      type: string;
      properties: { alarms?: unknown; query?: string; metrics?: unknown[][] };
    }[];
  } => {
    const { 'Fn::Join': joined } = template.propertiesOf('Dashboard')['DashboardBody'] as {
      'Fn::Join': [string, (string | { Ref?: string; 'Fn::GetAtt'?: string[] })[]];
    };
    const texts = joined[1].map((piece) =>
      typeof piece === 'string' ? piece : (piece.Ref ?? piece['Fn::GetAtt']?.join('.') ?? ''),
    );
    return JSON.parse(texts.join('')) as ReturnType<typeof body>;
  };

  it('shows the alarms, members, actions and logs of each watchful fleet', () => {
    const { widgets } = body();
    expect(widgets.map(({ type }) => type)).toEqual(['text', 'alarm', ...Array<string>(6).fill('metric'), 'log']);
    expect(widgets[1]?.properties.alarms).toEqual([
      'SilentAlarmApiDash1.Arn',
      'BlindAlarmApiDash1.Arn',
      'QuorumAtRiskAlarmApiDash1.Arn',
      'UsersFailAlarmApiDash1.Arn',
    ]);
    expect(widgets[8]?.properties.query).toMatch(
      /^SOURCE '\/aws\/lambda\/quorate-test-schedule' .* filter fleet = 'api-1' /,
    );
  });

  it('plots the minimum of healthy members, so that a short outage shows', () => {
    const plotted = body().widgets.flatMap(({ properties }) => properties.metrics ?? []);
    expect(plotted.find(([, name]) => name === 'WorkingNodes')?.at(-1)).toMatchObject({ stat: 'Minimum' });
  });

  it('plots metrics that the reporter publishes, and fills missing data with zero', () => {
    const source = readFileSync('src/aws/telemetry/report-metrics.ts', 'utf8');
    const plotted = body().widgets.flatMap(({ properties }) => properties.metrics ?? []);
    const names = plotted.flatMap(([namespace, name]) => (namespace === 'Quorate' ? [String(name)] : []));
    expect(new Set(names).size).toBe(12);
    expect(names.filter((name) => !new RegExp(`\\b${name}\\b[:,]`).test(source))).toEqual([]);
    expect(plotted.filter(([one]) => JSON.stringify(one).includes('FILL('))).toHaveLength(6);
  });
});
