/** Decides when Auto Scaling is a better remedy for failing applications than Quorate. reversible/protection.ts then resumes it. */

import { isLeaving } from '../../facts/instance.ts';
import { isHealthyTarget, isUnreadTarget } from '../../facts/targets.ts';
import type { Assessment } from '../../model/actions.ts';
import { applicationRemediesOf } from '../../model/application-remedies.ts';
import { isPaused } from '../../model/observation.ts';
import { isSame } from '../../model/observed/identity.ts';
import type { Instance, Inventory } from '../../model/observed/inventory.ts';
import { activeGroupState } from '../../model/state.ts';
import { remediationsOf } from '../../operations.ts';
import { remainingCopy } from '../../safety/remaining-copy.ts';
import { failingMembers, failureOf, hasRecovered, timeOf } from './checks.ts';
import { isLeftAlone } from './steps.ts';

/**
 * Quorate can apply no step, an instance that is newer than the failure serves, Auto Scaling would terminate only the
 * failing members, and a copy of all data would remain.
 */
export const isBetterLeftToAutoScaling = (tick: Assessment, { instances, unread }: Inventory): boolean => {
  const { state, nodes, facts, observation } = tick;
  const failing = failingMembers(tick);
  const [first] = failing;
  const startsMs = failing.flatMap((node) => failureOf(tick, node)?.sinceMs ?? []);
  const isStepAhead =
    observation.nowMs - Math.max(...startsMs) < timeOf(tick, 'most') ||
    state.applicationRemedies?.load !== undefined ||
    remediationsOf(state).length > 0 ||
    applicationRemediesOf(state).some(({ step, next }) => step === 'restart' || observation.nowMs < (next?.atMs ?? 0));
  // Only a target that was read as healthy is safe from Auto Scaling. A recovered or deregistered member is not.
  const isSettled = (each: Instance): boolean =>
    failing.some(isSame(each)) ? !isUnreadTarget(each) : isHealthyTarget(each);
  // What keeps Quorate from a step of its own also keeps it from having Auto Scaling take one.
  const mustOneStay =
    isPaused(observation) ||
    failing.some((node) => isLeftAlone(tick, node)) ||
    unread !== undefined ||
    !instances.every((each) => isLeaving(each) || isSettled(each));
  if (first === undefined || isStepAhead || mustOneStay || !nodes.every((node) => node.facts.isHealthy)) return false;
  const doesNewServe = nodes.some(
    (node) =>
      hasRecovered(tick, node) &&
      (activeGroupState(state).nodes[node.instanceId]?.firstSeenMs ?? 0) > Math.min(...startsMs),
  );
  // Auto Scaling terminates all unhealthy targets at once.
  const synced = facts.cluster.synced.map((each) =>
    failing.some(({ instanceId }) => instanceId === each.name) ? { ...each, isIntact: false } : each,
  );
  const withoutThem = { ...tick, facts: { ...facts, cluster: { ...facts.cluster, synced } } };
  return doesNewServe && remainingCopy(withoutThem, first.facts).answer === 'yes';
};
