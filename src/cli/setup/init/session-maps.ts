/** Lists the cluster's maps, and asks which of them hold sessions. */
import { describeMapSize } from '../../../core/model/map-sizes.ts';
import { type Dialogue, NONE, splitNames } from './dialogue.ts';
import type { DiscoveredMap } from './host.ts';

const QUESTION = `Session maps to copy in a failover, separated by commas, or ${NONE}`;
const DISCARDED = 'A failover discards the entries of those that you do not choose.';

/**
 * The proposal is every map, because neither a name nor a size shows what a map holds: a map of short-lived tickets is
 * often empty. A missing map logs users out, while a surplus one lengthens the copy.
 */
export const askSessionMaps = async (
  { ask, options, terminal, notes, isInteractive }: Dialogue,
  found: readonly DiscoveredMap[],
): Promise<{ readonly maps: readonly string[]; readonly discard: readonly string[] }> => {
  const names = found.map(({ name }) => name);
  const described = found.map(describeMapSize);
  const isAsked = isInteractive && options.maps === undefined;
  if (isAsked && found.length > 0) {
    for (const line of ["The cluster's maps:", ...described.map((each) => `  ${each}`), DISCARDED])
      terminal.error(line);
  }
  const proposal = names.join(', ');
  const answer = await ask(options.maps, QUESTION, proposal);
  if (answer === proposal) {
    if (!isAsked && found.length > 1) {
      notes.push(
        `sessions.maps names every map found: ${described.join(', ')}. Move those that hold no sessions to sessions.discard`,
      );
    }
    return { maps: names, discard: [] };
  }
  const chosen = answer === NONE ? [] : splitNames(answer);
  const unknown = found.length === 0 ? [] : chosen.filter((name) => !names.includes(name));
  for (const name of unknown) notes.push(`sessions.maps names "${name}", which is not among the maps found`);
  // With `--maps`, nobody has seen the other maps. And an unknown name may be one of them, misspelled.
  return {
    maps: chosen,
    discard: isAsked && unknown.length === 0 ? names.filter((name) => !chosen.includes(name)) : [],
  };
};
