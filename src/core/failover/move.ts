/**
 * A move to the other side, step by step.
 *
 *   launch -> form -> copy -> isolate -> level -> verify -> switch -> drain -> retire
 *      |        |       |        |         |        |         |         |
 *      '--------+-------+--------+---------+--------+---------'         '--> back by another move
 *                         undo: everything as it was
 *
 * Until the switch users stay where they are, and everything is changed back when a step misses its deadline. The switch is one change
 * of the load balancer, because a session lives on one cluster only. Quorate never moves back by itself afterwards (I10).
 */
import { type Act, holding, type MoveAct, type Planned, type Tick } from '../acts.ts';
import { diagnoseOtherSide } from '../judge/diagnose.ts';
import {
  type CourierReport,
  type Instance,
  inventoryOf,
  isDetached,
  isLeaving,
  otherSide,
  targetOf,
} from '../observation.ts';
import { harmProblems } from '../safety/ownership.ts';
import { seconds } from '../seconds.ts';
import {
  type Diagnosis,
  type Failover,
  type FailoverPhase,
  type ForwardPhase,
  majorityOf,
  type SideDiagnosis,
  type State,
  withSide,
} from '../state.ts';
import {
  beginUndo,
  blocksInFailover,
  carryOut,
  isLate,
  killing,
  moveBack,
  nextPhase,
  planUndo,
} from './failover.ts';
import { dismissAll, drain, retire } from './old-side.ts';
import { isCarried, isLevel, reportOf, withCourier, withReport } from './sessions.ts';
import { dropUnreachableUndo, suspendAgain, withChange } from './undo.ts';
import {
  addPreviewRule,
  areUp,
  asRescue,
  isAllGone,
  isVerified,
  missingProof,
  prepareForUsers,
  reasonAgainstNewSide,
  reasonToStay,
  unjudgedWords,
} from './verify.ts';

export const planMove = (given: Tick, known: Failover): Planned => {
  const { policy, state: before, observation } = given;
  const other = otherSide(before.active);
  const seen = diagnoseOtherSide(policy, before, observation);
  const state = seen === null ? before : withSide(before, other, seen.memory);
  const tick = { ...given, state };
  const current = asRescue(tick, withReport(known, observation));
  const { holds } = tick;
  if (holds.length > 0) {
    const { lastTickMs } = before.sides[other];
    return holding(tick, { ...state, failover: withoutHeldTime(tick, current, lastTickMs) }, holds);
  }
  const routed = afterSwitch(tick, current);
  if ('plan' in routed) return routed;
  const kept = RESTORING.includes(routed.phase) ? dropUnreachableUndo(tick, routed) : routed;
  return kept === routed ? walk(tick, kept, seen) : carryOut(tick, kept, [], '');
};

const RESTORING: readonly FailoverPhase[] = ['retire', 'settle', 'undo'];

/** Events announce these phases before any of their acts is done. */
const TOLD_FIRST: readonly FailoverPhase[] = ['switch', 'undo'];

/**
 * Takes as many steps as this tick's observation allows: a step whose proof is there leads to the next one at once, and the first one
 * that acts or has to wait ends the tick. All of them are committed before any act.
 */
const walk = (tick: Tick, failover: Failover, seen: SideDiagnosis | null): Planned => {
  const needless = reasonToStay(tick, failover);
  const why = needless ?? reasonAgainstNewSide(tick, failover, seen);
  const planned =
    why === null
      ? STEPS[failover.phase](tick, failover, seen)
      : beginUndo(tick, failover, why, needless === null ? {} : { isStandbyFit: true });
  const { plan, state } = planned;
  const next = state.failover;
  const isOn = plan.kind === 'watch' && next !== null && next.phase !== failover.phase;
  return isOn && !TOLD_FIRST.includes(next.phase)
    ? checkAgainNow(tick, walk({ ...tick, state }, next, seen))
    : planned;
};

/** After a step was completed, the next look comes at once. */
const checkAgainNow = ({ observation: { nowMs } }: Tick, planned: Planned): Planned =>
  planned.plan.kind === 'watch'
    ? { ...planned, plan: { ...planned.plan, nextCheckAtMs: nowMs } }
    : planned;

/** Time in which a rail holds the failover counts for no deadline. */
const withoutHeldTime = (
  { observation: { nowMs } }: Tick,
  failover: Failover,
  seenAtMs: number,
): Failover => ({
  ...failover,
  // The other side may not have been read for longer than this has been held.
  phaseSinceMs: Math.min(nowMs, failover.phaseSinceMs + nowMs - (seenAtMs || nowMs)),
});

/**
 * Once the switch was asked for, only the load balancer's state tells where users are. When they are on the new side the move goes on,
 * unless that side is being removed already. While the load balancer cannot be read, nothing is done.
 */
const afterSwitch = (tick: Tick, failover: Failover): Failover | Planned => {
  const { state, observation } = tick;
  const { routing } = observation.move ?? {};
  const { phase, to, size } = failover;
  const isAsked = phase === 'undo' ? failover.isSwitchAsked : phase === 'switch';
  if (!isAsked) return failover;
  if (routing?.ok !== true) return carryOut(tick, failover, [], '');
  const isThere = routing.value.side === to;
  const there = inventoryOf(tick, to);
  const isGoing = phase === 'undo' && there.ok && there.value.desired < size;
  const isSeen = state.sides[to].lastTickMs > 0;
  if (isThere && isSeen && !isGoing) return onNewSide(tick, failover);
  if (phase === 'undo' && (isThere || routing.value.isHalf === true)) {
    const back = { kind: 'switch', side: failover.from } as const;
    return carryOut(tick, failover, [back], 'routing traffic back to the old group');
  }
  return failover;
};

const onNewSide = (tick: Tick, failover: Failover): Planned => {
  const { state } = tick;
  // The new size is the fleet's from now on, and users are where they belong.
  const changed = failover.changed.filter(({ what }) => what !== 'size');
  const { retirement, retained } = state;
  const next = withChange({ ...failover, changed }, [
    // An undo had begun to retain the group that has the traffic after all.
    retained === undefined
      ? null
      : { what: 'processes', side: retained.side, processes: retained.processes },
    retirement && { what: 'standby', side: failover.from, node: targetOf(retirement) },
  ]);
  const there = swapped(state);
  const abortedFor = failover.phase === 'undo' ? failover.abortedFor : null;
  return abortedFor === null
    ? nextPhase(tick, next, 'drain', there)
    : moveBack(tick, next, abortedFor, there);
};

/**
 * Users go to the other side from now on. Its members take their seats at once: they are the majority that was verified, and its
 * loss must be noticed.
 */
const swapped = (state: State): State => {
  const active = otherSide(state.active);
  const seats = state.sides[active].core.map((instanceId, at) => ({ seat: at + 1, instanceId }));
  // All of them were about members of the old side.
  const ended = { evictions: [], aside: [], retirement: null };
  const { remedy: _remedy, retained: _retained, ...rest } = withSide(state, active, { seats });
  return { ...rest, active, ...ended };
};

/** The other side gets its instances. */
const launch = (tick: Tick, failover: Failover): Planned => {
  const { policy, observation } = tick;
  const { size, to } = failover;
  const standby = inventoryOf(tick, to);
  if (!standby.ok) {
    return isLate(tick, failover, policy.launchDeadlineMs)
      ? beginUndo(tick, failover, `the standby cannot be read: ${standby.error}`)
      : carryOut(tick, failover, [], '');
  }
  const { instances } = standby.value;
  // Instances of an earlier move hold old sessions, which would override the ones that are carried now.
  const leaving = instances.filter(
    (each) =>
      isLeaving(each) &&
      !isDetached(each) &&
      each.ec2State !== 'terminated' &&
      each.launchedAtMs < failover.phaseSinceMs,
  );
  const staying = instances.filter((each) => !isLeaving(each));
  // More than the group shall have, and it has kept them: they are of an earlier move as well.
  if (staying.length > standby.value.desired) {
    const kept = dismissAll(to, standby.value, failover.phaseSinceMs);
    if (kept.length > 0) return carryOut(...isolateSickEarly(tick, failover, kept), LEFT_OVER);
  }
  const running = staying.filter(({ ec2State }) => ec2State === 'running').length;
  if ((running < size || leaving.length > 0) && isLate(tick, failover, policy.launchDeadlineMs)) {
    const count = `${running} of ${size} instances run after ${seconds(policy.launchDeadlineMs)}`;
    return beginUndo(tick, failover, `${count}: ${shortageOf(leaving)}`);
  }
  // A refused act is repeated, but does not delay a side that has all its instances.
  if (running >= size && leaving.length === 0) return nextPhase(tick, failover, 'form');
  const acts: MoveAct[] = [...suspendAgain(tick, failover)];
  if (standby.value.desired < size && leaving.length === 0) {
    const { inventory } = observation;
    const min = Math.min(size, inventory.ok ? inventory.value.min : size);
    acts.push({ kind: 'scale', side: to, min, desired: size });
  }
  return carryOut(
    ...isolateSickEarly(tick, failover, acts),
    `launching ${size} instances in the standby group`,
  );
};

const LEFT_OVER = 'terminating instances left from an earlier failover';

const shortageOf = ([first]: readonly Instance[]): string =>
  first === undefined
    ? 'is there capacity?'
    : `${first.instanceId} from an earlier failover has not terminated yet`;

/** All new members must list each other and no other member. At the deadline a majority is enough; the ladder replaces the rest. */
const form = (tick: Tick, failover: Failover, seen: SideDiagnosis | null): Planned => {
  const { policy } = tick;
  const standby = inventoryOf(tick, failover.to);
  const leaving = (standby.ok ? standby.value.instances : []).filter(isLeaving);
  const core = (seen?.cluster.core ?? []).filter((id) =>
    leaving.every(({ instanceId }) => instanceId !== id),
  );
  const lists = core.map((id) => seen?.memory.nodes[id]?.view?.length ?? 0);
  const isWhole = core.length >= failover.size && lists.every((count) => count === core.length);
  const isOver = isLate(tick, failover, policy.startupGraceMs);
  if (isWhole || (isOver && core.length >= majorityOf(failover.size))) {
    return nextPhase(tick, failover, afterForm(tick));
  }
  const done = `${core.length} of ${failover.size} members found each other`;
  const ready = areUp(tick, failover, seen) ? prepareForUsers(tick, failover) : [];
  const acts = [...ready, ...suspendAgain(tick, failover)];
  return isOver
    ? beginUndo(
        tick,
        failover,
        `the standby cluster does not form: ${done} after ${seconds(policy.startupGraceMs)}${unjudgedWords(seen)}`,
      )
    : carryOut(...isolateSickEarly(tick, failover, acts), done);
};

/** Sessions come from members that can be read; when there is none, from the vault. */
const afterForm = (tick: Tick): ForwardPhase => {
  const { policy } = tick;
  if (isAllGone(tick)) return policy.vault === null ? 'verify' : 'restore';
  return policy.sessions ? 'copy' : 'verify';
};

const copy = (tick: Tick, failover: Failover): Planned => {
  const { policy } = tick;
  if (isAllGone(tick)) return nextPhase(tick, failover, 'verify');
  const report = reportOf(tick.observation, failover);
  if (report !== null && report.passes >= 1) return nextPhase(tick, failover, 'isolate');
  if (isLate(tick, failover, policy.copyDeadlineMs)) {
    const why = `the sessions were not copied after ${seconds(policy.copyDeadlineMs)}`;
    return failover.begunBy === 'loss'
      ? nextPhase(tick, failover, 'verify')
      : beginUndo(tick, failover, why);
  }
  return carryOut(...carryingOn(tick, failover), 'copying the sessions');
};

/** While the courier works, the load balancer finds out that the new side's targets are well. */
const carryingOn = (tick: Tick, before: Failover): ReturnType<typeof withCourier> => {
  const [, failover, acts] = withCourier(tick, before);
  return [tick, failover, [...prepareForUsers(tick, failover), ...acts]];
};

const isolate = (tick: Tick, failover: Failover): Planned => {
  const { policy } = tick;
  if (failover.isPlanned) return nextPhase(tick, failover, 'level');
  const isolated = isolateSick(tick, failover);
  if (isolated.acts.length > 0) {
    return carryOut(tick, isolated.failover, isolated.acts, 'killing the unhealthy members');
  }
  return toIsolate(tick).length === 0 || isLate(tick, failover, 2 * policy.killDeadlineMs)
    ? nextPhase(tick, failover, 'level')
    : carryOut(...carryingOn(tick, failover), 'copying the sessions');
};

/** With `prefer: mitigation` sick members are killed at once: users' calls count for more than sessions that only the sick members hold. */
const isolateSickEarly = (
  tick: Tick,
  failover: Failover,
  acts: readonly Act[],
): [tick: Tick, failover: Failover, acts: readonly Act[]] => {
  const isUrgent = failover.begunBy === 'loss' && tick.policy.prefer === 'mitigation';
  if (!isUrgent) return [tick, failover, acts];
  const isolated = isolateSick(tick, failover);
  return [tick, isolated.failover, [...acts, ...isolated.acts]];
};

/**
 * Kills the unhealthy members of the old group, as far as the gate allows. The healthy ones then promote their backups, and requests
 * stop waiting.
 *
 * @returns the acts that are due, and the record that they were asked for
 */
const isolateSick = (
  tick: Tick,
  failover: Failover,
): { readonly failover: Failover; readonly acts: readonly Act[] } => {
  const { inventory, nowMs } = tick.observation;
  if (!inventory.ok || nowMs - failover.isolatedAtMs < AGAIN_MS) return { failover, acts: [] };
  // They stay registered: the load balancer checks them itself, and a member that recovers gets calls again.
  const acts = toIsolate(tick)
    .filter((each) => harmProblems(inventory.value, each.instanceId).length === 0)
    .map((each) => killing(tick, each, failover));
  return { failover: acts.length === 0 ? failover : { ...failover, isolatedAtMs: nowMs }, acts };
};

/** Asked again after this long: SSM dispatches and reports in 3 s, and two rounds show whether members still list the victim. */
const AGAIN_MS = 8_000;

/** Unhealthy members that healthy ones wait for. */
const toIsolate = (tick: Tick): readonly Diagnosis[] =>
  tick.nodes.filter(
    (node) =>
      (node.condition === 'Zombie' || node.condition === 'Stuck') &&
      tick.cluster.core.length > 0 &&
      blocksInFailover(tick, node).length === 0,
  );

const level = (tick: Tick, failover: Failover): Planned => {
  const { policy } = tick;
  if (isAllGone(tick)) return nextPhase(tick, failover, 'verify');
  if (isLevel(tick, failover)) return nextPhase(tick, failover, 'verify');
  if (isLate(tick, failover, policy.levelDeadlineMs)) {
    if (failover.begunBy === 'order') {
      return beginUndo(tick, failover, 'session replication did not catch up in time');
    }
    if (policy.prefer === 'mitigation') return nextPhase(tick, failover, 'verify');
  }
  return carryOut(...carryingOn(tick, failover), 'copying the sessions');
};

/**
 * When no member of the old side can be read: the vault's last generation is restored on the new side. It never stops
 * the move, because a cluster without sessions is better than none.
 */
const restoreVault = (tick: Tick, failover: Failover): Planned => {
  const { policy, observation } = tick;
  const report = reportOf(observation, failover);
  const isFailing = report?.phase === 'failed' && isLate(tick, failover, FAILING_MS);
  const limitMs = policy.prefer === 'data' ? policy.copyDeadlineMs : policy.levelDeadlineMs;
  const isOver = report?.phase === 'ended' || isLevel(tick, failover);
  if (isOver || isFailing || isLate(tick, failover, limitMs)) {
    const because = `${failover.because}; ${describeRestored(report)}`;
    return nextPhase(tick, { ...failover, because }, 'verify');
  }
  const [, asked, acts] = withCourier(tick, failover, true);
  const all = [...addPreviewRule(tick, failover), ...acts];
  return carryOut(tick, asked, all, 'restoring the latest session snapshot');
};

/** What is refused or cannot be read now may be read in a moment, not in minutes. */
const FAILING_MS = 15_000;

/** What was restored and how old it is, for all later sentences about this failover. */
const describeRestored = (report: CourierReport | null): string =>
  report === null
    ? 'the snapshot was not restored in time: session replication did not report'
    : `snapshot: ${report.moved} sessions restored, ${report.detail}`;

/** Users go where a call was answered, where the load balancer finds all well, and which is not behind. */
const verify = (tick: Tick, failover: Failover): Planned => {
  const { policy, observation } = tick;
  const { routing } = observation.move ?? {};
  if (policy.sessions && isLeft(tick, failover)) return nextPhase(tick, failover, 'copy');
  if (isVerified(tick, failover) && routing?.ok === true && routing.value.side === failover.from) {
    return nextPhase(tick, failover, 'switch');
  }
  if (isLate(tick, failover, policy.verifyDeadlineMs)) {
    return beginUndo(tick, failover, missingProof(tick, failover));
  }
  const carried = isCarried(failover) ? carryingOn(tick, failover) : null;
  return carryOut(
    ...(carried ?? [tick, failover, prepareForUsers(tick, failover)]),
    'verifying the new group',
  );
};

/** No member could be read before, and now one can. */
const isLeft = (tick: Tick, failover: Failover): boolean => {
  const [, , acts] = withCourier(tick, failover);
  return !isCarried(failover) && !isAllGone(tick) && acts.length > 0;
};

/** Asked for only while all of it is still verified, whenever that was found first. */
const switchOver = (tick: Tick, failover: Failover): Planned => {
  if (isLate(tick, failover, tick.policy.switchDeadlineMs)) {
    return beginUndo(tick, failover, 'the load balancer did not apply the change');
  }
  const acts = isVerified(tick, failover) ? [{ kind: 'switch', side: failover.to } as const] : [];
  return carryOut(tick, failover, acts, 'routing all traffic to the new group');
};

type Take = (tick: Tick, failover: Failover, seen: SideDiagnosis | null) => Planned;

const STEPS: Readonly<Record<FailoverPhase, Take>> = {
  launch,
  form,
  copy,
  isolate,
  level,
  restore: restoreVault,
  verify,
  switch: switchOver,
  drain,
  retire,
  undo: planUndo,
  settle: planUndo,
  // A rebuilding's alone.
  replace: planUndo,
};
