/** Helpers that tell the restarts of a trial (remediation/degraded-choice.ts) from the others. */
import { type InstanceId, isSame } from './observed/identity.ts';
import { restartsInProgress } from './restarts.ts';
import type { State } from './state.ts';
import type { TriedRemedy } from './stored/degraded.ts';
import type { Restart } from './stored/restart.ts';
import { isTrial } from './symptoms.ts';

export const lastRemedyOn = ({ triedRemedies }: State, instanceId: InstanceId): TriedRemedy | undefined =>
  triedRemedies?.findLast(isSame({ instanceId }));

/** Whether the member is down or starting because of a trial, so that its failures are to be expected. */
export const isOnTrial = (state: State, instanceId: InstanceId): boolean =>
  isTrial(lastRemedyOn(state, instanceId)?.kind) &&
  restartsInProgress(state).some((each) => each.instanceId === instanceId && each.remedy !== undefined);

/**
 * The restarts that other operations wait for. A trial may keep starting its member for hours, so it is left out after
 * its stop. The rules for quorum and copies still see that the member is missing.
 */
export const restartsToAwait = (state: State): readonly Restart[] =>
  restartsInProgress(state).filter(
    ({ instanceId, phase }) => phase === 'drain' || phase === 'stop' || !isOnTrial(state, instanceId),
  );
