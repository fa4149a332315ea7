/** `quorate init` in a folder that has a fleets file: the file keeps its deployment, and gets one more fleet. */
import { readFileSync } from 'node:fs';
import { isMap, parseDocument } from 'yaml';
import { DEFAULT_MEMORY, type DeployConfig } from '../../../config/deploy-field.ts';
import type { Fleet } from '../../../config/fleet.ts';
import { readDeployment, readFleets, readFleetsFile } from '../../../config/read-fleets.ts';
import { describeMemory, memoryToRaise } from '../../../deploy/memory.ts';
import { WrongUsage } from '../../shared/options.ts';
import { identifyTarget, resolveOptions } from '../../shared/target.ts';
import { NONE } from './dialogue.ts';
import { textOf } from './fleets-document.ts';
import type { InitOptions } from './options.ts';
import { type Answers, NEW } from './questions.ts';

export interface ExistingFile {
  readonly fleets: readonly Fleet[];
  readonly deploy: DeployConfig;
  /** The given options, and the file's answers to the questions about the deployment. */
  readonly options: InitOptions;
}

/** The options that concern the whole deployment, with their flags. */
const OF_DEPLOYMENT = {
  staging: '--staging',
  stage: '--stage',
  subnets: '--subnets',
  securityGroup: '--security-group',
  permissionsBoundary: '--permissions-boundary',
  email: '--email',
} as const;

/** @throws ConfigInvalid, WrongUsage, AccountUnconfirmed */
export const openExisting = async (file: string, given: InitOptions, isInteractive: boolean): Promise<ExistingFile> => {
  const [fleets, deploy] = [readFleetsFile(file), readDeployment(file)];
  const [flag] = [
    ...Object.entries(OF_DEPLOYMENT).flatMap(([name, each]) => (name in given ? [each] : [])),
    ...(given.region === undefined || given.region === (deploy.region ?? given.region) ? [] : ['--region']),
    ...(given.reserveConcurrency === false ? ['--no-reserve-concurrency'] : []),
  ];
  if (flag !== undefined)
    throw new WrongUsage(
      `${file} has its deployment already: leave out ${flag} to add a fleet, or name another folder`,
    );
  // A script that runs init twice must not add whichever group comes next.
  if (!isInteractive && given.group === undefined)
    throw new WrongUsage(`${file} is there already, and is left as it is: pass --group to add a fleet`);
  const resolved = resolveOptions({ ...given, fleets: file });
  if (given.aws) await identifyTarget(resolved);
  const options = {
    ...given,
    ...(deploy.region !== undefined && { region: deploy.region }),
    subnets: deploy.subnets?.join(',') ?? '',
    securityGroup: deploy.securityGroup ?? (deploy.vpc !== undefined && given.aws ? NEW : ''),
    permissionsBoundary: NONE,
    email: '',
  };
  return { fleets, deploy, options };
};

/**
 * @param own a fleets file with only the new fleet
 * @throws ConfigInvalid
 */
export const withAddedFleet = (file: string, own: string): string => {
  const document = parseDocument(readFileSync(file, 'utf8'));
  const [fleets, added] = [document.get('fleets'), parseDocument(own).get('fleets')];
  if (!isMap(fleets) || !isMap(added)) throw new WrongUsage(`fleets in ${file} is a YAML alias: write it out first`);
  fleets.flow = false;
  fleets.items.push(...added.items);
  const text = textOf(document);
  readFleets(text, `${file} with the new fleet (nothing was written)`);
  return text;
};

/** What the new fleet needs of the deployment, which `init` leaves as it is. */
export const deploymentNotes = (
  { deploy }: ExistingFile,
  { fleet, size, vpc, securityGroup }: Answers,
): readonly string[] => {
  const memory = memoryToRaise(size, { ...DEFAULT_MEMORY, ...deploy });
  return [
    ...(memory.length === 0 ? [] : [`${size} instances need ${describeMemory(memory)}: set that under deploy`]),
    ...(securityGroup === NEW
      ? []
      : [`the security group of ${fleet} must admit the probers: doctor prints the missing rules`]),
    ...(vpc === '' || vpc === (deploy.vpc ?? vpc)
      ? []
      : [`${fleet} is in ${vpc}, but the probers are in ${deploy.vpc}: connect the two, or use a stage of its own`]),
  ];
};
