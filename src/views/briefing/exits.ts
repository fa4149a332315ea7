/** The line of a message that lists the incident's processes that Quorate did not end. */

import type { Incident } from '../../core/model/stored/history.ts';
import { clockTime } from '../../incidents/report/units.ts';
import { NAMED_MEMBERS_MAX } from '../../text/affected-members.ts';
import { describeEnding } from '../../text/outside-exits.ts';

/** The latest exits are named, because an earlier message may have named the others. */
export const exitLines = (incident: Incident | undefined): readonly string[] => {
  const { exits = [], hasMoreExits = false } = incident ?? {};
  if (exits.length === 0) return [];
  const named = exits
    .slice(-NAMED_MEMBERS_MAX)
    .map((each) => `${each.instanceId} at ${clockTime(each.atMs)} UTC${describeEnding(each)}`);
  const others = exits.length - named.length;
  const more = others === 0 ? '' : `, and ${hasMoreExits ? 'over ' : ''}${others} more`;
  return [`${exits.length === 1 ? 'Process' : 'Processes'} ended, not by Quorate: ${named.join(', ')}${more}.`];
};
