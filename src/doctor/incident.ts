/** Decides whether an incident is in progress. During one, doctor sends no command to a host and exercises nothing. */

import { NO_QUORUM_CONDITIONS } from '../core/model/diagnosis.ts';
import { activeGroupState, type State } from '../core/model/state.ts';
import { awaitsOperator, awaitsTermination, operationsOf } from '../core/operations.ts';
import { OPERATION_NAMES } from '../text/operations.ts';
import { isStale } from '../views/status.ts';

/**
 * Describes the incident that is in progress. The cluster conditions `Blind` and `Unknown` are not incidents here,
 * because they are how a configuration error shows, which doctor should then look for. An evicted instance that only
 * awaits its termination is not an incident either, nor is a halted instance refresh, whose cause doctor may find.
 *
 * @returns a description, or `null` if there is no incident
 */
export const incidentIn = (state: State | null, nowMs: number): string | null => {
  if (state === null) return null;
  const operation = operationsOf(state).find((each) => !awaitsTermination(each) && !awaitsOperator(each));
  if (operation !== undefined) return `${OPERATION_NAMES[operation.kind]} is in progress`;
  if (isStale({ state, nowMs })) return null;
  const { cluster } = activeGroupState(state);
  if (NO_QUORUM_CONDITIONS.includes(cluster)) return `the cluster has no quorum (${cluster})`;
  const { incident, summary } = state;
  const hasUnhealthyMember = incident?.endedMs === null && incident.members.some(({ fate }) => fate === 'sick');
  return hasUnhealthyMember || (summary?.suspects.length ?? 0) > 0 ? 'a member is unhealthy' : null;
};
