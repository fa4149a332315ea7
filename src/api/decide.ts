/**
 * Waits until the control loop has accepted or refused a command. An invocation that is running the loop does so at its
 * next tick. If none is running it, this invocation runs the loop itself until the command completes or the time is up,
 * so that a command is not left half done for longer than necessary. A repeated request continues from there.
 */

import { StoreUnavailable } from '../controller/errors.ts';
import { loadRow, type Watchable } from '../controller/evaluate-once.ts';
import { isLive } from '../controller/lease.ts';
import { runLoop } from '../controller/loop.ts';
import type { Row } from '../controller/ports.ts';
import { inFlightOf } from '../core/model/evictions.ts';
import type { OperatorCommand } from '../core/model/observed/commands.ts';
import { quarantinesOf } from '../core/model/quarantines.ts';
import { restartsInProgress } from '../core/model/restarts.ts';
import type { OperatorCommandRecord } from '../core/model/state.ts';
import { type CommandReply, refusal } from './reply.ts';

export interface DecideContext {
  /** Unique for each invocation. */
  readonly id: string;
  /** When to reply, whether or not the command has been decided. */
  readonly untilMs: number;
  /** Ends the wait early. */
  readonly signal?: AbortSignal;
}

const POLL_MS = 500;
/**
 * How long the fleet must have been without a lease holder before this invocation runs the loop itself. Another
 * invocation that has just started holds no lease until its first tick ends, and must not be displaced for that reason.
 */
const FALLBACK_LOOP_AFTER_MS = 3_000;

/** @throws StateUnreadable */
export const decide = async (
  fleet: Watchable,
  command: OperatorCommand,
  context: DecideContext,
): Promise<CommandReply> => {
  const standIn = createFallbackLoop(fleet, context);
  try {
    return await untilDecided(fleet, command, { ...context, standIn });
  } finally {
    await standIn.end();
  }
};

interface FallbackLoop {
  readonly begin: () => void;
  readonly isOn: () => boolean;
  /** Stops the loop after the current tick. @throws any error that the loop threw */
  readonly end: () => Promise<void>;
}

const createFallbackLoop = ({ name, policy, deps }: Watchable, { id, untilMs }: DecideContext): FallbackLoop => {
  const ending = new AbortController();
  let running: Promise<void> | null = null;
  const failures: unknown[] = [];
  const run = async (): Promise<void> => {
    try {
      await runLoop(deps, { fleet: name, policy, id, untilMs, signal: ending.signal });
    } catch (error) {
      failures.push(error);
    }
    running = null;
  };
  return {
    begin: () => {
      running ??= run();
    },
    isOn: () => running !== null,
    end: async () => {
      ending.abort();
      await running;
      if (failures.length > 0) throw failures[0];
    },
  };
};

const untilDecided = async (
  fleet: Watchable,
  command: OperatorCommand,
  { untilMs, signal, standIn }: DecideContext & { readonly standIn: FallbackLoop },
): Promise<CommandReply> => {
  const { clock } = fleet.deps;
  let watchedAtMs = clock.nowMs();
  let decided: OperatorCommandRecord | null = null;
  const isOver = (): boolean => signal?.aborted === true || clock.nowMs() >= untilMs;
  while (!isOver()) {
    const row = await tryLoadRow(fleet);
    decided = row?.state?.orders.find(({ id }) => id === command.id) ?? decided;
    const isWatched = row !== null && isLive(row.lease, clock.nowMs());
    const isWatchedByOther = isWatched && !standIn.isOn();
    if (decided !== null && (isWatchedByOther || !isInProgress(row, decided))) break;
    if (isWatched) watchedAtMs = clock.nowMs();
    else if (clock.nowMs() - watchedAtMs >= FALLBACK_LOOP_AFTER_MS) standIn.begin();
    await clock.sleep(POLL_MS, signal);
  }
  return replyOf(command, decided);
};

/**
 * Loads the fleet's row. Returns `null` if the store is unavailable; the caller then retries until its time is up.
 *
 * @throws StateUnreadable
 */
const tryLoadRow = async (fleet: Watchable): Promise<Row | null> => {
  try {
    return await loadRow(fleet);
  } catch (error) {
    if (error instanceof StoreUnavailable) return null;
    throw error;
  }
};

const isInProgress = (row: Row | null, { id, status, instanceId }: OperatorCommandRecord): boolean => {
  const state = row?.state ?? null;
  if (state?.retained?.retiring?.orderId === id) return true;
  if (instanceId === null) return state?.failover?.orderId === id;
  const work = [...restartsInProgress(state ?? {}), ...quarantinesOf(state ?? {})];
  if (work.some(({ orderId }) => orderId === id)) return true;
  const busy = (state && inFlightOf(state)) ?? state?.retirement;
  return status === 'accepted' && busy?.instanceId === instanceId;
};

const replyOf = ({ id }: OperatorCommand, decided: OperatorCommandRecord | null): CommandReply => {
  if (decided === null) {
    return refusal('unknown', `not decided in time: retry with the same request id, ${id}`);
  }
  const { status, detail, willPass } = decided;
  return status === 'refused'
    ? { ...refusal('refused', detail), ...(willPass && { willPass }) }
    : { ok: true, answer: status, requestId: id, message: detail };
};
