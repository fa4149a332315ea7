/** Which resources a call touches: the ARNs that AWS looks for in the caller's policies, and their tags. */
import { PLAN } from '../../run/interfaces.ts';
import { optionalText, type Parameters, records, text, texts } from '../gateway/parameters.ts';

export type Tags = Readonly<Record<string, string>>;

export interface Touched {
  readonly arn: string;
  readonly tags: Tags;
}

/** The lookups that authorization needs. A resource that does not exist has no tags. */
export interface Lookup {
  instanceTags: (ids: readonly string[]) => Promise<ReadonlyMap<string, Tags>>;
  /** The tags of a load balancer, listener, rule or target group. */
  balancingTags: (arn: string) => Promise<Tags>;
  /** ARN of the key that an object is encrypted with; `null` when there is none. */
  objectKey: (bucket: string, key: string) => Promise<string | null>;
  group: (by: { readonly name?: string; readonly instanceId?: string }) => Touched | null;
  /** Name of a table's partition key; `null` when there is no such table. */
  partitionKey: (table: string) => Promise<string | null>;
}

type Reader = (parameters: Parameters, lookup: Lookup) => Promise<readonly Touched[]>;

const arn = (service: string, rest: string): string => `arn:aws:${service}:${PLAN.region}:${PLAN.account}:${rest}`;

const bare = (name: string): Touched => ({ arn: name, tags: {} });

const instances = async (ids: readonly string[], lookup: Lookup): Promise<readonly Touched[]> => {
  const tags = await lookup.instanceTags(ids);
  return ids.map((id) => ({ arn: arn('ec2', `instance/${id}`), tags: tags.get(id) ?? {} }));
};

/**
 * Finds the Auto Scaling group that a call refers to. If the call names an instance that is in no group, there is no
 * resource to authorize, and Auto Scaling itself rejects the call.
 */
const group: Reader = async (parameters, lookup) => {
  const [first] = texts(parameters, 'InstanceIds');
  const instanceId = optionalText(parameters, 'InstanceId') ?? first;
  const name = optionalText(parameters, 'AutoScalingGroupName');
  const by = name === undefined ? { instanceId: instanceId ?? '' } : { name };
  const found = lookup.group(by);
  return found === null ? [] : [found];
};

const table: Reader = async (parameters) => {
  const name = text(parameters, 'TableName');
  return [bare(name.startsWith('arn:') ? name : arn('dynamodb', `table/${name}`))];
};

/** A resource whose ARN is a parameter of the call. */
const named =
  (name: string): Reader =>
  async (parameters) => [bare(text(parameters, name))];

/** The ARN of an EventBridge rule includes the name of its event bus, except for the default bus. */
const rule =
  (name: string): Reader =>
  async (parameters) => {
    const bus = optionalText(parameters, 'EventBusName') ?? 'default';
    const path = bus === 'default' ? '' : `${bus}/`;
    return [bare(arn('events', `rule/${path}${text(parameters, name)}`))];
  };

const BALANCING = ['TargetGroupArn', 'ListenerArn', 'RuleArn', 'LoadBalancerArn'];

/**
 * The functions that find a call's resources, by service and then by action. `*` covers every action that is not
 * listed.
 */
const READERS: Readonly<Record<string, Readonly<Record<string, Reader>>>> = {
  autoscaling: { '*': group },
  dynamodb: { '*': table, ListTagsOfResource: named('ResourceArn') },
  cloudformation: { '*': named('StackName') },
  cloudwatch: {
    GetMetricData: async () => [bare('*')],
    PutMetricData: async () => [bare('*')],
    DescribeAlarms: async (parameters) =>
      texts(parameters, 'AlarmNames').map((name) => bare(arn('cloudwatch', `alarm:${name}`))),
  },
  ec2: {
    CreateTags: async (parameters, lookup) => await instances(texts(parameters, 'ResourceId'), lookup),
    DeleteTags: async (parameters, lookup) => await instances(texts(parameters, 'ResourceId'), lookup),
    DescribeInstanceAttribute: async (parameters, lookup) => await instances([text(parameters, 'InstanceId')], lookup),
    TerminateInstances: async (parameters, lookup) => await instances(texts(parameters, 'InstanceId'), lookup),
  },
  elasticloadbalancing: {
    '*': async (parameters, lookup) => {
      const arns = BALANCING.flatMap((name) => optionalText(parameters, name) ?? []);
      return await Promise.all(arns.map(async (each) => ({ arn: each, tags: await lookup.balancingTags(each) })));
    },
  },
  events: {
    DescribeConnection: async (parameters) => [bare(arn('events', `connection/${text(parameters, 'Name')}`))],
    DescribeRule: rule('Name'),
    ListTargetsByRule: rule('Rule'),
    PutEvents: async (parameters) => {
      const buses = records(parameters, 'Entries').map((entry) => optionalText(entry, 'EventBusName') ?? 'default');
      return [...new Set(buses)].map((bus) => bare(bus.startsWith('arn:') ? bus : arn('events', `event-bus/${bus}`)));
    },
  },
  iam: {
    GetInstanceProfile: async (parameters) => [
      bare(`arn:aws:iam::${PLAN.account}:instance-profile/${text(parameters, 'InstanceProfileName')}`),
    ],
    SimulatePrincipalPolicy: named('PolicySourceArn'),
  },
  // The lab does not resolve an alias to its key.
  kms: { '*': async (parameters) => [bare(arn('kms', `key/${text(parameters, 'KeyId').replace(/.*\//, '')}`))] },
  lambda: {
    '*': async (parameters) => {
      const name = text(parameters, 'FunctionName');
      return [bare(name.startsWith('arn:') ? name : arn('lambda', `function:${name}`))];
    },
  },
  s3: {
    ListBucket: async (parameters) => [bare(bucketArn(parameters))],
    DeleteObject: async (parameters) => texts(parameters, 'Keys').map((key) => bare(`${bucketArn(parameters)}/${key}`)),
    '*': async (parameters) => [bare(`${bucketArn(parameters)}/${text(parameters, 'Key')}`)],
  },
  scheduler: {
    '*': async (parameters) => [bare(arn('scheduler', `schedule/default/${text(parameters, 'Name')}`))],
  },
  sns: {
    // A subscription is authorized by its topic.
    GetSubscriptionAttributes: async (parameters) => [bare(text(parameters, 'SubscriptionArn').replace(/:[^:]*$/, ''))],
    '*': named('TopicArn'),
  },
  sqs: {
    '*': async (parameters) => [bare(arn('sqs', text(parameters, 'QueueUrl').replace(/.*\//, '')))],
  },
  states: { ListExecutions: named('stateMachineArn') },
  ssm: {
    DescribeDocument: async (parameters) => [bare(documentArn(text(parameters, 'Name')))],
    GetServiceSetting: async (parameters) => [bare(arn('ssm', `servicesetting${text(parameters, 'SettingId')}`))],
    // `SendCommand` needs permission for the document and for every target instance.
    SendCommand: async (parameters, lookup) => [
      bare(documentArn(text(parameters, 'DocumentName'))),
      ...(await instances(texts(parameters, 'InstanceIds'), lookup)),
    ],
  },
};

const bucketArn = (parameters: Parameters): string => `arn:aws:s3:::${text(parameters, 'Bucket')}`;

/** The ARN of an AWS-owned SSM document has no account id. */
const documentArn = (name: string): string => {
  if (name.startsWith('arn:')) return name;
  return name.startsWith('AWS-') ? `arn:aws:ssm:${PLAN.region}::document/${name}` : arn('ssm', `document/${name}`);
};

/** @throws Error when the lab cannot determine which resources the action applies to. */
export const touchedBy = async (
  action: string,
  parameters: Parameters,
  lookup: Lookup,
): Promise<readonly Touched[]> => {
  const [service = '', name = ''] = action.split(':');
  const reader = READERS[service]?.[name] ?? READERS[service]?.['*'];
  if (!reader) throw new Error(`the lab does not know what ${action} touches`);
  return await reader(parameters, lookup);
};
