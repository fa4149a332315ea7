/** Whether a member whose process is gone is expected back, by what its host and its port show. */

import { isNewProcess, isStoppedByOthers, reportCountsFromMs } from '../diagnosis/host-reports.ts';
import { graceEndOf } from '../facts/grace.ts';
import { isInstanceDown, isLeaving } from '../facts/instance.ts';
import { isCertainlyLost } from '../facts/process.ts';
import { isDeregistered, isUnreadTarget } from '../facts/targets.ts';
import type { Diagnosed } from '../model/actions.ts';
import type { MemberFacts } from '../model/derived-facts.ts';
import type { Diagnosis } from '../model/diagnosis.ts';
import type { BasicFacts } from '../model/facts.ts';
import { instanceIn } from '../model/observation.ts';
import { type InstanceId, isSame } from '../model/observed/identity.ts';
import type { Instance } from '../model/observed/inventory.ts';
import { isRestarting, isStoppingForRestart } from '../model/restarts.ts';
import { activeGroupState, hostOf } from '../model/state.ts';
import type { MemberState } from '../model/stored/group.ts';
import type { HostOutage } from '../model/stored/host-record.ts';

export const mayBeRunning = (
  { state, observation }: Diagnosed,
  { instanceId, instance, process }: BasicFacts & Pick<MemberFacts, 'instanceId'>,
  { hasWorked }: MemberState,
): boolean =>
  hasWorked &&
  (instance === 'running' || instance === 'unknown') &&
  !isCertainlyLost(process) &&
  !hasFailedSystemCheck(instanceIn(observation, instanceId)) &&
  hostOf(state, instanceId)?.outage?.port !== 'closed';

export const absenceOf = (diagnosed: Diagnosed, node: Diagnosis): MemberFacts['absence'] => {
  const { outage, report, isExhausted } = hostOf(diagnosed.state, node.instanceId) ?? {};
  // A process that runs out of memory during a restart's stop never ends, so it is not about to come back.
  if (isExhausted === true && isStoppingForRestart(diagnosed.state, node.instanceId)) return null;
  if (isRestarting(diagnosed.state, node.instanceId) && outage?.mayRestart === true) return 'restarting';
  if (outage?.mayRestart !== true || isExhausted === true || !canComeBack(diagnosed, node)) return null;
  // A member that the cluster still lists gets no time to come back, because requests wait for it meanwhile. The
  // exception is a host that has already started a new process.
  const isRestarted = outage.port === 'closed' && isNewProcess(outage, report);
  if (isStillListed(diagnosed, node, outage) && !isRestarted) return null;
  if (isStoppedByOthers(report)) return 'stopped';
  if (isDeregisteredByOthers(diagnosed, node.instanceId)) return 'deregistered';
  const isCurrent = report !== undefined && report.askedAtMs >= reportCountsFromMs(diagnosed, outage);
  // A unit that nothing has started yet may still be started by user data, a deployment or Quorate.
  if (isCurrent && (report.service === 'failed' || report.isOwnStop === true)) return null;
  return diagnosed.observation.nowMs < graceEndOf(diagnosed, node) ? 'restarting' : null;
};

/**
 * Whether the cluster really still lists the member. Two kinds of listing are ignored. A peer that returns from a GC
 * pause or a network partition briefly lists members that the cluster has dropped. And while the Hazelcast master is
 * failing, no member can be dropped, so being listed means nothing.
 */
const isStillListed = (
  { policy, state, observation }: Diagnosed,
  { instanceId }: Diagnosis,
  outage: HostOutage,
): boolean => {
  const sinceMs = activeGroupState(state).nodes[instanceId]?.listedSinceMs ?? null;
  const { masterFailedAtMs = -Infinity } = outage;
  if (sinceMs === null || observation.nowMs - masterFailedAtMs < policy.faultToleranceMs) return false;
  return sinceMs <= outage.sinceMs || observation.nowMs - sinceMs >= policy.faultToleranceMs;
};

/** The instance is running or starting, is not being removed, and has no failed system status check. */
const canComeBack = ({ facts, observation }: Diagnosed, { instanceId }: Diagnosis): boolean => {
  const instance = instanceIn(observation, instanceId);
  const isUp = !isInstanceDown(facts.members.get(instanceId)?.instance ?? 'missing');
  return instance !== undefined && isUp && !isLeaving(instance) && !hasFailedSystemCheck(instance);
};

const hasFailedSystemCheck = (instance: Instance | undefined): boolean =>
  instance?.impairments.some(({ kind }) => kind === 'systemStatus') === true;

/**
 * Whether the target was out before Quorate deregistered it, or is out although Quorate has not. During the member's
 * graceful replacement that is Quorate's doing, and the end of Standby registers the target again.
 */
export const wasOutBefore = (
  { state, observation }: Pick<Diagnosed, 'state' | 'observation'>,
  instanceId: InstanceId,
): boolean => {
  if (state.retirement?.instanceId === instanceId) return false;
  const called = state.aside.filter(({ deregistrations }) => deregistrations !== undefined);
  const own = [...called, ...state.evictions].find(isSame({ instanceId }));
  const instance = instanceIn(observation, instanceId);
  return own === undefined ? instance !== undefined && isDeregistered(instance) : own.wasOut === true;
};

/** Auto Scaling deregisters the instances that are not in service, and a new one may not be registered yet. */
export const isDeregisteredByOthers = (diagnosed: Diagnosed, instanceId: InstanceId): boolean => {
  const instance = instanceIn(diagnosed.observation, instanceId);
  return (
    instance?.lifecycle === 'InService' &&
    (isDeregistered(instance) || isUnreadTarget(instance)) &&
    activeGroupState(diagnosed.state).nodes[instanceId]?.hasWorked === true &&
    wasOutBefore(diagnosed, instanceId)
  );
};
