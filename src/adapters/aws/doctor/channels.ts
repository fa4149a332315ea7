/** Reads the parts that deliver notifications. Each function throws CallFailed. */
import { DescribeRuleCommand, type DescribeRuleRequest } from '@aws-sdk/client-eventbridge';
import { ListExecutionsCommand, SFNClient } from '@aws-sdk/client-sfn';
import { paginateListSubscriptionsByTopic, SNSClient } from '@aws-sdk/client-sns';
import { GetQueueAttributesCommand, SQSClient } from '@aws-sdk/client-sqs';
import { call, pagesOf } from '../sdk/call.ts';
import type { FleetParts } from '../sdk/clients.ts';
import { RETRIED_ATTEMPTS } from '../sdk/connections.ts';

type Clients = FleetParts['clients'];

export interface Subscribers {
  readonly confirmed: number;
  /** The email addresses, or the protocols of other endpoints, whose URLs may hold a secret. */
  readonly pending: readonly string[];
}

export const readSubscribers = async (
  { options }: Clients,
  TopicArn: string,
  abortSignal: AbortSignal,
): Promise<Subscribers> => {
  const client = new SNSClient(options(RETRIED_ATTEMPTS));
  const pages = await pagesOf(
    'sns:ListSubscriptionsByTopic',
    paginateListSubscriptionsByTopic({ client }, { TopicArn }, { abortSignal }),
  );
  const all = pages.flatMap(({ Subscriptions = [] }) => Subscriptions);
  // SNS puts `PendingConfirmation` or `Deleted` in place of the ARN.
  return {
    confirmed: all.filter(({ SubscriptionArn = '' }) => SubscriptionArn.startsWith('arn:')).length,
    pending: all
      .filter(({ SubscriptionArn }) => SubscriptionArn === 'PendingConfirmation')
      .map(({ Protocol = '', Endpoint = '' }) => (Protocol === 'email' ? Endpoint : Protocol)),
  };
};

export interface LastMail {
  readonly arn: string;
  readonly status: string;
  readonly atMs: number;
}

/** The newest execution of the mail state machine that has ended; `null`: there is none. */
export const readLastMail = async (
  { options }: Clients,
  stateMachineArn: string,
  abortSignal: AbortSignal,
): Promise<LastMail | null> => {
  const client = new SFNClient(options(RETRIED_ATTEMPTS));
  const command = new ListExecutionsCommand({ stateMachineArn, maxResults: 20 });
  const answer = await call('states:ListExecutions', client.send(command, { abortSignal }));
  const last = answer.executions?.find(({ status }) => status !== 'RUNNING');
  if (last === undefined) return null;
  const { executionArn = '', status = '', startDate } = last;
  return { arn: executionArn, status, atMs: startDate?.getTime() ?? 0 };
};

export const isRuleEnabled = async (
  { retried }: Clients,
  rule: DescribeRuleRequest,
  abortSignal: AbortSignal,
): Promise<boolean> => {
  const answer = retried.events.send(new DescribeRuleCommand(rule), { abortSignal });
  return (await call('events:DescribeRule', answer)).State !== 'DISABLED';
};

export const countDeadLetters = async (
  { options }: Clients,
  QueueUrl: string,
  abortSignal: AbortSignal,
): Promise<number> => {
  // The endpoint comes from the environment, as for every other client, and not from the queue's URL.
  const client = new SQSClient({ ...options(RETRIED_ATTEMPTS), useQueueUrlAsEndpoint: false });
  const name = 'ApproximateNumberOfMessages';
  const command = new GetQueueAttributesCommand({ QueueUrl, AttributeNames: [name] });
  const answer = await call('sqs:GetQueueAttributes', client.send(command, { abortSignal }));
  return Number(answer.Attributes?.[name] ?? 0);
};
