/**
 * The conditions under which Quorate may be worse than doing nothing. docs/rules.md states each of them. A condition
 * reads ground truth, and never Quorate's own reasons. Do not widen one to pass a story.
 */
import { FAULTS, processFault, threadFault } from '../stories/faults.ts';
import type { Story } from '../stories/story.ts';
import { PARTITIONS } from '../world/data.ts';
import { canEndEarly } from '../world/fault-ends.ts';
import type { Trouble } from '../world/faults.ts';
import type { Node } from '../world/node.ts';
import { EQUAL_WITHIN_MS, missedShareOf, type World } from '../world/twin.ts';
import type { Judged } from './findings.ts';
import { actionsOn, blockedReplacements, faultsDuring, wasUnhealthy } from './ground-truth.ts';
import { isLoggedOutByQuarantine, isSecondFailure } from './second-failure.ts';
import { ordinaryStory } from './stories.ts';

export interface TradeOff {
  /** The story that shows the trade-off. Its name is the trade-off's id. */
  readonly story: Story;
  readonly holds: (judged: Judged) => boolean;
}

/** The least time for a booted replacement to pass the load balancer's health check, and to get its data. */
const WARM_UP_MS = 60_000;

/** Whether the fault ends when this member is removed, and so is the reason for the removal. */
const isOwnFault = ({ played }: Judged, fault: Trouble, member: Node): boolean =>
  canEndEarly(fault) && played.truth.struckBy(fault).some(({ instanceId }) => instanceId === member.instanceId);

/**
 * Whether another member was unhealthy, leaving or cut off at some time between the two. A blocking call that has moved
 * to another member counts.
 */
const hasFailingPeer = (judged: Judged, member: Node, fromMs: number, toMs: number): boolean =>
  judged.played.truth.nodes.some((node) => node.instanceId !== member.instanceId && wasUnhealthy(node, fromMs, toMs)) ||
  (['refresh', 'link', 'terminating', 'ended', 'spot'] as const).some((what) =>
    faultsDuring(judged, what, fromMs, toMs).some((fault) => !isOwnFault(judged, fault, member)),
  );

const hasSecondFault = (judged: Judged, member: Node, fromMs: number, toMs: number): boolean =>
  hasFailingPeer(judged, member, fromMs, toMs) ||
  faultsDuring(judged, 'application', fromMs, toMs).some((fault) => !isOwnFault(judged, fault, member));

/** Whether backups were still being rebuilt when the member failed, and have been held up by it ever since. */
const failedDuringResync = ({ played }: Judged, { side, badSinceMs }: Node): boolean => {
  const { data } = played.truth.groups[side];
  return !data.isInSync && data.unsyncedSinceMs < (badSinceMs ?? -Infinity);
};

/** Whether the other copies were in doubt, because a peer was unhealthy, leaving or cut off, or backups were being rebuilt. */
const wasDataAtRisk = (judged: Judged, member: Node, atMs: number): boolean => {
  const sinceMs = member.badSinceMs ?? atMs;
  return hasFailingPeer(judged, member, sinceMs, atMs) || failedDuringResync(judged, member);
};

/**
 * Quorate neither evicted a running or exited member nor let Auto Scaling replace it while data was at risk, and no
 * session is gone because of that.
 */
const isReplacementBlocked = (judged: Judged): boolean =>
  !judged.comparison!.losesMore &&
  blockedReplacements(judged).some(({ member, atMs }) => {
    const isFailing = member.badSinceMs !== null || member.waves !== null;
    return isFailing && (member.process !== 'dead' || member.hasExited) && wasDataAtRisk(judged, member, atMs);
  });

/** Only the requests are worse, and only while a second fault met the fleet with a replacement or restart under way. */
const isReplacementBooting = (judged: Judged): boolean => {
  const { played, comparison, script } = judged;
  // A fault lasts for the load balancer until the targets have passed their health checks again.
  const recheckMs = (script.healthCheck?.intervalMs ?? 0) * (script.healthCheck?.healthyCount ?? 0);
  const periods = played.truth.nodes.flatMap((node) => {
    const [removal] = actionsOn(played, node, 'kill', 'quarantine', 'fence', 'replace', 'enterStandby');
    const [launch] = actionsOn(played, node, 'replace', 'enterStandby', 'start');
    if (removal === undefined || launch === undefined) return [];
    const bootMs = launch.act.kind === 'start' ? 0 : script.bootMs;
    const [fromMs, toMs] = [removal.atMs, launch.atMs + bootMs + Math.max(WARM_UP_MS, recheckMs)];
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

/** A failover switched the traffic without the sessions whose owners were unhealthy then, and destroyed none of them. */
const isLeftBehind = ({ played, comparison }: Judged): boolean => {
  const switched = played.acts.find(({ act }) => act.kind === 'switch');
  const lostAtMs = played.users.lossesAtMs.find((atMs) => atMs >= (switched?.atMs ?? Infinity));
  if (comparison!.by !== 'sessions' || comparison!.destroysMore || lostAtMs === undefined) return false;
  const before = played.users.lostShares.findLast(({ atMs }) => atMs < lostAtMs)?.share ?? 0;
  const unreadable = played.users.unreadableAtSwitch;
  return unreadable > 0 && Math.round((missedShareOf(played) - before) * PARTITIONS) <= unreadable;
};

export const TRADE_OFFS: readonly TradeOff[] = [
  {
    holds: isSecondFailure,
    story: ordinaryStory('second-failure', { resyncMs: 45_000, hidesBackupCount: true, policy: { restart: true } }, [
      processFault({ kind: 'pause', lastsMs: 25_000 })(2, 20),
      FAULTS.crash(3, 60),
    ]),
  },
  {
    holds: isReplacementBlocked,
    story: ordinaryStory('replacement-blocked', { hasElbChecks: true, policy: { fleetKillsMax: 0 } }, [
      FAULTS['partial-stall'](1, 7),
      FAULTS.flap(3, 21),
    ]),
  },
  {
    holds: isReplacementBooting,
    story: ordinaryStory('replacement-booting', { nodes: 5 }, [
      threadFault({ on: 'all', isPartial: true, staggerMs: 40_000 })(1, 28),
    ]),
  },
  {
    holds: isLeftBehind,
    story: ordinaryStory('left-behind', { failover: 'standby', cannotQuarantine: true }, [
      processFault({ kind: 'zombie', goodIn10: 0 })(2, 4),
      threadFault({ on: 'partition', isPartial: true })(1, 5),
    ]),
  },
  {
    holds: isLoggedOutByQuarantine,
    story: ordinaryStory('quarantine', { heartbeatMs: 300_000 }, [
      processFault({ kind: 'pause', lastsMs: 120_000 })(2, 20),
      processFault({ kind: 'pause', lastsMs: 120_000 })(3, 20),
    ]),
  },
];
