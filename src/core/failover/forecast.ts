/** The session loss that a failover or a rebuild is expected to end with, as text for operators. */

import { dataAccountOf } from '../data/account.ts';
import { type LostShare, lossWithOnly } from '../data/loss.ts';
import { lostPartitionsOf } from '../data/lost-partitions.ts';
import { latestSnapshotAgeMs } from '../data/snapshot.ts';
import type { Assessment } from '../model/actions.ts';
import { describeBackups } from '../model/backup-count.ts';
import { BLOCKING_CONDITIONS, isSlotFilledFrom, toleratedSuspicion } from '../model/diagnosis.ts';
import { describeUnreplicated } from '../model/size-limits.ts';
import { activeGroupState, type State } from '../model/state.ts';
import type { Failover } from '../model/stored/failover.ts';
import { lastCopyRisk } from '../safety/last-copy.ts';
import { seconds } from '../seconds.ts';

/** The expected loss as text, and the figure that the text gives, if it gives one. */
export type Forecast = Pick<Failover, 'expected' | 'expectedPercent'>;

const NO_LOSS: Forecast = { expected: 'no sessions' };
const NO_FURTHER_LOSS: Forecast = { expected: 'no further sessions' };
const NONE_LEFT = 'no member that holds one is left';

const everySession = (why: string): Forecast => ({ expected: `every session: ${why}`, expectedPercent: 100 });

const shareOfSessions = ({ percent }: Pick<LostShare, 'percent'>, which: string): Forecast => ({
  expected: `about ${percent} % of the sessions, ${which}`,
  expectedPercent: percent,
});

/** @param path `repair` replaces the missing members, and keeps the others with their data */
export const forecastLoss = (situation: Assessment, path: 'repair' | Failover['path']): Forecast => {
  const { policy, state, cluster, observation } = situation;
  if (!observation.inventory.ok) return { expected: 'unknown: the nodes could not be read' };
  if (path === 'move' && !policy.sessions) return everySession('the fleets file names no maps to replicate');
  const unreplicated = describeUnreplicated(activeGroupState(state).seats.length);
  if (path === 'move' && unreplicated !== null) return everySession(unreplicated);
  if (cluster.isStalled === true) return lossInStall(situation, path);
  if (activeGroupState(state).loss === null) return lossWithQuorum(situation);
  const share = lossWithOnly(state, cluster.core);
  const { percent: lost = 0, isPending = false } = state.incident?.loss ?? {};
  const isTotal =
    cluster.core.length === 0 || (share?.percent === 100 && !share.isUpperBound) || (isPending && lost === 100);
  // Only a failover to the standby restores a snapshot.
  if (isTotal) return path === 'move' ? lossWithSnapshot(situation) : everySession(NONE_LEFT);
  if (share === null || (isPending && lost > share.percent)) return lossSoFar(state);
  const { backups } = dataAccountOf(state);
  const assumption = backups.isAssumed ? `, ${describeBackups(backups)}` : '';
  // Partitions are not spread evenly, so the measured share can exceed the calculated one.
  const percent = Math.max(share.percent, lostPartitionsOf(state.summary?.measurement).percent);
  return shareOfSessions({ percent }, `held only by the ${share.gone} failed members${assumption}`);
};

/** The forecast if no further session is at risk. */
const lossSoFar = ({ incident }: State): Forecast => {
  if (incident?.loss === undefined) return NO_LOSS;
  const { percent, isPending } = incident.loss;
  return isPending === true && percent !== undefined && percent < 100
    ? shareOfSessions({ percent }, 'which are already lost')
    : NO_FURTHER_LOSS;
};

const lossWithQuorum = (situation: Assessment): Forecast => {
  const atRisk = situation.nodes
    .filter((node) => BLOCKING_CONDITIONS.includes(node.condition) && lastCopyRisk(situation, node.facts) !== null)
    .map(({ instanceId }) => instanceId);
  return atRisk.length === 0 || !situation.policy.standby
    ? lossSoFar(situation.state)
    : { expected: `the sessions that only ${atRisk.join(' and ')} hold: a failover kills unhealthy members` };
};

/** A stalled member still owns its data partitions, so their backups on the other members cannot be read either. */
const lossInStall = ({ state, cluster }: Assessment, path: 'repair' | Failover['path']): Forecast => {
  const { seats } = activeGroupState(state);
  const stalled = seats.length - seats.filter(isSlotFilledFrom(cluster.core)).length;
  if (path === 'move') {
    const unreadable = { percent: Math.round((100 * stalled) / seats.length) };
    return shareOfSessions(unreadable, 'which cannot be read from stalled members; the old group keeps running');
  }
  const share = lossWithOnly(state, cluster.core);
  if (cluster.core.length === 0) return everySession('the stalled members that hold them are killed');
  return share === null ? lossSoFar(state) : shareOfSessions(share, 'held only by the stalled members');
};

const lossWithSnapshot = ({ policy: { vault }, state, observation }: Assessment): Forecast => {
  if (vault === null) return everySession(NONE_LEFT);
  const ageMs = latestSnapshotAgeMs(state.vault, observation.nowMs);
  if (ageMs === null) return everySession(`${NONE_LEFT}, and there is no snapshot`);
  return ageMs > vault.maxAgeMs
    ? everySession(
        `${NONE_LEFT}, and the latest snapshot is ${seconds(ageMs)} old: more than the ${seconds(vault.maxAgeMs)} limit for a restore`,
      )
    : { expected: `the sessions, changes and logouts since the snapshot ${seconds(ageMs)} ago` };
};

/** Whether the failover's loss is still a forecast: traffic has not moved to another group, and it is not rolled back. */
export const isForecast = ({ active }: Pick<State, 'active'>, { from, phase }: Failover): boolean =>
  active === from && phase !== 'undo';

/** The last member may stall for some seconds while it takes the partitions over. It has not failed until its tolerance ends. */
const isLastMemberSlow = ({ cluster, nodes, observation }: Assessment): boolean =>
  cluster.core.length === 0 && nodes.some((node) => toleratedSuspicion(node, observation.nowMs)?.evidence === 'stuck');

/** Updates the forecast, because members can fail or return while a failover prepares the new group. */
export const withForecast = (situation: Assessment, failover: Failover): Failover => {
  if (!isForecast(situation.state, failover) || !situation.observation.inventory.ok) return failover;
  if (isLastMemberSlow(situation)) return failover;
  const { expectedPercent: _, ...others } = failover;
  const forecast = forecastLoss(situation, failover.path);
  return failover.wasCopied === undefined || forecast === NO_LOSS || forecast === NO_FURTHER_LOSS
    ? { ...others, ...forecast }
    : { ...others, expected: 'the sessions since the first switch that only failed members hold' };
};

/** The forecast for messages. It is "unknown" once replication has shown a problem with the copy. */
export const forecastOf = ({ expected, expectedPercent, copyProblem }: Failover): Forecast =>
  copyProblem === undefined
    ? { expected, ...(expectedPercent !== undefined && { expectedPercent }) }
    : { expected: `unknown: ${copyProblem}` };

export const expectedLossOf = (failover: Failover): string => forecastOf(failover).expected;
