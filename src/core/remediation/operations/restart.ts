/**
 * Restarts a member on its own host, which takes seconds where a new instance takes minutes.
 *
 *   if it runs:  drain -> stop -.
 *   after a kill or a crash:    '-> start -> join -> rejoined -> (serves requests)
 *                                     '-------'---------'----> failed
 *
 * After a failed restart the member is evicted and its instance replaced, unless somebody else has stopped it. One
 * that was restarted for its application is started again instead. The member stays deregistered until the cluster lists it (reversible/registrations.ts). Each command is safe to repeat.
 */

import { isStoppedByOthers } from '../../diagnosis/host-reports.ts';
import { memberGraceOf } from '../../facts/grace.ts';
import { COMMAND_EXPIRY_MS } from '../../facts/operation.ts';
import { hasStoppedServing } from '../../facts/serving.ts';
import { isAwaitedTarget } from '../../facts/targets.ts';
import type { Action, PlanAndState, PlanContext, Upkeep } from '../../model/actions.ts';
import { isRestartedForApplication } from '../../model/application-remedies.ts';
import { instanceIn } from '../../model/observation.ts';
import { isSame, targetOf } from '../../model/observed/identity.ts';
import { isUnfinished, withRestarts } from '../../model/restarts.ts';
import { activeGroupState, hostOf, type State, withCommandResult } from '../../model/state.ts';
import type { Restart } from '../../model/stored/restart.ts';
import { stallsPeers } from '../../model/symptoms.ts';
import { blocksKept } from '../../safety/operator-intent.ts';
import { blocksFor } from '../../safety/permit.ts';
import { commandResult, describeFailure } from '../host-commands.ts';
import { awaitsSpare, isHostFit, mayFormOwnCluster } from './restart-begin.ts';
import { STILL_RUNNING, stopAction, stopStatusOf } from './stop.ts';

/**
 * How long the record of a finished restart is kept. A member that fails again while the record exists has its instance
 * replaced instead of being restarted again.
 */
const REMEMBERED_MS = 3_600_000;
/**
 * The deadline of the `start` phase. It is long enough to cover a restart of the controller, and a minute of SSM
 * throttling.
 */
const START_MS = 90_000;
const DETAIL_MAX = 160;

/** The stored field is a plain string, so that a later version can add phases. */
type Phase = 'stop' | 'start' | 'join' | 'rejoined' | 'failed';

interface Progress {
  readonly restart: Restart;
  readonly act?: Action;
}

export const planRestarts = (given: PlanContext, { state }: Pick<PlanAndState, 'state'>): Upkeep => {
  const tick = { ...given, state };
  const { nowMs } = tick.observation;
  const steps = (state.restarts ?? [])
    .filter((each) => isUnfinished(each) || nowMs - each.phaseSinceMs < REMEMBERED_MS)
    .filter((each) => !isOvertaken(state, each))
    .map((each) => (isUnfinished(each) ? advance(tick, each) : awaitServing(tick, each)));
  const restarts = steps.map(({ restart }) => restart);
  const orders = restarts
    .filter((each) => !isUnfinished(each) && each.servingDueAtMs === undefined)
    .reduce(
      (all, { orderId, phase, detail = 'restarted, and a cluster member again' }) =>
        withCommandResult(all, orderId, {
          status: phase === 'failed' ? 'refused' : 'done',
          detail,
          atMs: nowMs,
        }),
      state.orders,
    );
  return {
    state: withRestarts({ ...state, orders }, restarts),
    acts: steps.flatMap(({ act }) => act ?? []),
    reason: steps.some(({ act, restart }) => act && restart.remedy?.kind === 'replacement')
      ? 'stop it, and then replace its instance'
      : 'restart it on its host',
  };
};

/** A degraded member that is evicted before its stop has ended has not had its restart, and may get it after the kill. */
const isOvertaken = ({ evictions }: State, restart: Restart): boolean =>
  restart.phase === 'stop' &&
  restart.remedy !== undefined &&
  restart.remedy.kind !== 'replacement' &&
  evictions.some(isSame(restart));

/**
 * How long the stop of a member may take that stalls its peers, or has left the cluster. That covers SSM, one pause, and
 * a stop that does not hang (docs/adr/0031).
 */
const STOP_MS = 12_000;

/** The step with which an eviction must take over from a degraded member's stop (remedy.ts); `null`: none, or not yet. */
export const evictionAfterStop = (tick: PlanContext, restart: Restart): 'kill' | 'replace' | null => {
  const { remedy, phase, phaseSinceMs, commandId, instanceId } = restart;
  const member = tick.facts.members.get(instanceId);
  if (remedy === undefined || phase !== 'stop' || member?.instance !== 'running' || member.isLeaving) return null;
  if (tick.holds.length > 0 || tick.state.failover !== null || tick.state.evictions.some(isSame(restart))) return null;
  if (member.isHealthy && isOutdated(tick, restart)) return null;
  const result = commandResult(tick, commandId);
  const isReplaced = remedy.kind === 'replacement';
  if (result?.status === 'succeeded' && isReplaced) return 'replace';
  if (result?.status === 'failed')
    return stallsPeers(remedy.symptom) || result.exitCode === STILL_RUNNING ? 'kill' : null;
  const isInCluster = member.membership !== 'omitted' && member.membership !== 'unlisted';
  // A member that stalls nobody may be handing its data over, so it gets the whole deadline while it is in the cluster.
  const isDispensable = isInCluster ? stallsPeers(remedy.symptom) : result?.status === 'pending';
  // A silent application would wait for its stuck requests, and its data has been handed over.
  const stopMs = remedy.isSilent === true ? 0 : STOP_MS;
  return isDispensable && tick.observation.nowMs - phaseSinceMs >= stopMs ? 'kill' : null;
};

/** The diagnosis behind the stop no longer holds: a pause or a block has outlasted the stop, or another process runs. */
const isOutdated = ({ policy, state, observation }: PlanContext, { instanceId, startedAtMs }: Restart): boolean =>
  (activeGroupState(state).nodes[instanceId]?.uuidSinceMs ?? 0) > startedAtMs ||
  observation.nowMs - startedAtMs > policy.drainMs + policy.stopDeadlineMs + COMMAND_EXPIRY_MS;

const advance = (tick: PlanContext, restart: Restart): Progress => {
  const { state, holds, observation } = tick;
  const { instanceId, phase } = restart;
  if (!observation.inventory.ok) return { restart };
  const member = tick.facts.members.get(instanceId);
  // The member has rejoined. From now on it is diagnosed like any other.
  if (member?.isListed === true && member.isResponsive && (phase === 'join' || isNewProcess(tick, restart))) {
    const servingDueAtMs = restart.phaseSinceMs + graceFor(tick, restart);
    return enter(tick, { ...restart, servingDueAtMs }, 'rejoined');
  }
  if (state.evictions.some(isSame(restart))) return fail(tick, restart, 'it is being evicted');
  if (state.failover !== null && (phase === 'drain' || (phase === 'stop' && restart.commandId === null)))
    return fail(tick, restart, 'a failover has begun');
  // remedy.ts ends a degraded member's drain, and a stop that is not followed by a start.
  if ((phase === 'drain' && restart.remedy !== undefined) || evictionAfterStop(tick, restart) !== null)
    return { restart };
  const isReplaced = restart.remedy?.kind === 'replacement' && phase === 'stop' && member?.isLeaving === false;
  if (!isReplaced && !awaitsSpare(state, instanceId) && !isHostFit(tick, instanceId))
    return fail(tick, restart, 'its instance is impaired or leaving');
  const result = commandResult(tick, restart.commandId);
  if (result?.status === 'failed')
    return (member?.isListed === true ? fail : failStart)(tick, restart, describeFailure(result));
  if (phase === 'join') return awaitJoin(tick, restart);
  if (phase === 'start' && result?.status === 'succeeded') return enter(tick, restart, 'join');
  // While all actions are blocked, as by `quorate pause`, the phase's timer is reset so that its deadline does not
  // pass.
  if (holds.length > 0) return { restart: { ...restart, phaseSinceMs: observation.nowMs } };
  if (phase === 'start') return start(tick, restart);
  if (phase === 'stop' && result?.status === 'succeeded' && member?.isListed !== true)
    return start(tick, enter(tick, restart, 'start').restart);
  return phase === 'stop' ? stop(tick, restart) : drain(tick, restart);
};

/**
 * Whether the cluster has begun to list the member during the `start` phase. That can happen before SSM reports the
 * result of the start command.
 */
const isNewProcess = ({ state }: PlanContext, { instanceId, phase, phaseSinceMs }: Restart): boolean =>
  phase === 'start' && (activeGroupState(state).nodes[instanceId]?.listedSinceMs ?? 0) > phaseSinceMs;

const graceFor = ({ policy, state, observation }: PlanContext, { instanceId }: Restart): number =>
  memberGraceOf(policy, activeGroupState(state), instanceId, observation);

const enter = ({ observation }: PlanContext, restart: Restart, phase: Phase): Progress => ({
  restart: { ...restart, phase, phaseSinceMs: observation.nowMs, commandId: null },
});

const fail = (tick: PlanContext, restart: Restart, detail: string): Progress =>
  enter(tick, { ...restart, detail: `the restart failed: ${detail}`.slice(0, DETAIL_MAX) }, 'failed');

/** The wait before the second start. It doubles up to the maximum, which bounds the delay once a dependency is back. */
const RETRY_MS = 15_000;
const RETRY_MAX_MS = 120_000;

/** An application may be unable to start while a dependency is down, and a new instance could not either. */
const failStart = (tick: PlanContext, restart: Restart, detail: string): Progress => {
  if (
    !isRestartedForApplication(tick.state, restart.instanceId) ||
    isStoppedByOthers(hostOf(tick.state, restart.instanceId)?.report)
  )
    return fail(tick, restart, detail);
  const { count = 0 } = restart.retry ?? {};
  const atMs = tick.observation.nowMs + Math.min(RETRY_MS * 2 ** count, RETRY_MAX_MS);
  return enter(tick, { ...restart, retry: { count: count + 1, atMs } }, 'start');
};

const drain = (tick: PlanContext, restart: Restart): Progress =>
  tick.observation.nowMs < restart.phaseSinceMs + tick.policy.drainMs
    ? { restart }
    : stop(tick, enter(tick, restart, 'stop').restart);

const stop = (tick: PlanContext, restart: Restart): Progress => {
  const { instanceId, fence } = restart;
  const isRunning = tick.facts.members.get(instanceId)?.isResponsive === true;
  const status = stopStatusOf(tick, restart);
  if (status === 'overdue') return (isRunning ? fail : failStart)(tick, restart, 'the member did not stop in time');
  if (status !== 'unsent') return { restart };
  const purpose = restart.remedy === undefined ? 'restart' : 'degraded';
  const [refusal] = blocksFor(tick, { kind: 'stop', purpose, instanceId });
  if (refusal !== undefined)
    return isRunning ? fail(tick, restart, refusal.reason) : start(tick, enter(tick, restart, 'start').restart);
  return { restart, act: stopAction(tick, restart, fence) };
};

const start = (tick: PlanContext, restart: Restart): Progress => {
  const { nowMs } = tick.observation;
  const { fence, commandId, phaseSinceMs, retry } = restart;
  if (retry !== undefined && isStoppedByOthers(hostOf(tick.state, restart.instanceId)?.report))
    return fail(tick, restart, 'its service was stopped on its host');
  if (nowMs < (retry?.atMs ?? 0)) return { restart };
  // A fence stays in the state until every peer has confirmed its lift. A member that started before that would join
  // only some of its peers.
  const isFenced = tick.state.fences.some(isSame(restart));
  // The members of a majority wait longer, because a new instance could not join a silent survivor either.
  if (nowMs >= Math.max(phaseSinceMs, retry?.atMs ?? 0) + (restart.isOfMajority ? graceFor(tick, restart) : START_MS))
    return failStart(tick, restart, isFenced ? 'its peers did not lift their fence' : 'its host did not start it');
  // The start of a protected member would be refused, and with it every other start of this tick.
  const isKept = blocksKept(tick.observation.inventory, restart.instanceId).length > 0;
  if (commandId !== null || isFenced || isKept || mayFormOwnCluster(tick)) return { restart };
  return {
    restart,
    act: { kind: 'start', target: targetOf(restart), fence, notAfterMs: nowMs + COMMAND_EXPIRY_MS },
  };
};

const awaitJoin = (tick: PlanContext, restart: Restart): Progress => {
  const { state, observation } = tick;
  const { report } = hostOf(state, restart.instanceId) ?? {};
  const isCurrent = report !== undefined && report.askedAtMs >= restart.phaseSinceMs;
  if (isCurrent && isStoppedByOthers(report)) return fail(tick, restart, 'its service was stopped on its host');
  if (isCurrent && (report.service === 'failed' || report.service === 'inactive'))
    return failStart(tick, restart, `its service is ${report.service} again`);
  return observation.nowMs >= restart.phaseSinceMs + graceFor(tick, restart)
    ? failStart(tick, restart, 'it did not rejoin within its startup grace')
    : { restart };
};

/** Ends the wait for a member that has rejoined, as soon as it serves requests or something else takes over. */
const awaitServing = (tick: PlanContext, restart: Restart): Progress => {
  const { state, observation } = tick;
  const { servingDueAtMs, ...ended } = restart;
  if (servingDueAtMs === undefined || !observation.inventory.ok) return { restart };
  // An application may join the cluster first, and exit when it finds its dependency down.
  const hasLeft = tick.facts.members.get(restart.instanceId)?.isListed !== true;
  if (isRestartedForApplication(tick.state, restart.instanceId) && hasLeft && !state.evictions.some(isSame(restart)))
    return failStart(tick, ended, 'it has left the cluster again');
  // A member that fails again is diagnosed like any other, and a failover takes the traffic elsewhere.
  const isSuperseded =
    hasLeft || state.evictions.some(isSame(restart)) || state.failover !== null || !isHostFit(tick, restart.instanceId);
  const isRegistrationDue = state.aside.some((each) => isSame(restart)(each) && each.wasOut !== true);
  // Only an inventory that was read after the registration shows the state of the new target.
  const isCurrent = !isRegistrationDue && observation.inventory.value.readAtMs > restart.phaseSinceMs;
  if (isSuperseded || (isCurrent && isServing(tick, restart))) return { restart: ended };
  if (observation.nowMs >= servingDueAtMs)
    return fail(tick, ended, 'it did not serve requests within its startup grace');
  return { restart: isRegistrationDue ? { ...restart, phaseSinceMs: observation.nowMs } : restart };
};

/** A target that was never deregistered stays healthy for up to a minute after its process has ended, so the probers must agree. */
const isServing = ({ state, facts, observation }: PlanContext, { instanceId }: Restart): boolean => {
  const instance = instanceIn(observation, instanceId);
  const isAwaited = instance !== undefined && isAwaitedTarget(instance);
  return !isAwaited && !hasStoppedServing(facts.members.get(instanceId), activeGroupState(state));
};
