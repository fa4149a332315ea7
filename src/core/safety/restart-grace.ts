/**
 * The restart-grace rule (I15): when a member's process is gone, it may be restarting after a crash, a deployment or a
 * reboot, and waiting for it costs the cluster nothing. So its instance is terminated only if its host currently
 * reports that the service has failed, or after its startup grace period.
 */

import { isStopUnclear } from '../diagnosis/host-reports.ts';
import { hasSpareJoined, isPossiblyKilled, killStateOf } from '../facts/operation.ts';
import { type Assessment, blockedUnlessEvicted, type SafetyBlock } from '../model/actions.ts';
import type { MemberFacts } from '../model/derived-facts.ts';
import { instanceIn } from '../model/observation.ts';
import { isSame } from '../model/observed/identity.ts';
import { isRestarting } from '../model/restarts.ts';
import { hostOf } from '../model/state.ts';
import { completesRemedy, evictionStepOf } from '../model/stored/eviction.ts';
import { blocksReplacement } from './operator-intent.ts';

export const blocksDuringRestart = (situation: Assessment, member: MemberFacts): readonly SafetyBlock[] => {
  const { instanceId, absence, graceEndMs } = member;
  if (absence === null || isRemovedByQuorate(situation, member)) return [];
  if (absence === 'deregistered') return [blockedUnlessEvicted('I5', DEREGISTERED, instanceId)];
  const restarting = `${instanceId} may be restarting, and has its startup grace`;
  const host = hostOf(situation.state, instanceId);
  const stopped = isStopUnclear(host) ? MAY_BE_STOPPED : host?.report?.hasExited === true ? EXITED : STOPPED;
  return absence === 'stopped'
    ? [blockedUnlessEvicted('I5', stopped, instanceId)]
    : [blockedUnlessEvicted('I15', restarting, instanceId, graceEndMs)];
};

const DEREGISTERED = 'somebody else has deregistered its target: start it, or replace the instance';
const STOPPED = 'its service was stopped on its host: start it, or replace the instance';
const EXITED = 'its process ended without an error, which counts as a stop: start it, or replace the instance';
const MAY_BE_STOPPED =
  'its host cannot tell whether somebody stopped its service on purpose: start it, or replace the instance';

/**
 * Whether the member is down because Quorate is removing it, in which case it gets no restart grace. That is so if
 * Quorate is replacing it gracefully and its spare has joined, has stopped, fenced or quarantined it, or has sent a kill since its last start or reboot (`changedAtMs`).
 * The kill must have succeeded, or have passed its deadline without the host refusing it. An instance that EC2 has
 * started during the failure is on its way back, whatever was done to the process that had failed.
 */
const isRemovedByQuorate = ({ state, observation }: Assessment, node: MemberFacts): boolean => {
  const { changedAtMs = 0, sinceMs = Infinity } = hostOf(state, node.instanceId)?.outage ?? {};
  if (hasSpareJoined(state, node.instanceId)) return true;
  if ((instanceIn(observation, node.instanceId)?.launchedAtMs ?? 0) > sinceMs) return false;
  // A fence that is being lifted has shut out an earlier process. That of a member that is being restarted is about to be.
  const isFenced = state.fences.some(
    (each) => isSame(node)(each) && each.hosts.every(({ wanted }) => wanted === 'fence'),
  );
  if (isFenced && !isRestarting(state, node.instanceId)) return true;
  const eviction = state.evictions.find(isSame(node));
  if (eviction !== undefined && completesRemedy(eviction)) return true;
  const kill = killStateOf(eviction, observation);
  if (kill === 'quarantined' || (eviction?.wasQuarantined === true && kill !== 'done')) return true;
  const deadlineMs = (eviction && evictionStepOf(eviction, 'kill')?.deadlineMs) ?? 0;
  return deadlineMs >= changedAtMs && isPossiblyKilled(kill);
};

/** Killing a member whose process is gone helps only if another instance can replace it. */
export const blocksUselessKill = (situation: Assessment, { instanceId }: MemberFacts): readonly SafetyBlock[] =>
  situation.state.aside.some(isSame({ instanceId })) && hostOf(situation.state, instanceId)?.outage?.mayRestart === true
    ? blocksReplacement(situation, instanceId)
    : [];
