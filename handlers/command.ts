/**
 * Validates an operator's command, passes it to the controller, and responds with the controller's decision. Runs
 * outside the VPC, with the IAM permissions to act.
 */
import * as v from 'valibot';
import { handleCommand } from '../src/api/command.ts';
import { answerExercise } from '../src/doctor/deployment/exercises.ts';
import { systemClock } from '../src/system/clock.ts';
import { createFunctionLog } from '../src/system/log.ts';
import { composeFleets } from '../src/wiring/controller.ts';
import { unparsed, withMiddleware } from '../src/wiring/middleware.ts';

/** The caller waits up to ten controller ticks for the decision, and should retry after that. */
const DECISION_TIMEOUT_MS = 25_000;

/** The doctor function's request to make harmless calls with this function's role. */
const Exercise = v.object({ exercise: v.string() });

const isCheck = (event: unknown): boolean => v.is(Exercise, event);

const fleets = composeFleets();

export const handler = withMiddleware(
  { read: unparsed, log: createFunctionLog(), told: 'a command is answered', isCheck },
  async (event, { awsRequestId: id }) =>
    isCheck(event)
      ? await answerExercise(event, fleets)
      : await handleCommand(event, fleets, { id, untilMs: systemClock.nowMs() + DECISION_TIMEOUT_MS }),
);
