/** The final check: evaluates one more probe of a member immediately before an action against it. */

import { findingsOf } from '../facts/findings.ts';
import { peerVerdict } from '../facts/peer-links.ts';
import type { InstanceId } from '../model/observed/identity.ts';
import { failingApplications, type Round } from '../model/observed/probes.ts';
import type { Eviction } from '../model/stored/eviction.ts';
import type { GroupState } from '../model/stored/group.ts';
import { withEc2Addresses } from './membership.ts';
import { addressesOf, observersOf, unreadableListReason, verdictOf } from './round.ts';

/**
 * Evaluates the final probe of a member that is about to be evicted. Only `fails` lets the eviction proceed. The result
 * is `unclear` if one prober gets a good answer and another does not.
 */
export const finalCheckVerdict = (
  { nodes, core }: Pick<GroupState, 'nodes' | 'core'>,
  { instanceId, condition }: Pick<Eviction, 'instanceId' | 'condition'>,
  seen: readonly Round[],
): 'works' | 'fails' | 'unclear' => {
  const rounds = withEc2Addresses(seen, nodes);
  const known = nodes[instanceId];
  const as = condition === 'Stuck' ? 'ifStuck' : undefined;
  const { verdict, byObserver } = verdictOf(instanceId, rounds, as);
  const others = core.filter((id) => id !== instanceId);
  if (verdict === 'works' && condition === 'Island') {
    const addresses = others.flatMap((id) => nodes[id]?.address ?? []);
    if (unreadableListReason(instanceId, rounds) !== null) return 'unclear';
    const own = known?.address ?? '';
    const isFailingOutside =
      failingApplications(rounds).includes(instanceId) && others.every((id) => nodes[id]?.view?.includes(own) !== true);
    return listsOneOf(instanceId, rounds, addresses) && !isFailingOutside ? 'works' : 'fails';
  }
  const passesOurProbes = known?.failingSinceMs === null;
  if (verdict === 'works' && condition === 'Zombie' && known?.shutdown !== undefined) {
    const owned = findingsOf(instanceId, rounds).flatMap(({ shutdown }) => shutdown?.partitions ?? []);
    if (owned.length === 0) return 'unclear';
    return Math.min(...owned) < (known.shutdown.partitions ?? Infinity) ? 'works' : 'fails';
  }
  if (verdict === 'works' && condition === 'Zombie' && passesOurProbes) {
    const peers = peerVerdict(instanceId, rounds, others);
    return peers === 'unreached' ? 'fails' : peers === 'reached' ? 'works' : 'unclear';
  }
  if (verdict === 'works') return 'works';
  return verdict === 'fails' && observersOf(byObserver, 'works').length === 0 ? 'fails' : 'unclear';
};

/** Whether the member's own member list, as read by any prober, contains one of these addresses. */
const listsOneOf = (instanceId: InstanceId, rounds: readonly Round[], addresses: readonly string[]): boolean =>
  findingsOf(instanceId, rounds).some(
    ({ members }) => members !== null && addressesOf(members).some((each) => addresses.includes(each)),
  );
