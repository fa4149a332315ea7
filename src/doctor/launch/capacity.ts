/** Checks that there is room for the instances that an emergency adds: one spare, or a whole standby group. */
import { listed } from '../audit/part.ts';
import type { GroupSetup } from '../aws/group-setup.ts';
import type { LaunchResources } from '../aws/launch-resources.ts';
import { type Market, readVcpuQuota } from '../aws/quota.ts';
import { contains } from '../aws/security-groups.ts';
import type { Subnet } from '../aws/subnets.ts';
import { type CheckContext, count } from '../context.ts';
import { REDEPLOY } from '../fixes.ts';
import { type Check, failed, outOfReach, warning } from '../report.ts';
import type { NextInstance } from './next-instance.ts';

const instancesNeeded = ({ group: active }: CheckContext, group: GroupSetup): number =>
  group.name === active.name ? 1 : active.desired - group.instances.length;

export const subnetProblems = (
  context: CheckContext,
  group: GroupSetup,
  subnets: readonly Subnet[],
): readonly Check[] => {
  const { name, subnets: ids } = group;
  const needed = instancesNeeded(context, group);
  const free = subnets.reduce((sum, { freeAddresses }) => sum + freeAddresses, 0);
  const gone = ids.filter((id) => subnets.every((each) => each.id !== id));
  const full = subnets.filter(({ freeAddresses }) => freeAddresses === 0).map(({ id }) => id);
  const scarce = free > 0 && free < needed ? subnets.map(({ id }) => id) : [];
  const outside = subnets
    .filter(({ cidr }) => !context.fleet.networks.some((network) => contains(network, cidr)))
    .map(({ cidr }) => cidr);
  const makeRoom = 'free addresses, or give the group another subnet';
  const problems: readonly (readonly [readonly string[], string, string, string])[] = [
    [gone, 'gone', 'which does not exist', 'take it out of the group'],
    [full, 'full', 'which has no free address', makeRoom],
    [scarce, 'scarce', `with addresses for ${free} of the ${needed} instances that a failover launches`, makeRoom],
    [outside, 'outside', "outside the fleet's networks", `add it to networks, ${REDEPLOY}`],
  ];
  return problems
    .filter(([which]) => which.length > 0)
    .map(([which, id, why, fix]) =>
      failed(`subnet-${id}`, `group ${name} launches into subnet ${listed(which)}, ${why}`, fix),
    );
};

/**
 * A full reservation is only a warning. Teams reserve exactly what they run, and a replacement then starts once the old
 * instance has been terminated.
 */
export const reservationWarnings = (
  context: CheckContext,
  { group, settings }: NextInstance,
  { reserved }: LaunchResources,
): readonly Check[] => {
  const needed = instancesNeeded(context, group);
  if (reserved === null || reserved >= needed) return [];
  const room = reserved === 0 ? 'is full' : `has room for ${count(reserved, 'instance')}`;
  const detail = `capacity reservation ${listed(settings.capacityReservations)} ${room}, so group ${group.name} cannot launch ${count(needed, 'more instance')}`;
  const fix = "enlarge it, or set the group's preference to capacity-reservations-first";
  return [{ ...warning('launch-reservation', detail), fix }];
};

/** The families A, C, D, H, I, M, R, T and Z share one quota. DL, Hpc, Inf, Mac and Trn have their own. */
const STANDARD_TYPE = /^(?!dl|hpc|inf|mac|trn)[acdhimrtz]/;

/** @returns `null` if the group mixes both markets, so that neither quota alone decides */
const marketOf = ({ group, settings }: NextInstance): Market | null => {
  const { OnDemandBaseCapacity: base = 0, OnDemandPercentageAboveBaseCapacity: percent = 100 } =
    group.description.MixedInstancesPolicy?.InstancesDistribution ?? {};
  if (settings.isSpot || (base === 0 && percent === 0)) return 'Spot';
  return percent === 100 ? 'OnDemand' : null;
};

/** @throws CallFailed */
export const checkQuota = async (
  context: CheckContext,
  next: NextInstance,
  types: LaunchResources['types'],
): Promise<readonly Check[]> => {
  const { clients, deps, signal } = context;
  const market = marketOf(next);
  const skipped = (why: string): readonly Check[] => [
    outOfReach('launch-quota', `the vCPU quota is not checked for group ${next.group.name}: ${why}`),
  ];
  if (market === null) return skipped('it mixes Spot and On-Demand');
  if (
    next.settings.instanceTypes.length === 0 ||
    types.some(({ InstanceType = '' }) => !STANDARD_TYPE.test(InstanceType))
  )
    return skipped('it may launch types outside the standard families');
  // Another check reports instance types that do not exist.
  if (types.length === 0) return [];
  const vcpus = await readVcpuQuota(clients, market, deps.clock.nowMs(), signal);
  if (vcpus === null) return skipped('CloudWatch has no usage data');
  const instances = instancesNeeded(context, next.group);
  const needed = instances * Math.min(...types.map(({ VCpuInfo }) => VCpuInfo?.DefaultVCpus ?? 0));
  if (vcpus.used + needed <= vcpus.quota) return [];
  const detail = `the account uses ${vcpus.used} of its quota of ${vcpus.quota} ${market === 'Spot' ? 'Spot' : 'On-Demand'} vCPUs, and ${count(instances, 'more instance')} of group ${next.group.name} would need ${needed}`;
  return [failed('launch-quota', detail, 'request a higher quota for standard instances in Service Quotas')];
};
