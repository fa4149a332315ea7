/** What the probers have heard about lost partitions since the first recent departure (data/measurement.ts). */
import * as v from 'valibot';
import { InstanceId } from '../observed/identity.ts';
import { type DataOf, Ms, OptionalTrue } from './fields.ts';

/** The departures whose effect is not known yet. */
const OpenDepartures = v.looseObject({
  /** The periods in which members have left, or may have left unseen, oldest first. */
  periods: v.array(v.looseObject({ fromMs: Ms, toMs: Ms })),
  leavers: v.array(InstanceId),
  /**
   * The most that the promotions have cost so far: `nothing` of any map, by the counted copies; perhaps `entries` of some
   * map; or `sessions`. Absent: no promotion was heard.
   */
  cost: v.exactOptional(v.string()),
  /** The last tick that skipped no report on a member. */
  readAtMs: v.exactOptional(Ms),
  /** Since when some survivor has had no prober that listened early enough. */
  unheardSinceMs: v.exactOptional(Ms),
});
export type OpenDepartures = DataOf<typeof OpenDepartures>;

export const Measurement = v.looseObject({
  changedAtMs: Ms,
  open: v.exactOptional(OpenDepartures),
  /** After some departure, not every survivor was heard. */
  hasGap: OptionalTrue,
  /** The incident is over, and only `leavers` still holds. */
  isPast: OptionalTrue,
  /** One character for each partition (data/lost-partitions.ts). Absent: none has lost its sessions. */
  partitions: v.exactOptional(v.string()),
  /** The members that are out of the cluster, and whose departure was measured: with a loss of sessions, or without. */
  leavers: v.array(
    v.looseObject({
      instanceId: InstanceId,
      atMs: Ms,
      isLoss: OptionalTrue,
      /** A copy of every entry of every map has remained, then and since. */
      isCopied: OptionalTrue,
      /** Its process has responded since, apart from the cluster. */
      isAwake: OptionalTrue,
    }),
  ),
  /** A member that had left with sessions has merged into the cluster again. */
  hasMerged: OptionalTrue,
});
export type Measurement = DataOf<typeof Measurement>;
