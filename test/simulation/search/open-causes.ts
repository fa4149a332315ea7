import type { Departure } from '../world/data.ts';
import type { Finding, Judged } from './findings.ts';
import { departuresOfLosses, isByQuorate } from './ground-truth.ts';

export type Cause = (judged: Judged, finding: Finding) => boolean;

const lostThrough =
  (isCause: (departure: Departure, judged: Judged) => boolean): Cause =>
  (judged, { atMs }) =>
    departuresOfLosses(judged.played, atMs + 1_000)
      .at(-1)
      ?.some((each) => isCause(each, judged)) === true;

/** A holder of the lost data was stopped, restarted or terminated by others, which Quorate takes for a graceful departure. */
export const abruptStop: Cause = lostThrough((each, { played }) => each.how === 'ended' && !isByQuorate(played, each));

/** A member outside the group survived, and held too little of the data. */
export const outsideMember: Cause = ({ script }) => script.outsider !== undefined;

/** A holder of the lost data was dropped by its peers while it still ran. */
export const droppedHolder: Cause = lostThrough(({ how }) => how === 'dropped');
