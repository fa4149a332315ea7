/** What each kind of fault does to the users: without Quorate, with the settings that need none, and with Quorate too. */
import { isDeepStrictEqual } from 'node:util';
import { MIN_MEMBERS_FOR_QUORUM } from '../../core/model/diagnosis.ts';
import { doubted, figureOf, isKnown, UNKNOWN } from './bounds.ts';
import { type AuditRule, RULES, withRemedies } from './findings.ts';
import type { RecoverySettings } from './recovery-settings.ts';
import { lossesOf, lostShare } from './sessions.ts';
import { QUICK_CHECK, twoBackups } from './set-up.ts';
import type { AuditedSettings } from './settings.ts';
import { FAULTS, type Fault, type MemberOutcome, memberOutcome, withoutQuorate, worstCase } from './worst-cases.ts';
import { effectiveBackups } from './zones.ts';

export const NEVER = 'never';

/**
 * - `today`: with the settings as they are, and without Quorate.
 * - `free`: with the changes that need no deployment.
 * - `withQuorate`: with those, and with Quorate deployed in act mode.
 */
export type Column = 'today' | 'free' | 'withQuorate';
export type ActingColumn = 'unaided' | 'today' | 'changed';

export type Columns<T, C extends string = Column> = Readonly<Record<C, T | typeof UNKNOWN>> & {
  /** The columns whose figure rests on an assumed setting. */
  readonly assumed?: readonly C[];
};

/** The longest time in seconds until requests succeed again. `never`: not without an operator. */
export type Outage<C extends string = Column> = Columns<number | typeof NEVER, C> & { readonly fault: string };

export interface Outlook<C extends string = Column> {
  readonly outages: readonly Outage<C>[];
  /** The share of the sessions that is lost, from 0 to 1. */
  readonly losses: readonly (Columns<number, C> & { readonly when: string })[];
  readonly hungMember: Columns<MemberOutcome, C>;
}

/** The rules whose fix helps without Quorate. */
export const FREE_RULES: readonly AuditRule[] = RULES.filter(({ needsQuorate }) => !needsQuorate);

/** What a deployment needs. No fix gives a canary to a member that cannot accept one. */
export const PREREQUISITES: readonly AuditRule[] = RULES.filter(
  ({ needsQuorate, of }) => needsQuorate && of !== 'detectsStuck' && of !== 'policy',
);

const SHOWN_FAULTS: readonly Fault[] = ['hangs', 'metaspace', 'stuck', 'vanishes', 'dies'];
export const TWO_FAIL = 'two members fail together';

/** Applies every fix, and the two steps to the recommended set-up that need no deployment (set-up.ts). */
export const withFreeSettings = (recovery: RecoverySettings): RecoverySettings => {
  const fixed = withRemedies(FREE_RULES, recovery);
  return {
    ...fixed,
    ...(fixed.members >= MIN_MEMBERS_FOR_QUORUM && twoBackups(fixed)),
    ...(!fixed.usesElbChecks && { check: QUICK_CHECK }),
  };
};

const allLossesOf = (recovery: RecoverySettings): ReturnType<typeof lossesOf> => [
  { when: TWO_FAIL, share: lostShare(recovery.members, effectiveBackups(recovery) + 1, Math.min(2, recovery.members)) },
  ...lossesOf(recovery),
];

const hungMemberOutcome = (recovery: RecoverySettings): MemberOutcome | typeof UNKNOWN => {
  const outcome = memberOutcome(recovery, 'hangs');
  return outcome === 'left' && recovery.hasWatchdog ? UNKNOWN : outcome;
};

type Change = (recovery: RecoverySettings) => RecoverySettings;
type Input = Pick<AuditedSettings, 'recovery' | 'worst' | 'assumed'>;

export const outlookOf = (input: Input): Outlook =>
  tableOf(input, {
    today: withoutQuorate,
    free: (each) => withoutQuorate(withFreeSettings(each)),
    withQuorate: (each) => withRemedies(PREREQUISITES, withFreeSettings(each)),
  });

/** @param changed applies the changes that the audit lists */
export const actingOutlookOf = (input: Input, changed: Change): Outlook<ActingColumn> =>
  tableOf(input, {
    unaided: withoutQuorate,
    today: (each) => each,
    changed,
  });

const tableOf = <C extends string>(input: Input, changes: Readonly<Record<C, Change>>): Outlook<C> => {
  const { recovery: good, worst, assumed } = input;
  const names = Object.keys(changes).filter((name): name is C => name in changes);
  const columns = names.map((name) => {
    const bounds = { good: changes[name](good), worst: changes[name](worst) };
    // A setting is no longer in doubt once a change has set it.
    const isInDoubt = (setting: keyof RecoverySettings): boolean =>
      isDeepStrictEqual(bounds.good[setting], good[setting]) &&
      (assumed.includes(setting) || !isKnown({ good, worst }, setting));
    return { name, bounds, ifWrong: doubted(bounds.good, isInDoubt) };
  });
  const columnsOf = <T>(figure: (recovery: RecoverySettings) => T): Columns<T, C> => {
    const cells = columns.map(({ name, bounds, ifWrong }) => ({ name, value: figureOf(bounds, figure), ifWrong }));
    const marked = cells.flatMap(({ name, value, ifWrong }) =>
      value === UNKNOWN || value === figure(ifWrong) ? [] : [name],
    );
    // oxlint-disable-next-line typescript/no-unsafe-type-assertion -- there is an entry for each column
    const values = Object.fromEntries(cells.map(({ name, value }) => [name, value])) as Record<C, T | typeof UNKNOWN>;
    return { ...values, ...(marked.length > 0 && { assumed: marked }) };
  };
  return {
    outages: SHOWN_FAULTS.map((fault) => ({
      fault: FAULTS[fault],
      ...columnsOf((each) => worstCase(each, fault).relievedS ?? NEVER),
    })),
    losses: allLossesOf(good).map(({ when }, index) => ({
      when,
      ...columnsOf((each) => allLossesOf(each)[index]?.share ?? 0),
    })),
    hungMember: columnsOf(hungMemberOutcome),
  };
};
