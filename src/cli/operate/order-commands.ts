/** Commands that ask the loop to act. */
import type { Command } from 'commander';
import { eviction, failover } from '../inspect/look.ts';
import { type GlobalOptions, WrongUsage } from '../shared/options.ts';
import type { Exit, Session } from '../shared/terminal.ts';
import { type Asked, type OrderOptions, order } from './order.ts';

export const LOCAL = [
  '--local',
  'ask from this machine, which reaches the nodes, without Lambda',
] as const;

export interface Run {
  readonly terminal: Session;
  readonly setExit: (exit: Exit) => void;
  /** The global options, once the command line is parsed. */
  readonly optionsOf: () => GlobalOptions;
}

/** What all orders have in common. */
const orderCommand = (program: Command, name: string, description: string): Command =>
  program
    .command(name)
    .description(description)
    .option('--request-id <id>', 'the same one again is the same order, not another one')
    .option('--yes', 'do not ask again')
    .option('--no-wait', 'do not follow it until it is over')
    .option(...LOCAL);

const REASON = ['--reason <text>', 'for the others'] as const;
const REASON_UNLESS_DRY = [REASON[0], 'for the others; needed unless it is a dry run'] as const;

type Own = Omit<OrderOptions, keyof GlobalOptions | 'reason'> & { readonly reason?: string };

interface Dry extends Own {
  readonly dryRun?: boolean;
  readonly planned?: boolean;
}

export const addOrders = (program: Command, { terminal, setExit, optionsOf }: Run): void => {
  /** @throws WrongUsage */
  const place = async (asked: Asked, { reason, ...own }: Own): Promise<void> => {
    if (reason === undefined) throw new WrongUsage('--reason is needed unless it is a --dry-run');
    setExit(await order(asked, { ...optionsOf(), ...own, reason }, terminal));
  };
  orderCommand(program, 'evict', 'kill a member and replace its instance, if no rail holds it')
    .argument('<node>', 'instance id')
    .option('--dry-run', 'say whether a rail would hold it; do nothing')
    .option(...REASON_UNLESS_DRY)
    .action(async (instanceId: string, { dryRun, ...own }: Dry) => {
      if (dryRun !== true) return await place({ kind: 'evict', instanceId }, own);
      setExit(await eviction({ ...optionsOf(), ...own }, terminal, instanceId));
    });
  orderCommand(program, 'replace', 'replace an instance in good order, with a spare first')
    .argument('<node>', 'instance id')
    .requiredOption(...REASON)
    .action(
      async (instanceId: string, own: Own) => await place({ kind: 'replace', instanceId }, own),
    );
  orderCommand(program, 'failover', FAILOVER)
    .option('--dry-run', 'say which, step by step, and what would be lost; do nothing')
    .option('--planned', 'of a cluster that works: users are moved, and no member is isolated')
    .option(...REASON_UNLESS_DRY)
    .action(async ({ dryRun, planned, ...own }: Dry) => {
      const kind = planned === true ? 'move' : 'failover';
      if (dryRun !== true) return await place({ kind, instanceId: null }, own);
      setExit(await failover({ ...optionsOf(), ...own }, terminal, kind));
    });
  orderCommand(program, 'abort', 'undo the failover that is under way')
    .requiredOption(...REASON)
    .action(async (own: Own) => await place({ kind: 'abort', instanceId: null }, own));
  orderCommand(program, 'retire', 'terminate the group that was kept running after a failover')
    .requiredOption(...REASON)
    .action(async (own: Own) => await place({ kind: 'retire', instanceId: null }, own));
};

const FAILOVER = 'move to the standby or rebuild in place, if no rail holds it';
