/**
 * Invokes the functions of a deployment. An unreachable function produces a refusal that includes advice, not an
 * exception.
 */

import type { CommandRequest } from '../../api/command.ts';
import type { DecideContext } from '../../api/decide.ts';
import type { Query } from '../../api/query.ts';
import { type ApiRefusal, refusal } from '../../api/reply.ts';
import { CallFailed, isAbsent, isCredentialsError } from '../../aws/sdk/call.ts';
import { isLate, notDeployed } from '../../aws/sdk/failure.ts';
import { QuorateError } from '../../controller/errors.ts';

export interface Backend {
  readonly ask: (query: Query) => Promise<unknown>;
  /** @param context used only when this machine executes the command; a function has its own */
  readonly order: (command: CommandRequest, context: Omit<DecideContext, 'id'>) => Promise<unknown>;
  readonly close: () => void;
}

/** Allows for a connection from a workstation over a VPN. */
export const CONNECT_MS = 5_000;
/**
 * A slow probe round takes 13 s. A command takes 25 s plus the action then in progress (serverless.yml). Both may have
 * a cold start.
 */
const RESPONSE_TIMEOUT_MS = { look: 20_000, order: 45_000 } as const;

/** @param stage of `quorate-STAGE-query` and `quorate-STAGE-command` */
export const deployed = async (stage: string): Promise<Backend> => {
  // Imported lazily: loading takes half a second, which would slow down other commands.
  const { createFunctionCaller } = await import('../../aws/lambda/function-call.ts');
  const callers = {
    look: createFunctionCaller({ connectMs: CONNECT_MS, answerMs: RESPONSE_TIMEOUT_MS.look }),
    order: createFunctionCaller({ connectMs: CONNECT_MS, answerMs: RESPONSE_TIMEOUT_MS.order }),
  };
  const [query, commandFunction] = [`quorate-${stage}-query`, `quorate-${stage}-command`];
  return {
    ask: async (request) => {
      try {
        return await callers.look.invoke(query, request);
      } catch (error) {
        const refused = await invocationRefusal(query, error);
        const remedy = isTimeout(error) ? ': try again; npx --no-install quorate status works without Lambda' : '';
        return { ...refused, message: `${refused.message}${remedy}` };
      }
    },
    order: async (command) => {
      try {
        return await callers[command.kind === 'notify' ? 'look' : 'order'].invoke(commandFunction, command);
      } catch (error) {
        return withCommandOutcome(await invocationRefusal(commandFunction, error), error, command);
      }
    },
    close: () => {
      for (const { close } of Object.values(callers)) close();
    },
  };
};

/** @throws any error that indicates a bug */
export const invocationRefusal = async (name: string, error: unknown): Promise<ApiRefusal> => {
  if (!(error instanceof QuorateError)) throw error;
  const { message } = error;
  if (isAbsent(error)) return refusal('unknown', notDeployed(`function ${name}`));
  if (isTimeout(error)) return refusal('unknown', `function ${name} gave no answer in time`);
  if (isThrottled(error)) {
    const busy = `function ${name} is throttled: try again; if that lasts, its reserved concurrency is used up or 0`;
    return (await refusalIfDisabled(name)) ?? refusal('unknown', busy);
  }
  if (!(error instanceof CallFailed)) return refusal('unknown', message);
  return refusal('unknown', isCredentialsError(error) ? message : `${name}: ${message}`);
};

export const isThrottled = (error: unknown): boolean =>
  error instanceof CallFailed && error.failure.code === 'TooManyRequestsException';

/**
 * Lambda throttles a disabled function in the same way as a busy one. Returns `null` unless the function is known to be
 * disabled.
 */
export const refusalIfDisabled = async (name: string): Promise<ApiRefusal | null> => {
  const { readFunctionState } = await import('../../aws/lambda/concurrency.ts');
  const message = `function ${name} has a reserved concurrency of 0, which switches it off. Turn it on: aws lambda delete-function-concurrency --function-name ${name}`;
  return (await readFunctionState(name)) === 'disabled' ? refusal('unknown', message) : null;
};

const isTimeout = (error: unknown): boolean => error instanceof CallFailed && isLate(error.failure);

/** Describes the outcome of a command that received no response. */
const withCommandOutcome = (refused: ApiRefusal, error: unknown, command: CommandRequest): ApiRefusal => {
  const { message } = refused;
  const isCertain = error instanceof CallFailed && error.failure.kind !== 'lost';
  if (command.kind === 'notify') {
    const how = isCertain ? `nobody was told: ${message}` : `${message}; it may have been sent`;
    return { ...refused, message: how, ...(isCertain && { statesOutcome: true }) };
  }
  return isCertain
    ? { ...refused, message: `nothing was begun: ${message}`, statesOutcome: true }
    : {
        ...refused,
        message: `${message}; the command may have been accepted: retry with --request-id ${command.requestId}`,
      };
};
