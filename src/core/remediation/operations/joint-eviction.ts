/**
 * Begins the evictions of failed members.
 *
 * Members that have vanished together, as with an availability zone, are evicted in one plan, because requests fail
 * until the last of them has left the cluster. Each has its own eviction, and must pass the safety rules by itself. The
 * quorum rule counts only healthy members, so it holds with all of them removed. One final check probes them all, and
 * cancels the whole plan if any of them answers.
 *
 * A member whose host can be reached is never evicted jointly (docs/adr/0027).
 */

import {
  type Action,
  idlePlan,
  type Member,
  type PlanAndState,
  type PlanContext,
  withBlocks,
} from '../../model/actions.ts';
import { asFinishing, inFlightOf, withEviction } from '../../model/evictions.ts';
import type { EvictionIntent } from '../../model/intent.ts';
import { isSame } from '../../model/observed/identity.ts';
import { activeGroupState } from '../../model/state.ts';
import { blocksNewFence } from '../../safety/ghost.ts';
import { blocksFor } from '../../safety/permit.ts';
import { beginEviction } from './eviction.ts';

/** Begins the eviction of the first candidate that is permitted. If all are blocked, the plan lists every block. */
export const beginEvictions = (tick: PlanContext, { candidates }: EvictionIntent): PlanAndState => {
  const { retirement } = tick.state;
  const blocks = candidates.map((node) => [
    ...blocksFor(tick, { kind: 'kill', purpose: 'eviction', instanceId: node.instanceId }),
    ...blocksNewFence(tick.state, node),
  ]);
  const permitted = candidates.filter((_, at) => blocks[at]?.length === 0);
  let { state } = tick;
  for (const node of permitted) {
    // If the member has failed during its commanded replacement, the eviction completes that command.
    const orderId = retirement?.instanceId === node.instanceId ? retirement.orderId : null;
    const begun = beginEviction({ ...tick, state }, node, { begunBy: 'tolerance', orderId });
    if (inFlightOf(begun.state) !== null) return withJointEvictions(tick, begun, node, permitted);
    // This eviction is waiting in back-off, so the next candidate is tried.
    state = begun.state;
  }
  return { state, plan: withBlocks(idlePlan(tick, state).plan, blocks.flat()) };
};

/**
 * Adds the evictions of the members that have vanished with `first` to the plan that begins its own.
 * @param permitted the members whose eviction is due, and allowed by the safety rules
 */
const withJointEvictions = (
  tick: PlanContext,
  begun: PlanAndState,
  first: Member,
  permitted: readonly Member[],
): PlanAndState => {
  const { plan } = begun;
  if (plan.kind !== 'act' || !first.facts.hasVanished) return begun;
  const acts: Action[] = [...plan.acts];
  let { state } = begun;
  for (const node of permitted) {
    // A graceful replacement may carry an operator's command, which its member's own eviction must take over.
    if (node === first || !node.facts.hasVanished || state.retirement?.instanceId === node.instanceId) continue;
    const own = beginEviction({ ...tick, state }, node, { begunBy: 'tolerance', orderId: null });
    const eviction = own.state.evictions.find(isSame(node));
    if (own.plan.kind !== 'act' || eviction === undefined || (own.plan.lastLook && !plan.lastLook)) continue;
    state = withEviction(own.state, asFinishing(eviction));
    acts.push(...own.plan.acts);
  }
  if (state === begun.state) return begun;
  // The kills go last, because a host that cannot be reached rarely receives one.
  const killsLast = acts.toSorted((a, b) => Number('startedBeforeMs' in a) - Number('startedBeforeMs' in b));
  return { state, plan: { ...plan, acts: killsLast, reason: 'evict, with the members that vanished together' } };
};

/** The tolerances of members that vanish at the same moment end up to two probe rounds apart. */
const SAME_MOMENT_MS = 3_000;

/**
 * Whether a vanished member waits for the tolerance of another one to end. That is needed only if the master is among
 * them, because it can be fenced only together with all of them (fence.ts).
 */
export const awaitsJointEviction = ({ state, nodes, cluster, observation }: PlanContext, node: Member): boolean => {
  if (!node.facts.hasVanished || node.suspicion === null) return false;
  const master = activeGroupState(state).nodes[cluster.core[0] ?? '']?.view?.[0];
  const vanished = nodes.filter(({ facts }) => facts.hasVanished);
  const latestMs = node.suspicion.ripeAtMs + SAME_MOMENT_MS;
  return (
    vanished.some(({ address }) => address === master) &&
    vanished.some(
      ({ suspicion }) => suspicion && observation.nowMs < suspicion.ripeAtMs && suspicion.ripeAtMs <= latestMs,
    )
  );
};
