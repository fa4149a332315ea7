/**
 * Decides what follows when a member crashes again and again. A new instance helps only if the host is the cause, so
 * the member is replaced gracefully (replacement.ts) only if nothing points to the release or the data.
 */

import { EXITS_WINDOW_MS, exitsOf } from '../../diagnosis/exits.ts';
import { isLeaving } from '../../facts/instance.ts';
import type { Assessment, PlanContext } from '../../model/actions.ts';
import type { ReplacementIntent } from '../../model/intent.ts';
import { instanceIn } from '../../model/observation.ts';
import { type InstanceId, isSame } from '../../model/observed/identity.ts';
import type { CrashLoop } from '../../model/stored/history.ts';
import type { Exit } from '../../model/stored/host-record.ts';
import { isDeploying } from '../../safety/operator-intent.ts';
import { seconds } from '../../seconds.ts';
import { areOthersHealthy } from '../early-drain.ts';

export const EXITS_MIN = 3;
/** A member's latest exit counts once its host has had the time to say that it was requested: for a fault tolerance, a start and a query. */
const UNCONFIRMED_FOR_MS = 45_000;
/** Another loop within this time of a replacement shows that the host was not the cause. */
const REPLACEMENT_REMEMBERED_MS = 3_600_000;

/** Why a new instance may not help: the host has not confirmed the crashes, or they may have a cause that members share. */
export type CrashLoopObstacle = 'unconfirmed' | 'peer' | 'deployment' | 'successor';

export const crashLoopsOf = (situation: Assessment): readonly CrashLoop[] => {
  const { state, observation } = situation;
  const { nowMs } = observation;
  const exits = (state.exits ?? []).filter(
    (each) =>
      each.isConfirmed === true ||
      nowMs - each.atMs >= UNCONFIRMED_FOR_MS ||
      exitsOf(state, each.instanceId).at(-1) !== each,
  );
  return [...Map.groupBy(exits, ({ instanceId }) => instanceId)].flatMap(([instanceId, own]) => {
    const instance = instanceIn(observation, instanceId);
    if (own.length < EXITS_MIN || instance === undefined || isLeaving(instance) || instance.kept !== undefined)
      return [];
    if (situation.facts.members.get(instanceId)?.isDeregisteredByOthers === true) return [];
    const obstacle = obstacleOf(situation, instanceId, exits);
    const sinceMs = state.summary?.crashLoops?.find(isSame({ instanceId }))?.sinceMs ?? nowMs;
    return [{ instanceId, sinceMs, ...(obstacle !== null && { obstacle }) }];
  });
};

const obstacleOf = (
  { state, observation }: Assessment,
  instanceId: InstanceId,
  exits: readonly Exit[],
): CrashLoopObstacle | null => {
  const isRecentPeer =
    (withinMs: number) =>
    (each: Pick<Exit, 'instanceId' | 'atMs'>): boolean =>
      each.instanceId !== instanceId && observation.nowMs - each.atMs < withinMs;
  const confirmed = exits.filter((each) => each.instanceId === instanceId && each.isConfirmed === true);
  if (confirmed.length < EXITS_MIN) return 'unconfirmed';
  const isSuccessor =
    state.summary?.crashLoops?.find(isSame({ instanceId }))?.obstacle === 'successor' ||
    [state.crashLoopReplacement ?? []].flat().some(isRecentPeer(REPLACEMENT_REMEMBERED_MS));
  if (isSuccessor) return 'successor';
  if ([...exits, ...state.kills].some(isRecentPeer(EXITS_WINDOW_MS))) return 'peer';
  return isDeploying(observation) ? 'deployment' : null;
};

const REASON = `it has crashed at least ${EXITS_MIN} times in ${seconds(EXITS_WINDOW_MS)}`;

/** The member to replace for a crash loop. It may be down unless somebody has stopped it, and all others must be healthy. */
export const crashLoopingMember = (tick: PlanContext): ReplacementIntent | null => {
  const loop = crashLoopsOf(tick).find(({ obstacle }) => obstacle === undefined);
  const node = loop && tick.nodes.find(isSame(loop));
  const isDue = node !== undefined && node.facts.absence !== 'stopped' && areOthersHealthy(tick, node);
  return isDue ? { node, because: REASON, isCrashLoop: true } : null;
};
