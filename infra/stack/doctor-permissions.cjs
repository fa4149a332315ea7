/**
 * The IAM permissions that `quorate doctor` needs to compare the stack with its template
 * (src/doctor/aws/resource-kinds.ts). The statements are read-only. They use name patterns instead of ARNs, because the
 * doctor's role cannot refer to schedules that depend on its function, and a list of every ARN would exceed IAM's
 * policy size limit.
 */
/** @import { CompiledResources, InlinePolicy, PolicyStatement, TemplateString } from './types.d.ts' */

/**
 * How many characters of the stack's name the patterns use. CloudFormation truncates the stack's name in the resource
 * names that it generates (src/deploy/deployer-policy.ts).
 */
const KEPT_CHARS = 23;

/** @type {(service: string, rest: string) => TemplateString} */
const arnOf = (service, rest) => ({
  'Fn::Sub': `arn:\${AWS::Partition}:${service}:\${AWS::Region}:\${AWS::AccountId}:${rest}`,
});

/**
 * @type {(Sid: string, Action: PolicyStatement['Action'], Resource: PolicyStatement['Resource']) => PolicyStatement}
 */
const allow = (Sid, Action, Resource) => ({ Sid, Effect: 'Allow', Action, Resource });

/** @type {(resources: CompiledResources) => InlinePolicy} */
module.exports = (resources) => {
  const stack = resources.Bus.Properties.Name;
  const generated = [`\${AWS::StackName}-*`, ...(stack.length > KEPT_CHARS ? [`${stack.slice(0, KEPT_CHARS)}*`] : [])];
  const connections = Object.keys(resources)
    .filter((id) => resources[id]?.Type === 'AWS::Events::Connection')
    .map((id) => arnOf('events', `connection/\${${id}}*`));
  const rules = [`${stack}/*`, ...generated].map((name) => arnOf('events', `rule/${name}`));
  const schedules = generated.map((name) => arnOf('scheduler', `schedule/default/${name}`));
  const reads = ['cloudformation:GetTemplate', 'cloudformation:ListStackResources'];
  const Statement = [
    allow('SeeStack', reads, { Ref: 'AWS::StackId' }),
    allow('SeeRules', ['events:DescribeRule', 'events:ListTargetsByRule'], rules),
    allow('SeeSchedules', 'scheduler:GetSchedule', schedules),
    allow('SeeAlarms', 'cloudwatch:DescribeAlarms', arnOf('cloudwatch', `alarm:${stack}-*`)),
    allow('SeeTable', 'dynamodb:DescribeTable', { 'Fn::GetAtt': ['StateTable', 'Arn'] }),
    allow('SeeDocuments', 'ssm:DescribeDocument', arnOf('ssm', `document/${stack}-*`)),
    ...(connections.length > 0 ? [allow('SeeConnections', 'events:DescribeConnection', connections)] : []),
  ];
  return { PolicyName: 'stack', PolicyDocument: { Version: '2012-10-17', Statement } };
};
