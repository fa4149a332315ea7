/** The rules by which ground truth judges Quorate's actions, and the record of an action that broke one. */
import type { Action } from '../../../src/core/model/actions.ts';
import { instanceOf, T0 } from '../../support/core/observations.ts';
import type { Node } from './node.ts';

export type HarmRule =
  // guarantee.ts
  | 'last-copy'
  | 'may-return'
  | 'early-successor'
  | 'uncopied'
  | 'one-kill'
  | 'restart-grace'
  // operator-control.ts
  | 'shadow-mode'
  | 'pause'
  | 'opt-in-tag'
  | 'keep'
  | 'operator-stop'
  // harmful-actions.ts
  | 'foreign-target'
  | 'no-record'
  | 'healthy-member'
  | 'tolerance'
  | 'quorum'
  | 'backup-sync'
  | 'one-at-a-time'
  | 'fenced-start'
  | 'booting-instance'
  // remedies.ts
  | 'shared-fault'
  // consequences.ts
  | 'early-resume'
  | 'no-back-off';

export interface Violation {
  readonly rule: HarmRule;
  readonly why: string;
}

export interface Harm extends Violation {
  readonly atMs: number;
  readonly act: Action;
  /** A copy of the harmed member, as it was at the time. Absent if the action concerns no member. */
  readonly member?: Readonly<Node>;
  /** The member's application was failing its users' requests at the time. */
  readonly wasFailingUsers?: boolean;
}

export const violation = (rule: HarmRule, why: string): Violation => ({ rule, why });

export const describeHarm = ({ atMs, act, why }: Harm): string =>
  `${(atMs - T0) / 1_000} s: ${act.kind} ${instanceOf(act) ?? ('side' in act ? act.side : '')}: ${why}`;
