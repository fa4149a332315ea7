/**
 * Asks the command Lambda function to run an exercise: a doctor check that makes real AWS calls with that function's
 * IAM role.
 */
import { InvokeCommand, LambdaClient } from '@aws-sdk/client-lambda';
import * as v from 'valibot';
import { UnusableResponse } from '../../aws/inventory/group.ts';
import { call } from '../../aws/sdk/call.ts';
import type { FleetParts } from '../../aws/sdk/clients.ts';
import { parseJson } from '../../text/parse-json.ts';
import { quoted } from '../../text/printable.ts';
import { Check } from '../report.ts';
import type { ExerciseRequest } from '../request.ts';

const ExerciseReply = v.object({ checks: v.array(Check) });

/** Turns off the SDK's request timeout. The caller's abort signal limits the wait instead. */
const NO_TIMEOUT = 0;

/**
 * The command function's concurrency is 2. Exercises are serialized so that one execution is always free for an
 * operator.
 */
let queue: Promise<unknown> = Promise.resolve();

/** @throws CallFailed, UnusableResponse */
export const requestExercise = async (
  { options }: FleetParts['clients'],
  FunctionName: string,
  request: ExerciseRequest,
  abortSignal: AbortSignal,
): Promise<readonly Check[]> => {
  const shared = options(1);
  const requestHandler = { ...shared.requestHandler, requestTimeout: NO_TIMEOUT };
  const client = new LambdaClient({ ...shared, requestHandler });
  const command = new InvokeCommand({ FunctionName, Payload: JSON.stringify(request) });
  const response = queue.then(async () => await client.send(command, { abortSignal }));
  queue = response.catch(() => null);
  const { Payload } = await call('lambda:InvokeFunction', response);
  const text = Payload?.transformToString() ?? '';
  const reply = v.safeParse(ExerciseReply, parseJson(text));
  if (!reply.success) throw new UnusableResponse(`${FunctionName} failed: ${quoted(text)}`);
  return reply.output.checks;
};
