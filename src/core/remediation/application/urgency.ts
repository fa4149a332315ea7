/** Whether the checks show load, and whether users are hurt. A wait of this remedy lasts only while nobody is. */

import {
  answersLate,
  answersWithError,
  certainlyFailsUsers,
  certainlyServes,
  possiblyFailsUsers,
} from '../../facts/serving.ts';
import type { Assessment, Member } from '../../model/actions.ts';
import { applicationRemediesOf } from '../../model/application-remedies.ts';
import { isSame } from '../../model/observed/identity.ts';
import { activeGroupState } from '../../model/state.ts';
import type { ApplicationRemedies } from '../../model/stored/application.ts';
import {
  brokenMembers,
  brokenSinceMs,
  failingMembers,
  failsSinceStart,
  failureOf,
  followsHelpedStep,
  isBroken,
  listedIn,
  timeOf,
} from './checks.ts';

type Load = ApplicationRemedies['load'];

/** Whether the fleet may have no capacity to spare: there is no other member, or one is slow, fails or gets no traffic. */
export const isPeerStrained = ({ nodes }: Assessment, node: Member): boolean => {
  const peers = nodes.filter(({ instanceId, facts }) => instanceId !== node.instanceId && facts.slot !== null);
  const isStrained = ({ facts }: Member): boolean =>
    facts.serving.delay !== 'none' || facts.serving.traffic === 'no' || possiblyFailsUsers(facts);
  return peers.length === 0 || peers.some(isStrained);
};

/** The checks have shown load within the time that a load balancer needs to move it. */
export const isLoadedNow = (tick: Assessment, load: Load = tick.state.applicationRemedies?.load): boolean =>
  tick.observation.nowMs - (load?.seenAtMs ?? -Infinity) < timeOf(tick, 'detection');

/** The record after a sign of load on this member. The first sign after a gap notes whether another member had failed before. */
export const withSignOfLoad = (tick: Assessment, known: Load, node: Member): NonNullable<Load> => {
  const { after: _, ...load } = { ...known, seenAtMs: tick.observation.nowMs };
  if (known !== undefined && isLoadedNow(tick, known)) return { ...known, ...load };
  // A late answer is recognised only after its repeats, so the load dates from this member's first failed check.
  const { sinceMs = Infinity } = failureOf(tick, node) ?? {};
  const first = brokenMembers(tick).find((each) => !isSame(node)(each) && brokenSinceMs(tick, each) < sinceMs);
  return { ...load, ...(first && { after: first.instanceId }) };
};

/**
 * Keeps the record of load up to date. A check that still answers, only too late, waits in a queue. Beside another slow
 * or failing check that shows load without a drain, which would only add to the others' queues.
 */
export const loadAfter = (tick: Assessment, known: Load): Load => {
  const { nowMs } = tick.observation;
  const current = known !== undefined && nowMs - known.seenAtMs < timeOf(tick, 'load') ? known : undefined;
  // A slow or silent peer delays deep checks too. They then spend no budget.
  const isOwnFailure = ({ instanceId }: Member): boolean =>
    activeGroupState(tick.state).nodes[instanceId]?.failingTime?.['application']?.atMs === nowMs;
  // The load balancer takes overloaded targets out in turn, and each then passes its check again.
  const goesOn = ({ facts }: Member): boolean => current !== undefined && certainlyServes(facts);
  const showsLoad = (node: Member): boolean =>
    (goesOn(node) || (answersLate(node.facts) && isOwnFailure(node))) && isPeerStrained(tick, node);
  const loaded = failingMembers(tick).find(showsLoad);
  return loaded === undefined ? current : withSignOfLoad(tick, current, loaded);
};

/** A new process counts only once its restart has been found not to help. Until then it may be starting. */
const certainlyBroken = (tick: Assessment): readonly Member[] => {
  const hasFailed = (node: Member): boolean =>
    applicationRemediesOf(tick.state).find(isSame(node))?.failedAtMs !== undefined;
  return listedIn(tick).filter(
    (node) =>
      isBroken(tick, node) || (hasFailed(node) && failsSinceStart(tick, node) && certainlyFailsUsers(node.facts)),
  );
};

export const areMostBroken = (tick: Assessment): boolean => certainlyBroken(tick).length > listedIn(tick).length / 2;

/**
 * Most checks get an error or no answer, or the checks show load that began with the failure of a member that still
 * fails. A process that has never served is not being deployed, so it need not have failed first.
 */
export const areUsersHurt = (tick: Assessment): boolean => {
  const { after } = tick.state.applicationRemedies?.load ?? {};
  const isCause = (node: Member): boolean => node.instanceId === after || failsSinceStart(tick, node);
  return areMostBroken(tick) || (isLoadedNow(tick) && certainlyBroken(tick).some(isCause));
};

/** When the member's waits end while users are hurt. No other member's failure, and no sign of load, moves it. */
export const hurtWaitEndMs = (tick: Assessment, node: Member): number =>
  brokenSinceMs(tick, node) + timeOf(tick, 'hurt');

/**
 * Whether the member's check may only be waiting in a queue, so that a drain would move its load to the others. Load
 * causes no error. It explains a silence only for a while, or if a drain has lately ended one.
 */
export const isExplainedByLoad = (tick: Assessment, node: Member): boolean => {
  const { load } = tick.state.applicationRemedies ?? {};
  const { nowMs } = tick.observation;
  if (load === undefined || answersWithError(node.facts) || followsHelpedStep(tick, node)) return false;
  const endMs = areUsersHurt(tick) ? hurtWaitEndMs(tick, node) : brokenSinceMs(tick, node) + timeOf(tick, 'load');
  return nowMs < Math.max(endMs, (load.provenAtMs ?? 0) + timeOf(tick, 'load'));
};
