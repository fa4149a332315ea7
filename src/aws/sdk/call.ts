/** Wraps an AWS call, so that a failure becomes a `CallFailed` that names the action, the cause and the fix. */

import { QuorateError } from '../../controller/errors.ts';
import type { Fallible } from '../../core/model/observed/fallible.ts';
import { type AwsFailure, credentialsMessageOf, describeAwsFailure, failureOf } from './failure.ts';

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

/** All pages of a listing. @throws CallFailed if any page fails, so that a partial list is never returned */
export const pagesOf = async <T>(action: string, pages: AsyncIterable<T>): Promise<readonly T[]> => {
  const all: T[] = [];
  try {
    for await (const page of pages) all.push(page);
  } catch (error) {
    throw new CallFailed(action, error);
  }
  return all;
};

/** Aborts on the caller's signal or after `deadlineMs`, whichever comes first. */
export const within = (deadlineMs: number, signal?: AbortSignal): AbortSignal => {
  const timeout = AbortSignal.timeout(deadlineMs);
  return signal === undefined ? timeout : AbortSignal.any([signal, timeout]);
};

/** Splits a list into batches, because AWS limits the number of names per request. */
export const slicesOf = <T>(items: readonly T[], size: number): readonly (readonly T[])[] =>
  Array.from({ length: Math.ceil(items.length / size) }, (_, index) => items.slice(index * size, (index + 1) * size));
