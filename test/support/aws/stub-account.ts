/** An AWS account on loopback, for tests of whole commands. Answers are plain objects, in any of AWS's protocols. */
import { createServer, type IncomingMessage } from 'node:http';
import { text } from 'node:stream/consumers';
import { onTestFinished } from 'vitest';
import { listen } from './listen.ts';
import { ec2Error, ec2Xml, json, jsonError, type WireAnswer, xml, xmlError } from './wire-server.ts';

export interface StubCall {
  /** The operation, or the method and URL of a REST call. */
  readonly action: string;
  readonly input: Readonly<Record<string, unknown>>;
  /** The service and access key in the signature. */
  readonly service: string;
  readonly accessKey: string;
}

export class Refusal {
  readonly error: readonly [code: string, message: string, status: number];
  constructor(code: string, message: string, status = 400) {
    this.error = [code, message, status];
  }
}

/** A result, a `Refusal`, or what `WireAnswer` describes. `undefined` is an empty result. */
export type StubAnswer = object | Extract<WireAnswer, string> | undefined;
export type Answering = (call: StubCall) => StubAnswer | Promise<StubAnswer>;

const elementsOf = (value: unknown, item: string): string => {
  if (Array.isArray(value)) return value.map((each) => elementsOf({ [item]: each }, item)).join('');
  if (typeof value !== 'object' || value === null) {
    return String(value).replaceAll('&', '&amp;').replaceAll('<', '&lt;');
  }
  return Object.entries(value)
    .map(([name, each]) => `<${name}>${elementsOf(each, item)}</${name}>`)
    .join('');
};

const callOf = async (request: IncomingMessage): Promise<StubCall> => {
  const body = await text(request);
  const [, accessKey = '', service = ''] = /=([^/]+)\/.*\/(.+)\/aws4_/.exec(request.headers.authorization ?? '') ?? [];
  const target = request.headers['x-amz-target']?.toString().split('.').at(-1);
  const isForm = request.headers['content-type']?.includes('urlencoded') === true;
  const input = target === undefined ? Object.fromEntries(new URLSearchParams(isForm ? body : '')) : JSON.parse(body);
  return { action: target ?? input.Action ?? `${request.method} ${request.url}`, input, service, accessKey };
};

const encode = ({ action, input, service }: StubCall, answer: StubAnswer = {}): WireAnswer => {
  if (typeof answer === 'string') return answer;
  const isJson = !('Action' in input) && service !== 's3';
  if (answer instanceof Refusal) return (isJson ? jsonError : service === 'ec2' ? ec2Error : xmlError)(...answer.error);
  if (isJson) return json(answer);
  return service === 'ec2'
    ? ec2Xml(action, elementsOf(answer, 'item'))
    : xml('Action' in input ? action : 'S3', elementsOf(answer, 'member'));
};

/** Serves `answer` until the test ends. */
export const startStubAccount = async (answer: Answering) => {
  const calls: StubCall[] = [];
  const server = createServer((request, response) => {
    const reply = async (): Promise<void> => {
      const call = await callOf(request);
      calls.push(call);
      const wire = encode(call, await answer(call));
      if (wire === 'loseReply') request.socket.destroy();
      else if (wire !== 'silent') response.writeHead(wire.status, { 'content-type': wire.type }).end(wire.body);
    };
    reply().catch(() => request.socket.destroy());
  });
  onTestFinished(() => {
    server.closeAllConnections();
    server.close();
  });
  return {
    endpoint: `http://127.0.0.1:${await listen(server)}`,
    calls,
    count: (name: string): number => calls.filter(({ action }) => action === name).length,
  };
};

export const ACCOUNT = '123456789012';
const TARGET_GROUP = `arn:aws:elasticloadbalancing:eu-central-1:${ACCOUNT}:targetgroup/api/0123456789abcdef`;
const SUBNETS = [0, 1].map((n) => ({
  subnetId: `subnet-0123456789abcdef${n}`,
  vpcId: 'vpc-0123456789abcdef0',
  cidrBlock: `10.0.${n}.0/24`,
  availabilityZone: `eu-central-1${'ab'[n]}`,
}));
const HOST_OUTPUT =
  'port=5701\nservice=orders.service\nversion=5.5.0\nrefuses=yes\nowner=unit\njava=17.0.9\nconfiguration=member\nmap=default 1 0\ndone\n';

/** An account with the healthy Auto Scaling group `api`, whose hosts run a member as `orders.service`. */
export const healthyGroup = (size = 3): ((call: StubCall) => object | undefined) => {
  const ids = Array.from({ length: size }, (_, n) => `i-${`${n + 1}`.padStart(17, '0')}`);
  const hostsOfCommands: string[][] = [];
  const group = {
    AutoScalingGroupName: 'api',
    MinSize: size,
    MaxSize: size + 1,
    DesiredCapacity: size,
    HealthCheckType: 'ELB',
    HealthCheckGracePeriod: 300,
    TargetGroupARNs: [TARGET_GROUP],
    VPCZoneIdentifier: SUBNETS.map(({ subnetId }) => subnetId).join(),
    Instances: ids.map((InstanceId) => ({
      InstanceId,
      LifecycleState: 'InService',
      AvailabilityZone: 'eu-central-1a',
    })),
  };
  const instancesSet = ids.map((instanceId, n) => ({
    instanceId,
    privateIpAddress: `10.0.0.${n + 4}`,
    groupSet: [{ groupId: 'sg-0123456789abcdef0' }],
  }));
  const answers: Readonly<Record<string, (input: StubCall['input']) => object>> = {
    GetCallerIdentity: () => ({ Account: ACCOUNT, Arn: `arn:aws:sts::${ACCOUNT}:assumed-role/dev/ann` }),
    DescribeAutoScalingGroups: () => ({ AutoScalingGroups: [group] }),
    DescribeTargetGroups: () => ({
      TargetGroups: [{ TargetGroupArn: TARGET_GROUP, Port: 8080, Protocol: 'HTTP', HealthCheckPath: '/health' }],
    }),
    DescribeSubnets: () => ({ subnetSet: SUBNETS }),
    DescribeInstances: () => ({ reservationSet: [{ instancesSet }] }),
    DescribeInstanceInformation: () => ({
      InstanceInformationList: ids.map((InstanceId) => ({ InstanceId, PingStatus: 'Online' })),
    }),
    SendCommand: ({ InstanceIds }) => ({
      Command: { CommandId: `${hostsOfCommands.push(InstanceIds as string[]) - 1}` },
    }),
    ListCommandInvocations: ({ CommandId }) => ({
      CommandInvocations: hostsOfCommands[Number(CommandId)]?.map((InstanceId) => ({
        CommandId,
        InstanceId,
        Status: 'Success',
        CommandPlugins: [{ ResponseCode: 0, Output: HOST_OUTPUT }],
      })),
    }),
  };
  return ({ action, input }) => answers[action]?.(input);
};

export const STACK_FLEETS = `
deploy: { region: eu-central-1, stage: staging, subnets: [${SUBNETS.map(({ subnetId }) => subnetId).join(', ')}], securityGroup: sg-0123456789abcdef0 }
fleets: { api: { group: api, networks: [10.0.0.0/16], member: { cluster: api } } }
`;

/** The stack of `STACK_FLEETS`, which every deployment updates successfully. */
export const updatedStack = ({ action }: StubCall): object | undefined => {
  const StackName = 'quorate-staging';
  const stack = { StackName, StackId: StackName };
  const eventOf = (ResourceStatus: string) => ({
    ...stack,
    EventId: ResourceStatus,
    LogicalResourceId: StackName,
    ResourceType: 'AWS::CloudFormation::Stack',
    ResourceStatus,
  });
  if (action.includes('/functions/')) return new Refusal('ResourceNotFoundException', 'Function not found', 404);
  return {
    DescribeStacks: { Stacks: [{ ...stack, StackStatus: 'CREATE_COMPLETE', Outputs: [] }] },
    GetTemplate: { TemplateBody: JSON.stringify({ Resources: {} }) },
    DescribeStackResource: { StackResourceDetail: { PhysicalResourceId: 'bucket' } },
    ListStackResources: { StackResourceSummaries: [] },
    UpdateStack: stack,
    CreateChangeSet: { ...stack, Id: 'change' },
    DescribeChangeSet: { ...stack, Status: 'CREATE_COMPLETE', Changes: [{ Type: 'Resource' }] },
    DescribeStackEvents: { StackEvents: [eventOf('UPDATE_COMPLETE'), eventOf('UPDATE_IN_PROGRESS')] },
  }[action];
};
