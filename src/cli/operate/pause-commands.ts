/** Commands that pause and resume Quorate, or protect one instance from it. */
import type { Command, OutputConfiguration } from 'commander';
import { NO_REASON } from '../../api/pause-list.ts';
import type { GlobalOptions } from '../shared/options.ts';
import type { Run } from './action-commands.ts';
import type { KeepOptions } from './keep.ts';
import { type PauseOptions, pause } from './pause.ts';
import { type ResumeOptions, resume } from './resume.ts';

const ALL = ['--all', 'all fleets of the deployment; works without a fleets file'] as const;

/**
 * Makes Commander start its usage errors with `prefix`, such as `NOT PAUSED`. The command's other failures have the
 * same prefix, and a misspelt option also means that nothing was done.
 */
const withErrorPrefix = (prefix: string): OutputConfiguration => ({
  outputError: (text, write) => write(`${prefix}: ${text.replace(/^error: /, '')}`),
});

export const addPauseCommands = (program: Command, run: Run): void => {
  const { terminal, setExit, optionsOf } = run;
  program
    .command('pause')
    .description('stop Quorate from acting; monitoring and alerts continue')
    .option('--reason <text>', 'why you do this; your team sees it', NO_REASON)
    .option('--for <duration>', 'end the pause after this time, such as 2h (default: never)')
    .option(...ALL)
    .configureOutput(withErrorPrefix('NOT PAUSED'))
    .action(async (own: Omit<PauseOptions, keyof GlobalOptions>) => setExit(await pause(optionsOf, own, terminal)));
  program
    .command('resume')
    .description("let Quorate act again; asks before it lifts someone else's pause, except between CI jobs")
    .option('--reason <text>', 'lift only the pause with this reason')
    .option('--yes', 'lift all pauses without confirmation')
    .option(...ALL)
    .action(async (own: Omit<ResumeOptions, keyof GlobalOptions>) =>
      setExit(await resume({ ...(await optionsOf({ isStoreOnly: true })), ...own }, terminal)),
    );
};

export const addKeep = (program: Command, { terminal, setExit, optionsOf }: Run): void => {
  program
    .command('keep')
    .description('protect one instance from eviction, such as for a heap dump')
    .argument('<instance>', 'instance id')
    .option('--for <duration>', 'end the protection after this time', '2h')
    .option('--reason <text>', 'why you do this; your team sees it (required, except with --end)')
    .option('--end', 'end the protection now')
    .configureOutput(withErrorPrefix('NOT KEPT'))
    .action(async (instanceId: string, own: Omit<KeepOptions, keyof GlobalOptions>) => {
      // Imported lazily: loading the EC2 client takes half a second, which would slow down other commands.
      const { keep } = await import('./keep.ts');
      setExit(await keep(instanceId, { ...(await optionsOf()), ...own }, terminal));
    });
};
