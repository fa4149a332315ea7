/** Classifies the result of an action: done, deferred, failed or unknown. */
import type { ActionResult } from '../../core/model/actions.ts';
import { CallFailed, call, isTransient } from './call.ts';
import type { AwsFailure } from './failure.ts';

export type Result = Pick<ActionResult, 'outcome' | 'detail' | 'commandId' | 'needsSchedule' | 'wasUnregistered'> & {
  /** AWS's refusal, for callers that can interpret it. */
  readonly refusal?: AwsFailure;
};

export const done = (detail: string): Result => ({ outcome: 'done', detail, commandId: null });

export const skipped = (detail: string): Result => ({
  outcome: 'skipped',
  detail,
  commandId: null,
});

export const failed = (detail: string): Result => ({ outcome: 'failed', detail, commandId: null });

const deferred = (detail: string): Result => ({ outcome: 'deferred', detail, commandId: null });

/**
 * Makes one attempt at a mutating call.
 *
 * - `deferred`: nothing happened (lease about to expire, throttled, busy or no connection).
 * - `failed`: AWS refused the call with an error code.
 * - `unknown`: the response was lost or unclear.
 */
export const mutate = async (action: string, signal: AbortSignal, send: () => Promise<Result>): Promise<Result> => {
  if (signal.aborted) return deferred(`${action} was not sent: out of time`);
  try {
    return await call(action, send());
  } catch (error) {
    if (!(error instanceof CallFailed)) throw error;
    const { failure, message } = error;
    if (failure.kind === 'refused') return { ...failed(message), refusal: failure };
    if (failure.kind === 'notNow') return deferred(message);
    const detail = `no usable reply to ${action} (${failure.code}): it may have happened`;
    return { outcome: 'unknown', detail, commandId: null };
  }
};

/**
 * Waits for the AWS read `reading`, then runs `act` with its result. If the read fails for any reason, `act` is not
 * run.
 */
export const afterReading = async <T>(reading: Promise<T>, act: (known: T) => Promise<Result>): Promise<Result> => {
  let known: T;
  try {
    known = await reading;
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error);
    return (isTransient(error) ? deferred : failed)(`nothing done: ${why}`);
  }
  return await act(known);
};

/** Treats an "already gone" error as success. */
export const doneIfGone = (result: Result, code: string, message: RegExp): Result =>
  doneIfAlready(result, code, message, 'already gone or on its way out');

/** Treats an error that means "already in that state" as success. Codes are compared without the suffix `Exception`. */
export const doneIfAlready = (result: Result, code: string, message: RegExp, is: string): Result => {
  const { refusal, ...plain } = result;
  if (refusal === undefined || refusal.code.replace(/Exception$/, '') !== code || !message.test(refusal.message)) {
    return plain;
  }
  return done(`${is} (${refusal.code}: ${refusal.message})`);
};

/**
 * Replaces the result's `detail` if AWS refused the call with the error `code`. Use it where AWS's own message does not
 * name the cause and the fix.
 */
export const withExplanation = (result: Result, code: string, detail: string): Result =>
  result.refusal?.code === code ? { ...result, detail } : result;

const WORST_FIRST: readonly Result['outcome'][] = ['unknown', 'failed', 'deferred', 'skipped'];

/** Combines the results of one action on several target groups. The worst outcome wins. */
export const worstOf = (results: readonly Result[]): Result => {
  const worst = WORST_FIRST.map((outcome) => results.find((one) => one.outcome === outcome));
  return worst.find((one) => one !== undefined) ?? done(results.map((one) => one.detail).join('; '));
};
