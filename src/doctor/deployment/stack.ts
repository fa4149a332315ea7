/**
 * Checks that the stack is still as it was deployed. Each resource in the template is compared with its current state
 * in AWS, and a difference is reported under the capability that needs the resource.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { readingOf, slicesOf } from '../../aws/sdk/call.ts';
import { field } from '../../config/field.ts';
import { shell } from '../../core/shell.ts';
import { type LiveProperty, RESOURCE_KINDS, readLive } from '../aws/resource-kinds.ts';
import { readStack, type StackResource } from '../aws/stack.ts';
import { attempt, count, type Doctor, unread } from '../context.ts';
import { aws } from '../fixes.ts';
import { CAPABILITIES, type CapabilityName, type Check, failed, orPassed } from '../report.ts';

export interface StackCheck extends Check {
  readonly capability: CapabilityName;
}

/** How many resources of one type are read in parallel, also where AWS publishes no rate. */
const AT_ONCE = 4;

/** Reads resources of one type. The pause follows the last response, so the rate holds however late a request arrives. */
const readPaced = async (
  resources: readonly StackResource[],
  perSecond: number,
  read: (resource: StackResource) => Promise<unknown>,
): Promise<void> => {
  for (const [index, batch] of slicesOf(resources, perSecond).entries()) {
    if (index > 0) await sleep(1_000);
    for (const slice of slicesOf(batch, AT_ONCE)) await Promise.all(slice.map(read));
  }
};

/**
 * The notification channels. The logical IDs of a channel's EventBridge rules and connection begin with the channel's
 * name (infra/stack/webhooks.cjs).
 */
const CHANNELS: readonly string[] = ['Slack', 'PagerDuty', 'AlertWebhook', 'Webhook'];

/**
 * Assigns each stack resource to the capability that needs it. The patterns are matched against the resource's type and
 * logical ID, and the first match wins. A resource without a match belongs to `detect`.
 */
const NEEDED_BY: readonly (readonly [resource: RegExp, capability: CapabilityName])[] = [
  [/::Alarm |::Connection | (People|Events|MailFailed)Rule$/, 'notify'],
  [new RegExp(` (${CHANNELS.join('|')})`), 'notify'],
  [/CourierLambdaFunction$/, 'sessions'],
  [/::Document |(Command|Pause)LambdaFunction$/, 'evict'],
];

const neededBy = ({ type, id }: StackResource): CapabilityName =>
  NEEDED_BY.find(([pattern]) => pattern.test(`${type} ${id}`))?.[1] ?? 'detect';

const channelOf = ({ id }: StackResource): string | undefined => CHANNELS.find((name) => id.startsWith(name));

export const checkStack = async (doctor: Doctor, signal: AbortSignal): Promise<readonly StackCheck[]> => {
  const { clients, own, fleet } = doctor;
  const all = await readingOf(readStack(clients, own.stack, signal));
  if (!all.ok) {
    const check = unread('stack', all.error);
    return (['detect', 'evict', 'notify'] as const).map((capability) => ({ ...check, capability }));
  }
  const resources = all.value.filter(
    (each) => each.type in RESOURCE_KINDS && (each.fleet ?? fleet.name) === fleet.name,
  );
  const problems = new Map<StackResource, readonly Check[]>();
  const checked = [...Map.groupBy(resources, ({ type }) => type)].map(
    async ([type, ofType]) =>
      await readPaced(ofType, RESOURCE_KINDS[type]?.perSecond ?? ofType.length, async (each) =>
        problems.set(each, await attempt(`stack:${each.id}`, compare(doctor, each, signal))),
      ),
  );
  await Promise.all(checked);
  return CAPABILITIES.flatMap((capability) => {
    const needed = resources.filter((each) => neededBy(each) === capability);
    return [...Map.groupBy(needed, channelOf)].flatMap(([channel, group]) => {
      const found = group.flatMap((each) => problems.get(each) ?? []);
      const checks =
        channel === undefined
          ? orPassed(found, 'stack', `${count(group.length, 'resource')} as deployed`)
          : orPassed(found, `channel:${channel}`, `${channel} enabled and authorized`);
      return checks.map((check) => ({ ...check, capability }));
    });
  });
};

/**
 * Deploying again does not repair a manual change, because CloudFormation updates only what differs between the old and
 * the new template.
 */
const NO_DEPLOY = 'a deploy does not undo a change that was made by hand';

/** @throws CallFailed */
const compare = async (
  doctor: Doctor,
  resource: StackResource,
  abortSignal: AbortSignal,
): Promise<readonly Check[]> => {
  const id = `stack:${resource.id}`;
  const channel = channelOf(resource);
  const what = `${channel === undefined ? '' : `${channel}: `}${RESOURCE_KINDS[resource.type]?.noun} ${resource.name}`;
  const live = await readLive(resource, { clients: doctor.clients, abortSignal });
  if (live === null) {
    const fix = `create it as ${resource.id} in the stack's template, because ${NO_DEPLOY}; or run npx --no-install quorate remove --state, which deletes the history, and deploy again`;
    return [failed(id, `${what} does not exist`, fix)];
  }
  const changed = live.filter(({ deployed, now, isSelector }) => !matchesDeployed(deployed, now, isSelector));
  if (changed.length === 0) return [];
  const commands = changed.flatMap(({ restore }) => (restore === undefined ? [] : [aws(doctor, shell`${restore}`)]));
  const fix =
    resource.type === 'AWS::Events::Connection'
      ? 'put a valid key into its secret, and authorize the connection again in the EventBridge console'
      : `set it back${commands.length < changed.length ? ` to ${resource.id} in the stack's template` : ''}: ${NO_DEPLOY}`;
  const detail = `${what}: ${changed.map(describeChange).join('; ')}`;
  return [failed(id, detail, { fix, commands: [...new Set(commands)] })];
};

/**
 * Whether a property's current value still contains everything that was deployed. Additions, such as another rule
 * target or environment variable, are accepted unless `isExact` is set. A deployed value that could not be resolved
 * (`undefined`) matches anything.
 */
const matchesDeployed = (deployed: unknown, now: unknown, isExact = false): boolean => {
  if (deployed === undefined) return true;
  if (deployed instanceof RegExp) return deployed.test(textOf(now));
  if (typeof deployed !== 'object' || deployed === null) return textOf(deployed) === textOf(now);
  if (isExact && Object.keys(now ?? {}).length > Object.keys(deployed).length) return false;
  return Array.isArray(deployed)
    ? deployed.every((each) => [now].flat().some((other) => matchesDeployed(each, other, isExact)))
    : Object.entries(deployed).every(([key, inner]) => matchesDeployed(inner, field(now, key), isExact));
};

/**
 * Converts a value to text for comparison, because a template may give a number as a string, and AWS may omit an empty
 * value.
 */
const textOf = (value: unknown): string =>
  typeof value === 'string' ? value : (JSON.stringify(value ?? undefined) ?? '');

/**
 * A deployed value with more characters than this is not shown. The one-line message then says only that the property
 * changed.
 */
const SHOWN_MAX = 40;

const describeChange = ({ name, deployed, now }: LiveProperty): string =>
  typeof deployed === 'object' || textOf(deployed).length > SHOWN_MAX
    ? `${name} changed`
    : `${name} is ${textOf(now) || 'not set'}, deployed as ${textOf(deployed)}`;
