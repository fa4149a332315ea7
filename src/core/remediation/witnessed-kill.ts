/**
 * The short tolerance of the profile `fast`. It applies to a sole silent member while backups are in sync, and only if a witness agrees:
 *
 *   its host    The kill is sent at the first failed round, because SSM takes seconds. The host waits until the tolerance ends, and kills
 *               only a process that is silent then, with no collection or dump running.
 *   its peers   No prober can connect to the host, and no peer gets an answer from it. The usual eviction begins early.
 *
 * Without a witness the usual tolerance applies.
 */

import { backupsOf } from '../diagnosis/backups.ts';
import {
  type ActionOutcome,
  actionPlan,
  idlePlan,
  type Member,
  type PlanAndState,
  type PlanContext,
} from '../model/actions.ts';
import { isSame, targetOf } from '../model/observed/identity.ts';
import { activeGroupState, type State } from '../model/state.ts';
import { type GroupState, hasRecentFailures } from '../model/stored/group.ts';
import type { WitnessedKill } from '../model/stored/restart.ts';
import type { Policy } from '../policy.ts';
import { blocksFor } from '../safety/permit.ts';
import { withKill } from '../safety/rate-limit.ts';
import { areOthersHealthy } from './early-drain.ts';
import { beginEvictionAfterKill } from './eviction.ts';
import { commandResult } from './host-commands.ts';

const areBackupsInSync = (side: GroupState): boolean =>
  side.resync === null && backupsOf(side).askingSinceMs === null && backupsOf(side).members.length > 1;

/**
 * Returns the policy for this tick, with the shorter tolerance if exactly one member is failing and neither the probers
 * nor its peers can reach it. The tolerance is fleet-wide, but it affects only that member, because no other is
 * failing.
 */
export const withWitnessedTolerance = (policy: Policy, state: State): Policy => {
  const { witnessedToleranceMs } = policy;
  if (witnessedToleranceMs === undefined) return policy;
  const side = activeGroupState(state);
  const members = Object.entries(side.nodes).filter(([, node]) => node.listedSinceMs !== null);
  const [suspect, ...more] = members.filter(
    ([, node]) => node.worksSinceMs === null || node.late !== undefined || hasRecentFailures(node),
  );
  if (suspect === undefined || more.length > 0 || !areBackupsInSync(side)) return policy;
  const [instanceId, { streaks }] = suspect;
  const unreached = Object.values(streaks).filter(({ reached, quietSinceMs }) => !reached && quietSinceMs === null);
  const peers = side.cuts.filter(({ to }) => to === instanceId);
  return unreached.length >= 2 && peers.length >= Math.min(2, members.length - 1)
    ? { ...policy, silenceToleranceMs: Math.min(policy.silenceToleranceMs, witnessedToleranceMs) }
    : policy;
};

/**
 * How long after the end of the short tolerance the kill command stays valid. A host that receives it later refuses it,
 * because the state of the other members may have changed meanwhile.
 */
const EXPIRY_MS = 3_000;

/**
 * Sends a conditional kill to the host of a member that has just stopped responding, or follows up on one that was
 * sent.
 *
 * @returns `null` if there is nothing to send or to follow up
 */
export const planWitnessedKill = (tick: PlanContext): PlanAndState | null => {
  const { policy, state, nodes } = tick;
  if (state.witnessedKill !== undefined) return follow(tick, state.witnessedKill);
  const { witnessedToleranceMs } = policy;
  const node = witnessedToleranceMs === undefined ? undefined : nodes.find((each) => isDue(tick, each));
  if (node?.suspicion == null) return null;
  const failingSinceMs = node.suspicion.sinceMs;
  const ifSilentAtMs = failingSinceMs + (witnessedToleranceMs ?? 0);
  const order = { fence: state.fence + 1, notAfterMs: ifSilentAtMs + EXPIRY_MS };
  const witnessedKill = { ...targetOf(node), ...order, failingSinceMs, commandId: null };
  const target = targetOf(node);
  return actionPlan(
    tick,
    { ...state, fence: order.fence, witnessedKill },
    [{ kind: 'kill', target, ...order, startedBeforeMs: failingSinceMs, ifSilentAtMs }],
    'its host is to kill it if it stays silent',
  );
};

/**
 * Whether to send the conditional kill for this member now. It is sent only once, in the first probe round in which the
 * member does not respond.
 */
const isDue = (tick: PlanContext, node: Member): boolean => {
  const { state, observation } = tick;
  const { instanceId, suspicion, facts } = node;
  const { streaks = {} } = activeGroupState(state).nodes[instanceId] ?? {};
  return (
    facts.isSilent &&
    (suspicion?.sinceMs ?? 0) >= observation.startedAtMs &&
    Object.values(streaks).filter(({ reached }) => reached).length >= 2 &&
    state.evictions.every(({ evictedAtMs }) => evictedAtMs !== null) &&
    (state.retirement ?? state.failover ?? state.handover ?? null) === null &&
    areBackupsInSync(activeGroupState(state)) &&
    areOthersHealthy(tick, node) &&
    blocksFor(tick, { kind: 'kill', purpose: 'eviction', instanceId }).length === 0
  );
};

/**
 * How long after the kill command expires Quorate still waits for its result. SSM usually reports in 1.5 s, but may be
 * throttled. A kill that is reported after this wait does not count toward the rate limit.
 */
const REPORT_MS = 30_000;

/**
 * Handles the host's answer to the conditional kill. If the host killed the process, an eviction begins with its kill
 * step already done. If it did not, or no answer came in time, the record is dropped.
 */
const follow = (tick: PlanContext, known: WitnessedKill): PlanAndState | null => {
  const { policy, nodes, observation } = tick;
  const { nowMs } = observation;
  const { witnessedKill: _, ...state } = tick.state;
  const result = commandResult(tick, known.commandId);
  const node = nodes.find(isSame(known));
  const isEvicted = state.evictions.some(isSame(known));
  if (result?.status === 'succeeded' && node !== undefined && !isEvicted) {
    const begun = beginEvictionAfterKill({ ...tick, state }, node, {
      ...known,
      detail: result.detail,
    });
    const eviction = begun.state.evictions.find(isSame(known));
    return eviction ? { ...begun, state: withKill(policy, begun.state, eviction, nowMs) } : begun;
  }
  const isOver = isEvicted || result?.status === 'failed' || nowMs >= known.notAfterMs + REPORT_MS;
  return isOver ? idlePlan(tick, state) : null;
};

export const withWitnessedOutcome = (state: State, outcome: ActionOutcome): State => {
  const { witnessedKill: known } = state;
  return known?.fence === outcome.fence && outcome.kind === 'kill'
    ? { ...state, witnessedKill: { ...known, commandId: outcome.commandId } }
    : state;
};
