/** What a row of the table (sections.ts) says about a problem. */

import type { Problem, Situation } from '../../core/alerting/problem.ts';
import type { Subject } from '../../text/subjects.ts';

export interface Step {
  readonly text: string;
  /** The command line after `quorate`. */
  readonly command: string;
  /** An AWS CLI command, which is printed instead. */
  readonly aws?: string;
  /** What an operator may prefer. It is never the advice. */
  readonly option?: Omit<Step, 'option'>;
}

/** `explain` only reads, so it is valid in every state. */
export const check = (text: string): Step => ({ text, command: 'explain' });

export interface Wording {
  readonly title: Subject;
  readonly why?: readonly string[];
  /** The members that the title calls unhealthy. */
  readonly unhealthy?: readonly string[];
  /** What happens to the sessions if nobody acts. */
  readonly risk?: string;
  /** The figure in that text. */
  readonly riskPercent?: number;
  /** What follows if nobody acts, unless the planner's outlook says that. */
  readonly ifNobodyActs?: string;
  /** What Quorate does about the problem, unless an operation or a block says more. */
  readonly idle?: string;
  /** It is advised once the problem pages. */
  readonly step?: Step;
  /** Quorate does not fix the problem, so the step is advised at once. */
  readonly isManual?: boolean;
}

export type Row = (situation: Situation, problem: Problem) => Wording;
