/** `quorate package`, `deploy` and `remove`. */

import { join, resolve } from 'node:path';
import { refusal } from '../../api/reply.ts';
import { createFunctionCaller } from '../../aws/lambda/function-call.ts';
import { openBuckets } from '../../aws/recording/bucket.ts';
import { call, isAbsent, readingOf, recover } from '../../aws/sdk/call.ts';
import { createTableClients, findCredentialsProblem } from '../../aws/sdk/connections.ts';
import { operatorContext } from '../../aws/sdk/operator.ts';
import { deleteTable } from '../../aws/store/state-table.ts';
import type { DeployConfig } from '../../config/deploy-field.ts';
import { readDeployment, readFleetsFile } from '../../config/read-fleets.ts';
import { QuorateError } from '../../controller/errors.ts';
import { shell } from '../../core/shell.ts';
import { DEPLOYER_POLICY } from '../../deploy/deployer-policy.ts';
import { compareWithDeployed } from '../../deploy/dry-run.ts';
import { type FrameworkOptions, runFramework } from '../../deploy/framework.ts';
import { packageService, policyPartsIn } from '../../deploy/package.ts';
import { PLAIN_FOLDER } from '../../deploy/plain-template.ts';
import { awaitRollback, ROLLBACK_NOTICE, startsRollback } from '../../deploy/rollback.ts';
import { removedFleetsOf } from '../../deploy/stack-changes.ts';
import { type WatchedFleets, watchedFleets } from '../../deploy/watched-fleets.ts';
import { type FleetStatus, statusOf } from '../../views/status.ts';
import { examineFleets } from '../inspect/doctor.ts';
import { doctorLines } from '../inspect/doctor-lines.ts';
import { confirm } from '../operate/send-command.ts';
import { printProse } from '../shared/answer.ts';
import { CONNECT_MS } from '../shared/deployed.ts';
import { labelled } from '../shared/layout.ts';
import { commandLine, type GlobalOptions, openStore, WrongUsage } from '../shared/options.ts';
import { withProgress } from '../shared/progress.ts';
import { printRefusal } from '../shared/refusal.ts';
import { targetSuffix } from '../shared/target.ts';
import { EXIT, type Exit, paint, type Session } from '../shared/terminal.ts';
import { dryRunLines } from './dry-run-lines.ts';
import { leftovers, nameOf, objectionToRemoval, type RemovedFleet, reasonToKeep, reasonToWait } from './removal.ts';

interface PackageOptions extends GlobalOptions {
  readonly out: string;
  readonly param: readonly string[];
  readonly verbose?: boolean;
  readonly dryRun?: boolean;
}

interface DeployOptions extends PackageOptions {
  /** The fleets that may be removed without a confirmation. */
  readonly remove?: readonly string[];
}

export interface RemoveOptions extends PackageOptions {
  readonly state?: boolean;
  /** Skips the confirmation. */
  readonly yes?: boolean;
}

const frameworkOptions = ({ out, verbose }: PackageOptions, { signal }: Session): FrameworkOptions => ({
  folder: resolve(out),
  isVerbose: verbose === true,
  signal,
});

/**
 * The options for a run that calls AWS. The CLI signs in first, so that a failure has the words of every other command.
 * @throws CallFailed
 */
const signedOptions = async (options: PackageOptions, terminal: Session): Promise<FrameworkOptions> => {
  const credentials = operatorContext.getStore()?.credentials;
  if (credentials === undefined) return frameworkOptions(options, terminal);
  await call('signing in to AWS', credentials());
  return { ...frameworkOptions(options, terminal), signIn: { credentials, stage: options.stage } };
};

const argumentsOf = ({ stage, region, param }: PackageOptions): readonly string[] => [
  '--stage',
  stage,
  ...(region === undefined ? [] : ['--region', region]),
  ...param.map((pair) => `--param=${pair}`),
];

/**
 * Rejects a `--region` that differs from the region in the fleets file, because the file's subnets and groups exist
 * only in that region.
 * @throws WrongUsage
 */
const assertSameRegion = ({ region, fleets }: PackageOptions, deploy: DeployConfig): void => {
  if (region === undefined || region === (deploy.region ?? region)) return;
  throw new WrongUsage(`${fleets} is for region ${deploy.region}, not ${region}: leave out --region`);
};

/** @throws ConfigInvalid, QuorateError */
const buildPackage = async (options: PackageOptions, terminal: Session): Promise<WatchedFleets> => {
  const watched = watchedFleets(options.fleets);
  assertSameRegion(options, watched.deploy);
  const packaging = { ...frameworkOptions(options, terminal), options: argumentsOf(options) };
  await withProgress('the package', packageService(watched, packaging), terminal);
  return watched;
};

const fleetsOf = ({ fleets }: WatchedFleets): readonly string[] => fleets.map(({ name }) => name);

export const packageFleets = async (options: PackageOptions, terminal: Session): Promise<Exit> => {
  const fleets = fleetsOf(await buildPackage(options, terminal));
  const { out, stage } = options;
  const template = join(out, PLAIN_FOLDER, 'template.json');
  const policy = join(out, DEPLOYER_POLICY);
  const parts = (await policyPartsIn(out)).map((name) => join(out, name));
  const split = parts.length > 0 && { managedPolicies: parts };
  printProse({ ok: true, stage, fleets, folder: out, template, policy, ...split }, terminal, () => [
    `${paint(terminal, 'green', 'packaged')}  stage ${stage}, ${fleets.join(', ')}: ${out}`,
    `policy    ${policy}: IAM permissions for the deployer (untested on AWS)`,
    ...(split ? labelled('warning', POLICY_TOO_LARGE, LABEL_WIDTH) : []),
    ...parts.map((part) => `${' '.repeat(LABEL_WIDTH)}${part}`),
    `next      ${commandLine('deploy', options)}; or by other means with ${template} (docs/deploy.md)`,
  ]);
  return EXIT.fine;
};

const LABEL_WIDTH = 10;

const POLICY_TOO_LARGE =
  'IAM would refuse that policy as too large. Instead, attach each of its parts to the role as a managed policy:';

/**
 * Finds the ARN of the SNS notification topic in the stack outputs. The Serverless Framework prints those when it
 * deploys a change, and for its `info` command.
 */
const TOPIC = /\bPeopleTopic: (arn:\S+)/;

/**
 * Prints the reason for a failure at once, also with `--json`, and then waits for the rollback.
 * @returns the Serverless Framework's output
 * @throws QuorateError
 */
const deployStack = async (options: PackageOptions, terminal: Session): Promise<string> => {
  const deploying = runFramework(['deploy', ...argumentsOf(options)], await signedOptions(options, terminal));
  try {
    return await withProgress('the deployment', deploying, terminal);
  } catch (error) {
    if (!(error instanceof QuorateError) || !startsRollback(error.message)) throw error;
    terminal.error(`the deployment failed: ${error.message}`);
    terminal.error(ROLLBACK_NOTICE);
    const rollingBack = awaitRollback(`quorate-${options.stage}`, terminal.signal);
    const problem = await withProgress('the rollback', rollingBack, terminal);
    throw problem === null ? error : new QuorateError(`${error.message}. ${problem}`, { cause: error });
  }
};

export const deploy = async (options: DeployOptions, terminal: Session): Promise<Exit> => {
  const clients = createTableClients();
  // Credentials are checked first, so that a user who forgot to sign in does not wait for packaging.
  const awsProblem = await findCredentialsProblem(clients);
  clients.destroy();
  if (awsProblem !== null) {
    return printRefusal(refusal('unknown', `nothing was deployed: ${awsProblem}`), terminal, '');
  }
  const watched = await buildPackage(options, terminal);
  const fleets = fleetsOf(watched);
  const { stage } = options;
  const comparing = compareWithDeployed(argumentsOf(options), await signedOptions(options, terminal));
  const changes = await withProgress('CloudFormation', comparing, terminal);
  if (options.dryRun === true) {
    printProse({ ok: true, dryRun: true, stage, fleets, ...changes }, terminal, (shown) => dryRunLines(shown, stage));
    return EXIT.fine;
  }
  const removed = removedFleetsOf(changes);
  const statuses = await readStatuses(removed, options, terminal);
  const [keepReason] = statuses.flatMap((status) => reasonToKeep(status, options) ?? []);
  const objection = keepReason ?? (await objectionToRemoval(removed, options, terminal));
  if (objection !== null) return printRefusal(refusal('refused', `nothing was deployed: ${objection}`), terminal, '');
  const output = await deployStack(options, terminal);
  const left = await readLeftovers(removed, statuses, options, terminal);
  const readStackInfo = async (): Promise<string> =>
    await runFramework(['info', '--verbose', ...argumentsOf(options)], await signedOptions(options, terminal));
  const topic = (TOPIC.exec(output) ?? TOPIC.exec(await readStackInfo()))?.[1] ?? null;
  const isStarted = await startControllers(stage, fleets, terminal.nowMs());
  // The deploy has succeeded whatever the checks find, so they do not change the exit code.
  const doctor = await examineFleets(options, fleets, 'deploy', terminal);
  printProse({ ok: true, stage, fleets, topic, doctor, left }, terminal, (shown) => [
    `${paint(terminal, 'green', 'deployed')}  stage ${stage}, ${fleets.join(', ')}`,
    ...shown.left.flatMap((line) => labelled('left', line, LABEL_WIDTH)),
    ...subscriberLines(watched.deploy, topic),
    ...options.param.flatMap((pair) =>
      labelled(
        'warning',
        `the next deploy undoes ${shell`--param ${pair}`}, unless the fleets file has that value under deploy`,
        LABEL_WIDTH,
      ),
    ),
    `next      ${commandLine('status', options)}${isStarted ? '' : ', after a minute'}`,
    '',
    ...doctorLines(shown.doctor, terminal),
  ]);
  return EXIT.fine;
};

/**
 * Starts a new controller invocation for each fleet, so that the deploy takes effect at once. A running invocation
 * keeps the previous code and fleets file until a new one takes over, and the schedule starts one only once a minute.
 * @returns whether an invocation was started for every fleet
 */
const startControllers = async (stage: string, fleets: readonly string[], nowMs: number): Promise<boolean> => {
  const caller = createFunctionCaller({ connectMs: CONNECT_MS, answerMs: START_MS });
  const scheduledAt = new Date(nowMs).toISOString();
  const started = fleets.map(async (fleet) => await caller.start(`quorate-${stage}-schedule`, { fleet, scheduledAt }));
  return (await readingOf(Promise.all(started)).finally(caller.close)).ok;
};

/** The timeout for starting a controller. The invocation is asynchronous, so Lambda only has to queue the event. */
const START_MS = 10_000;

const subscriberLines = ({ email = [] }: DeployConfig, topic: string | null): readonly string[] => {
  if (email.length > 0) {
    return [`people    ${email.join(', ')}: a new address must confirm the email from AWS`];
  }
  const subscribe = shell`aws sns subscribe --topic-arn ${topic ?? ''} --protocol email --notification-endpoint YOU`;
  return topic === null ? [] : [`people    set deploy.email, or: ${subscribe}`];
};

/**
 * `quorate remove`: deletes the stack. It refuses while an action such as an eviction is in progress, because nothing
 * would be left to complete that action or roll it back.
 */
export const remove = async (options: RemoveOptions, terminal: Session): Promise<Exit> => {
  const name = `quorate-${options.stage}`;
  assertSameRegion(options, readDeployment(options.fleets));
  const fleets = readFleetsFile(options.fleets);
  const before = await readStatuses(fleets.map(nameOf), options, terminal);
  const [waitReason] = before.flatMap((status) => reasonToWait(status, options) ?? []);
  if (waitReason !== undefined) return printRefusal(refusal('refused', waitReason), terminal);
  const consequence = `leaves its fleets unmonitored${options.state === true ? ', and deletes the state table and the recordings' : ''}`;
  const where = targetSuffix(options.target);
  if (!(await confirm(`remove ${name}${where}`, consequence, { name, options, terminal }))) {
    return printRefusal(refusal('refused', 'not confirmed'), terminal);
  }
  // The package is rebuilt first, because the output folder may still hold the package of another fleets file, for
  // another region.
  await buildPackage(options, terminal);
  const removing = runFramework(['remove', ...argumentsOf(options)], await signedOptions(options, terminal));
  try {
    await withProgress('CloudFormation', removing, terminal);
  } catch (error) {
    // The stack may already be gone, leaving only the table.
    const isGone = error instanceof QuorateError && /^Stack .*does not exist/.test(error.message);
    if (!isGone || options.state !== true) throw error;
  }
  const table = `${name}-state`;
  const left = await readLeftovers(fleets, before, options, terminal);
  if (options.state === true) await deleteState(table);
  const kept = options.state === true ? null : table;
  printProse({ ok: true, stage: options.stage, kept, left }, terminal, (shown) => [
    `${paint(terminal, 'green', 'removed')}  ${name}`,
    ...shown.left.map((line) => `left     ${line}`),
    `kept     the tags that begin with quorate:, on groups, instances, target groups and listeners. They do nothing without Quorate`,
    ...(kept === null
      ? []
      : [
          `kept     table ${kept}, with Quorate's state, and the recordings: delete the table before stage ${options.stage} is deployed again, with ${commandLine('remove --state', options)}`,
        ]),
  ]);
  return EXIT.fine;
};

/**
 * Deletes the recordings bucket and the state table. The bucket goes first, because its name is stored only in the
 * table.
 */
const deleteState = async (table: string): Promise<void> => {
  const buckets = openBuckets();
  const { retried, destroy } = createTableClients();
  try {
    const bucket = await recover(buckets.find(table), isAbsent, null);
    if (bucket !== null) await buckets.remove(bucket);
    await deleteTable(table, retried.dynamo);
  } finally {
    buckets.close();
    destroy();
  }
};

/** @param before the fleets' statuses before their removal, which are used if the table cannot be read again */
const readLeftovers = async (
  fleets: readonly RemovedFleet[],
  before: readonly FleetStatus[],
  options: GlobalOptions,
  terminal: Session,
): Promise<readonly string[]> => {
  const after = await readingOf(readStatuses(fleets.map(nameOf), options, terminal));
  const statuses = after.ok ? after.value : before;
  return fleets.flatMap((fleet, index) => leftovers(fleet, statuses[index]?.state ?? null));
};

/** Returns an empty list if the table no longer exists. */
const readStatuses = async (
  names: readonly string[],
  options: GlobalOptions,
  terminal: Session,
): Promise<readonly FleetStatus[]> => {
  if (names.length === 0) return [];
  const { store, close } = await openStore(options.store, false);
  try {
    return await Promise.all(names.map(async (name) => statusOf(name, await store.load(name), terminal.nowMs())));
  } catch (error) {
    if (isAbsent(error)) return [];
    throw error;
  } finally {
    close();
  }
};
