/** Plays one story, and lists what is wrong in it by the rules of the judges. */

import type { Breach } from '../../../lab/user-judge/view.ts';
import { ALERT_TIMES } from '../../../src/core/alerting/times.ts';
import { T0 } from '../../support/core/observations.ts';
import { drive, type Played, type Script, unendedIn } from '../world/drive.ts';
import { leftOversIn, unrecoveredIn } from '../world/ending.ts';
import { describeHarm, type Harm, type HarmRule } from '../world/harm.ts';
import { type Comparison, compareWithTwin, missedShareOf } from '../world/twin.ts';
import { needlessIn } from './needless.ts';

export type Rule =
  | HarmRule
  | Exclude<Breach['rule'], 'harm'>
  | 'worse'
  | 'left-over'
  | 'unended'
  | 'lost-sessions'
  | 'false-loss-page'
  | 'not-recovered'
  | 'page-without-harm'
  | 'action-without-harm'
  | 'more-rejected'
  | 'longer-overload';

export interface Finding {
  readonly rule: Rule;
  /** When the rule was broken; for a rule about the whole story, its end. */
  readonly atMs: number;
  readonly detail: string;
  readonly harm?: Harm;
}

export interface Judged {
  readonly script: Script;
  readonly played: Played;
  readonly comparison: Comparison | null;
  readonly findings: readonly Finding[];
}

export const lossPagesOf = ({ messages }: Played): Played['messages'] =>
  messages.filter(({ kind, briefing }) => kind === 'page' && ['lost', 'allLost'].includes(briefing.data?.state ?? ''));

const isUnpagedLoss = ({ rule }: Breach): boolean => rule === 'loss-not-paged';

/** A page for a loss waits for the drop of the members, at most a heartbeat timeout, and then for the measurement. */
const LOSS_PAGED_WITHIN_MS = 60_000 + ALERT_TIMES.lossMeasuredMs;

/** A story that ends during that wait is played again, beyond the wait. */
const breachesIn = async (script: Script, { breaches, truth }: Played): Promise<readonly Breach[]> => {
  const lostAtS = Math.max(...breaches.filter(isUnpagedLoss).map(({ atS }) => atS));
  const untilMs = T0 + lostAtS * 1_000 + LOSS_PAGED_WITHIN_MS;
  // A story's own code may count its calls, and so cannot run twice.
  if (untilMs <= truth.nowMs || script.adapt !== undefined || script.recorder !== undefined) return breaches;
  const longer = await drive({ ...script, untilMs });
  return [
    ...breaches.filter((each) => !isUnpagedLoss(each)),
    ...longer.breaches.filter((each) => isUnpagedLoss(each) && each.atS <= lostAtS),
  ];
};

export const judge = async (script: Script): Promise<Judged> => {
  const played = await drive(script);
  const { harms, truth, users } = played;
  const comparison = script.hasTwin ? compareWithTwin(script, played) : null;
  if (script.isWithoutFaults && comparison !== null)
    return { script, played, comparison, findings: needlessIn(played, comparison.twin) };
  const atEnd = (rule: Rule, details: readonly string[]): readonly Finding[] =>
    details.length === 0 ? [] : [{ rule, atMs: truth.nowMs, detail: details.join('; ') }];
  const isRepaired = script.healAtMs !== undefined;
  const unrecovered = isRepaired ? unrecoveredIn(played) : [];
  const unended = await unendedIn(script, played);
  const breaches = await breachesIn(script, played);
  const lostPercent = script.isCurable ? Math.ceil(100 * missedShareOf(played)) : 0;
  const findings = [
    // A harmful action takes several steps, each of which breaks the same rule.
    ...[...Map.groupBy(harms, ({ rule }) => rule).values()]
      .map(([first]) => first!)
      .map((harm) => ({ rule: harm.rule, atMs: harm.atMs, detail: describeHarm(harm), harm })),
    ...atEnd('worse', comparison?.verdict === 'worse' ? [comparison.detail] : []),
    ...(unended === null ? [] : [{ rule: 'unended', ...unended } as const]),
    ...atEnd('lost-sessions', lostPercent > 0 ? [`${lostPercent} % of the sessions are lost`] : []),
    ...(users.loggedOutShare > 0 ? [] : lossPagesOf(played)).map(
      ({ atMs, subject }) =>
        ({ rule: 'false-loss-page', atMs, detail: `"${subject}", but nobody has missed a session` }) as const,
    ),
    ...atEnd('not-recovered', unrecovered),
    ...atEnd('left-over', isRepaired && unrecovered.length === 0 ? leftOversIn(played, script) : []),
    ...breaches.map(({ rule, atS, detail }) => ({
      rule: rule as Rule,
      atMs: T0 + atS * 1_000,
      detail: `${atS} s: ${detail}`,
    })),
  ];
  return { script, played, comparison, findings };
};
