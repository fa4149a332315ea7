/**
 * Checks which Lambda function made which API calls according to the journal, and how each function responded to its
 * callers.
 */
import type { Journal } from '../aws/gateway/journal.ts';
import type { LabFunction } from '../aws/lambda/lambda.ts';
import { functionOf, type Step } from './evidence.ts';

type Doer = Pick<LabFunction, 'busy'> & {
  readonly invocations: readonly Pick<LabFunction['invocations'][number], 'payload'>[];
};

/** The part of a run that these checks read. */
export interface Doers {
  readonly stage: {
    readonly region: {
      readonly journal: Pick<Journal, 'find'>;
      readonly lambda: { readonly functions: ReadonlyMap<string, Doer> };
    };
  };
}

/** @param end the suffix of the function's name. @returns its responses as JSON, oldest first */
export const answersOf = ({ stage }: Doers, end: string): readonly string[] =>
  stage.region.lambda.functions.get(functionOf(stage, end))?.invocations.map(({ payload }) => payload) ?? [];

/** Auto Scaling refuses to terminate an instance that is entering standby, so the call is retried afterwards. */
const BUSY = 'ScalingActivityInProgress';

/** Checks that each step was called once, and only by this function. */
export const takenBy = ({ stage }: Doers, end: string, steps: readonly Step[]): readonly string[] =>
  steps.flatMap((step) => {
    const callers = stage.region.journal
      .find(step)
      .filter(({ code }) => code !== BUSY)
      .map(({ who }) => who)
      .filter((who) => who !== 'lab');
    return callers.join() === functionOf(stage, end)
      ? []
      : [`${step.action} was called by ${callers.join(', ') || 'no function'}, not once by ${end}`];
  });

/**
 * Checks that exactly `times` invocations of the function ran the control loop or are still running. Invocations that
 * found the fleet already monitored do not count.
 */
export const watches = ({ stage }: Doers, end: string, times: number): readonly string[] => {
  const busy = stage.region.lambda.functions.get(functionOf(stage, end))?.busy() ?? 0;
  const over = answersOf({ stage }, end).filter((answer) => /"ticks":[1-9]/.test(answer)).length;
  return busy + over === times ? [] : [`${end} watched ${busy + over} times, not ${times}`];
};

/** Checks the first responses of the command function, in order. */
export const answered = (doers: Doers, wanted: readonly RegExp[]): readonly string[] => {
  const answers = answersOf(doers, 'command');
  return wanted.flatMap((words, place) => {
    const answer = answers[place] ?? 'nothing';
    return words.test(answer) ? [] : [`answer ${place + 1} to an order was ${answer}, not ${words.source}`];
  });
};
