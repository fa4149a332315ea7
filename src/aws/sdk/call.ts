/**
 * Handles SDK errors in one place. `call` wraps an SDK error in a `CallFailed`, whose message names the action, the
 * cause and the fix. `readingOf` turns a `CallFailed` into a `Fallible` result, and `recover` replaces an expected one
 * with a fallback value.
 */

import { QuorateError } from '../../controller/errors.ts';
import type { Fallible } from '../../core/model/observed/fallible.ts';
import { type AwsFailure, credentialsMessageOf, describeAwsFailure, failureOf } from './failure.ts';
import { allowingForProxy, isPatient } from './operator.ts';

/** A failed AWS call. The message is written for operators. */
export class CallFailed extends QuorateError {
  override readonly name = 'CallFailed';
  readonly failure: AwsFailure;
  constructor(action: string, cause: unknown) {
    const failure = failureOf(cause);
    super(describeAwsFailure(action, failure), { cause });
    this.failure = failure;
  }
}

/** Returns a test for AWS's error code. */
export const hasCode =
  (code: RegExp) =>
  (error: unknown): boolean =>
    error instanceof CallFailed && code.test(error.failure.code);

/** AWS rejected the call, and would reject it again. */
export const isRefused = (error: unknown): boolean => error instanceof CallFailed && error.failure.kind === 'refused';

/** The call was throttled, timed out or lost its response, so a later one may succeed. */
export const isTransient = (error: unknown): boolean => error instanceof CallFailed && error.failure.kind !== 'refused';

/** Whether the error or one of its causes means that a resource, such as a table or function, does not exist. */
export const isAbsent = (error: unknown): boolean =>
  error instanceof CallFailed
    ? error.failure.code === 'ResourceNotFoundException'
    : error instanceof Error && isAbsent(error.cause);

/** The caller's credentials are missing or have expired, so a retry cannot help. */
export const isCredentialsError = (error: unknown): boolean =>
  error instanceof CallFailed
    ? credentialsMessageOf(error.failure) !== null
    : error instanceof Error && isCredentialsError(error.cause);

/**
 * @param action as IAM spells it, for example `ec2:DescribeInstances`.
 * @throws CallFailed
 */
export const call = async <T>(action: string, response: Promise<T>): Promise<T> => {
  try {
    return await response;
  } catch (error) {
    throw error instanceof CallFailed ? error : new CallFailed(action, error);
  }
};

/** Converts a call to a `Fallible`. Never rejects because of a refused call or a lost or unusable response. */
export const readingOf = async <T>(response: Promise<T>): Promise<Fallible<T>> => {
  try {
    return { ok: true, value: await response };
  } catch (error) {
    if (!(error instanceof QuorateError)) throw error;
    return { ok: false, error: error.message };
  }
};

/** Returns `fallback` if the call fails in an expected way, for example because a resource is gone. Rethrows the rest. */
export const recover = async <T, const Fallback>(
  response: Promise<T>,
  isExpected: (error: unknown) => boolean,
  fallback: Fallback,
): Promise<T | Fallback> => {
  try {
    return await response;
  } catch (error) {
    if (isExpected(error)) return fallback;
    throw error;
  }
};

/**
 * All pages of a listing. A paginator writes its token into its input, so give each a new object.
 * @throws CallFailed if any page fails, so that a partial list is never returned
 */
export const pagesOf = async <T>(action: string, pages: AsyncIterable<T>): Promise<readonly T[]> => {
  const all: T[] = [];
  try {
    for await (const page of pages) all.push(page);
  } catch (error) {
    throw new CallFailed(action, error);
  }
  return all;
};

/** For an operator's command, whose wait only the SDK's timeouts limit. */
export const NO_DEADLINE = new AbortController().signal;

/**
 * Aborts on the caller's signal or after `deadlineMs`, a deadline of the Lambda functions. It does not apply where
 * an operator's command shares their code.
 */
export const within = (deadlineMs: number, signal?: AbortSignal): AbortSignal => {
  if (isPatient()) return signal ?? NO_DEADLINE;
  const timeout = AbortSignal.timeout(allowingForProxy(deadlineMs));
  return signal === undefined ? timeout : AbortSignal.any([signal, timeout]);
};

/** Splits a list into batches, because AWS limits the number of names per request. */
export const slicesOf = <T>(items: readonly T[], size: number): readonly (readonly T[])[] =>
  Array.from({ length: Math.ceil(items.length / size) }, (_, index) => items.slice(index * size, (index + 1) * size));
