/** The commands that work on recordings: `report`, `replay` and `demo`. */
import { existsSync } from 'node:fs';
import { Argument, type Command, Option } from 'commander';
import { PROFILE_NAMES, type ProfileName } from '../../config/profiles.ts';
import type { Run } from '../operate/action-commands.ts';
import { type GlobalOptions, WrongUsage } from '../shared/options.ts';
import type { ReportOptions } from './report.ts';
import { isFileArgument } from './subject.ts';

/**
 * Lab scenarios that have a recording in assets/demo. The first is the default, and also has one without Quorate.
 * `npm run demo:record` regenerates the recordings.
 */
export const DEMOS = ['stuck-member', 'metaspace-zombie', 'quorum-loss'] as const;

const INCIDENT_ARGUMENT_HELP = 'a time during the incident (2026-11-23T20:00:05Z), latest, or a recording file';

const isProfileName = (name: string | undefined): name is ProfileName => PROFILE_NAMES.some((each) => each === name);

const withSourceOptions = (command: Command): Command =>
  command
    .option('--from <time>', 'start of the period; report then needs no incident')
    .option('--to <time>', 'end of the period')
    .option(
      '--recordings <where>',
      "where the recordings are: a folder or s3://BUCKET (default: the deployment's bucket)",
    );

/**
 * Resolves the global options, and checks the AWS credentials only if the command will call AWS. It will not when it
 * reads a recording file, or when both the state store and the recordings are on this machine.
 */
const optionsFor = async (
  { optionsOf, offlineOptionsOf }: Run,
  subject: string | undefined,
  { recordings = '' }: Pick<ReportOptions, 'recordings'>,
): Promise<GlobalOptions> =>
  isFileArgument(subject)
    ? offlineOptionsOf()
    : await optionsOf({ isStoreOnly: !recordings.startsWith('s3://'), isReadOnly: true });

export const addIncidentCommands = (program: Command, run: Run): void => {
  const { terminal, setExit } = run;
  type ReportFlags = Omit<ReportOptions, keyof GlobalOptions>;
  withSourceOptions(program.command('report'))
    .description('write an incident report with the cause, impact and timeline')
    .argument('[incident]', `${INCIDENT_ARGUMENT_HELP} (default: latest)`)
    .addOption(
      new Option('--format <format>', 'a page to read, a post-mortem draft, or a recording to replay')
        .choices(['html', 'markdown', 'recording'])
        .default('html'),
    )
    .option('--out <file>', 'where to write (default: a file named after the incident; stdout for markdown)')
    .action(async (subject: string | undefined, own: ReportFlags) => {
      const { report } = await import('./report.ts');
      setExit(await report({ ...(await optionsFor(run, subject, own)), ...own, subject }, terminal));
    });
  withSourceOptions(program.command('replay'))
    .description('show whether this version would decide a past incident differently')
    .argument('<incident>', INCIDENT_ARGUMENT_HELP)
    .addHelpText(
      'after',
      '\nTo try other tolerances, give --profile careful, balanced, eager or fast.\nAny other name is an AWS profile.\nExit code 1 means that a decision differs.',
    )
    .action(async (subject: string, own: ReportFlags) => {
      const { profile } = program.opts<{ profile?: string }>();
      const tolerances = isProfileName(profile) ? profile : undefined;
      if (profile !== tolerances && existsSync(subject)) {
        throw new WrongUsage(`--profile is ${PROFILE_NAMES.join(', ')}, not ${profile}`);
      }
      // `--profile` normally names an AWS profile. Here it named a Quorate policy profile, so the global option is
      // cleared to keep it from the AWS SDK.
      if (tolerances !== undefined) program.setOptionValue('profile', undefined);
      const { replay } = await import('./replay.ts');
      setExit(await replay({ ...(await optionsFor(run, subject, own)), ...own, subject, tolerances }, terminal));
    });
  program
    .command('demo')
    .description('show Quorate at work in a recorded incident; needs no AWS account')
    .addArgument(new Argument('[scenario]', 'the incident to show').choices(DEMOS).default(DEMOS[0]))
    .option('--out <file>', 'where to write the report', 'quorate-demo.html')
    .action(async (scenario: string, { out }: { out: string }) => {
      const { demo } = await import('./demo.ts');
      const others = DEMOS.filter((name) => name !== scenario);
      setExit(await demo({ scenario, others, out }, terminal));
    });
};
