/**
 * Sends pause requests to the deployment's pause function, which has no other permissions. The state row is written
 * directly if the function does not respond, or if another store is specified. Both paths handle the same requests.
 */
import { randomUUID } from 'node:crypto';
import * as v from 'valibot';
import {
  answerPause,
  type Changing,
  type Fleets,
  type Paused,
  type PauseEvent,
  type PauseReply,
} from '../../api/pauses.ts';
import { Refusal, refusal } from '../../api/reply.ts';
import { isAbsent, isKeptOut } from '../../aws/sdk/call.ts';
import { QuorateError } from '../../controller/errors.ts';
import { Pause } from '../../core/model/observed/commands.ts';
import { GroupColor } from '../../core/model/observed/identity.ts';
import { type GlobalOptions, openStore } from '../shared/options.ts';
import type { Terminal } from '../shared/terminal.ts';

/** A cold start takes a second; after a longer wait the row is written directly. */
const PATIENCE = { connectMs: 1_500, answerMs: 3_000 };

const Reply: v.GenericSchema<unknown, PauseReply> = v.union([
  Refusal,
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
  readonly change: (asked: Changing) => Promise<Paused | Refusal>;
  readonly fleets: () => Promise<Fleets | Refusal>;
  /**
   * A one-line reason why the function was bypassed. `null` if the function handled the request or was not meant to be
   * called.
   */
  readonly detour: () => string | null;
}

export const createPauseClient = (options: GlobalOptions, terminal: Terminal): PauseClient => {
  const { stage, store } = options;
  const isDeployed = store === `dynamodb:quorate-${stage}-state`;
  let detour: string | null = null;
  const ask = async (event: PauseEvent): Promise<PauseReply> => {
    if (isDeployed && detour === null) {
      const reply = await askFunction(`quorate-${stage}-pause`, event);
      if (!('detour' in reply)) return reply;
      detour = reply.detour;
    }
    const reply = await askStore(options, terminal, event);
    return detour !== null && !reply.ok && reply.why === 'unknown'
      ? { ...reply, message: `${detour}; writing to the state table also failed: ${reply.message}` }
      : reply;
  };
  return {
    change: async (asked) => {
      const reply = await ask({ ...asked, requestId: randomUUID() });
      return 'fleets' in reply ? NONSENSE : reply;
    },
    fleets: async () => {
      const reply = await ask({ kind: 'fleets' });
      return 'pause' in reply ? NONSENSE : reply;
    },
    detour: () => detour,
  };
};

const NONSENSE = refusal('unknown', 'unexpected response from the function');

/** @returns a `detour` with its reason if the function failed and the row may be written directly instead */
const askFunction = async (name: string, event: PauseEvent): Promise<PauseReply | { readonly detour: string }> => {
  // Imported lazily: loading takes half a second, which would slow down other commands.
  const { createFunctionCaller } = await import('../../aws/lambda/function-call.ts');
  const { invoke, close } = createFunctionCaller(PATIENCE);
  try {
    const parsed = v.safeParse(Reply, await invoke(name, event));
    const reply = parsed.success ? parsed.output : NONSENSE;
    return !reply.ok && reply.why === 'unknown' ? { detour: reply.message } : reply;
  } catch (error) {
    if (!(error instanceof QuorateError)) throw error;
    // Without credentials the table is inaccessible too.
    if (isKeptOut(error)) return refusal('unknown', error.message);
    return { detour: isAbsent(error) ? `there is no function ${name}` : error.message };
  } finally {
    close();
  }
};

/** @throws WrongUsage, StoreUnavailable */
const askStore = async (
  { store: where }: GlobalOptions,
  { nowMs }: Terminal,
  event: PauseEvent,
): Promise<PauseReply> => {
  const { store, fleets, close } = await openStore(where, false);
  try {
    return await answerPause(event, fleets, { store, clock: { nowMs } });
  } finally {
    close();
  }
};
