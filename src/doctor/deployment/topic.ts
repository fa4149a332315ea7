/**
 * Follows an alarm and a mail through the SNS topic. An alarm publishes there itself, and only when Quorate is down, so
 * a mail that was delivered does not prove its way.
 */
import { shell } from '../../core/shell.ts';
import { listed } from '../audit/part.ts';
import { readConfirmedSubscriptions, readTopic, type Topic } from '../aws/channels.ts';
import { type Key, readKey } from '../aws/keys.ts';
import { simulate } from '../aws/simulation.ts';
import type { Doctor } from '../context.ts';
import { aws } from '../fixes.ts';
import { type Check, failed, orPassed, outOfReach } from '../report.ts';
import { type Access, policyAllows } from './resource-policy.ts';

type Deployment = Pick<Doctor, 'own' | 'fleet' | 'clients'>;

const IN_TEMPLATE = "in the stack's template; a deploy does not undo a change that was made by hand";

/** @throws CallFailed */
export const checkTopic = async (doctor: Deployment, signal: AbortSignal): Promise<readonly Check[]> => {
  const { clients, own } = doctor;
  const topic = await readTopic(clients, own.topic, signal);
  if (topic === null)
    return [failed('topic', `topic ${own.topic} does not exist`, `create it as PeopleTopic ${IN_TEMPLATE}`)];
  const problems = [
    ...policyProblems(doctor, topic),
    ...(await keyProblems(doctor, topic, signal)),
    ...(await filterProblems(doctor, signal)),
  ];
  return orPassed(problems, 'topic', 'alarms may publish to the topic');
};

/** The alarm `silent`, which every fleet has, stands for all: they differ only in the end of their name. */
const alarmAccess = ({ own, fleet }: Deployment, action: string): Access => ({
  principals: ['cloudwatch.amazonaws.com'],
  action,
  context: {
    'aws:principalisawsservice': 'true',
    'aws:sourceaccount': own.account,
    'aws:sourceowner': own.account,
    'aws:sourcearn': `${own.topic.replace(/:sns:.*/, '')}:cloudwatch:${own.region}:${own.account}:alarm:quorate-${own.stage}-${fleet.name}-silent`,
  },
});

const policyProblems = (doctor: Deployment, { policy }: Topic): readonly Check[] =>
  policyAllows(policy, alarmAccess(doctor, 'sns:Publish'))
    ? []
    : [
        failed(
          'topic-policy',
          "the topic's policy does not let CloudWatch publish, so no alarm reaches its subscribers",
          `set it back to PeopleTopicPolicy ${IN_TEMPLATE}`,
        ),
      ];

const KEY_ACTIONS: readonly string[] = ['kms:GenerateDataKey', 'kms:Decrypt'];

/** @throws CallFailed */
const keyProblems = async (doctor: Deployment, { key: id }: Topic, signal: AbortSignal): Promise<readonly Check[]> => {
  if (id === null) return [];
  const key = await readKey(doctor.clients, id, signal);
  const subject = `the topic is encrypted with ${id}`;
  if (key.kind === 'unreadable') return [outOfReach('topic-key', `${subject}, which does not let doctor read it`)];
  const obstacle = await obstacleOf(doctor, key, signal);
  if (obstacle === null) return [];
  const command = shell`sns set-topic-attributes --topic-arn ${doctor.own.topic} --attribute-name KmsMasterKeyId --attribute-value ''`;
  const fix = `remove the encryption, or use a customer managed key whose policy allows kms:Decrypt and kms:GenerateDataKey* to cloudwatch.amazonaws.com and ${doctor.own.mailRole}`;
  return [failed('topic-key', `${subject}, ${obstacle}`, { fix, commands: [aws(doctor, command)] })];
};

/** @throws CallFailed */
const obstacleOf = async (doctor: Deployment, key: Key, signal: AbortSignal): Promise<string | null> => {
  const { clients, own, fleet } = doctor;
  if (key.kind === 'unusable') return `which is ${key.state}, so nothing reaches its subscribers`;
  if (key.kind !== 'enabled' || !KEY_ACTIONS.every((action) => policyAllows(key.policy, alarmAccess(doctor, action))))
    return 'which CloudWatch may not use, so no alarm reaches its subscribers';
  const isNamed = KEY_ACTIONS.every((action) =>
    policyAllows(key.policy, { principals: [own.mailRole], action, context: {} }),
  );
  if (isNamed || key.grantees.includes(own.mailRole)) return null;
  const simulation = { fleet: fleet.name, region: own.region, roles: [own.mailRole] };
  const denials = await simulate(clients, simulation, [{ actions: KEY_ACTIONS, resources: [key.arn] }], signal);
  return denials.length === 0 ? null : "which the stack's MailRole may not use, so no mail reaches its subscribers";
};

/**
 * An alarm has no message attributes, and a mail is not JSON, so a filter policy drops either all alarms or all
 * mails. Other protocols than email may be filtered on purpose.
 * @throws CallFailed
 */
const filterProblems = async (doctor: Deployment, signal: AbortSignal): Promise<readonly Check[]> => {
  const all = await readConfirmedSubscriptions(doctor.clients, doctor.own.topic, signal);
  const hasUnfiltered = all.some(({ isFiltered }) => !isFiltered);
  const deaf = all.filter(({ isFiltered, isEmail }) => isFiltered && (isEmail || !hasUnfiltered));
  if (deaf.length === 0) return [];
  const commands = deaf.map(({ arn }) =>
    aws(
      doctor,
      shell`sns set-subscription-attributes --subscription-arn ${arn} --attribute-name FilterPolicy --attribute-value '{}'`,
    ),
  );
  const detail = `${listed(deaf.map(({ name }) => name))}: the subscription's filter policy drops notifications`;
  return [failed('subscription-filter', detail, { fix: 'remove the filter policy', commands })];
};
