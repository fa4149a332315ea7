/** Reads the parts that deliver notifications. Each function throws CallFailed. */
import { ListExecutionsCommand, SFNClient } from '@aws-sdk/client-sfn';
import { paginateListSubscriptionsByTopic, SNSClient } from '@aws-sdk/client-sns';
import { GetQueueAttributesCommand, SQSClient } from '@aws-sdk/client-sqs';
import { call, pagesOf } from '../../aws/sdk/call.ts';
import type { FleetParts } from '../../aws/sdk/clients.ts';
import { RETRIED_ATTEMPTS } from '../../aws/sdk/connections.ts';

type ChannelClients = FleetParts['clients'];

/**
 * The subscribers of the SNS topic. An email subscriber is listed by address. Any other is listed only by protocol,
 * because its URL may contain a secret.
 */
export interface Subscribers {
  readonly confirmed: readonly string[];
  readonly pending: readonly string[];
}

export const readSubscribers = async (
  { options }: ChannelClients,
  TopicArn: string,
  abortSignal: AbortSignal,
): Promise<Subscribers> => {
  const client = new SNSClient(options(RETRIED_ATTEMPTS));
  const pages = await pagesOf(
    'sns:ListSubscriptionsByTopic',
    paginateListSubscriptionsByTopic({ client }, { TopicArn }, { abortSignal }),
  );
  const all = pages.flatMap(({ Subscriptions = [] }) => Subscriptions);
  const having = (isMeant: (arn: string) => boolean): readonly string[] =>
    all
      .filter(({ SubscriptionArn = '' }) => isMeant(SubscriptionArn))
      .map(({ Protocol = '', Endpoint = '' }) => (Protocol === 'email' ? Endpoint : Protocol));
  // For a subscription that is not active, SNS returns `PendingConfirmation` or `Deleted` in place of the ARN.
  return {
    confirmed: having((arn) => arn.startsWith('arn:')),
    pending: having((arn) => arn === 'PendingConfirmation'),
  };
};

export interface LastMail {
  readonly arn: string;
  readonly status: string;
  readonly atMs: number;
}

/**
 * Returns the newest finished execution of the state machine that sends email notifications, or `null` if there is
 * none.
 */
export const readLastMail = async (
  { options }: ChannelClients,
  stateMachineArn: string,
  abortSignal: AbortSignal,
): Promise<LastMail | null> => {
  const client = new SFNClient(options(RETRIED_ATTEMPTS));
  const command = new ListExecutionsCommand({ stateMachineArn, maxResults: 20 });
  const response = await call('states:ListExecutions', client.send(command, { abortSignal }));
  const last = response.executions?.find(({ status }) => status !== 'RUNNING');
  if (last === undefined) return null;
  const { executionArn = '', status = '', startDate } = last;
  return { arn: executionArn, status, atMs: startDate?.getTime() ?? 0 };
};

export const countDeadLetters = async (
  { options }: ChannelClients,
  QueueUrl: string,
  abortSignal: AbortSignal,
): Promise<number> => {
  // The endpoint comes from the environment, as for every other client, and not from the queue's URL.
  const client = new SQSClient({ ...options(RETRIED_ATTEMPTS), useQueueUrlAsEndpoint: false });
  const name = 'ApproximateNumberOfMessages';
  const command = new GetQueueAttributesCommand({ QueueUrl, AttributeNames: [name] });
  const response = await call('sqs:GetQueueAttributes', client.send(command, { abortSignal }));
  return Number(response.Attributes?.[name] ?? 0);
};
