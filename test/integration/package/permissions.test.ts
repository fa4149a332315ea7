/** The IAM permissions of each role in the packaged template. */
import { globSync, readFileSync } from 'node:fs';
import { basename } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { LISTENER, RULE } from '../../support/package/fleets.ts';
import { packaged } from '../../support/package/packaged.ts';
import { type Statement, Template } from '../../support/package/template.ts';

let template: Template;

beforeAll(() => {
  template = new Template(packaged('three').out);
});

const actionsOf = (statements: readonly Statement[]): readonly string[] => statements.flatMap(({ Action }) => Action);

const CONTROLLER_ROLES = ['ScheduleRole', 'AlarmRole', 'CommandRole'];

const LOG_ACTIONS = ['logs:CreateLogStream', 'logs:PutLogEvents'];
/**
 * The permissions that Lambda requires to attach a function to a VPC (AWS: "Required IAM permissions", Lambda developer
 * guide).
 */
const VPC_ACTIONS = [
  'ec2:AssignPrivateIpAddresses',
  'ec2:CreateNetworkInterface',
  'ec2:DeleteNetworkInterface',
  'ec2:DescribeNetworkInterfaces',
  'ec2:DescribeSubnets',
  'ec2:UnassignPrivateIpAddresses',
];
const ITEM_ACTIONS = ['dynamodb:GetItem', 'dynamodb:PutItem', 'dynamodb:UpdateItem'];
const OTHER_ROLES = new Map([
  ['ProbeARole', [...LOG_ACTIONS, ...VPC_ACTIONS]],
  ['ProbeBRole', [...LOG_ACTIONS, ...VPC_ACTIONS]],
  ['CourierRole', [...LOG_ACTIONS, ...VPC_ACTIONS, ...ITEM_ACTIONS]],
  ['PauseRole', [...LOG_ACTIONS, 'dynamodb:GetItem', 'dynamodb:UpdateItem']],
  ['PeopleRole', ['states:StartExecution', 'sns:Publish']],
  ['MailRole', ['sns:Publish']],
  ['SchedulerRole', ['lambda:InvokeFunction', 'sqs:SendMessage']],
  ['ResumerRole', ['autoscaling:ResumeProcesses']],
]);

describe('IAM permissions', () => {
  it('of the controller match exactly the calls that the adapters make', () => {
    // Exclude the adapters whose calls the controller's role does not need. The replication role accesses the
    // replication item, its journal and the snapshot bucket; an operator's credentials list the fleet names; and these
    // fleets use only Application Load Balancer routing.
    const exclude = [
      '**/{state-table,keep-tags,identity,concurrency}.ts',
      '**/replication-{row,journal}.ts',
      '**/snapshot-bucket.ts',
      '**/recording/bucket.ts',
      '**/{network,classic,record}-routing.ts',
    ];
    const files = globSync('src/aws/*/*.ts', { exclude });
    const called = files.flatMap((file) =>
      [...readFileSync(file, 'utf8').matchAll(/'([a-z0-9]+:[A-Z][A-Za-z]+)'/g)].map(([, name]) => name),
    );

    // Lambda itself writes the log and sends failed events to the dead-letter queue.
    const usedByLambda = [...LOG_ACTIONS, 'sqs:SendMessage'];
    // Creating a tagged rule requires AddTags. Creating a schedule with a role requires PassRole.
    const implied = ['elasticloadbalancing:AddTags', 'iam:PassRole'];
    expect(new Set(actionsOf(template.statementsOf('ScheduleRole')))).toEqual(
      new Set([...called, ...usedByLambda, ...implied]),
    );
  });

  it('are the same for the schedule, alarm and command functions, which run the same loop', () => {
    const [scheduleStatements, ...others] = CONTROLLER_ROLES.map((role) => template.statementsOf(role));

    expect(others).toEqual([scheduleStatements, scheduleStatements]);
  });

  // IAM authorises each resource of a call separately, so any document of a role can be sent to any of that role's hosts.
  it('allow no role to change a fleet in shadow mode', () => {
    const roles = Object.keys(template.resources).filter((id) => template.resources[id]?.Type === 'AWS::IAM::Role');
    const fleetResource = /:(instance|targetgroup)\/|:autoScalingGroup:/;
    const reachesShadow = ({ Effect, Resource, Condition = {} }: Statement): boolean => {
      const [resource, condition] = [JSON.stringify(Resource), JSON.stringify(Condition)];
      const isTagged = /resourceTag\/quorate:fleet":\["api-1","shop"\]/i.test(condition);
      return Effect === 'Allow' && (Resource === '*' || fleetResource.test(resource)) && !isTagged;
    };
    const reached = roles.flatMap((role) => {
      const statements = template.statementsOf(role);
      const sending = statements.filter((each) => actionsOf([each]).includes('ssm:SendCommand'));
      const documents = JSON.stringify(sending).match(/(?<=:document\/)[^"]+/g) ?? [];
      return actionsOf(statements.filter(reachesShadow))
        .filter((name) => !/:(Describe|List|Get|PutMetricData)/.test(name))
        .filter((name) => !VPC_ACTIONS.includes(name))
        .flatMap((name) => (name === 'ssm:SendCommand' ? documents : [name]))
        .map((name) => `${role} ${name.replaceAll(/[${}]/g, '')}`);
    });

    expect(reached).toEqual(['DoctorRole CheckDocument', 'DoctorRole ReadDocument']);
  });

  it('of the query function are exactly the read permissions of the controller', () => {
    const readAction = /:(Describe|List|Get)\w+$/;
    // The query role lacks these statements: only the incident recorder reads the evidence of a kill, only a new
    // verification rule needs the probers' subnets, and queries read the load balancer's counts from the stored state.
    const controllerOnlySids = new Set(['KillEvidence', 'SeeProbers', 'SeeSubnets', 'ReadMetrics']);
    const controllerActions = actionsOf(
      template.statementsOf('ScheduleRole').filter(({ Sid }) => !controllerOnlySids.has(Sid)),
    );
    const queryStatements = template.statementsOf('QueryRole').filter(({ Sid }) => Sid !== 'Log');

    expect(new Set(actionsOf(queryStatements))).toEqual(
      new Set([...controllerActions.filter((name) => readAction.test(name)), 'lambda:InvokeFunction']),
    );
  });

  it('of doctor allow no change to a fleet', () => {
    const statements = template.statementsOf('DoctorRole');
    const others = actionsOf(statements).filter((name) => !/:(Describe|List|Get|Simulate)/.test(name));

    expect(new Set(others)).toEqual(
      new Set([...LOG_ACTIONS, 'dynamodb:UpdateItem', 'events:PutEvents', 'lambda:InvokeFunction', 'ssm:SendCommand']),
    );
  });

  it('of the other functions are minimal', () => {
    const allowed = [...OTHER_ROLES].map(([role]) => [
      role,
      actionsOf(template.statementsOf(role).filter(({ Effect }) => Effect === 'Allow')).toSorted(),
    ]);

    expect(allowed).toEqual([...OTHER_ROLES].map(([role, actions]) => [role, actions.toSorted()]));
  });

  it('are granted to no other role', () => {
    const roles = Object.entries(template.resources).filter(([, { Type }]) => Type.startsWith('AWS::IAM::'));

    expect(roles.map(([id]) => id).toSorted()).toEqual(
      [...CONTROLLER_ROLES, 'QueryRole', 'DoctorRole', ...OTHER_ROLES.keys()].toSorted(),
    );
  });

  it('use a wildcard resource only where AWS has no resource-level permissions', () => {
    const roles = ['ScheduleRole', 'QueryRole', ...OTHER_ROLES.keys()];
    const unbounded = roles.flatMap((role) =>
      template
        .statementsOf(role)
        .filter(({ Effect, Resource }) => Effect === 'Allow' && Resource === '*')
        .map(({ Sid }) => `${role} ${Sid}`),
    );

    expect(unbounded).toEqual([
      'ScheduleRole See',
      'ScheduleRole KillOutcome',
      'ScheduleRole KillEvidence',
      'ScheduleRole Measure',
      'ScheduleRole ReadMetrics',
      'ScheduleRole SeeRouting',
      'ScheduleRole SeeSubnets',
      'QueryRole See',
      'QueryRole KillOutcome',
      'QueryRole SeeRouting',
      'ProbeARole Attach',
      'ProbeBRole Attach',
      'CourierRole Attach',
    ]);
  });

  it('for changes are limited to resources tagged with a fleet in act mode', () => {
    const tagged = ['Deregister', 'Replace', 'HoldStill', 'Terminate', 'Scale', 'EndPreview', 'SwitchAlong'].map(
      (sid) => template.statement('ScheduleRole', sid),
    );

    expect(tagged.map(({ Condition }) => Condition)).toEqual(
      tagged.map(() => ({ StringEquals: { 'aws:ResourceTag/quorate:fleet': ['api-1', 'shop'] } })),
    );
    expect(template.statement('ScheduleRole', 'OrderHost').Condition).toEqual({
      StringEquals: { 'ssm:resourceTag/quorate:fleet': ['api-1', 'shop'] },
    });
    const documents = JSON.stringify(template.statement('ScheduleRole', 'OrderDocument').Resource);
    expect([...documents.matchAll(/:document\/\$\{(\w+)\}"/g)].map(([, id]) => id)).toEqual([
      'KillDocument',
      'FenceDocument',
      'StopDocument',
      'StartDocument',
      'QuarantineDocument',
      'AskDocument',
    ]);
  });

  it("for routing traffic are limited to the fleets' own listeners and rules", () => {
    const of = (sid: string) => {
      const { Action, Resource, Condition } = template.statement('ScheduleRole', sid);
      return [Action, Resource, Condition];
    };
    const listeners = [LISTENER, RULE.replace(':listener-rule/', ':listener/').replace(/\/\w+$/, '')];
    const rules = listeners.map((arn) => `${arn.replace(':listener/', ':listener-rule/')}/*`);
    const names = ['api-1', 'shop'];

    expect(of('Preview')).toEqual([['elasticloadbalancing:CreateRule'], listeners, undefined]);
    expect(of('TagPreview')).toEqual([
      ['elasticloadbalancing:AddTags'],
      rules,
      {
        StringEquals: {
          'elasticloadbalancing:CreateAction': 'CreateRule',
          'aws:RequestTag/quorate:fleet': names,
        },
      },
    ]);
    expect(of('EndPreview').slice(0, 2)).toEqual([['elasticloadbalancing:DeleteRule'], rules]);
    expect(of('Switch')).toEqual([['elasticloadbalancing:ModifyListener'], [LISTENER], undefined]);
    expect(of('SwitchRule')).toEqual([['elasticloadbalancing:ModifyRule'], [RULE], undefined]);
    expect(of('Carry')[1]).toEqual({ 'Fn::GetAtt': ['CourierLambdaFunction', 'Arn'] });
  });

  it('of the replication function are limited to its own items, and deny its code the network actions', () => {
    const attach = template.statement('CourierRole', 'Attach');
    const denied = template.statement('CourierRole', 'NotFromCode');

    expect(template.statement('CourierRole', 'Tell')).toMatchObject({
      Action: ['dynamodb:GetItem', 'dynamodb:PutItem', 'dynamodb:UpdateItem'],
      Resource: { 'Fn::GetAtt': ['StateTable', 'Arn'] },
      Condition: {
        'ForAllValues:StringLike': {
          'dynamodb:LeadingKeys': ['courier#api-1', 'courier#api-1#*'],
        },
      },
    });
    expect(template.statementsOf('CourierRole').map(({ Sid }) => Sid)).toEqual([
      'Log',
      'Tell',
      'Attach',
      'NotFromCode',
    ]);
    expect([denied.Effect, denied.Action]).toEqual(['Deny', attach.Action]);
    expect(JSON.stringify(denied.Condition)).toContain('function:quorate-prod-courier');
  });

  it('of the pause function are limited to the pause attribute, so that its callers cannot issue commands', () => {
    const { Resource, Condition } = template.statement('PauseRole', 'Pause');

    expect(Resource).toEqual({ 'Fn::GetAtt': ['StateTable', 'Arn'] });
    expect(Condition).toEqual({
      'ForAllValues:StringLike': { 'dynamodb:LeadingKeys': ['fleet#*'] },
      'ForAllValues:StringEquals': { 'dynamodb:Attributes': ['pk', 'pause', 'version'] },
    });
  });

  it('for VPC attachment are denied to the code of the probers', () => {
    const attach = template.statement('ProbeARole', 'Attach');
    const denied = template.statement('ProbeARole', 'NotFromCode');

    expect([denied.Effect, denied.Action]).toEqual(['Deny', attach.Action]);
    expect(JSON.stringify(denied.Condition)).toContain('lambda:SourceFunctionArn');
  });

  it('are documented with the names of adapters that exist', () => {
    const named = ['infra/stack/roles.yml', 'infra/stack/standby.cjs', 'infra/stack/routing-permissions.cjs'].flatMap(
      (file) => readFileSync(file, 'utf8').match(/(?<![\w.-])[a-z-]+\.ts\b/g) ?? [],
    );
    const files = new Set(
      globSync(['src/{aws,prober,system}/**/*.ts', 'src/doctor/{aws,audit}/*.ts']).map((file) => basename(file)),
    );

    expect(named.length).toBeGreaterThan(5);
    expect(named.filter((name) => !files.has(name))).toEqual([]);
  });
});
