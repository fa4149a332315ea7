/**
 * The eviction sequence as a state machine: which step comes next, and what confirms the previous one.
 *
 *   final check -> deregister -> kill -> (no member lists it) -> replace -> (terminated) -> done
 *                                 |                                ^ |
 *                                 | host unreachable: in parallel  | '--> terminate by force
 *                                 | unconfirmed in time, or failed |
 *                                 '-------> fence on the peers ----'
 *                                             lifted if no peer applies it
 *
 * A fence is a set of firewall rules on the peers that block the victim's address. A restart (restart.ts) takes the
 * place of `replace` if the host confirms the kill, whether or not the victim was fenced meanwhile.
 *
 * With one backup, the step `kill` has two parts: a quarantine, and the kill itself once new backups are made
 * (quarantine-first.ts).
 *
 * The final check is the last point at which an eviction is cancelled. Its result is valid for as long as the kill may
 * take. After a longer interruption (`quorate pause`, a handover, blind probers) the check is repeated, unless the
 * peers were asked to fence, because then the eviction must continue.
 *
 * A step that fails permanently, or is not confirmed by its deadline, is followed by the next one. A step whose
 * response was lost or throttled is retried until its deadline. That is safe, because hosts accept a repeated fence
 * number and AWS accepts a repeated termination.
 */

import { isTerminating } from '../../facts/instance.ts';
import { COMMAND_EXPIRY_MS, type KillState } from '../../facts/operation.ts';
import type { Action, ActionOutcome, Assessment } from '../../model/actions.ts';
import type { CommandStatus } from '../../model/observed/commands.ts';
import { targetOf } from '../../model/observed/identity.ts';
import type { Instance } from '../../model/observed/inventory.ts';
import {
  actionOfStep,
  causeOf,
  type Eviction,
  type EvictionStep,
  type EvictionStepName,
  evictionStepOf,
  type Fence,
} from '../../model/stored/eviction.ts';
import { type Peers, refusalForFence } from '../../safety/fence-peers.ts';
import { QUARANTINE_EXITS, TOO_LATE } from '../host-commands.ts';
import {
  beginFence,
  commandBatchesOf,
  FENCE_EFFECT_DUE_MS,
  fenceAct,
  isOnItsWay,
  isPartialMasterFence,
  mayBeApplied,
  rollBackFence,
  stateOfFence,
} from './fence.ts';

/** Starts an eviction step, and replaces the record of an earlier attempt. */
const beginStep = (eviction: Eviction, rung: EvictionStepName, startedAtMs: number, deadlineMs: number): Eviction => ({
  ...eviction,
  rungs: [
    ...eviction.rungs.filter((each) => each.rung !== rung),
    { rung, startedAtMs, deadlineMs, outcome: 'unknown', detail: '', commandId: null },
  ],
});

const withStep = (eviction: Eviction, name: EvictionStepName, change: Partial<EvictionStep>): Eviction => ({
  ...eviction,
  rungs: eviction.rungs.map((rung) => (rung.rung === name ? { ...rung, ...change } : rung)),
});

const withStepOutcome = (
  eviction: Eviction,
  name: EvictionStepName,
  outcome: EvictionStep['outcome'],
  detail: string,
): Eviction => withStep(eviction, name, { outcome, detail });

/** Begins the fence step anew, so that the hosts have its full time to report on a repeated command. */
export const withFenceStepRestarted = (eviction: Eviction, context: EvictionContext): Eviction =>
  beginStep(withEvictedAt(eviction, context), 'fence', context.nowMs, context.nowMs + context.policy.fenceDeadlineMs);

/** Marks the termination as done. The instance is gone, whether or not Quorate terminated it. */
export const withTerminationDone = (eviction: Eviction): Eviction =>
  withStepOutcome(eviction, evictionStepOf(eviction, 'terminate') ? 'terminate' : 'replace', 'done', 'gone');

/** No response was recorded: the call may or may not have happened, and is safe to repeat. */
const hasNoAnswer = (rung: EvictionStep | undefined): boolean => rung?.outcome === 'unknown';

/** Records the outcome of an AWS call in its eviction step. */
export const withActionOutcome = (
  eviction: Eviction,
  { kind, outcome, detail, commandId, finishedAtMs }: ActionOutcome,
): Eviction => ({
  ...eviction,
  rungs: eviction.rungs.map((rung) =>
    actionOfStep(rung) === kind && (rung.outcome === 'unknown' || rung.outcome === 'pending')
      ? {
          ...rung,
          ...outcomeOf(kind, outcome),
          detail,
          commandId: commandId ?? rung.commandId,
          ...(rung.rung === 'kill' && outcome === 'done' && { sentAtMs: finishedAtMs }),
        }
      : rung,
  ),
});

/** An accepted kill, fence or termination stays pending until its effect is observed. */
const outcomeOf = (kind: Action['kind'], outcome: ActionOutcome['outcome']): Pick<EvictionStep, 'outcome'> => {
  if (outcome === 'deferred') return { outcome: 'unknown' };
  // A fence command that failed may still have been applied on some hosts. So the step stays pending until
  // `followFence` has dealt with those hosts.
  if (kind === 'fence') return { outcome: 'pending' };
  return { outcome: outcome === 'done' && kind !== 'deregister' ? 'pending' : outcome };
};

/** What is currently observed about the victim. */
export interface EvictionContext extends Pick<Assessment, 'policy'> {
  /** Whether any cluster member lists the victim; `null` when there is no majority partition to ask. */
  readonly listed: boolean | null;
  /** Whether any peer listed the victim in the latest probe round. A single round does not confirm that it has left. */
  readonly listedLast: boolean;
  /** Neither quorum nor its loss is confirmed in this tick, as when a peer has missed a probe. */
  readonly mayHaveQuorum: boolean;
  /** The victim has passed its probes in this tick, and is in the majority partition. */
  readonly isHealthy: boolean;
  /** `null` when the instance is missing from the inventory, perhaps only temporarily. */
  readonly instance: Instance | null;
  /** EC2 has terminated the instance, or it is permanently missing from the inventory. */
  readonly isGone: boolean;
  /** The status of the SSM kill command. */
  readonly command: CommandStatus | null;
  readonly kill: KillState;
  /** The host is to quarantine the victim before it kills it. */
  readonly beginsWithQuarantine: boolean;
  /** A victim that is quarantined stays so, because the others have not made new backups yet. */
  readonly awaitsBackups: boolean;
  /** The host kills no process that started after this time. */
  readonly startedBeforeMs: number;
  /** The victim's host cannot run SSM commands. */
  readonly hostSilent: boolean;
  /** The victim's host loses packets, so the kill may not reach it, nor the news of the kill its peers. */
  readonly losesPackets: boolean;
  /** The victim is to be started again on its host, once the host has confirmed the kill (restart-begin.ts). */
  readonly endsInRestart: boolean;
  readonly peers: Peers;
  /** The fence (firewall rules on the peers that block the victim's address); `null` if none was started. */
  readonly fence: Fence | null;
  readonly seats: number;
  readonly nowMs: number;
}

/** The result of advancing an eviction. Without actions, the eviction waits. */
export interface EvictionProgress {
  readonly eviction: Eviction;
  readonly fence: Fence | null;
  readonly acts: readonly Action[];
  readonly lastLook: boolean;
  readonly reason: string;
}

const wait = (eviction: Eviction, { fence }: Pick<EvictionContext, 'fence'>): EvictionProgress => ({
  eviction,
  fence,
  acts: [],
  lastLook: false,
  reason: '',
});

/**
 * Whether the final check is missing or outdated. None is needed if AWS is terminating the victim, its peers are
 * fencing it, or an operator or a graceful replacement began the eviction: it then continues in any case.
 */
export const needsFinalCheck = (eviction: Eviction, context: EvictionContext): boolean =>
  causeOf(eviction) === 'failure' && isDiagnosisOutdated(eviction, context);

export const isDiagnosisOutdated = (
  { confirmedAtMs }: Eviction,
  { policy, instance, fence, nowMs }: EvictionContext,
): boolean =>
  fence === null &&
  (instance === null || !isTerminating(instance)) &&
  nowMs - (confirmedAtMs ?? 0) > policy.killDeadlineMs + policy.lateAfterMs;

/** The first steps, deregister and kill. They run together once the final check has confirmed the diagnosis. */
export const firstEvictionSteps = (before: Eviction, context: EvictionContext): EvictionProgress => {
  const { policy, fence, nowMs } = context;
  const opened = beginStep(before, 'deregister', nowMs, nowMs);
  const killing = beginStep(opened, 'kill', nowMs, nowMs + policy.killDeadlineMs);
  const eviction = context.beginsWithQuarantine ? withStep(killing, 'kill', { isQuarantine: true }) : killing;
  const lastLook = causeOf(before) === 'failure';
  const step = { eviction, fence, acts: firstActs(eviction, context), lastLook, reason: 'evict' };
  // If the kill is not expected to take the victim out of the cluster, the fence starts at the same time.
  return context.hostSilent || (context.losesPackets && !context.endsInRestart) ? withFence(step, context) : step;
};

const firstActs = (
  eviction: Eviction,
  { startedBeforeMs }: EvictionContext,
): readonly Extract<Action, { kind: 'deregister' | 'kill' | 'quarantine' }>[] => [
  { kind: 'deregister', target: targetOf(eviction) },
  {
    kind: evictionStepOf(eviction, 'kill')?.isQuarantine === true ? 'quarantine' : 'kill',
    target: targetOf(eviction),
    fence: eviction.fence,
    notAfterMs: evictionStepOf(eviction, 'kill')?.deadlineMs ?? eviction.startedAtMs,
    startedBeforeMs,
  },
];

/** Advances an eviction that has passed its final check. */
export const nextEvictionStep = (before: Eviction, context: EvictionContext): EvictionProgress => {
  const known = withEvictedAt(withCommand(before, context), context);
  if (context.isGone) return fenceTerminatedMember(withTerminationDone(known), context);
  if (context.instance === null) return wait(known, context);
  const terminate = evictionStepOf(known, 'terminate');
  if (terminate !== undefined) return followTermination(known, terminate, context);
  const replace = evictionStepOf(known, 'replace');
  if (replace !== undefined) {
    const isOverdue = context.nowMs >= replace.deadlineMs || replace.outcome === 'failed';
    return isOverdue ? startTermination(known, 'terminate', context) : followTermination(known, replace, context);
  }
  const first = evictionStepOf(known, 'kill');
  if (first?.isQuarantine === true) {
    if (first.outcome === 'failed') return afterQuarantine(known, false, context);
    // The host's answer may be late or lost. If the victim has left without one, it may be quarantined or fenced.
    if (first.outcome === 'done' || (known.evictedAtMs !== null && !context.hostSilent))
      return afterQuarantine({ ...known, wasQuarantined: true }, true, context);
  }
  if (isLateKillRepeated(known, context)) return repeatLateKill(known, context);
  if (known.evictedAtMs !== null) return afterDeparture(known, context);
  const { eviction, step } = advanceFence(known, context);
  if (step !== null) return step;
  const kill = evictionStepOf(eviction, 'kill');
  const isKillOver = kill === undefined || kill.outcome === 'failed' || context.nowMs >= kill.deadlineMs;
  if (!isKillOver) return retryFirstSteps(eviction, kill, context);
  return isDepartureAwaited(eviction, context)
    ? wait(eviction, context)
    : startTermination(eviction, 'replace', context);
};

/** No member lists the victim any more. */
const afterDeparture = (eviction: Eviction, context: EvictionContext): EvictionProgress => {
  const kill = evictionStepOf(eviction, 'kill');
  if (!isKillResultAwaited(eviction, context)) return startTermination(eviction, 'replace', context);
  return kill !== undefined && eviction.wasQuarantined === true
    ? retryFirstSteps(eviction, kill, context)
    : wait(eviction, context);
};

/** A quarantine that has failed is followed by the kill at once, as if it had not been tried. */
const afterQuarantine = (before: Eviction, isHeld: boolean, context: EvictionContext): EvictionProgress => {
  const { policy, fence, nowMs } = context;
  if (isHeld && context.awaitsBackups) {
    const { eviction, step } = advanceFence(before, context);
    return step ?? wait(eviction, context);
  }
  // A kill expires soon only because its victim may recover meanwhile.
  const expiryMs = isHeld || fence !== null ? COMMAND_EXPIRY_MS : policy.killDeadlineMs;
  // A suspended process cannot recover, so the diagnosis is as good as new.
  const eviction = beginStep(isHeld ? { ...before, confirmedAtMs: nowMs } : before, 'kill', nowMs, nowMs + expiryMs);
  return {
    ...wait(eviction, context),
    acts: firstActs(eviction, context).filter(({ kind }) => kind === 'kill'),
    lastLook: needsFinalCheck(eviction, context),
    reason: isHeld ? 'its quarantine is no longer needed' : 'its host has not quarantined it',
  };
};

/** How long after the kill's deadline its result can still arrive: 5 s to die (infra/host/kill-member.sh), and as long for SSM. */
const KILL_RESULT_MS = 10_000;

/**
 * Whether to wait for the result of the kill, although no member lists the victim any more. Waiting harms nobody then.
 * A restart needs the host's confirmation. And the member may have left the member lists because somebody restarted it,
 * which only the host's answer shows.
 */
const isKillResultAwaited = (eviction: Eviction, { fence, endsInRestart, nowMs }: EvictionContext): boolean => {
  const kill = evictionStepOf(eviction, 'kill');
  if (kill === undefined || kill.outcome === 'failed') return false;
  if (endsInRestart) return nowMs < kill.deadlineMs + KILL_RESULT_MS;
  return kill.outcome !== 'done' && causeOf(eviction) !== 'command' && fence === null && nowMs < kill.deadlineMs;
};

/**
 * Whether a kill that reached its host too late is sent once more. The first kill expires within seconds, because the
 * member may recover meanwhile. A member that is being fenced is never let back in, so that reason no longer holds.
 */
const isLateKillRepeated = (eviction: Eviction, { command, fence, endsInRestart, nowMs }: EvictionContext): boolean =>
  endsInRestart &&
  command?.status === 'failed' &&
  command.exitCode === TOO_LATE &&
  fence !== null &&
  stateOfFence(fence) !== 'failed' &&
  nowMs < (evictionStepOf(eviction, 'kill')?.startedAtMs ?? 0) + COMMAND_EXPIRY_MS;

/** The fence travels as slowly as the kill, so it gets the same new deadline. */
const repeatLateKill = (before: Eviction, context: EvictionContext): EvictionProgress => {
  const deadlineMs = context.nowMs + COMMAND_EXPIRY_MS;
  const killing = withStep(before, 'kill', { deadlineMs, outcome: 'unknown', detail: '', commandId: null });
  const eviction = withStep(killing, 'fence', { deadlineMs });
  const acts = firstActs(eviction, context).filter(({ kind }) => kind === 'kill');
  return { ...wait(eviction, context), acts, reason: 'the first kill reached its host too late' };
};

const withCommand = (eviction: Eviction, { command }: EvictionContext): Eviction => {
  if (command === null || command.status === 'pending' || command.status === 'unknown') return eviction;
  const outcome = command.status === 'succeeded' ? 'done' : 'failed';
  const isHeld =
    command.status === 'failed' &&
    command.exitCode === QUARANTINE_EXITS.unverified &&
    evictionStepOf(eviction, 'kill')?.isQuarantine === true;
  return withStepOutcome(isHeld ? { ...eviction, wasQuarantined: true } : eviction, 'kill', outcome, command.detail);
};

/**
 * Whether a restart waits for the peers to confirm that the victim has left. This round's lists may be older than its
 * death, and a busy peer can miss a probe. If quorum is really lost, no confirmation will come.
 */
const isDepartureAwaited = (eviction: Eviction, context: EvictionContext): boolean =>
  (context.listed === true || context.mayHaveQuorum) && context.endsInRestart && isKillResultAwaited(eviction, context);

const withEvictedAt = (eviction: Eviction, { listed, nowMs }: EvictionContext): Eviction =>
  listed === false && eviction.evictedAtMs === null ? { ...eviction, evictedAtMs: nowMs } : eviction;

/**
 * Retries the first steps if they got no response; the kill is retried until its original deadline. Each retry of the
 * kill gets a full deadline of its own, because SSM takes seconds just to dispatch it.
 */
const retryFirstSteps = (before: Eviction, kill: EvictionStep, context: EvictionContext): EvictionProgress => {
  const { policy, fence, nowMs } = context;
  const isLost = hasNoAnswer(kill) && nowMs < kill.startedAtMs + policy.killDeadlineMs;
  const deadlineMs = nowMs + policy.killDeadlineMs;
  const eviction = isLost ? withStep(before, 'kill', { deadlineMs }) : before;
  const acts = firstActs(eviction, context).filter(({ kind }) =>
    kind === 'deregister' ? hasNoAnswer(evictionStepOf(eviction, kind)) : isLost,
  );
  return { eviction, fence, acts, lastLook: false, reason: 'ask again' };
};

const startTermination = (
  eviction: Eviction,
  rung: 'replace' | 'terminate',
  context: EvictionContext,
): EvictionProgress => ({
  eviction: beginStep(eviction, rung, context.nowMs, context.nowMs + terminationTimeoutMs(eviction, rung, context)),
  fence: context.fence,
  acts: [terminationAction(rung, eviction)],
  lastLook: needsFinalCheck(eviction, context),
  reason: rung === 'replace' ? replaceReason(eviction) : 'it is still there',
});

const terminationTimeoutMs = (
  { evictedAtMs }: Eviction,
  rung: 'replace' | 'terminate',
  { policy }: EvictionContext,
): number => {
  if (rung === 'terminate') return policy.terminateDeadlineMs;
  return evictedAtMs === null ? policy.replaceUnprovenDeadlineMs : policy.replaceDeadlineMs;
};

const terminationAction = (kind: 'replace' | 'terminate', eviction: Eviction): Action =>
  kind === 'replace' ? { kind, target: targetOf(eviction), shrink: false } : { kind, target: targetOf(eviction) };

const replaceReason = (eviction: Eviction): string => {
  if (eviction.evictedAtMs !== null) return 'it is out of the cluster';
  const fence = evictionStepOf(eviction, 'fence');
  const tried = fence === undefined ? '' : `, and its peers could not fence it (${fence.detail})`;
  return `it may still be a cluster member, and ${unconfirmedKillReason(eviction)}${tried}`;
};

const unconfirmedKillReason = (eviction: Eviction): string => {
  const kill = evictionStepOf(eviction, 'kill');
  return kill?.outcome === 'done'
    ? `its peers have not confirmed that it left (${kill.detail})`
    : `the kill was not confirmed (${kill?.detail || 'no answer in time'})`;
};

/** Waits for a termination in progress, or retries it if the response was lost or throttled. */
const followTermination = (eviction: Eviction, rung: EvictionStep, context: EvictionContext): EvictionProgress => {
  const kind = rung.rung === 'terminate' ? 'terminate' : 'replace';
  if (kind === 'terminate' && (context.nowMs >= rung.deadlineMs || rung.outcome === 'failed')) {
    return startTermination(eviction, 'terminate', context);
  }
  if (!hasNoAnswer(rung) || (context.instance !== null && isTerminating(context.instance)))
    return wait(eviction, context);
  // Auto Scaling rejects every call until the load balancer has drained the instance (300 s by default).
  const isDraining = context.instance?.lifecycle === 'EnteringStandby';
  if (kind === 'replace' && isDraining) return wait(eviction, context);
  const acts = [terminationAction(kind, eviction)];
  const lastLook = needsFinalCheck(eviction, context);
  return { eviction, fence: context.fence, acts, lastLook, reason: `ask again to ${kind}` };
};

/** The instance is gone, so the only step left is to fence its address while the cluster still lists it. */
const fenceTerminatedMember = (eviction: Eviction, context: EvictionContext): EvictionProgress => {
  const rung = evictionStepOf(eviction, 'fence');
  if (context.listed !== true || isFailedOrSkipped(rung)) return wait(eviction, context);
  if (rung !== undefined) return followFence(eviction, rung, context);
  const step = withFence(
    { ...wait(eviction, { fence: null }), reason: 'it is gone, but is still a cluster member' },
    context,
  );
  return step.acts.length > 0 ? step : wait(step.eviction, context);
};

const isFailedOrSkipped = (rung: EvictionStep | undefined): boolean =>
  rung?.outcome === 'failed' || rung?.outcome === 'skipped';

/** The result of considering the fence step. `step` is `null` when the eviction continues without a fence. */
interface FenceDecision {
  readonly eviction: Eviction;
  readonly step: EvictionProgress | null;
}

/** Starts the fence step when it is due, and monitors it afterwards. The step is skipped if a fence is not possible. */
const advanceFence = (eviction: Eviction, context: EvictionContext): FenceDecision => {
  const rung = evictionStepOf(eviction, 'fence');
  // A fence step that has neither a response nor a fence record has not really begun: a check made just before the
  // action stopped it from being sent.
  const isBegun = rung !== undefined && (!hasNoAnswer(rung) || context.fence !== null);
  if (isBegun && !isSkipOutdated(rung, context)) {
    // A replacement does not wait for a late fence, which stays on its way. A restart has nothing else to wait for.
    if (isFenceLate(rung, context) && !context.endsInRestart)
      return { eviction: withStep(eviction, 'fence', { detail: 'no answer yet' }), step: null };
    return { eviction, step: isFailedOrSkipped(rung) ? null : followFence(eviction, rung, context) };
  }
  if (!isFenceDue(eviction, context) || !context.listedLast) return { eviction, step: null };
  const lastLook = needsFinalCheck(eviction, context);
  const reason = context.hostSilent ? 'its host cannot run SSM commands' : unconfirmedKillReason(eviction);
  const step = withFence({ ...wait(eviction, { fence: null }), lastLook, reason }, context);
  return { eviction: step.eviction, step: step.acts.length > 0 ? step : null };
};

/**
 * Whether a fence was skipped but is possible now, and is better than a replacement. The member that would follow a
 * master may have been killed since, and a restart is not given up because the master missed one probe.
 */
const isSkipOutdated = ({ outcome }: EvictionStep, { peers, seats, endsInRestart }: EvictionContext): boolean =>
  outcome === 'skipped' && (peers.isMaster || endsInRestart) && refusalForFence(peers, seats) === null;

const isFenceDue = (eviction: Eviction, { policy, hostSilent, nowMs }: EvictionContext): boolean => {
  const kill = evictionStepOf(eviction, 'kill');
  if (hostSilent || kill === undefined || kill.outcome === 'failed') return true;
  // A kill that SSM has not accepted yet is retried first, because SSM would not accept the fence either.
  if (hasNoAnswer(kill)) return nowMs >= kill.deadlineMs;
  const plannedAtMs = kill.deadlineMs - policy.killDeadlineMs;
  // The fence is due `fenceAfterMs` after the kill was sent, but no later than `latestMs`. Otherwise a slow SSM
  // SendCommand call could push it past the kill's deadline, and the instance would be replaced without a fence.
  const latestMs = Math.max(kill.deadlineMs, plannedAtMs + policy.fenceAfterMs);
  return nowMs >= Math.min((kill.sentAtMs ?? plannedAtMs) + policy.fenceAfterMs, latestMs);
};

/** Adds the fence step, or records why it is skipped. */
const withFence = (step: EvictionProgress, context: EvictionContext): EvictionProgress => {
  const { policy, peers, seats, nowMs } = context;
  const why = refusalForFence(peers, seats);
  const eviction = beginStep(step.eviction, 'fence', nowMs, nowMs + policy.fenceDeadlineMs);
  if (why !== null) return { ...step, eviction: withStepOutcome(eviction, 'fence', 'skipped', why) };
  const fence = beginFence(eviction, context);
  const acts = commandBatchesOf(fence, peers.areAgentsOnline).map((hosts) => fenceAct(fence, hosts, nowMs, seats));
  return { ...step, eviction, fence, acts: [...step.acts, ...acts] };
};

/**
 * Waits for the peers' hosts to report on the fence. If it fails, or shows no effect by its deadline, the next step follows.
 * A fence that a peer has applied, or may have, stays meanwhile, because its effect may only be late. It is lifted if its victim is
 * healthy again, unless that is the Hazelcast master and the fence is half applied (see fence.ts).
 */
const followFence = (eviction: Eviction, rung: EvictionStep, context: EvictionContext): EvictionProgress => {
  const { fence, nowMs } = context;
  const state = fence === null ? 'failed' : stateOfFence(fence);
  if (isFenceLate(rung, context))
    return wait(withStep(eviction, 'fence', { deadlineMs: rung.startedAtMs + FENCE_EFFECT_DUE_MS }), context);
  if (fence !== null && state !== 'failed' && nowMs < rung.deadlineMs) {
    const isHolding = state === 'holds';
    return wait(isHolding ? withStepOutcome(eviction, 'fence', 'done', 'holds') : eviction, context);
  }
  // The next round may confirm that the victim has left.
  if (fence !== null && !context.listedLast && nowMs < rung.startedAtMs + FENCE_EFFECT_DUE_MS)
    return wait(eviction, context);
  const isStaying = fence !== null && (isPartialMasterFence(fence) || (mayBeApplied(fence) && !context.isHealthy));
  const detail = `${fenceFailureReason(fence)}; ${isStaying ? describeStaying(fence) : 'undone'}`;
  return wait(withStepOutcome(eviction, 'fence', 'failed', detail), {
    fence: fence === null || isStaying ? fence : rollBackFence(fence),
  });
};

/** The fence has passed its deadline without an answer. That is no failure for as long as a host would still carry it out. */
const isFenceLate = (rung: EvictionStep, { fence, nowMs }: EvictionContext): boolean =>
  rung.outcome === 'pending' &&
  fence !== null &&
  isOnItsWay(fence) &&
  nowMs >= rung.deadlineMs &&
  nowMs < rung.startedAtMs + FENCE_EFFECT_DUE_MS;

const describeStaying = (fence: Fence): string =>
  isPartialMasterFence(fence) ? 'existing fences stay, and the other hosts are asked again' : 'the fence stays';

const fenceFailureReason = (fence: Fence | null): string => {
  const host = fence?.hosts.find(({ status }) => status === 'failed');
  return host === undefined
    ? 'not all of its peers answered in time, or it did not help'
    : `${host.instanceId}: ${host.detail}`;
};
