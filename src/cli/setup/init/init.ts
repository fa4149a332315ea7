/** `quorate init [FOLDER]`: discovers a fleet, writes a team's repository with its fleets file, and offers to set the tags. */
import { existsSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { GroupSettings } from '../../../aws/inventory/group-settings.ts';
import { readingOf } from '../../../aws/sdk/call.ts';
import { type AwsClients, createClients } from '../../../aws/sdk/clients.ts';
import { findCredentialsProblem } from '../../../aws/sdk/connections.ts';
import { forManualRetry } from '../../../aws/sdk/failure.ts';
import type { Fleet } from '../../../config/fleet.ts';
import { readFleetsFile } from '../../../config/read-fleets.ts';
import { ConfigInvalid, QuorateError } from '../../../controller/errors.ts';
import { DEFAULT_POLICY } from '../../../core/policy.ts';
import { seconds } from '../../../core/seconds.ts';
import { HOME } from '../../../deploy/home.ts';
import { ingressRules } from '../../../deploy/ingress.ts';
import { newInstanceGraceMs } from '../../../doctor/launch/grace.ts';
import { confirm } from '../../operate/send-command.ts';
import { WrongUsage } from '../../shared/options.ts';
import { withProgress } from '../../shared/progress.ts';
import { EXIT, type Exit, type Session } from '../../shared/terminal.ts';
import { check } from '../check.ts';
import { deploymentNotes, openExisting, withAddedFleet } from './added-fleet.ts';
import { type Account, readAccount, readGroupResources } from './aws-groups.ts';
import { readBoundaries } from './boundary.ts';
import { createDialogue, type Dialogue } from './dialogue.ts';
import { firstFleet } from './first-fleet.ts';
import type { InitOptions } from './options.ts';
import { printOutcome } from './outcome.ts';
import { type Answers, askGroup, askRest, type Discovered, NEW } from './questions.ts';
import { warnOfQuota } from './quota.ts';
import { writeRepository } from './repository.ts';
import { sizeNotes } from './size.ts';
import { NOTHING_TAGGED, offerTags, otherRoutes, resourcesOf, type Tagging } from './tags.ts';
import { ruleLines, securityGroupLines } from './terraform.ts';
import { noteUnread, requireAnswers } from './unread.ts';

/** @throws WrongUsage if the folder is Quorate's own */
export const init = async (folder: string, given: InitOptions, terminal: Session): Promise<Exit> => {
  if (resolve(folder) === HOME) {
    throw new WrongUsage('this is where Quorate itself is: name a folder, as in ../our-quorate');
  }
  const file = join(folder, 'fleets.yml');
  // Users may pass a fleets file here by mistake, because other commands take a file while `init` takes a folder.
  if (/\.ya?ml$/.test(folder))
    throw new WrongUsage(`${folder} looks like a file: name the folder that is to hold fleets.yml`);
  if (statSync(folder, { throwIfNoEntry: false })?.isDirectory() === false)
    throw new WrongUsage(`${folder} is a file: name the folder that is to hold fleets.yml`);
  const { isInteractive } = createDialogue(given, terminal);
  const existing = existsSync(file) ? await openExisting(file, given, isInteractive) : null;
  const options = existing?.options ?? given;
  const dialogue = createDialogue(options, terminal);
  if (existing !== null)
    terminal.error(`Adding a fleet to ${file}, which has ${existing.fleets.map(({ name }) => name).join(', ')}.`);
  if (options.fleets !== undefined && resolve(options.fleets) !== resolve(file))
    dialogue.notes.push(`--fleets is ignored: init writes ${file}, which you can rename`);
  const clients = options.aws ? createClients() : null;
  try {
    const found = await discover(dialogue, clients, existing?.fleets ?? []);
    const answers = await askRest(dialogue, found);
    const example = readFileSync(join(HOME, 'fleets.example.yml'), 'utf8');
    mkdirSync(folder, { recursive: true });
    // An existing deployment has settled whether the stack or Terraform owns the probers' security group.
    const hasTerraformGroup = options.terraform === true && existing === null;
    const own = firstFleet(example, answers, !hasTerraformGroup);
    writeFileSync(file, existing === null ? own : withAddedFleet(file, own));
    const { written } = dialogue;
    written.push(...new Set([file, ...writeRepository(folder, dialogue.notes)]));
    // `check` prints a summary of the new file, so that the user sees the security group rules that `deploy` will add
    // before anything is tagged. With `--json`, it runs only to report an invalid file.
    const isChecked = terminal.isJson !== true || !isValid(file);
    const hasSeenSummary = dialogue.isInteractive && found.around !== null;
    if (isChecked && check(file, terminal, hasSeenSummary) !== EXIT.fine) {
      terminal.error(
        `No tag was set. ${existing === null ? `Delete ${file} and run init again; or correct the file` : `Correct ${file}`}, and doctor prints the commands for the tags.`,
      );
      return EXIT.unhealthy;
    }
    if (found.around !== null)
      dialogue.notes.push(startupGraceNote(found.around.group), ...sizeNotes(answers.size, existing === null));
    if (existing !== null) dialogue.notes.push(...deploymentNotes(existing, answers));
    const tagging = await tag(answers, found, dialogue);
    const todo = hasTerraformGroup ? [securityGroupTerraform(file, answers)] : [];
    return printOutcome({ written, tagging, todo, next: nextSteps(folder, options) }, dialogue);
  } finally {
    clients?.destroy();
  }
};

/** The new file sets no `startupGrace`, so that a later change of the group's grace period takes effect too. */
const startupGraceNote = (group: GroupSettings): string => {
  const graceMs = newInstanceGraceMs(DEFAULT_POLICY, group);
  const period = `the health check grace period of ${group.name}`;
  return graceMs > DEFAULT_POLICY.startupGraceMs
    ? `new instances get a startup grace of ${seconds(graceMs)}, ${period}`
    : `new instances get the default startup grace of ${seconds(graceMs)}, which covers ${period} (${group.graceS} s)`;
};

const isValid = (file: string): boolean => {
  try {
    readFleetsFile(file);
    return true;
  } catch (error) {
    if (error instanceof ConfigInvalid) return false;
    throw error;
  }
};

const discover = async (
  dialogue: Dialogue,
  clients: AwsClients | null,
  others: readonly Fleet[],
): Promise<Discovered> => {
  const { options, terminal, notes } = dialogue;
  const account = clients === null ? null : await tryReadAccount(clients, dialogue);
  if (account !== null) await warnOfQuota(account.clients, dialogue);
  const group = await askGroup(dialogue, account, others);
  const around =
    account === null
      ? null
      : await withProgress('AWS', readGroupResources(account, group, requireAnswers(dialogue)), terminal);
  if (account !== null && around === null) {
    const missing = `there is no Auto Scaling group "${group}" in ${account.region}`;
    if (options.staging === true || options.group !== undefined || !dialogue.isInteractive)
      throw new WrongUsage(missing);
    notes.push(missing);
  }
  if (options.staging === true) {
    const where = account === null ? '' : ` (account ${account.id}, region ${account.region})`;
    const consequence = 'lets Quorate terminate its instances, and lets quorate rehearse hang a member';
    const who = { name: group, options, terminal };
    if (!(await confirm(`set up ${group}${where} as a staging fleet`, consequence, who))) {
      throw new QuorateError('nothing was written: not confirmed');
    }
  }
  return { account, group, around, others, boundaries: around === null ? [] : await readBoundaries(around, dialogue) };
};

const tryReadAccount = async (clients: AwsClients, { isInteractive, terminal }: Dialogue): Promise<Account | null> => {
  // Signing in comes first, so that no progress line is printed over the prompt for an MFA code.
  const error = await findCredentialsProblem(clients);
  const account =
    error === null
      ? await withProgress('AWS', readingOf(readAccount(clients)), terminal)
      : { ok: false as const, error };
  if (account.ok) return account.value;
  const problem = `AWS cannot be asked which groups there are: ${forManualRetry(account.error)}`;
  // Without data from AWS the default answers are the example file's values, and a script would accept them unseen.
  if (!isInteractive) throw new QuorateError(`nothing was written: ${problem}`);
  terminal.error(problem);
  return null;
};

const tag = async (
  { fleet, region, side }: Answers,
  { account, around }: Discovered,
  dialogue: Dialogue,
): Promise<Tagging> => {
  if (account === null || around === null) {
    dialogue.notes.push(`nothing is tagged yet: see ${join(HOME, 'docs/deploy.md')}`);
    return NOTHING_TAGGED;
  }
  const standby = side === null ? null : await readGroupResources(account, side.standby.group, noteUnread(dialogue));
  const resources = resourcesOf(standby === null ? [around] : [around, standby]);
  const routes = side === null ? [] : otherRoutes(around, side.route);
  const balancing = [...resources.balancing, ...routes];
  const isStaging = dialogue.options.staging === true;
  const plan = { region, fleet, isStaging, ...resources, balancing };
  return await offerTags(plan, account.clients, dialogue);
};

const securityGroupTerraform = (file: string, answers: Answers): readonly string[] => {
  const { securityGroup, vpc, ingress } = answers;
  if (securityGroup !== NEW) return [];
  const fleets = ingress === null ? [] : readFleetsFile(file).map((each) => ({ ...each, ingress }));
  return [...securityGroupLines(vpc), ...ruleLines(ingressRules(fleets))];
};

const nextSteps = (folder: string, { staging }: InitOptions): readonly string[] => [
  ...(resolve(folder) === resolve('.') ? [] : [`cd ${folder}`]),
  ...(existsSync(join(folder, 'node_modules/quorate')) ? [] : ['npm install']),
  'npx --no-install quorate deploy',
  'npx --no-install quorate status',
  'npx --no-install quorate doctor',
  ...(staging === true ? ['npx --no-install quorate rehearse hung-member'] : []),
];
