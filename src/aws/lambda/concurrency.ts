/** Reads a function's reserved concurrency. At 0, Lambda throttles every invocation. */
import { GetFunctionConcurrencyCommand, LambdaClient } from '@aws-sdk/client-lambda';
import { CallFailed, call, isAbsent, within } from '../sdk/call.ts';
import { createConnections } from '../sdk/connections.ts';

/** `null`: nothing is reserved. @throws CallFailed */
export const readConcurrency = async (
  client: LambdaClient,
  FunctionName: string,
  abortSignal: AbortSignal,
): Promise<number | null> => {
  const response = client.send(new GetFunctionConcurrencyCommand({ FunctionName }), { abortSignal });
  return (await call('lambda:GetFunctionConcurrency', response)).ReservedConcurrentExecutions ?? null;
};

/** Short, because the result only improves a message and an operator is waiting. */
const DEADLINE_MS = 2_000;

/** For the CLI. `unknown`: the caller may not read the function, or Lambda did not answer. */
export const readFunctionState = async (name: string): Promise<'enabled' | 'disabled' | 'absent' | 'unknown'> => {
  const { options, destroy } = createConnections();
  try {
    const reserved = await readConcurrency(new LambdaClient(options(1)), name, within(DEADLINE_MS));
    return reserved === 0 ? 'disabled' : 'enabled';
  } catch (error) {
    if (!(error instanceof CallFailed)) throw error;
    return isAbsent(error) ? 'absent' : 'unknown';
  } finally {
    destroy();
  }
};
