import type { Departure } from '../world/data.ts';
import type { Node } from '../world/node.ts';
import type { Done } from '../world/stage.ts';
import type { Judged } from './findings.ts';
import {
  actionsOn,
  causeOf,
  departuresOfLosses,
  faultsDuring,
  unhealthySinceMs,
  wasUnhealthy,
} from './ground-truth.ts';

/** The members that left between the last time when backups were in sync and a loss of sessions. */
type Loss = readonly Departure[];

/** Whether the member had left, failed or begun to terminate early enough for a whole tick to show that by `atMs`. */
const wasVisible = (judged: Judged, departure: Departure, atMs: number): boolean => {
  const { truth } = judged.played;
  const byMs = atMs - truth.policy.tickEveryMs - truth.policy.probeDeadlineMs;
  return (
    Math.min(departure.atMs, unhealthySinceMs(departure.node, atMs)) <= byMs ||
    faultsDuring(judged, 'terminating', byMs).some((each) => truth.hit(each, departure.node))
  );
};

/** Whether this member and those whose failure was visible at `atMs` were enough to hold every copy of some data. */
const wasForeseeable = (judged: Judged, loss: Loss, member: Node, atMs: number): boolean => {
  const { backupCount = 1, placesByZone } = judged.script;
  const failed = [member, ...loss.filter((each) => wasVisible(judged, each, atMs)).map(({ node }) => node)];
  return new Set(failed.map((node) => (placesByZone ? node.zone : node.instanceId))).size > backupCount;
};

/** Whether the member had had its whole wait, had crashed, or had been dropped by its peers without a fence. */
const hadWaitEnded = ({ played }: Judged, departure: Departure, { act, atMs }: Done): boolean => {
  const { node } = departure;
  const sinceMs = unhealthySinceMs(node, atMs);
  const dueAtMs = Math.max(atMs, (act.kind === 'kill' && act.ifSilentAtMs) || atMs);
  const wasDropped = played.truth.groups[node.side].data.departures
    .filter((each) => each.node === node && sinceMs <= each.atMs && each.atMs <= departure.atMs)
    .some((each) => each.how === 'dropped' && causeOf(played, each)?.act.kind !== 'fence');
  return dueAtMs - sinceMs >= played.truth.policy.lastCopyWaitMs || departure.how === 'crashed' || wasDropped;
};

/** Whether Quorate took a member out before its wait had ended, although it could foresee the loss. */
const wasPremature = (judged: Judged, loss: Loss): boolean =>
  loss.some((each) => {
    const cause = causeOf(judged.played, each);
    return (
      cause !== undefined && wasForeseeable(judged, loss, each.node, cause.atMs) && !hadWaitEnded(judged, each, cause)
    );
  });

/**
 * Whether the data is gone with a member that Quorate took out, started or was replacing, and a second member that had
 * failed. Quorate may have evicted that one too, but not a healthy one.
 */
const hasSecondFailure = (judged: Judged, loss: Loss): boolean => {
  const { played } = judged;
  const evicted = loss.filter((each) => causeOf(played, each) !== undefined);
  const failed = loss.filter((each) => !evicted.includes(each) || wasUnhealthy(each.node, each.atMs - 1));
  // A member that Quorate has started again makes Hazelcast plan its migrations anew, which delays the new backups.
  const started = loss.filter(({ node }) =>
    actionsOn(played, node, 'start').some(
      ({ atMs }) => atMs <= loss.at(-1)!.atMs && !wasForeseeable(judged, loss, node, atMs),
    ),
  );
  return [...evicted, ...started].some(({ node }) => failed.some((other) => other.node !== node));
};

/** Sessions are gone because of a failure that Quorate could not yet see when it acted, or that outlasted the wait. */
export const isSecondFailure = (judged: Judged): boolean => {
  const losses = departuresOfLosses(judged.played);
  return (
    judged.comparison!.losesMore &&
    !isLoggedOutByQuarantine(judged) &&
    losses.some((loss) => hasSecondFailure(judged, loss)) &&
    !losses.some((loss) => wasPremature(judged, loss))
  );
};

/** Without a survivor to drop it, a member's departure is dated by its failure, which comes before the quarantine. */
const wasQuarantinedAfterWait = (played: Judged['played'], { node, atMs }: Departure): boolean =>
  (actionsOn(played, node, 'quarantine')[0]?.atMs ?? -Infinity) - atMs >= played.truth.policy.lastCopyWaitMs;

/**
 * Quorate destroyed nothing, and sessions went missing when it quarantined a member that had had its wait, or whose peer
 * failed afterwards. Without Quorate, the requests for those sessions fail instead, or the member returns.
 */
export const isLoggedOutByQuarantine = (judged: Judged): boolean => {
  const { played, comparison } = judged;
  const isByQuarantine = (loss: Loss): boolean =>
    loss.some((each) => causeOf(played, each)?.act.kind === 'quarantine' || wasQuarantinedAfterWait(played, each));
  const losses = departuresOfLosses(played);
  return (
    comparison!.by === 'sessions' &&
    !comparison!.destroysMore &&
    losses.some(isByQuarantine) &&
    !losses.some((loss) => wasPremature(judged, loss))
  );
};
