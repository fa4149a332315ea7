/** The command line of `quorate audit`, which audits either a fleet of the fleets file, or any group without one. */
import { existsSync } from 'node:fs';
import { type Command, Option } from 'commander';
import type { Run } from '../operate/action-commands.ts';
import { DEFAULT_FLEETS, type GivenOptions, WrongUsage } from '../shared/options.ts';
import { findFleetsFile } from '../shared/target.ts';
import type { FirstLookFlags } from './options.ts';

export const addAudit = (program: Command, { terminal, setExit, optionsOf }: Run): void => {
  program
    .command('audit')
    .description('show what each fault would cost your users, and which settings to change')
    .option(
      '--group [name]',
      `audit an Auto Scaling group, without ${DEFAULT_FLEETS} or a deployment; no name lists them`,
    )
    .option('--hosts', 'with --group: also run a read-only script on the instances, as root through SSM')
    .option('--no-hosts', 'with --group: only read AWS, and do not ask')
    .addOption(new Option('--print-script', 'print that script instead of running it').conflicts(['hosts', 'html']))
    .option('--html <file>', 'with --group: also write the result as one page')
    .option('--verbose', 'show every change in full, with its source')
    .optionsGroup('Advanced (if the script does not find them):')
    .option('--member-port <port>', "with --group: Hazelcast's port")
    .option('--cluster <name>', "with --group: Hazelcast's cluster name")
    .action(async (own: FirstLookFlags) => {
      const given = program.opts<GivenOptions>();
      const namesFleet = given.fleet !== undefined || given.fleets !== undefined;
      const hasOwnFlags = Object.keys(own).some((flag) => flag !== 'verbose');
      if (hasOwnFlags && namesFleet) {
        throw new WrongUsage('--group and its options use no fleets file: leave out --fleet and --fleets');
      }
      if (hasOwnFlags || !(namesFleet || existsSync(findFleetsFile()))) {
        const { firstLook } = await import('./first-look.ts');
        setExit(await firstLook({ ...given, ...own }, terminal));
        return;
      }
      const { audit } = await import('../inspect/audit.ts');
      setExit(await audit(await optionsOf({ isReadOnly: true }), { terminal, isVerbose: own.verbose === true }));
    });
};
