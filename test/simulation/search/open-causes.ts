import { T0 } from '../../support/core/observations.ts';
import type { Departure } from '../world/data.ts';
import { NEVER, type Node } from '../world/node.ts';
import type { Finding, Judged } from './findings.ts';
import {
  actionsOn,
  blockedReplacements,
  departuresOfLosses,
  faultsDuring,
  goneShareOf,
  isByQuorate,
} from './ground-truth.ts';

export type Cause = (judged: Judged, finding: Finding) => boolean;

/** A host booted without starting its unit, and Quorate neither started the member nor let Auto Scaling replace it. */
export const unitNotStarted: Cause = (judged) =>
  blockedReplacements(judged).some(
    ({ member }) => member.unstartedAtMs !== NEVER && member.hostUpAtMs > member.unstartedAtMs,
  );

/** A member whose kill did not help should be started again within this time. */
const MADE_GOOD_MS = 30_000;
/** The time after a kill at which Quorate sees whether it has helped. */
const REMEDY_CHECK_MS = 5_000;

/** Quorate killed a member, and left it down because another one stalled, although it may restart members. No data is lost. */
export const uselessKill: Cause = (judged) => {
  const { played, comparison } = judged;
  const isLeftDown = (node: Node): boolean =>
    actionsOn(played, node, 'kill').some(
      ({ atMs }) =>
        faultsDuring(judged, 'strain', atMs + REMEDY_CHECK_MS).some(
          (each) => each.on !== 'member' || !played.truth.hit(each, node),
        ) && !actionsOn(played, node, 'start').some((start) => start.atMs > atMs && start.atMs < atMs + MADE_GOOD_MS),
    );
  return (
    played.truth.policy.restart === true &&
    goneShareOf(played) <= goneShareOf(comparison!.twin) &&
    played.truth.nodes.some(isLeftDown)
  );
};

/**
 * A member crashes after each start. Quorate kept Auto Scaling from replacing it, or more requests failed because it
 * registered the member again after each crash.
 */
export const crashLoop: Cause = (judged) =>
  blockedReplacements(judged).some(({ member }) => member.crashesAfterMs !== NEVER) ||
  (judged.comparison!.by === 'requests' &&
    judged.played.truth.nodes.some(
      (node) => node.crashesAfterMs !== NEVER && actionsOn(judged.played, node, 'register').length >= 2,
    ));

/** Quorate terminated an instance that needed longer to boot than the startup grace. */
export const slowBoot: Cause = ({ script, played }) =>
  script.bootMs > played.truth.policy.startupGraceMs && played.harms.some(({ rule }) => rule === 'booting-instance');

/** The member has never run on its instance, so its grace is counted from the launch and not from its start. */
export const graceFromLaunch: Cause = (_, { harm }) =>
  harm?.member !== undefined && harm.member.launchedAtMs > T0 && harm.member.spells.length === 0;

/** A member other than the victim was cut from its peers, and still counted towards quorum. */
export const cutLinks: Cause = (judged, { atMs, harm }) =>
  faultsDuring(judged, 'severed', atMs).some((fault) =>
    judged.played.truth.nodes.some(
      (node) => node.instanceId !== harm?.member?.instanceId && judged.played.truth.hit(fault, node),
    ),
  );

/** Quorate had terminated another instance, whose member still ran and was relied on for backups. */
export const backupOnLeavingInstance: Cause = ({ played }, { atMs, harm }) =>
  harm?.act.kind === 'kill' &&
  played.truth.nodes.some(
    (node) =>
      node.instanceId !== harm?.member?.instanceId &&
      node.badSinceMs === null &&
      atMs < node.terminatedAtMs &&
      actionsOn(played, node, 'replace').some((each) => each.atMs < atMs),
  );

/** The members served, but closed the probers' connections, and a rebuild replaced them. */
export const unreadableMembers: Cause = (judged, { atMs, harm }) =>
  harm?.act.kind === 'replace' && faultsDuring(judged, 'membersUnreadable', atMs).length > 0;

/** The victim was the last member of a fleet of two, so no backup could be rebuilt. */
export const lastOfTwo: Cause = ({ script }) => script.nodes === 2;

/** Quorate fenced a stopped instance that it could not replace, and the member came back as an island. */
export const fencedWhileStopped: Cause = ({ played }) =>
  played.truth.nodes.some(
    (node) => node.poweredOff !== null && node.process === 'island' && actionsOn(played, node, 'fence').length > 0,
  );

/** The fleet has more members than Quorate's account of the data holds. */
export const over16Members: Cause = ({ script }) => script.nodes > 16;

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
