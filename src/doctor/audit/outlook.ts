/** What each kind of fault does to the users: without Quorate, with the settings that need none, and with Quorate too. */
import { MIN_MEMBERS_FOR_QUORUM } from '../../core/model/diagnosis.ts';
import { type Bounds, figureOf, type UNKNOWN } from './bounds.ts';
import type { AuditInput } from './evaluate.ts';
import { type AuditRule, RULES, withRemedies } from './findings.ts';
import type { RecoverySettings } from './recovery-settings.ts';
import { lossesOf, lostShare } from './sessions.ts';
import { BACKUPS, QUICK_CHECK } from './set-up.ts';
import { FAULTS, type Fault, type MemberOutcome, memberOutcome, withoutQuorate, worstCase } from './worst-cases.ts';

export const NEVER = 'never';

export interface Columns<T> {
  /** With the settings as they are, and without Quorate. */
  readonly today: T | typeof UNKNOWN;
  readonly free: T | typeof UNKNOWN;
  /** With the free settings, and with Quorate deployed in act mode. */
  readonly withQuorate: T | typeof UNKNOWN;
}

/** The longest time in seconds until requests succeed again. `never`: not without an operator. */
export type Outage = Columns<number | typeof NEVER> & { readonly fault: string };

export interface Outlook {
  readonly outages: readonly Outage[];
  /** The share of the sessions that is lost, from 0 to 1. */
  readonly losses: readonly (Columns<number> & { readonly when: string })[];
  readonly hungMember: Columns<MemberOutcome>;
}

/** The rules whose fix helps without Quorate. */
export const FREE_RULES: readonly AuditRule[] = RULES.filter(({ action }) => action !== undefined);

/** What a deployment needs. No fix gives a canary to a member that cannot accept one. */
export const PREREQUISITES: readonly AuditRule[] = RULES.filter(
  ({ action, of }) => action === undefined && of !== 'detectsStuck' && of !== 'policy',
);

const SHOWN_FAULTS: readonly Fault[] = ['hangs', 'metaspace', 'stuck', 'vanishes', 'dies'];
export const TWO_FAIL = 'two members fail together';

/** Applies every fix, and the two steps to the recommended set-up that need no deployment (set-up.ts). */
export const withFreeSettings = (recovery: RecoverySettings): RecoverySettings => {
  const fixed = withRemedies(FREE_RULES, recovery);
  return {
    ...fixed,
    ...(fixed.members >= MIN_MEMBERS_FOR_QUORUM && { backups: Math.max(fixed.backups, BACKUPS) }),
    ...(!fixed.usesElbChecks && { check: QUICK_CHECK }),
  };
};

const allLossesOf = (recovery: RecoverySettings): ReturnType<typeof lossesOf> => [
  { when: TWO_FAIL, share: lostShare(recovery.members, recovery.backups + 1, Math.min(2, recovery.members)) },
  ...lossesOf(recovery),
];

export const outlookOf = ({ recovery: good, worst }: Pick<AuditInput, 'recovery' | 'worst'>): Outlook => {
  const boundsWith = (change: (recovery: RecoverySettings) => RecoverySettings): Bounds => ({
    good: change(good),
    worst: change(worst),
  });
  const today = boundsWith(withoutQuorate);
  const free = boundsWith((each) => withoutQuorate(withFreeSettings(each)));
  const withQuorate = boundsWith((each) => withRemedies(PREREQUISITES, withFreeSettings(each)));
  const columnsOf = <T>(figure: (recovery: RecoverySettings) => T): Columns<T> => ({
    today: figureOf(today, figure),
    free: figureOf(free, figure),
    withQuorate: figureOf(withQuorate, figure),
  });
  return {
    outages: SHOWN_FAULTS.map((fault) => ({
      fault: FAULTS[fault],
      ...columnsOf((each) => worstCase(each, fault).relievedS ?? NEVER),
    })),
    losses: allLossesOf(good).map(({ when }, index) => ({
      when,
      ...columnsOf((each) => allLossesOf(each)[index]?.share ?? 0),
    })),
    hungMember: columnsOf((each) => memberOutcome(each, 'hangs')),
  };
};
