/** Chooses the safety block that messages and `status` show, among those of the last tick. */
import { NO_QUORUM_CONDITIONS } from '../model/diagnosis.ts';
import { activeGroupState, type State } from '../model/state.ts';
import type { StoredBlock } from '../model/stored/history.ts';
import { ruleOf } from '../safety/names.ts';

/**
 * A remedy that has proved futile comes first. Without quorum, a fleet-wide block is next, because the failover matters
 * more than evicting single members. Otherwise a rule that protects data is preferred, because its block does not end by
 * itself. An operator's own decision precedes the rest, because no command overrides it.
 */
export const mainBlock = <Block extends Pick<StoredBlock, 'rail' | 'instanceId'>>(
  blocks: readonly Block[],
  state: State,
): Block | undefined => {
  const ofFleet = blocks.find(({ instanceId }) => instanceId === null);
  return (
    blocks.find((each) => ruleOf(each).protectsData === 'futile') ??
    (NO_QUORUM_CONDITIONS.includes(activeGroupState(state).cluster) ? ofFleet : undefined) ??
    blocks.find((each) => ruleOf(each).protectsData) ??
    ofFleet ??
    blocks.find((each) => ruleOf(each).isForbidden === 'choice') ??
    blocks[0]
  );
};
