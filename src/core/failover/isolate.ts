/**
 * Takes unhealthy members out of the old cluster during a failover. The healthy members promote their backups only then,
 * so a switch before that would leave those sessions behind too.
 */
import {
  type Action,
  blockedBy,
  type Member,
  type PlanContext,
  type SafetyBlock,
  withOverride,
} from '../model/actions.ts';
import type { Failover } from '../model/stored/failover.ts';
import { ANSWERED_WITHIN_MS } from '../remediation/quarantine/step.ts';
import { withKilledMembers } from '../remediation/reversible/registrations.ts';
import { lastCopyWaitEndOf } from '../safety/silent-member.ts';
import { mayStallSurvivors } from '../safety/stale-member.ts';
import { mayHoldUncopied } from '../safety/uncopied.ts';
import { describeUncopied } from './holdings.ts';
import { isReplicationRequested, isRestoring } from './sessions.ts';
import { blocksInFailover, isLate, killActionFor } from './transitions.ts';

type Step = [tick: PlanContext, failover: Failover, acts: readonly Action[]];

/**
 * The wait before the kills are sent again. SSM takes 3 s to dispatch a command and report its result, and two probe
 * rounds then show whether the others still list the killed member.
 */
const KILL_RETRY_MS = 8_000;

/** Adds the kills that are due to a step of the failover, and records them. */
export const withKills = (...[tick, failover, acts]: Step): Step => {
  const { nowMs } = tick.observation;
  const victims = nowMs - failover.isolatedAtMs >= KILL_RETRY_MS ? membersToKill(tick, failover) : [];
  if (victims.length === 0) return [tick, failover, acts];
  const kills = victims.map((each) => killActionFor(tick, each, failover));
  return [withKilledMembers(tick, victims), { ...failover, isolatedAtMs: nowMs }, [...acts, ...kills]];
};

/** After a loss of quorum, the kills do not wait for the phase `isolate`, because requests do. */
export const withUrgentKills = (...[tick, failover, acts]: Step): Step =>
  failover.begunBy === 'loss' ? withKills(tick, failover, acts) : [tick, failover, acts];

/** Returns to the phase `isolate` if the failover has passed it, because members that were spared may be killed now. */
export const backToIsolate = (failover: Failover, nowMs: number): Failover =>
  (failover.phase === 'level' || failover.phase === 'verify') &&
  isReplicationRequested(failover) &&
  !isRestoring(failover)
    ? { ...failover, phase: 'isolate', phaseSinceMs: nowMs }
    : failover;

/** The unhealthy members that make healthy members wait, and that the safety rules allow a failover to kill. */
const membersToKill = (tick: PlanContext, failover: Failover): readonly Member[] =>
  tick.nodes.filter(
    (node) =>
      (node.condition === 'Zombie' || node.condition === 'Stuck' || mayStallSurvivors(tick, node.facts)) &&
      tick.cluster.core.length > 0 &&
      blocksInFailover(tick, failover, 'kill', node).length === 0,
  );

/**
 * Limits how long the `isolate` phase is extended for a member that alternates between failing and responding, as a
 * multiple of `silenceToleranceMs`.
 */
const TOLERANCES_MAX = 3;

/**
 * Whether the `isolate` phase still waits for unhealthy members to be killed. A gap between ticks restarts the failure
 * tolerance of an unresponsive member (`Zombie`), and the safety gate forbids killing it until that tolerance ends. The
 * backups of its sessions cannot be read while it is still a member, so the phase's deadline is measured from the end
 * of that tolerance.
 */
export const isWaitingForKills = (tick: PlanContext, failover: Failover): boolean => {
  const { policy, nodes, cluster, observation } = tick;
  const toleratedUntilMs = nodes
    .filter(({ condition }) => condition === 'Zombie' && cluster.core.length > 0)
    .flatMap(({ suspicion }) => suspicion?.ripeAtMs ?? []);
  const untilMs = Math.max(failover.phaseSinceMs, ...toleratedUntilMs);
  if (membersToKill(tick, failover).length === 0 && untilMs <= observation.nowMs) return false;
  const extraMs = Math.min(untilMs - failover.phaseSinceMs, TOLERANCES_MAX * policy.silenceToleranceMs);
  return !isLate(tick, failover, extraMs + 2 * policy.killDeadlineMs);
};

/**
 * The longest time from a member's last heartbeat until its peers drop it: 300 s, the longest default of any Hazelcast
 * version, and a margin for a change of master. A member that is listed for longer still sends heartbeats.
 */
const DROPPED_WITHIN_MS = 330_000;

/**
 * The wait for the cluster to drop the members that may not be killed; empty if there is none. A member that responds
 * wrongly sends heartbeats, so only its quarantine is awaited.
 */
export const blocksUntilDropped = (tick: PlanContext, failover: Failover): readonly SafetyBlock[] => {
  const { nodes, cluster, observation } = tick;
  if (failover.isForced === true || cluster.core.length === 0) return [];
  const endOf = ({ suspicion, facts }: Member): number =>
    suspicion?.evidence === 'silence'
      ? suspicion.sinceMs + DROPPED_WITHIN_MS
      : lastCopyWaitEndOf(tick, facts) + ANSWERED_WITHIN_MS;
  const awaited = nodes
    .filter(
      ({ facts }) => facts.isListed && facts.suspicion !== null && !facts.isResponsive && mayHoldUncopied(tick, facts),
    )
    .filter((node) => observation.nowMs < endOf(node));
  if (awaited.length === 0) return [];
  const entries = describeUncopied(awaited.map(({ instanceId }) => instanceId));
  const reason = `a kill may destroy ${entries}, so the failover waits until the cluster has dropped them`;
  return [withOverride(blockedBy('I13', reason, null, Math.max(...awaited.map(endOf))), 'failover')];
};
