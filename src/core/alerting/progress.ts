/** The operation that gets a message of its own. */

import { forecastOf } from '../failover/forecast.ts';
import { unfinishedRestarts } from '../model/restarts.ts';
import { activeGroupState, type State } from '../model/state.ts';
import { causeOf, describeFailedStop, type Eviction } from '../model/stored/eviction.ts';
import type { Progress } from '../model/stored/history.ts';
import { followsGracefulStop } from '../remediation/operations/eviction.ts';

const TRIAL_REASONS: Readonly<Record<string, string>> = {
  trial: ', as others do: one restart will show whether a new process serves',
  followUp: ', and the last restart has helped',
  retry: ', and a dependency may have returned since the last try',
};

/** @param isPlanned the state is what act mode would have stored, so no final check has confirmed its evictions */
export const progressOf = (state: State, isPlanned = false): Progress | null => {
  const { failover, retirement, orders } = state;
  if (failover !== null) {
    const { path, because } = failover;
    return { topic: 'failover', instanceIds: [], because: [because], path, ...forecastOf(failover) };
  }
  const evictions = state.evictions.filter(
    (each) => each.evictedAtMs === null && (isPlanned || each.confirmedAtMs !== null) && !isRoutine(state, each),
  );
  if (evictions.length > 0) {
    const because = evictions.slice(0, 2).flatMap((eviction) => {
      const { instanceId, because: why, orderId } = eviction;
      if (causeOf(eviction) === 'stop') return `${instanceId} ${describeFailedStop(eviction)}`;
      const by = causeOf(eviction) === 'command' ? orders.find(({ id }) => id === orderId)?.by : undefined;
      return [why === undefined ? [] : `${instanceId} ${why}`, by === undefined ? [] : `${by} requested it`].flat();
    });
    return { topic: 'eviction', instanceIds: evictions.map(({ instanceId }) => instanceId), because };
  }
  const restarts = unfinishedRestarts(state);
  if (restarts.length > 0) {
    const because = restarts.slice(0, 2).flatMap(({ instanceId, cause, remedy }) => {
      if (remedy?.because !== undefined) return `${instanceId} ${remedy.because}${TRIAL_REASONS[remedy.kind] ?? ''}`;
      if (cause === 'rebooted')
        return `the host of ${instanceId} rebooted and did not start its service: enable the unit`;
      return cause === 'commanded' ? `an operator requested the restart of ${instanceId}` : [];
    });
    const isReplaced = restarts.every(({ remedy }) => remedy?.kind === 'replacement');
    return {
      topic: isReplaced ? 'replacement' : 'restart',
      instanceIds: restarts.map(({ instanceId }) => instanceId),
      because,
    };
  }
  return retirement && { topic: 'replacement', instanceIds: [retirement.instanceId], because: [retirement.because] };
};

/**
 * The eviction only removes a failed launch, or follows a graceful stop. A draining host may also shut down before its
 * peers have dropped its member, and fencing its address is then part of an ordinary departure.
 */
const isRoutine = (state: State, eviction: Eviction): boolean => {
  const { instanceId, condition } = eviction;
  return (
    (condition === 'Dead' && activeGroupState(state).nodes[instanceId]?.hasWorked === false) ||
    followsGracefulStop(eviction) ||
    (condition === 'Ghost' && state.summary?.draining?.includes(instanceId) === true)
  );
};
