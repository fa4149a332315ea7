/** Helpers that query the remedies for failing applications (remediation/application/). */
import { type InstanceId, isSame } from './observed/identity.ts';
import { restartsInProgress } from './restarts.ts';
import type { State } from './state.ts';
import type { ApplicationRemedy } from './stored/application.ts';
import type { Restart } from './stored/restart.ts';

export const applicationRemediesOf = ({ applicationRemedies }: State): readonly ApplicationRemedy[] =>
  applicationRemedies?.members ?? [];

/** Whether Quorate keeps the member deregistered, because its application check fails. */
export const isDrainedForApplication = (state: State, instanceId: InstanceId): boolean =>
  applicationRemediesOf(state).some(
    (each) => each.instanceId === instanceId && (each.hadTraffic ?? each.isRestartNear),
  );

/** Whether the member is down or starting because of its application. A dependency may keep it from starting. */
export const isRestartedForApplication = (state: State, instanceId: InstanceId): boolean =>
  restartsInProgress(state).find(isSame({ instanceId }))?.remedy?.symptom === 'application';

/**
 * The restarts that other operations wait for. That of an application may keep starting its member for hours, so it is
 * left out after its stop. The rules for quorum and copies still see that the member is missing.
 */
export const restartsToAwait = (state: State): readonly Restart[] =>
  restartsInProgress(state).filter(
    ({ phase, remedy }) => phase === 'drain' || phase === 'stop' || remedy?.symptom !== 'application',
  );

/** Whether a member is being restarted for its application, or is about to be. */
export const areRestartsPending = (state: State): boolean => {
  const steps = applicationRemediesOf(state).flatMap(({ step, next }) => [step, next?.step]);
  return steps.includes('restart') || (state.applicationRemedies?.helped !== undefined && !steps.includes('spare'));
};
