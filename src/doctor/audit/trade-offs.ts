/**
 * What a change worsens, costs and requires. All three follow from the settings before and after it, so a new rule
 * cannot leave them out. A rule adds only what the forecast does not model.
 */
import { isDeepStrictEqual } from 'node:util';
import type { Bounds } from './bounds.ts';
import { type Cost, costsOf, describeCost, WITHOUT_QUORATE_SUFFIX } from './costs.ts';
import { handsDataOver, type RecoverySettings } from './recovery-settings.ts';
import { FAULT_NAMES, FAULTS, withoutQuorate, worstCase } from './worst-cases.ts';
import { effectiveBackups } from './zones.ts';

/** Each part is `none` if there is nothing to pay. */
export interface Price {
  readonly memory: string;
  readonly money: string;
  readonly risk: string;
}

export interface TradeOffs {
  /** What this change alone makes worse than it is today. */
  readonly worsens?: readonly Cost[];
  readonly price?: Price;
  /** What it takes to apply the change, and what must stay in place with it. */
  readonly requires?: readonly string[];
}

interface Change {
  readonly apply: (recovery: RecoverySettings) => RecoverySettings;
  readonly price?: Partial<Price> | undefined;
  readonly snippet?: { readonly needsNewCluster?: true } | null | undefined;
  readonly needs?: readonly string[];
}

const NONE = 'none';
export const FREE: Price = { memory: NONE, money: NONE, risk: NONE };

export const tradeOffsOf = (bounds: Bounds, { apply, price, snippet, needs = [] }: Change): TradeOffs => {
  const [before, after] = [bounds.good, apply(bounds.good)];
  const all = { ...FREE, ...priceOfBackups(before, after), ...price };
  const rollout = snippet?.needsNewCluster ? ['a new cluster'] : restartsOf(before, after);
  return {
    worsens: worseningsOf(bounds, apply),
    ...(!isDeepStrictEqual(all, FREE) && { price: all }),
    requires: [...rollout, ...needs],
  };
};

const priceOfBackups = (before: RecoverySettings, after: RecoverySettings): Partial<Price> => {
  const added = effectiveBackups(after) - effectiveBackups(before);
  return added <= 0
    ? {}
    : {
        memory: `${Math.round((100 * added) / (effectiveBackups(before) + 1))} % more for maps with a backup-count of ${before.backups}`,
        money: 'more traffic between Availability Zones',
        risk: 'each write waits for all its backups',
      };
};

/** The settings that a member reads only when it starts. */
const READ_AT_START: readonly (keyof RecoverySettings)[] = [
  'heartbeatS',
  'backups',
  'mergesMissingKeys',
  'keepsCapacity',
  'stopsGracefully',
  'protectedMembers',
  'limitsMetaspace',
  'exitsOnOutOfMemory',
  'heapDumpS',
  'isRestartable',
];

export const ROLLING_RESTART = 'a rolling restart';
export const TWO_ROLLING_RESTARTS = 'two rolling restarts';

const restartsOf = (before: RecoverySettings, after: RecoverySettings): readonly string[] => {
  if (READ_AT_START.every((name) => before[name] === after[name])) return [];
  if (before.backups === 0 && !handsDataOver(before)) {
    return ['a switchover to a new cluster: without backups or a graceful shutdown, each restart loses sessions'];
  }
  return [after.backups > before.backups ? TWO_ROLLING_RESTARTS : ROLLING_RESTART];
};

const worseningsOf = (bounds: Bounds, apply: Change['apply']): readonly Cost[] => {
  const now = worseningsIn(bounds, apply, (recovery) => recovery);
  const alone = worseningsIn(bounds, apply, withoutQuorate).filter(
    (cost) => !now.some((each) => isDeepStrictEqual(each, cost)),
  );
  return [...merged(now, ''), ...merged(alone, WITHOUT_QUORATE_SUFFIX)];
};

/** A figure that depends on an unread setting is left out, but the warning stays. */
const worseningsIn = ({ good, worst }: Bounds, apply: Change['apply'], state: Change['apply']): readonly Cost[] => {
  const [atBest = [], atWorst = []] = [good, worst].map((each) => setbacksOf(state(each), state(apply(each))));
  return [...Map.groupBy([...atBest, ...atWorst], ({ when }) => when)].map(([when, [one, other]]) => {
    if (one !== undefined && isDeepStrictEqual(one, other)) return one;
    if (one?.seconds === null && other?.seconds === null && one.until === 'relief' && other.until === 'relief') {
      return { seconds: null, until: 'relief', when };
    }
    return { effect: one?.sessions === undefined ? 'recovery may take longer' : 'more sessions may be lost', when };
  });
};

/** One cost for each event. A longer outage implies a later recovery, so it stands for both. */
const setbacksOf = (before: RecoverySettings, after: RecoverySettings): readonly Cost[] =>
  costsOf(after, before)
    .filter(({ when }, index, all) => all.findIndex((each) => each.when === when) === index)
    .map((cost) => {
      const fault = FAULT_NAMES.find((name) => FAULTS[name] === cost.when);
      const insteadOfS = fault === undefined ? null : worstCase(before, fault).relievedS;
      return cost.seconds === null && cost.until === 'relief' && insteadOfS !== null ? { ...cost, insteadOfS } : cost;
    });

const AND = new Intl.ListFormat('en-GB');
const OR = new Intl.ListFormat('en-GB', { type: 'disjunction' });

/** Joins the events that have the same cost. A hang includes one with a busy CPU. */
const merged = (costs: readonly Cost[], suffix: string): readonly Cost[] =>
  [...Map.groupBy(costs, (cost) => JSON.stringify({ ...cost, when: '' })).values()].map((alike) => {
    const events = alike.map(({ when }) => when);
    const named = events.filter((when) => when !== FAULTS.spins || !events.includes(FAULTS.hangs));
    return { ...alike[0], when: OR.format(named) + suffix };
  });

/** The labelled texts that every output shows with a change. */
export const describeTradeOffs = ({
  worsens = [],
  price = FREE,
  requires = [],
}: TradeOffs): readonly (readonly [label: string, texts: readonly string[]])[] =>
  Object.entries({
    Worsens: worsens.map(describeCost),
    Memory: [price.memory],
    Money: [price.money],
    Risk: [price.risk],
    Requires: [AND.format(requires)],
  }).filter(([, [first = '']]) => first !== '' && first !== NONE);
