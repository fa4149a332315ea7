/**
 * I15, restart grace: a member whose process is gone may be restarting, after a crash, a deployment or a reboot. It
 * costs the cluster nothing meanwhile. Its instance is terminated only on a current report from its host, or after its
 * startup grace.
 */
import { type Assessment, blockedUnlessEvicted, type SafetyBlock } from '../model/actions.ts';
import { isSame } from '../model/observed/identity.ts';
import { evictionsOf, hostOf } from '../model/state.ts';
import { evictionStepOf } from '../model/stored/eviction.ts';
import type { MemberFacts } from './facts/facts.ts';
import { blocksReplacement } from './operator-intent.ts';

export const blocksDuringRestart = (situation: Assessment, member: MemberFacts): readonly SafetyBlock[] => {
  const { instanceId, absence, graceEndMs } = member;
  if (absence === null || isRemovedByQuorate(situation, member)) return [];
  const restarting = `${instanceId} may be restarting, and has its startup grace`;
  return absence === 'stopped'
    ? [blockedUnlessEvicted('I5', STOPPED, instanceId)]
    : [blockedUnlessEvicted('I15', restarting, instanceId, graceEndMs)];
};

const STOPPED = 'its service was stopped on its host: start it, or replace the instance';

/**
 * Quorate is replacing the member gracefully, has fenced it, or has killed it since the last change and the host did
 * not refuse in time.
 */
const isRemovedByQuorate = ({ state, observation: { nowMs, commands } }: Assessment, node: MemberFacts): boolean => {
  const { changedAtMs = 0 } = hostOf(state, node.instanceId)?.outage ?? {};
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

/** Killing a member whose process is gone helps only if another instance can replace it. */
export const blocksUselessKill = (situation: Assessment, { instanceId }: MemberFacts): readonly SafetyBlock[] =>
  situation.state.aside.some(isSame({ instanceId })) && hostOf(situation.state, instanceId)?.outage?.mayRestart === true
    ? blocksReplacement(situation, instanceId)
    : [];
