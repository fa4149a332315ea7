/** Would the next instance work? Reads what a group would launch, and runs the checks of this folder on it. */

import { instancesById } from '../../aws/inventory/instances.ts';
import { KEEP_TAG } from '../../aws/inventory/kept-tag.ts';
import { groupTag, shell } from '../../core/shell.ts';
import type { GroupSetup } from '../aws/group-setup.ts';
import { readLaunchResources } from '../aws/launch-resources.ts';
import { readLaunches } from '../aws/launch-template.ts';
import { readSubnets } from '../aws/subnets.ts';
import { attempt, attemptAll, type CheckContext } from '../context.ts';
import { aws } from '../fixes.ts';
import { type Check, failed, orPassed } from '../report.ts';
import { checkQuota, reservationWarnings, subnetProblems } from './capacity.ts';
import { checkGrace } from './grace.ts';
import { checkHooks, checkLastLaunch } from './history.ts';
import { checkUnproven, hostProblems } from './host.ts';
import { checkVolumeKeys } from './keys.ts';
import { checkNetwork } from './network.ts';
import { cannotLaunch, type NextInstance } from './next-instance.ts';
import { launchRefusals, offeringProblems, unresolvedImageWarnings } from './refusals.ts';
import { checkRole } from './role.ts';
import { targetProblems } from './targets.ts';

export const checkLaunch = async (context: CheckContext, group: GroupSetup): Promise<readonly Check[]> =>
  await attemptAll({
    launch: checkSettings(context, group),
    'launch-hooks': checkHooks(context, group),
    'launch-grace': checkGrace(context, group),
    'last-launch': checkLastLaunch(context, group),
  });

/** @throws CallFailed */
const checkSettings = async (context: CheckContext, group: GroupSetup): Promise<readonly Check[]> => {
  const { clients, members, signal } = context;
  const ids = members.map(({ instanceId }) => instanceId);
  const [launches, subnets, described] = await Promise.all([
    readLaunches(clients, group, signal),
    readSubnets(clients, group.subnets, signal),
    instancesById(clients.retried.ec2, ids, signal),
  ]);
  const shared = { group, joins: group.name === context.group.name, subnets, running: [...described.values()] };
  const all = launches.flatMap(({ source, settings }) => (settings === null ? [] : [{ ...shared, source, settings }]));
  const found = await Promise.all([
    attempt('launch', checkResources(context, all)),
    attempt('launch-unproven', checkUnproven(context, all)),
    ...all.map(
      async (next) =>
        await attemptAll({ 'launch-network': checkNetwork(context, next), 'launch-role': checkRole(context, next) }),
    ),
  ]);
  const problems = [
    ...launches
      .filter(({ settings }) => settings === null)
      .map(({ source }) => cannotLaunch({ group, source }, 'it does not exist')),
    ...subnetProblems(context, group, subnets),
    ...keepTagProblems(context, group),
    ...targetProblems(context, group),
    ...all.flatMap(hostProblems),
    ...found.flat(),
  ];
  // The launch templates of one group often share a problem.
  const distinct = [...new Map(problems.map((each) => [each.detail, each])).values()];
  return orPassed(distinct, 'launch', "the next instance's template, image, role, network and room");
};

/** @throws CallFailed */
const checkResources = async (context: CheckContext, all: readonly NextInstance[]): Promise<readonly Check[]> => {
  const read = await Promise.all(
    all.map(async (next) => [next, await readLaunchResources(context.clients, next.settings, context.signal)] as const),
  );
  const [first] = all;
  if (first === undefined) return [];
  // A template without instance types selects them by attributes, so EC2 chooses one that the zone offers.
  const hasTypes = all.every(({ settings }) => settings.instanceTypes.length > 0);
  const types = all.flatMap(({ settings }) => settings.instanceTypes);
  const ofAll = read.map(([, resources]) => resources);
  const keys = read.map(async (each) => await attempt('launch-key', checkVolumeKeys(context, ...each)));
  return [
    ...(await Promise.all(keys)).flat(),
    ...read.flatMap(([next, resources]) => launchRefusals(next, resources)),
    ...read.flatMap((each) => reservationWarnings(context, ...each)),
    ...all.flatMap(unresolvedImageWarnings),
    ...(hasTypes ? offeringProblems(first, types, ofAll) : []),
    ...(await attempt(
      'launch-quota',
      checkQuota(
        context,
        first,
        ofAll.flatMap((each) => each.types),
      ),
    )),
  ];
};

const keepTagProblems = (context: CheckContext, { name, propagated }: GroupSetup): readonly Check[] => {
  if (!propagated.includes(KEEP_TAG)) return [];
  const tag = groupTag(name, KEEP_TAG);
  const commands = [aws(context, shell`autoscaling delete-tags --tags ${tag}`)];
  const detail = `group ${name} passes the tag ${KEEP_TAG} on to new instances, which blocks their eviction`;
  return [failed('launch-tag', detail, { fix: 'remove it from the group', commands })];
};
