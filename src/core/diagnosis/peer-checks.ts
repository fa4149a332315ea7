/**
 * Chooses the peer checks of a probe round: which member is asked whether it reaches which other. peers.ts evaluates
 * them. Their number grows in line with the members, although the links between them grow with the square.
 */

import type { InstanceRef } from '../model/observed/identity.ts';
import type { ExtraProbes } from '../model/observed/probes.ts';
import type { GroupState } from '../model/stored/group.ts';

type PeerChecks = ExtraProbes['crossings'];

/** Two peers are asked about a suspect member, because one of them may be unhealthy itself. */
const PEERS_ASKED = 2;
/**
 * The links that a round checks with the profile `fast`, while a link is broken, or while requests fail although all
 * members are healthy. At other times it checks one for each member, up to this number.
 */
const THOROUGH_LINKS = 20;
/** Multiples of the golden ratio spread evenly, whatever the interval between two rounds. */
const GOLDEN_RATIO = (1 + Math.sqrt(5)) / 2;

/** @param core the members of the majority partition, oldest first */
export const peerChecksOfRound = (
  state: GroupState,
  core: readonly InstanceRef[],
  { turn, isThorough }: { readonly turn: number; readonly isThorough: boolean },
): PeerChecks => {
  const isSuspected = state.symptomsSinceMs !== null || state.cuts.length > 0;
  const fewest = isThorough || isSuspected ? THOROUGH_LINKS : Math.min(core.length, THOROUGH_LINKS);
  // A check covers two members, so a large cluster too has every member in one.
  const pairs = Math.floor(core.length / 2);
  const all = [
    ...checksOfSuspects(state, core),
    ...checksOfBrokenLinks(state, core),
    ...rotatingChecks(core, turn, Math.max(fewest, pairs)),
  ];
  return [...new Map(all.map((each) => [`${each.via.instanceId} ${each.to.instanceId}`, each])).values()];
};

export const peerChecksFor = (core: readonly InstanceRef[], to: InstanceRef, peers = PEERS_ASKED): PeerChecks =>
  core
    .filter(({ instanceId }) => instanceId !== to.instanceId)
    .slice(0, peers)
    .map((via) => ({ via, to }));

/**
 * Peer checks for each member that a prober did not reach, or that fails for only one prober (the other may be blind).
 * Peers are always asked in a fleet of two, and when another member is failing or missing, so that the next eviction
 * does not rest on Quorate's own probes alone.
 */
const checksOfSuspects = (state: GroupState, core: readonly InstanceRef[]): PeerChecks => {
  const failing = Object.entries(state.nodes).filter(([, { streaks }]) => Object.keys(streaks).length > 0);
  const isFailing = new Set(failing.map(([instanceId]) => instanceId));
  const missing = state.seats.filter(
    ({ instanceId: id }) => id === null || (state.nodes[id]?.listedSinceMs === null && !isFailing.has(id)),
  );
  const isAsked = state.seats.length === 2 || failing.length + missing.length > 1;
  return failing.flatMap(([instanceId, { address, streaks, missingSinceMs, listedSinceMs }]) => {
    const seen = Object.values(streaks);
    // A member that is leaving the group has no slot. Only its peers can tell its failure from a shutdown.
    const lacksSlot = listedSinceMs !== null && state.seats.every((each) => each.instanceId !== instanceId);
    const isDoubtful = isAsked || lacksSlot || seen.length === 1 || seen.some(({ reached }) => !reached);
    return isDoubtful && missingSinceMs === null ? peerChecksFor(core, { instanceId, address }) : [];
  });
};

/**
 * Follows up the broken links between healthy members. They are checked again, those seen longest ago first. To learn
 * whether a member is cut off from all its peers, the two members with the most broken links are checked too: through
 * a few peers, and the first of them through every peer once those few have failed.
 */
const checksOfBrokenLinks = ({ cuts }: GroupState, core: readonly InstanceRef[]): PeerChecks => {
  const members = new Map(core.map((each) => [each.instanceId, each]));
  const broken = cuts
    .toSorted((a, b) => a.seenAtMs - b.seenAtMs)
    .flatMap((cut) => {
      const [via, to] = [members.get(cut.via), members.get(cut.to)];
      return via && to ? [{ via, to }] : [];
    });
  const counts = new Map<InstanceRef, number>();
  for (const end of broken.flatMap(({ via, to }) => [to, via])) counts.set(end, (counts.get(end) ?? 0) + 1);
  const worst = [...counts].sort(([, a], [, b]) => b - a).slice(0, 2);
  return [
    ...broken.slice(0, core.length),
    ...worst.flatMap(([member, count], rank) =>
      peerChecksFor(core, member, rank === 0 && count > PEERS_ASKED ? core.length : PEERS_ASKED + 1),
    ),
  ];
};

/**
 * Checks `count` links, in rotation. A broken link makes requests fail, and no other probe detects it. The members are
 * paired as in a round-robin tournament, so a member that is cut off from all its peers is found at once.
 */
const rotatingChecks = (core: readonly InstanceRef[], turn: number, count: number): PeerChecks => {
  // Each link belongs to one of `core.length` pairings, and each pairing has two directions.
  const pairings = 2 * core.length;
  const first = Math.floor(((turn * GOLDEN_RATIO) % 1) * pairings);
  const checks: PeerChecks[number][] = [];
  for (let next = first; next < first + pairings && checks.length < count; next += 1) {
    const isReversed = next % pairings >= core.length;
    for (let step = 0; step < core.length; step += 1) {
      const one = (next + step) % core.length;
      const other = (core.length - step) % core.length;
      const [via, to] = [core[one], core[other]];
      if (via && to && one !== other && one > other === isReversed) checks.push({ via, to });
    }
  }
  return checks.slice(0, count);
};
