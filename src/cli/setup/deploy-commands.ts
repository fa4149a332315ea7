/** Commands that package, deploy and remove Quorate. */
import { type Command, InvalidArgumentError } from 'commander';
import { ConfigInvalid, QuorateError } from '../../controller/errors.ts';
import type { Run } from '../operate/action-commands.ts';
import type { GlobalOptions } from '../shared/options.ts';
import { printRefusal, refusalOfError } from '../shared/refusal.ts';
import type { RemoveOptions } from './deploying.ts';

/** The default output folder for the deployment package. Git ignores it. */
const FOLDER = '.quorate';

/** The parameters of serverless.yml, each with an example. */
const PARAMS: Readonly<Record<string, readonly [shape: RegExp, example: string]>> = {
  subnetA: [/^subnet-[0-9a-f]+$/, 'subnet-0123456789abcdef0'],
  subnetB: [/^subnet-[0-9a-f]+$/, 'subnet-0123456789abcdef1'],
  securityGroup: [/^sg-[0-9a-f]+$/, 'sg-0123456789abcdef0'],
  watchers: [/^arn:/, 'arn:aws:iam::123456789012:role/ops'],
  dashboard: [/^(yes|no)$/, 'yes'],
  watcherMemory: [/^[1-9]\d{2,4}$/, '320'],
};

/** Parameters are validated here, because Serverless silently ignores unknown ones, including typos. */
const readParam = (pair: string, before: readonly string[] = []): readonly string[] => {
  const [name = '', ...value] = pair.split('=');
  const [shape, example] = PARAMS[name] ?? [];
  if (shape === undefined) throw new InvalidArgumentError(`There are ${Object.keys(PARAMS).join(', ')}.`);
  if (!shape.test(value.join('='))) throw new InvalidArgumentError(`Write it as ${name}=${example}.`);
  return [...before, pair];
};

const withPackageOptions = (command: Command): Command =>
  command
    .option('--out <folder>', 'where to write the deployment package', FOLDER)
    .option(
      '--param <name=value>',
      'override a stack parameter, such as subnetA=subnet-0a1b2c3d; can be repeated',
      readParam,
    )
    .option('--verbose', 'show the output of the Serverless Framework');

export const addDeployCommands = (program: Command, run: Run): void => {
  const { terminal, setExit, optionsOf, offlineOptionsOf } = run;
  type DeployOperation = 'packageFleets' | 'deploy' | 'remove';
  /**
   * Creates the handler of `package`, `deploy` or `remove`. It starts each error message with `errorPrefix`, such as
   * "nothing was deployed". Errors in a configuration file are rethrown instead, because they are printed with their
   * file and line.
   */
  const actionFor =
    (operation: DeployOperation, errorPrefix: string) =>
    async (own: Omit<RemoveOptions, keyof GlobalOptions | 'param'>): Promise<void> => {
      // Imported lazily: loading this module takes longer than most commands run.
      const commands = await import('./deploying.ts');
      try {
        const options = operation === 'packageFleets' ? offlineOptionsOf() : await optionsOf();
        setExit(await commands[operation]({ ...options, param: [], ...own }, terminal));
      } catch (error) {
        if (!(error instanceof QuorateError) || error instanceof ConfigInvalid) throw error;
        const reply = refusalOfError(error);
        setExit(printRefusal({ ...reply, message: `${errorPrefix}: ${reply.message}` }, terminal, ''));
      }
    };
  withPackageOptions(program.command('package'))
    .description('build the template and the functions, without calling AWS')
    .action(actionFor('packageFleets', 'nothing was packaged'));
  withPackageOptions(program.command('deploy'))
    .description('deploy Quorate, or apply changes of the fleets file')
    .option('--dry-run', 'show which modes, permissions and resources would change; change nothing')
    .option('--remove <fleet...>', 'confirm that the stack loses these fleets, which the fleets file no longer has')
    .action(actionFor('deploy', 'nothing was deployed'));
  withPackageOptions(program.command('remove'))
    .description('delete the stack, but keep its state and recordings')
    .option('--state', 'also delete the state table and the recordings')
    .option('--yes', 'skip the confirmation')
    .action(actionFor('remove', 'not removed'));
};
