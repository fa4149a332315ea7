/** Wraps a call to the state table. Missing credentials and a missing table get their own messages. */
import { StoreUnavailable } from '../../controller/errors.ts';
import { CallFailed, isAbsent, isKeptOut } from '../sdk/call.ts';
import { notDeployed } from '../sdk/failure.ts';

/** @param response from `call` or `pagesOf`. @throws StoreUnavailable, caused by a CallFailed */
export const ofTable = async <T>(table: string, answer: Promise<T>): Promise<T> => {
  try {
    return await answer;
  } catch (error) {
    if (!(error instanceof CallFailed)) throw error;
    throw new StoreUnavailable(wordsOf(error, table), { cause: error });
  }
};

const wordsOf = (error: CallFailed, table: string): string => {
  if (isAbsent(error)) return notDeployed(`table ${table}`);
  return isKeptOut(error) ? error.message : `the state store cannot be used: ${error.message}`;
};
