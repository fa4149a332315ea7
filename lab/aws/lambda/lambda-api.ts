/** Lambda calls: invoke, and read a function's configuration. */
import { AwsError } from '../gateway/aws-error.ts';
import type { Handler, Handlers } from '../gateway/dispatch.ts';
import { text } from '../gateway/parameters.ts';
import { type Call, type Reply, reply } from '../gateway/wire.ts';
import { type InvokeResult, type Lambda, lambdaArn } from './lambda.ts';
import type { AsyncEvents } from './lambda-events.ts';

export interface LambdaApiParts {
  readonly lambda: Lambda;
  readonly events: AsyncEvents;
  /** The account's quota *Concurrent executions*. */
  readonly concurrencyMax: number;
}

export const lambdaHandlers = ({ lambda, events, concurrencyMax }: LambdaApiParts): Handlers => {
  const invoke: Handler = async (call) => {
    const name = text(call.parameters, 'FunctionName');
    const event = call.request.body.toString() || '{}';
    checkJson(event);
    lambda.find(name);
    const type = call.request.headers['x-amz-invocation-type'] ?? 'RequestResponse';
    if (type === 'DryRun') return bare(204, {}, '');
    if (type === 'Event') {
      events.accept(name, event);
      return bare(202, {}, '');
    }
    return answerOf(call, await lambda.invoke(name, event));
  };
  const configurationOf = (call: Call): object => {
    const { spec, modifiedAtMs } = lambda.find(text(call.parameters, 'FunctionName'));
    return {
      FunctionName: spec.name,
      FunctionArn: lambdaArn(spec.name),
      Runtime: 'nodejs24.x',
      Role: spec.role ?? undefined,
      Handler: spec.handler,
      Timeout: spec.timeoutS,
      MemorySize: spec.memoryMb,
      Version: '$LATEST',
      State: 'Active',
      LastUpdateStatus: 'Successful',
      PackageType: 'Zip',
      Architectures: ['arm64'],
      LastModified: new Date(modifiedAtMs).toISOString().replace('Z', '+0000'),
      VpcConfig: spec.isInVpc ? { SecurityGroupIds: spec.securityGroups, SubnetIds: spec.subnets } : undefined,
      Environment: { Variables: spec.variables },
    };
  };
  return {
    lambda: {
      Invoke: invoke,
      GetFunctionConfiguration: async (call) => reply(call, configurationOf(call)),
      GetFunction: async (call) => reply(call, { Configuration: configurationOf(call) }),
      GetFunctionConcurrency: async (call) => {
        const { reservedConcurrency } = lambda.find(text(call.parameters, 'FunctionName')).spec;
        return reply(call, { ReservedConcurrentExecutions: reservedConcurrency ?? undefined });
      },
      PutFunctionConcurrency: async (call) => {
        const { spec } = lambda.find(text(call.parameters, 'FunctionName'));
        const { ReservedConcurrentExecutions } = JSON.parse(call.request.body.toString());
        lambda.create({ ...spec, reservedConcurrency: Number(ReservedConcurrentExecutions) });
        return reply(call, { ReservedConcurrentExecutions });
      },
      GetAccountSettings: async (call) => {
        const UnreservedConcurrentExecutions = concurrencyMax - lambda.reserved();
        const ConcurrentExecutions = concurrencyMax;
        const AccountLimit = { ConcurrentExecutions, UnreservedConcurrentExecutions };
        return reply(call, {
          AccountLimit,
          AccountUsage: { FunctionCount: lambda.functions.size },
        });
      },
      '*': async (call) => {
        throw new AwsError('InvalidAction', `The lab does not know lambda:${call.action}`);
      },
    },
  };
};

const answerOf = (call: Call, result: InvokeResult): Reply => {
  const wantsLog = call.request.headers['x-amz-log-type'] === 'Tail';
  const headers = {
    'x-amz-executed-version': '$LATEST',
    ...(result.functionError ? { 'x-amz-function-error': result.functionError } : {}),
    ...(wantsLog ? { 'x-amz-log-result': Buffer.from(result.log).toString('base64') } : {}),
  };
  return bare(200, headers, result.payload);
};

const bare = (status: number, headers: Record<string, string>, body: string): Reply => ({
  status,
  headers: { 'content-type': 'application/json', ...headers },
  body: Buffer.from(body),
});

const checkJson = (event: string): void => {
  try {
    JSON.parse(event);
  } catch {
    throw new AwsError('InvalidRequestContentException', 'Could not parse request body into json');
  }
};
