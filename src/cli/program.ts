/** Defines the command line: command names and options. Each command is implemented in its own file. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { Argument, Command, CommanderError, Option } from 'commander';
import { type ApiRefusal, refusal } from '../api/reply.ts';
import { ConfigInvalid, QuorateError } from '../controller/errors.ts';
import { HOME, versionOf } from '../deploy/home.ts';
import { addAudit } from './first-look/command.ts';
import { formatHelp } from './help.ts';
import { addIncidentCommands } from './incidents/commands.ts';
import { history } from './inspect/history.ts';
import { explain, plan, probe } from './inspect/queries.ts';
import { status } from './inspect/status.ts';
import { addActionCommands, LOCAL, type Run } from './operate/action-commands.ts';
import { addNotify } from './operate/notify.ts';
import { addKeep, addPauseCommands } from './operate/pause-commands.ts';
import { check } from './setup/check.ts';
import { type CostOptions, cost } from './setup/cost.ts';
import { addDeployCommands } from './setup/deploy-commands.ts';
import { addInit } from './setup/init/command.ts';
import { sanitisedTerminal } from './shared/answer.ts';
import { withAwsAccess } from './shared/aws-access.ts';
import type { BackendOptions } from './shared/backend.ts';
import { DEFAULT_FLEETS, WrongUsage } from './shared/options.ts';
import { printConfigProblems, printRefusal, refusalOfError } from './shared/refusal.ts';
import { findFleetsFile, type GivenOptions, resolveOptions, resolveTarget } from './shared/target.ts';
import { EXIT, type Exit, Interrupted, type Terminal } from './shared/terminal.ts';
import { DEFAULT_WAIT } from './shared/until-ready.ts';

/**
 * The file name of the packaged CloudFormation template. The file is in `.quorate` in a user's repository, and in
 * `.serverless` in a checkout of Quorate itself.
 */
const TEMPLATE = 'cloudformation-template-update-stack.json';
const packagedTemplate = (): string =>
  existsSync(`.quorate/${TEMPLATE}`) ? `.quorate/${TEMPLATE}` : `.serverless/${TEMPLATE}`;

const EXIT_CODES_HELP = `
Exit codes: 0 fine, 1 unhealthy or refused, 2 wrong usage, 3 cannot tell.`;

/**
 * Runs one command. Errors that the user can fix are printed and mapped to an exit code instead of rejecting the
 * promise.
 */
export const run = async (args: readonly string[], anyTerminal: Terminal, signal: AbortSignal): Promise<Exit> => {
  // `--json` is read directly, because a usage error may stop parsing before that option is reached.
  const terminal = { ...sanitisedTerminal(anyTerminal), isJson: args.includes('--json'), signal };
  let exit: Exit = EXIT.fine;
  const setExit = (code: Exit): void => {
    exit = code;
  };
  const program = createProgram({ terminal, setExit });
  try {
    await withAwsAccess(terminal, async () => await program.parseAsync(args, { from: 'user' }));
    return exit;
  } catch (error) {
    return reportError(error, terminal);
  }
};

export const createProgram = (about: Pick<Run, 'terminal' | 'setExit'>): Command => {
  const { terminal, setExit } = about;
  const program = new Command('quorate')
    .description('Keeps a Hazelcast cluster on EC2 healthy.')
    .option('--fleet <name>', 'the fleet; needed only if there are several, or no fleets file')
    .option('--fleets <file>', `the fleets file (default: the nearest ${DEFAULT_FLEETS})`)
    .option('--stage <name>', 'stage (default: from the fleets file, or prod)')
    .option('--region <name>', 'AWS region (default: from the fleets file, or the AWS CLI)')
    .option(
      '--account <id>',
      'refuse credentials of any other AWS account; "any" skips the check (default: from the fleets file, for its own stage and region)',
    )
    .option(
      '--store <where>',
      'where the state is kept: file:PATH or dynamodb:TABLE (default: dynamodb:quorate-STAGE-state)',
    )
    .option('--profile <name>', 'AWS profile, as for the AWS CLI; replay also takes a tolerance profile')
    .option('--json', 'print the result as JSON')
    .version(versionOf(HOME), '--version', 'print the version')
    .helpOption('-h, --help', 'show this help')
    .helpCommand('help [command]', 'show the arguments and options of a command')
    .addHelpText('afterAll', EXIT_CODES_HELP)
    .addHelpText('after', `\nManual: ${join(HOME, 'docs')}`)
    .configureHelp({ showGlobalOptions: true, formatHelp })
    .showHelpAfterError('(run with --help for usage)')
    .exitOverride()
    .configureOutput({
      writeOut: (text) => text.trimEnd().split('\n').forEach(terminal.out),
      writeErr: (text) => {
        if (terminal.isJson !== true) text.trimEnd().split('\n').forEach(terminal.error);
      },
    });
  const runContext: Run = {
    ...about,
    optionsOf: async (access = {}) => await resolveTarget(program.opts<GivenOptions>(), access, terminal.error),
    offlineOptionsOf: () => resolveOptions(program.opts<GivenOptions>()),
  };
  const { optionsOf } = runContext;
  addAudit(program, runContext);
  addInit(program, runContext);
  addCheck(program, runContext);
  addDeployCommands(program, runContext);
  program
    .command('doctor')
    .description('check that Quorate could detect, evict, fail over and notify now')
    .option('--verbose', 'also list the checks that passed')
    .action(async ({ verbose }: { readonly verbose?: boolean }) => {
      const { doctor } = await import('./inspect/doctor.ts');
      setExit(await doctor(await optionsOf(), terminal, verbose));
    });
  addNotify(program, runContext);
  addInspectCommands(program, runContext);
  addIncidentCommands(program, runContext);
  addPauseCommands(program, runContext);
  addKeep(program, runContext);
  addActionCommands(program, runContext);
  addRehearseAndWatch(program, runContext);
  return program;
};

const addRehearseAndWatch = (program: Command, { terminal, setExit, optionsOf }: Run): void => {
  program
    .command('rehearse')
    .description('hang a member of a staging fleet, and time the recovery')
    .addArgument(new Argument('<fault>', 'the fault to inject').choices(['hung-member']))
    .argument('[instance]', 'instance id (default: any healthy member)')
    .option('--for <duration>', 'how long the member hangs unless it is evicted', '3m')
    .option('--yes', 'skip the confirmation')
    .action(async (_: string, node: string | undefined, own: { for: string; yes?: boolean }) => {
      const { rehearse } = await import('./operate/rehearse.ts');
      setExit(await rehearse({ ...(await optionsOf()), ...own, node }, terminal));
    });
  program
    .command('watch')
    .description('run the controller on this machine, until one in Lambda takes over')
    .option('--event-bus <name>', 'event bus to publish to (default: quorate-STAGE)')
    .option('--documents <name>', 'name prefix of the SSM documents (default: quorate-STAGE)')
    .option(
      '--recordings <folder>',
      'where to write incident recordings (default: .quorate-recordings, or PATH.recordings with --store file:PATH)',
    )
    .action(async (own: { eventBus?: string; documents?: string; recordings?: string }) => {
      const { watch } = await import('./operate/watch.ts');
      const options = await optionsOf();
      const names = { eventBus: `quorate-${options.stage}`, documents: `quorate-${options.stage}` };
      setExit(await watch({ ...options, ...names, ...own }, terminal));
    });
};

const addCheck = (program: Command, { terminal, setExit }: Run): void => {
  // Sub-commands inherit exitOverride and output when they are made by `command`.
  program
    .command('check')
    .description('list the errors in a fleets file, without calling AWS')
    .argument('[file]', 'fleets file (default: --fleets)')
    .option(
      '--cost',
      'estimate the monthly cost in eu-central-1, or with --region in us-east-1; run `quorate package` first',
    )
    .option('--template <file>', 'with --cost: the template that `quorate package` wrote', packagedTemplate())
    .option('--nodes <count>', 'with --cost: members per fleet', '3')
    .action((file: string | undefined, own: Omit<CostOptions, 'region'> & { cost?: boolean }) => {
      const { fleets = findFleetsFile(), region = 'eu-central-1' } = program.opts<GivenOptions>();
      setExit(own.cost === true ? cost(file ?? fleets, { ...own, region }, terminal) : check(file ?? fleets, terminal));
    });
};

/** Adds the read-only commands. */
const addInspectCommands = (program: Command, runContext: Run): void => {
  const { terminal, setExit, optionsOf } = runContext;
  program
    .command('status')
    .description('show what is wrong, what Quorate is doing, and what you should do')
    .option('--verbose', 'also show the details of what is fine')
    .addOption(
      new Option(
        '--wait [duration]',
        'wait until it is safe to take a member away, at most 15m by default; exit with 0 only if it is',
      ).preset(DEFAULT_WAIT.text),
    )
    .action(async (own: { verbose?: boolean; wait?: string }) =>
      setExit(await status({ ...(await optionsOf({ isStoreOnly: true, isReadOnly: true })), ...own }, terminal)),
    );
  program
    .command('history')
    .description('list past incidents, their impact and who acted')
    .option('--since <when>', 'how far back to look: 12h, 7d, or a time such as 2026-11-23T20:00Z', '24h')
    .action(async (own: { since: string }) =>
      setExit(await history({ ...(await optionsOf({ isStoreOnly: true, isReadOnly: true })), ...own }, terminal)),
    );
  addProbeCommands(program, runContext);
};

/** Adds the commands that run a probe round. */
const addProbeCommands = (program: Command, { terminal, setExit, optionsOf }: Run): void => {
  const optionsWith = async (own: { local?: boolean }): Promise<BackendOptions> => ({
    ...(await optionsOf({ isReadOnly: true })),
    ...own,
  });
  program
    .command('probe')
    .description('probe the members once, and show what each prober saw')
    .argument('[instance]', 'instance id (default: all members)')
    .option(...LOCAL)
    .action(async (node: string | undefined, own: { local?: boolean }) =>
      setExit(await probe(await optionsWith(own), terminal, node)),
    );
  program
    .command('plan')
    .description('show what Quorate would do next, and what blocks it')
    .option(...LOCAL)
    .action(async (own: { local?: boolean }) => setExit(await plan(await optionsWith(own), terminal)));
  program
    .command('explain')
    .description('show why a member has its condition, and what happens to it next')
    .argument('[instance]', 'instance id (default: all members)')
    .option(...LOCAL)
    .option('--verbose', 'also show the evidence for healthy members')
    .action(async (node: string | undefined, own: { local?: boolean }) =>
      setExit(await explain(await optionsWith(own), terminal, node)),
    );
};

const wrongUsage = ({ code, message }: CommanderError): ApiRefusal =>
  refusal(
    'wrong',
    code === 'commander.help' ? 'no command was given: quorate --help lists them' : message.replace(/^error: /, ''),
  );

/** @throws any error that the user cannot fix */
const reportError = (error: unknown, terminal: Terminal): Exit => {
  if (error instanceof CommanderError) {
    if (error.exitCode === 0) return EXIT.fine;
    // Without `--json`, Commander has already printed the error.
    return terminal.isJson === true ? printRefusal(wrongUsage(error), terminal) : EXIT.usage;
  }
  // An invalid fleets file exits as a usage error, not as `unhealthy`, because nothing is known about the fleet's
  // health yet.
  if (error instanceof ConfigInvalid) {
    printConfigProblems(error, terminal);
    return EXIT.usage;
  }
  if (error instanceof WrongUsage) {
    return printRefusal(refusal('wrong', error.message), terminal, '');
  }
  if (error instanceof Interrupted) return printRefusal(refusal('refused', error.message), terminal, '');
  if (error instanceof QuorateError) {
    const reply = refusalOfError(error);
    return printRefusal(reply, terminal, reply.why === 'refused' ? '' : undefined);
  }
  throw error;
};
