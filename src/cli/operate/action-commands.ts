/** Commands that request an action from the controller. */
import type { Command } from 'commander';
import { eviction, failover, restart } from '../inspect/queries.ts';
import { type GlobalOptions, WrongUsage } from '../shared/options.ts';
import { printRefusal } from '../shared/refusal.ts';
import { expandMemberId } from '../shared/short-id.ts';
import type { Access } from '../shared/target.ts';
import type { Exit, Session } from '../shared/terminal.ts';
import { previewRestartAll, restartAll } from './restart-all.ts';
import { type ActionOptions, type ActionRequest, sendCommand } from './send-command.ts';

export const LOCAL = [
  '--local',
  'run on this machine instead of in Lambda; it must be able to reach the members',
] as const;

export interface Run {
  readonly terminal: Session;
  readonly setExit: (exit: Exit) => void;
  /** Resolves the global options after parsing. Credentials of another account are rejected here, for every command. */
  readonly optionsOf: (access?: Access) => Promise<GlobalOptions>;
  /** Resolves the global options for a command that does not call AWS. */
  readonly offlineOptionsOf: () => GlobalOptions;
}

/** Adds a command with the options that all action commands share. */
const actionCommand = (program: Command, name: string, description: string): Command =>
  program
    .command(name)
    .description(description)
    .option('--request-id <id>', 'idempotency key: a retry with it within an hour does not repeat the action')
    .option('--yes', 'skip the confirmation')
    .option('--no-wait', 'return as soon as the command is accepted')
    .option(LOCAL[0], 'run on this machine if no controller is running; it must be able to reach the members');

const REASON = ['--reason <text>', 'why you do this; your team sees it (required)'] as const;
const REASON_UNLESS_DRY = [REASON[0], 'why you do this; your team sees it (required, except with --dry-run)'] as const;

type ActionFlags = Omit<ActionOptions, keyof GlobalOptions | 'reason'> & { readonly reason?: string };

interface DryRunFlags extends ActionFlags {
  readonly dryRun?: boolean;
  readonly planned?: boolean;
  readonly all?: boolean;
}

export const addActionCommands = (program: Command, { terminal, setExit, optionsOf }: Run): void => {
  /** @throws WrongUsage */
  const withReason = async ({ reason, ...own }: ActionFlags): Promise<ActionOptions> => {
    if (reason === undefined) throw new WrongUsage('--reason is required unless --dry-run is given');
    return { ...(await optionsOf()), ...own, reason };
  };
  const submit = async (request: ActionRequest, own: ActionFlags): Promise<void> => {
    const options = await withReason(own);
    if (request.instanceId === null) return setExit(await sendCommand(request, options, terminal));
    const instanceId = await expandMemberId(request.instanceId, options, terminal);
    if (typeof instanceId !== 'string') return setExit(printRefusal(instanceId, terminal, 'nothing was begun: '));
    setExit(await sendCommand({ ...request, instanceId }, options, terminal));
  };
  actionCommand(program, 'evict', 'kill a member, even a healthy one, and replace its instance')
    .argument('<instance>', 'instance id')
    .option('--dry-run', 'show whether a safety rule would block it; change nothing')
    .option(...REASON_UNLESS_DRY)
    .action(async (instanceId: string, { dryRun, ...own }: DryRunFlags) => {
      if (dryRun !== true) return await submit({ kind: 'evict', instanceId }, own);
      setExit(await eviction({ ...(await optionsOf({ isReadOnly: true })), ...own }, terminal, instanceId));
    });
  actionCommand(
    program,
    'replace',
    'launch a new instance, then stop the old one gracefully; kill an unhealthy member at once',
  )
    .argument('<instance>', 'instance id')
    .requiredOption(...REASON)
    .action(async (instanceId: string, own: ActionFlags) => await submit({ kind: 'replace', instanceId }, own));
  actionCommand(program, 'restart', 'restart a member on its host, gracefully if it is healthy')
    .argument('[instance]', 'instance id')
    .option(
      '--all',
      'restart every member in turn, each once that is safe; stop at the first that does not serve again',
    )
    .option('--dry-run', 'show whether a safety rule would block it; change nothing')
    .option(...REASON_UNLESS_DRY)
    .action(async (instanceId: string | undefined, { dryRun, all = false, ...own }: DryRunFlags) => {
      if (all === (instanceId !== undefined)) throw new WrongUsage('restart needs either an instance id or --all');
      if (dryRun === true) {
        const options = { ...(await optionsOf({ isReadOnly: true })), ...own };
        setExit(
          await (instanceId === undefined
            ? previewRestartAll(options, terminal)
            : restart(options, terminal, instanceId)),
        );
      } else if (instanceId === undefined) setExit(await restartAll(await withReason(own), terminal));
      else await submit({ kind: 'restart', instanceId }, own);
    });
  actionCommand(program, 'release', "merge a quarantined member's entries back, which also undoes logouts")
    .argument('<instance>', 'instance id')
    .option('--dry-run', 'show its price, and whether it would be refused; change nothing')
    .option(...REASON_UNLESS_DRY)
    .action(async (instanceId: string, { dryRun, ...own }: DryRunFlags) => {
      const { previewRelease, release } = await import('./release.ts');
      setExit(
        dryRun === true
          ? await previewRelease(instanceId, { ...(await optionsOf({ isReadOnly: true })), ...own }, terminal)
          : await release(instanceId, await withReason(own), terminal),
      );
    });
  actionCommand(program, 'failover', FAILOVER)
    .option('--dry-run', 'show the steps and the expected session loss; change nothing')
    .option('--planned', 'switch a healthy cluster over to the standby group; needs sessions.maps')
    .option('--allow-empty-maps', 'continue even if the maps in sessions.maps are empty while other maps are not')
    .option(...REASON_UNLESS_DRY)
    .action(async ({ dryRun, planned, ...own }: DryRunFlags) => {
      const kind = planned === true ? 'move' : 'failover';
      if (dryRun !== true) return await submit({ kind, instanceId: null }, own);
      setExit(await failover({ ...(await optionsOf({ isReadOnly: true })), ...own }, terminal, kind));
    });
  actionCommand(program, 'abort', 'roll back the failover in progress, unless the old group is being retired')
    .requiredOption(...REASON)
    .action(async (own: ActionFlags) => await submit({ kind: 'abort', instanceId: null }, own));
  actionCommand(program, 'retire', 'terminate the old group that a failover left running')
    .requiredOption(...REASON)
    .action(async (own: ActionFlags) => await submit({ kind: 'retire', instanceId: null }, own));
};

const FAILOVER = 'move traffic to the standby group, or rebuild the cluster in place';
