/** The name of each safety rule, and what its block means. Code outside this folder asks here, and compares no numbers. */
import type { SafetyBlock } from '../model/actions.ts';

interface Rule {
  readonly name: string;
  /** Evidence is missing, and the next tick may have it. */
  readonly isDoubt?: true;
  /** The member may be restarting. That is routine. */
  readonly isGrace?: true;
  /** The action is in progress, and waits to repeat a step. */
  readonly isRetry?: true;
  /** The action would endanger data, so the decision is left to an operator. */
  readonly protectsData?: 'lastCopy' | 'futile';
  /** Only an operator can end the block, whether or not users are affected. */
  readonly needsOperator?: true;
  /** Operators have decided against the action (`choice`), or have not opted in to it (`tag`). */
  readonly isForbidden?: 'choice' | 'tag';
  /** The cluster has too few members for the action, or its backups are not ready. */
  readonly lacks?: 'members' | 'backups';
  /** The block follows from earlier actions, whatever the state of the member. */
  readonly isLimit?: true;
  /** Quorate cannot use its state table, so it can take no action at all. */
  readonly isStoreDown?: true;
}

const RULES: Readonly<Record<SafetyBlock['rail'], Rule>> = {
  I1: { name: 'one action at a time' },
  I2: { name: 'insufficient evidence', isDoubt: true },
  I3: { name: 'quorum protection', lacks: 'members' },
  I4: { name: 'backup sync', lacks: 'backups' },
  I5: { name: 'operator control', isForbidden: 'choice' },
  I6: { name: 'state store', isStoreDown: true },
  I9: { name: 'rate limit', isLimit: true },
  I10: { name: 'failover verification', needsOperator: true },
  I11: { name: 'opt-in tag', isForbidden: 'tag' },
  I12: { name: 'target identity' },
  I13: { name: 'last copy', protectsData: 'lastCopy', needsOperator: true, lacks: 'backups' },
  I14: { name: 'remedy check', protectsData: 'futile', needsOperator: true },
  I15: { name: 'restart grace', isGrace: true },
  I16: { name: 'back-off', isRetry: true },
};

const BY_ID: ReadonlyMap<string, Rule> = new Map(Object.entries(RULES));

/** A rule that a later version stored has its number as its name, and no further meaning. */
export const ruleOf = ({ rail }: { readonly rail: string }): Rule => BY_ID.get(rail) ?? { name: rail };

/** A block that expires within this time is not reported. One that needs no operator is reported after this time. */
export const SOON_MS = 60_000;

type TimedBlock = { readonly rail: string; readonly untilMs: number | null; readonly code?: string };

/** Whether the block is routine, or expires soon. The wait for a silent last copy is neither: users are logged out when it ends. */
export const isBrief = (block: TimedBlock, nowMs: number): boolean =>
  ruleOf(block).isGrace === true ||
  (block.untilMs !== null && block.untilMs - nowMs <= SOON_MS && block.code !== 'awaited');

/** Whether the block ends without an operator. The command that overrides such a block is never suggested. */
export const willPass = (block: TimedBlock, nowMs: number): boolean =>
  block.code === 'syncing' || isBrief(block, nowMs);

/** For example `rate limit (I9)`. */
export const ruleName = (rail: string): string => (BY_ID.has(rail) ? `${ruleOf({ rail }).name} (${rail})` : rail);

type DescribedBlock = {
  readonly rail: string;
  readonly reason: string;
  readonly code?: string;
};

/** The rule and its reason, without the command that overrides it. */
export const describeBlock = ({ rail, reason, code }: DescribedBlock): string =>
  code === 'inapplicable' ? reason : `${ruleName(rail)}: ${reason}`;
