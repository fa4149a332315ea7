/** Doctor's checks for the `notify` capability: somebody receives the notifications, and the last one was delivered. */

import { readingOf } from '../../aws/sdk/call.ts';
import type { Fallible } from '../../core/model/observed/fallible.ts';
import { shell } from '../../core/shell.ts';
import { listed } from '../audit/part.ts';
import { countDeadLetters, type LastMail, readLastMail, readSubscribers, type Subscribers } from '../aws/channels.ts';
import { attemptAll, count, type Doctor, unread } from '../context.ts';
import { checkMailPermissions } from '../deployment/permissions.ts';
import { checkTopic } from '../deployment/topic.ts';
import { aws, quorate } from '../fixes.ts';
import { type Check, failed, notChecked, passed } from '../report.ts';

type NotifyTarget = Pick<Doctor, 'own' | 'fleet' | 'deployment'>;

export const checkNotify = async (doctor: Doctor, signal: AbortSignal): Promise<readonly Check[]> => {
  const { clients, own } = doctor;
  const [subscribers, mail, others] = await Promise.all([
    readingOf(readSubscribers(clients, own.topic, signal)),
    readingOf(readLastMail(clients, own.mail, signal)),
    attemptAll({
      topic: checkTopic(doctor, signal),
      undelivered: checkQueue(doctor, signal),
      'mail-permissions': checkMailPermissions(doctor, signal),
    }),
  ]);
  return [
    subscribers.ok ? checkReceivers(doctor, subscribers.value, mail) : unread('subscribers', subscribers.error),
    mail.ok ? checkDelivery(doctor, mail.value) : unread('delivery', mail.error),
    ...others,
  ];
};

const CONFIRM = 'open the link in the mail "AWS Notification - Subscription Confirmation"';

/**
 * Checks that somebody receives notifications. Every configured email address needs a confirmed subscription, even if
 * Slack or PagerDuty works. stack.ts checks the channels other than email.
 */
export const checkReceivers = (
  deployment: NotifyTarget,
  { confirmed, pending }: Subscribers,
  mail: Fallible<LastMail | null>,
): Check => {
  const { topic } = deployment.own;
  const { email = [], slack, pagerduty, webhook } = deployment.deployment;
  const id = 'subscribers';
  const subscribe = (address: string): string =>
    aws(deployment, shell`sns subscribe --topic-arn ${topic} --protocol email --notification-endpoint ${address}`);
  const isAmong = (all: readonly string[], address: string): boolean =>
    all.some((each) => each.toLowerCase() === address.toLowerCase());
  const missing = email.filter((address) => !isAmong(confirmed, address));
  if (missing.length > 0) {
    const gone = missing.filter((address) => !isAmong(pending, address));
    return failed(id, `${listed(missing)} of deploy.email: no confirmed subscription`, {
      fix: gone.length === 0 ? CONFIRM : `subscribe again, and ${CONFIRM}`,
      commands: gone.map(subscribe),
    });
  }
  if (confirmed.length > 0) return passed(id, count(confirmed.length, 'confirmed subscriber'));
  const channels = [slack && 'Slack', pagerduty && 'PagerDuty', webhook && 'the webhook'].filter(Boolean).join(' and ');
  if (channels !== '') {
    return mail.ok && mail.value !== null
      ? passed(id, 'no mail subscriber')
      : notChecked(id, `nothing was sent to ${channels} yet: ${quorate(deployment, 'notify --test')}`);
  }
  if (pending.length > 0) return failed(id, `no subscription is confirmed; pending: ${listed(pending)}`, CONFIRM);
  return failed(id, 'nobody is subscribed, and no other channel is configured', {
    fix: 'subscribe an address, and confirm the mail that it gets',
    commands: [subscribe('YOU@example.com')],
  });
};

export const checkDelivery = (deployment: NotifyTarget, mail: LastMail | null): Check => {
  if (mail === null) return passed('delivery', 'nothing was sent yet');
  const date = new Date(mail.atMs).toISOString().slice(0, 10);
  if (mail.status === 'SUCCEEDED') return passed('delivery', `last mail published ${date}`);
  return failed('delivery', `the last notification (${date}) was not published: ${mail.status}`, {
    fix: "remove the cause that the execution names, usually the topic's policy or KMS key, then send a test",
    commands: [
      aws(deployment, shell`stepfunctions describe-execution --execution-arn ${mail.arn}`),
      quorate(deployment, 'notify --test'),
    ],
  });
};

/**
 * Checks that the dead-letter queue is empty. It receives the notifications that Slack, PagerDuty or a webhook did not
 * accept.
 */
const checkQueue = async (doctor: Doctor, signal: AbortSignal): Promise<readonly Check[]> => {
  const { deadLetters } = doctor.own;
  const letters = await countDeadLetters(doctor.clients, deadLetters, signal);
  if (letters === 0) return [];
  const detail = `the dead-letter queue holds ${count(letters, 'message')}: a delivery or an invocation failed`;
  return [
    failed('undelivered', detail, {
      fix: 'read the messages, remove their cause (docs/runbook.md, "undelivered"), and purge the queue',
      commands: [
        aws(
          doctor,
          shell`sqs receive-message --queue-url ${deadLetters} --message-attribute-names All --visibility-timeout 0`,
        ),
        aws(doctor, shell`sqs purge-queue --queue-url ${deadLetters}`),
      ],
    }),
  ];
};
