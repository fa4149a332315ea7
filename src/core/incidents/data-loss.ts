/**
 * Estimates what an incident did to the data. Quorate never reads sessions, so the estimate rests on which processes
 * survived and, in a failover, on the report of session replication. It assumes one synchronous backup, which is
 * Hazelcast's default.
 */
import type { Situation } from '../acts.ts';
import { clusterHasQuorum } from '../diagnosis.ts';
import { doubtAboutCopy } from '../failover/copy-problems.ts';
import { isRestoring, reportOf } from '../failover/sessions.ts';
import { activeGroupState, type State } from '../state.ts';
import type { Failover } from '../stored/failover.ts';
import type { DataLoss, Incident } from '../stored/history.ts';
import type { GroupState } from '../stored/side.ts';

type Holders = NonNullable<Incident['holders']>;
type Estimate = Omit<DataLoss, 'atMs'>;

interface Tick extends Situation {
  readonly before: State;
}

/** Members that cannot report on backups are taken to have re-replicated after this long. */
const ASSUMED_IN_SYNC_MS = 300_000;
/** Bounds the size of the row. Larger clusters get no estimate. */
const HOLDERS_MAX = 16;

const LEAST_FIRST: readonly string[] = ['unknown', 'some', 'all'];

/** @param incident the incident as of this tick, with the holders and the loss that were known before it */
export const dataLossAfter = (
  tick: Tick,
  incident: Incident,
): Pick<Incident, 'holders' | 'loss'> => {
  const { before, state, cluster, observation } = tick;
  const { nowMs } = observation;
  const side = activeGroupState(state);
  const holders = incident.holders ?? holdersOf(activeGroupState(before));
  const hasSwitched = state.active !== before.active;
  // Missing members may return until the cluster has quorum again without them.
  if (!hasSwitched && !clusterHasQuorum(cluster)) return { holders };
  const estimate = hasSwitched
    ? lossBySwitch(tick, before.failover)
    : lossByMembers(side, holders, incident);
  const rankOf = (loss?: Estimate | null): number => LEAST_FIRST.indexOf(loss?.extent ?? '');
  const isInSync = side.resync === null || nowMs - side.resync.sinceMs >= ASSUMED_IN_SYNC_MS;
  return {
    holders: isInSync || hasSwitched || estimate !== null ? holdersOf(side) : holders,
    ...(estimate !== null &&
      rankOf(estimate) > rankOf(incident.loss) && { loss: { ...estimate, atMs: nowMs } }),
  };
};

/**
 * A loss that no other sign has opened an incident for: the cluster is healthy, and lists none of the processes that held the data.
 * Between two ticks they may also have been replaced one at a time, without a loss.
 */
export const unseenLoss = (tick: Tick): Pick<Incident, 'holders' | 'loss'> | null => {
  const { before, state, observation } = tick;
  const side = activeGroupState(state);
  const listed = side.core.flatMap((id) => side.nodes[id]?.view ?? []);
  if (state.active !== before.active || listed.length === 0) return null;
  const isListed = ({ instanceId, uuid }: Holders[number]): boolean => {
    const node = side.nodes[instanceId];
    return node !== undefined && listed.includes(node.address) && [node.uuid, ''].includes(uuid);
  };
  const holders = before.summary?.holders ?? holdersOf(activeGroupState(before));
  if (holders.length === 0 || holders.some(isListed)) return null;
  const detail = 'every member was replaced or restarted between two checks';
  return {
    holders: holdersOf(side).filter(isListed),
    loss: { extent: 'unknown', detail, isUnseen: true, atMs: observation.nowMs },
  };
};

/** The processes that the cluster lists or, if it has fallen apart, listed last. */
export const holdersOf = ({ nodes, core }: GroupState): Holders => {
  const holders = Object.entries(nodes)
    .filter(([id, { listedSinceMs }]) => listedSinceMs !== null || core.includes(id))
    .map(([instanceId, { uuid }]) => ({ instanceId, uuid }));
  return holders.length > HOLDERS_MAX ? [] : holders;
};

const lossByMembers = (
  { nodes }: GroupState,
  holders: Holders,
  { members, impacts = [], cluster }: Incident,
): Estimate | null => {
  const hadNoQuorum = impacts.includes('quorum') || cluster === 'QuorumLost' || cluster === 'Down';
  const gone = holders.filter(({ instanceId, uuid }) => {
    const node = nodes[instanceId];
    return node?.listedSinceMs == null || (uuid !== '' && node.uuid !== uuid);
  });
  if (holders.length > 0 && gone.length === holders.length) {
    return { extent: 'all', detail: 'no member that held them survived' };
  }
  // While the cluster has quorum, a member that leaves without a fault hands over its partitions first.
  const failed = gone.filter(
    ({ instanceId }) => hadNoQuorum || members.some((each) => each.instanceId === instanceId),
  );
  if (failed.length > 1) {
    const detail = `${failed.length} of ${holders.length} members left before backups were in sync again`;
    return { extent: 'some', detail };
  }
  if (cluster === 'Split' || members.some(({ condition }) => condition === 'Island')) {
    return { extent: 'unknown', detail: 'writes to a separated member may not have been merged' };
  }
  const isUntracked = holders.length === 0 || holders.some(({ uuid }) => uuid === '');
  return hadNoQuorum && isUntracked
    ? { extent: 'unknown', detail: 'Quorate cannot tell which members restarted' }
    : null;
};

const lossBySwitch = ({ observation }: Tick, failover: Failover | null): Estimate | null => {
  if (failover === null) return null;
  const report = reportOf(observation, failover);
  const doubt = doubtAboutCopy(failover, report);
  if (doubt !== null) return { extent: 'unknown', detail: doubt };
  const { moved = 0, unreachable = 0, passes = 0 } = report ?? {};
  const isComplete = passes > 0 && unreachable === 0 && !isRestoring(failover);
  if (isComplete && failover.begunBy === 'order') return null;
  if (moved === 0) return { extent: 'all', detail: 'none was copied to the new group' };
  const detail = isRestoring(failover)
    ? `${moved} were restored from a snapshot, without the changes made since`
    : `${moved} were copied to the new group, but not those that only failed members held`;
  return { extent: 'some', detail };
};
