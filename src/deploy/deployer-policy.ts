/** The IAM policy for whoever runs `quorate deploy` and `remove`, derived from the resource types of the packaged template. */
import type { DeployConfig } from '../config/deploy-field.ts';
import { type Grant, ROLE_WRITE_GRANT, TOOL_GRANTS, TYPE_GRANTS } from './deployer-actions.ts';
import { type PackagedResources, stackNameOf } from './template.ts';

/** The file's name in a package. */
export const DEPLOYER_POLICY = 'deployer-policy.json';

export interface PolicyStatement {
  readonly Effect: 'Allow';
  readonly Action: readonly string[];
  readonly Resource: readonly string[];
  readonly Condition?: object;
}

export interface PolicyDocument {
  readonly Version: '2012-10-17';
  readonly Statement: readonly PolicyStatement[];
}

/**
 * How many leading characters of the stack's name the policy relies on. CloudFormation may cut off the rest in the
 * names that it generates for buckets, roles, rules and schedules.
 */
const STACK_PREFIX_CHARS = 23;

/**
 * How many leading characters of a logical ID the policy relies on. CloudFormation may cut off the rest to fit a
 * generated name into 64 characters.
 */
const ID_PREFIX_CHARS = 40;

/** CloudFormation names connections and API destinations after their logical ids, without the stack's name. */
const generatedNames = (resources: PackagedResources, type: string): readonly string[] =>
  Object.entries(resources)
    .filter(([, { Type }]) => Type === type)
    .map(([id]) => (id.length > ID_PREFIX_CHARS ? `${id.slice(0, ID_PREFIX_CHARS)}*` : `${id}-*`));

/** The values of the upper-case placeholders in a grant. A placeholder with several values expands to several ARNs. */
const placeholdersOf = (resources: PackagedResources, { vpc = '*' }: DeployConfig) => {
  const stack = stackNameOf(resources);
  const prefix = stack.slice(0, STACK_PREFIX_CHARS);
  const rules = Object.values(resources).filter(({ Type }) => Type === 'AWS::EC2::SecurityGroupIngress');
  const secrets = JSON.stringify(resources).matchAll(/\{\{resolve:secretsmanager:([^:}]+)/g);
  return new Map([
    ['STACK', [stack]],
    ['PREFIX', [prefix]],
    ['BUCKET', [`${prefix.toLowerCase()}*`]],
    ['VPC', [vpc]],
    ['CONNECTIONS', generatedNames(resources, 'AWS::Events::Connection')],
    ['DESTINATIONS', generatedNames(resources, 'AWS::Events::ApiDestination')],
    ['OPENED', rules.map(({ Properties }) => String(Properties['GroupId']))],
    ['SECRETS', Array.from(secrets, ([, name = '']) => name)],
  ]);
};

const arnOf = (service: string, arnSuffix: string, deploy: DeployConfig): string => {
  if (arnSuffix === '*') return arnSuffix;
  if (service === 's3') return `arn:aws:s3:::${arnSuffix}`;
  const { region = '*', account = '*' } = deploy;
  const isGlobal = service === 'iam' || arnSuffix.startsWith('dashboard/');
  return `arn:aws:${service}:${isGlobal ? '' : region}:${account}:${arnSuffix}`;
};

const unique = <T>(items: readonly T[]): readonly T[] => [...new Set(items)];

export const deployerPolicy = (resources: PackagedResources, deploy: DeployConfig): PolicyDocument => {
  const placeholders = placeholdersOf(resources, deploy);
  const expand = (arnSuffix: string): readonly string[] => {
    const [placeholder, values] = [...placeholders].find(([each]) => arnSuffix.includes(each)) ?? ['', ['']];
    return values.map((value) => arnSuffix.replace(placeholder, value));
  };
  const statementOf = ({ service, actions, on, when }: Grant): PolicyStatement => ({
    Effect: 'Allow',
    Action: actions.split(' ').map((action) => `${service}:${action}`),
    Resource: unique(on.flatMap(expand)).map((arnSuffix) => arnOf(service, arnSuffix, deploy)),
    ...(when !== undefined && { Condition: { StringEquals: { [when[0]]: expand(when[1])[0] } } }),
  });
  const types = unique(Object.values(resources).map(({ Type }) => Type)).toSorted();
  const { permissionsBoundary } = deploy;
  const statements = [
    ...[...TOOL_GRANTS, ...types.flatMap((type) => TYPE_GRANTS[type] ?? [])].map(statementOf),
    {
      ...statementOf(ROLE_WRITE_GRANT),
      ...(permissionsBoundary !== undefined && {
        Condition: { StringEquals: { 'iam:PermissionsBoundary': permissionsBoundary } },
      }),
    },
  ];
  return { Version: '2012-10-17', Statement: mergeStatements(statements) };
};

/** Statements on the same resources are merged, because IAM limits the length of a policy. */
const mergeStatements = (statements: readonly PolicyStatement[]): readonly PolicyStatement[] => {
  const byScope = new Map<string, PolicyStatement>();
  for (const statement of statements.filter(({ Resource }) => Resource.length > 0)) {
    const scope = JSON.stringify([statement.Resource, statement.Condition]);
    const Action = unique([...(byScope.get(scope)?.Action ?? []), ...statement.Action]);
    byScope.set(scope, { ...statement, Action });
  }
  return [...byScope.values()];
};
