/** Decides when Auto Scaling is a better remedy for failing applications than Quorate. reversible/protection.ts then resumes it. */

import type { Assessment } from '../../model/actions.ts';
import { applicationRemediesOf } from '../../model/application-remedies.ts';
import { isSame } from '../../model/observed/identity.ts';
import type { Instance } from '../../model/observed/inventory.ts';
import { activeGroupState } from '../../model/state.ts';
import { remediationsOf } from '../../operations.ts';
import { remainingCopy } from '../../safety/remaining-copy.ts';
import { failingMembers, failureOf, hasRecovered, timeOf } from './checks.ts';

/**
 * Quorate can apply no step, an instance that is newer than the failure serves, and a copy of all data would remain.
 * @param atRisk the instances that Auto Scaling may terminate. A recovered one is among them until its target is healthy.
 */
export const isBetterLeftToAutoScaling = (tick: Assessment, atRisk: readonly Instance[]): boolean => {
  const { state, nodes, facts, observation } = tick;
  const failing = failingMembers(tick);
  const [first] = failing;
  const startsMs = failing.flatMap((node) => failureOf(tick, node)?.sinceMs ?? []);
  const isStepAhead =
    observation.nowMs - Math.max(...startsMs) < timeOf(tick, 'most') ||
    state.applicationRemedies?.load !== undefined ||
    remediationsOf(state).length > 0 ||
    applicationRemediesOf(state).some(({ step, next }) => step === 'restart' || observation.nowMs < (next?.atMs ?? 0));
  const mustOneStay = atRisk.some((each) => each.kept !== undefined || !failing.some(isSame(each)));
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
