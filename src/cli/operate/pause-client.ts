/**
 * Sends the requests of `quorate pause` and `resume` to the deployment's pause function, a Lambda function that is
 * permitted to do nothing else. If the function does not respond, or `--store` names another store, the CLI writes the
 * fleet's state row itself. Both paths handle the same requests.
 */
import { randomUUID } from 'node:crypto';
import * as v from 'valibot';
import {
  type Fleets,
  handlePauseRequest,
  type PauseChangeRequest,
  type Paused,
  type PauseEvent,
  type PauseReply,
} from '../../api/pauses.ts';
import { ApiRefusal, refusal } from '../../api/reply.ts';
import { isAbsent, isCredentialsError } from '../../aws/sdk/call.ts';
import { QuorateError } from '../../controller/errors.ts';
import { Pause } from '../../core/model/observed/commands.ts';
import { GroupColor } from '../../core/model/observed/identity.ts';
import { type GlobalOptions, openStore } from '../shared/options.ts';
import type { Terminal } from '../shared/terminal.ts';

/**
 * Timeouts for calling the pause function. They are short, because its cold start takes only a second. After a timeout,
 * the CLI writes the pause to the state table itself.
 */
const FUNCTION_TIMEOUTS = { connectMs: 1_500, answerMs: 3_000 };

const PauseReplySchema: v.GenericSchema<unknown, PauseReply> = v.union([
  ApiRefusal,
  v.object({
    ok: v.literal(true),
    message: v.string(),
    pause: v.nullable(Pause),
    lifted: v.array(Pause),
    elbHealthChecksOn: v.exactOptional(GroupColor),
  }),
  v.object({ ok: v.literal(true), fleets: v.array(v.string()) }),
]);

export interface PauseClient {
  readonly change: (request: PauseChangeRequest) => Promise<Paused | ApiRefusal>;
  readonly fleets: () => Promise<Fleets | ApiRefusal>;
  /**
   * Returns, in one line, why the CLI fell back from the pause function to the state table. Returns `null` if there was
   * no fallback: the function handled the request, or another store was specified.
   */
  readonly detour: () => string | null;
}

export const createPauseClient = (options: GlobalOptions, terminal: Terminal): PauseClient => {
  const { stage, store } = options;
  const isDeployed = store === `dynamodb:quorate-${stage}-state`;
  let detour: string | null = null;
  const send = async (event: PauseEvent): Promise<PauseReply> => {
    if (isDeployed && detour === null) {
      const reply = await invokePauseFunction(`quorate-${stage}-pause`, event);
      if (!('detour' in reply)) return reply;
      detour = reply.detour;
    }
    const reply = await applyToStore(options, terminal, event);
    return detour !== null && !reply.ok && reply.why === 'unknown'
      ? { ...reply, message: `${detour}; writing to the state table also failed: ${reply.message}` }
      : reply;
  };
  return {
    change: async (request) => {
      const reply = await send({ ...request, requestId: randomUUID() });
      return 'fleets' in reply ? UNEXPECTED_RESPONSE : reply;
    },
    fleets: async () => {
      const reply = await send({ kind: 'fleets' });
      return 'pause' in reply ? UNEXPECTED_RESPONSE : reply;
    },
    detour: () => detour,
  };
};

const UNEXPECTED_RESPONSE = refusal('unknown', 'unexpected response from the function');

/**
 * @returns the function's reply; or, if the call failed and the caller should write to the state table instead, an
 * object whose `detour` says why
 */
const invokePauseFunction = async (
  name: string,
  event: PauseEvent,
): Promise<PauseReply | { readonly detour: string }> => {
  // Imported lazily: loading takes half a second, which would slow down other commands.
  const { createFunctionCaller } = await import('../../aws/lambda/function-call.ts');
  const { invoke, close } = createFunctionCaller(FUNCTION_TIMEOUTS);
  try {
    const parsed = v.safeParse(PauseReplySchema, await invoke(name, event));
    const reply = parsed.success ? parsed.output : UNEXPECTED_RESPONSE;
    return !reply.ok && reply.why === 'unknown' ? { detour: reply.message } : reply;
  } catch (error) {
    if (!(error instanceof QuorateError)) throw error;
    // There is no fallback after a credentials error, because writing to the state table would fail in the same way.
    if (isCredentialsError(error)) return refusal('unknown', error.message);
    return { detour: isAbsent(error) ? `there is no function ${name}` : error.message };
  } finally {
    close();
  }
};

/** @throws WrongUsage, StoreUnavailable */
const applyToStore = async (
  { store: where }: GlobalOptions,
  { nowMs }: Terminal,
  event: PauseEvent,
): Promise<PauseReply> => {
  const { store, fleets, close } = await openStore(where, false);
  try {
    return await handlePauseRequest(event, fleets, { store, clock: { nowMs } });
  } finally {
    close();
  }
};
