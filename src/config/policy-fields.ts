/**
 * The policy as the fleets file spells it: each name is a field of `Policy` without the unit, and durations are text. The
 * texts here are what an editor shows; what a value means and where its default comes from stands in core/policy.ts.
 */
import type { Policy } from '../core/policy.ts';
import { namesOf } from '../core/side.ts';

/** A field of `Policy` that a fleets file may set. */
export type PolicyKey = Exclude<
  keyof Policy,
  'mode' | 'prefer' | 'failover' | 'standby' | 'verifyBy' | 'sessions' | 'vault'
>;

export interface PolicyField {
  readonly key: PolicyKey;
  /** In the fleets file. */
  readonly name: string;
  readonly isDuration: boolean;
  readonly help: string;
  /** What makes sense: in ms, or a count. */
  readonly min: number;
  readonly max: number;
}

/** Without its unit. */
export const nameInFile = (key: string): string => key.replace(/Ms$/, '');

type Range = readonly [min: number, max: number];

/** Below 250 ms the loop would only measure itself; the schedule starts it once a minute at most. */
const TICK: Range = [250, 60_000];
/** What probers keep to (adapters/hazelcast/look.ts). */
const PROBE: Range = [100, 5_000];
/** The kill document's own pattern allows four digits, and its time-out 30 s for everything. */
const CAPTURE: Range = [0, 5_000];
const DAY_MS = 86_400_000;
const DURATION: Range = [1, DAY_MS];
const DURATION_OR_NONE: Range = [0, DAY_MS];
const COUNT: Range = [0, 1_000];

const FIELDS: Readonly<Record<PolicyKey, readonly [Range, help: string]>> = {
  tickEveryMs: [TICK, 'Distance of two ticks.'],
  suspectTickEveryMs: [TICK, 'Distance of two ticks while anything is suspect or in flight.'],
  probeDeadlineMs: [PROBE, 'Deadline of one probe.'],
  lastLookDeadlineMs: [PROBE, 'Deadline of the last look before an act.'],
  silenceToleranceMs: [
    DURATION,
    'How long a member may be silent. Set by the profile; it may be a long GC pause.',
  ],
  faultToleranceMs: [DURATION, 'How long a member may give wrong answers. Set by the profile.'],
  partialStallToleranceMs: [
    DURATION,
    'How long some partitions of a member may stall while others answer. Set by the profile.',
  ],
  startupGraceMs: [DURATION, 'From launch until a node that never worked counts as failed.'],
  stableAfterMs: [DURATION_OR_NONE, 'How long the core must list a joiner before it takes a seat.'],
  lateAfterMs: [DURATION, 'A tick that begins later than this does not act.'],
  blindGapMs: [DURATION, 'After a longer gap between two ticks all timers restart.'],
  killDeadlineMs: [DURATION, 'From the kill command until the next rung of the ladder.'],
  captureMs: [CAPTURE, 'How long the host may gather evidence before the kill.'],
  fenceAfterMs: [DURATION, 'From the kill command until peers are asked to shut the victim out.'],
  fenceDeadlineMs: [DURATION, 'From asking the peers until it is undone.'],
  fenceMs: [DURATION, 'After this long peers let a fenced address in again by themselves.'],
  safetyDeadlineMs: [DURATION, 'How long the next kill waits until all copies are made again.'],
  spareDeadlineMs: [DURATION, 'How long a spare may take until it works in the core.'],
  drainMs: [
    DURATION_OR_NONE,
    'How long a retiring node is left to answer the calls it has, at most.',
  ],
  stopDeadlineMs: [DURATION, 'How long a member may take to stop in good order.'],
  retireBackoffMs: [DURATION, 'Quiet time after a retirement that could not get a spare.'],
  replaceDeadlineMs: [DURATION, 'From the Auto Scaling terminate until EC2 terminates with force.'],
  replaceUnprovenDeadlineMs: [
    DURATION,
    'The same while the member is not proven out of the cluster.',
  ],
  terminateDeadlineMs: [DURATION, 'From an EC2 terminate until it is tried again.'],
  ghostPatienceMs: [
    DURATION,
    'How long an eviction waits for the members to drop a victim whose instance is gone.',
  ],
  confirmMs: [
    DURATION_OR_NONE,
    'How long there must be no majority, beyond doubt, until a failover begins.',
  ],
  stallFailoverMs: [
    DURATION,
    'How long a stalled cluster may be without quorum until it fails over to the standby.',
  ],
  launchDeadlineMs: [DURATION, 'Failover: from asking for instances until all of them run.'],
  copyDeadlineMs: [DURATION, 'Failover: how long the courier may take for all sessions, once.'],
  levelDeadlineMs: [DURATION, 'Failover: how long both sides may take to become level.'],
  lagMaxMs: [DURATION, 'Failover: how far the new side may be behind when users go there.'],
  verifyDeadlineMs: [
    DURATION,
    'Failover: from asking through the load balancer until the new side answers well.',
  ],
  switchDeadlineMs: [DURATION, 'Failover: from changing the load balancer until it shows that.'],
  goDeadlineMs: [DURATION, 'Failover: how long the old side may take to go.'],
  courierSilenceMs: [DURATION, 'Failover: a courier that has told nothing for this long is dead.'],
  failoverBackoffMs: [DURATION, 'Quiet time after a failed failover.'],
  seatKillsMax: [COUNT, 'Kills per node seat within seatBudgetWindow.'],
  seatBudgetWindowMs: [DURATION, 'Window of seatKillsMax.'],
  fleetKillsMax: [COUNT, 'Kills per fleet within fleetBudgetWindow.'],
  fleetBudgetWindowMs: [DURATION, 'Window of fleetKillsMax.'],
  cooldownMs: [
    DURATION_OR_NONE,
    'After a kill, a member that only the probers find sick waits this long.',
  ],
};

export const POLICY_FIELDS: readonly PolicyField[] = namesOf(FIELDS).map((key) => {
  const [[min, max], help] = FIELDS[key];
  return { key, name: nameInFile(key), isDuration: key.endsWith('Ms'), help, min, max };
});
