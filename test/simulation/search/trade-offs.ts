/**
 * The conditions under which Quorate may be worse than doing nothing. docs/safety.md states each of them. A condition
 * reads ground truth, and never Quorate's own reasons. Do not widen one to pass a story.
 */
import { FAULTS, processFault, threadFault } from '../stories/faults.ts';
import type { Story } from '../stories/story.ts';
import type { Node } from '../world/node.ts';
import { EQUAL_WITHIN_MS, type World } from '../world/twin.ts';
import type { Judged } from './findings.ts';
import {
  actionsOn,
  departuresOfLosses,
  faultsDuring,
  goneShareOf,
  heldBack,
  isByQuorate,
  wasUnhealthy,
} from './ground-truth.ts';
import { ordinaryStory } from './stories.ts';

/** The share of the ordinary stories that all trade-offs together may excuse. */
export const TRADE_OFF_BUDGET = 0.02;

export interface TradeOff {
  /** The story that shows the trade-off. Its name is the trade-off's id. */
  readonly story: Story;
  readonly holds: (judged: Judged) => boolean;
}

/** The time for a booted replacement to pass the load balancer's default health check, and to get its data. */
const WARM_UP_MS = 60_000;

/** A member that Quorate evicted and a member that failed by itself took all copies of some data with them. */
const isSecondFailure = ({ played, comparison }: Judged): boolean =>
  goneShareOf(played) > goneShareOf(comparison!.twin) &&
  departuresOfLosses(played).some((departures) => {
    const evicted = departures.filter((each) => isByQuorate(played, each));
    const failed = departures.filter((each) => !evicted.includes(each) || wasUnhealthy(each.node, each.atMs - 1));
    return evicted.some(({ node }) => failed.some((other) => other.node !== node));
  });

/** Whether a member other than this one was unhealthy or leaving at some time between the two. */
const hasSecondFault = (judged: Judged, member: Node, fromMs: number, toMs: number): boolean =>
  judged.played.truth.nodes.some((node) => node.instanceId !== member.instanceId && wasUnhealthy(node, fromMs, toMs)) ||
  (['refresh', 'application', 'link', 'terminating', 'ended', 'spot'] as const).some(
    (what) => faultsDuring(judged, what, fromMs, toMs).length > 0,
  );

/** Whether backups were still being rebuilt when the member failed, and have been held up by it ever since. */
const failedDuringResync = ({ played }: Judged, { side, badSinceMs }: Node): boolean => {
  const { data } = played.truth.groups[side];
  return !data.isInSync && data.unsyncedSinceMs < (badSinceMs ?? -Infinity);
};

/** Quorate neither evicted a running member nor let Auto Scaling replace it, and no session is gone because of that. */
const isHeldBack = (judged: Judged): boolean =>
  goneShareOf(judged.played) <= goneShareOf(judged.comparison!.twin) &&
  heldBack(judged).some(({ member, atMs }) => {
    if (member.waves !== null) return true;
    if (member.process === 'dead' || member.badSinceMs === null) return false;
    return hasSecondFault(judged, member, member.badSinceMs, atMs) || failedDuringResync(judged, member);
  });

/** Only the requests are worse, and only while a second fault met the fleet with a replacement still booting. */
const isReplacementBooting = (judged: Judged): boolean => {
  const { played, comparison, script } = judged;
  // A fault lasts for the load balancer until the targets have passed their health checks again.
  const recheckMs = (script.healthCheck?.intervalMs ?? 0) * (script.healthCheck?.healthyCount ?? 0);
  const periods = played.truth.nodes.flatMap((node) => {
    const [removal] = actionsOn(played, node, 'kill', 'fence', 'replace', 'enterStandby');
    const [launch] = actionsOn(played, node, 'replace', 'enterStandby');
    if (removal === undefined || launch === undefined) return [];
    const [fromMs, toMs] = [removal.atMs, launch.atMs + script.bootMs + WARM_UP_MS];
    return hasSecondFault(judged, node, fromMs - recheckMs, toMs) ? [{ fromMs, toMs }] : [];
  });
  const failedOtherwise = ({ users }: World): number =>
    users.requests
      .filter(({ atMs }) => !periods.some(({ fromMs, toMs }) => fromMs <= atMs && atMs < toMs))
      .reduce((sum, { failed }) => sum + failed, 0);
  return (
    comparison!.by === 'requests' && failedOtherwise(played) - failedOtherwise(comparison!.twin) <= EQUAL_WITHIN_MS
  );
};

/** A failover switched the traffic while members that still ran held sessions that could not be copied. */
const isLeftBehind = ({ played, comparison }: Judged): boolean => {
  const switched = played.acts.find(({ act }) => act.kind === 'switch');
  const lostAtMs = played.users.lossesAtMs.find((atMs) => atMs >= (switched?.atMs ?? Infinity));
  return (
    comparison!.by === 'sessions' &&
    lostAtMs !== undefined &&
    played.truth.groups.blue.all.some((node) => node.hasJoined && wasUnhealthy(node, lostAtMs))
  );
};

export const TRADE_OFFS: readonly TradeOff[] = [
  {
    holds: isSecondFailure,
    story: ordinaryStory('second-failure', { resyncMs: 45_000, policy: { restart: true } }, [
      processFault({ kind: 'pause', lastsMs: 25_000 })(2, 20),
      FAULTS.crash(3, 60),
    ]),
  },
  {
    holds: isHeldBack,
    story: ordinaryStory('held-back', { hasElbChecks: true }, [FAULTS['partial-stall'](1, 7), FAULTS.flap(3, 21)]),
  },
  { holds: isReplacementBooting, story: ordinaryStory('replacement-booting', {}, [FAULTS.poison(2, 16)]) },
  {
    holds: isLeftBehind,
    story: ordinaryStory('left-behind', { failover: 'standby' }, [
      processFault({ kind: 'zombie', goodIn10: 0 })(2, 4),
      threadFault({ on: 'partition', isPartial: true })(1, 5),
    ]),
  },
];
