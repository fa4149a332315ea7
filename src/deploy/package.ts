/** Builds the deployment package, offline and without credentials. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cp, mkdir, readdir, rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { QuorateError } from '../controller/errors.ts';
import { DEPLOYER_POLICY, deployerPolicy, type PolicyDocument } from './deployer-policy.ts';
import { type FrameworkOptions, runFramework } from './framework.ts';
import { HOME, IS_CHECKOUT } from './home.ts';
import { writePlainTemplate } from './plain-template.ts';
import { checkRoles } from './role-sizes.ts';
import { splitPolicy } from './split-policy.ts';
import { readResources } from './template.ts';
import { putFleets, type WatchedFleets } from './watched-fleets.ts';

export interface PackageServiceOptions extends FrameworkOptions {
  /** The Serverless Framework's options: stage and params. */
  readonly options: readonly string[];
  /** Writes the function bundles and their fleet configuration to a folder. */
  readonly putFunctions?: (watched: WatchedFleets, dir: string) => Promise<unknown>;
}

/** Packaging normally takes a few seconds. */
const PACKAGE_TIMEOUT_MS = 120_000;
export const TEMPLATE = 'cloudformation-template-update-stack.json';

/**
 * Builds the package in `folder`. If that is Quorate's own folder, the bundles go to `dist`, and the zips and the
 * template to `.serverless`.
 *
 * Any other folder first gets its own copy of the Serverless service, so that two packages never interfere. It ends up
 * with `dist`, the template and the zips at its top level, and the plain CloudFormation template in `cloudformation`.
 *
 * @throws QuorateError
 */
export const packageService = async (
  watched: WatchedFleets,
  { options, putFunctions = writeBuiltFunctions, ...runOptions }: PackageServiceOptions,
): Promise<void> => {
  const { folder } = runOptions;
  if (folder !== HOME) await copyService(folder);
  await putFunctions(watched, join(folder, 'dist'));
  const signal = runOptions.signal ?? AbortSignal.timeout(PACKAGE_TIMEOUT_MS);
  await runFramework(['package', ...options], { ...runOptions, signal });
  const outputFolder = join(folder, '.serverless');
  const resources = await readResources(join(outputFolder, TEMPLATE));
  checkRoles(resources, watched.deploy.region);
  if (folder === HOME) return;
  await moveContents(outputFolder, folder);
  await writePlainTemplate(folder, watched.deploy);
  await writePolicies(folder, deployerPolicy(resources, watched.deploy));
};

const POLICY_PART = /^deployer-policy-\d+\.json$/;

/** The names of the files into which the deployer's policy was split. There are none if it fits into a role. */
export const policyPartsIn = async (folder: string): Promise<readonly string[]> =>
  (await readdir(folder)).filter((name) => POLICY_PART.test(name)).toSorted();

const writePolicies = async (folder: string, policy: PolicyDocument): Promise<void> => {
  const write = async (name: string, document: PolicyDocument): Promise<void> =>
    await writeFile(join(folder, name), `${JSON.stringify(document, null, 2)}\n`);
  for (const outdated of await policyPartsIn(folder)) await rm(join(folder, outdated));
  await write(DEPLOYER_POLICY, policy);
  for (const [index, part] of splitPolicy(policy).entries()) await write(`deployer-policy-${index + 1}.json`, part);
};

/** Copies prebuilt functions and adds their fleet configuration. */
export const copyFunctions = async (from: string, watched: WatchedFleets, dir: string): Promise<void> => {
  await rm(dir, { recursive: true, force: true });
  await cp(from, dir, { recursive: true });
  await putFleets(watched, dir);
};

/**
 * Uses the functions shipped in the npm package. In a checkout they are rebuilt, because the source may have changed.
 */
const writeBuiltFunctions = async (watched: WatchedFleets, dir: string): Promise<void> => {
  if (!IS_CHECKOUT) return await copyFunctions(join(HOME, 'lib/functions'), watched, dir);
  const build = [join(HOME, 'tools/build.ts'), '--fleets', watched.path, '--out', dir];
  const child = spawn(process.execPath, build, { stdio: ['ignore', 'ignore', 'inherit'] });
  await once(child, 'close');
  if (child.exitCode !== 0) throw new QuorateError('the functions cannot be built: see above');
};

const copyService = async (service: string): Promise<void> => {
  await mkdir(service, { recursive: true });
  for (const part of ['serverless.yml', 'infra']) {
    await cp(join(HOME, part), join(service, part), { recursive: true });
  }
};

const moveContents = async (from: string, to: string): Promise<void> => {
  for (const name of await readdir(from)) await rename(join(from, name), join(to, name));
  await rm(from, { recursive: true });
};
