/** Compares the local fleets file with the configuration of the deployed doctor function. */
import { existsSync } from 'node:fs';
import * as v from 'valibot';
import { readDeployment } from '../../config/read-fleets.ts';
import { ConfigInvalid } from '../../controller/errors.ts';
import { Configuration, configurationOf, differencesOf } from '../../doctor/deployment/drift.ts';
import { type Check, failed, notChecked, notConfigured, passed } from '../../doctor/report.ts';
import { commandLine, type GlobalOptions, readAllFleets } from '../shared/options.ts';

const ID = 'fleets-file';
const DoctorConfigurationResponse = v.object({
  configuration: Configuration,
  isStartupGraceSet: v.boolean(),
});

/** A default startup grace yields to the group's grace period, so it differs from the same value in the fleets file. */
const withoutDefaultGrace = (configuration: Configuration, isSet: boolean): Configuration => {
  const { 'policy.startupGrace': _, ...rest } = configuration;
  return isSet ? configuration : rest;
};

/** @param reply the doctor function's response */
export const checkFile = (options: GlobalOptions, fleet: string, reply: unknown): Check => {
  const { fleets: file, isOfFile, isPinned } = options;
  // The comparison is skipped if there is no local fleets file, or if both `--stage` and `--region` were given and
  // select a deployment that the file does not describe. With `--stage` alone the file is still compared, because one
  // file may serve several stages.
  if (!isOfFile && (isPinned || !existsSync(file)))
    return notConfigured(ID, 'no fleets file of this deployment is here');
  const deploy = commandLine('deploy', options);
  const parsed = v.safeParse(DoctorConfigurationResponse, reply);
  if (!parsed.success) return notChecked(ID, `the deployment did not report its configuration: ${deploy}`);
  try {
    const all = readAllFleets(file);
    const localFleet = all.find(({ name }) => name === fleet);
    const names = all.map(({ name }) => name);
    const isSetInFile = localFleet?.policy.isStartupGraceSet === true;
    const { configuration, isStartupGraceSet } = parsed.output;
    const differences =
      localFleet === undefined
        ? [`fleet ${fleet} is deployed, but not in the file`]
        : differencesOf(
            withoutDefaultGrace(configuration, isStartupGraceSet),
            withoutDefaultGrace(
              configurationOf(localFleet, readDeployment(file, { anyNumber: true }), names),
              isSetInFile,
            ),
          );
    if (differences.length === 0) return passed(ID, 'the deployment matches it');
    const fix = { fix: `deploy ${file}, or undo its changes`, commands: [deploy] };
    return failed(ID, differences.join('; '), fix);
  } catch (error) {
    if (!(error instanceof ConfigInvalid)) throw error;
    return notChecked(ID, `${file} is invalid: ${commandLine('check', options)}`);
  }
};
