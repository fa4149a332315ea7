/** The healthy members that are replaced before they fail. */

import { mayBeLoad } from '../../diagnosis/forecast/memory.ts';
import type { Member, PlanContext } from '../../model/actions.ts';
import type { ReplacementIntent } from '../../model/intent.ts';
import { instanceIn } from '../../model/observation.ts';
import { activeGroupState } from '../../model/state.ts';
import { blocksSharedInstance } from '../../safety/operator-intent.ts';

/**
 * The member to replace next. Among the members whose instance AWS will retire or whose memory will run out, this is
 * the one that is due first.
 */
export const impairedMember = ({ state, nodes, cluster, observation }: PlanContext): ReplacementIntent | null => {
  if (cluster.condition !== 'Quorate') return null;
  const short = nodes.filter(({ shortage }) => shortage !== undefined);
  const isEach = short.some(({ shortage }) => shortage?.isShared === true);
  const filling = isEach ? nodes.length : short.length;
  const dueAtMs = ({ instanceId, shortage }: Member): number => {
    const { impairments = [], kept } = instanceIn(observation, instanceId) ?? {};
    // A member that is protected, or shares its instance with another member, goes last so that it delays no other.
    if (kept !== undefined || blocksSharedInstance(state, instanceId).length > 0) {
      return Number.MAX_SAFE_INTEGER;
    }
    return Math.min(
      observation.nowMs + (shortage?.inMs ?? Infinity) - filling * LEAD_TIME_PER_MEMBER_MS,
      ...impairments.map((each) => each.atMs ?? 0),
    );
  };
  const mayBeUnderLoad = ({ instanceId, shortage }: Member): boolean => {
    const member = activeGroupState(state).nodes[instanceId];
    if (shortage?.of !== 'heap') return false;
    // Only a successor with a lower heap shows that the cause is a leak, and not the data.
    if (state.summary?.fullHeaps?.tried !== undefined) return true;
    return shortage.isShared === true && member !== undefined && mayBeLoad(member, observation.nowMs);
  };
  const [first] = nodes
    .filter(({ condition, suspicion }) => condition === 'Impaired' && suspicion === null)
    .filter(({ facts }) => !facts.isDeregisteredByOthers)
    // degraded-member.ts and application/ have the remedies for a member that is only degraded.
    .filter(({ degraded, impairment }) => degraded === undefined || impairment !== undefined)
    // A member with an event that AWS has announced can be replaced at once, because the event is certain however far
    // off it is. A member whose memory is filling waits until it is due, because its memory use may still level off.
    .filter((node) => node.shortage === undefined || dueAtMs(node) <= observation.nowMs)
    .filter((node) => !mayBeUnderLoad(node))
    .sort((a, b) => dueAtMs(a) - dueAtMs(b));
  return first === undefined ? null : { node: first, because: first.impairment ?? first.because };
};

/**
 * How long before memory is forecast to run out the replacements begin, per member whose memory is filling. The times
 * add up because members are replaced one at a time, and the fleet's rate limit (I9) allows one replacement every 20
 * minutes.
 */
const LEAD_TIME_PER_MEMBER_MS = 1_800_000;
