/** The session loss that a failover or a rebuild is expected to end with, as text for operators. */

import { dataAccountOf } from '../data/account.ts';
import { type LostShare, lossWithOnly } from '../data/loss.ts';
import type { Assessment } from '../model/actions.ts';
import { describeBackups } from '../model/backup-count.ts';
import { BLOCKING_CONDITIONS, isSlotFilledFrom } from '../model/diagnosis.ts';
import { describeUnreplicated } from '../model/size-limits.ts';
import { activeGroupState, type State } from '../model/state.ts';
import type { Failover } from '../model/stored/failover.ts';
import { lastCopyRisk } from '../safety/last-copy.ts';
import { seconds } from '../seconds.ts';
import { latestSnapshotAgeMs } from './sessions.ts';

const NO_LOSS = 'no sessions';
const NO_FURTHER_LOSS = 'no further sessions';
const EVERY = 'every session';
const UNKNOWN = 'unknown';
const NONE_LEFT = `${EVERY}: no member that holds one is left`;
const STALLED_AND_KILLED = `${EVERY}: the stalled members that hold them are killed`;
const NO_MAPS = `${EVERY}: the fleets file names no maps to replicate`;

/** The extent of a forecast, in the terms of `DataLoss`. It is read from the text, which is all that older rows have. */
export const extentOfForecast = (expected: string): 'none' | 'unknown' | 'some' | 'all' => {
  if (expected === NO_LOSS || expected === NO_FURTHER_LOSS) return 'none';
  if (expected.startsWith(UNKNOWN)) return 'unknown';
  return expected.startsWith(EVERY) ? 'all' : 'some';
};

export const describePercent = ({ percent, isUpperBound }: LostShare): string =>
  `${isUpperBound ? 'up to' : 'about'} ${percent} %`;

/** @param path `repair` replaces the missing members, and keeps the others with their data */
export const forecastLoss = (situation: Assessment, path: 'repair' | Failover['path']): string => {
  const { policy, state, cluster, observation } = situation;
  if (!observation.inventory.ok) return `${UNKNOWN}: the nodes could not be read`;
  if (path === 'move' && !policy.sessions) return NO_MAPS;
  const unreplicated = describeUnreplicated(activeGroupState(state).seats.length);
  if (path === 'move' && unreplicated !== null) return `${EVERY}: ${unreplicated}`;
  if (cluster.isStalled === true) return lossInStall(situation, path);
  if (activeGroupState(state).loss === null) return lossWithQuorum(situation);
  const share = lossWithOnly(state, cluster.core);
  const { percent: lost = 0, isPending = false } = state.incident?.loss ?? {};
  const isTotal =
    cluster.core.length === 0 || (share?.percent === 100 && !share.isUpperBound) || (isPending && lost === 100);
  // Only a failover to the standby restores a snapshot.
  if (isTotal) return path === 'move' ? lossWithSnapshot(situation) : NONE_LEFT;
  if (share === null || (isPending && lost > share.percent)) return lossSoFar(state);
  const { backups } = dataAccountOf(state);
  const assumption = backups.isAssumed ? `, ${describeBackups(backups)}` : '';
  return `${describePercent(share)} of the sessions, held only by the ${share.gone} failed members${assumption}`;
};

/** The forecast if no further session is at risk. */
const lossSoFar = ({ incident }: State): string => {
  if (incident?.loss === undefined) return NO_LOSS;
  const { percent, isPending } = incident.loss;
  return isPending === true && percent !== undefined && percent < 100
    ? `about ${percent} % of the sessions, which are already lost`
    : NO_FURTHER_LOSS;
};

const lossWithQuorum = (situation: Assessment): string => {
  const atRisk = situation.nodes
    .filter((node) => BLOCKING_CONDITIONS.includes(node.condition) && lastCopyRisk(situation, node.facts) !== null)
    .map(({ instanceId }) => instanceId);
  return atRisk.length === 0 || !situation.policy.standby
    ? lossSoFar(situation.state)
    : `the sessions that only ${atRisk.join(' and ')} hold: a failover kills unhealthy members`;
};

/** A stalled member still owns its data partitions, so their backups on the other members cannot be read either. */
const lossInStall = ({ state, cluster }: Assessment, path: 'repair' | Failover['path']): string => {
  const { seats } = activeGroupState(state);
  const stalled = seats.length - seats.filter(isSlotFilledFrom(cluster.core)).length;
  if (path === 'move') {
    return `up to ${Math.round((100 * stalled) / seats.length)} % of the sessions, which cannot be read from stalled members; the old group keeps running`;
  }
  const share = lossWithOnly(state, cluster.core);
  if (cluster.core.length === 0) return STALLED_AND_KILLED;
  return share === null
    ? lossSoFar(state)
    : `${describePercent(share)} of the sessions, held only by the stalled members`;
};

const lossWithSnapshot = ({ policy: { vault }, state, observation }: Assessment): string => {
  if (vault === null) return NONE_LEFT;
  const ageMs = latestSnapshotAgeMs(state.vault, observation.nowMs);
  if (ageMs === null) return `${NONE_LEFT}, and there is no snapshot`;
  return ageMs > vault.maxAgeMs
    ? `${NONE_LEFT}, and the latest snapshot is ${seconds(ageMs)} old: more than the ${seconds(vault.maxAgeMs)} limit for a restore`
    : `the sessions, changes and logouts since the snapshot ${seconds(ageMs)} ago`;
};

/** Whether the failover's loss is still a forecast: traffic has not moved to another group, and it is not rolled back. */
export const isForecast = ({ active }: Pick<State, 'active'>, { from, phase }: Failover): boolean =>
  active === from && phase !== 'undo';

/** Updates the forecast, because members can fail or return while a failover prepares the new group. */
export const withForecast = (situation: Assessment, failover: Failover): Failover => {
  if (!isForecast(situation.state, failover) || !situation.observation.inventory.ok) return failover;
  const expected = forecastLoss(situation, failover.path);
  const isFailback = failover.wasCopied !== undefined && extentOfForecast(expected) !== 'none';
  return {
    ...failover,
    expected: isFailback ? 'the sessions since the first switch that only failed members hold' : expected,
  };
};

/** The forecast for messages. It is "unknown" once replication has shown a problem with the copy. */
export const expectedLossOf = ({ expected, copyProblem }: Failover): string =>
  copyProblem === undefined ? expected : `${UNKNOWN}: ${copyProblem}`;
