/** While users are hurt, the member that nothing has helped is restarted again, because its dependency may have returned. */

import { answersLate, certainlyFailsUsers } from '../../facts/serving.ts';
import type { Assessment, Member } from '../../model/actions.ts';
import { isRestarting } from '../../model/restarts.ts';
import { activeGroupState } from '../../model/state.ts';
import type { ApplicationRemedy } from '../../model/stored/application.ts';
import { awaitsSpare, isHostFit } from '../restart-begin.ts';
import { doOthersFail, timeOf } from './checks.ts';
import { mayGuess } from './steps.ts';
import { areUsersHurt } from './urgency.ts';

/** With the default budget, the last retry comes about 40 min after the first failure. */
const RETRIES_MAX = 5;

/** When the member is restarted again; `null`: no retry is planned now. */
export const retryAtMs = (tick: Assessment, node: Member, { retries = 0 }: ApplicationRemedy): number | null => {
  const { policy, state } = tick;
  const { instanceId, facts } = node;
  const { listedSinceMs = null } = activeGroupState(state).nodes[instanceId] ?? {};
  const isFit = isHostFit(tick, instanceId) || awaitsSpare(state, instanceId);
  const isPossible = policy.restart === true && isFit && (!doOthersFail(tick, node) || mayGuess(tick));
  const fails = facts.isListed && certainlyFailsUsers(facts) && !answersLate(facts) && !isRestarting(state, instanceId);
  if (!(isPossible && fails && areUsersHurt(tick)) || retries >= RETRIES_MAX || listedSinceMs === null) return null;
  return listedSinceMs + timeOf(tick, 'warmUp') + timeOf(tick, 'retry') * 2 ** retries;
};
