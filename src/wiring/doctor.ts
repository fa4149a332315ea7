/** Puts together what the doctor function needs for each fleet. */

import { bundledDeployment } from '../config/bundled-fleets.ts';
import { withChecksAlias } from '../config/checks-alias.ts';
import { readDoctorSettings } from '../config/settings.ts';
import { requestExercise } from '../doctor/aws/exercise-call.ts';
import type { Doctor } from '../doctor/context.ts';
import { composeFleets } from './controller.ts';

export const composeDoctors = (): readonly (Doctor & { readonly name: string })[] => {
  const own = readDoctorSettings();
  return composeFleets().map((each) => ({
    ...each,
    own,
    deployment: bundledDeployment,
    exercise: async (request, signal) =>
      await requestExercise(each.clients, withChecksAlias(`quorate-${own.stage}-command`), request, signal),
  }));
};
