/**
 * The end of a move, with users on the new side: the last writes on the old side are carried, and then it is removed. Until then users
 * can be led back, so the old side stays while it is the one that works.
 */
import { heldBy, holding, type MoveAct, type Planned, type Tick } from '../acts.ts';
import {
  type Instance,
  type Inventory,
  inventoryOf,
  isLeaving,
  type Observation,
  type SideName,
  targetOf,
} from '../observation.ts';
import { mayRetireGroup } from '../safety/gate.ts';
import { blocksKept } from '../safety/operator-intent.ts';
import { harmProblems } from '../safety/ownership.ts';
import { type Failover, isCurable, type SideDiagnosis } from '../state.ts';
import { carryOut, isLate, nextPhase, planUndo } from './failover.ts';
import { isCarried, isLevel, reportOf, withCourier } from './sessions.ts';
import { isCourierOver, restore, withRetainedGroup } from './undo.ts';

const KEPT = heldBy(
  'I10',
  'the new group has lost quorum, so the old group, which has quorum, is kept. Abort to switch back: npx quorate abort --reason "..."',
);

/** The old side has its majority and the new one does not. @param seen the old side; `null`: no observer sees it */
const isKept = ({ cluster }: Tick, seen: SideDiagnosis | null): boolean =>
  seen !== null && isCurable(seen.cluster) && !isCurable(cluster);

/** The old side finishes its open calls, and the courier carries what they wrote; a new courier does if this one has died. */
export const drain = (tick: Tick, failover: Failover, seen: SideDiagnosis | null): Planned => {
  const { policy, observation } = tick;
  const isBehind =
    isCarried(failover) && !isLevel(tick, failover) && !isEnding(observation, failover);
  const isOver = isLate(tick, failover, policy.drainMs + (isBehind ? policy.levelDeadlineMs : 0));
  if (isOver && isKept(tick, seen)) {
    return holding(tick, { ...tick.state, failover }, [KEPT]);
  }
  if (!isOver) {
    return isCarried(failover)
      ? carryOut(...withCourier(tick, failover), 'copying the last writes from the old group')
      : carryOut(tick, failover, [], '');
  }
  if (!isCarried(failover) || isCourierOver(observation, failover)) {
    const old = inventoryOf(tick, failover.from);
    const isDeleted = !old.ok && old.isGone === true;
    return isDeleted || mayRetireGroup(tick, failover, seen)
      ? nextPhase(tick, failover, 'retire')
      : retain(tick, failover);
  }
  const act = { kind: 'endCarry', side: failover.to, job: failover.fence } as const;
  return carryOut(tick, failover, [act], 'finishing session replication');
};

/** The failover ends, and the old group keeps running. */
const retain = (tick: Tick, failover: Failover): Planned => {
  const kept = withRetainedGroup(tick, failover, failover.from);
  return nextPhase(tick, kept.failover, 'settle', kept.state);
};

const isEnding = (observation: Observation, failover: Failover): boolean =>
  reportOf(observation, failover)?.phase === 'ended';

/** Its group may list it for an hour: no process is left on it to end a lifecycle hook. */
export const isEnded = ({ ec2State }: Instance): boolean => ec2State === 'terminated';

/** The old side is removed, and suspended Auto Scaling processes are resumed. It stays for as long as one of its instances is kept. */
export const retire = (tick: Tick, failover: Failover): Planned => {
  const { policy, state, observation } = tick;
  const old = inventoryOf(tick, failover.from);
  const { left, acts } = restore(tick, failover);
  const holds = old.ok
    ? old.value.instances.flatMap((each) => blocksKept(old, each.instanceId))
    : [];
  if (holds.length > 0) {
    // The time for removing it begins when it may go.
    const isHeld = isLate(tick, failover, LINGERING_MS);
    const phaseSinceMs = isHeld ? observation.nowMs : failover.phaseSinceMs;
    const waiting = { ...failover, changed: left, phaseSinceMs };
    return acts.length > 0
      ? carryOut(tick, waiting, acts, 'rolling back its changes')
      : holding(tick, { ...state, failover: waiting }, holds);
  }
  const isEmpty = old.ok
    ? old.value.desired === 0 && old.value.instances.every(isEnded)
    : old.isGone === true;
  const isOver = isEmpty || isLate(tick, failover, policy.goDeadlineMs);
  if (isOver && left.length === 0) return planUndo(tick, { ...failover, changed: [] });
  const isAsked = old.ok && old.value.desired === 0 && old.value.min === 0;
  const scale: readonly MoveAct[] = isAsked
    ? []
    : [{ kind: 'scale', side: failover.from, min: 0, desired: 0 }];
  const isKeeping = isAsked && isLate(tick, failover, LINGERING_MS);
  const kept = isKeeping ? dismissAll(failover.from, old.value) : [];
  return carryOut(
    tick,
    { ...failover, changed: left },
    [...scale, ...kept, ...acts],
    'retiring the old group',
  );
};

/** Auto Scaling takes 12 to 15 s until it acts on a size. */
export const LINGERING_MS = 60_000;

/**
 * Instances that a group keeps although its size says otherwise: scale-in protection holds against the size, and not against their
 * names (Auto Scaling User Guide, "Use instance scale-in protection").
 *
 * @param untilMs instances launched later belong there
 */
export const dismissAll = (
  side: SideName,
  inventory: Inventory,
  untilMs: number = Number.POSITIVE_INFINITY,
): readonly MoveAct[] =>
  inventory.instances
    .filter(
      (each) =>
        !isLeaving(each) &&
        each.launchedAtMs < untilMs &&
        harmProblems(inventory, each.instanceId).length === 0,
    )
    .map((each) => ({ kind: 'dismiss', side, node: targetOf(each) }));
