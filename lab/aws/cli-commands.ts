/**
 * Executes the AWS CLI commands that the docs and `quorate audit` print, without the AWS CLI. Bash splits the line as
 * it would for an operator, and the SDK sends the request that the options describe.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import * as autoScaling from '@aws-sdk/client-auto-scaling';
import * as cloudWatch from '@aws-sdk/client-cloudwatch';
import * as dynamodb from '@aws-sdk/client-dynamodb';
import { type DynamoDBClient, GetItemCommand, UpdateItemCommand } from '@aws-sdk/client-dynamodb';
import * as ec2 from '@aws-sdk/client-ec2';
import * as balancing from '@aws-sdk/client-elastic-load-balancing-v2';
import * as events from '@aws-sdk/client-eventbridge';
import * as lambda from '@aws-sdk/client-lambda';
import * as scheduler from '@aws-sdk/client-scheduler';
import * as sns from '@aws-sdk/client-sns';
import * as sqs from '@aws-sdk/client-sqs';
import { mustRun } from '../namespaces/command.ts';
import type { Clients } from './gateway/clients.ts';

const CHECKOUT = join(import.meta.dirname, '../..');
const BLOCK = /^```\w*\n([\s\S]*?)^```$/gm;

/**
 * Returns a command that a documentation page prints.
 * @param words text that the command's code block contains.
 * @throws Error unless the page has exactly one such command.
 */
export const printedCommand = (page: string, words: string): string => {
  const blocks = [...readFileSync(join(CHECKOUT, page), 'utf8').matchAll(BLOCK)];
  const found = blocks.map(([, text = '']) => text).filter((text) => text.includes(words));
  const [command, ...others] = found;
  if (command === undefined || others.length > 0) {
    throw new Error(`${page} has ${found.length} commands with ${words}, not one`);
  }
  return command;
};

/**
 * Executes an `aws dynamodb update-item` command. A `get-item` command nested inside it always returns the current
 * `pause` attribute of the item being updated.
 * @throws Error for another command, or an unsupported option.
 */
export const updateItemByHand = async (command: string, client: DynamoDBClient): Promise<void> => {
  const { TableName, Key } = await updateIn(command, null);
  const { Item: item } = await client.send(new GetItemCommand({ TableName, Key }));
  await client.send(new UpdateItemCommand(await updateIn(command, item?.['pause']?.S ?? null)));
};

const AWS = `aws() {
  case $2 in get-item) printf '%s\\n' "$PAUSE" ;; *) printf '%s\\0' "$@" ;; esac
}`;

const updateIn = async (command: string, pause: string | null) => {
  const environment = { PATH: process.env['PATH'] ?? '', PAUSE: JSON.stringify(pause) };
  const told = await mustRun('bash', ['-c', `${AWS}\n${command}`], { environment });
  const [service, action, ...options] = told.split('\0').slice(0, -1);
  if (service !== 'dynamodb' || action !== 'update-item') {
    throw new Error(`not aws dynamodb update-item: ${command}`);
  }
  const given = new Map<string, string>();
  for (let at = 0; at < options.length; at += 2) given.set(options[at] ?? '', options[at + 1] ?? '');
  const take = (name: string): string => {
    const value = given.get(name) ?? '';
    given.delete(name);
    return value;
  };
  const input = {
    TableName: take('--table-name'),
    Key: JSON.parse(take('--key')),
    ConditionExpression: take('--condition-expression'),
    UpdateExpression: take('--update-expression'),
    ExpressionAttributeValues: JSON.parse(take('--expression-attribute-values')),
  };
  if (given.size > 0) throw new Error(`unknown here: ${[...given.keys()].join(', ')}`);
  return input;
};

/** For each service name in the AWS CLI, the SDK's command classes and the name of the lab's client. */
const SERVICES: Readonly<Record<string, readonly [commands: object, client: string]>> = {
  autoscaling: [autoScaling, 'autoScaling'],
  cloudwatch: [cloudWatch, 'cloudWatch'],
  dynamodb: [dynamodb, 'dynamodb'],
  lambda: [lambda, 'lambda'],
  scheduler: [scheduler, 'scheduler'],
  ec2: [ec2, 'ec2'],
  elbv2: [balancing, 'elb'],
  events: [events, 'events'],
  sns: [sns, 'sns'],
  sqs: [sqs, 'sqs'],
};

interface Sender {
  readonly send: (command: never) => Promise<unknown>;
}

/** Executes an `aws` command that the audit or doctor prints. @throws Error for another service, region or action. */
export const executeAwsCommand = async (
  command: string,
  clients: Pick<Clients, 'elb'> & Readonly<Record<string, Sender>>,
): Promise<void> => {
  const script = `aws() { printf '%s\\0' "$@"; }\n${command}`;
  const environment = { PATH: process.env['PATH'] ?? '' };
  const told = await mustRun('bash', ['-c', script], { environment });
  const [service = '', action = '', ...words] = told.split('\0').slice(0, -1);
  const { Region, ...input } = inputOf(words);
  if (Region !== (await clients.elb.config.region())) throw new Error(`another region: ${command}`);
  const [commands, name = ''] = SERVICES[service] ?? [];
  const client = clients[name];
  if (commands === undefined || client === undefined) throw new Error(`unknown here: ${command}`);
  await client.send(new (commandOf(commands, action))(asInApi(input)));
};

/** Options that take a list of plain strings. */
const LISTS = [
  'Resources',
  'ResourceArns',
  'ScalingProcesses',
  'MessageAttributeNames',
  'AlarmNames',
  'InstanceIds',
  'TargetGroupArns',
];

const inputOf = (words: readonly string[]): Readonly<Record<string, unknown>> => {
  const input: Record<string, unknown> = {};
  let option = '';
  for (const word of words) {
    if (word.startsWith('--no-')) input[pascal(word.slice('--no-'.length))] = { Value: false };
    else if (word.startsWith('--')) option = pascal(word.slice(2));
    else if (LISTS.includes(option)) input[option] = [input[option] ?? [], word].flat();
    else input[option] = argumentOf(word, input[option]);
  }
  return input;
};

/** Translates the options that the AWS CLI names differently from the API. */
const asInApi = (input: Readonly<Record<string, unknown>>): object => {
  const { SourceGroup, Port, Protocol, NotificationEndpoint, Cidr, TargetGroupArns, ...others } = input;
  if (TargetGroupArns !== undefined) return { ...others, TargetGroupARNs: TargetGroupArns };
  // SNS takes every attribute as text.
  if (typeof others['AttributeValue'] === 'object')
    return { ...others, AttributeValue: JSON.stringify(others['AttributeValue']) };
  if (NotificationEndpoint !== undefined) return { ...others, Protocol, Endpoint: NotificationEndpoint };
  if (SourceGroup === undefined && Cidr === undefined) return input;
  const [FromPort, ToPort = FromPort] = String(Port).split('-').map(Number);
  const ports = { IpProtocol: Protocol, FromPort, ToPort };
  const peer = Cidr === undefined ? { UserIdGroupPairs: [{ GroupId: SourceGroup }] } : { IpRanges: [{ CidrIp: Cidr }] };
  return { ...others, IpPermissions: [{ ...ports, ...peer }] };
};

const pascal = (words: string): string => words.replaceAll(/(?:^|-)(\w)/g, (_, first: string) => first.toUpperCase());

const commandOf = (sdk: object, action: string): (new (input: object) => never) =>
  Object.entries(sdk).find(([name]) => name === `${pascal(action)}Command`)?.[1];

/**
 * Parses a CLI argument as JSON, a number or a string. Shorthand such as `Key=a,Value=b` is parsed as an object and
 * appended to the list in `before`.
 */
const argumentOf = (word: string, before: unknown): unknown => {
  if (/^[[{]/.test(word)) return JSON.parse(word);
  if (!/^\w+=/.test(word)) return /^\d+$/.test(word) ? Number(word) : word;
  const pairs = word.split(',').map((pair) => pair.split('='));
  return [...(Array.isArray(before) ? before : []), Object.fromEntries(pairs)];
};
