/** While users are hurt, the member that nothing has helped is restarted again, because its dependency may have returned. */

import { answersLate, certainlyFailsUsers } from '../../facts/serving.ts';
import type { Assessment, Member } from '../../model/actions.ts';
import { isRestarting } from '../../model/restarts.ts';
import { activeGroupState } from '../../model/state.ts';
import type { ApplicationRemedy } from '../../model/stored/application.ts';
import { awaitsSpare, isHostFit } from '../operations/restart-begin.ts';
import { doOthersFail, RETRIES_MAX, retryWaitMs } from './checks.ts';
import { mayGuess, needsNewInstance } from './steps.ts';
import { areMostBroken, isLoadedNow } from './urgency.ts';

/** When the member is restarted again; `null`: no retry is planned now. */
export const retryAtMs = (tick: Assessment, node: Member, { step, retries = 0 }: ApplicationRemedy): number | null => {
  if (step === 'spare' && needsNewInstance(tick, node)) return null;
  const { policy, state } = tick;
  const { instanceId, facts } = node;
  const { listedSinceMs = null } = activeGroupState(state).nodes[instanceId] ?? {};
  const isFit = isHostFit(tick, instanceId) || awaitsSpare(state, instanceId);
  const isPossible = policy.restart === true && isFit && (!doOthersFail(tick, node) || mayGuess(tick));
  const fails = facts.isListed && certainlyFailsUsers(facts) && !answersLate(facts) && !isRestarting(state, instanceId);
  // A member that a restart has not helped is not being deployed, so it does not matter whether the load came first.
  const isMissed = areMostBroken(tick) || isLoadedNow(tick);
  if (!(isPossible && fails && isMissed) || retries >= RETRIES_MAX || listedSinceMs === null) return null;
  return listedSinceMs + retryWaitMs(tick, retries);
};
