/** A call as IAM sees it: its action, and the request context for each resource. */
import { PLAN } from '../../run/interfaces.ts';
import { asRecord, optionalText, type Parameters, record, records } from '../gateway/parameters.ts';
import type { Call } from '../gateway/wire.ts';
import { checkResource, factsOf, hasKey } from './catalogue.ts';
import type { Values } from './conditions.ts';
import type { Request } from './evaluate.ts';
import { type Lookup, type Touched, touchedBy } from './touched.ts';

/** Services whose signing name differs from their prefix in policies. */
const SERVICE: Readonly<Record<string, string>> = { monitoring: 'cloudwatch' };
const ACTION: Readonly<Record<string, string>> = { 'lambda:Invoke': 'lambda:InvokeFunction' };

/** `service:Action`, as policies spell it. */
export const actionOf = ({ service, action }: Call): string => {
  const name = `${SERVICE[service] ?? service}:${action}`;
  return ACTION[name] ?? name;
};

/**
 * Returns the authorization requests that must all be allowed for the call to proceed. The list is empty if the call
 * refers to no existing resource, in which case the service itself rejects the call, or if it needs no permission.
 * @param functionArn the function whose credentials sign the call.
 * @throws Error for a call that AWS's reference or the lab does not know.
 */
export const requestsOf = async (call: Call, functionArn: string, lookup: Lookup): Promise<readonly Request[]> => {
  const action = actionOf(call);
  // AWS answers this call whatever the caller's policies say.
  if (action === 'sts:GetCallerIdentity') return [];
  const facts = await factsOf(action);
  const touched: readonly Touched[] = facts.isWildcardOnly
    ? [{ arn: '*', tags: {} }]
    : await touchedBy(action, call.parameters, lookup);
  const own = action.startsWith('dynamodb:')
    ? [[...(await leadingKeys(call.parameters, lookup)), ...attributesOf(call.parameters)]]
    : variantsOf(action, call.parameters);
  return [
    ...taggingBy(action, call.parameters),
    ...passingBy(action, call.parameters),
    ...(await sealingBy(action, call.parameters, lookup)),
    ...touched.flatMap(({ arn, tags }) => {
      checkResource(action, facts, arn);
      const tagged = Object.entries(tags).flatMap(([tag, value]) => tagKeys(action, tag, value));
      return own.map((told): Request => {
        const given = [...tagged, ...told].filter(([key]) => hasKey(facts, key));
        const values: Values = new Map([...given, ['lambda:sourcefunctionarn', [functionArn]]]);
        return { action, resource: arn, values };
      });
    }),
  ];
};

/**
 * Creating a rule with tags also needs the permission to tag it (ELB user guide, "Tag resources during creation"),
 * which is checked against the rule that does not exist yet.
 */
const taggingBy = (action: string, parameters: Parameters): readonly Request[] => {
  if (action !== 'elasticloadbalancing:CreateRule') return [];
  const tags = requestTags(parameters);
  if (tags.length === 0) return [];
  const listener = optionalText(parameters, 'ListenerArn') ?? '';
  const resource = `${listener.replace(':listener/', ':listener-rule/')}/*`;
  const creating = ['elasticloadbalancing:createaction', ['CreateRule']] as const;
  return [{ action: 'elasticloadbalancing:AddTags', resource, values: new Map([...tags, creating]) }];
};

/**
 * The creator of a schedule needs `iam:PassRole` for the schedule's execution role (Scheduler user guide, "Setting up
 * the execution role").
 */
const passingBy = (action: string, parameters: Parameters): readonly Request[] => {
  const resource = optionalText(record(parameters, 'Target'), 'RoleArn');
  if (!action.startsWith('scheduler:') || resource === undefined) return [];
  const values = new Map([['iam:passedtoservice', ['scheduler.amazonaws.com']]]);
  return [{ action: 'iam:PassRole', resource, values }];
};

/**
 * Reading or writing a KMS-encrypted object also needs a KMS permission, because S3 calls KMS on behalf of the caller
 * (S3 user guide, "Using server-side encryption with AWS KMS keys").
 */
const sealingBy = async (action: string, parameters: Parameters, lookup: Lookup): Promise<readonly Request[]> => {
  const isPut = action === 's3:PutObject';
  if (!isPut && action !== 's3:GetObject') return [];
  const [bucket, key] = ['Bucket', 'Key'].map((name) => optionalText(parameters, name) ?? '');
  const sealedWith = isPut ? optionalText(parameters, 'SSEKMSKeyId') : await lookup.objectKey(bucket ?? '', key ?? '');
  if (sealedWith === undefined || sealedWith === null || sealedWith === '') return [];
  const values = new Map([['kms:viaservice', [`s3.${PLAN.region}.amazonaws.com`]]]);
  return [{ action: isPut ? 'kms:GenerateDataKey' : 'kms:Decrypt', resource: sealedWith, values }];
};

type ContextEntries = readonly (readonly [key: string, values: readonly string[]])[];

const tagKeys = (action: string, tag: string, value: string): ContextEntries => {
  const [service = ''] = action.split(':');
  return ['aws', service].map((prefix) => [`${prefix}:resourcetag/${tag}`.toLowerCase(), [value]] as const);
};

/** The condition keys from the call's parameters. Each event of PutEvents is evaluated separately. */
const variantsOf = (action: string, parameters: Parameters): readonly ContextEntries[] => {
  if (action === 'events:PutEvents') {
    return records(parameters, 'Entries').map((entry) => [
      ['events:source', [optionalText(entry, 'Source') ?? '']],
      ['events:detail-type', [optionalText(entry, 'DetailType') ?? '']],
    ]);
  }
  if (action === 'cloudwatch:PutMetricData') {
    return [[['cloudwatch:namespace', [optionalText(parameters, 'Namespace') ?? '']]]];
  }
  if (action === 's3:ListBucket') {
    return [[['s3:prefix', [optionalText(parameters, 'Prefix') ?? '']]]];
  }
  if (action.startsWith('elasticloadbalancing:')) return [requestTags(parameters)];
  if (action === 'ec2:CreateTags' || action === 'ec2:DeleteTags') {
    return [requestTags({ Tags: parameters['Tag'] })];
  }
  if (action === 'autoscaling:UpdateAutoScalingGroup') return [groupSizes(parameters)];
  return [[]];
};

/** Returns the condition keys for the tags in the request. */
const requestTags = (parameters: Parameters): ContextEntries => {
  const tags = records(parameters, 'Tags').map((tag) => ({
    key: optionalText(tag, 'Key') ?? '',
    value: optionalText(tag, 'Value') ?? '',
  }));
  if (tags.length === 0) return [];
  return [
    ...tags.map(({ key, value }) => [`aws:requesttag/${key}`.toLowerCase(), [value]] as const),
    ['aws:tagkeys', tags.map(({ key }) => key)],
  ];
};

/** The group size condition keys that could restrict Quorate. */
const groupSizes = (parameters: Parameters): ContextEntries =>
  ['MinSize', 'MaxSize'].flatMap((name) => {
    const size = optionalText(parameters, name);
    return size === undefined ? [] : [[`autoscaling:${name}`.toLowerCase(), [size]] as const];
  });

/**
 * Returns the `dynamodb:LeadingKeys` condition key, assuming that the table has no sort key. `PutItem` carries the
 * partition key in `Item`, and other calls carry it in `Key`.
 */
const leadingKeys = async (parameters: Parameters, lookup: Lookup): Promise<ContextEntries> => {
  const item = asRecord(parameters['Item']);
  const table = optionalText(parameters, 'TableName') ?? '';
  const name = Object.keys(item).length === 0 ? null : await lookup.partitionKey(table);
  const key = name === null ? asRecord(parameters['Key']) : { [name]: item[name] };
  const attributes = Object.values(key);
  const values = attributes.length === 1 ? Object.values(asRecord(attributes[0])).map(String) : [];
  return [['dynamodb:leadingkeys', values]];
};

/** Keywords of DynamoDB expressions, which must not be mistaken for attribute names. */
const KEYWORDS = /^(SET|ADD|REMOVE|DELETE|AND|OR|NOT|IN|BETWEEN)$/i;
const EXPRESSIONS = ['UpdateExpression', 'ConditionExpression', 'ProjectionExpression'];

/** All attributes that a call names, keys included (DynamoDB developer guide, "fine-grained access control"). */
const attributesOf = (parameters: Parameters): ContextEntries => {
  const text = EXPRESSIONS.map((name) => optionalText(parameters, name) ?? '').join(' ');
  // The pattern matches plain attribute names. It skips function names (before `(`), value placeholders (after `:`) and
  // name placeholders (after `#`).
  const plain = [...text.matchAll(/(?<![:#\w])[a-z_]\w*(?![\w(])/gi)].map(([name]) => name);
  const named = Object.values(asRecord(parameters['ExpressionAttributeNames'])).map(String);
  const given = ['Key', 'Item'].flatMap((name) => Object.keys(asRecord(parameters[name])));
  const all = [...given, ...named, ...plain.filter((name) => !KEYWORDS.test(name))];
  return [['dynamodb:attributes', [...new Set(all)]]];
};
