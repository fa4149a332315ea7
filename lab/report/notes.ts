/**
 * The notes printed with a result's table: the conditions of the run, a measured pause, and known violations of
 * the notification and status rules.
 */
import type { ScenarioResult } from '../measure/result.ts';
import { grouped } from './text.ts';

const inSeconds = (ms: number): string => `${ms / 1_000} s`;

const conditionNotes = ({ conditions }: ScenarioResult): readonly string[] =>
  conditions === undefined
    ? []
    : [
        `Conditions: instance boot ${inSeconds(conditions.instanceBootMs)}, application start ${inSeconds(conditions.appStartMs)}, ` +
          `deregistration lag ${inSeconds(conditions.deregistrationLagMs)}, registration lag ${inSeconds(conditions.registrationLagMs)}.`,
      ];

/**
 * A breach fails the run, so it is printed with the run's other problems (verdict.ts).
 */
const breachNotes = ({ breaches }: ScenarioResult): readonly string[] =>
  breaches?.length === 0 ? ["Messages and status: no breach of the judge's rules."] : [];

const bulkNotes = ({ bulkSessions: bulk }: ScenarioResult): readonly string[] =>
  bulk === undefined
    ? []
    : [
        `Loaded sessions: ${grouped(bulk.loaded)}. ${grouped(bulk.withCopy)} had a live copy, ` +
          `${grouped(bulk.intact)} were read unchanged at the end, and ${grouped(bulk.lost)} were lost despite a copy.`,
      ];

export const notesOf = (result: ScenarioResult): readonly string[] => [
  ...conditionNotes(result),
  ...bulkNotes(result),
  ...(result.crossedTickets === undefined
    ? []
    : [`Service tickets that crossed the switch and were refused: ${result.crossedTickets}.`]),
  ...(result.gcPauseMs === undefined
    ? []
    : [`The full collection took ${inSeconds(result.gcPauseMs)}, by the JVM's counters.`]),
  ...breachNotes(result),
];
