/** Keeps the records that later decisions read from the stored summary. Alerting writes the rest of the summary. */

import { storedAccount } from './data/account.ts';
import { storedPolicyOf } from './derived/policy-in-force.ts';
import { fullHeapsAfter } from './diagnosis/forecast/full-heaps.ts';
import type { Assessment } from './model/actions.ts';
import { activeGroupState, type State } from './model/state.ts';
import type { Summary } from './model/stored/history.ts';
import type { StoredPolicy } from './model/stored-policy.ts';
import { watchedRefreshOf } from './remediation/operations/refresh-hold.ts';
import { crashLoopsOf } from './remediation/triggers/crash-loop.ts';

export type SummaryRecords = StoredPolicy &
  Pick<Summary, 'atMs' | 'holders' | 'isOutOfSync' | 'measurement' | 'crashLoops' | 'fullHeaps' | 'refresh'>;

/** @param state the state with this tick's plan: `fullHeaps` records a replacement in the tick that begins it */
export const summaryRecordsOf = (situation: Assessment, before: State, state: State): SummaryRecords => {
  const planned = { ...situation, state };
  const crashLoops = crashLoopsOf(planned);
  const fullHeaps = fullHeapsAfter(planned);
  const refresh = watchedRefreshOf(planned);
  return {
    atMs: activeGroupState(state).lastTickMs,
    ...storedPolicyOf(situation.policy),
    ...(state.active === before.active && storedAccount(situation.state.summary)),
    ...(crashLoops.length > 0 && { crashLoops }),
    ...(fullHeaps && { fullHeaps }),
    ...(refresh && { refresh }),
  };
};
