/**
 * Emulates Lambda by running functions as local processes, with cold starts, resource limits, and one invocation at a
 * time per execution environment.
 */
import { randomUUID } from 'node:crypto';
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { PLAN } from '../../run/interfaces.ts';
import { AwsError } from '../gateway/aws-error.ts';
import { type Environment, type InvokeOutcome, startEnvironment } from './environment.ts';
import type { FunctionLogs } from './function-logs.ts';

export interface FunctionSpec {
  readonly name: string;
  /** The handler in the form `path/to/module.export`, relative to `codeDirectory`. */
  readonly handler: string;
  readonly codeDirectory: string;
  readonly memoryMb: number;
  readonly timeoutS: number;
  /** The function's network namespace. If `null`, the function runs in the lab's own namespace. */
  readonly namespace: string | null;
  readonly isInVpc: boolean;
  /** Set only for a function in a VPC. */
  readonly securityGroups?: readonly string[];
  readonly subnets?: readonly string[];
  readonly variables: Readonly<Record<string, string>>;
  /** The ARN of the execution role. */
  readonly role: string | null;
  /** If `null`, the function shares the account's unreserved concurrency. */
  readonly reservedConcurrency: number | null;
  readonly retriesMax: number;
  readonly eventAgeMaxMs: number;
  /** The ARN of the on-failure destination, which receives failed asynchronous events. */
  readonly onFailure: string | null;
  /** The level from which Lambda logs its own records. The default is `INFO`. */
  readonly systemLogLevel?: string | undefined;
}

export interface InvokeResult {
  readonly requestId: string;
  /** The function's result or error, as JSON. */
  readonly payload: string;
  /** `Unhandled` when the function failed. */
  readonly functionError: 'Unhandled' | null;
  readonly log: string;
  readonly isCold: boolean;
  readonly ms: number;
}

export interface LabFunction {
  readonly spec: FunctionSpec;
  /** The access key of the function's credentials, which identifies it as a caller. */
  readonly accessKeyId: string;
  readonly invocations: readonly InvokeResult[];
  readonly modifiedAtMs: number;
  readonly busy: () => number;
  /** The highest peak resident memory among the function's running execution environments. */
  readonly peakMb: () => number;
}

export interface Lambda {
  readonly functions: ReadonlyMap<string, LabFunction>;
  /** Creates a function, replacing one of the same name. The old function finishes its running invocations. */
  create: (spec: FunctionSpec) => LabFunction;
  remove: (name: string) => Promise<void>;
  /** The total reserved concurrency of all functions but `except`. */
  reserved: (except?: string) => number;
  /**
   * Finds a function by name or ARN.
   * @throws AwsError if the function does not exist.
   */
  find: (nameOrArn: string) => LabFunction;
  /** @throws AwsError when the function has no free environment left. */
  invoke: (nameOrArn: string, event: string) => Promise<InvokeResult>;
  /** Kills the function's environments, even during an invocation. @returns how many. */
  kill: (name: string) => Promise<number>;
  /** Ends all idle environments, so that the next invocation starts cold. */
  chill: (name: string) => Promise<void>;
  stop: () => Promise<void>;
}

/** The URLs at which functions call AWS. */
export interface Endpoints {
  readonly all: string;
  /** The gateway endpoints, which are the only endpoints that functions in the VPC can reach. */
  readonly dynamodb: string;
  readonly s3: string;
}

export interface LambdaParts {
  readonly endpoints: () => Endpoints;
  /** The folder for one log file per function. If `null`, only the end of each log is kept, in memory. */
  readonly logFolder: string | null;
  readonly logs: FunctionLogs;
  /** The account's limit for all functions together. If absent, there is none. */
  readonly concurrencyMax?: number;
}

interface Slot {
  readonly environment: Environment;
  isBusy: boolean;
}

interface Running extends LabFunction {
  readonly slots: Set<Slot>;
  readonly invocations: InvokeResult[];
  output: string;
}

/** The length of the log excerpt that an invocation with `LogType: Tail` returns. */
const LOG_TAIL_LENGTH = 4096;

export const lambdaArn = (name: string): string => `arn:aws:lambda:${PLAN.region}:${PLAN.account}:function:${name}`;

/** The ARN as IAM and the function see it: with the alias, if the caller named one. */
export const invokedArn = (nameOrArn: string): string =>
  nameOrArn.startsWith('arn:') ? nameOrArn : lambdaArn(nameOrArn);

const loggersOf = ({ logFolder, logs }: LambdaParts) => {
  const log = (target: Running, text: string): void => {
    target.output = (target.output + text).slice(-LOG_TAIL_LENGTH);
    if (logFolder !== null) appendFileSync(join(logFolder, `${target.spec.name}.log`), text);
  };
  /** What a function prints also goes to its log group. */
  const logOutput = (target: Running, text: string): void => {
    log(target, text);
    logs.write(target.spec, text);
  };
  return { log, logOutput };
};

export const createLambda = (parts: LambdaParts): Lambda => {
  const functions = new Map<string, Running>();
  /**
   * Every function that was ever created. Replaced functions are included, because their invocations may still be
   * running.
   */
  const ever = new Set<Running>();
  const find = (nameOrArn: string): Running => {
    const name = nameOrArn.startsWith('arn:') ? (nameOrArn.split(':')[6] ?? '') : nameOrArn;
    const found = functions.get(name.split(':')[0] ?? '');
    if (found) return found;
    throw new AwsError('ResourceNotFoundException', `Function not found: ${lambdaArn(name)}`, 404);
  };
  const { log, logOutput } = loggersOf(parts);
  const claim = (target: Running): { slot: Slot; isCold: boolean } => {
    const busy = [...ever].reduce((sum, each) => sum + each.busy(), 0);
    if (busy >= (parts.concurrencyMax ?? Infinity))
      throw new AwsError('TooManyRequestsException', 'Rate Exceeded.', 429);
    const idle = [...target.slots].find((slot) => !slot.isBusy && slot.environment.isAlive());
    if (idle) {
      idle.isBusy = true;
      return { slot: idle, isCold: false };
    }
    const { spec } = target;
    if (spec.reservedConcurrency !== null && target.busy() >= spec.reservedConcurrency) {
      throw new AwsError('TooManyRequestsException', 'Rate Exceeded.', 429);
    }
    const variables = variablesOf(target, parts.endpoints());
    const onOutput = (text: string): void => logOutput(target, text);
    const environment = startEnvironment({ ...spec, variables, onOutput });
    const slot = { environment, isBusy: true };
    target.slots.add(slot);
    return { slot, isCold: true };
  };
  const invoke: Lambda['invoke'] = async (nameOrArn, event) => {
    const target = find(nameOrArn);
    const { slot, isCold } = claim(target);
    const startedMs = Date.now();
    target.output = '';
    const answer = await run(target, slot, { event, arn: invokedArn(nameOrArn) }, log);
    slot.isBusy = false;
    const maxMemoryUsedMB = slot.environment.peakMb();
    if (answer.kind === 'died' || functions.get(target.spec.name) !== target) {
      target.slots.delete(slot);
      await slot.environment.kill();
    }
    const ms = Date.now() - startedMs;
    const { requestId } = answer;
    if (answer.kind !== 'result') log(target, `${answer.error.errorMessage}\n`);
    log(target, `END RequestId: ${requestId}\nREPORT RequestId: ${requestId} Duration: ${ms} ms\n`);
    parts.logs.report(target.spec, { requestId, outcome: answer, durationMs: ms, maxMemoryUsedMB });
    const result = { ...outcomeOf(answer), requestId, log: target.output, isCold, ms };
    target.invocations.push(result);
    return result;
  };
  return {
    functions,
    find,
    invoke,
    create: (spec) => {
      const former = functions.get(spec.name);
      if (former) void end(former, (slot) => !slot.isBusy);
      const created = idle(spec);
      functions.set(spec.name, created);
      ever.add(created);
      return created;
    },
    remove: async (name) => {
      const former = functions.get(name);
      functions.delete(name);
      if (former) await end(former, () => true);
    },
    reserved: (except) =>
      [...functions.values()]
        .filter(({ spec }) => spec.name !== except)
        .reduce((sum, { spec }) => sum + (spec.reservedConcurrency ?? 0), 0),
    kill: async (name) => await end(find(name), (slot) => slot.isBusy),
    chill: async (name) => void (await end(find(name), (slot) => !slot.isBusy)),
    stop: async () => {
      await Promise.all([...ever].map(async (each) => await end(each, () => true)));
    },
  };
};

const idle = (spec: FunctionSpec): Running => {
  const slots = new Set<Slot>();
  return {
    spec,
    accessKeyId: `ASIA${spec.name.replaceAll(/\W/g, '').toUpperCase()}`,
    modifiedAtMs: Date.now(),
    slots,
    busy: () => [...slots].filter((slot) => slot.isBusy).length,
    peakMb: () => Math.max(0, ...[...slots].map(({ environment }) => environment.peakMb())),
    invocations: [],
    output: '',
  };
};

/** @returns how many environments were killed */
const end = async (target: Running, isMeant: (slot: Slot) => boolean): Promise<number> => {
  const meant = [...target.slots].filter(isMeant);
  for (const slot of meant) target.slots.delete(slot);
  await Promise.all(meant.map(async (slot) => await slot.environment.kill()));
  return meant.length;
};

type Answered = InvokeOutcome & { readonly requestId: string };

const run = async (
  target: Running,
  slot: Slot,
  { event, arn }: { readonly event: string; readonly arn: string },
  log: (target: Running, text: string) => void,
): Promise<Answered> => {
  const requestId = randomUUID();
  const { timeoutS } = target.spec;
  const ready = await slot.environment.ready;
  if ('error' in ready) return { requestId, kind: 'died', error: ready.error };
  log(target, `START RequestId: ${requestId} Version: $LATEST\n`);
  const deadlineMs = Date.now() + timeoutS * 1000;
  const about = { requestId, arn, deadlineMs, timeoutS };
  return { requestId, ...(await slot.environment.invoke(event, about)) };
};

const outcomeOf = (answer: InvokeOutcome): Pick<InvokeResult, 'payload' | 'functionError'> =>
  answer.kind === 'result'
    ? { payload: answer.payload, functionError: null }
    : { payload: JSON.stringify(answer.error), functionError: 'Unhandled' };

/** Lambda's reserved variables, the function's own, and the endpoints that point to the lab instead of AWS. */
const variablesOf = ({ spec, accessKeyId }: Running, endpoints: Endpoints): Record<string, string> => ({
  ...spec.variables,
  AWS_REGION: PLAN.region,
  AWS_DEFAULT_REGION: PLAN.region,
  AWS_ENDPOINT_URL: endpoints.all,
  ...(spec.isInVpc ? { AWS_ENDPOINT_URL_DYNAMODB: endpoints.dynamodb, AWS_ENDPOINT_URL_S3: endpoints.s3 } : {}),
  AWS_ACCESS_KEY_ID: accessKeyId,
  AWS_SECRET_ACCESS_KEY: 'lab',
  AWS_SESSION_TOKEN: 'lab',
  AWS_EXECUTION_ENV: 'AWS_Lambda_nodejs24.x',
  AWS_LAMBDA_FUNCTION_NAME: spec.name,
  AWS_LAMBDA_FUNCTION_VERSION: '$LATEST',
  AWS_LAMBDA_FUNCTION_MEMORY_SIZE: String(spec.memoryMb),
  AWS_LAMBDA_INITIALIZATION_TYPE: 'on-demand',
  AWS_LAMBDA_LOG_GROUP_NAME: `/aws/lambda/${spec.name}`,
  AWS_LAMBDA_LOG_STREAM_NAME: `lab/[$LATEST]${randomUUID()}`,
  LAMBDA_TASK_ROOT: spec.codeDirectory,
  _HANDLER: spec.handler,
  LANG: 'en_US.UTF-8',
  TZ: ':UTC',
  // The last two folders contain `ip`, which is needed to enter the namespace.
  PATH: '/usr/local/bin:/usr/bin:/bin:/usr/sbin:/sbin',
});
