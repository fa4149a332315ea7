/**
 * The notes printed with a result's table: the conditions of the run, a slow kill, a measured pause, and known
 * violations of the notification and status rules.
 */
import type { ScenarioResult } from '../measure/result.ts';
import { FENCE_AFTER_MS } from '../measure/slow-kill.ts';
import { isReplacedAfterSlowKill } from '../measure/verdict.ts';
import { describeBreach } from '../user-judge/view.ts';
import { seconds } from './text.ts';

const inSeconds = (ms: number): string => `${ms / 1_000} s`;

const conditionNotes = ({ conditions }: ScenarioResult): readonly string[] =>
  conditions === undefined
    ? []
    : [
        `Conditions: instance boot ${inSeconds(conditions.instanceBootMs)}, application start ${inSeconds(conditions.appStartMs)}, ` +
          `deregistration lag ${inSeconds(conditions.deregistrationLagMs)}, registration lag ${inSeconds(conditions.registrationLagMs)}.`,
      ];

const slowKillNotes = (result: ScenarioResult): readonly string[] =>
  result.slowKillMs !== undefined && isReplacedAfterSlowKill(result)
    ? [
        `The kill was slow: SSM had its result after ${seconds(result.slowKillMs)}, and a restart is certain only within ` +
          `${inSeconds(FENCE_AFTER_MS)}. Quorate replaced the instance instead, which this scenario accepts if no session is lost.`,
      ]
    : [];

/**
 * Lists only the known breaches. Any other breach fails the run, so it is printed with the run's other problems
 * (verdict.ts).
 */
const breachNotes = ({ breaches }: ScenarioResult): readonly string[] => {
  if (breaches?.length === 0) return ["Messages and status: no breach of the judge's rules."];
  return (breaches ?? []).flatMap((breach) =>
    breach.knownCause === undefined ? [] : [`Known failure: ${describeBreach(breach)}. Cause: ${breach.knownCause}`],
  );
};

export const notesOf = (result: ScenarioResult): readonly string[] => [
  ...conditionNotes(result),
  ...slowKillNotes(result),
  ...(result.gcPauseMs === undefined
    ? []
    : [`The full collection took ${inSeconds(result.gcPauseMs)}, by the JVM's counters.`]),
  ...breachNotes(result),
];
