/**
 * I9, rate limit: when one member after another fails, the cause is the software that all of them run, and more kills
 * fix nothing. Every block expires, unless the limit is 0.
 *
 * - The fleet's limit and the cooldown count incidents. Members already failing at the last kill belong to its
 *   incident.
 * - The cooldown applies to members that only Quorate's probers find unhealthy: while backups re-replicate, a member
 *   may be slow for the probers alone.
 * - The limit per member slot (`seat`) stops one replacement after another from being killed. Resuming the eviction of
 *   the same instance does not count.
 */
import { type Hold, heldBy, type Situation } from '../acts.ts';
import { isIndependentlyConfirmed } from '../judge/witnesses.ts';
import type { InstanceId } from '../observation.ts';
import { seconds } from '../seconds.ts';
import { activeSide, type Kill } from '../state.ts';
import type { Removal } from './quorum.ts';

export const blocksOverRateLimit = (
  situation: Situation,
  instanceId: InstanceId,
  { isOrdered = false }: Removal,
): readonly Hold[] => {
  const { policy, state, observation, nodes } = situation;
  const { nowMs } = observation;
  const incidents = incidentsOf(state.kills);
  const node = nodes.find((each) => each.instanceId === instanceId);
  const sinceMs = node?.suspicion?.sinceMs;
  const isSame = isSameIncident(incidents.at(-1), sinceMs);
  const skipsCooldown = isSame || (node !== undefined && isIndependentlyConfirmed(situation, node));
  const others = isSame ? incidents.slice(0, -1) : incidents;
  const seat = activeSide(state).seats.find((each) => each.instanceId === instanceId)?.seat ?? null;
  const bySeat = state.kills.filter(
    (kill) => seat !== null && kill.seat === seat && kill.instanceId !== instanceId,
  );
  const blocksAtLimit = (
    kills: readonly Kill[],
    max: number,
    windowMs: number,
    why: string,
  ): readonly Hold[] => {
    const recent = kills
      .map(({ atMs }) => atMs)
      .filter((atMs) => nowMs - atMs < windowMs)
      .sort((a, b) => a - b);
    if (recent.length < max) return [];
    const nextToExpireMs = recent[recent.length - max];
    const untilMs = nextToExpireMs === undefined ? null : nextToExpireMs + windowMs;
    const killed = recent.length === 1 ? '1 kill' : `${recent.length} kills`;
    const reason = `${killed} in the last ${seconds(windowMs)}: ${why}`;
    return [heldBy('I9', reason, instanceId, untilMs)];
  };
  const ofSeat = `the limit for member slot ${seat} is reached`;
  // A limit of 0 forbids all kills, including those that an operator commands.
  const mayOrder = policy.fleetKillsMax > 0;
  const order = `${sinceMs === undefined ? 'replace' : 'evict'} ${instanceId} --reason "..."`;
  const ofFleet = `the limit for the fleet is reached${mayOrder ? `: npx quorate ${order}` : ''}`;
  return [
    ...blocksAtLimit(bySeat, policy.seatKillsMax, policy.seatBudgetWindowMs, ofSeat),
    ...(isOrdered && mayOrder
      ? []
      : blocksAtLimit(others, policy.fleetKillsMax, policy.fleetBudgetWindowMs, ofFleet)),
    ...blocksAtLimit(
      skipsCooldown ? [] : incidents,
      1,
      policy.cooldownMs,
      'the cooldown is running',
    ),
  ];
};

/** The last kill of each incident, oldest first. */
const incidentsOf = (kills: readonly Kill[]): readonly Kill[] =>
  [...kills]
    .sort((a, b) => a.atMs - b.atMs)
    .reduce<readonly Kill[]>(
      (known, kill) => [
        ...(isSameIncident(known.at(-1), kill.failingSinceMs) ? known.slice(0, -1) : known),
        kill,
      ],
      [],
    );

const isSameIncident = (last: Kill | undefined, failingSinceMs: number | undefined): boolean =>
  last !== undefined && failingSinceMs !== undefined && failingSinceMs <= last.atMs;
