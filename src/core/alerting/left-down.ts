/** Pages for the members that keep failing, or stay down, while neither Quorate nor Auto Scaling will do anything about it. */

import { operatorClusterState } from '../diagnosis/cluster.ts';
import { EXITS_WINDOW_MS } from '../diagnosis/exits.ts';
import { isStopUnclear } from '../diagnosis/host-reports.ts';
import type { Assessment, SafetyBlock } from '../model/actions.ts';
import { type InstanceId, isSame } from '../model/observed/identity.ts';
import { hostOf, type State } from '../model/state.ts';
import type { NotificationState } from '../model/stored/history.ts';
import { operationsOf, remediationsOf } from '../operations.ts';
import { keptSuspended } from '../remediation/reversible/protection.ts';
import { blocksKept, isPaused } from '../safety/operator-intent.ts';
import { type Concern, keyOfBlock } from './alerts.ts';
import { impactOf } from './impact.ts';

/** An eviction that is due at the end of the grace has begun by then, even if it had to wait for another. */
const OVERDUE_MS = 10_000;

/** A replacement that is only waiting for backups or for a peer has begun by then. */
const UNREPLACED_MS = 60_000;

/**
 * The members that are down beyond their grace, because their service looks stopped, or because Quorate holds Auto
 * Scaling back and does nothing itself. `quorate keep` and `quorate pause` say that this is intended.
 */
export const membersLeftDown = (
  { state, nodes, observation }: Assessment,
  blocks: readonly SafetyBlock[],
): readonly InstanceId[] => {
  if (isPaused(observation) || operatorClusterState(observation.rounds) !== null) return [];
  const isHoldingBack = keptSuspended(state).length > 0;
  return nodes
    .filter(({ instanceId, condition, facts }) => {
      const isUnattended = !operationsOf(state).some(isSame({ instanceId })) || blocks.some(isSame({ instanceId }));
      return (
        condition === 'Dead' &&
        observation.nowMs >= facts.graceEndMs + OVERDUE_MS &&
        (facts.absence === 'stopped' || isHoldingBack) &&
        isUnattended &&
        blocksKept(observation.inventory, instanceId).length === 0
      );
    })
    .map(({ instanceId }) => instanceId);
};

/** A stop that may be a crash has paged at once, and a loss of quorum has its own page. */
export const leftDownConcern = (
  state: State,
  { topics }: NotificationState,
  blocks: readonly SafetyBlock[],
): Concern | null => {
  const victims = (state.summary?.leftDown ?? []).filter((id) => !isStopUnclear(hostOf(state, id)));
  if (victims.length === 0 || impactOf(state.summary, 'quorum') !== undefined) return null;
  const holds = blocks.filter(({ instanceId }) => victims.includes(instanceId ?? ''));
  const keys = victims.map((id) => `down ${id}`);
  return {
    topic: 'down',
    key: keys.find((key) => !topics.includes(key)) ?? keys[0] ?? '',
    covers: ['short', ...keys, ...holds.map(keyOfBlock)],
    needsPerson: true,
    victims,
    holds,
  };
};

/**
 * A loop that Quorate ends by a replacement is reported by the message about that replacement. Unconfirmed exits may be
 * requested restarts, so they page only if they go on.
 */
export const crashLoopConcern = (state: State, nowMs: number): Concern | null => {
  const loops = (state.summary?.crashLoops ?? [])
    .filter((loop) => !remediationsOf(state).some(isSame(loop)))
    .filter(({ obstacle, sinceMs }) => obstacle !== undefined || nowMs - sinceMs >= UNREPLACED_MS);
  if (loops.length === 0) return null;
  const victims = loops.map(({ instanceId }) => instanceId);
  return loops.some(({ obstacle, sinceMs }) => obstacle !== 'unconfirmed' || nowMs - sinceMs >= EXITS_WINDOW_MS)
    ? { topic: 'crashes', key: 'crashes', covers: ['short', 'exits'], needsPerson: true, victims }
    : { topic: 'crashes', key: 'exits', needsPerson: false, victims };
};

/** One slow start may be a bad host. A second one suggests that every instance needs longer than the grace. */
export const slowStartConcern = ({ failedLaunches }: State, isShort: boolean): Concern | null =>
  isShort && (failedLaunches?.slowStarts ?? 0) >= 2
    ? { topic: 'grace', key: 'grace', covers: ['launch', 'short'], needsPerson: true }
    : null;
