/**
 * Rebuilt in place: what is broken is replaced at once, all of it, and Auto Scaling's health checks are held still until the
 * newcomers had time to boot; they join the members that still work, if there are any.
 *
 *   replace -> (no sick member is left) -> form -> (a majority works) -> settle: health checks back
 *                                                | not in time: settle all the same, and again later
 */
import { type Act, heldBy, holding, type Planned, type Tick } from '../acts.ts';
import { graceOf } from '../judge/grace.ts';
import { instanceIn, isLeaving, targetOf } from '../observation.ts';
import { harmProblems } from '../safety/ownership.ts';
import { activeSide, type Diagnosis, type Failover, isCurable } from '../state.ts';
import {
  beginUndo,
  blocksInFailover,
  carryOut,
  isLate,
  killing,
  nextPhase,
  planUndo,
} from './failover.ts';
import { dropUnreachableUndo, suspendAgain } from './undo.ts';

export const planRebuild = (tick: Tick, failover: Failover): Planned => {
  const { policy, state, cluster, observation } = tick;
  const { nowMs, inventory } = observation;
  const { holds } = tick;
  if (holds.length > 0) return holding(tick, state, holds);
  const isWell = isCurable(cluster);
  const still = suspendAgain(tick, failover);
  if (failover.phase === 'replace') {
    if (isWell) return nextPhase(tick, failover, 'settle');
    if (still.length > 0 && !isLate(tick, failover, STILL_DEADLINE_MS))
      return carryOut(tick, failover, still, 'suspending Auto Scaling health checks');
    const [actor] = inventory.ok ? inventory.value.otherActors : [];
    if (actor !== undefined && !isLate(tick, failover, policy.launchDeadlineMs)) {
      const reason = `the group is being changed from outside Quorate (${actor.detail})`;
      return holding(tick, state, [heldBy('I5', reason)]);
    }
    const judged = brokenOf(tick).map((node) => ({ node, blocks: blocksInFailover(tick, node) }));
    const broken = judged.filter(({ blocks }) => blocks.length === 0).map(({ node }) => node);
    // A restarting member comes back or is replaced after its grace. What else the gate spares stays as it is.
    const restarting = judged.flatMap(({ blocks }) => blocks.filter(({ rail }) => rail === 'I15'));
    if (broken.length === 0)
      return restarting.length > 0
        ? holding(tick, state, restarting)
        : nextPhase(tick, failover, 'form');
    const acts = broken.flatMap((node) => removing(tick, node, failover));
    const names = broken.map(({ instanceId }) => instanceId).join(', ');
    return carryOut(tick, failover, acts, `replacing ${names}`);
  }
  if (failover.phase !== 'form') {
    const kept = dropUnreachableUndo(tick, failover);
    return kept === failover ? planUndo(tick, kept) : carryOut(tick, kept, [], '');
  }
  if (isWell) return nextPhase(tick, failover, 'settle');
  const graceMs = graceOf(policy, activeSide(state).boots);
  const deadlineMs = failover.phaseSinceMs + policy.launchDeadlineMs + graceMs;
  return nowMs >= deadlineMs
    ? beginUndo(tick, failover, 'the new members did not reach quorum in time')
    : carryOut(tick, failover, still, 'suspending Auto Scaling health checks');
};

/** After this long the rebuild goes on although Auto Scaling's processes could not be suspended: waiting would launch no instance. */
const STILL_DEADLINE_MS = 15_000;

/** Sick, still there, and not kept. */
const brokenOf = ({ nodes, observation }: Tick): readonly Diagnosis[] =>
  nodes.filter(({ condition, instanceId }) => {
    const { inventory } = observation;
    const instance = instanceIn(observation, instanceId);
    return (
      BROKEN.includes(condition) &&
      inventory.ok &&
      instance !== undefined &&
      !isLeaving(instance) &&
      harmProblems(inventory.value, instanceId).length === 0
    );
  });

const BROKEN: readonly Diagnosis['condition'][] = ['Zombie', 'Stuck', 'Dead'];

/** A listed member still hurts the working ones, so it is killed, too. Its instance is replaced without waiting for that. */
const removing = (tick: Tick, node: Diagnosis, failover: Failover): readonly Act[] => {
  const target = targetOf(node);
  const replace: Act = { kind: 'replace', target, shrink: false };
  if (node.condition === 'Dead') return [replace];
  return [{ kind: 'deregister', target }, killing(tick, node, failover), replace];
};
