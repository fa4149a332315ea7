/** Finds which of the Auto Scaling groups with a fleet's tag receives traffic. */

import type { AutoScalingGroup } from '@aws-sdk/client-auto-scaling';
import { BY_TAG, type Fleet } from '../../config/fleet.ts';
import type { Followed } from '../../core/group-by-tag.ts';
import type { Fallible } from '../../core/model/observed/fallible.ts';
import type { TargetState } from '../../core/model/observed/inventory.ts';
import { recover } from '../sdk/call.ts';
import type { AwsClients } from '../sdk/clients.ts';
import { describeGroups, FLEET_TAG, targetGroupArnsOf, UnusableResponse } from './group.ts';
import { isGoneTargetGroup } from './target-groups.ts';
import { readTargetHealth } from './target-health.ts';

type Clients = Pick<AwsClients, 'retried'>;

/**
 * The target states in which an Auto Scaling group counts as receiving traffic. Unhealthy and starting targets are
 * included, because they do not mean that a deployment has replaced the group. `draining` and `unused` targets get no
 * new requests.
 */
const RECEIVING: readonly TargetState[] = ['healthy', 'unhealthy', 'initial', 'unavailable'];

/** Groups that are being deleted are left out. @throws CallFailed */
const readTaggedGroups = async (
  { name }: Fleet,
  { retried }: Clients,
  abortSignal: AbortSignal,
): Promise<readonly AutoScalingGroup[]> => {
  const Filters = [{ Name: `tag:${FLEET_TAG}`, Values: [name] }];
  const groups = await describeGroups(retried.autoScaling, { Filters }, abortSignal);
  return groups.filter(({ Status }) => Status === undefined).toSorted((a, b) => nameOf(a).localeCompare(nameOf(b)));
};

const nameOf = ({ AutoScalingGroupName = '' }: AutoScalingGroup): string => AutoScalingGroupName;

const isEmpty = ({ DesiredCapacity = 0, Instances = [] }: AutoScalingGroup): boolean =>
  DesiredCapacity === 0 && Instances.length === 0;

/** @returns the group's name, or why there is not exactly one. @throws CallFailed */
export const readTrafficGroup = async (
  { fleet, clients }: { readonly fleet: Fleet; readonly clients: Clients },
  followed: Followed | undefined,
  signal: AbortSignal,
): Promise<Fallible<string>> => {
  const tag = `the tag ${FLEET_TAG}=${fleet.name}`;
  const tagged = await readTaggedGroups(fleet, clients, signal);
  if (tagged.length === 0) return { ok: false, error: `no Auto Scaling group has ${tag}` };
  const current = tagged.filter((each) => nameOf(each) === followed?.group);
  const rebuilt = followed?.isRebuilding === true ? current : [];
  const filled = tagged.filter((each) => !isEmpty(each) || rebuilt.includes(each));
  // If every tagged group is empty, for example because the fleet is scaled to zero overnight, keep the group that was
  // used so far.
  const candidates = [filled, current].find(({ length }) => length > 0) ?? tagged;
  const served = await readServingInstances(clients, tagged, signal);
  const isServing = ({ Instances = [] }: AutoScalingGroup): boolean =>
    Instances.some(({ InstanceId = '' }) => served.has(InstanceId));
  const [only, second] = candidates;
  const isAlone = only !== undefined && second === undefined;
  if (isAlone && rebuilt.length === 0 && served.size > 0 && !isServing(only)) {
    const error = `only ${nameOf(only)} has ${tag}, but instances of another group receive the traffic`;
    return { ok: false, error };
  }
  const receiving = isAlone ? candidates : tagged.filter(isServing);
  const [chosen, ...others] = receiving.length === 0 ? rebuilt : receiving;
  if (chosen !== undefined && others.length === 0) return { ok: true, value: nameOf(chosen) };
  const error =
    chosen === undefined
      ? `${candidates.map(nameOf).join(' and ')} have ${tag}, and none receives traffic`
      : `${receiving.map(nameOf).join(' and ')} have ${tag} and receive traffic`;
  return { ok: false, error };
};

/**
 * Returns the IDs of the instances that receive traffic in a target group of any of the given Auto Scaling groups.
 * CodeDeploy registers a new group's instances itself, so they may be in a target group that is attached to another
 * group.
 */
const readServingInstances = async (
  { retried }: Clients,
  groups: readonly AutoScalingGroup[],
  signal: AbortSignal,
): Promise<ReadonlySet<string>> => {
  const entries = [...new Set(groups.flatMap(targetGroupArnsOf))].map(
    async (arn) => await recover(readTargetHealth(retried.balancing, arn, signal), isGoneTargetGroup, []),
  );
  const targets = (await Promise.all(entries)).flat();
  return new Set(targets.filter(({ state }) => RECEIVING.includes(state)).map(({ instanceId }) => instanceId));
};

/**
 * If the fleet finds its Auto Scaling group by tag, returns the fleet with the name of the group that receives traffic.
 * This is for commands that do not read the controller's stored state.
 * @throws CallFailed, UnusableResponse
 */
export const withNamedGroup = async (fleet: Fleet, clients: Clients, signal: AbortSignal): Promise<Fleet> => {
  if (fleet.group !== BY_TAG) return fleet;
  const chosen = await readTrafficGroup({ fleet, clients }, undefined, signal);
  if (!chosen.ok) throw new UnusableResponse(chosen.error);
  return { ...fleet, group: chosen.value };
};
