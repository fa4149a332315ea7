/** Finds the members that a drill's command names, and describes them as the lab sees them, without Quorate. */
import type { Player } from '../report/story.ts';
import type { Lists } from '../run/stage/departures.ts';

export const nameOf = ({ instanceId, zone }: Player): string => `${instanceId} (zone ${zone})`;

/**
 * @param names each a zone's letter, an address, or the beginning of an instance id
 * @throws Error unless each name fits exactly one member
 */
export const findMembers = (players: readonly Player[], names: readonly string[]): readonly Player[] => [
  ...new Set(
    names.flatMap((name) => {
      const found = players.filter(
        ({ instanceId, zone, address }) => name === zone || name === address || instanceId.startsWith(name),
      );
      if (found.length === 1) return found;
      const problem = found.length === 0 ? 'no running instance' : 'several instances';
      throw new Error(
        `"${name}" names ${problem}. Give the zone or the id of one of: ${players.map(nameOf).join(', ')}`,
      );
    }),
  ),
];

export const memberLine = (player: Player, lists: Lists): string => {
  const list = lists.get(player.address);
  const state = list == null ? 'no response' : `${list[0] === player.address ? 'master' : 'member'} of ${list.length}`;
  return `${nameOf(player)}  ${player.address}  ${state}`;
};
