/**
 * Finds heavy packet loss sooner than the failure budget does, for statements only. The budget counts rounds in which
 * two answers are lost, and those can be a minute apart while requests fail. This counts each lost TCP handshake, also
 * those of the application check, as a cumulative sum above a harmless rate.
 */

import { STEADY_MS } from '../diagnosis/degradation.ts';
import type { Assessment, Member } from '../model/actions.ts';
import { isSame } from '../model/observed/identity.ts';
import { activeGroupState } from '../model/state.ts';
import type { LostHandshakes } from '../model/stored/degraded.ts';

/** A loss of 3 % of the packets costs 6 % of the handshakes, and one of 15 % costs 28 %. The allowance lies between. */
const HANDSHAKE = { allowance: 0.17, weight: 1 } as const;
/** Without REST, a prober connects to the member only after its open connection has lost a packet too. */
const RECONNECTION = { allowance: 0.05, weight: 2 } as const;
const HEAVY_EXCESS = 4.5;
/** One prober cannot reach that excess alone, because its own path may be at fault. */
const PROBER_EXCESS_MAX = 3.5;
const MEMBERS_MAX = 8;

const totalOf = ({ excess }: Pick<LostHandshakes, 'excess'>): number =>
  Object.values(excess).reduce((sum, each) => sum + each, 0);

export const lostHandshakesOf = (situation: Assessment): readonly LostHandshakes[] =>
  situation.nodes
    .filter(({ facts }) => facts.isListed)
    .flatMap((node) => recordOf(situation, node) ?? [])
    .toSorted((a, b) => totalOf(b) - totalOf(a))
    .slice(0, MEMBERS_MAX);

const recordOf = (
  { state, observation: { nowMs } }: Assessment,
  { instanceId, facts }: Member,
): LostHandshakes | undefined => {
  const known = state.summary?.lostHandshakes?.find(isSame({ instanceId }));
  const member = activeGroupState(state).nodes[instanceId];
  // An outage loses every handshake, which shows no rate.
  if (member === undefined || facts.probes.port !== 'open') return known;
  const { handshakeLostAtMs = {}, slowCheck } = member;
  const atMember = Object.keys(handshakeLostAtMs).filter((prober) => handshakeLostAtMs[prober] === nowMs);
  const atApplication = (slowCheck?.result ?? 'passed') === 'passed' ? facts.serving.unconnected : [];
  const lost = [...atMember, ...atApplication];
  if (known === undefined && lost.length === 0) return undefined;
  const { allowance, weight } = member.answered.health ? HANDSHAKE : RECONNECTION;
  const allowed = allowance + (facts.serving.application === 'unchecked' ? 0 : HANDSHAKE.allowance);
  const excess = Object.fromEntries(
    [...Object.keys(known?.excess ?? {}), ...lost].flatMap((prober) => {
      const added = weight * Number(atMember.includes(prober)) + Number(atApplication.includes(prober)) - allowed;
      const sum = Math.min(PROBER_EXCESS_MAX, Math.round(100 * ((known?.excess[prober] ?? 0) + added)) / 100);
      return sum > 0 ? [[prober, sum] as const] : [];
    }),
  );
  const earlier = nowMs - (known?.heavy?.atMs ?? 0) < STEADY_MS ? known?.heavy : undefined;
  // A full accept queue loses handshakes too, but only on the application's port.
  const isOfHost = earlier !== undefined || Object.keys(handshakeLostAtMs).length > 0;
  const isHeavy = isOfHost && lost.length > 0 && totalOf({ excess }) >= HEAVY_EXCESS;
  const heavy = isHeavy ? { sinceMs: earlier?.sinceMs ?? nowMs, atMs: nowMs } : earlier;
  return heavy === undefined && totalOf({ excess }) === 0 ? undefined : { instanceId, excess, ...(heavy && { heavy }) };
};
