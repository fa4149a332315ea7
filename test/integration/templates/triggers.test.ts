/** Who may trigger and query the controller in the packaged template. */
import { beforeAll, describe, expect, it } from 'vitest';
import { readSettings } from '../../../src/config/settings.ts';
import { packaged } from '../../support/package/packaged.ts';
import { Template } from '../../support/package/template.ts';

let template: Template;

beforeAll(() => {
  template = new Template(packaged('one').out);
});

const ALARM = { 'Fn::GetAtt': ['AlarmLambdaFunction', 'Arn'] };
const NOTICES = { Ref: 'NoticesAlias' };
const ACCOUNT = { Ref: 'AWS::AccountId' };

describe('a fleet without a standby', () => {
  it('is deployed without the replication function and without permissions to route traffic', () => {
    expect(template.resources['CourierLambdaFunction']).toBeUndefined();
    expect(template.resources['CourierRole']).toBeUndefined();
    const actions = ['ScheduleRole', 'AlarmRole', 'CommandRole', 'QueryRole'].flatMap((role) =>
      template.statementsOf(role).flatMap(({ Action }) => Action),
    );
    expect(actions).toContain('autoscaling:SuspendProcesses');
    expect(actions.filter((name) => /Rule|Listener|UpdateAutoScaling/.test(name))).toEqual([]);
    const { Variables } = template.propertiesOf('ScheduleLambdaFunction')['Environment'] as {
      Variables: Record<string, unknown>;
    };
    expect(Variables['COURIER']).toBe('');
  });
});

describe('the alarm function', () => {
  it('is invoked by alarms of this account and region, by its topics, and by three rules', () => {
    const permissions = template.ofType('AWS::Lambda::Permission').map(({ Properties }) => Properties);

    expect(permissions.map(({ FunctionName, Action }) => [FunctionName, Action])).toEqual(
      [ALARM, ALARM, ALARM, NOTICES, NOTICES].map((arn) => [arn, 'lambda:InvokeFunction']),
    );
    const [alarms, topics, ...rules] = permissions;
    expect(alarms).toMatchObject({
      Principal: 'lambda.alarms.cloudwatch.amazonaws.com',
      SourceAccount: ACCOUNT,
    });
    expect(JSON.stringify(alarms?.['SourceArn'])).toMatch(
      /:cloudwatch:\$\{AWS::Region\}:\$\{AWS::AccountId\}:alarm:\*"/,
    );
    expect(topics).toMatchObject({ Principal: 'sns.amazonaws.com' });
    expect(JSON.stringify(topics?.['SourceArn'])).toMatch(/:sns:.*\$\{AWS::AccountId\}:\*"/);
    expect(rules.map(({ Principal, SourceArn }) => [Principal, SourceArn])).toEqual(
      ['AlarmRule', 'NoticeRule', 'StopRule'].map((rule) => ['events.amazonaws.com', { 'Fn::GetAtt': [rule, 'Arn'] }]),
    );
  });

  it('is not invoked late, because the rules do not retry', () => {
    const targets = ['AlarmRule', 'NoticeRule', 'StopRule'].map((rule) => template.propertiesOf(rule)['Targets']);

    expect(targets).toEqual(
      [ALARM, NOTICES, NOTICES].map((Arn) => [
        {
          Id: 'alarm',
          Arn,
          RetryPolicy: { MaximumRetryAttempts: 0, MaximumEventAgeInSeconds: 60 },
        },
      ]),
    );
    expect(template.propertiesOf('AlarmRule')['EventPattern']).toMatchObject({
      detail: { alarmName: [{ prefix: 'quorate-prod-' }], state: { value: ['ALARM'] } },
    });
  });

  it('sends no expired EC2 notice to the dead-letter queue', () => {
    expect(template.propertiesOf('NoticesInvokeConfig')).toEqual({
      FunctionName: { Ref: 'AlarmLambdaFunction' },
      Qualifier: template.propertiesOf('NoticesAlias')['Name'],
      MaximumRetryAttempts: 0,
      MaximumEventAgeInSeconds: 60,
    });
  });

  it('has the timeout of the schedule function, while the command function has a shorter one', () => {
    const timeouts = ['Schedule', 'Alarm', 'Command', 'Query'].map(
      (name) => template.propertiesOf(`${name}LambdaFunction`)['Timeout'],
    );

    expect(timeouts).toEqual([150, 150, 60, 30]);
  });
});

describe('the query function', () => {
  it('has no permission to change anything', () => {
    const statements = template.statementsOf('QueryRole');
    const actions = statements.flatMap(({ Action }) => Action);

    expect(statements.every(({ Effect }) => Effect === 'Allow')).toBe(true);
    // The only actions that are not reads: the function writes its own log, and invokes the probers, which have no IAM
    // permissions.
    const writeActions = ['logs:CreateLogStream', 'logs:PutLogEvents', 'lambda:InvokeFunction'];
    const readAction = /^(autoscaling|ec2|elasticloadbalancing|ssm):(Describe|List)|^dynamodb:GetItem$/;
    expect(actions.filter((action) => !readAction.test(action) && !writeActions.includes(action))).toEqual([]);
    expect(template.statement('QueryRole', 'Ask').Resource).toEqual(template.statement('ScheduleRole', 'Ask').Resource);
  });

  it('gets the environment variables that it reads, as do the alarm and command functions', () => {
    for (const name of ['Alarm', 'Query', 'Command']) {
      const { Variables } = template.propertiesOf(`${name}LambdaFunction`)['Environment'] as {
        Variables: Record<string, unknown>;
      };
      const environment = Object.fromEntries(Object.keys(Variables).map((key) => [key, 'x']));
      expect(() => readSettings(environment)).not.toThrow();
    }
  });
});
