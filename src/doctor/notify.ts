/** Notify: somebody receives the notifications, and the last one was delivered. */
import {
  countDeadLetters,
  isRuleEnabled,
  type LastMail,
  readLastMail,
  readSubscribers,
  type Subscribers,
} from '../adapters/aws/doctor/channels.ts';
import { readingOf } from '../adapters/aws/sdk/call.ts';
import { byHand } from '../adapters/aws/sdk/failure.ts';
import { listed } from '../audit/part.ts';
import type { Reading } from '../core/observed/reading.ts';
import { attemptAll, count, type Doctor } from './examination.ts';
import { aws, quorate } from './fixes.ts';
import { type Check, failed, notChecked, passed } from './report.ts';

type Deployment = Pick<Doctor, 'own' | 'fleet'>;

export const checkNotify = async (
  doctor: Doctor,
  signal: AbortSignal,
): Promise<readonly Check[]> => {
  const { clients, own } = doctor;
  const [subscribers, mail, others] = await Promise.all([
    readingOf(readSubscribers(clients, own.topic, signal)),
    readingOf(readLastMail(clients, own.mail, signal)),
    attemptAll({ rule: checkRule(doctor, signal), undelivered: checkQueue(doctor, signal) }),
  ]);
  return [
    subscribers.ok
      ? checkReceivers(doctor, subscribers.value, mail)
      : notChecked('subscribers', byHand(subscribers.error)),
    mail.ok ? checkDelivery(doctor, mail.value) : notChecked('delivery', byHand(mail.error)),
    ...others,
  ];
};

/** Slack and PagerDuty confirm nothing in advance, so they count only once a notification was sent. */
export const checkReceivers = (
  deployment: Deployment,
  { confirmed, pending }: Subscribers,
  mail: Reading<LastMail | null>,
): Check => {
  const { channels, topic } = deployment.own;
  const id = 'subscribers';
  if (confirmed > 0)
    return passed(id, [count(confirmed, 'confirmed subscriber'), ...channels].join(', '));
  if (channels.length > 0) {
    const names = channels.join(' and ');
    return mail.ok && mail.value !== null
      ? passed(id, names)
      : notChecked(id, `nothing was sent to ${names} yet: ${quorate(deployment, 'notify --test')}`);
  }
  if (pending.length > 0) {
    const fix = 'open the link in the mail "AWS Notification - Subscription Confirmation"';
    return failed(id, `no subscription is confirmed; pending: ${listed(pending)}`, fix);
  }
  const subscribe = `sns subscribe --topic-arn ${topic} --protocol email --notification-endpoint YOU@example.com`;
  return failed(id, 'nobody is subscribed, and neither Slack nor PagerDuty is configured', {
    fix: 'subscribe an address, and confirm the mail that it gets',
    commands: [aws(deployment, subscribe)],
  });
};

export const checkDelivery = (deployment: Deployment, mail: LastMail | null): Check => {
  if (mail === null) return passed('delivery', 'nothing was sent yet');
  const date = new Date(mail.atMs).toISOString().slice(0, 10);
  if (mail.status === 'SUCCEEDED') return passed('delivery', `last notification published ${date}`);
  return failed('delivery', `the last notification (${date}) was not published: ${mail.status}`, {
    fix: "remove the cause that the execution names, usually the topic's policy or KMS key, then send a test",
    commands: [
      aws(deployment, `stepfunctions describe-execution --execution-arn ${mail.arn}`),
      quorate(deployment, 'notify --test'),
    ],
  });
};

const checkRule = async (doctor: Doctor, signal: AbortSignal): Promise<readonly Check[]> => {
  const { clients, own, settings } = doctor;
  const rule = { Name: own.mailRule, EventBusName: settings.eventBus };
  if (await isRuleEnabled(clients, rule, signal)) return [];
  const enable = `events enable-rule --name ${rule.Name} --event-bus-name ${rule.EventBusName}`;
  const fix = { fix: 'enable it', commands: [aws(doctor, enable)] };
  return [failed('rule', `the EventBridge rule ${rule.Name} is disabled, so no mail is sent`, fix)];
};

/** What Slack, PagerDuty or a webhook did not accept ends in the dead-letter queue. */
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
          `sqs receive-message --queue-url ${deadLetters} --message-attribute-names All --visibility-timeout 0`,
        ),
        aws(doctor, `sqs purge-queue --queue-url ${deadLetters}`),
      ],
    }),
  ];
};
