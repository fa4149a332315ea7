/** The parts of the region that hold instances: hosts, load balancer, Auto Scaling groups. */
import { DescribeSubnetsCommand } from '@aws-sdk/client-ec2';
import { ZONES, type Zone } from '../run/interfaces.ts';
import { createActivities } from './autoscaling/activities.ts';
import { createAutoScaling } from './autoscaling/auto-scaling.ts';
import { classicHandlers, createClassic } from './autoscaling/classic.ts';
import { groupHandlers } from './autoscaling/group-api.ts';
import { groupReadHandlers } from './autoscaling/group-read-api.ts';
import { hookHandlers } from './autoscaling/hook-api.ts';
import { createHooks } from './autoscaling/hooks.ts';
import { memberHandlers } from './autoscaling/member-api.ts';
import { createMemberLife } from './autoscaling/member-life.ts';
import { membershipHandlers } from './autoscaling/membership-api.ts';
import { createRefresher } from './autoscaling/refresh.ts';
import { refreshHandlers } from './autoscaling/refresh-api.ts';
import { scheduledActionHandlers } from './autoscaling/schedule-api.ts';
import { balancerMetrics } from './cloudwatch/balancer-metrics.ts';
import { usageMetricHandlers } from './cloudwatch/usage-metrics.ts';
import { type Capacity, createCapacity } from './ec2/capacity.ts';
import { createEc2Status, type Ec2Status } from './ec2/ec2-status.ts';
import { ec2StatusHandlers } from './ec2/ec2-status-api.ts';
import { instanceHandlers } from './ec2/instance-api.ts';
import { createInstances, type Instances } from './ec2/instances.ts';
import { createSecurity, type Security, securityHandlers } from './ec2/security-groups.ts';
import { type Balancing, createBalancing } from './elb/balancing.ts';
import type { WithKnownId } from './elb/known-ids.ts';
import { routingHandlers } from './elb/routing-api.ts';
import { createHealthOf, createPortOf, targetHandlers } from './elb/target-health.ts';
import { createTargets, type Targets } from './elb/targets.ts';
import { createEmit } from './eventbridge/emit.ts';
import type { Clients } from './gateway/clients.ts';
import type { Dispatch } from './gateway/dispatch.ts';
import { createRawCalls } from './gateway/raw-calls.ts';
import { AWS_PACE, type Pace } from './pace.ts';
import type { RegionOptions } from './region-types.ts';
import type { Sleep } from './sleep.ts';

const PENDING_MS = 2_000;

export interface WorldParts {
  readonly instances: Instances;
  readonly ec2Status: Ec2Status;
  readonly capacity: Capacity;
  readonly targets: Targets;
  readonly balancing: Balancing;
  readonly healthOf: ReturnType<typeof createHealthOf>;
  readonly emit: ReturnType<typeof createEmit>;
  readonly pace: Pace;
  readonly security: Security;
}

export interface WorldDependencies {
  readonly sleep: Sleep;
  readonly withKnownId: WithKnownId;
  readonly carry: () => Promise<void>;
  readonly onFailure: (what: string, error: unknown) => void;
}

/** Instances, and the load balancer that serves them. */
export const createWorldParts = (
  { hypervisor, balancer, enforce, pendingMs, patience, pace: given }: RegionOptions,
  { moto, forward, serve }: Dispatch,
  { sleep, withKnownId, carry, onFailure }: WorldDependencies,
): WorldParts => {
  const emit = createEmit(moto, carry);
  const pace = { ...AWS_PACE, ...given };
  const power = { hypervisor, onFailure, pendingMs: () => pendingMs ?? PENDING_MS };
  const instances = createInstances({ moto, emit, sleep, forgetMs: pace.forgetMs, ...power });
  const balancing = createBalancing({ moto, balancer, instances, targets: () => targets });
  const targets: Targets = createTargets({ instances, delayMs: balancing.delayMs, sleep });
  // The balancer throws if its process has exited. The error is only reported, so that instances and targets can still
  // change state.
  const apply = (): void => {
    try {
      balancing.apply();
    } catch (error) {
      onFailure('configure the balancer', error);
    }
  };
  targets.onChange(apply);
  instances.onChange(apply);
  const healthOf = createHealthOf({ balancer, balancing, instances });
  const ec2Status = createEc2Status(patience);
  const capacity = createCapacity(instances);
  const zoneOfSubnet = createZoneOfSubnet(moto);
  const security = createSecurity(moto, enforce);
  const launching = { instances, capacity, ec2Status, zoneOfSubnet, security };
  serve(instanceHandlers({ ...launching, forward, moto, pace }));
  serve(securityHandlers(forward, security));
  serve(ec2StatusHandlers(instances, ec2Status));
  serve(targetHandlers({ portOf: createPortOf(moto), instances, targets, healthOf }));
  serve(usageMetricHandlers(capacity, balancerMetrics(balancer, balancing)));
  serve(routingHandlers({ moto, balancing, forward, withKnownId }));
  return { instances, ec2Status, capacity, targets, balancing, healthOf, emit, pace, security };
};

export const createScalingParts = (
  { clients, moto, toMoto, serve }: Dispatch,
  { instances, ec2Status, targets, healthOf, emit, pace }: WorldParts,
) => {
  const activities = createActivities();
  const hooks = createHooks(emit);
  const portOf = createPortOf(moto);
  const raw = createRawCalls(toMoto);
  const classic = createClassic(raw);
  const parts = { clients, instances, targets, classic, portOf, hooks, activities, emit };
  const life = createMemberLife(parts);
  const scaling = createAutoScaling({
    instances,
    ec2Status,
    life,
    pace,
    refresh: createRefresher({ life, emit }),
    failsElbCheck: (arn, instanceId) => {
      // The ALB guide says that Auto Scaling can replace a deregistered target. The lab assumes that it does so at once.
      if (targets.isWithdrawn(arn, instanceId)) return true;
      const target = targets.of(arn).find((each) => each.instanceId === instanceId);
      return target !== undefined && healthOf(arn, target).state === 'unhealthy';
    },
  });
  serve(groupHandlers(scaling, activities, targets, moto));
  serve(scheduledActionHandlers(scaling));
  serve(refreshHandlers(scaling));
  serve(groupReadHandlers(scaling, activities));
  serve(hookHandlers(scaling, hooks));
  serve(memberHandlers(scaling, life, activities));
  serve(membershipHandlers(scaling, life, activities, moto));
  serve(classicHandlers(scaling, classic, raw));
  return { scaling, activities, hooks };
};

/** Creates a function that returns a subnet's zone, or `null` for a subnet that the lab does not know. */
export const createZoneOfSubnet =
  (moto: Clients) =>
  async (subnetId: string): Promise<Zone | null> => {
    const { Subnets = [] } = await moto.ec2.send(new DescribeSubnetsCommand({}));
    const found = Subnets.find((subnet) => subnet.SubnetId === subnetId)?.AvailabilityZone;
    return ZONES.find((zone) => zone === found?.at(-1)) ?? null;
  };
