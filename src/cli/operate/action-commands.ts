/** Commands that request an action from the controller. */
import type { Command } from 'commander';
import { eviction, failover, restart } from '../inspect/queries.ts';
import { type GlobalOptions, WrongUsage } from '../shared/options.ts';
import type { Access } from '../shared/target.ts';
import type { Exit, Session } from '../shared/terminal.ts';
import { type Asked, type OrderOptions, order } from './send-command.ts';

export const LOCAL = ['--local', 'run on this machine instead of in Lambda; it must reach the nodes'] as const;

export interface Run {
  readonly terminal: Session;
  readonly setExit: (exit: Exit) => void;
  /** Resolves the global options after parsing. Credentials of another account are rejected here, for every command. */
  readonly optionsOf: (access?: Access) => Promise<GlobalOptions>;
  /** Resolves the global options for a command that does not call AWS. */
  readonly offlineOptionsOf: () => GlobalOptions;
}

/** Adds a command with the options that all action commands share. */
const orderCommand = (program: Command, name: string, description: string): Command =>
  program
    .command(name)
    .description(description)
    .option('--request-id <id>', 'idempotency key: repeating it does not repeat the action')
    .option('--yes', 'skip the confirmation')
    .option('--no-wait', 'return once accepted, without waiting for completion')
    .option(...LOCAL);

const REASON = ['--reason <text>', 'reason, shown to your team'] as const;
const REASON_UNLESS_DRY = [REASON[0], 'reason, shown to your team; required unless --dry-run'] as const;

type Own = Omit<OrderOptions, keyof GlobalOptions | 'reason'> & { readonly reason?: string };

interface Dry extends Own {
  readonly dryRun?: boolean;
  readonly planned?: boolean;
}

export const addOrders = (program: Command, { terminal, setExit, optionsOf }: Run): void => {
  /** @throws WrongUsage */
  const place = async (asked: Asked, { reason, ...own }: Own): Promise<void> => {
    if (reason === undefined) throw new WrongUsage('--reason is required unless --dry-run is given');
    setExit(await order(asked, { ...(await optionsOf()), ...own, reason }, terminal));
  };
  orderCommand(program, 'evict', 'kill a member, even a healthy one, and replace its instance')
    .argument('<node>', 'instance id')
    .option('--dry-run', 'show whether a safety rule would block it; change nothing')
    .option(...REASON_UNLESS_DRY)
    .action(async (instanceId: string, { dryRun, ...own }: Dry) => {
      if (dryRun !== true) return await place({ kind: 'evict', instanceId }, own);
      setExit(await eviction({ ...(await optionsOf()), ...own }, terminal, instanceId));
    });
  orderCommand(program, 'replace', 'replace an instance gracefully, launching a spare first')
    .argument('<node>', 'instance id')
    .requiredOption(...REASON)
    .action(async (instanceId: string, own: Own) => await place({ kind: 'replace', instanceId }, own));
  orderCommand(program, 'restart', 'restart a member on its host, gracefully if it is healthy')
    .argument('<node>', 'instance id')
    .option('--dry-run', 'show whether a safety rule would block it; change nothing')
    .option(...REASON_UNLESS_DRY)
    .action(async (instanceId: string, { dryRun, ...own }: Dry) => {
      if (dryRun !== true) return await place({ kind: 'restart', instanceId }, own);
      setExit(await restart({ ...(await optionsOf()), ...own }, terminal, instanceId));
    });
  orderCommand(program, 'failover', FAILOVER)
    .option('--dry-run', 'show the steps and the expected session loss; change nothing')
    .option('--planned', 'switchover of a healthy cluster: no member is isolated')
    .option('--allow-empty-maps', 'go on although only other maps than sessions.maps hold entries')
    .option(...REASON_UNLESS_DRY)
    .action(async ({ dryRun, planned, ...own }: Dry) => {
      const kind = planned === true ? 'move' : 'failover';
      if (dryRun !== true) return await place({ kind, instanceId: null }, own);
      setExit(await failover({ ...(await optionsOf()), ...own }, terminal, kind));
    });
  orderCommand(program, 'abort', 'roll back the failover in progress')
    .requiredOption(...REASON)
    .action(async (own: Own) => await place({ kind: 'abort', instanceId: null }, own));
  orderCommand(program, 'retire', 'terminate the group that was kept running after a failover')
    .requiredOption(...REASON)
    .action(async (own: Own) => await place({ kind: 'retire', instanceId: null }, own));
};

const FAILOVER = 'fail over to the standby group, or rebuild in place';
