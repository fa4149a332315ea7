/**
 * Tracks members that are outside the cluster but not evicted yet: their process may be restarting, or the safety gate
 * (safety/gate.ts) forbids destroying them. They do the cluster no harm, so they are only deregistered from the load
 * balancer, and registered again when they have rejoined (reversible/registrations.ts).
 */

import { announcedStopsOf } from '../derived/announced-stops.ts';
import { isStopUnclear } from '../diagnosis/host-reports.ts';
import { isHealthyTarget } from '../facts/targets.ts';
import type { Member, PlanContext } from '../model/actions.ts';
import { isDrainedForApplication } from '../model/application-remedies.ts';
import { clusterHasQuorum, isEvictable } from '../model/diagnosis.ts';
import { isSame, targetOf } from '../model/observed/identity.ts';
import { isRestarting, restartOf } from '../model/restarts.ts';
import { activeGroupState, hostOf } from '../model/state.ts';
import type { DeregisteredMember } from '../model/stored/reversible-changes.ts';
import { blocksDestruction } from '../safety/gate.ts';
import { ruleOf } from '../safety/names.ts';
import { blocksQuorumLoss } from '../safety/quorum.ts';
import { blocksDeregistration } from '../safety/rules.ts';
import { mayDrainEarly } from './early-drain.ts';

/** Adds a record for each member that is newly outside the cluster or may be drained early, and updates the records from the host reports. */
export const trackRestarts = (tick: PlanContext): PlanContext => {
  const { state, nodes } = tick;
  const added = nodes
    .filter((node) => ![...state.evictions, ...state.aside].some(isSame(node)))
    .filter(({ instanceId }) => state.retirement?.instanceId !== instanceId)
    .flatMap((node) => {
      const isOutside = isOutsideCluster(tick, node) || isOutForRestart(tick, node);
      if (isOutside && blocksDeregistration(tick, node.instanceId).length === 0) return [restartRecordOf(tick, node)];
      const isEarly = mayDrainEarly(tick, node) || mayDrainForApplication(tick, node);
      return isEarly ? [{ ...restartRecordOf(tick, node), isEarly: true }] : [];
    });
  const known = state.aside.map((aside) => {
    const node = nodes.find(isSame(aside));
    return node?.suspicion == null ? aside : { ...aside, ...fromHostRecord(tick, node) };
  });
  return { ...tick, state: { ...state, aside: [...known, ...added] } };
};

/**
 * Whether the member is deregistered while it restarts. Without quorum, its health check is needed as evidence for a
 * failover, unless the survivors are known to hold all data.
 */
export const isOutForRestart = ({ state, facts }: PlanContext, { instanceId }: Member): boolean =>
  isRestarting(state, instanceId) &&
  (facts.cluster.canServe ||
    (restartOf(state, instanceId)?.isOfMajority === true && facts.cluster.majority.length > 0));

/** Without cross-zone load balancing, the requests that enter the member's zone may have no other target. */
export const mayDrainForApplication = (tick: PlanContext, node: Member): boolean =>
  isDrainedForApplication(tick.state, node.instanceId) &&
  hasTargetInZone(tick, node) &&
  blocksDeregistration(tick, node.instanceId).length === 0;

const hasTargetInZone = ({ observation: { inventory } }: PlanContext, node: Member): boolean => {
  if (!inventory.ok) return false;
  const { isZonal, instances } = inventory.value;
  const { zone } = instances.find(isSame(node)) ?? {};
  return (
    isZonal !== true || instances.some((each) => !isSame(node)(each) && each.zone === zone && isHealthyTarget(each))
  );
};

export const restartRecordOf = (tick: PlanContext, node: Member): DeregisteredMember => ({
  ...targetOf(node),
  failingSinceMs: node.suspicion?.sinceMs ?? tick.observation.nowMs,
  isOut: false,
  ...fromHostRecord(tick, node),
});

const fromHostRecord = ({ state }: PlanContext, node: Member): Pick<DeregisteredMember, 'untilMs' | 'service'> => ({
  untilMs: node.facts.graceEndMs,
  service: hostOf(state, node.instanceId)?.report?.service ?? null,
});

/**
 * Whether the member has been failing for longer than its tolerance, and is either `Dead`, or an `Island` (running, but
 * apart from the cluster) that the safety gate forbids destroying. A new member that never started is replaced instead,
 * once the gate allows it. A new process that has formed a cluster of its own is outside at once.
 */
export const isOutsideCluster = (tick: PlanContext, node: Member): boolean => {
  const { instanceId, condition } = node;
  if (node.isAlone === true) return hasServingMajority(tick);
  if (!isEvictable(node, tick.observation.nowMs) || node.facts.instance !== 'running') return false;
  if (node.facts.isLeaving || (condition !== 'Dead' && condition !== 'Island')) return false;
  // Without quorum, this isolated member may itself be the real cluster, so it is not treated as outside.
  if (condition === 'Island' && blocksQuorumLoss(tick, node.facts).length > 0) return false;
  const hasWorked = activeGroupState(tick.state).nodes[instanceId]?.hasWorked === true;
  return (condition === 'Dead' && hasWorked) || blocksDestruction(tick, instanceId).length > 0;
};

/**
 * Whether an established cluster serves the users. Until two members have been in one cluster, none of them is the
 * outsider.
 */
const hasServingMajority = ({ facts: { cluster } }: PlanContext): boolean =>
  cluster.canServe && cluster.expected.length > 1 && cluster.majority.some((id) => cluster.expected.includes(id));

/**
 * Whether the safety gate protects an unresponsive member that is still within its startup grace period. That wait is
 * normal, so it is not reported as a blocked eviction. Once the cluster cannot serve, only the restart grace rule
 * (I15) counts as such a wait: any other block then needs an operator, and is reported.
 */
export const isInStartupGrace = (tick: PlanContext, node: Member): boolean => {
  const [block] = node.isResponsive === true ? [] : blocksDestruction(tick, node.instanceId);
  // A member that may have crashed, but that Quorate must leave alone, is reported at once.
  const isUnclear = isStopUnclear(hostOf(tick.state, node.instanceId));
  if (block === undefined || ruleOf(block).protectsData || tick.holds.length > 0 || isUnclear) return false;
  const isInGrace = tick.observation.nowMs < node.facts.graceEndMs;
  return (
    isInGrace && (ruleOf(block).isGrace === true || tick.facts.cluster.canServe || announcedStopsOf(tick).length > 0)
  );
};

/** The time in which a load balancer's default health check, two failures 30 s apart, finds a target unhealthy. */
const DEFAULT_CHECK_MS = 60_000;

/** Whether the member is deregistered, and needs Auto Scaling's health checks suspended until it is back. */
export const deregistrationNeedsProtection = ({ state, cluster, observation }: PlanContext, node: Member): boolean => {
  const aside = state.aside.find(isSame(node));
  // Auto Scaling does not check an instance that a graceful replacement has put in Standby.
  if (aside === undefined || state.retirement?.instanceId === node.instanceId) return false;
  if (isRestarting(state, node.instanceId)) return true;
  if (aside.service === 'failed') return false;
  if (aside.isEarly !== true) return aside.deregistrations !== undefined;
  // A member that was deregistered early is left to Auto Scaling after its tolerance. Without quorum its data may have
  // no other copy, so it also gets the time that the load balancer would have needed to find it unhealthy.
  const graceMs = clusterHasQuorum(cluster) ? 0 : DEFAULT_CHECK_MS;
  return node.condition !== 'Zombie' || observation.nowMs - (node.suspicion?.sinceMs ?? 0) < graceMs;
};
