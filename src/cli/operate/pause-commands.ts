/** Commands that stop Quorate, or keep it from one instance, and let it go on. */
import type { Command, OutputConfiguration } from 'commander';
import { NO_REASON } from '../../requests/pause-list.ts';
import type { GlobalOptions } from '../shared/options.ts';
import type { KeepOptions } from './keep.ts';
import type { Run } from './order-commands.ts';
import { type PauseOptions, pause } from './pause.ts';
import { type ResumeOptions, resume } from './resume.ts';

const ALL = ['--all', 'every fleet; needs no fleets file'] as const;

/** An option that is misspelt keeps it from being done, too. */
const beginningWith = (words: string): OutputConfiguration => ({
  outputError: (text, write) => write(`${words}: ${text.replace(/^error: /, '')}`),
});

export const addPauses = (program: Command, run: Run): void => {
  const { terminal, setExit, optionsOf } = run;
  program
    .command('pause')
    .description('stop every act, also between two rungs; watching goes on')
    .option('--reason <text>', 'for the others', NO_REASON)
    .option('--for <duration>', 'ends by itself, for example 2h')
    .option(...ALL)
    .configureOutput(beginningWith('NOT PAUSED'))
    .action(async (own: Omit<PauseOptions, keyof GlobalOptions>) =>
      setExit(await pause(optionsOf, own, terminal)),
    );
  program
    .command('resume')
    .description("lift your pause; it asks before it lifts other people's")
    .option('--reason <text>', 'of the pause that is meant, where there are several')
    .option('--yes', 'do not ask: lift them all')
    .option(...ALL)
    .action(async (own: Omit<ResumeOptions, keyof GlobalOptions>) =>
      setExit(await resume({ ...optionsOf(), ...own }, terminal)),
    );
};

export const addKeep = (program: Command, { terminal, setExit, optionsOf }: Run): void => {
  program
    .command('keep')
    .description('leave one instance alone for a time, whatever it does')
    .argument('<node>', 'instance id')
    .option('--for <duration>', 'ends by itself', '2h')
    .option('--reason <text>', 'for the others')
    .option('--end', 'no longer')
    .configureOutput(beginningWith('NOT KEPT'))
    .action(async (node: string, own: Omit<KeepOptions, keyof GlobalOptions>) => {
      // Loading the client of EC2 takes half a second, which other commands need not wait for.
      const { keep } = await import('./keep.ts');
      setExit(await keep(node, { ...optionsOf(), ...own }, terminal));
    });
};
