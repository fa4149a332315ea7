/**
 * CloudFormation's calls, as osls, the AWS CLI and Terraform make them.
 *
 * To deploy into it, set `AWS_ENDPOINT_URL` to the `endpoint` of `startBench()` (see lab/test/emulator/cloudformation.test.ts), or run `npm run lab -- cloud`.
 */
import { GetObjectCommand } from '@aws-sdk/client-s3';
import { AwsError } from '../gateway/aws-error.ts';
import type { Clients } from '../gateway/clients.ts';
import type { Handler, Handlers } from '../gateway/dispatch.ts';
import { page } from '../gateway/page.ts';
import { flag, optionalText, type Parameters, records, text, texts } from '../gateway/parameters.ts';
import { type Call, type Reply, reply } from '../gateway/wire.ts';
import { members } from '../gateway/xml.ts';
import { parseTemplate, type Stack } from './stack.ts';
import { changeSetOf, type Proposal, type StackRequest, type Stacks } from './stacks.ts';
import { changeOf, describeStack, eventOf, problemsOf, resourceDetail, resourceOf, summaryOf } from './views.ts';

/** AWS's limit for a template in the request itself. */
const BODY_BYTES_MAX = 51_200;
const PAGE = { sizeDefault: 100, sizeMax: 100 };

type ActionHandler = (parameters: Parameters) => object | Promise<object>;

export const formationHandlers = (stacks: Stacks, moto: Clients): Handlers => {
  const stackOf = (parameters: Parameters) => stacks.find(text(parameters, 'StackName'));
  const answers: Readonly<Record<string, ActionHandler>> = {
    ...changeSetAnswers(stacks, moto),
    CreateStack: async (parameters) => ({ StackId: stacks.start(await requestOf(moto, parameters, true)).arn }),
    UpdateStack: async (parameters) => ({ StackId: stacks.start(await requestOf(moto, parameters, false)).arn }),
    DescribeStacks: (parameters) => {
      const name = optionalText(parameters, 'StackName');
      const isThere = ({ status }: Stack): boolean => status !== 'DELETE_COMPLETE';
      const found = name === undefined ? stacks.all().filter(isThere) : [stacks.find(name)];
      return { Stacks: members(found.map(describeStack)) };
    },
    DescribeStackEvents: (parameters) => {
      const stack = stackOf(parameters);
      const { items, next } = page(stack.events.toReversed(), parameters, PAGE);
      return { StackEvents: members(items.map((event) => eventOf(stack, event))), NextToken: next };
    },
    DescribeStackResource: (parameters) => {
      const stack = stackOf(parameters);
      const id = text(parameters, 'LogicalResourceId');
      const found = stack.resources.get(id);
      if (found) return { StackResourceDetail: resourceDetail(stack, found) };
      const words = `Resource ${id} does not exist for stack ${stack.name}`;
      throw new AwsError('ValidationError', words);
    },
    DescribeStackResources: (parameters) => {
      const stack = stackOf(parameters);
      const found = [...stack.resources.values()].map((each) => resourceOf(stack, each));
      return { StackResources: members(found) };
    },
    ListStackResources: (parameters) => {
      const all = [...stackOf(parameters).resources.values()];
      const { items, next } = page(all, parameters, PAGE);
      return { StackResourceSummaries: members(items.map(summaryOf)), NextToken: next };
    },
    GetTemplate: (parameters) => ({ TemplateBody: stackOf(parameters).version?.body ?? '{}' }),
    ValidateTemplate: async (parameters) => {
      const { Parameters: declared = {} } = parseTemplate(await bodyOf(moto, parameters));
      const ParameterKeys = Object.keys(declared).map((ParameterKey) => ({ ParameterKey }));
      return { Parameters: members(ParameterKeys) };
    },
    UpdateTerminationProtection: (parameters) => {
      const stack = stackOf(parameters);
      stack.isProtected = flag(parameters, 'EnableTerminationProtection', false);
      return { StackId: stack.arn };
    },
    DeleteStack: (parameters) => {
      const wanted = text(parameters, 'StackName');
      const isMeant = ({ name, arn, status }: Stack): boolean =>
        [name, arn].includes(wanted) && status !== 'DELETE_COMPLETE';
      const found = stacks.all().find(isMeant);
      // Deleting a stack that does not exist succeeds.
      if (found) stacks.remove(found);
      return {};
    },
  };
  const handler =
    (answer: ActionHandler): Handler =>
    async (call: Call): Promise<Reply> =>
      reply(call, await answer(call.parameters));
  return {
    cloudformation: {
      ...Object.fromEntries(Object.entries(answers).map(([name, each]) => [name, handler(each)])),
      '*': async (call) => {
        throw new AwsError('InvalidAction', `The lab does not know cloudformation:${call.action}`);
      },
    },
  };
};

const changeSetAnswers = (stacks: Stacks, moto: Clients): Readonly<Record<string, ActionHandler>> => ({
  CreateChangeSet: async (parameters) => {
    const proposal = await proposalOf(moto, parameters);
    const { stack, changeSet } = stacks.propose(proposal);
    return { Id: changeSet.arn, StackId: stack.arn };
  },
  DescribeChangeSet: (parameters) => {
    const stack = stacks.reviewed(text(parameters, 'StackName'));
    const changeSet = changeSetOf(stack, text(parameters, 'ChangeSetName'));
    const { name, arn, createdAtMs, status, reason, changes, isExecuted } = changeSet;
    const isAvailable = status === 'CREATE_COMPLETE';
    return {
      ChangeSetName: name,
      ChangeSetId: arn,
      StackId: stack.arn,
      StackName: stack.name,
      CreationTime: new Date(createdAtMs).toISOString(),
      ExecutionStatus: isExecuted ? 'EXECUTE_COMPLETE' : isAvailable ? 'AVAILABLE' : 'UNAVAILABLE',
      Status: status,
      StatusReason: reason ?? undefined,
      Changes: members(changes.map(changeOf)),
    };
  },
  /** Returns why a change set failed. As on AWS, the change set must be given by ARN, not by name. */
  DescribeEvents: (parameters) => {
    const wanted = text(parameters, 'ChangeSetName');
    for (const stack of stacks.all()) {
      const isNamed = stack.name === parameters['StackName'];
      const found = [...stack.changeSets.values()].find(
        ({ name, arn }) => arn === wanted || (isNamed && name === wanted),
      );
      if (found) return { OperationEvents: members(problemsOf(stack, found)) };
    }
    throw new AwsError('ChangeSetNotFound', `ChangeSet [${wanted}] does not exist`, 404);
  },
  DeleteChangeSet: (parameters) => {
    const { changeSets } = stacks.reviewed(text(parameters, 'StackName'));
    const wanted = text(parameters, 'ChangeSetName');
    for (const { name, arn } of changeSets.values()) {
      if ([name, arn].includes(wanted)) changeSets.delete(name);
    }
    return {};
  },
  ExecuteChangeSet: (parameters) => {
    const stack = stacks.reviewed(text(parameters, 'StackName'));
    checkRollback(parameters);
    stacks.execute(stack, text(parameters, 'ChangeSetName'));
    return {};
  },
});

const checkRollback = (parameters: Parameters): void => {
  const onFailure = optionalText(parameters, 'OnFailure') ?? 'ROLLBACK';
  if (onFailure === 'ROLLBACK' && !flag(parameters, 'DisableRollback', false)) return;
  throw new AwsError('ValidationError', 'The lab always rolls back.');
};

const proposalOf = async (moto: Clients, parameters: Parameters): Promise<Proposal> => {
  const type = optionalText(parameters, 'ChangeSetType') ?? 'UPDATE';
  if (type !== 'CREATE' && type !== 'UPDATE') {
    throw new AwsError('ValidationError', `The lab knows no change set of type ${type}.`);
  }
  return {
    ...(await requestOf(moto, parameters, type === 'CREATE')),
    changeSetName: text(parameters, 'ChangeSetName'),
    importsExisting: flag(parameters, 'ImportExistingResources', false),
  };
};

const requestOf = async (moto: Clients, parameters: Parameters, isNew: boolean): Promise<StackRequest> => {
  checkRollback(parameters);
  const body = await bodyOf(moto, parameters);
  checkCapabilities(body, texts(parameters, 'Capabilities'));
  const given = records(parameters, 'Parameters');
  return {
    name: text(parameters, 'StackName'),
    isNew,
    body,
    parameters: Object.fromEntries(
      given
        .filter((each) => !flag(each, 'UsePreviousValue', false))
        .map((each) => [text(each, 'ParameterKey'), optionalText(each, 'ParameterValue') ?? '']),
    ),
    kept: given.filter((each) => flag(each, 'UsePreviousValue', false)).map((each) => text(each, 'ParameterKey')),
    tags: records(parameters, 'Tags'),
  };
};

const NAMED_IAM = 'CAPABILITY_NAMED_IAM';
const OWN_NAME = /["\s](Role|User|Group|ManagedPolicy|InstanceProfile)Name[":]/;

const checkCapabilities = (body: string, given: readonly string[]): void => {
  const needed = OWN_NAME.test(body) ? NAMED_IAM : 'CAPABILITY_IAM';
  if (!body.includes('AWS::IAM::') || given.includes(needed) || given.includes(NAMED_IAM)) return;
  throw new AwsError('InsufficientCapabilitiesException', `Requires capabilities : [${needed}]`);
};

/** Reads the template from the request, or from the bucket in the host or path of `TemplateURL`. @throws AwsError */
const bodyOf = async ({ s3 }: Clients, parameters: Parameters): Promise<string> => {
  const body = optionalText(parameters, 'TemplateBody');
  if (body !== undefined) {
    if (Buffer.byteLength(body) <= BODY_BYTES_MAX) return body;
    const words = `1 validation error detected: Value at 'templateBody' failed to satisfy constraint: Member must have length less than or equal to ${BODY_BYTES_MAX}`;
    throw new AwsError('ValidationError', words);
  }
  const { hostname, pathname } = new URL(text(parameters, 'TemplateURL'));
  const inHost = /^(.+)\.s3\.([\w-]+\.)?amazonaws\.com$/.exec(hostname)?.slice(1, 2) ?? [];
  const [Bucket = '', ...rest] = [...inHost, ...decodeURIComponent(pathname).slice(1).split('/')];
  const found = await s3.send(new GetObjectCommand({ Bucket, Key: rest.join('/') })).catch(() => {
    throw new AwsError('ValidationError', 'S3 error: The specified key does not exist.');
  });
  return (await found.Body?.transformToString()) ?? '';
};
