/**
 * I15, restart grace: a member whose process is gone may be restarting, after a crash, a deployment or a reboot. It
 * costs the cluster nothing meanwhile. Its instance is terminated only on a current report from its host, or after its
 * startup grace.
 */
import { blockedBy, overrideFor, type SafetyBlock, type Situation } from '../acts.ts';
import type { Outage } from '../host-record.ts';
import { isNewProcess, reportCountsFromMs, restartGraceOf } from '../judge/host-reports.ts';
import { instanceIn, isLeaving, isSame } from '../observation.ts';
import { activeGroupState, type Diagnosis, evictionStepOf, evictionsOf, hostOf } from '../state.ts';

export const blocksDuringRestart = (
  situation: Situation,
  node: Diagnosis,
): readonly SafetyBlock[] => {
  const { instanceId } = node;
  const { outage, report, isExhausted } = hostOf(situation.state, instanceId) ?? {};
  if (outage?.mayRestart !== true || isExhausted === true || !canComeBack(situation, node))
    return [];
  // The cluster waits for a member that it still lists, unless the host has already started another process.
  const isRestarted = outage.port === 'closed' && isNewProcess(outage, report);
  if (isStillListed(situation, node, outage) && !isRestarted) return [];
  if (isRemovedByQuorate(situation, node, outage)) return [];
  const override = overrideFor(instanceId);
  const isStoppedByOperator = report?.service === 'inactive' && !outage.wasKilled;
  if (isStoppedByOperator) return [blockedBy('I5', `${STOPPED}: ${override}`, instanceId)];
  const isCurrent =
    report !== undefined && report.askedAtMs >= reportCountsFromMs(situation, outage);
  if (isCurrent && (report.service === 'failed' || report.service === 'inactive')) return [];
  const untilMs = graceEndOf(situation, node);
  return situation.observation.nowMs < untilMs
    ? [
        blockedBy(
          'I15',
          `${instanceId} may be restarting, and has its startup grace: ${override}`,
          instanceId,
          untilMs,
        ),
      ]
    : [];
};

/** A peer that returns from a pause or a network partition briefly lists members that the cluster has dropped. */
const isStillListed = (
  { policy, state, observation }: Situation,
  { instanceId }: Diagnosis,
  outage: Outage,
): boolean => {
  const sinceMs = activeGroupState(state).nodes[instanceId]?.listedSinceMs ?? null;
  if (sinceMs === null) return false;
  return sinceMs <= outage.sinceMs || observation.nowMs - sinceMs >= policy.faultToleranceMs;
};

const STOPPED = 'its service was stopped on its host: start it, or replace the instance';

export const graceEndOf = (situation: Situation, node: Diagnosis): number => {
  const { state, observation } = situation;
  const fromMs = hostOf(state, node.instanceId)?.outage?.graceFromMs;
  return (fromMs ?? node.suspicion?.sinceMs ?? observation.nowMs) + restartGraceOf(situation, node);
};

/** The instance is running, is not being removed, and has no failed system status check. */
const canComeBack = ({ observation }: Situation, { instanceId }: Diagnosis): boolean => {
  const instance = instanceIn(observation, instanceId);
  return (
    instance?.ec2State === 'running' &&
    !isLeaving(instance) &&
    instance.impairments.every(({ kind }) => kind !== 'systemStatus')
  );
};

/**
 * Quorate is replacing the member gracefully, has fenced it, or has killed it since the last change and the host did
 * not refuse in time.
 */
const isRemovedByQuorate = (
  { state, observation: { nowMs, commands } }: Situation,
  node: Diagnosis,
  { changedAtMs }: Outage,
): boolean => {
  const { retirement, fences } = state;
  if (retirement?.instanceId === node.instanceId && retirement.phase !== 'undo') return true;
  if (fences.some(isSame(node))) return true;
  const eviction = evictionsOf(state).find(isSame(node));
  const kill = eviction && evictionStepOf(eviction, 'kill');
  if (kill === undefined || kill.deadlineMs < changedAtMs) return false;
  const status = commands.find(({ commandId }) => commandId === kill.commandId)?.status;
  if (kill.outcome === 'done' || status === 'succeeded') return true;
  return kill.outcome !== 'failed' && status !== 'failed' && nowMs >= kill.deadlineMs;
};
