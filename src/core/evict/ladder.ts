/**
 * The eviction ladder as a state machine: which rung comes next, and what proves the last one.
 *
 *   last look -> deregister -> kill -> (gone from every list) -> replace -> (terminated) -> done
 *                               |                                  ^ |
 *                               | host silent: at once beside it   | '--> terminate by force
 *                               | no proof in time, or refused     |
 *                               '-------> fence by peers ----------'
 *                                           undone where it does not hold
 *
 * Only the last look can stop an eviction. It is valid for as long as the kill may take: after a longer
 * break (a pause, a hand-over, blind observers) there is another look first, unless the peers were asked
 * to fence, because then the eviction must go on. A rung that was refused for good, or has no proof by its
 * deadline, is followed by the next one. One whose reply was lost or deferred is repeated until then, which
 * is safe: hosts accept a repeated fence number, and AWS a repeated termination.
 */

import type { Act, ActOutcome, Situation } from '../acts.ts';
import { type CommandStatus, type Instance, targetOf } from '../observation.ts';
import { type Eviction, type Fence, type Rung, type RungName, rungOf } from '../state.ts';
import {
  beginFence,
  fenceAct,
  isHalf,
  ordersOf,
  type Peers,
  refusalForFence,
  stateOfFence,
  undo,
} from './fence.ts';

/** Begins a rung, once more if need be. */
const beginRung = (
  eviction: Eviction,
  rung: RungName,
  startedAtMs: number,
  deadlineMs: number,
): Eviction => ({
  ...eviction,
  rungs: [
    ...eviction.rungs.filter((each) => each.rung !== rung),
    { rung, startedAtMs, deadlineMs, outcome: 'unknown', detail: '', commandId: null },
  ],
});

const settleRung = (
  eviction: Eviction,
  name: RungName,
  outcome: Rung['outcome'],
  detail: string,
): Eviction => ({
  ...eviction,
  rungs: eviction.rungs.map((rung) => (rung.rung === name ? { ...rung, outcome, detail } : rung)),
});

const withDeadline = (eviction: Eviction, name: RungName, deadlineMs: number): Eviction => ({
  ...eviction,
  rungs: eviction.rungs.map((rung) => (rung.rung === name ? { ...rung, deadlineMs } : rung)),
});

/** The instance is gone, whether Quorate terminated it or not. */
export const terminated = (eviction: Eviction): Eviction =>
  settleRung(eviction, rungOf(eviction, 'terminate') ? 'terminate' : 'replace', 'done', 'gone');

/** No answer was recorded: the call may or may not have happened, and is safe to repeat. */
const hasNoAnswer = (rung: Rung | undefined): boolean => rung?.outcome === 'unknown';

/** Records what a call answered. */
export const record = (
  eviction: Eviction,
  { kind, outcome, detail, commandId }: ActOutcome,
): Eviction => ({
  ...eviction,
  rungs: eviction.rungs.map((rung) =>
    rung.rung === kind && (rung.outcome === 'unknown' || rung.outcome === 'pending')
      ? { ...rung, ...outcomeOf(kind, outcome), detail, commandId: commandId ?? rung.commandId }
      : rung,
  ),
});

/** An accepted kill, fence or termination is not done before the world shows it. */
const outcomeOf = (kind: Act['kind'], outcome: ActOutcome['outcome']): Pick<Rung, 'outcome'> => {
  if (outcome === 'deferred') return { outcome: 'unknown' };
  // What a failed fence has changed somewhere must be undone first, which the ladder does.
  if (kind === 'fence') return { outcome: 'pending' };
  return { outcome: outcome === 'done' && kind !== 'deregister' ? 'pending' : outcome };
};

/** What the world shows of the victim. */
export interface EvictionContext extends Pick<Situation, 'policy'> {
  /** Whether any core member lists it; `null` when there is no core to ask. */
  readonly listed: boolean | null;
  /** Whether any of them listed it in the last round: one round is no proof yet. */
  readonly listedLast: boolean;
  /** `null` when the inventory left it out, perhaps by mistake. */
  readonly instance: Instance | null;
  /** EC2 has terminated it, or it has been left out for good. */
  readonly isGone: boolean;
  /** What its host says of the order to kill. */
  readonly command: CommandStatus | null;
  /** Nothing can be run on its host. */
  readonly hostSilent: boolean;
  readonly peers: Peers;
  /** What its peers were asked; `null`: nothing. */
  readonly fence: Fence | null;
  readonly seats: number;
  readonly nowMs: number;
}

/** What a step of the ladder comes to; without acts it waits. */
export interface Step {
  readonly eviction: Eviction;
  readonly fence: Fence | null;
  readonly acts: readonly Act[];
  readonly lastLook: boolean;
  readonly reason: string;
}

const wait = (eviction: Eviction, { fence }: Pick<EvictionContext, 'fence'>): Step => ({
  eviction,
  fence,
  acts: [],
  lastLook: false,
  reason: '',
});

/** No look when AWS is terminating the victim, its peers shut it out, or a person ordered the eviction: it goes on in any case. */
export const needsLook = (
  { confirmedAtMs, begunBy }: Eviction,
  { policy, instance, fence, nowMs }: EvictionContext,
): boolean =>
  begunBy === 'tolerance' &&
  fence === null &&
  !isGoing(instance) &&
  nowMs - (confirmedAtMs ?? 0) > policy.killDeadlineMs + policy.lateAfterMs;

const isGoing = (instance: Instance | null): boolean =>
  instance?.ec2State === 'shutting-down' || instance?.lifecycle.startsWith('Terminat') === true;

/** The first rungs, taken together once the last look has confirmed the verdict. */
export const firstRungs = (before: Eviction, context: EvictionContext): Step => {
  const { policy, fence, nowMs } = context;
  const opened = beginRung(before, 'deregister', nowMs, nowMs);
  const eviction = beginRung(opened, 'kill', nowMs, nowMs + policy.killDeadlineMs);
  const lastLook = before.begunBy === 'tolerance';
  const step = { eviction, fence, acts: firstActs(eviction), lastLook, reason: 'evict' };
  // Two rungs at once, because the first will fail: its host does not answer.
  return context.hostSilent ? withFence(step, context) : step;
};

const firstActs = (eviction: Eviction): readonly Extract<Act, { kind: RungName }>[] => [
  { kind: 'deregister', target: targetOf(eviction) },
  {
    kind: 'kill',
    target: targetOf(eviction),
    fence: eviction.fence,
    notAfterMs: rungOf(eviction, 'kill')?.deadlineMs ?? eviction.startedAtMs,
    startedBeforeMs: eviction.failingSinceMs,
  },
];

/** One step of an eviction whose last look is behind it. */
export const climb = (before: Eviction, context: EvictionContext): Step => {
  const known = withProof(withCommand(before, context), context);
  if (context.isGone) return shutOutGhost(terminated(known), context);
  if (context.instance === null) return wait(known, context);
  const terminate = rungOf(known, 'terminate');
  if (terminate !== undefined) return followTermination(known, terminate, context);
  const replace = rungOf(known, 'replace');
  if (replace !== undefined) {
    const isOverdue = context.nowMs >= replace.deadlineMs || replace.outcome === 'failed';
    return isOverdue
      ? start(known, 'terminate', context)
      : followTermination(known, replace, context);
  }
  if (known.evictedAtMs !== null)
    return isHostAwaited(known, context) ? wait(known, context) : start(known, 'replace', context);
  const { eviction, step } = stepFence(known, context);
  if (step !== null) return step;
  const kill = rungOf(eviction, 'kill');
  const isKillOver =
    kill === undefined || kill.outcome === 'failed' || context.nowMs >= kill.deadlineMs;
  return isKillOver ? start(eviction, 'replace', context) : askAgain(eviction, kill, context);
};

/** The member may have left the lists because it was restarted. Only the host's answer to the kill tells, and it comes a little later. */
const isHostAwaited = (eviction: Eviction, { fence, nowMs }: EvictionContext): boolean => {
  const kill = rungOf(eviction, 'kill');
  const isOpen = kill?.outcome === 'pending' || kill?.outcome === 'unknown';
  return isOpen && eviction.begunBy !== 'order' && fence === null && nowMs < kill.deadlineMs;
};

const withCommand = (eviction: Eviction, { command }: EvictionContext): Eviction => {
  if (command === null || command.status === 'pending' || command.status === 'unknown')
    return eviction;
  const outcome = command.status === 'succeeded' ? 'done' : 'failed';
  return settleRung(eviction, 'kill', outcome, command.detail);
};

const withProof = (eviction: Eviction, { listed, nowMs }: EvictionContext): Eviction =>
  listed === false && eviction.evictedAtMs === null
    ? { ...eviction, evictedAtMs: nowMs }
    : eviction;

/**
 * First rungs without an answer are asked for again, the kill for as long as it was given at first. One
 * that SSM takes only now has its whole time from now on: dispatching alone takes seconds.
 */
const askAgain = (before: Eviction, kill: Rung, context: EvictionContext): Step => {
  const { policy, fence, nowMs } = context;
  const isLost = hasNoAnswer(kill) && nowMs < kill.startedAtMs + policy.killDeadlineMs;
  const eviction = isLost ? withDeadline(before, 'kill', nowMs + policy.killDeadlineMs) : before;
  const acts = firstActs(eviction).filter(({ kind }) =>
    kind === 'kill' ? isLost : hasNoAnswer(rungOf(eviction, kind)),
  );
  return { eviction, fence, acts, lastLook: false, reason: 'ask again' };
};

const start = (
  eviction: Eviction,
  rung: 'replace' | 'terminate',
  context: EvictionContext,
): Step => ({
  eviction: beginRung(
    eviction,
    rung,
    context.nowMs,
    context.nowMs + timeFor(eviction, rung, context),
  ),
  fence: context.fence,
  acts: [terminating(rung, eviction)],
  lastLook: needsLook(eviction, context),
  reason: rung === 'replace' ? replaceReason(eviction) : 'it is still there',
});

const timeFor = (
  { evictedAtMs }: Eviction,
  rung: 'replace' | 'terminate',
  { policy }: EvictionContext,
): number => {
  if (rung === 'terminate') return policy.terminateDeadlineMs;
  return evictedAtMs === null ? policy.replaceUnprovenDeadlineMs : policy.replaceDeadlineMs;
};

const terminating = (kind: 'replace' | 'terminate', eviction: Eviction): Act =>
  kind === 'replace'
    ? { kind, target: targetOf(eviction), shrink: false }
    : { kind, target: targetOf(eviction) };

const replaceReason = (eviction: Eviction): string => {
  if (eviction.evictedAtMs !== null) return 'it is out of the cluster';
  const fence = rungOf(eviction, 'fence');
  const tried = fence === undefined ? '' : `, and its peers could not fence it (${fence.detail})`;
  return `it is still a cluster member, and ${unproven(eviction)}${tried}`;
};

const unproven = (eviction: Eviction): string =>
  `the kill was not confirmed (${rungOf(eviction, 'kill')?.detail || 'no answer in time'})`;

/** A termination under way: wait for it, or ask again when the answer was lost or deferred. */
const followTermination = (eviction: Eviction, rung: Rung, context: EvictionContext): Step => {
  const kind = rung.rung === 'terminate' ? 'terminate' : 'replace';
  if (kind === 'terminate' && context.nowMs >= rung.deadlineMs) {
    return start(eviction, 'terminate', context);
  }
  if (!hasNoAnswer(rung) || isGoing(context.instance)) return wait(eviction, context);
  // Until the load balancer has drained it, 300 s by default, Auto Scaling refuses each call.
  const isDraining = context.instance?.lifecycle === 'EnteringStandby';
  if (kind === 'replace' && isDraining) return wait(eviction, context);
  const acts = [terminating(kind, eviction)];
  const lastLook = needsLook(eviction, context);
  return { eviction, fence: context.fence, acts, lastLook, reason: `ask again to ${kind}` };
};

/** Its instance is gone: there is nothing left to do but to shut it out, while the core lists it still. */
const shutOutGhost = (eviction: Eviction, context: EvictionContext): Step => {
  const rung = rungOf(eviction, 'fence');
  if (context.listed !== true || isOver(rung)) return wait(eviction, context);
  if (rung !== undefined) return followFence(eviction, rung, context);
  const step = withFence(
    { ...wait(eviction, { fence: null }), reason: 'it is gone, but is still a cluster member' },
    context,
  );
  return step.acts.length > 0 ? step : wait(step.eviction, context);
};

const isOver = (rung: Rung | undefined): boolean =>
  rung?.outcome === 'failed' || rung?.outcome === 'skipped';

/** Where the ladder is after rung 3 was considered: the step that it takes, or `null` when it goes on without it. */
interface Considered {
  readonly eviction: Eviction;
  readonly step: Step | null;
}

/** Rung 3, once it is due: begun, followed, or undone; passed over where it cannot be taken. */
const stepFence = (eviction: Eviction, context: EvictionContext): Considered => {
  const rung = rungOf(eviction, 'fence');
  // Also when a check at the last moment kept it from being begun.
  const isBegun = rung !== undefined && (!hasNoAnswer(rung) || context.fence !== null);
  if (isBegun) {
    return { eviction, step: isOver(rung) ? null : followFence(eviction, rung, context) };
  }
  if (!isFenceDue(eviction, context) || !context.listedLast) return { eviction, step: null };
  const lastLook = needsLook(eviction, context);
  const reason = context.hostSilent ? 'its host cannot run SSM commands' : unproven(eviction);
  const step = withFence({ ...wait(eviction, { fence: null }), lastLook, reason }, context);
  return { eviction: step.eviction, step: step.acts.length > 0 ? step : null };
};

const isFenceDue = (
  eviction: Eviction,
  { policy, hostSilent, nowMs }: EvictionContext,
): boolean => {
  const kill = rungOf(eviction, 'kill');
  if (hostSilent || kill === undefined || kill.outcome === 'failed') return true;
  // An order that SSM has not taken yet is asked for again first: it would not take the next one either. One that it
  // took late has its time from then on, as its deadline has.
  const earlierMs = hasNoAnswer(kill) ? 0 : policy.killDeadlineMs - policy.fenceAfterMs;
  return nowMs >= kill.deadlineMs - earlierMs;
};

/** Adds rung 3 to a step, or notes why it cannot be taken. */
const withFence = (step: Step, context: EvictionContext): Step => {
  const { policy, peers, seats, nowMs } = context;
  const why = refusalForFence(peers, seats);
  const eviction = beginRung(step.eviction, 'fence', nowMs, nowMs + policy.fenceDeadlineMs);
  if (why !== null) return { ...step, eviction: settleRung(eviction, 'fence', 'skipped', why) };
  const fence = beginFence(eviction, context);
  const acts = ordersOf(fence).map((hosts) => fenceAct(fence, hosts, nowMs, seats));
  return { ...step, eviction, fence, acts: [...step.acts, ...acts] };
};

/** Waits for what the hosts say; widens what holds; gives up what fails, or does not help by the deadline. */
const followFence = (eviction: Eviction, rung: Rung, context: EvictionContext): Step => {
  const { fence, nowMs } = context;
  const state = fence === null ? 'failed' : stateOfFence(fence);
  if (fence !== null && state !== 'failed' && nowMs < rung.deadlineMs) {
    const isHolding = state === 'holds';
    return wait(isHolding ? settleRung(eviction, 'fence', 'done', 'holds') : eviction, context);
  }
  const isStaying = fence !== null && isHalf(fence);
  const detail = `${refusal(fence)}; ${isStaying ? FENCE_STAYS : 'undone'}`;
  return wait(settleRung(eviction, 'fence', 'failed', detail), {
    fence: fence === null || isStaying ? fence : undo(fence),
  });
};

const FENCE_STAYS = 'existing fences stay, and the other hosts are asked again';

const refusal = (fence: Fence | null): string => {
  const host = fence?.hosts.find(({ status }) => status === 'failed');
  return host === undefined
    ? 'not all of its peers answered in time, or it did not help'
    : `${host.instanceId}: ${host.detail}`;
};
