/**
 * Checks the size of a template's roles in advance. IAM would otherwise reject an oversized role in the middle of a
 * deployment.
 */
import * as v from 'valibot';
import { QuorateError } from '../controller/errors.ts';
import { type PackagedResources, stackNameOf } from './template.ts';

/** The limit for all inline policies of a role together, not counting whitespace (IAM quotas). */
export const ROLE_CHARS_MAX = 10_240;

const Policies = v.optional(v.array(v.object({ PolicyDocument: v.unknown() })), []);

const Alias = v.object({ FunctionName: v.object({ Ref: v.string() }), Name: v.string() });

const ACCOUNT = '123456789012';
/** The longest region name, assumed if the fleets file names no region. */
const LONGEST_REGION = 'ap-southeast-2';
/** CloudFormation ends a name that it generates with 12 or 13 random characters. */
const RANDOM_SUFFIX = 'x'.repeat(13);

/** By resource type: the property that names a resource, and the shape of its ARN after `arn:aws:`. */
const SHAPES: Readonly<Record<string, readonly [property: string, arn: string]>> = {
  'AWS::DynamoDB::Table': ['TableName', 'dynamodb:PLACE:table/NAME'],
  'AWS::Events::EventBus': ['Name', 'events:PLACE:event-bus/NAME'],
  'AWS::IAM::Role': ['RoleName', `iam::${ACCOUNT}:role/NAME`],
  'AWS::Lambda::Function': ['FunctionName', 'lambda:PLACE:function:NAME'],
  'AWS::Logs::LogGroup': ['LogGroupName', 'logs:PLACE:log-group:NAME:*'],
  'AWS::S3::Bucket': ['BucketName', 's3:::NAME'],
  'AWS::SQS::Queue': ['QueueName', 'sqs:PLACE:NAME'],
};
const OTHER_SHAPE = ['Name', 'states:PLACE:stateMachine:NAME'] as const;

/** @returns a replacer for `JSON.stringify` that fills in references with values as long as the real ones */
const createReferenceReplacer = (resources: PackagedResources, region: string) => {
  const pseudo: Readonly<Record<string, string>> = {
    'AWS::Partition': 'aws',
    'AWS::Region': region,
    'AWS::AccountId': ACCOUNT,
  };
  const resolved = (reference: string): string => {
    const [id = '', attribute] = reference.split('.');
    const { Type = '', Properties = {} } = resources[id] ?? {};
    if (Type === 'AWS::Lambda::Alias') {
      const { FunctionName, Name } = v.parse(Alias, Properties);
      return `${resolved(`${FunctionName.Ref}.Arn`)}:${Name}`;
    }
    const [property, arn] = SHAPES[Type] ?? OTHER_SHAPE;
    const own = Properties[property];
    const name = typeof own === 'string' ? own : `${stackNameOf(resources)}-${id}-${RANDOM_SUFFIX}`;
    if (attribute === undefined && Type !== 'AWS::SNS::Topic') return pseudo[id] ?? name;
    return `arn:aws:${arn.replace('PLACE', `${region}:${ACCOUNT}`).replace('NAME', name)}`;
  };
  return (_key: string, value: unknown): unknown => {
    if (typeof value !== 'object' || value === null) return value;
    if ('Ref' in value) return resolved(String(value.Ref));
    if ('Fn::GetAtt' in value) return resolved([value['Fn::GetAtt']].flat().join('.'));
    if (!('Fn::Sub' in value)) return value;
    return String(value['Fn::Sub']).replaceAll(/\$\{([^}]+)\}/g, (_, name) => resolved(name));
  };
};

/** @returns the characters that IAM counts for each role, by logical id */
export const roleSizes = (resources: PackagedResources, region = LONGEST_REGION): ReadonlyMap<string, number> => {
  const replacer = createReferenceReplacer(resources, region);
  const roles = Object.entries(resources).filter(([, { Type }]) => Type === 'AWS::IAM::Role');
  return new Map(
    roles.map(([id, { Properties }]) => [
      id,
      v
        .parse(Policies, Properties['Policies'])
        .reduce((sum, each) => sum + JSON.stringify(each.PolicyDocument, replacer).length, 0),
    ]),
  );
};

/** @throws QuorateError with a remedy, if a role exceeds the limit */
export const checkRoles = (resources: PackagedResources, region: string | undefined): void => {
  for (const [name, chars] of roleSizes(resources, region)) {
    if (chars <= ROLE_CHARS_MAX) continue;
    throw new QuorateError(
      `too many fleets for one deployment: ${name} would have ${chars} characters of IAM permissions, and the limit is ${ROLE_CHARS_MAX}. Give some fleets a file and a deployment of their own`,
    );
  }
};
